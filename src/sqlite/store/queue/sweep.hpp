#pragma once

#include "core/error.hpp"
#include "core/exact_time.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Applies the effects of time to a queue; the diagram in sweep.sql shows them. Scheduled jobs that
// are due become pending. Expired jobs, and jobs whose last lease has lapsed, become dead letters.
// A job that expires while leased is left to its worker. A job whose required dependency has failed
// counts as expired; see sql/tables/dependencies.sql.
//
// Times are epoch seconds. Needs a write transaction with a savepoint.

namespace skein::sqlite::store {

/// A job that a sweep has moved to the dead letters.
struct swept_job {
    std::int64_t id = 0;
    std::string_view error; ///< `core::expired_error`, or `job_sweep::lapse_error`
    /// The attempt whose lease lapsed; 0 if the job was not claimed.
    std::int64_t lapsed_attempt = 0;
    bool has_dependents = false; ///< which may be in any queue
};

/// What the sweep before a claim found, and what it left for the next claim.
struct sweep_result {
    bool had_expired_jobs = false;  ///< that were not claimed
    bool had_lapsed_leases = false; ///< even of jobs with attempts left
    bool has_features = false;      ///< see `_skein_queues`
    bool has_keys = false;          ///< whether any of its jobs may have a key
    bool may_have_more_due = false;
    bool may_have_more_dead = false;
    std::vector<swept_job> jobs = {};
};

struct job_sweep {
    std::string_view queue;
    /// The error of a job whose last lease has lapsed. It must outlive the results.
    std::string_view lapse_error = core::exhausted_error;
};

/// Handles at most a thousand jobs of each kind, and fewer if they are large, so that no claim
/// holds the write lock for long. Later claims do the rest.
sweep_result sweep_before_claim(session& db, const job_sweep& sweep, core::exact_time time);

/// Dead-letters all expired jobs that no worker holds.
std::vector<swept_job> sweep_expired_jobs(session& db, std::string_view queue, std::int64_t now);

/// Like `sweep_expired_jobs`, but also dead-letters jobs whose last lease has lapsed. Handles at
/// most `limit` jobs.
std::vector<swept_job> sweep_jobs(session& db, const job_sweep& sweep, std::int64_t now,
                                  std::int64_t limit);

struct swept_job_in_queue {
    std::string queue;
    swept_job job;
};

/// Dead-letters one job if it is neither leased nor able to run again; `nullopt` otherwise.
std::optional<swept_job_in_queue> sweep_job(session& db, std::int64_t id,
                                            std::string_view lapse_error, std::int64_t now);

} // namespace skein::sqlite::store
