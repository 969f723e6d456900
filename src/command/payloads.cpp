#include "command/payloads.hpp"

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/terminal/input.hpp"
#include "command/terminal/progress.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <algorithm>
#include <exception>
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

bool may_spare_some_lines(const std::exception_ptr& thrown)
{
    try {
        std::rethrow_exception(thrown);
    } catch (const error& rejection) {
        return rejection.code() == errc::invalid_payload ||
               rejection.code() == errc::payload_too_large || rejection.code() == errc::queue_full;
    } catch (...) {
        return false;
    }
}

/// Sends the lines of standard input.
class line_sender {
public:
    line_sender(const session& ctx, payload_format format, payload_sender send)
        : out_(ctx.out), format_(format), send_(std::move(send))
    {
    }

    /// Sends lines in one commit. If one is invalid, or their queue has no room for all, sends them
    /// one by one until one fails.
    asio::awaitable<void> send(std::span<const std::string> lines)
    {
        std::exception_ptr rejection;
        try {
            co_await send_batch(lines);
        } catch (...) {
            rejection = std::current_exception();
        }
        if (rejection && lines.size() > 1 && may_spare_some_lines(rejection)) {
            for (std::size_t i = 0; i < lines.size(); ++i) {
                co_await send(lines.subspan(i, 1));
            }
        } else if (rejection) {
            std::rethrow_exception(rejection);
        } else {
            progress_.advance(lines.size());
        }
    }

private:
    asio::awaitable<void> send_batch(std::span<const std::string> lines)
    {
        const std::vector<std::string> payloads = payloads_of(lines, format_);
        if (payloads.empty()) {
            co_return;
        }
        const std::vector<sent_payload> sent = co_await send_(payloads);
        if (out_.is_json()) {
            std::string text;
            for (const sent_payload& receipt : sent) {
                text += receipt.object.text() + '\n';
            }
            out_.write(text);
        }
    }

    output out_;
    payload_format format_;
    payload_sender send_;
    progress progress_{"lines"};
};

asio::awaitable<void> send_input(session ctx, payload_format format, payload_sender send)
{
    line_sender sender(ctx, format, send);
    input source;
    while (true) {
        const std::vector<std::string> lines = co_await source.next_lines();
        if (lines.empty()) {
            break;
        }
        const std::span<const std::string> pending(lines);
        for (std::size_t i = 0; i < pending.size(); i += max_batch_size) {
            co_await sender.send(pending.subspan(i, std::min(max_batch_size, pending.size() - i)));
        }
    }
}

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
            if (end == std::string::npos || end == 0) {
                throw CLI::ValidationError("'" + text + "' is not a header; example: tenant=7");
            }
            headers.insert_or_assign(text.substr(0, end), text.substr(end + 1));
        }
    };
    command
        .add_option_function<std::vector<std::string>>(
            "--header", read, "A header to store with the payload; can be repeated")
        ->type_name("NAME=VALUE")
        ->expected(1)
        ->take_all();
}

asio::awaitable<exit_code> send_payloads(session ctx, payload_options options, payload_sender send)
{
    if (options.values.empty()) {
        co_await send_input(ctx, options.format, send);
        co_return exit_code::done;
    }
    const std::vector<std::string> payloads = payloads_of(options.values, options.format);
    const std::vector<sent_payload> sent = co_await send(payloads);
    for (const sent_payload& receipt : sent) {
        if (ctx.out.is_json()) {
            ctx.out.print(receipt.object);
        } else if (!receipt.text.empty()) {
            ctx.out.print(receipt.text);
        }
    }
    co_return exit_code::done;
}

} // namespace skein::command
