#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace skein::command {

/// Returns the text with a space for each control character, which a terminal would obey, and with
/// U+FFFD for each byte that is not UTF-8. `allowed`: control characters that stay, such as "\n".
[[nodiscard]] std::string without_controls(std::string_view text, std::string_view allowed = {});

/// Returns how many columns of a terminal a text without control characters takes.
[[nodiscard]] std::size_t width_of(std::string_view text);

/// Truncates a text without control characters to `width` columns, with an ellipsis if it is cut.
[[nodiscard]] std::string shortened(std::string_view text, std::size_t width);

} // namespace skein::command
