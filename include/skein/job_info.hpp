#pragma once

#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/headers.hpp>
#include <skein/job_progress.hpp>
#include <skein/job_state.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skein::inline v0_3 {

/// Return the name of the enumerator, such as "pending" or "cancelled".
[[nodiscard]] SKEIN_EXPORT std::string to_string(job_state state);
[[nodiscard]] SKEIN_EXPORT std::string to_string(job_outcome outcome);

/// What can keep a job from being claimed, apart from its due time.
enum class hold_reason {
    pause,           ///< its queue is paused
    concurrency_key, ///< its key has no slot or no permit; see `enqueue_options::concurrency`
    rate_limit,      ///< it waits for a permit; see `throttled`
    other_jobs,      ///< it waits for their ends; see `enqueue_options::after` and `job::wait_all`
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

/// A job as stored in the file: live, finished or dead. Times are whole seconds, unless noted.
struct job_info {
    std::int64_t id = 0;
    std::string queue;
    std::string payload; ///< byte for byte, whichever program wrote it
    /// The kind in its payload's envelope, see `of_kind`. Empty if the payload is not an envelope.
    std::string kind;

    job_state state = job_state::other;
    std::int64_t priority = 0;
    /// When it is or was due. The time is exact until the job is due, and rounded down afterwards.
    clock::wall_time run_at;
    /// Whether something other than its due time prevents its claim.
    bool is_held = false;
    /// Why it is held, in the order of `hold_reason`. A job of a paused queue may have two reasons.
    std::vector<job_hold> holds;

    /// The current or lapsed claim: the worker, and the last second in which the lease holds.
    std::optional<std::string> worker;
    std::optional<clock::wall_time> leased_until;
    /// When the worker claimed it; only while the lease holds. Absent also if the program that
    /// claimed it does not record this.
    std::optional<clock::wall_time> claimed_at;

    /// The attempts that it has used, including one that is running; see `job::attempt`.
    std::int64_t attempts = 0;
    std::int64_t max_attempts = 0;
    /// How many of those attempts have ended because their worker died or lost its lease. A lapsed
    /// lease counts once it is taken from its worker, for example by the next claim.
    std::int64_t lapses = 0;
    clock::wall_time created_at;
    std::optional<clock::wall_time>
        expires_at; ///< when it expires; not kept for finished and dead jobs

    std::optional<clock::wall_time> finished_at; ///< finished jobs only

    /// Its headers, see `enqueue_options::headers`.
    skein::headers headers;

    /// Why its last attempts failed: at most 10, the latest last. Attempts that ended without a
    /// text (a lapsed lease, a `retry` without an error) are left out. A redriven job keeps the
    /// errors of its dead letter, though its attempts count from 1 again.
    std::vector<attempt_error> errors;

    /// The progress that was written last; possibly that of an earlier attempt.
    std::optional<job_progress> progress;

    // Dead jobs only.
    std::optional<std::string> last_error; ///< absent: none was given
    std::optional<clock::wall_time> died_at;
    /// Present if a redrive makes it a message again; see `to_dead_letters`.
    std::optional<message_origin> origin;

    /// Its position in the list that it is from: a page that is read after it begins with
    /// the next job, whatever has happened to this one since. See `list_options::after`.
    std::string cursor;
};

/// Which members of a `queue_counts` are estimates; see `database::inspect`.
struct estimated_counts {
    bool pending = false;
    bool scheduled = false;
    bool held = false;
    bool processing = false; ///< also stands for `lapsed`
    bool finished = false;
    bool dead = false;

    /// Whether the sum of the pending, scheduled and processing jobs is an estimate.
    [[nodiscard]] bool live() const noexcept { return pending || scheduled || processing; }

    /// Whether any count is an estimate.
    [[nodiscard]] bool any() const noexcept { return live() || finished || dead; }
};

/// How many jobs a queue has, by state.
struct queue_counts {
    std::size_t pending = 0;
    std::size_t scheduled = 0;
    std::size_t held = 0;       ///< part of `scheduled`, see `job_info::is_held`
    std::size_t processing = 0; ///< claimed, whether or not the lease has lapsed
    std::size_t lapsed = 0;     ///< part of `processing`: the lease has lapsed
    std::size_t finished = 0;   ///< still kept, see `queue_options::keep_finished`
    std::size_t dead = 0;

    /// When the pending job that has waited longest fell due.
    std::optional<clock::wall_time> oldest_ready;
    /// When the first scheduled job that is not held is due, exactly.
    std::optional<clock::wall_time> next_due;

    /// Only an `inventory` has estimates. If `pending` is one, `oldest_ready` considers only the
    /// front of the queue and the first job of each of its 20 lowest priorities.
    estimated_counts estimated = {};
};

} // namespace skein::inline v0_3
