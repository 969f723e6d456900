#pragma once

#include "text/typed_values.hpp"

#include <skein/clock.hpp>
#include <skein/rate_limit.hpp>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::text {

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
    constexpr double longest = 1000 * 365.25 * 86400;
    double total = 0;
    double last_unit = longest;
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
    return total > longest ? std::nullopt : std::optional(duration(total));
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
