#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace skein::text {

[[nodiscard]] inline bool is_continuation(char c)
{
    return (static_cast<unsigned char>(c) & 0xc0U) == 0x80U;
}

/// Returns the length of the character that a text begins with; 0 if it is invalid UTF-8.
[[nodiscard]] inline std::size_t length_of_first(std::string_view text)
{
    const auto first = static_cast<unsigned char>(text.front());
    const std::size_t length = first < 0x80   ? 1
                               : first < 0xc2 ? 0
                               : first < 0xe0 ? 2
                               : first < 0xf0 ? 3
                               : first < 0xf5 ? 4
                                              : 0;
    if (length > text.size() ||
        !std::ranges::all_of(text.substr(1, length == 0 ? 0 : length - 1), is_continuation)) {
        return 0;
    }
    const auto second = static_cast<unsigned char>(length > 1 ? text[1] : 0);
    const bool is_too_long = (first == 0xe0 && second < 0xa0) || (first == 0xf0 && second < 0x90);
    const bool is_surrogate = first == 0xed && second > 0x9f;
    const bool is_too_high = first == 0xf4 && second > 0x8f;
    return is_too_long || is_surrogate || is_too_high ? 0 : length;
}

} // namespace skein::text
