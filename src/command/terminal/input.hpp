#pragma once

#include <asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace skein::command {

/// The most that the command reads as one line, one payload or one result.
inline constexpr std::size_t max_text_size = 100'000'000;

[[nodiscard]] std::string_view without_byte_order_mark(std::string_view text);

/// Reads standard input as lines of UTF-8. Waiting does not block the thread, and can be cancelled.
///
/// It never changes the flags of the descriptor, which the shell and other programs share.
class input {
public:
    /// Waits for input, and returns all complete lines. A line ends with LF, CRLF or CR, which is
    /// removed. So is a byte-order mark at its beginning, where joined files have theirs.
    ///
    /// Returns: at least one line; none at the end of the input. The last line needs no ending.
    /// Throws: `failure` for a line that is not UTF-8, or longer than `max_text_size`.
    [[nodiscard]] asio::awaitable<std::vector<std::string>> next_lines();

    /// Returns how many lines `next_lines` has returned.
    [[nodiscard]] std::size_t line_count() const noexcept { return line_count_; }

    /// Waits until more can be read, and returns false if that takes longer than `limit`.
    [[nodiscard]] static asio::awaitable<bool> has_more_within(std::chrono::nanoseconds limit);

private:
    [[nodiscard]] static asio::awaitable<std::string> read_some();
    void split(std::string_view text, std::vector<std::string>& lines);
    [[nodiscard]] std::string take_line();
    [[noreturn]] void refuse_line(std::string_view complaint) const;

    std::string line_; ///< what has arrived of the next line
    std::size_t line_count_ = 0;
    bool is_after_return_ = false; ///< the last line has ended with CR, and its LF may follow
    bool has_ended_ = false;       ///< a terminal would wait for a second Ctrl-D
};

} // namespace skein::command
