#pragma once

#include <skein/clock.hpp>
#include <skein/detail/enum_formatter.hpp>
#include <skein/export.hpp>
#include <skein/job_state.hpp>
#include <skein/payload.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

/// How far the work on a job has come, as set by its worker with `job::set_progress`.
struct job_progress {
    double fraction = 0;   ///< from 0 to 1
    std::string text = {}; ///< what the handler is doing; may be empty

    friend bool operator==(const job_progress&, const job_progress&) = default;
};

/// Returns the name of the enumerator, such as "pending" or "cancelled".
[[nodiscard]] SKEIN_EXPORT std::string to_string(job_state state);
[[nodiscard]] SKEIN_EXPORT std::string to_string(live_state state);
[[nodiscard]] SKEIN_EXPORT std::string to_string(job_outcome outcome);

/// What can hold a job; see `job_state::held`.
enum class hold_reason {
    pause,           ///< its queue is paused
    concurrency_key, ///< its key is full or paused; see `enqueue_options::concurrency`
    rate_limit,      ///< it waits for a permit; see `throttled`
};

/// Returns the name of the enumerator, such as "concurrency_key".
[[nodiscard]] SKEIN_EXPORT std::string to_string(hold_reason reason);

/// One reason for which a job is held.
struct job_hold {
    hold_reason reason = hold_reason::pause;
    /// The concurrency key, or the name of the rate limit with its key. Otherwise empty.
    std::string name = {};

    friend bool operator==(const job_hold&, const job_hold&) = default;
};

/// What a suspended job waits for. `database::find_workflow` has the details.
struct job_wait {
    step_kind kind = step_kind::sleep; ///< `sleep`, `signal` or `jobs`
    std::string name = {};             ///< the name of the sleep or the signal; otherwise empty
    /// When the sleep ends, or the time limit of the wait passes. Absent without a limit.
    std::optional<clock::wall_time> deadline = {};
    /// For `step_kind::jobs`: the highest id among the awaited jobs that are live, if there is one.
    std::optional<std::int64_t> awaited_job = {};
    /// Whether a handler has begun the wait. Otherwise the job waits for those in its
    /// `enqueue_options::after`, and `database::end_wait` does not apply.
    bool is_step = true;
    /// Whether the job only needs the next claim of its queue. That claim makes a dead letter of a
    /// job whose `after` has failed. On PostgreSQL, it also resumes a job whose signal has come, or
    /// whose awaited jobs have ended.
    bool is_over = false;

    friend bool operator==(const job_wait&, const job_wait&) = default;
};

/// Why an attempt failed.
struct attempt_error {
    std::int64_t attempt = 0; ///< counted from 1
    clock::wall_time at;      ///< when, in whole seconds
    std::string text;         ///< the first 1024 bytes of the worker's error, made valid UTF-8
};

/// The group to which a redrive returns the dead letter of a message.
struct message_origin {
    std::string transport; ///< the prefix, in lower case
    std::string group;

    friend bool operator==(const message_origin&, const message_origin&) = default;
};

/// A job as stored in the database: live, finished or dead. Times are whole seconds, unless noted.
struct job_info {
    std::int64_t id = 0;
    std::string queue;
    std::string payload; ///< byte for byte, whichever program wrote it
    /// The kind in its payload's envelope; see `of_kind`. Empty if the payload is not an envelope.
    std::string kind;
    /// The keys that it was enqueued with. A dead letter keeps them, and a finished job does not.
    std::optional<std::string> unique_key;
    std::optional<std::string> concurrency_key;

    job_state state = job_state::other;
    std::int64_t priority = 0;
    /// When the job is or was due. The time is exact until the job is due, and rounded down
    /// afterwards.
    clock::wall_time run_at;
    /// Why the job is held, in the order of `hold_reason`. A job of a paused queue may have two
    /// reasons, and lists the pause even while it is suspended. Empty in all other states.
    std::vector<job_hold> holds;
    /// What the job waits for. Present if the job is suspended. On SQLite, a job whose running
    /// dependency was cancelled is pending until the next claim, and has a wait that is over.
    std::optional<job_wait> wait;

    /// The current or lapsed claim: the worker, and the last second in which the lease holds.
    std::optional<std::string> worker;
    std::optional<clock::wall_time> leased_until;
    /// When the worker claimed the job. It is absent once the lease has lapsed, and if the program
    /// that claimed it does not record this.
    std::optional<clock::wall_time> claimed_at;

    /// The attempts that the job has used, including one that is running; see `job::attempt`.
    std::int64_t attempts = 0;
    std::int64_t max_attempts = 0;
    /// How many of the job's attempts have ended because their worker died or lost its lease. A
    /// lapsed lease counts once it is taken from its worker, for example by the next claim.
    std::int64_t lapses = 0;
    clock::wall_time created_at;
    std::optional<clock::wall_time> expires_at; ///< not kept for finished and dead jobs

    std::optional<clock::wall_time> finished_at; ///< set only for finished jobs

    /// Its headers; see `enqueue_options::headers`.
    skein::headers headers;

    /// Why the job's last attempts failed: at most 10 errors, the oldest first. Attempts that ended
    /// without an error message (a lapsed lease, a `retry` without an error) are left out. A
    /// redriven job keeps the errors of its dead letter, though its attempts count from 1 again.
    std::vector<attempt_error> errors;

    /// The progress that was written last; possibly that of an earlier attempt.
    std::optional<job_progress> progress;

    // Dead jobs only.
    std::optional<std::string> last_error; ///< why a dead job died, if a reason was given
    std::optional<clock::wall_time> died_at;
    /// Present if a redrive turns this dead letter back into a message; see `to_dead_letters`.
    std::optional<message_origin> origin;

    /// The job's position in the list that returned it. A page that is read after this cursor
    /// begins with the next job, even if this job has changed or was removed since. See
    /// `list_options::after`.
    std::string cursor;
};

/// Which members of a `queue_counts` are estimates; see `database::inspect`.
///
/// Stability: provisional.
struct estimated_counts {
    bool pending = false;
    bool scheduled = false;
    bool held = false;
    bool suspended = false;
    bool processing = false; ///< also stands for `lapsed`
    bool finished = false;
    bool dead = false;

    /// Whether `queue_counts::live` is an estimate.
    [[nodiscard]] bool live() const noexcept
    {
        return pending || scheduled || held || suspended || processing;
    }

    /// Whether any count is an estimate.
    [[nodiscard]] bool any() const noexcept { return live() || finished || dead; }
};

/// How many jobs a queue has in each `job_state`.
struct queue_counts {
    std::size_t pending = 0;
    std::size_t scheduled = 0;
    std::size_t held = 0;
    std::size_t suspended = 0;
    std::size_t processing = 0; ///< claimed, whether or not the lease has lapsed
    std::size_t lapsed = 0;     ///< part of `processing`: the lease has lapsed
    std::size_t finished = 0;   ///< still kept, see `queue_settings::keep_finished`
    std::size_t dead = 0;

    /// When the pending job that has waited longest fell due.
    std::optional<clock::wall_time> oldest_ready;
    /// The exact time at which the next scheduled job falls due, or the deadline of a suspended job
    /// passes. Absent while the queue is paused.
    std::optional<clock::wall_time> next_due;

    /// Which counts are estimates; only an `inventory` has any. If `pending` is an estimate,
    /// `oldest_ready` considers only the front of the queue and the first job of each of its 20
    /// lowest priorities.
    ///
    /// Stability: provisional.
    estimated_counts estimated = {};

    /// Returns how many jobs have not ended.
    [[nodiscard]] std::size_t live() const noexcept
    {
        return pending + scheduled + held + suspended + processing;
    }
};

} // namespace skein::inline v1_0
