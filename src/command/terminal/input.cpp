#include "command/terminal/input.hpp"

#include "command/failure.hpp"
#include "command/process/descriptors.hpp"
#include "command/process/own_process.hpp"
#include "core/utf8.hpp"

#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <algorithm>
#include <utility>

namespace skein::command {

namespace {

/// NUL is a character of UTF-8, but no text has it, while UTF-16 is full of it.
bool is_utf8_text(std::string_view line)
{
    while (!line.empty()) {
        const std::size_t length = core::character_length(line);
        if (length == 0 || line.front() == '\0') {
            return false;
        }
        line.remove_prefix(length);
    }
    return true;
}

} // namespace

std::string_view without_byte_order_mark(std::string_view text)
{
    constexpr std::string_view mark = "\xef\xbb\xbf";
    return text.substr(text.starts_with(mark) ? mark.size() : 0);
}

asio::awaitable<std::string> input::read_some()
{
    constexpr std::size_t limit = std::size_t{256} * 1024;
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    readable_descriptors source(executor);
    if (source.add(standard_input)) {
        co_await source.wait();
    }
    std::string text(limit, '\0');
    text.resize(read_input(text));
    co_return text;
}

asio::awaitable<bool> input::has_more_within(std::chrono::nanoseconds limit)
{
    const auto end = std::chrono::steady_clock::now() + limit;
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    while (!has_input() && std::chrono::steady_clock::now() < end) {
        asio::steady_timer pause(executor, std::chrono::microseconds{200});
        co_await pause.async_wait(asio::use_awaitable);
    }
    co_return has_input();
}

asio::awaitable<std::vector<std::string>> input::next_lines()
{
    std::vector<std::string> lines;
    while (lines.empty() && !has_ended_) {
        const std::string text = co_await read_some();
        split(text, lines);
        has_ended_ = text.empty();
        if (has_ended_ && !line_.empty()) {
            lines.push_back(take_line());
        }
    }
    co_return lines;
}

void input::split(std::string_view text, std::vector<std::string>& lines)
{
    while (!text.empty()) {
        if (std::exchange(is_after_return_, false) && text.front() == '\n') {
            text.remove_prefix(1);
            continue;
        }
        const auto end = std::ranges::find_if(text, [](char c) { return c == '\n' || c == '\r'; });
        line_.append(text.begin(), end);
        if (line_.size() > max_text_size) {
            refuse_line("is longer than 100 MB. Store such data elsewhere, and send its name");
        }
        if (end == text.end()) {
            return;
        }
        lines.push_back(take_line());
        is_after_return_ = *end == '\r';
        text = {end + 1, text.end()};
    }
}

std::string input::take_line()
{
    if (!is_utf8_text(line_)) {
        refuse_line("is not UTF-8. Save the file as UTF-8, or convert it, as with `iconv -f "
                    "UTF-16 -t UTF-8` or `iconv -f WINDOWS-1252 -t UTF-8`");
    }
    ++line_count_;
    line_.erase(0, line_.size() - without_byte_order_mark(line_).size());
    return std::exchange(line_, {});
}

void input::refuse_line(std::string_view complaint) const
{
    throw failure(exit_code::misuse,
                  "line " + std::to_string(line_count_ + 1) + ' ' + std::string(complaint));
}

} // namespace skein::command
