#include "core/cron_occurrence.hpp"

#include "core/saturating.hpp"

#include <algorithm>
#include <bit>
#include <chrono>

namespace skein::core {

namespace {

using std::chrono::days;
using std::chrono::local_days;
using std::chrono::local_seconds;
using std::chrono::seconds;

// The range in which dates are computed: the years 1 to 9999, with a margin for any UTC offset.
constexpr std::int64_t margin = seconds(days{3}).count();
constexpr std::int64_t earliest_second = -62135596800 + margin;
constexpr std::int64_t latest_second = 253402300799 - margin;

constexpr std::chrono::years longest_search{100};

std::optional<unsigned> first_value(const cron_field& field, unsigned from)
{
    const std::uint64_t candidates = from < 64 ? field.values >> from << from : 0;
    return candidates == 0 ? std::nullopt
                           : std::optional(static_cast<unsigned>(std::countr_zero(candidates)));
}

unsigned first_value(const cron_field& field)
{
    return static_cast<unsigned>(std::countr_zero(field.values));
}

seconds time_of(unsigned hour, unsigned minute, unsigned second)
{
    return seconds{(hour * 60 + minute) * 60 + second};
}

/// Returns the first matching time of day that is not before `from`.
std::optional<seconds> first_time(const cron_expression& expression, seconds from)
{
    const std::chrono::hh_mm_ss at(from);
    const auto hour = static_cast<unsigned>(at.hours().count());
    const auto minute = static_cast<unsigned>(at.minutes().count());
    if (expression.hour.has(hour)) {
        const auto second = static_cast<unsigned>(at.seconds().count());
        if (expression.minute.has(minute)) {
            if (const auto same = first_value(expression.second, second)) {
                return time_of(hour, minute, *same);
            }
        }
        if (const auto later = first_value(expression.minute, minute + 1)) {
            return time_of(hour, *later, first_value(expression.second));
        }
    }
    if (const auto later = first_value(expression.hour, hour + 1)) {
        return time_of(*later, first_value(expression.minute), first_value(expression.second));
    }
    return std::nullopt;
}

bool has_day(const cron_expression& expression, local_days day)
{
    const std::chrono::year_month_day date(day);
    const bool fits_month = expression.month.has(static_cast<unsigned>(date.month()));
    const bool fits_day = expression.day.has(static_cast<unsigned>(date.day()));
    const bool fits_weekday = expression.weekday.has(std::chrono::weekday(day).c_encoding());
    const bool is_either = !expression.zone.empty() && expression.restricts_both_days();
    return fits_month && (is_either ? fits_day || fits_weekday : fits_day && fits_weekday);
}

/// Returns the first matching day that is not before `from`.
std::optional<local_days> first_day(const cron_expression& expression, local_days from)
{
    const std::chrono::year_month_day start(from);
    const std::chrono::year_month last_month = start.year() / start.month() + longest_search;
    for (auto month = start.year() / start.month(); month <= last_month;
         month += std::chrono::months{1}) {
        if (!expression.month.has(static_cast<unsigned>(month.month()))) {
            continue;
        }
        const local_days end = local_days{month / std::chrono::last} + days{1};
        for (local_days day = std::max(from, local_days{month / 1}); day < end; day += days{1}) {
            if (has_day(expression, day)) {
                return day;
            }
        }
    }
    return std::nullopt;
}

/// Returns the first matching local time that is not before `from`, even if the clocks skip it.
std::optional<std::int64_t> first_local_time(const cron_expression& expression, std::int64_t from)
{
    const local_seconds start{seconds{from}};
    const auto today = std::chrono::floor<days>(start);
    if (has_day(expression, today)) {
        if (const auto time = first_time(expression, start - today)) {
            return (today + *time).time_since_epoch().count();
        }
    }
    const auto day = first_day(expression, today + days{1});
    const auto time = first_time(expression, seconds{0});
    if (!day || !time) {
        return std::nullopt;
    }
    return (*day + *time).time_since_epoch().count();
}

/// Finds the next occurrence of an expression that fires once for each matching local time.
std::optional<std::int64_t> next_by_wall_clock(const cron_expression& expression,
                                               const time_zone& zone, std::int64_t after)
{
    std::int64_t from = zone.local_time(after) + 1;
    while (const auto local = first_local_time(expression, from)) {
        const local_time_lookup lookup = look_up_local_time(zone, *local);
        if (lookup.first > after) {
            return lookup.first;
        }
        // The clocks were set back, and this time has already fired. Skip the repeated period.
        from = std::max(lookup.end, *local + 1);
    }
    return std::nullopt;
}

/// Finds the next occurrence of an expression that fires whenever the clocks show a matching time.
std::optional<std::int64_t> next_in_real_time(const cron_expression& expression,
                                              const time_zone& zone, std::int64_t after)
{
    const std::int64_t local_after = zone.local_time(after);
    const local_time_lookup now = look_up_local_time(zone, local_after);
    const bool repeats = now.type == local_time_lookup::kind::twice && after == now.first;
    const std::int64_t backwards = now.second - now.first;

    std::int64_t from = local_after + 1;
    while (const auto local = first_local_time(expression, from)) {
        if (repeats && *local >= now.end) {
            break;
        }
        const local_time_lookup lookup = look_up_local_time(zone, *local);
        if (lookup.type == local_time_lookup::kind::missing) {
            from = lookup.end;
            continue;
        }
        return lookup.first > after ? lookup.first : lookup.second;
    }
    if (!repeats) {
        return std::nullopt;
    }
    // The second pass begins when the first one ends.
    const std::int64_t second_pass = after + (now.end - local_after);
    const auto again = first_local_time(expression, now.begin);
    if (again && *again < now.end) {
        return second_pass + (*again - now.begin);
    }
    return next_in_real_time(expression, zone, after + backwards + (now.end - 1 - local_after));
}

} // namespace

std::optional<std::int64_t> next_occurrence(const cron_expression& expression,
                                            const time_zone& zone, std::int64_t after)
{
    if (expression.interval > 0) {
        const std::int64_t next = saturating_add(after, expression.interval);
        const bool is_known = next > after && next - expression.interval == after;
        return is_known ? std::optional(next) : std::nullopt;
    }
    after = std::max(after, earliest_second);
    if (after > latest_second) {
        return std::nullopt;
    }
    const auto next = expression.hour.starts_with_star
                          ? next_in_real_time(expression, zone, after)
                          : next_by_wall_clock(expression, zone, after);
    return next && *next <= latest_second ? next : std::nullopt;
}

} // namespace skein::core
