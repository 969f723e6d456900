#pragma once

#include <skein/clock.hpp>
#include <skein/detail/enum_formatter.hpp>
#include <skein/export.hpp>
#include <skein/job_state.hpp>
#include <skein/parameters.hpp>
#include <skein/payload.hpp>

#include <chrono>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace skein::inline v1_0 {

/// When a job is due: after a delay (`5min`), or at a wall-clock time.
///
/// A delay counts from when the database runs the call, so it also passes while your transaction
/// stays open. Zero or negative means at once. A time in the past means at once, and ahead of jobs
/// that fell due later. A job is never claimed early, and a waiting claim gets it within a few
/// milliseconds. Jobs of one priority that have fallen due in the same second are claimed in the
/// order of their ids.
///
/// A job without a delay is due whatever the clock says. Any other job is due once the clock
/// shows its time, so setting the clock shortens or lengthens a delay.
struct due_time : std::variant<duration, clock::wall_time> {
    using variant::variant;

    /// Takes a time in any unit. One beyond the clock's range is its farthest; see `clamped_time`.
    template <std::convertible_to<clock::wall_time::duration> Unit>
    constexpr due_time( // NOLINT(google-explicit-constructor)
        std::chrono::sys_time<Unit> time) noexcept
        : variant(clamped_time(time))
    {
    }
};

/// Allows at most one job per key in a queue, to deduplicate or debounce jobs.
///
/// Uniqueness is checked when the job is committed, across all processes that use the database. A
/// job that waits for another attempt, or is redriven from a dead letter, holds its
/// key again unless another job has taken it. A job that has expired, or whose last lease has
/// lapsed, holds no key, whether or not its dead letter has been written. A job that has stored a
/// step counts as running until it ends, also while it is suspended or waits for another attempt.
///
/// When another job holds the key, `enqueue` does nothing, unless `replaces_payload` or
/// `moves_due_time` is set. A job that runs or has ended is never changed. A changed job expires
/// when the new one would have. A waiting job that holds the key does not begin before the
/// enqueuing transaction has committed, so it sees what that transaction has written. On
/// PostgreSQL, if a claim has just skipped a job for this reason, the job counts as running.
struct unique_options {
    /// The unique key, of up to 1,000 bytes. Absent: the job is not unique.
    required<std::optional<std::string>> key;

    /// Whether the job holds its key until it has ended. Otherwise it holds the key until it is
    /// claimed, and again while it waits for another attempt.
    bool holds_while_running = false;

    /// Holds the key for at least this long after `enqueue`, even if the job finishes or dies
    /// earlier; more than zero. The period ends when the job is cancelled or dropped, or when its
    /// dead letter is removed. Absent: a job that has ended holds no key.
    std::optional<duration> period = {};

    /// Whether a waiting job that holds the key gets the new payload and the new job's attempts.
    /// See `queue::change` for what happens to its checkpoint.
    bool replaces_payload = false;

    /// Whether a waiting job that holds the key becomes due when the new one would have been due.
    /// Together with a delay, this debounces the job.
    bool moves_due_time = false;

    /// With `moves_due_time`, the longest wait of a debounce: the job is due no later than this
    /// long after the request that created it; more than zero. Absent: requests that keep coming
    /// postpone the job forever. Schedules ignore it, because their jobs are due at once.
    std::optional<duration> max_wait = {};
};

/// Limits how many jobs of a queue with the same key run at once.
///
/// A job runs from its claim until it is acknowledged, given back, made a dead letter, or
/// cancelled. If its worker dies, it keeps its place until it is claimed again or, after its last
/// attempt, becomes a dead letter. While a key is full, its other jobs are held. The next one in
/// claim order gets the first free place.
///
/// Keys take turns: a job that was held goes behind the jobs of its priority that are ready. So a
/// job of another key waits only for jobs that are ready or running, however long the backlogs
/// are. A program that claims with a statement of its own obeys the limits, but not the turns.
struct concurrency_options {
    /// The concurrency key, of up to 1,000 bytes. Absent: the job is not limited.
    required<std::optional<std::string>> key;

    /// How many jobs with the key run at once, unless `queue::replace_settings` has stored a limit
    /// for the key or for the queue's keys; at least 1. The latest value given for a key applies to
    /// all its jobs. Some calls count the jobs that have a place in the key, so they get slower
    /// once many thousands of places are in use.
    std::int64_t limit = 1;
};

/// Returns the name of the enumerator, such as "created".
[[nodiscard]] SKEIN_EXPORT std::string to_string(enqueue_outcome outcome);

/// Changes to a waiting job. An absent member leaves that property unchanged.
struct job_change {
    /// The new payload: JSON text or a value, as for `enqueue`.
    std::optional<encoded_payload> payload = {};

    std::optional<std::int64_t> priority = {};

    /// The new due time: a delay or a wall-clock time.
    std::optional<due_time> due = {};

    /// Whether the job starts over: it loses its steps, its checkpoint and its progress, and gets
    /// its attempts anew. **Its finished steps run again.** Its children keep running.
    bool starts_over = false;

    /// The name of a stored step or wait from which the job starts over. As with `starts_over`, but
    /// the job keeps the steps that it has stored before that one. If the name repeats, the latest
    /// step of that name counts. A job without such a step is not changed.
    /// Stability: provisional.
    std::optional<std::string> starts_over_from = {};

    /// The name of the queue to which the job moves. It keeps its id, due time, attempts, headers,
    /// keys, steps and dependents, and obeys the pause, the limits and the capacity of that queue.
    /// The job is not changed at all if it does not fit there, or if another job there holds its
    /// unique key. Nothing is dropped to make room.
    ///
    /// The period of its unique key moves with it. So does the limit of its concurrency key, unless
    /// the new queue has jobs with that key. Stored settings do not move.
    std::optional<std::string> queue = {};
};

} // namespace skein::inline v1_0
