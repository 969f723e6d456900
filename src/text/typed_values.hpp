#pragma once

#include "text/format.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

// Values as people type them, into a command line or a form. The case of a word and white space
// around a value never matter.

namespace skein::text {

inline constexpr std::string_view white_space = " \t\r\n";

[[nodiscard]] inline std::string_view trimmed(std::string_view text)
{
    text.remove_prefix(std::min(text.find_first_not_of(white_space), text.size()));
    return text.substr(0, text.find_last_not_of(white_space) + 1);
}

[[nodiscard]] inline std::string in_lower_case(std::string_view text)
{
    std::string result(text);
    for (char& letter : result) {
        letter = letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
    }
    return result;
}

/// Returns the spelling in which skein compares a word: "drop_oldest" for " Drop-Oldest".
[[nodiscard]] inline std::string keyword(std::string_view typed)
{
    std::string word = in_lower_case(trimmed(typed));
    std::ranges::replace_if(word, [](char c) { return c == '-' || c == ' '; }, '_');
    return word;
}

/// Reads a whole number. Refuses leading zeros, since some programs read 010 as 8.
[[nodiscard]] inline std::optional<std::int64_t> parse_integer(std::string_view typed)
{
    const std::optional<std::int64_t> number = parse_number(trimmed(typed));
    return number && std::to_string(*number) == trimmed(typed) ? number : std::nullopt;
}

/// Removes a number such as "90" or "1.5" from the front of a text, and returns it.
inline std::optional<double> take_decimal(std::string_view& rest)
{
    const std::string_view digits = rest.substr(0, rest.find_first_not_of("0123456789."));
    rest.remove_prefix(digits.size());
    // Not every standard library has `from_chars` for floating-point numbers.
    const std::size_t point = digits.find('.');
    const std::string_view decimals = point == digits.npos ? "0" : digits.substr(point + 1);
    const std::optional<std::int64_t> whole = parse_number(digits.substr(0, point));
    const std::optional<std::int64_t> fraction = parse_number(decimals);
    if (!whole || !fraction) {
        return std::nullopt;
    }
    const double divisor = std::pow(10.0, static_cast<double>(decimals.size()));
    return static_cast<double>(*whole) + static_cast<double>(*fraction) / divisor;
}

/// Reads "4096", "500kB", "1.5 GB" or "64MiB" as at least one byte. Returns nothing for any other
/// text, such as "50M", which programs count in different ways.
[[nodiscard]] inline std::optional<std::int64_t> parse_size(std::string_view typed)
{
    constexpr auto factors = std::to_array<std::pair<std::string_view, double>>({{"kb", 1e3},
                                                                                 {"mb", 1e6},
                                                                                 {"gb", 1e9},
                                                                                 {"tb", 1e12},
                                                                                 {"kib", 0x1p10},
                                                                                 {"mib", 0x1p20},
                                                                                 {"gib", 0x1p30},
                                                                                 {"tib", 0x1p40}});
    const std::string_view size = trimmed(typed);
    std::string_view rest = size;
    const double number = take_decimal(rest).value_or(0);
    const std::string unit = keyword(rest);
    std::optional<std::int64_t> bytes;
    if (unit.empty() || unit == "b" || unit == "byte" || unit == "bytes") {
        bytes = parse_integer(size.substr(0, size.size() - rest.size()));
    }
    for (const auto& [name, factor] : factors) {
        if (unit == name && number * factor < 0x1p63) {
            bytes = std::llround(number * factor);
        }
    }
    return bytes > 0 ? bytes : std::nullopt;
}

} // namespace skein::text
