#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

// Cancelling and changing live jobs, for callers that hold no claim. Times are epoch seconds.
// Changes need a write transaction.

namespace skein::sqlite::store {

/// Deletes the job in any state, without a dead letter. A worker that holds it learns this from
/// its stale fence. Returns false if there is no such live job.
bool cancel_job(session& db, std::int64_t id);

/// Deletes the job only if it belongs to `queue`.
bool cancel_job(session& db, std::string_view queue, std::int64_t id);

/// Changes a job that can still be claimed, whether due or not, and whether held or not. If it
/// starts over, that renews the attempts, and removes the progress, the checkpoint and the steps.
/// Returns false if the queue has no such job, if a worker holds it, if it lacks `first_step`, or
/// if it cannot move.
///
/// `require_change` must accept `change`. Needs a savepoint.
bool change_job(session& db, std::string_view queue, std::int64_t id,
                const core::job_change& change, core::exact_time now);

/// Stops counting the past attempts of an unclaimed job. From now on it has `allowed` attempts;
/// by default, as many as it had when it was enqueued.
void renew_job_attempts(session& db, std::int64_t id, std::optional<std::int64_t> allowed);

/// Stops counting the past attempts of a claimed job, so that its current claim counts as its first
/// attempt.
void make_claim_first_attempt(session& db, std::int64_t id);

/// Asks the worker that holds the job to stop. The next claim of the job does not see the request.
/// Returns false if no worker holds the job, or if the queue has no such job.
bool request_job_stop(session& db, std::string_view queue, std::int64_t id, std::int64_t now);

/// Whether this claim was asked to stop. The fence must have an attempt.
[[nodiscard]] bool is_job_stop_requested(session& db, const core::job_fence& fence);

} // namespace skein::sqlite::store
