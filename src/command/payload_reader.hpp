#pragma once

#include "command/terminal/input.hpp"

#include <asio/awaitable.hpp>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace skein::command {

/// Which texts a command takes as payloads.
enum class payload_format {
    json,
    text, ///< any text, which is stored as a JSON string
    any,  ///< any text, which is stored as it is
};

/// Returns the advice for a text that is not JSON; empty if it was meant to be JSON.
[[nodiscard]] std::string_view advice_for_plain_text(std::string_view text);

/// A text of standard input, and the number of the line in which it ends.
struct input_text {
    std::string text;
    std::size_t last_line = 0;
};

/// Cuts standard input into JSON values, or into lines that are not blank.
class payload_reader {
public:
    explicit payload_reader(payload_format format) : format_(format) {}

    /// Waits for input, and returns all complete texts. A JSON value that spans lines is returned
    /// without its white space, so that its layout makes no difference.
    ///
    /// Returns: at least one text; none at the end of the input.
    /// Throws: `failure`, which names the line, unless all that has arrived is well-formed.
    [[nodiscard]] asio::awaitable<std::vector<input_text>> next();

private:
    [[nodiscard]] asio::awaitable<std::vector<input_text>> next_lines();
    [[nodiscard]] asio::awaitable<std::vector<input_text>> next_values();
    [[nodiscard]] std::vector<input_text> take_values();
    [[noreturn]] void refuse_value(std::string_view value, std::string_view mistake) const;

    input source_;
    payload_format format_;
    bool has_begun_ = false;
    std::string json_;           ///< whole lines that no value has taken yet
    std::size_t line_ = 1;       ///< the number of the first of them
    std::size_t tried_size_ = 0; ///< how much of them is known not to be a whole value
};

} // namespace skein::command
