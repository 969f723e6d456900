#pragma once

#include <skein/clock.hpp>
#include <skein/detail/enum_formatter.hpp>
#include <skein/export.hpp>
#include <skein/job_state.hpp>
#include <skein/rate_limit.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace skein::inline v1_0 {

/// The settings of a queue that the database stores; see `queue::replace_settings`. An absent
/// limit or rate does not apply.
///
/// The limits and the rate apply to every claim of skein in any process: in C++, in the command,
/// and through the SQL functions. A program that claims with a statement of its own, or with
/// honker's own code, obeys only the limits of keys. Its jobs count towards `concurrency`, but it
/// takes no permits.
///
/// `max_jobs`, `max_bytes`, `when_full` and `max_dead_letters` are the queue's *capacity*. On
/// SQLite it is exact, and binds every program that writes. On PostgreSQL, writers do not wait for
/// each other, so a queue can exceed its capacity by the jobs that concurrent transactions add.
struct queue_settings {
    /// How many jobs of the queue run at once, across all workers; at least 1. A job whose lease
    /// has lapsed keeps its place until a claim needs it. Each claim counts the jobs that run.
    std::optional<std::int64_t> concurrency = {};

    /// How many jobs with the same concurrency key run at once, unless the key has a limit of its
    /// own; at least 1. Absent: the limit that the key's latest job was enqueued with applies.
    std::optional<std::int64_t> key_concurrency = {};

    /// How many jobs of the queue are claimed in a period, across all workers. Each claim of a job
    /// takes a permit, even if the job is then given back, or resumes after a wait. Time
    /// that is lost by taking a permit late is not made up, so allow a burst if the rate is above
    /// about ten a second: `paced(100, 1s, 10)`.
    ///
    /// The rate paces claims, not the calls of handlers. Claimed jobs that have waited for a thread
    /// of `blocking`, or for a busy executor, can start together. To pace the calls, use
    /// `throttled`.
    std::optional<paced> rate = {};

    /// How many live jobs the queue holds; at least 1. Pending, scheduled, held, suspended and
    /// processing jobs all count, so a retry always has room. An expired job counts until a claim
    /// or a sweep makes it a dead letter. Dead letters and finished jobs do not count. All
    /// concurrency keys share the capacity, so the held jobs of one key can fill it.
    std::optional<std::int64_t> max_jobs = {};

    /// The maximum total size of the live jobs' stored payloads, in bytes; at least 1. Headers,
    /// steps and indexes also take disk space, but do not count.
    std::optional<std::int64_t> max_bytes = {};

    /// What happens to a job that would exceed `max_jobs` or `max_bytes`. Any policy but the
    /// default needs one of those two limits. Under every policy, a redrive that does not fit is
    /// refused.
    overflow_policy when_full = overflow_policy::wait;

    /// How many dead letters the queue keeps; at least 1. A new one removes the oldest.
    std::optional<std::int64_t> max_dead_letters = {};

    /// How long an acknowledged job is kept for `queue::find`, `list_finished` and `counts`; more
    /// than zero, and stored rounded up to whole seconds. It applies to every ack of skein in any
    /// process, but not to honker's own code. A change does not affect the jobs that have finished
    /// already. Later acks, and `database::maintain`, remove the finished jobs whose time is up.
    /// Absent: an acknowledged job is removed at once.
    std::optional<duration> keep_finished = {};

    /// The queue that gets a `death_notice` for each dead letter of this one. The notice is an
    /// ordinary job, and is enqueued in the commit that writes the dead letter: after a failure, a
    /// last lapsed lease, expiry or a failed dependency, or for a message, and by any program.
    /// `database::maintain` sweeps this queue, so that its jobs also die without workers.
    ///
    /// A notice never makes the death fail or wait. It may exceed the capacity of its queue, drops
    /// no other job, and may use the disk's reserve. A notice that dies makes no notice. A job that
    /// is cancelled or dropped has not died.
    std::optional<std::string> on_death = {};

    friend bool operator==(const queue_settings&, const queue_settings&) = default;
};

/// Returns the name of the enumerator, such as "drop_oldest".
[[nodiscard]] SKEIN_EXPORT std::string to_string(overflow_policy policy);

/// How much of its capacity a queue uses, and what it has dropped since it got a capacity.
struct queue_usage {
    std::int64_t jobs = 0;  ///< see `queue_settings::max_jobs`
    std::int64_t bytes = 0; ///< see `queue_settings::max_bytes`
    /// The jobs that `overflow_policy::drop_oldest` has removed, and the occurrences of schedules
    /// that the queue has refused.
    std::int64_t dropped_jobs = 0;
    std::int64_t dropped_dead_letters = 0; ///< see `queue_settings::max_dead_letters`

    friend bool operator==(const queue_usage&, const queue_usage&) = default;
};

/// What a queue would lose under other settings; see `queue::count_excess`.
struct queue_excess {
    std::size_t jobs = 0; ///< always zero unless the policy is `overflow_policy::drop_oldest`
    std::size_t dead_letters = 0;

    friend bool operator==(const queue_excess&, const queue_excess&) = default;
};

/// The settings of one concurrency key that the database stores; see `queue::replace_settings`.
/// They stay when the key has no jobs. For a rate of each key, use `throttled`.
struct key_settings {
    /// How many jobs with the key run at once. Zero pauses the key: its running jobs continue, and
    /// the others are held. Absent: `queue_settings::key_concurrency` applies.
    std::optional<std::int64_t> concurrency = {};

    friend bool operator==(const key_settings&, const key_settings&) = default;
};

/// A concurrency key that has settings; see `queue::configured_keys`.
struct configured_key {
    std::string key;
    key_settings settings; ///< never empty

    friend bool operator==(const configured_key&, const configured_key&) = default;
};

/// How many jobs have one concurrency key; see `queue::key_counts`.
struct key_count {
    std::string key;
    std::size_t live = 0;       ///< the jobs that have not ended
    std::size_t processing = 0; ///< those of them that are claimed
    bool is_estimated = false;  ///< whether `live` is an estimate
    key_settings settings = {};

    friend bool operator==(const key_count&, const key_count&) = default;
};

} // namespace skein::inline v1_0
