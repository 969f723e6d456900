#pragma once

#include "backend/events.hpp"
#include "backend/queue.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/operations/queue/sources.hpp"
#include "sqlite/store/queue/sweep.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// These functions record what happened to jobs in a batch. If there is an observer, it receives the
// events after the commit.

namespace skein::sqlite::operations {

/// Reports a job that a program has enqueued.
void emit_enqueued(engine::batch& batch, const queue_source& queue, std::int64_t id,
                   const backend::job_request& request);

/// Reports a job that a schedule or a redrive has added, as it is stored.
void emit_enqueued(engine::batch& batch, const queue_source& queue, std::int64_t id,
                   backend::job_origin origin);

/// Reads a live job for its event. Returns nothing if there is no observer, or no such job.
[[nodiscard]] std::optional<backend::reported_job> find_reported_job(engine::batch& batch,
                                                                     std::int64_t id);

/// `job` is the result of `find_reported_job` from before the cancellation.
void emit_cancelled(engine::batch& batch, const std::optional<backend::reported_job>& job);

/// Call it after adding or enlarging jobs. If the queue has dropped any, it logs that, and wakes
/// those who wait for them. Returns whether jobs were dropped.
bool announce_drops(engine::batch& batch, const std::string& queue);

/// Finds the jobs that full queues drop, for the observer. Construct it before adding or enlarging
/// jobs. If that fails, its rollback also ends the watch.
class drop_watch {
public:
    explicit drop_watch(engine::batch& batch);

    /// Reports the jobs that were dropped since the construction, and ends the watch.
    void report() const;

private:
    engine::batch& batch_;
    const bool is_needed_;
};

/// Reports the claimed jobs whose previous lease had lapsed.
void emit_lapsed(engine::batch& batch, const queue_source& queue,
                 const std::vector<core::claimed_job>& jobs);

/// Call it after jobs of a queue have died. Wakes the claims for their notices.
void announce_notices(engine::batch& batch, std::string_view queue);

/// Reports the jobs that a sweep has dead-lettered, and logs those whose last lease lapsed. If
/// other jobs depend on them, it also wakes the waiters for those jobs.
void emit_swept(engine::batch& batch, const queue_source& queue,
                const std::vector<store::swept_job>& jobs);

/// Reports what the holder of a lease has done. Call it only if the batch is observed.
void emit_outcome(engine::batch& batch, const backend::job_lease& lease,
                  const backend::job_action& action, retry_outcome outcome);

/// `verb` is what the holder of the lease tried to do. It must be a string literal.
void emit_lease_lost(engine::batch& batch, const backend::job_lease& lease, std::string_view verb);

} // namespace skein::sqlite::operations
