#pragma once

#include "core/error.hpp"
#include "core/exact_time.hpp"
#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/queue/sweep.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

// Leasing jobs that are pending or whose lease has lapsed, provided that they have attempts left
// and have not expired.

namespace skein::sqlite::store {

struct job_claim {
    std::string_view queue;
    std::string_view worker_id;
    /// The length of the lease in seconds. If negative, the lease has already lapsed.
    std::int64_t visibility = 0;
    std::optional<core::prefetch_limits> prefetch = std::nullopt;
    std::string_view lapse_error = core::exhausted_error; ///< see `job_sweep`
    core::suspect_rule suspects = core::suspect_rule::take_all;
};

struct job_claim_result {
    std::vector<core::claimed_job> jobs;
    bool is_finished = true;  ///< false if another call may find more jobs
    bool has_stopped = false; ///< whether `job_claim::prefetch` has refused a job
    bool is_limited = false;  ///< whether the queue's settings allow no job
    sweep_result sweep = {};  ///< what the claim did first
};

/// Sweeps the queue, then leases at most `limit` jobs, or all if it is negative. The order is
/// highest priority, then earliest due time, then lowest id, except that
/// keys take turns. The stored settings apply. Each lease counts as an attempt at once. Needs a
/// write transaction with a savepoint.
[[nodiscard]] std::vector<core::claimed_job> claim_jobs(session& db, const job_claim& claim,
                                                        std::int64_t limit, core::exact_time now);

/// Like `claim_jobs`, but does a bounded amount of work; call it again until it has finished. It
/// stops early if more jobs are due or dead than one sweep handles, or if the queue was just
/// paused and some of its jobs are not held yet.
[[nodiscard]] job_claim_result claim_some_jobs(session& db, const job_claim& claim,
                                               std::int64_t limit, core::exact_time now);

} // namespace skein::sqlite::store
