#pragma once

#include <skein/clock.hpp>
#include <skein/error.hpp>
#include <skein/export.hpp>
#include <skein/headers.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace skein::inline v0_2 {

// What an observer receives. Texts are valid during the call. The kinds are plain enums, because
// g++ 12 crashes where a template names an enumerator that `using enum` has introduced.

/// Something happened to an item: a job, a message, an event of a stream, or a notification.
struct item_event {
    /// What happened. Each comment names the items that have this kind, and the members that are
    /// set besides `source`, `id` and, for a message, `group`. An event about a job also has
    /// `attempt`, from `claimed` to `lease_lost`.
    enum kind {
        /// A job was added by `queue::enqueue`, alone or with others: `headers`.
        enqueued,
        /// A job was added by a schedule, for a moment that this database object served or by
        /// `run_now`: `headers`.
        scheduled,
        /// A job was added by the redrive of a dead letter: `headers`.
        redriven,
        /// A message, an event or a notification was added: `headers`. A message has no `id` here.
        published,

        /// A job or a message was claimed: `worker`, `headers`; for a job also `max_attempts` and
        /// `waited`.
        claimed,
        /// A job or a message is done, and was removed: `held`.
        acked,
        /// An attempt of a job failed, and another follows: `held`, `delay`, `error`.
        retried,
        /// A message was given back, by a nack or because its handle was dropped: `held`, `delay`.
        nacked,
        /// A job was given back without counting the attempt: `held`, `delay`.
        released,

        /// A job became a dead letter because its worker said so. Or a message failed for good, and
        /// was moved to the dead letters of a queue, or to another group, where it is also
        /// `published`. Both have `held` and `error`.
        failed,
        /// A job became a dead letter because its last attempt failed (`held`, `error`), or because
        /// the lease of that attempt lapsed (`error`).
        exhausted,
        /// A job became a dead letter because nobody claimed it in time: `error`.
        expired,

        /// The worker of a job or a message was killed, hangs, or takes longer than its lease.
        lease_lapsed,
        /// The worker of a job or a message was too late: `held`, `verb`.
        lease_lost,
        /// A job was removed by `queue::cancel` or `cancel_many`.
        cancelled,
    };

    kind what;
    /// The queue of the handle that was used, the prefix of the transport in lower case, the topic
    /// of the stream, or the channel.
    std::string_view source;
    /// The id of a job or a notification, the `seq` of a message, or the offset of an event.
    std::int64_t id = 0;
    std::string_view group = {}; ///< of a message

    /// Counted from 1. Zero for a job that died without a worker: it expired, or its last lease
    /// lapsed.
    std::int64_t attempt = 0;
    std::int64_t max_attempts = 0;
    std::string_view worker = {};

    /// How long the job was due, in the file's whole seconds. After a lapsed lease this includes
    /// the lost attempt; after a retry it starts at the end of the delay.
    std::chrono::seconds waited{};
    /// Since the claim, by the steady clock. Absent for an attached claim, see `queue::attach` and
    /// `transport::attach`.
    std::optional<std::chrono::nanoseconds> held = {};

    duration delay{};            ///< until it can be claimed again; whole seconds for a job
    std::string_view error = {}; ///< as it was given
    /// What the late worker tried. With a job: "ack", "retry", "fail", "extend", "release",
    /// "snooze" or "save_checkpoint". With a message: "ack", "nack", "snooze", "fail" or "extend".
    std::string_view verb = {};
    const skein::headers* headers = nullptr; ///< null when it has none
};

/// The database has ended a piece of its own work.
struct storage_event {
    /// What has ended. Each comment says what `duration` measures, and names the other members that
    /// are set.
    enum kind {
        /// A group commit, from BEGIN, once the lock was held, to after COMMIT: `operations`,
        /// `failed`, `commit`, `failure`. If it succeeded, the events reported since the previous
        /// one are in the file.
        batch_finished,
        /// A wait for a lock that another process held, from the first refusal to the successful
        /// attempt: `failed`.
        lock_awaited,
        /// A read of the file, by `database::read` or a call that lists, finds or counts: `failed`.
        read_finished,
        /// A checkpoint, which copies pages of the write-ahead log into the database file: `pages`,
        /// `is_complete`. It runs between two batches, about every 16 MB written.
        checkpoint_finished,
        /// An upgrade of the tables of an older program, on first use of their file: `tables`. The
        /// duration is how long it kept others from writing, in total.
        schema_upgraded,
    };

    kind what;
    std::chrono::nanoseconds duration{};

    std::size_t operations = 0; ///< user calls in the batch, including failed ones
    /// How many operations failed. In a batch, they were rolled back alone. In a wait for a lock,
    /// they gave up with `errc::busy`. A read is one operation.
    std::size_t failed = 0;
    /// The part of `duration` that COMMIT took: the time of the disk.
    std::chrono::nanoseconds commit{};
    /// Why the whole batch failed, and none of its operations has happened: SQLite ended their
    /// transaction, or refused to begin or commit it. The times are zero then. Null: it succeeded.
    const error* failure = nullptr;

    std::size_t pages = 0; ///< copied since the previous checkpoint
    /// Whether the whole log was copied, so that it can restart. Otherwise somebody still reads an
    /// older state of the file, and the log grows.
    bool is_complete = false;

    /// Which were upgraded: "queue", "transport harel", "streams", …
    std::string_view tables = {};
};

/// Receives events of one database object, for metrics and tracing; set it in
/// `database_options::observer`. Each function does nothing unless overridden. Later versions may
/// add functions, and kinds of events.
///
///     struct counting : skein::observer {
///         void on_job(const skein::item_event& event) override { ++count[event.what]; }
///     };
///
/// **Reported**, once each: everything committed through this object, including side effects of its
/// claims, such as dead letters of jobs that have expired or whose last lease has lapsed. Nothing
/// that was rolled back is reported, whether with its batch, by its own failure, by a callback that
/// threw, or by your own savepoint inside a callback.
///
/// **Not reported**: the work of other processes and of other database objects in this process, and
/// direct SQL, including the `honker_*` functions, also inside `database::transaction`. An observer
/// counts one object's share; `queue::counts` counts the file. Also left out are jobs that die in
/// an upgrade or because a schedule's stored payload is not JSON, and the removal of dead letters.
///
/// A lapsed lease is reported when the job or message is claimed again, or the job dies.
///
/// **When**: after the commit, and before the operation returns: once `co_await job.ack()` has
/// returned, `on_job` has been called. The events of a batch come in the order in which they
/// happened, then `batch_finished`. For one job: enqueued, claimed, then its end.
///
/// **Threads**: functions are called on the database's strand, one at a time; with `database(path)`
/// that is its own thread. An observer shared by two databases may be called by both at once. The
/// database waits during each call: count or hand over, and return; never wait for one of its
/// operations. The database keeps the observer until it is closed and its last handle is gone, so
/// the observer must not keep the database.
///
/// **Exceptions** from a function are caught, and do not affect the batch or other events. The
/// first one is logged.
///
/// **Cost**: without an observer, one branch; with one, some allocations per operation. Inside
/// `database::transaction`, each event writes a row to a temporary table of the connection, which
/// makes it follow savepoints.
class SKEIN_EXPORT observer {
public:
    observer(const observer&) = delete;
    observer& operator=(const observer&) = delete;
    virtual ~observer() = default;

    /// Called for each change of a job.
    virtual void on_job(const item_event& /*event*/) {}

    /// Called for each change of a message.
    virtual void on_message(const item_event& /*event*/) {}

    /// Called when an event was added to a stream.
    virtual void on_event(const item_event& /*event*/) {}

    /// Called when a notification was added to a channel.
    virtual void on_notification(const item_event& /*event*/) {}

    /// Called after each commit, also a failed one, and after each wait for a lock, read,
    /// checkpoint and upgrade.
    virtual void on_storage(const storage_event& /*event*/) {}

protected:
    observer() = default;
};

} // namespace skein::inline v0_2
