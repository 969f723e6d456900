#pragma once

#include "core/utf8.hpp"

#include <cstddef>
#include <string_view>

// The limits of names and keys. They follow from PostgreSQL's indexes, whose entries hold 2,704
// bytes, and apply to both engines so that a database can be moved.

namespace skein::core {

/// Two names, such as a queue and a unique key, must fit into one index entry.
inline constexpr std::size_t max_name_bytes = 1000;

/// Other programs share the groups of a transport, so groups get all that an index entry holds.
inline constexpr std::size_t max_group_bytes = 2684;

/// PostgreSQL needs this many bytes to store a byte that its type `text` does not take.
inline constexpr std::size_t escaped_byte_length = 4;

/// The length that counts for the limits. NUL, bytes that are not UTF-8, and the bytes of the
/// characters that PostgreSQL stores for those (U+10FE00 to U+10FEFF) count four times.
[[nodiscard]] inline std::size_t counted_length(std::string_view name) noexcept
{
    std::size_t counted = 0;
    while (!name.empty()) {
        const std::size_t length = name.front() == '\0' ? 0 : character_length(name);
        const std::string_view start = name.substr(0, 3);
        const bool is_escaped = length == 0 || (start >= "\xF4\x8F\xB8" && start <= "\xF4\x8F\xBB");
        counted += is_escaped ? escaped_byte_length : length;
        name.remove_prefix(is_escaped ? 1 : length);
    }
    return counted;
}

} // namespace skein::core
