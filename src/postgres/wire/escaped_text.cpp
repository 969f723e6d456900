#include "postgres/wire/escaped_text.hpp"

#include "core/utf8.hpp"

#include <absl/strings/str_replace.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <utility>

namespace skein::postgres {

namespace {

// In UTF-8, the escape characters are F4 8F B8 80 to F4 8F BB BF.
constexpr std::string_view escape_prefix = "\xF4\x8F";
constexpr std::size_t escape_length = 4;

using escape_character = std::array<char, escape_length>;

escape_character escape_of(char byte) noexcept
{
    const unsigned value = static_cast<unsigned char>(byte);
    return {escape_prefix[0], escape_prefix[1], static_cast<char>(0xB8U | (value >> 6U)),
            static_cast<char>(0x80U | (value & 0x3FU))};
}

bool starts_with_escape(std::string_view text) noexcept
{
    return text.size() >= escape_length && text.starts_with(escape_prefix) &&
           (static_cast<unsigned char>(text[2]) & 0xFCU) == 0xB8U &&
           (static_cast<unsigned char>(text[3]) & 0xC0U) == 0x80U;
}

/// The length of the first character; 0 if its first byte must be escaped.
std::size_t plain_character_length(std::string_view bytes) noexcept
{
    return bytes.front() == '\0' || starts_with_escape(bytes) ? 0 : core::character_length(bytes);
}

/// The length of a prefix that is ASCII without NUL. Tests eight bytes at a time, and so may stop
/// up to seven bytes early.
std::size_t ascii_prefix_length(std::string_view bytes) noexcept
{
    constexpr std::uint64_t low_bits = 0x0101010101010101;
    constexpr std::uint64_t high_bits = 0x8080808080808080;
    std::size_t length = 0;
    for (std::uint64_t word = 0; length + sizeof word <= bytes.size(); length += sizeof word) {
        std::memcpy(&word, &bytes[length], sizeof word);
        if (((word | (word - low_bits)) & high_bits) != 0) {
            break;
        }
    }
    return length;
}

bool is_storable(std::string_view bytes) noexcept
{
    while (true) {
        bytes.remove_prefix(ascii_prefix_length(bytes));
        if (bytes.empty()) {
            return true;
        }
        const std::size_t length = core::character_length(bytes);
        if (length == 0 || bytes.front() == '\0') {
            return false;
        }
        bytes.remove_prefix(length);
    }
}

/// Escapes each byte that is not part of a storable character, or is part of an escape character.
std::string with_escapes(std::string_view bytes)
{
    std::string text;
    while (!bytes.empty()) {
        const std::size_t length = plain_character_length(bytes);
        if (length == 0) {
            text.append(escape_of(bytes.front()).data(), escape_length);
        } else {
            text += bytes.substr(0, length);
        }
        bytes.remove_prefix(length == 0 ? 1 : length);
    }
    return text;
}

/// Replaces each escape character with its byte.
std::string without_escapes(std::string_view text)
{
    std::string bytes;
    while (!text.empty()) {
        if (starts_with_escape(text)) {
            const unsigned high = static_cast<unsigned char>(text[2]) & 0x03U;
            const unsigned low = static_cast<unsigned char>(text[3]) & 0x3FU;
            bytes += static_cast<char>((high << 6U) | low);
            text.remove_prefix(escape_length);
        } else {
            bytes += text.front();
            text.remove_prefix(1);
        }
    }
    return bytes;
}

} // namespace

bool needs_escapes(std::string_view bytes)
{
    return !is_storable(bytes) || has_escapes(bytes);
}

std::string escaped(std::string_view bytes)
{
    return needs_escapes(bytes) ? with_escapes(bytes) : std::string(bytes);
}

std::size_t escaped_length(std::string_view bytes)
{
    if (!needs_escapes(bytes)) {
        return bytes.size();
    }
    std::size_t total = 0;
    while (!bytes.empty()) {
        const std::size_t length = plain_character_length(bytes);
        total += length == 0 ? escape_length : length;
        bytes.remove_prefix(length == 0 ? 1 : length);
    }
    return total;
}

/// A text has escapes if one or more rounds of `with_escapes` produce it from unstorable bytes.
bool has_escapes(std::string_view stored)
{
    if (!stored.contains(escape_prefix)) {
        return false;
    }
    std::string text(stored);
    while (is_storable(text)) {
        std::string bytes = without_escapes(text);
        if (bytes.size() == text.size() || with_escapes(bytes) != text) {
            return false;
        }
        text = std::move(bytes);
    }
    return text.size() != stored.size();
}

std::string unescaped(std::string_view stored)
{
    return has_escapes(stored) ? without_escapes(stored) : std::string(stored);
}

std::string unescaped_json(std::string_view stored)
{
    const std::string escaped_nul(escape_of('\0').data(), escape_length);
    return absl::StrReplaceAll(std::string(stored), {{escaped_nul, R"(\u0000)"}});
}

} // namespace skein::postgres
