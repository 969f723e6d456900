#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"

#include <skein/job_state.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

// What the holder of a claim can do with its job. If the fence does not hold, a function changes
// nothing and returns false; that is not an error. Times are epoch seconds, clamped to their range.
// Changes need a write transaction.

namespace skein::sqlite::store {

/// Deletes the job, which has finished. If its queue may keep it, see `keep_and_ack`.
bool ack_job(session& db, const core::job_fence& fence, std::int64_t now);

/// Makes the job due again after `delay`, or at once if that is not positive, and adds `error`
/// to its history. If no attempt is left, dead-letters it with `error`, or with
/// `core::exhausted_error` if that is empty. Needs a savepoint.
retry_outcome retry_job(session& db, const core::job_fence& fence, core::exact_length delay,
                        std::string_view error, core::exact_time now);

// The two halves of `retry_job`, for callers that can open a savepoint only for the second.

/// Acts only if attempts are left.
bool requeue_job(session& db, const core::job_fence& fence, core::exact_length delay,
                 std::string_view error, core::exact_time now);

/// Acts only if no attempt is left. Needs a savepoint.
bool dead_letter_exhausted_job(session& db, const core::job_fence& fence, std::string_view error,
                               std::int64_t now);

/// Whether `dead_letter_exhausted_job` would act.
[[nodiscard]] bool is_job_exhausted(session& db, const core::job_fence& fence, std::int64_t now);

/// Dead-letters the job, even if attempts are left. `storable_error_text` cuts the error. Needs
/// a savepoint.
bool fail_job(session& db, const core::job_fence& fence, std::string_view error, std::int64_t now);

/// Makes the lease end `seconds` from now, even if that shortens it. A fence with an attempt
/// also revives a lapsed lease, unless another worker has claimed the job.
bool extend_job(session& db, const core::job_fence& fence, std::int64_t seconds, std::int64_t now);

/// Makes the job pending in its old position, without counting the attempt.
bool release_job(session& db, const core::job_fence& fence, std::int64_t now);

/// Makes the job due again after `delay`, without counting the attempt.
bool snooze_job(session& db, const core::job_fence& fence, core::exact_length delay,
                core::exact_time now);

/// Takes a job from its worker, without counting the attempt. The caller has checked the fence, and
/// has stored the hold that says what the job waits for.
void put_job_on_hold(session& db, std::int64_t id);

bool save_job_checkpoint(session& db, const core::job_fence& fence, std::string_view checkpoint,
                         std::int64_t now);

/// The last second of the lease; `nullopt` if the fence does not hold. The fence must have an
/// attempt.
[[nodiscard]] std::optional<std::int64_t> job_leased_until(session& db,
                                                           const core::job_fence& fence);

// Finishing several jobs at once, at about half the cost per job. Each acts on all of the jobs, or
// on none and returns false.

/// All fences must have the same worker and attempt.
using job_fence_set = std::span<const core::job_fence* const>;

[[nodiscard]] bool ack_jobs(session& db, job_fence_set fences);

/// Acts only if all jobs have attempts left.
[[nodiscard]] bool requeue_jobs(session& db, job_fence_set fences, core::exact_length delay,
                                std::string_view error, core::exact_time now);

[[nodiscard]] bool fail_jobs(session& db, job_fence_set fences, std::string_view error,
                             std::int64_t now);
[[nodiscard]] bool extend_jobs(session& db, job_fence_set fences, std::int64_t seconds,
                               std::int64_t now);

// Acks in queues that keep their finished jobs.

struct job_to_keep {
    core::job_fence fence; ///< has an attempt
    std::int64_t seconds = 0;
};
using jobs_to_keep = std::vector<job_to_keep>;

/// Returns the job if the fence holds and its queue keeps finished jobs.
[[nodiscard]] jobs_to_keep find_job_to_keep(session& db, const core::job_fence& fence,
                                            std::int64_t now);

/// Like `find_job_to_keep`, for the JSON list of `honker_ack_batch`.
[[nodiscard]] jobs_to_keep find_listed_jobs_to_keep(session& db, std::string_view list,
                                                    std::string_view worker, std::int64_t now);

/// Copies the jobs and their metadata to the finished jobs, and calls `ack` to delete them. Needs a
/// savepoint, unless `jobs` is empty.
void keep_and_ack(session& db, const jobs_to_keep& jobs, std::int64_t now,
                  const std::function<void()>& ack);

} // namespace skein::sqlite::store
