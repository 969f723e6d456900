#pragma once

// These functions are inline because the command and the dashboard use them too, and a shared
// library does not export `core`.

#include <cstddef>
#include <string_view>

namespace skein::core {

/// Returns whether a byte continues a character, as opposed to beginning one.
[[nodiscard]] inline bool is_continuation(unsigned char byte) noexcept
{
    return (byte & 0xC0U) == 0x80U;
}

/// Returns the length in bytes of the first character of `text`, or 0 if it is not valid UTF-8.
[[nodiscard]] inline std::size_t character_length(std::string_view text) noexcept
{
    const auto byte_at = [text](std::size_t index) {
        return static_cast<unsigned char>(index < text.size() ? text[index] : '\0');
    };
    const unsigned char first = byte_at(0);
    if (first < 0x80U) {
        return 1;
    }
    const unsigned char second = byte_at(1);
    if (first < 0xC2U || first > 0xF4U || !is_continuation(second)) {
        return 0;
    }
    if (first < 0xE0U) {
        return 2;
    }
    const bool is_overlong =
        (first == 0xE0U && second < 0xA0U) || (first == 0xF0U && second < 0x90U);
    const bool is_surrogate = first == 0xEDU && second >= 0xA0U;
    const bool is_beyond_unicode = first == 0xF4U && second >= 0x90U;
    if (is_overlong || is_surrogate || is_beyond_unicode || !is_continuation(byte_at(2))) {
        return 0;
    }
    if (first < 0xF0U) {
        return 3;
    }
    return is_continuation(byte_at(3)) ? 4 : 0;
}

} // namespace skein::core
