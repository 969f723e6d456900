#include "sqlite/store/rate_limits.hpp"

#include "core/error.hpp"
#include "core/saturating.hpp"
#include "sqlite/sql/migrations/rate_limits.hpp"
#include "sqlite/sql/rate_limits.hpp"
#include <algorithm>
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

} // namespace

schema_module rate_limit_tables()
{
    return {.name = "rate_limits", .migrations = sql::migrations::rate_limits::all};
}

void require_rate_limit(std::int64_t limit, std::int64_t per)
{
    if (limit <= 0 || per <= 0) {
        throw core::invalid_argument("limit and per must be positive, got " +
                                     std::to_string(limit) + " and " + std::to_string(per));
    }
}

rate_limits::rate_limits(sqlite::connection connection)
    : take_(connection, sql::rate_limits::take_from_window),
      is_full_(connection, sql::rate_limits::find_full_window),
      last_windows_(connection, sql::rate_limits::list_last_windows),
      sweep_(connection, sql::rate_limits::prune_windows)
{
}

bool rate_limits::try_take(std::string_view name, std::int64_t limit, std::int64_t per,
                           std::int64_t now)
{
    const bool is_taken = take_.run(name, window_of(now, per), limit) == 1;
    if (!is_taken && next_free(name, limit, per, now) == now) {
        // A waiter would retry forever.
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger on _honker_rate_limits ignores the permit");
    }
    return is_taken;
}

std::int64_t rate_limits::next_free(std::string_view name, std::int64_t limit, std::int64_t per,
                                    std::int64_t now)
{
    const bool is_full = is_full_.start(name, window_of(now, per), limit).step();
    return is_full ? next_window(now, per) : now;
}

std::vector<counted_window> rate_limits::last_windows(std::int64_t max_rows)
{
    using column = sql::rate_limits::list_last_windows_columns;
    std::vector<counted_window> windows;
    for (sqlite::execution row = last_windows_.start(max_rows); row.step();) {
        windows.push_back({std::string(row.text(column::name)), row.integer(column::window_start),
                           row.integer(column::count)});
    }
    return windows;
}

std::int64_t rate_limits::sweep(std::int64_t older_than, std::int64_t max_rows, std::int64_t now)
{
    return sweep_.run(core::saturating_subtract(now, older_than), max_rows);
}

namespace {

/// The state of a paced limit at one time.
struct paced_state : core::permit_spacing {
    paced_state(const core::pace& pace, std::int64_t time, std::optional<std::int64_t> stored)
        : permit_spacing(pace), now(std::clamp(time, -max_time, max_time)),
          arrival(std::clamp(stored.value_or(now), now, now + tolerance + interval))
    {
    }

    [[nodiscard]] std::int64_t free_at() const { return std::max(now, arrival - tolerance); }
    [[nodiscard]] bool is_free() const { return arrival - now <= tolerance; }

    std::int64_t now;
    std::int64_t arrival;
};

/// Identifies a limit. The name may contain anything: the last blank ends it.
std::string paced_limit_key(std::string_view name, const core::pace& pace)
{
    return std::string(name) + ' ' + std::to_string(pace.permits) + '/' + std::to_string(pace.per) +
           '/' + std::to_string(pace.burst);
}

} // namespace

paced_limits::paced_limits(sqlite::connection connection)
    : read_(connection, sql::rate_limits::read_arrival),
      write_(connection, sql::rate_limits::write_arrival),
      remove_(connection, sql::rate_limits::remove_arrival),
      list_(connection, sql::rate_limits::list_paced),
      sweep_(connection, sql::rate_limits::prune_paced)
{
}

permit_attempt paced_limits::try_take(std::string_view name, const core::pace& pace,
                                      std::int64_t now)
{
    const std::string key = paced_limit_key(name, pace);
    const std::optional<std::int64_t> stored = stored_arrival(key);
    paced_state state(pace, now, stored);
    const bool is_taken = state.is_free();
    if (is_taken) {
        state.arrival += state.interval;
    }
    // Store a clamped arrival even if no permit was taken. Otherwise every attempt would clamp it
    // to a later time, and the permit would never become free.
    const bool is_clamped = !is_taken && stored > state.arrival;
    if (is_taken || is_clamped) {
        store_arrival(key, state.arrival);
    }
    return {is_taken, state.free_at()};
}

permit_forecast paced_limits::forecast(std::string_view name, const core::pace& pace,
                                       std::int64_t now)
{
    const std::optional<std::int64_t> stored = stored_arrival(paced_limit_key(name, pace));
    const paced_state state(pace, now, stored);
    // Counted from `now`, so that it lies ahead even if the state's own time was clamped.
    return {core::saturating_add(now, state.free_at() - state.now), stored > state.arrival};
}

std::vector<paced_limit> paced_limits::list(std::int64_t max_rows, std::int64_t now)
{
    using column = sql::rate_limits::list_paced_columns;
    std::vector<paced_limit> limits;
    sqlite::execution row = list_.start(max_rows);
    while (row.step()) {
        const std::string_view key = row.text(column::key);
        const std::size_t separator = std::min(key.rfind(' '), key.size());
        if (const auto pace = core::read_pace(key.substr(std::min(separator + 1, key.size())))) {
            limits.push_back({std::string(key.substr(0, separator)), *pace,
                              core::permits_in_use(*pace, row.integer(column::arrival), now)});
        }
    }
    return limits;
}

std::int64_t paced_limits::sweep(std::int64_t max_rows, std::int64_t now)
{
    return sweep_.run(now, max_rows);
}

std::optional<std::int64_t> paced_limits::stored_arrival(std::string_view key)
{
    return read_.start(key).single_integer();
}

void paced_limits::store_arrival(std::string_view key, std::optional<std::int64_t> arrival)
{
    if (!arrival) {
        remove_.run(key);
    } else if (write_.run(key, *arrival) == 0) {
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger on _skein_rate_limits ignores the permit");
    }
}

std::optional<std::string> find_ticket(sqlite::connection connection, std::string_view label)
{
    if (!schema_objects(connection).include("_skein_rate_limits")) {
        return std::nullopt;
    }
    sqlite::statement find(connection, sql::rate_limits::find_ticket);
    sqlite::execution row = find.start(label);
    if (!row.step()) {
        return std::nullopt;
    }
    const std::string_view key = row.text(0);
    return std::string(key.substr(0, key.rfind(' ')));
}

} // namespace skein::sqlite::store
