#pragma once

#include "core/pace.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/store/schema_module.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::store {

[[nodiscard]] schema_module rate_limit_tables();

/// Throws `core::invalid_argument` unless both are positive.
void require_rate_limit(std::int64_t limit, std::int64_t per);

struct counted_window {
    std::string name;
    std::int64_t start = 0;
    std::int64_t permits = 0; ///< taken in it
};

/// Limits that count in windows of `per` seconds, aligned to the epoch, and allow at most `limit`
/// permits in each. Around the end of a window, twice as many may be taken. Times are epoch
/// seconds.
///
/// Limits need not be created. Permits count by name and start of the window: one name with
/// different windows counts separately, except where two windows start together.
class rate_limits {
public:
    explicit rate_limits(sqlite::connection connection);

    /// Takes a permit if the current window has one, and returns whether it did; otherwise it
    /// writes nothing. `require_rate_limit` must accept `limit` and `per`. Needs a write
    /// transaction.
    bool try_take(std::string_view name, std::int64_t limit, std::int64_t per, std::int64_t now);

    /// When the next permit is free: `now`, or the start of the next window. Only reads.
    [[nodiscard]] std::int64_t next_free(std::string_view name, std::int64_t limit,
                                         std::int64_t per, std::int64_t now);

    /// The last window of each limit, by name; at most `max_rows`.
    [[nodiscard]] std::vector<counted_window> last_windows(std::int64_t max_rows);

    /// Deletes windows, of all names, that began more than `older_than` seconds ago: at most
    /// `max_rows`, or all if that is negative. Returns how many. `older_than` should exceed the
    /// longest window, or a current window may be deleted. Needs a write transaction.
    std::int64_t sweep(std::int64_t older_than, std::int64_t max_rows, std::int64_t now);

private:
    sqlite::statement take_;
    sqlite::statement is_full_;
    sqlite::statement last_windows_;
    sqlite::statement sweep_;
};

struct permit_attempt {
    bool is_taken = false;
    /// When the next one is free, if nobody else takes it.
    std::int64_t free_at = 0;
};

struct permit_forecast {
    /// When the next permit is free: at the time of the check, or later.
    std::int64_t free_at = 0;
    /// Whether the stored arrival is too far ahead. Until a `try_take` clamps it, each check
    /// returns a later time.
    bool must_pull_back = false;
};

struct paced_limit {
    std::string name;
    core::pace pace;
    std::int64_t taken = 0; ///< permits of its burst that have not come back
};

/// Paced limits: in any stretch of time, at most one burst is taken beyond the permits that arrive
/// in it. A limit stores one time, its next arrival: when its whole burst will be available again.
/// An unused limit has all of it. Times are epoch *microseconds*; times and bursts beyond some
/// 140,000 years count as that long. Needs our additions to the file.
///
/// A limit need not be created; its name and pace identify it. The same name with two paces denotes
/// two limits, because an arrival that is valid at one pace may be too far ahead at the other and
/// would be clamped.
///
/// The clock may be set back. A limit whose burst is used up has the latest possible arrival, so
/// any later one was stored before the clock changed and is clamped. The wait for a permit
/// therefore never exceeds what the pace requires.
class paced_limits {
public:
    explicit paced_limits(sqlite::connection connection);

    /// Takes a permit if there is one. `require_pace` must accept `pace`. Needs a write
    /// transaction; commit it even without a permit, to keep an arrival that was clamped.
    permit_attempt try_take(std::string_view name, const core::pace& pace, std::int64_t now);

    /// When the next permit is free. Only reads, so it does not clamp the stored arrival.
    [[nodiscard]] permit_forecast forecast(std::string_view name, const core::pace& pace,
                                           std::int64_t now);

    /// The limits that are stored, by name; at most `max_rows`.
    [[nodiscard]] std::vector<paced_limit> list(std::int64_t max_rows, std::int64_t now);

    /// Deletes limits whose whole burst is available, since they equal unused ones: at most
    /// `max_rows`, or all if that is negative. Returns how many. Needs a write transaction.
    std::int64_t sweep(std::int64_t max_rows, std::int64_t now);

    /// Access one row by its key. The turns of throttled jobs are kept in such rows, too. Storing
    /// nothing removes the row, and needs a write transaction like any other change.
    [[nodiscard]] std::optional<std::int64_t> stored_arrival(std::string_view key);
    void store_arrival(std::string_view key, std::optional<std::int64_t> arrival);

private:
    sqlite::statement read_;
    sqlite::statement write_;
    sqlite::statement remove_;
    sqlite::statement list_;
    sqlite::statement sweep_;
};

/// Returns the name of a limit that has a row with this `core::ticket_label`. It scans all paced
/// limits and turns, and works without their table.
[[nodiscard]] std::optional<std::string> find_ticket(sqlite::connection connection,
                                                     std::string_view label);

} // namespace skein::sqlite::store
