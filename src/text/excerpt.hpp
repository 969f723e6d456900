#pragma once

#include "core/json_escapes.hpp"
#include "core/utf8.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace skein::text {

/// Decodes the needless escapes of JSON text, which keeps its value. Quotes, backslashes, control
/// characters and invisible formatting stay escaped.
[[nodiscard]] inline std::string readable_json(std::string_view json)
{
    return core::decode_json_escapes(json, core::is_readable);
}

/// Shortens an error to about `max_bytes` by leaving out its middle, since the cause is often at
/// its end. The last of several lines keeps its beginning, where a traceback names the exception.
[[nodiscard]] inline std::string error_excerpt(std::string_view whole, std::size_t max_bytes)
{
    whole = whole.substr(0, whole.find_last_not_of(" \t\r\n") + 1);
    if (whole.size() <= max_bytes) {
        return std::string(whole);
    }
    const auto character_at = [whole](std::size_t at) {
        while (at > 0 && at < whole.size() &&
               core::is_continuation(static_cast<unsigned char>(whole[at]))) {
            --at;
        }
        return at;
    };
    const std::size_t head = max_bytes / 3;
    const std::size_t tail = max_bytes - head;
    std::size_t start = whole.size() - tail;
    if (const std::size_t last_break = whole.rfind('\n');
        last_break != whole.npos && last_break >= head) {
        start = std::min(whole.find('\n', start), last_break) + 1;
    }
    const std::size_t end = character_at(std::min(start + tail, whole.size()));
    start = character_at(start);
    return std::string(whole.substr(0, character_at(head))) + " … " +
           std::string(whole.substr(start, end - start)) + (end < whole.size() ? "…" : "");
}

} // namespace skein::text
