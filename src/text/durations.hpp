#pragma once

#include "text/format.hpp"

#include <skein/clock.hpp>
#include <skein/rate_limit.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::text {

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

/// Reads "30s", "1h30m", "0" or "forever". Returns nothing for any other text, such as a number
/// without a unit, and for more than 1,000 years.
[[nodiscard]] inline std::optional<duration> parse_duration(std::string_view text)
{
    struct unit {
        std::string_view name;
        double seconds;
    };
    constexpr std::array units{
        unit{"s", 1},    unit{"ms", 0.001}, unit{"m", 60},
        unit{"min", 60}, unit{"h", 3600},   unit{"d", 86400},
    };
    if (text == "forever" || text == "0") {
        return text == "0" ? duration::zero() : duration::max();
    }
    constexpr double longest = 1000 * 365.25 * 86400;
    double total = 0;
    double last_unit = longest;
    std::string_view rest = text;
    do { // "1h30m"
        const std::optional<double> number = take_decimal(rest);
        const std::string_view suffix = rest.substr(0, rest.find_first_of("0123456789"));
        const auto match = std::ranges::find(units, suffix, &unit::name);
        if (!number || match == units.end() || match->seconds >= last_unit) {
            return std::nullopt;
        }
        total += *number * match->seconds;
        last_unit = match->seconds;
        rest.remove_prefix(suffix.size());
    } while (!rest.empty());
    return total > longest ? std::nullopt : std::optional(duration(total));
}

/// Reads "100/s", "5/min" or "1/250ms". Returns nothing for any other text.
[[nodiscard]] inline std::optional<paced> parse_rate(std::string_view rate)
{
    const std::size_t slash = rate.find('/');
    const std::int64_t permits = parse_number(rate.substr(0, slash)).value_or(0);
    const std::string period(slash == rate.npos ? "" : rate.substr(slash + 1));
    const bool has_number = period.find_first_of("0123456789") != std::string::npos;
    const std::optional<duration> length = parse_duration(has_number ? period : '1' + period);
    if (permits < 1 || rate.starts_with('0') || !length) {
        return std::nullopt;
    }
    return paced(permits, *length);
}

} // namespace skein::text
