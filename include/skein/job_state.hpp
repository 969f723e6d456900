#pragma once

#include <cstdint>

namespace skein::inline v1_0 {

/// The state of a job that the database holds.
enum class job_state {
    pending,    ///< it can be claimed
    scheduled,  ///< waits until it is due, or is held
    processing, ///< claimed; also after the lease has lapsed, until the next claim
    finished,   ///< acknowledged; to keep it, see `queue_settings::keep_finished`
    dead,       ///< will not run again, see `dead_letters`
    other,      ///< a state that skein does not know: no claim takes it
};

/// The states of a live job, as in `job_state`. For the other states, see `queue::list_finished`
/// and `dead_letters`.
enum class live_state { pending, scheduled, processing };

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
