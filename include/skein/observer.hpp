#pragma once

#include <skein/export.hpp>
#include <skein/inspection/storage_event.hpp>
#include <skein/observer_events.hpp>

namespace skein::inline v1_0 {

/// Receives events of one database object, for metrics and tracing; set it in
/// `database_options::observer`. Each function does nothing unless overridden. Later versions may
/// add functions, and kinds of events.
///
///     struct counting : skein::observer {
///         std::map<std::string, int> count; // by "enqueued", "claimed", "acked" and so on
///         void on_job(const skein::job_event& event) override { ++count[to_string(event.what)]; }
///     };
///
/// **Reported**, once each: everything committed through this object, including side effects of its
/// claims, such as dead letters of jobs that have expired or whose last lease has lapsed. Nothing
/// that was rolled back is reported, whether with its group commit, by its own failure, by a
/// callback that threw, or by your own savepoint inside a callback.
///
/// **Not reported**: the work of other processes and of other database objects in this process, and
/// direct SQL, including skein's SQL functions, also inside `database::transaction`. An observer
/// counts one object's share; `queue::counts` counts the whole database. Also left out are jobs
/// that die in an upgrade or because a schedule's stored payload is not JSON, and the removal of
/// dead letters.
///
/// A lapsed lease is reported when the job or message is claimed again, or the job dies.
///
/// **When**: after the commit, and before the operation returns: once `co_await job.ack()` has
/// returned, `on_job` has been called. The events of a group commit come in the order in which they
/// happened, then `commit_finished`. For one job: enqueued, claimed, then its end. On PostgreSQL, a
/// claim may use a different connection from the preceding enqueue or release, and `claimed` can
/// then come first.
///
/// **Threads**: functions are called on the database's strand, one at a time; with `database(path)`
/// that is its own thread. An observer shared by two databases may be called by both at once. The
/// database waits during each call: count the event or pass it on, and return. Never wait for an
/// operation of the database. The database keeps the observer until it is closed and its last
/// handle is gone, so the observer must not keep the database.
///
/// **Exceptions** from a function are caught, and do not affect the commit or other events. The
/// first one is logged.
///
/// **Cost**: without an observer, one branch; with one, some allocations per operation, and a look
/// at each job's payload for its kind. Inside `database::transaction`, each event writes a row to a
/// temporary table of the connection, so that rolling back to a savepoint also discards the event.
class SKEIN_EXPORT observer {
public:
    observer(const observer&) = delete;
    observer& operator=(const observer&) = delete;
    virtual ~observer() = default;

    /// Called for each change of a job.
    virtual void on_job(const job_event& /*event*/) {}

    /// Called for each change of a message.
    virtual void on_message(const message_event& /*event*/) {}

    /// Called when an event was added to a stream.
    virtual void on_event(const topic_event& /*event*/) {}

    /// Called when a notification was added to a channel.
    virtual void on_notification(const channel_event& /*event*/) {}

    /// Called after each commit, including a failed one, and after each wait for a lock, read,
    /// checkpoint and upgrade.
    ///
    /// Stability: provisional.
    virtual void on_storage(const storage_event& /*event*/) {}

protected:
    observer() = default;
};

} // namespace skein::inline v1_0
