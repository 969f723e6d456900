#pragma once

#include "text/typed_values.hpp"

#include <skein/clock.hpp>
#include <skein/rate_limit.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::text {

/// The longest duration that can be typed as a number, in seconds: 1,000 years.
inline constexpr double longest_duration = 1000 * 365.25 * 86400;

/// Returns the length of a unit of time. "M" has none, since it often stands for months.
[[nodiscard]] inline std::optional<double> seconds_in_unit(std::string_view unit)
{
    constexpr auto units = std::to_array<std::pair<std::string_view, double>>({
        {" ms msec millisecond milliseconds ", 0.001},
        {" s sec secs second seconds ", 1},
        {" m min mins minute minutes ", 60},
        {" h hr hrs hour hours ", 3600},
        {" d day days ", 86400},
        {" w week weeks ", 7 * 86400},
    });
    for (const auto& [names, seconds] : units) {
        if (unit != "M" && names.contains(' ' + keyword(unit) + ' ')) {
            return seconds;
        }
    }
    return std::nullopt;
}

/// Reads "30s", "1h 30min", "2 days", "0" or "forever". Returns nothing for any other text, such as
/// a number without a unit, and for more than 1,000 years.
[[nodiscard]] inline std::optional<duration> parse_duration(std::string_view typed)
{
    std::string_view rest = trimmed(typed);
    if (keyword(rest) == "forever" || rest == "0") {
        return rest == "0" ? duration::zero() : duration::max();
    }
    double total = 0;
    double last_unit = longest_duration;
    do {
        const std::optional<double> number = take_decimal(rest);
        const std::string_view suffix = rest.substr(0, rest.find_first_of("0123456789"));
        const std::optional<double> unit = seconds_in_unit(trimmed(suffix));
        if (!number || !unit || *unit >= last_unit) {
            return std::nullopt;
        }
        total += *number * *unit;
        last_unit = *unit;
        rest.remove_prefix(suffix.size());
    } while (!rest.empty());
    return total > longest_duration ? std::nullopt : std::optional(duration(total));
}

/// Returns a length as `parse_duration` reads it, in the largest unit that fits: "7d", "90s".
[[nodiscard]] inline std::string duration_text(duration length)
{
    if (length.count() > longest_duration) {
        return "forever";
    }
    for (const std::string_view unit : {"d", "h", "min", "s", "ms"}) {
        const double count = length.count() / seconds_in_unit(unit).value_or(1);
        if (count > 0 && std::abs(count - std::round(count)) < 1e-13 * count) {
            return std::to_string(std::llround(count)) + std::string(unit);
        }
    }
    std::array<char, 32> digits{};
    const int size = std::snprintf(digits.data(), digits.size(), "%.0f", length.count() * 1e9);
    std::string text =
        std::string(static_cast<std::size_t>(std::max(10 - size, 0)), '0') + digits.data();
    text.insert(text.size() - 9, 1, '.'); // whatever the locale has for it
    text.erase(text.find_last_not_of('0') + 1);
    return text.substr(0, text.size() - (text.ends_with('.') ? 1 : 0)) + 's';
}

/// Reads "100/s", "5 / minute" or "1/250ms". Returns nothing for any other text.
[[nodiscard]] inline std::optional<paced> parse_rate(std::string_view rate)
{
    const std::size_t slash = rate.find('/');
    const std::int64_t permits = parse_integer(rate.substr(0, slash)).value_or(0);
    const std::string period(slash == rate.npos ? "" : rate.substr(slash + 1));
    const bool has_number = period.find_first_of("0123456789") != std::string::npos;
    const std::optional<duration> length = parse_duration(has_number ? period : '1' + period);
    if (permits < 1 || !length) {
        return std::nullopt;
    }
    return paced(permits, *length);
}

} // namespace skein::text
