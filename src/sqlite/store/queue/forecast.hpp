#pragma once

#include "core/exact_time.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Whether a claim has work, and when the passing of time next changes that, so that waiters need
// not poll. Times may be too early, but are never too late. These functions only read.

namespace skein::sqlite::store {

/// Whether a claim would change anything, if only by sweeping.
[[nodiscard]] bool has_claim_work(session& db, std::string_view queue, core::exact_time now);

/// The first time at which a job can be claimed if nothing else happens: `now`, the end of a
/// delay, or the second after a lease. `nullopt` if there is none.
///
/// Jobs that have expired, are on their last attempt or are held do not count. While any job is
/// held, though, every lapse and every expiry counts, because it may release that job. If more
/// than 64 jobs that do not count come first, the result is too early; a claim at that time
/// sweeps them away.
[[nodiscard]] std::optional<core::exact_time> next_job_claim_at(session& db, std::string_view queue,
                                                                core::exact_time now);

struct queue_forecast {
    /// The first time at which a claim has work if nothing else happens; `nullopt` if never. This
    /// includes every lapse and every expiry, because a claim dead-letters such jobs and others may
    /// be waiting for their end.
    std::optional<core::exact_time> next_change;
    bool is_full = false; ///< whether the queue's stored limit lets a claim wait for any ack
};

/// With `has_skipped_jobs`, it ignores the jobs that are already claimable, because a claim has
/// just skipped them.
[[nodiscard]] queue_forecast forecast_queue(session& db, std::string_view queue,
                                            core::exact_time now, bool has_skipped_jobs = false);

/// Returns the queues that may have live jobs, sorted; nothing if there are more than `limit`. No
/// other queue has work for a claim, now or later.
[[nodiscard]] std::optional<std::vector<std::string>> find_queues_with_jobs(session& db,
                                                                            std::size_t limit);

} // namespace skein::sqlite::store
