#pragma once

#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/job_state.hpp>
#include <skein/payload.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

// What an `observer` receives. Texts, headers and errors are valid only during the call. Later
// versions may add alternatives to each `what`.

namespace skein::inline v1_0 {

/// The time since a claim, by the steady clock. Absent for an attached claim; see `queue::attach`
/// and `transport::attach`.
using held_time = std::optional<std::chrono::nanoseconds>;

/// Something happened to a job. `what` says what it was, and holds the details:
///
///     if (const auto* retry = std::get_if<skein::job_event::retried>(&event.what)) {
///         std::clog << event.kind << ' ' << event.id << ": " << retry->error << '\n';
///     }
///
/// Attempts are counted from 1. `headers` is null for a job that has none.
struct job_event {
    /// The job was added by `queue::enqueue`, alone or with others.
    struct enqueued {
        const skein::headers* headers;
    };

    /// The job was added by a schedule, for an occurrence that this database object served or by
    /// `run_now`.
    struct fired {
        const skein::headers* headers;
    };

    /// The job was a dead letter, and is live again.
    struct redriven {
        const skein::headers* headers;
    };

    /// A worker has claimed the job.
    struct claimed {
        std::int64_t attempt = 0;
        std::int64_t max_attempts = 0;
        std::string_view worker;
        /// How long the job had been due when it was claimed. After a lapsed lease this includes
        /// the lost attempt; after a retry it starts at the end of the delay.
        std::chrono::seconds waited{};

        const skein::headers* headers = nullptr;
    };

    /// The job is done.
    struct acked {
        std::int64_t attempt = 0;
        held_time held;
    };

    /// An attempt failed, and another follows.
    struct retried {
        std::int64_t attempt = 0;
        held_time held;
        duration delay{};       ///< the time until it can be claimed again
        std::string_view error; ///< the error that the worker gave
    };

    /// The job was given back without counting the attempt, as by `job::release` and `job::snooze`.
    struct released {
        std::int64_t attempt = 0;
        held_time held;
        duration delay{}; ///< the time until it can be claimed again
    };

    /// The job's handler has begun a wait, which frees its worker. The attempt does not count.
    struct suspended {
        std::int64_t attempt = 0;
        held_time held;
        step_kind wait = step_kind::sleep;      ///< `sleep`, `signal` or `jobs`
        std::string_view name;                  ///< of the wait; see `step_info::name`
        std::optional<duration> time_left = {}; ///< until its deadline, if it has one
    };

    /// `throttled` had no permit for the job, which now waits for one. The attempt does not count.
    /// A pause or a concurrency key holds jobs without an event.
    struct held {
        std::int64_t attempt = 0;
        held_time held;
        std::string_view rate_limit; ///< the name of the limit, with its key
    };

    /// The job became a dead letter because its worker reported a permanent failure.
    struct failed {
        std::int64_t attempt = 0;
        held_time held;
        std::string_view error; ///< the error that the worker gave
    };

    /// The job became a dead letter because its last attempt failed.
    struct exhausted {
        std::int64_t attempt = 0;
        held_time held;
        std::string_view error; ///< the worker's error, or else "max attempts exceeded"
    };

    /// The job became a dead letter because the lease of its last attempt lapsed.
    struct abandoned {};

    /// The job became a dead letter because nobody claimed it in time.
    struct expired {};

    /// The job became a dead letter because one of the jobs in its `enqueue_options::after` ended
    /// without success.
    struct dependency_failed {
        std::string_view error; ///< names that job, and how it has ended
    };

    /// The lease has lapsed: the worker was killed, hangs, or takes longer than its lease.
    struct lease_lapsed {
        std::int64_t attempt = 0;
    };

    /// A worker tried to change the job after it had lost its lease.
    struct lease_lost {
        std::int64_t attempt = 0;
        held_time held;
        /// What the worker tried: "ack", "retry", "fail", "extend", "release", "snooze",
        /// "save_checkpoint", or "step" for a step or a wait outside a transaction.
        std::string_view verb;
    };

    /// The job was removed by `queue::cancel` or `queue::cancel_many`.
    struct cancelled {};

    /// The job was removed from its full queue; see `overflow_policy::drop_oldest`. The database
    /// object whose call needed the room reports it, after the jobs that this call has added. For a
    /// new job with `enqueue_outcome::dropped`, this is the only event.
    struct dropped {};

    /// The alternatives of `what`: one struct for each thing that can happen to a job.
    using details = std::variant<enqueued, fired, redriven, claimed, acked, retried, released,
                                 failed, exhausted, abandoned, expired, lease_lapsed, lease_lost,
                                 cancelled, dependency_failed, suspended, held, dropped>;

    std::string_view queue;
    std::int64_t id = 0;
    std::string_view kind; ///< see `job_info::kind`; empty if the job has none
    details what;
};

/// Something happened to a message of a transport. `what` says what it was, and holds the details,
/// as in a `job_event`. `headers` is null for a message that has none.
struct message_event {
    /// The message was added. Its `seq` is known only once it is claimed.
    struct published {
        const skein::headers* headers;
    };

    /// A worker has claimed the message. Of a `message_batch`, only the first message is leased,
    /// so the others have their outcomes without this event.
    struct claimed {
        std::int64_t seq = 0;
        std::string_view worker;
        const skein::headers* headers = nullptr;
    };

    /// The message is done, and was removed.
    struct acked {
        std::int64_t seq = 0;
        held_time held;
    };

    /// The message was given back: by a nack, by a snooze, or because its handle was dropped.
    struct nacked {
        std::int64_t seq = 0;
        held_time held;
        duration delay{}; ///< the time until it can be claimed again
    };

    /// The message failed permanently, and was moved to the dead letters of a queue, or to another
    /// group, where it is also `published`.
    struct failed {
        std::int64_t seq = 0;
        held_time held;
        std::string_view error; ///< the error that the worker gave
    };

    /// The lease has lapsed: the worker was killed, hangs, or takes longer than its lease.
    struct lease_lapsed {
        std::int64_t seq = 0;
    };

    /// A worker tried to change the message after it had lost its lease.
    struct lease_lost {
        std::int64_t seq = 0;
        held_time held;
        /// What the worker tried: "ack", "nack", "snooze", "fail" or "extend".
        std::string_view verb;
    };

    /// The alternatives of `what`: one struct for each thing that can happen to a message.
    using details =
        std::variant<published, claimed, acked, nacked, failed, lease_lapsed, lease_lost>;

    std::string_view transport; ///< its prefix, in lower case
    std::string_view group;
    details what;
};

/// An event was added to the stream of a topic.
struct topic_event {
    std::string_view topic;
    std::int64_t offset = 0;
    const skein::headers* headers = nullptr; ///< null if it has none
};

/// A notification was added to a channel.
struct channel_event {
    std::string_view channel;
    std::int64_t id = 0;
    const skein::headers* headers = nullptr; ///< null if it has none
};

/// Returns the name of the alternative, such as "acked" or "lease_lost": a label for a metric.
[[nodiscard]] SKEIN_EXPORT std::string to_string(const job_event::details& what);
[[nodiscard]] SKEIN_EXPORT std::string to_string(const message_event::details& what);

/// Describes an event in one line, for a log:
///
///     job retried queue="mail" id=3 kind="welcome" attempt=1 held=0.25s delay=2s error="no route"
///
/// Members that are absent are left out. So are headers, which may hold secrets.
[[nodiscard]] SKEIN_EXPORT std::string to_string(const job_event& event);
[[nodiscard]] SKEIN_EXPORT std::string to_string(const message_event& event);
[[nodiscard]] SKEIN_EXPORT std::string to_string(const topic_event& event);
[[nodiscard]] SKEIN_EXPORT std::string to_string(const channel_event& event);

} // namespace skein::inline v1_0
