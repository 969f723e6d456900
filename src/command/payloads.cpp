#include "command/payloads.hpp"

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/process/own_process.hpp"
#include "command/terminal/progress.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

namespace skein::command {

namespace {

/// Limits the size of a commit, because other writers wait for it.
constexpr std::size_t max_batch_size = 1000;

void require_json(const std::string& text, const std::string& name)
{
    if (!nlohmann::json::accept(text)) {
        throw failure(exit_code::misuse,
                      name + " is not valid JSON" + std::string(advice_for_plain_text(text)));
    }
}

asio::awaitable<void> check_input_file(payload_format format)
{
    const std::optional<std::int64_t> start = input_position();
    if (!start) {
        co_return;
    }
    payload_reader source(format);
    std::vector<input_text> texts;
    do {
        texts = co_await source.next();
    } while (!texts.empty());
    seek_input(*start);
}

asio::awaitable<void> drop_receipts(asio::awaitable<std::vector<sent_payload>> sending)
{
    co_await std::move(sending);
}

/// Sends batches, and prints their receipts. The first payload opens the database.
class batch_sender {
public:
    batch_sender(session ctx, const payload_options& options, payload_sender send)
        : ctx_(std::move(ctx)), format_(options.format), prints_text_(!options.values.empty()),
          send_(std::move(send))
    {
    }

    /// Sends the texts in one commit.
    asio::awaitable<void> send(std::vector<std::string> payloads)
    {
        if (format_ == payload_format::text) {
            for (std::string& text : payloads) {
                text = payload_codec<nlohmann::json>::encode(text);
            }
        }
        if (!db_) {
            const first_write rehearse = [&](const skein::database& scratch) {
                return drop_receipts(send_(scratch, payloads));
            };
            db_ = co_await ctx_.open_or_create(rehearse);
        }
        const std::vector<sent_payload> receipts = co_await send_(db_.value(), payloads);
        std::string lines;
        for (const sent_payload& receipt : receipts) {
            if (ctx_.out.is_json()) {
                lines += receipt.object.text() + '\n';
            } else if (prints_text_ && !receipt.text.empty()) {
                lines += receipt.text + '\n';
            }
        }
        ctx_.out.write_stored(lines);
    }

    asio::awaitable<void> send_input()
    {
        co_await check_input_file(format_);
        co_await send_arriving_lines();
        if (!db_) {
            throw failure(exit_code::nothing, "nothing was sent: there is no PAYLOAD, neither as "
                                              "an argument nor on standard input");
        }
    }

private:
    asio::awaitable<void> send_arriving_lines()
    {
        progress meter("lines");
        payload_reader source(format_);
        std::vector<input_text> texts;
        do {
            texts = co_await source.next();
            for (std::size_t i = 0; i < texts.size(); i += max_batch_size) {
                const std::size_t size = std::min(max_batch_size, texts.size() - i);
                co_await send_texts(std::span(texts).subspan(i, size), &meter);
            }
        } while (!texts.empty());
    }

    /// Sends the texts one by one if their queue has no room for all.
    asio::awaitable<void> send_texts(std::span<const input_text> texts, progress* meter)
    {
        std::vector<std::string> payloads(texts.size());
        std::ranges::transform(texts, payloads.begin(), &input_text::text);
        try {
            co_await send(std::move(payloads));
            meter->reach(texts.back().last_line, 0);
            co_return;
        } catch (const error& rejection) {
            if (rejection.code() != errc::queue_full || texts.size() == 1) {
                throw;
            }
        }
        for (std::size_t i = 0; i < texts.size(); ++i) {
            co_await send_texts(texts.subspan(i, 1), meter);
        }
    }

    session ctx_;
    payload_format format_;
    bool prints_text_;
    payload_sender send_;
    std::optional<skein::database> db_;
};

} // namespace

void add_payloads(CLI::App& command, payload_options& options)
{
    command.add_option("PAYLOAD", options.values,
                       "The payloads to send (default: those on standard input)");
    if (options.format == payload_format::json) {
        command.add_flag_callback(
            "-t,--text", [&options] { options.format = payload_format::text; },
            "Accept plain text, and store it as a JSON string");
    }
}

void add_headers(CLI::App& command, skein::headers& headers)
{
    const auto read = [&headers](const std::vector<std::string>& texts) {
        for (const std::string& text : texts) {
            const std::size_t end = text.find('=');
            if (end == std::string::npos || end == 0 || text.find_first_of("{[\"") == 0) {
                throw CLI::ValidationError("--header",
                                           "'" + text + "' is not a header; example: tenant=7");
            }
            const std::string name = text.substr(0, end);
            if (!headers.emplace(name, text.substr(end + 1)).second) {
                throw CLI::ValidationError("--header", "'" + name + "' can have only one value");
            }
        }
    };
    command
        .add_option_function<std::vector<std::string>>(
            "--header", read, "A header to store with the payload; can be repeated")
        ->type_name("NAME=VALUE");
}

asio::awaitable<exit_code> send_payloads(session ctx, payload_options options, payload_sender send)
{
    batch_sender sender(ctx, options, send);
    if (options.values.empty()) {
        co_await sender.send_input();
        co_return exit_code::done;
    }
    if (options.format == payload_format::json) {
        for (std::size_t i = 0; i < options.values.size(); ++i) {
            require_json(options.values[i], "PAYLOAD " + std::to_string(i + 1));
        }
    }
    co_await sender.send(options.values);
    co_return exit_code::done;
}

} // namespace skein::command
