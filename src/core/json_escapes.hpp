#pragma once

// These functions accept any bytes. They are inline because the command and the dashboard use them,
// and a shared library does not export `core`.

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::core {

/// An escape sequence of a JSON string. A surrogate pair counts as one.
struct json_escape {
    std::uint32_t code_point = 0;
    std::size_t length = 0; ///< in bytes, as it is written
};

inline constexpr std::size_t code_unit_length = 6;

/// Reads the escaped UTF-16 code unit at the beginning of `text`.
[[nodiscard]] inline std::optional<std::uint32_t> read_code_unit(std::string_view text)
{
    if (text.size() < code_unit_length || !text.starts_with("\\u")) {
        return std::nullopt;
    }
    std::uint32_t unit = 0;
    const char* const end = text.data() + code_unit_length;
    const bool is_complete = std::from_chars(text.data() + 2, end, unit, 16).ptr == end;
    return is_complete ? std::optional(unit) : std::nullopt;
}

/// `text` begins with a backslash. Returns `nullopt` for an invalid escape or a lone surrogate.
[[nodiscard]] inline std::optional<json_escape> read_json_escape(std::string_view text)
{
    constexpr std::string_view letters = "\"\\/bfnrt";
    constexpr std::string_view meanings = "\"\\/\b\f\n\r\t";
    if (const std::size_t index = letters.find_first_of(text.substr(1, 1));
        index != std::string_view::npos) {
        return json_escape{static_cast<unsigned char>(meanings[index]), 2};
    }
    const std::optional<std::uint32_t> first = read_code_unit(text);
    if (!first) {
        return std::nullopt;
    }
    if (*first < 0xD800U || *first > 0xDFFFU) {
        return json_escape{*first, code_unit_length};
    }
    const std::uint32_t second = read_code_unit(text.substr(code_unit_length)).value_or(0);
    if (*first > 0xDBFFU || second < 0xDC00U || second > 0xDFFFU) {
        return std::nullopt;
    }
    return json_escape{0x10000U + ((*first - 0xD800U) << 10U) + (second - 0xDC00U),
                       2 * code_unit_length};
}

inline void append_utf8(std::string& text, std::uint32_t code_point)
{
    if (code_point < 0x80U) {
        text += static_cast<char>(code_point);
        return;
    }
    unsigned continuations = code_point < 0x800U ? 1U : code_point < 0x10000U ? 2U : 3U;
    text += static_cast<char>((0xFF80U >> continuations) | (code_point >> (6 * continuations)));
    while (continuations != 0) {
        --continuations;
        text += static_cast<char>(0x80U | ((code_point >> (6 * continuations)) & 0x3FU));
    }
}

/// Decodes the escapes for whose code points `is_decoded` returns true, and copies the rest.
template <class Predicate>
[[nodiscard]] std::string decode_json_escapes(std::string_view json, const Predicate& is_decoded)
{
    std::string decoded;
    decoded.reserve(json.size());
    for (std::size_t at = json.find('\\'); at != std::string_view::npos; at = json.find('\\')) {
        const std::optional<json_escape> escape = read_json_escape(json.substr(at));
        const std::size_t end = at + (escape ? escape->length : 1);
        if (escape && is_decoded(escape->code_point)) {
            decoded += json.substr(0, at);
            append_utf8(decoded, escape->code_point);
        } else {
            decoded += json.substr(0, end);
        }
        json.remove_prefix(end);
    }
    decoded += json;
    return decoded;
}

/// Whether a character is shown to people instead of its escape. That excludes the characters that
/// JSON must escape, and those that are invisible or can disturb the text around them.
[[nodiscard]] inline bool is_readable(std::uint32_t code_point) noexcept
{
    const auto is_in = [code_point](std::uint32_t first, std::uint32_t last) {
        return first <= code_point && code_point <= last;
    };
    const bool is_control = code_point < 0x20U || is_in(0x7F, 0x9F);
    const bool is_formatting = is_in(0x200B, 0x200F) || is_in(0x2028, 0x202E) ||
                               is_in(0x2060, 0x206F) || code_point == 0x61CU ||
                               code_point == 0xFEFFU;
    return !is_control && !is_formatting && code_point != '"' && code_point != '\\';
}

/// The substring test of all payload filters. `part` may occur in the payload as it is stored, as a
/// handler reads it, or as the tools show it.
[[nodiscard]] inline bool json_contains(std::string_view json, std::string_view part)
{
    const auto has_part = [part](std::string_view text) { return text.contains(part); };
    const auto has_escape = [](std::string_view text) { return text.contains('\\'); };
    if (has_part(json)) {
        return true;
    }
    return has_escape(json) &&
           (has_part(decode_json_escapes(json, [](std::uint32_t) { return true; })) ||
            (has_escape(part) && has_part(decode_json_escapes(json, is_readable))));
}

} // namespace skein::core
