#include "sqlite/store/rate_limits.hpp"

#include "core/error.hpp"
#include "core/exact_time.hpp"
#include "core/format.hpp"
#include "core/saturating.hpp"
#include "sqlite/sql/retention.hpp"

#include <algorithm>
#include <limits>
#include <string>

namespace skein::sqlite::store {

namespace {

// Before the epoch, this is the end of the window: the quotient is rounded toward zero, as by every
// program that counts in the table.
std::int64_t window_of(std::int64_t now, std::int64_t per)
{
    return now / per * per;
}

std::int64_t next_window(std::int64_t now, std::int64_t per)
{
    const std::int64_t window = window_of(now, per);
    return core::saturating_add(window, window < 0 ? 1 : per);
}

/// Identifies a paced limit. The name may contain anything: the last blank ends it.
std::string paced_limit_key(std::string_view name, const core::pace& pace)
{
    return std::string(name) + ' ' + std::to_string(pace.permits) + '/' + std::to_string(pace.per) +
           '/' + std::to_string(pace.burst);
}

} // namespace

void require_rate_limit(std::int64_t limit, std::int64_t per)
{
    if (limit <= 0 || per <= 0) {
        throw core::invalid_argument(
            core::format("limit and per must be positive, got {} and {}", limit, per));
    }
}

permit_attempt take_window_permit(session& db, const window_limit& limit, std::int64_t now)
{
    const auto [name, permits, per] = limit;
    if (sql::rate_limits::take_from_window(
            db, {.name = name, .window_start = window_of(now, per), .permits = permits}) == 1) {
        return {.is_taken = true};
    }
    const std::int64_t free_at = next_window_permit(db, limit, now);
    // At the largest time, even a full window has no later one.
    if (free_at == now && now != std::numeric_limits<std::int64_t>::max()) {
        // A waiter would retry forever.
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger on _honker_rate_limits ignores the permit");
    }
    return {.is_taken = false, .free_at = free_at};
}

permit_attempt take_window_permit_and_prune(session& db, const window_limit& limit,
                                            std::int64_t now)
{
    const auto [name, permits, per] = limit;
    if (sql::rate_limits::take_from_open_window(
            db, {.name = name, .window_start = window_of(now, per), .permits = permits}) == 1) {
        return {.is_taken = true};
    }
    const permit_attempt first = take_window_permit(db, limit, now);
    if (first.is_taken) {
        sql::retention::delete_windows(db, {.age = core::max_window, .now = now});
    }
    return first;
}

std::int64_t next_window_permit(session& db, const window_limit& limit, std::int64_t now)
{
    const auto [name, permits, per] = limit;
    const bool is_full = sql::rate_limits::find_full_window(
        db, {.name = name, .window_start = window_of(now, per), .permits = permits});
    return is_full ? next_window(now, per) : now;
}

std::int64_t prune_windows(session& db, std::int64_t older_than, std::int64_t max_rows,
                           std::int64_t now)
{
    return sql::rate_limits::prune_windows(
        db, {.started_before = core::saturating_subtract(now, older_than), .limit = max_rows});
}

permit_attempt take_paced_permit(session& db, std::string_view name, const core::pace& pace,
                                 std::int64_t now)
{
    const std::string key = paced_limit_key(name, pace);
    const std::optional<std::int64_t> stored = sql::rate_limits::read_arrival(db, {.key = key});
    core::token_bucket bucket(pace, stored, now);
    const bool is_taken = bucket.has_permit();
    if (is_taken) {
        bucket.arrival += bucket.interval;
    }
    // Store a clamped arrival even if no permit was taken. Otherwise every attempt would clamp it
    // to a later time, and the permit would never become free.
    const bool is_clamped = !is_taken && stored > bucket.arrival;
    if ((is_taken || is_clamped) &&
        sql::rate_limits::write_arrival(db, {.key = key, .arrival = bucket.arrival}) == 0) {
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger on _skein_rate_limits ignores the permit");
    }
    if (!stored) {
        sql::retention::delete_paced_limits(
            db, {.age = core::max_window, .now = core::exact_time::from_microseconds(now).second});
    }
    return {is_taken, bucket.free_at()};
}

permit_forecast next_paced_permit(session& db, std::string_view name, const core::pace& pace,
                                  std::int64_t now)
{
    const std::optional<std::int64_t> stored =
        sql::rate_limits::read_arrival(db, {.key = paced_limit_key(name, pace)});
    const core::token_bucket bucket(pace, stored, now);
    // Counted from `now`, so that it lies ahead even if the bucket's own time was clamped.
    return {core::saturating_add(now, bucket.free_at() - bucket.now), stored > bucket.arrival};
}

std::vector<paced_limit> list_paced_limits(session& db, std::int64_t max_rows, std::int64_t now)
{
    std::vector<paced_limit> limits;
    for (const auto& row : sql::rate_limits::list_paced(db, {.limit = max_rows})) {
        const std::string_view key = row.key;
        const std::size_t separator = std::min(key.rfind(' '), key.size());
        if (const auto pace = core::read_pace(key.substr(std::min(separator + 1, key.size())))) {
            limits.push_back({std::string(key.substr(0, separator)), *pace,
                              core::permits_in_use(*pace, row.arrival, now)});
        }
    }
    return limits;
}

} // namespace skein::sqlite::store
