#pragma once

#include "core/pace.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/rate_limits.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Rate limits, which need not be created. Changes need a write transaction.

namespace skein::sqlite::store {

struct permit_attempt {
    bool is_taken = false;
    /// When the next permit is free, if nobody else takes it. A limit with windows sets this only
    /// if no permit was taken.
    std::int64_t free_at = 0;
};

/// A limit that counts in windows of `per` seconds, aligned to the epoch, and allows at most
/// `permits` in each. Around the end of a window, twice as many may be taken. Its times are epoch
/// seconds.
///
/// Permits count by name and start of the window: one name with different windows counts
/// separately, except where two windows start together.
struct window_limit {
    std::string_view name;
    std::int64_t permits = 0;
    std::int64_t per = 0;
};

/// Throws `core::invalid_argument` unless both are positive.
void require_rate_limit(std::int64_t limit, std::int64_t per);

/// Takes a permit if the current window has one; otherwise it writes nothing. `require_rate_limit`
/// must accept the limit.
permit_attempt take_window_permit(session& db, const window_limit& limit, std::int64_t now);

/// The same, but a new window removes up to two that are too old for any limit of skein's.
permit_attempt take_window_permit_and_prune(session& db, const window_limit& limit,
                                            std::int64_t now);

/// When the next permit is free: `now`, or the start of the next window.
[[nodiscard]] std::int64_t next_window_permit(session& db, const window_limit& limit,
                                              std::int64_t now);

/// Deletes windows, of all names, that began more than `older_than` seconds ago: at most
/// `max_rows`, or all if that is negative. Returns how many. `older_than` should exceed the longest
/// window, or a current window may be deleted.
std::int64_t prune_windows(session& db, std::int64_t older_than, std::int64_t max_rows,
                           std::int64_t now);

// A paced limit is a `core::token_bucket`. It stores one time, its next arrival: when its whole
// burst will be available again. Its times are epoch *microseconds*.
//
// One name with two paces denotes two limits, because an arrival that is valid at one pace may be
// too far ahead at the other and would be clamped.

/// Takes a permit if there is one. Commit the transaction even without a permit, to keep an arrival
/// that was clamped.
permit_attempt take_paced_permit(session& db, std::string_view name, const core::pace& pace,
                                 std::int64_t now);

struct permit_forecast {
    /// When the next permit is free: at the time of the check, or later.
    std::int64_t free_at = 0;
    /// Whether the stored arrival is too far ahead. Until `take_paced_permit` clamps it, each check
    /// returns a later time.
    bool must_pull_back = false;
};

/// When the next permit is free. Only reads, so it does not clamp the stored arrival.
[[nodiscard]] permit_forecast next_paced_permit(session& db, std::string_view name,
                                                const core::pace& pace, std::int64_t now);

struct paced_limit {
    std::string name;
    core::pace pace;
    std::int64_t taken = 0; ///< permits of its burst that have not come back
};

/// The paced limits that are stored, by name; at most `max_rows`.
[[nodiscard]] std::vector<paced_limit> list_paced_limits(session& db, std::int64_t max_rows,
                                                         std::int64_t now);

} // namespace skein::sqlite::store
