#pragma once

#include <cstdint>

namespace skein::inline v1_0 {

/// The state of a stored job. A job is in exactly one state, whose name is the same in SQL, the
/// command, the metrics and the dashboard.
enum class job_state {
    /// The job is due, and waits for its turn. The concurrency and the rate of its queue only
    /// decide how fast pending jobs are claimed.
    pending,

    /// The job is not due yet: it was delayed or snoozed, or waits for its next attempt.
    scheduled,

    /// A pause, a concurrency key or a rate limit keeps the job back; see `job_info::holds`. A
    /// pause also holds the jobs that would be scheduled.
    held,

    /// The job sleeps, or waits for a signal or for other jobs; see `job_info::wait`. It stays
    /// suspended while its queue is paused, until the wait is over.
    suspended,

    /// A worker has claimed the job. After the lease has lapsed, this lasts until the next claim.
    processing,

    /// The job was acknowledged, and is still kept; see `queue_settings::keep_finished`.
    finished,

    /// The job will not run again; see `dead_letters`.
    dead,

    /// Another program has stored a state that skein does not know. No claim takes the job.
    other,
};

/// The states of a live job, as in `job_state`. For the other states, see `queue::list_finished`
/// and `dead_letters`.
enum class live_state { pending, scheduled, held, suspended, processing };

/// What `enqueue` has done. Only a job with `unique_options` is ever changed or skipped.
enum class enqueue_outcome {
    created, ///< there is a new job
    changed, ///< another job holds the key, and got the new payload or due time
    skipped, ///< another job holds the key, and nothing has changed
    /// The job is already gone: its full queue has dropped it in the same commit; see
    /// `overflow_policy::drop_oldest`.
    dropped,
};

/// A job that was enqueued, or the existing job that holds its unique key.
struct enqueued_job {
    /// The job's id. If the job holds its key for a `period`, it may already be gone.
    std::int64_t id = 0;

    /// Whether the job is new, another job holds its unique key, or it was dropped at once.
    enqueue_outcome outcome = enqueue_outcome::created;

    /// Returns whether the queue has a new job.
    [[nodiscard]] bool is_created() const noexcept { return outcome == enqueue_outcome::created; }
};

/// What happens to a new job if its queue is full; see `queue_settings::when_full`.
enum class overflow_policy {
    /// Back-pressure: an awaited enqueue suspends until there is room; see `queue::enqueue`.
    /// Writers that cannot wait are refused: transactions, outboxes and SQL. A job whose step has
    /// its transaction refused comes back later, and loses no attempt. A schedule stays due; see
    /// `scheduler::run`.
    wait,

    /// The enqueue throws `errc::queue_full`, and writes nothing. A schedule skips the occurrence.
    refuse,

    /// The oldest jobs of the lowest priority are removed until the new job fits, and end as
    /// `job_outcome::dropped`. That includes jobs whose lease has lapsed. A job whose lease holds,
    /// or that has stored a step, is never dropped. If only such jobs or those of a higher priority
    /// could make enough room, the new job itself is dropped: `enqueue_outcome::dropped`.
    ///
    /// A job that gets a larger payload pushes out other jobs in the same way, but never itself.
    /// The change is refused if that cannot make enough room, or if the job has stored a step. A
    /// payload larger than `max_bytes` is always refused.
    drop_oldest,
};

/// The outcome of a retry.
enum class retry_outcome {
    stale,   ///< nothing was done: the job no longer belongs to this claim
    waiting, ///< it will be claimed again
    dead,    ///< that was its last attempt: it is now a dead letter
};

/// How a job has ended; see `job_end`.
enum class job_outcome {
    /// The job was acknowledged, or its handler has returned.
    finished,

    /// The job became a dead letter, which may have been removed since.
    dead,

    /// Cancelled with `queue::cancel` or `queue::cancel_many`.
    cancelled,

    /// The job has ended, and the database no longer knows how. This can only apply to a job that
    /// has neither a result nor a dead letter, and only in these cases:
    /// - It was cancelled or its dead letter was removed, and so were 10,000 jobs since.
    /// - It is ten million jobs older than such a job, or a million older than a dropped one.
    /// - It was enqueued before the database began to record outcomes, or into a file that only
    ///   honker has written.
    gone,

    /// No job has had this id yet. On PostgreSQL, row-level security may also be hiding the job.
    /// From `job::wait_all`: the job was still live when an operator ended the wait.
    unknown,

    /// Removed from a full queue while it was waiting; see `overflow_policy::drop_oldest`.
    dropped,
};

/// Which function of `job` has stored a step. Steps of different kinds may have the same name.
enum class step_kind {
    function, ///< `job::step`
    children, ///< `job::enqueue_children`
    sleep,    ///< `job::sleep`
    signal,   ///< `job::wait_for`
    jobs,     ///< `job::wait_all`
};

} // namespace skein::inline v1_0
