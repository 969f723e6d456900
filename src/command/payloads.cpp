#include "command/payloads.hpp"

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/process/own_process.hpp"
#include "command/terminal/input.hpp"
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

bool is_blank(std::string_view line)
{
    return line.find_first_not_of(" \t\r") == std::string_view::npos;
}

void require_json(const std::string& text, const std::string& name)
{
    if (!nlohmann::json::accept(text)) {
        throw failure(exit_code::misuse,
                      name + " is not valid JSON. To store any text, give --text");
    }
}

std::vector<std::string> payloads_of(std::span<const std::string> texts, payload_format format)
{
    std::vector<std::string> payloads;
    for (const std::string& text : texts) {
        if (format == payload_format::text) {
            payloads.push_back(payload_codec<nlohmann::json>::encode(text));
        } else if (format == payload_format::any || !is_blank(text)) {
            payloads.push_back(text);
        }
    }
    return payloads;
}

/// Reads standard input, and returns lines only if all that have arrived are well-formed.
class checked_input {
public:
    explicit checked_input(payload_format format) : format_(format) {}

    asio::awaitable<std::vector<std::string>> next_lines()
    {
        std::vector<std::string> lines = co_await source_.next_lines();
        for (const std::string& line : lines) {
            ++number_;
            if (format_ == payload_format::text) {
                static_cast<void>(payload_codec<nlohmann::json>::encode(line)); // it needs UTF-8
            } else if (format_ == payload_format::json && !is_blank(line)) {
                require_json(line, "line " + std::to_string(number_));
            }
        }
        co_return lines;
    }

private:
    input source_;
    payload_format format_;
    std::size_t number_ = 0;
};

asio::awaitable<void> check_input_file(payload_format format)
{
    const std::optional<std::int64_t> start = input_position();
    if (!start) {
        co_return;
    }
    checked_input source(format);
    std::vector<std::string> lines;
    do {
        lines = co_await source.next_lines();
    } while (!lines.empty());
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
    asio::awaitable<void> send(std::span<const std::string> texts)
    {
        const std::vector<std::string> payloads = payloads_of(texts, format_);
        if (payloads.empty()) {
            co_return;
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
        checked_input source(format_);
        std::vector<std::string> lines;
        do {
            lines = co_await source.next_lines();
            for (std::size_t i = 0; i < lines.size(); i += max_batch_size) {
                const std::size_t size = std::min(max_batch_size, lines.size() - i);
                co_await send_lines(std::span(lines).subspan(i, size), &meter);
            }
        } while (!lines.empty());
    }

    /// Sends the lines one by one if their queue has no room for all.
    asio::awaitable<void> send_lines(std::span<const std::string> lines, progress* meter)
    {
        try {
            co_await send(lines);
            meter->advance(lines.size());
            co_return;
        } catch (const error& rejection) {
            if (rejection.code() != errc::queue_full || lines.size() == 1) {
                throw;
            }
        }
        for (std::size_t i = 0; i < lines.size(); ++i) {
            co_await send_lines(lines.subspan(i, 1), meter);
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
                       "The payloads to send (default: each line of standard input)");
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
