#pragma once

#include <skein/clock.hpp>
#include <skein/inspection/finding.hpp>
#include <skein/job_filter.hpp>
#include <skein/job_info.hpp>
#include <skein/log.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace skein::text {

/// Returns a number with separators: "12,345".
[[nodiscard]] inline std::string grouped(std::uint64_t number)
{
    std::string digits = std::to_string(number);
    for (std::size_t end = digits.size(); end > 3; end -= 3) {
        digits.insert(end - 3, 1, ',');
    }
    return digits;
}

/// Returns a number and its noun: "1 job", "1,234 jobs".
[[nodiscard]] inline std::string counted(std::uint64_t number, std::string_view noun)
{
    return grouped(number) + ' ' + std::string(noun) + (number == 1 ? "" : "s");
}

/// Returns a size: "1.4 MB".
[[nodiscard]] inline std::string size_in_words(std::uint64_t size)
{
    constexpr std::array<std::string_view, 5> units{"bytes", "kB", "MB", "GB", "TB"};
    auto value = static_cast<double>(size);
    std::size_t unit = 0;
    for (; value >= 1000 && unit + 1 < units.size(); ++unit) {
        value /= 1000;
    }
    std::array<char, 32> text{};
    const int length = std::snprintf(text.data(), text.size(),
                                     unit == 0 || value >= 100 ? "%.0f " : "%.1f ", value);
    return std::string(text.data(), static_cast<std::size_t>(length)) + std::string(units.at(unit));
}

/// Reads a whole number. Returns nothing for any other text, and for one that is too large.
template <std::integral Number = std::int64_t>
[[nodiscard]] std::optional<Number> parse_number(std::string_view digits)
{
    Number number = 0;
    const char* const end = digits.data() + digits.size();
    const auto [rest, status] = std::from_chars(std::to_address(digits.begin()), end, number);
    return status == std::errc{} && rest == end ? std::optional(number) : std::nullopt;
}

/// Formats a time in UTC, by default in ISO 8601: "2026-12-24T17:00:30Z".
///
/// `format`: for `strftime`, without weekdays and days of the year.
[[nodiscard]] inline std::string utc(clock::wall_time time,
                                     const char* format = "%Y-%m-%dT%H:%M:%SZ")
{
    const auto second = std::chrono::floor<std::chrono::seconds>(time);
    const auto day = std::chrono::floor<std::chrono::days>(second);
    const std::chrono::year_month_day date(day);
    if (std::chrono::sys_days(date) != day) {
        return {}; // the year is out of range
    }
    const std::chrono::hh_mm_ss time_of_day(second - day);
    std::tm parts = {};
    parts.tm_year = static_cast<int>(date.year()) - 1900;
    parts.tm_mon = static_cast<int>(static_cast<unsigned>(date.month())) - 1;
    parts.tm_mday = static_cast<int>(static_cast<unsigned>(date.day()));
    parts.tm_hour = static_cast<int>(time_of_day.hours().count());
    parts.tm_min = static_cast<int>(time_of_day.minutes().count());
    parts.tm_sec = static_cast<int>(time_of_day.seconds().count());
    std::array<char, 64> buffer{};
    return {buffer.data(), std::strftime(buffer.data(), buffer.size(), format, &parts)};
}

/// Returns the time until `time`. Subtracts in floating point, because nanoseconds could overflow.
[[nodiscard]] inline duration from_now(clock::wall_time time,
                                       clock::wall_time now = std::chrono::system_clock::now())
{
    return duration(time.time_since_epoch()) - duration(now.time_since_epoch());
}

/// Returns the time that lies `age` in the past. The age is capped at 250 years to avoid overflow.
[[nodiscard]] inline clock::wall_time ago(std::chrono::seconds age)
{
    return std::chrono::system_clock::now() -
           std::min<std::chrono::seconds>(age, std::chrono::years{250});
}

/// Formats a time relative to `now`: "in 5 min", "3 h ago", "now".
///
/// web/assets/live.js does the same.
[[nodiscard]] inline std::string distance(clock::wall_time time,
                                          clock::wall_time now = std::chrono::system_clock::now())
{
    constexpr std::array<std::pair<std::int64_t, std::string_view>, 4> units{
        {{86400, " days"}, {3600, " h"}, {60, " min"}, {1, " s"}}};
    const std::int64_t seconds =
        std::chrono::round<std::chrono::seconds>(from_now(time, now)).count();
    const std::int64_t length = seconds < 0 ? -seconds : seconds;
    for (const auto& [size, name] : units) {
        if (length >= 2 * size) {
            const std::string rough =
                std::to_string((length + size / 2) / size) + std::string(name);
            return seconds < 0 ? rough + " ago" : "in " + rough;
        }
    }
    return "now";
}

[[nodiscard]] inline std::string_view name_of(job_outcome outcome)
{
    constexpr std::array<std::string_view, 6> names{"finished", "dead",    "cancelled",
                                                    "gone",     "unknown", "dropped"};
    return names.at(static_cast<std::size_t>(outcome));
}

/// Returns, for example, "held by a pause and the rate limit hosts/a.org".
[[nodiscard]] inline std::string describe_holds(const job_info& job)
{
    constexpr std::array<std::string_view, 3> words{"a pause", "the key ", "the rate limit "};
    std::string text = "held";
    for (const job_hold& hold : job.holds) {
        text += &hold == &job.holds.front() ? " by " : " and ";
        text += words.at(static_cast<std::size_t>(hold.reason));
        text += hold.name;
    }
    return text;
}

[[nodiscard]] inline std::string_view name_of(finding_subject subject)
{
    constexpr std::array names{"database", "queue",    "dead_letters", "transport",
                               "stream",   "schedule", "worker"};
    return names.at(static_cast<std::size_t>(subject));
}

/// Returns the label of a finding's severity.
[[nodiscard]] inline std::string_view name_of(log_level level)
{
    constexpr std::array<std::string_view, 3> names{"note", "warning", "error"};
    return names.at(static_cast<std::size_t>(level));
}

} // namespace skein::text
