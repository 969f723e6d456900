#pragma once

#include <skein/asio.hpp>
#include <skein/channel.hpp>
#include <skein/database_handle.hpp>
#include <skein/database_options.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/detail/plain_callback.hpp>
#include <skein/detail/result_slot.hpp>
#include <skein/detail/shared_function.hpp>
#include <skein/export.hpp>
#include <skein/inspection/finding.hpp>
#include <skein/inspection/inventory.hpp>
#include <skein/inspection/job_explanation.hpp>
#include <skein/inspection/job_search.hpp>
#include <skein/inspection/worker_info.hpp>
#include <skein/inspection/workflow_info.hpp>
#include <skein/job_info.hpp>
#include <skein/maintenance.hpp>
#include <skein/named_lock.hpp>
#include <skein/queue.hpp>
#include <skein/rate_limit.hpp>
#include <skein/results.hpp>
#include <skein/scheduler.hpp>
#include <skein/stream.hpp>
#include <skein/transaction.hpp>
#include <skein/transport.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::backend {
class database_owner;
class driver;
} // namespace skein::backend

namespace skein::inline v1_0 {

/// The engine that keeps the data of a `database`.
enum class engine_kind {
    sqlite,   ///< a SQLite file
    postgres, ///< a PostgreSQL server
};

/// A SQLite file or a PostgreSQL database with queues in it, and the strand that serves them.
///
/// The constructors open a file. `skein::open` opens either engine, depending on the name that it
/// gets, and `skein::postgres::open` opens a server. All functions work on both engines, except
/// `backup`. Operations that wait at the same time share one transaction, a *group commit*. Other
/// processes, and other programs that know the tables, may use the database at the same time. To
/// order two operations, await the first one.
///
/// **On SQLite,** a database has one strand, which writes on one connection in the order of
/// arrival. Calls that count or list (`queue::counts`, `transport::groups`, …) can take long in a
/// large file, so they run beside the strand and delay nothing else. They see every commit that was
/// awaited before. They use one thread with a read-only connection; callbacks of `read_long` use
/// another. Both are created on first use and released after half a minute without use.
/// `connection_role` lists all connections.
///
/// **On PostgreSQL,** a database has several connections, which work in parallel, as do the claims
/// of any number of hosts. A waiting claim is woken by the commit that it waits for, wherever that
/// commit is made. Without commits, a waiting service polls the server every 5 seconds, and for
/// messages four times a second. The page examples/reference/postgresql.md lists what behaves
/// differently there.
///
/// This class is a handle, which is cheap to copy and safe to use from any thread and executor.
/// `close()`, or the destruction of the last copy, closes the database. If the database has its own
/// thread, the destructor waits for that. The operations of all handles then end with
/// `errc::closed`, with one exception: the jobs, messages and locks that you still hold can be
/// settled or released, and a consumer can save its offset. The connection stays open for them, and
/// the leases of the jobs and messages are still renewed.
///
/// **Waits and decisions outlast transient errors:** a locked file, a disk that is full or fails,
/// and a server that is out of reach, is read-only or cancels the call. Calls that wait for
/// something (`claim`, `acquire`, `take`, `next`, `results::wait`) and final decisions (such as
/// `job::ack`) then log a warning, and try again. A wait with a time limit does so until that
/// limit, and throws the error of a last try that has failed, unless it is `errc::busy`. A decision
/// that nobody awaits is given up after five minutes. Once the database is being closed, each
/// decision has one last attempt. If a decision is repeated because a server's answer was lost, it
/// may return false although it has taken effect.
///
/// A database belongs to the process that opened it. After a fork, the child gets `errc::forked`
/// from everything, including making a transport and closing. Dropping handles there does nothing:
/// what they hold stays leased, open and running for the parent. Before it calls exec, a child may
/// open other databases only if no other thread was inside SQLite at the fork, since SQLite's
/// mutexes do not survive a fork. The child must never open the file that its parent had open: it
/// inherits SQLite's record of the locks, but not the locks. Do not fork inside a callback.
///
/// **Every failure of an operation comes out of its `co_await`**, so the callback or future of
/// `asio::co_spawn` receives it, too. That includes an invalid argument and the exception of a
/// codec, although arguments are checked and copied during the call. The call itself throws only
/// inside a callback of this database (see `transaction`), or if there is not enough memory to
/// defer the error.
///
/// All operations of all handles may throw `skein::error` with these codes:
/// - `errc::closed`: the database was closed, or its executor is gone;
/// - `errc::busy`: another connection held a file's lock longer than `busy_timeout`, or rows of a
///   server longer than `postgres_options::timeout`, or the server ended the operation because of
///   other transactions, as after a deadlock; nothing was done. That connection may be your own, if
///   you await the operation inside its transaction: to write in such a transaction, use
///   <skein/outbox.hpp> or <skein/postgres/outbox.hpp>;
/// - `errc::disk_full`, `errc::storage_failure`: SQLite or the server refused; nothing was done. A
///   failed group commit fails all of its operations. If a file could not be synced, a crash before
///   the next commit may make those operations take effect after all. Retrying at once is safe, but
///   after a crash, first check whether they have taken effect. Each `run`, `relay` and `maintain`
///   tries again after a pause, but `errc::damaged` ends them. On a nearly full disk, a file
///   refuses new jobs, messages and events early, so that the existing ones can still be finished
///   or removed;
/// - `errc::damaged`: the stored data is corrupt; restore a backup, or set the file aside;
/// - `errc::unavailable`: the server could not be reached, or is read-only, as during a failover;
///   nothing was done;
/// - `errc::outcome_unknown`: the connection was lost before the server answered, or there was no
///   memory for the answer, so that the operation may or may not have taken effect;
/// - `errc::schema_too_new`: a newer skein has made the tables incompatible with this version;
/// - `errc::file_replaced`: something other than SQLite moved, replaced or deleted the file, its
///   `-wal` or its `-shm`. This is final, and waiting operations end with it within a second.
///   Earlier commits are in the old file. Close the database, and open the file that is there now;
/// - `errc::forked`: the database was opened before a fork, and this is the child.
///
/// `asio::error::operation_aborted` is thrown only if the caller has cancelled the operation.
/// `as_expected` returns any failure as a value.
///
/// Other threads resume your coroutines, so an `io_context` that was made with
/// `ASIO_CONCURRENCY_HINT_UNSAFE` is refused with `errc::invalid_argument`.
///
/// An operation that runs out of memory before its commit fails with `std::bad_alloc`, and nothing
/// was done. Elsewhere, as in any Asio program, that exception leaves `io_context::run`, or ends
/// the program where nobody can catch it. The database is then as safe as after a kill.
class SKEIN_EXPORT database : public database_handle {
public:
    /// Opens or creates the file and serves it on a thread of its own. Most services want this,
    /// since SQLite blocks its thread for as long as the disk takes.
    ///
    /// `path`: resolved at once, including symbolic links, as the kernel does it. `:memory:` is a
    /// private database that ends with this object; for tests see also
    /// <skein/testing/memory_database.hpp>. A name that looks like a URL, a connection string or a
    /// URI of SQLite is refused, unless it begins with "./" or "/".
    /// Throws: the errors that `database` lists, and `errc::storage_failure` when the file cannot
    /// be opened.
    /// Cost: blocks for up to `busy_timeout` while another process creates, recovers or locks the
    /// file.
    explicit database(const std::filesystem::path& path, database_options options = {});

    /// Opens or creates the file, and serves it on a strand over the caller's executor. Only calls
    /// that count or list, `read_long`, `check` and `backup` use threads of their own. SQLite's
    /// reads and writes block the executor's thread; waiting for a lock does not. One more thread
    /// only keeps the time while you hold a job or a message, so that no timer keeps the context
    /// running.
    ///
    /// The executor's context may be destroyed before or after the database. But the database
    /// works only while that context runs: after `io_context::stop`, the jobs that coroutines still
    /// hold stay leased until their leases end. Decisions that were already made are committed when
    /// the context is destroyed.
    database(asio::any_io_executor executor, const std::filesystem::path& path,
             database_options options = {});

    /// Returns which engine keeps the data.
    [[nodiscard]] engine_kind engine() const noexcept;

    /// Returns a transport: ordered message groups.
    ///
    /// Throws: `errc::invalid_argument` for an invalid prefix or visibility.
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] skein::transport transport(const transport_options& options = {}) const;
    /// Short for `transport({.prefix = prefix})`.
    template <std::convertible_to<std::string_view> Text> // so that `transport({})` means options
    [[nodiscard]] skein::transport transport(const Text& prefix) const
    {
        return transport({.prefix = std::string(std::string_view(prefix))});
    }

    /// Returns a queue of jobs.
    ///
    /// `name`: up to 1,000 bytes. In all names and keys, NUL and bytes that are not UTF-8 count as
    /// four bytes each. Queues need not be created: each job carries the name.
    /// Throws: `errc::invalid_argument` for invalid options.
    /// Cost: none; the first operation that writes creates the tables.
    [[nodiscard]] skein::queue queue(std::string_view name,
                                     const queue_options& options = {}) const;

    /// Returns the results of jobs, for all queues of the database.
    ///
    /// Cost: none; the first operation that writes creates the tables.
    [[nodiscard]] skein::results results() const;

    /// Returns a named lock.
    ///
    /// `name`: up to 1,000 bytes.
    /// `ttl`: how long the lock is held without being renewed, and so how long others wait if its
    /// holder dies. More than zero. Rounded up to whole seconds; may last up to one second longer.
    /// `owner`: the holder's name, stored for inspection. Empty: "host:pid". Each
    /// guard is a separate owner even with the same name, since a random token is appended.
    /// Throws: `errc::invalid_argument` for an invalid argument.
    /// Cost: none; the tables are created when the lock is first taken.
    [[nodiscard]] named_lock lock(std::string_view name, duration ttl = std::chrono::seconds{30},
                                  std::string_view owner = {}) const;

    /// Returns a topic of durable events.
    ///
    /// `topic`: up to 1,000 bytes. Topics need not be created: each event carries the name.
    /// Cost: none; the first operation that writes creates the tables. On PostgreSQL, publishes to
    /// one topic wait for each other, so concurrent publishes share a commit. Other topics are not
    /// delayed.
    [[nodiscard]] skein::stream stream(std::string_view topic) const;

    /// Returns a channel of notifications.
    ///
    /// `name`: up to 1,000 bytes. Channels need not be created.
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] skein::channel channel(std::string_view name) const;

    /// Returns a rate limit.
    ///
    /// `name`: up to 1,000 bytes. Limits need not be created. Give the same options everywhere:
    /// paced limits with different options count separately; see `rate_limit`.
    /// Throws: `errc::invalid_argument` for invalid options.
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] skein::rate_limit rate_limit(std::string_view name,
                                               const rate_limit_options& options) const;

    /// Returns the schedules of the database.
    ///
    /// Cost: none; the first operation that writes creates the tables.
    [[nodiscard]] skein::scheduler scheduler() const;

    /// Finds a job in any queue, whether live, finished or dead.
    ///
    /// Returns: nothing when there is no such job.
    [[nodiscard]] asio::awaitable<std::optional<job_info>> find_job(std::int64_t id) const;

    /// Returns one page of a search through the jobs of all queues and states. It only reads.
    ///
    /// The search goes from the highest id to the lowest, except that the job whose id is
    /// `job_search::text` comes first. So it finds a job once, even if its state changes between
    /// two pages. It misses jobs that are added after its first page.
    ///
    /// `options`: `after` takes only the `next` of an earlier page, and no `job_info::cursor`.
    /// Returns: the matches of this page. There may be none although later pages have some.
    /// Throws: `errc::invalid_argument` for an empty condition, a limit of 0, or a wrong cursor.
    /// Cost: reads at most 1,000 jobs, fewer if they exceed 1 MB, and then each match. No index
    /// helps, so a complete search reads every payload, on PostgreSQL over the network.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<search_page> search_jobs(const job_search& search,
                                                           const list_options& options = {}) const;

    /// Reads the steps of a job in any queue, what it waits for, and its parent and children. It
    /// only reads.
    ///
    /// Returns: empty lists for a job without any of these, and for one that does not exist.
    /// Cost: reads all of its steps with their values, and counts its dependencies.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<workflow_info> find_workflow(std::int64_t id) const;

    /// Sends a signal, which ends the wait of every job in `job::wait_for` with this name, in any
    /// queue. The signal is kept, so it also ends waits that begin later. Only the first value that
    /// is sent under a name is kept. To send several values, give each its own name. A job that has
    /// received the signal keeps its value.
    ///
    /// `name`: 1 to 1,000 bytes, such as "approval-17".
    /// `value`: a value or JSON text, as for `queue::enqueue`; by default `null`.
    /// `ttl`: how long the signal is kept; more than zero, and by default 400 days. It is rounded
    /// up to whole seconds, and counts from the start of the current second.
    /// Each new signal removes up to two expired ones, and `maintain` removes the others.
    /// Returns: false if a signal of this name is still kept; nothing has changed then.
    /// Throws: `errc::invalid_argument`, `errc::invalid_payload` and `errc::payload_too_large`.
    /// Cancellation: possible until its group commit begins.
    /// Cost: on SQLite, it wakes all waiting jobs in its commit. On PostgreSQL, later claims wake
    /// them.
    [[nodiscard]] asio::awaitable<bool>
    signal(std::string_view name, const new_payload& value = "null", time_to_live ttl = {}) const;
    /// Sends a signal if and when the transaction commits.
    ///
    /// Returns: false if a signal of this name is still kept; nothing has changed then.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    bool signal(skein::transaction& tx, std::string_view name, const new_payload& value = "null",
                time_to_live ttl = {}) const;

    /// Corrects a signal that was sent with a wrong value, or sends it if none is kept. Jobs that
    /// have received the earlier value keep it. A job that could not decode that value gets the new
    /// one in its next attempt, or after its redrive, even if its time limit has passed meanwhile.
    ///
    /// Throws, cancellation, cost: the same as for `signal`, which also describes the arguments.
    [[nodiscard]] asio::awaitable<void>
    replace_signal(std::string_view name, const new_payload& value, time_to_live ttl = {}) const;

    /// Reads the stored value of a signal.
    ///
    /// Returns: nothing if no signal of this name is kept.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::optional<std::string>>
    find_signal(std::string_view name) const;

    /// Ends the sleep or the wait in which a job of any queue is suspended, as if its time were up.
    /// The job is due at once.
    ///
    /// Returns: false if no such job is suspended; nothing has changed then.
    /// Cancellation: possible until its group commit begins.
    [[nodiscard]] asio::awaitable<bool> end_wait(std::int64_t id) const;

    /// Cancels a job of any queue, the children that it has created, their children, and so on; see
    /// `queue::cancel`. It also finds the children if the job itself has ended. Dead letters stay.
    /// The children of a descendant that has finished are found only from the root of their tree.
    ///
    /// Returns: how many live jobs were cancelled; zero if there were none.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed, and another call continues the work.
    /// Cost: works from the top down, in slices of at most 500 jobs.
    [[nodiscard]] asio::awaitable<std::size_t> cancel_with_descendants(std::int64_t id) const;

    /// Finds out what else would be lost if these jobs or dead letters were removed now. It only
    /// reads, and not in one snapshot.
    ///
    /// `ids`: of any queues; copied.
    /// Cost: a few lookups for each of these jobs, their descendants and their dependents, in
    /// slices of at most 500.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<removal_effects>
    preview_removal(std::span<const std::int64_t> ids,
                    removal_scope scope = removal_scope::jobs) const;
    [[nodiscard]] asio::awaitable<removal_effects>
    preview_removal(std::initializer_list<std::int64_t> ids,
                    removal_scope scope = removal_scope::jobs) const
    {
        return preview_removal(std::span(ids), scope);
    }

    /// Explains why a job of any queue is not running, and what would change that. It only reads.
    ///
    /// Returns: at least one reason, also for an id that no job has had.
    /// Cost: grows with the processing jobs of its queue and with its dependencies. It stops
    /// counting the jobs ahead of it at 10,000.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<job_explanation> explain_job(std::int64_t id) const;

    /// Lists the workers of all processes, including idle ones, with the jobs that they hold. It
    /// only reads. Claim loops are listed, too; see `worker_info`.
    ///
    /// Returns: the live workers first, then ordered by name; empty if no worker is registered.
    /// Cost: the same as listing the processing jobs of their queues.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::vector<worker_info>> workers() const;

    /// Returns throughput, failures, backlog and durations over the last hour, day or month, as
    /// workers have reported them. It only reads.
    ///
    /// Returns: empty series if nothing was reported, or if a file has no table for them yet.
    /// Throws: `errc::invalid_argument` for a span that is not a value of `history_span`.
    /// Cost: up to about 300 rows for each series, however many jobs and other queues there are.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<work_history> history(const history_options& options = {}) const;

    /// Counts the contents of every queue that has jobs, finished jobs or dead letters.
    ///
    /// Returns: the queues by name, ordered by the bytes of the names.
    /// Cost: the same as `queue::counts` for each queue. On SQLite, finding the queues costs the
    /// same however many jobs they have.
    [[nodiscard]] asio::awaitable<std::map<std::string, queue_counts>> queues() const;

    /// Returns an inventory of everything in the database. On SQLite, all jobs and messages are
    /// counted in one snapshot. Creates no tables.
    ///
    /// Large counts are estimated from a sample, and marked: see `queue_counts::estimated`. A count
    /// of up to 100 is always exact. The larger ones share a budget: if there are n of them, those
    /// of up to 50,000 / n are exact too. `queue::counts` and `transport::counts` never estimate.
    ///
    /// Cost: grows with the number of queues, channels, consumers and held locks, but not with the
    /// jobs, messages and notifications that wait. A file that has not been upgraded may be
    /// counted in full. It lists the schedules if one is overdue. Other operations continue
    /// meanwhile.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<inventory> inspect() const;

    /// Checks that the database answers, for health checks: reads the file's header, or makes one
    /// round trip to the server. It writes nothing and needs no tables, so it does not show that a
    /// write would succeed. `check` looks deeper.
    ///
    /// `limit`: how long the answer may take, by the database's clock; more than zero. It is timed
    /// on the caller's executor, so it holds even if the server hangs or the database's thread is
    /// busy.
    /// Throws: `errc::unavailable` when the limit passes, with the cause if connecting to the
    /// server has failed; the errors of any operation, such as `errc::closed` and
    /// `errc::file_replaced`.
    /// Cancellation: possible at any time.
    [[nodiscard]] asio::awaitable<void> ping(duration limit = std::chrono::seconds{5}) const;

    /// Returns whether the database has any of skein's tables, of any version, or those of honker
    /// or harel. Reads treat missing tables as empty, so a tool calls this to tell a wrong file or
    /// schema from an idle database.
    ///
    /// Cost: reads only the catalog.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<bool> has_tables() const;

    /// Looks for current and upcoming problems: damage in a SQLite file, backlogs, queues that
    /// nobody works on, dead letters, lagging consumers, overdue schedules, a disk that is nearly
    /// full, a transaction on the server that has been open for hours, and so on.
    ///
    /// `options`: the thresholds.
    /// Returns: the findings, the most severe first; empty when all is well.
    /// Throws: `errc::invalid_argument` for a negative threshold.
    /// Cancellation: possible at any time.
    /// Cost: the same as `inspect`. A file of up to 32 MB is also searched for damage, on a thread
    /// of its own as `read_long` describes. For a larger file, a note says how to do that. On
    /// PostgreSQL, it looks for missing jobs among the first and last few hundred of each queue.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::vector<finding>> check(check_options options = {}) const;

    /// Repairs what `check` reports as `finding_kind::missing_jobs`. Jobs that were deleted by hand
    /// give up their room in bounded queues and their concurrency keys, and count as cancelled for
    /// the jobs that wait for them. Workers may run meanwhile. A SQLite file needs no such repair,
    /// because its triggers follow every deletion.
    ///
    /// Returns: how many references to missing jobs were repaired.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed.
    /// Cost: reads all jobs, in slices of at most 500. Each slice is committed separately, so other
    /// operations do not wait long.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::size_t> repair_queues() const;

    /// Repairs what `check` reports as `finding_kind::wrong_clock`, after a clock that was ahead
    /// has been set back. The leases, delays, waits and parks that begin in the future begin now,
    /// and keep their lengths. A schedule whose next occurrence is out of reach goes on from now.
    /// Workers may run meanwhile.
    ///
    /// Call it only if the clock is right, or that work becomes due early when the clock is set. A
    /// job for a fixed date moves like one with a delay. It cannot recognize a named lock, or what
    /// an older job or lease has got from the wrong clock through a retry or a renewal.
    ///
    /// Returns: how many jobs, groups and schedules it has changed; 0 if the clock is before 2026.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed.
    /// Cost: the same as `check`, and then it reads the delayed jobs of the affected queues.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::size_t> repair_future_times() const;

    /// Backs up a SQLite file while work continues. The copy is a consistent snapshot, which
    /// includes every commit that was awaited before.
    ///
    /// With skein's first write to the copy, its ids, offsets and fences jump to the current time
    /// in microseconds. So a restored copy repeats none that the original has issued since.
    ///
    /// `to`: the path of the copy. An existing file is replaced once the copy is complete; until
    /// then, the copy's name ends with ".part-" and six characters, so backups may overlap. The
    /// next backup removes the partial file of a backup that was killed. The copy gets the
    /// permissions of the original.
    /// Throws: `errc::invalid_argument` on PostgreSQL, for the path of the database itself, and for
    /// the `-wal`, `-shm` or `-journal` of any database; `errc::storage_failure` when `to` is a
    /// database with a log beside it (`-wal` or `-journal`): that database may be in use, and
    /// SQLite would apply its log to the copy.
    /// Cancellation: possible at any time; no copy is left then.
    /// Cost: reads the whole file, on a thread of its own as `read_long` describes.
    [[nodiscard]] asio::awaitable<void> backup(const std::filesystem::path& to) const;

    /// Waits until anybody has committed, in this process or another, since an earlier call.
    ///
    ///     std::int64_t seen = 0;
    ///     while (true) {
    ///         seen = co_await db.changed(seen);
    ///         const skein::inventory now = co_await db.inspect();
    ///         …
    ///     }
    ///
    /// No commit is missed between two calls, however long the pause: commits that came meanwhile
    /// count together, and the next call returns at once.
    ///
    /// `seen`: what the last call on this database object, or a copy, has returned. Zero: returns
    /// at once.
    /// Returns: a number for the present state of the database, never zero. Rarely, the call
    /// returns although nothing was committed. On PostgreSQL, commits in the server's other
    /// databases also end the wait.
    /// Cancellation: possible at any time.
    /// Cost: PostgreSQL is polled four times a second during the wait.
    [[nodiscard]] asio::awaitable<std::int64_t> changed(std::int64_t seen) const;

    /// Removes notifications of all channels that exceed a limit on their age or number. Listeners
    /// that have not read them yet get `lagged`.
    ///
    /// `limits`: `keep` counts the notifications of all channels together.
    /// Returns: how many were removed.
    /// Throws: `errc::invalid_argument` for a negative age, and when neither
    /// limit is given.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed, but their count is not returned.
    /// Cost: works in slices of at most 500 notifications. Each slice is committed separately, so
    /// other operations do not wait long.
    [[nodiscard]] asio::awaitable<std::size_t> prune_notifications(retention limits) const;

    /// Keeps the database from growing: removes what is no longer needed, pass after pass, until
    /// stopped. `maintenance_options` selects what is removed. By default, all dead letters and
    /// events are kept.
    ///
    ///     co_await db.maintain({.dead_letters = {.older_than = 24h * 30}}, stopper.get_token());
    ///
    /// Run it with the same options in every process that uses the database. One of them works,
    /// under a named lock; the others wait. If its process dies, another takes over within 5 min.
    ///
    /// Taking that lock is a write, so it creates or upgrades the main schema of a file, unless
    /// `database_options::create_schema` is false. On PostgreSQL, it does not create the tables of
    /// features that nobody has used yet.
    ///
    /// A database failure (locked for too long, disk full, no server) does not end the maintenance:
    /// the failure is logged as a warning (see `database_options::log`) and retried after 1 s, then
    /// 2 s, up to 60 s. A failure for one kind of rows does not stop the removal of others.
    ///
    /// `stop`: requests a stop, from any thread. Cancelling `maintain` does the same; both work as
    /// for `skein::run`.
    /// Returns: after a stop, once the slice that is being committed is done.
    /// Throws: `errc::invalid_argument` for invalid options; `errc::closed`, `errc::file_replaced`,
    /// `errc::forked`, `errc::schema_too_new` and `errc::damaged` for a corrupt file, which
    /// are final.
    /// Cost: works in slices of at most 500 rows or pages, or 2,000 keys on PostgreSQL. Each slice
    /// is committed separately, so other operations do not wait long.
    [[nodiscard]] asio::awaitable<void> maintain(maintenance_options options = {},
                                                 std::stop_token stop = {}) const;
    /// Short for `maintain({}, stop)`.
    template <std::same_as<std::stop_token> Token> // so that `maintain({})` means options
    [[nodiscard]] asio::awaitable<void> maintain(Token stop) const
    {
        return maintain({}, std::move(stop));
    }

    /// Makes a single maintenance pass at once, even if another process runs `maintain`. Use it in
    /// programs that run now and then.
    /// Returns: how much was removed.
    /// Throws: the same errors as `maintain`, and the first database failure, once everything else
    /// has been tried.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed, but their count is not returned.
    [[nodiscard]] asio::awaitable<maintenance_report>
    maintain_once(maintenance_options options = {}) const;

    /// Runs `function(tx)` inside a write transaction, and commits it before returning. If
    /// `function` throws, everything is rolled back and the `co_await` rethrows.
    ///
    ///     co_await db.transaction([&](skein::transaction& tx) {
    ///         tx.execute("INSERT INTO orders (id) VALUES ($1)", 7);
    ///         shipments.publish(tx, "customer-3", R"({"order":7})");
    ///     });
    ///
    /// `function`: is copied or moved. On SQLite it runs on the database's strand, so it must not
    /// block. On PostgreSQL it runs on a thread and a connection of its own, and up to
    /// `postgres_options::connections` callbacks run at the same time, so they must not share data
    /// without a lock. It must not end the transaction. It may refer to what the awaiting coroutine
    /// owns: an execution context that is destroyed meanwhile waits for `function` before it
    /// destroys the coroutine.
    ///
    /// Do not await operations of this database inside `function`: they would wait for its end.
    /// Such a call throws `errc::invalid_argument` at once on that thread. Use the overload that
    /// takes the transaction instead, or await the operation after `function` has returned. Only
    /// `close` may be started there, but not waited for.
    /// Returns: what `function` returns. A `std::expected` does not compile, since its error would
    /// commit.
    /// Throws: what `function` throws, or an error that has failed the transaction although
    /// `function` has caught it; see `transaction`. On PostgreSQL, `errc::outcome_unknown` if the
    /// connection is lost in the commit, and `errc::unavailable` if it is lost before; `errc::busy`
    /// after a deadlock, or a conflict in the isolation level of your choice. `function` is never
    /// called twice. To retry, call `transaction` again.
    /// Cancellation: possible until the transaction begins; `function` has not been called then.
    /// Cost: on PostgreSQL, two round trips, and one for each statement and each call of a skein
    /// function.
    template <class Function>
    [[nodiscard]] auto transaction(Function&& function) const
    {
        detail::require_transaction_callback<std::decay_t<Function>, skein::transaction>();
        return detail::defer_errors([&] {
            return run<skein::transaction&>(&database::run_transaction,
                                            std::forward<Function>(function));
        });
    }

    /// Runs `function(tx)` on one consistent snapshot of the database. It cannot write, and does
    /// not take the write lock.
    ///
    ///     const int orders = co_await db.read([](skein::read_transaction& tx) {
    ///         return tx.execute("SELECT count(*) FROM orders").one().get<int>(0);
    ///     });
    ///
    /// On SQLite it runs on the database's strand, between two commits. All other operations wait
    /// meanwhile: keep it short, or use `read_long`. On PostgreSQL it runs on one of the threads
    /// and connections of `transaction`.
    /// `function`: as for `transaction`, but it cannot call anything of this database.
    /// Returns: what `function` returns.
    /// Throws: what `function` throws; `errc::unavailable` if the connection to a server is lost.
    /// On a file, a read that has run for over a second is interrupted with
    /// `errc::invalid_argument` once a lease of this database object is overdue for its renewal.
    /// Cancellation: possible until the transaction begins.
    /// Cost: on PostgreSQL, three round trips, and one for each statement.
    template <class Function>
    [[nodiscard]] auto read(Function&& function) const
    {
        return read_with(&database::run_read, std::forward<Function>(function));
    }

    /// Runs `function(tx)` like `read`, but on a separate thread, for long reads of a SQLite file.
    /// On PostgreSQL it is the same as `read`, and the rest of this description does not apply.
    ///
    ///     const auto report = co_await db.read_long(make_report);
    ///
    /// Other operations continue, including those that count or list. Long reads run one at a time.
    /// If the file has no write-ahead log (`:memory:`, or another `journal_mode`), in SQLite's
    /// exclusive locking mode, or with a clock other than the machine's, they run on the strand.
    /// Throws: the same errors as `read`, and any error that keeps the read-only connection from
    /// opening, such as a failure of `sqlite_options::on_open`.
    /// Cancellation: possible at any time if the read runs on the separate thread. The running
    /// statement is interrupted, as it is when the database is closed (`errc::closed`).
    /// Cost: the write-ahead log cannot restart until `function` ends, and grows with each write
    /// meanwhile.
    template <class Function>
    [[nodiscard]] auto read_long(Function&& function) const
    {
        return read_with(&database::run_long_read, std::forward<Function>(function));
    }

    /// Closes the database for all its handles. Waiting operations, and reads on a thread of their
    /// own, end with `errc::closed`; a group commit that has begun is finished. Idempotent.
    ///
    /// Returns: nothing, once all earlier decisions are committed or have failed. The file or the
    /// connections are closed by then, unless a job, a message, a lock or a consumer still needs
    /// them.
    /// Cancellation: not possible.
    [[nodiscard]] asio::awaitable<void> close() const;

    /// Returns the file's absolute path, without symbolic links. It is empty on PostgreSQL.
    [[nodiscard]] const std::filesystem::path& path() const noexcept;

private:
    friend class backend::driver;

    explicit database(std::shared_ptr<backend::database_owner> owner) noexcept;

    [[nodiscard]] asio::awaitable<void>
    run_transaction(std::function<void(skein::transaction&)> work) const;
    [[nodiscard]] asio::awaitable<void> run_read(std::function<void(read_transaction&)> work) const;
    [[nodiscard]] asio::awaitable<void>
    run_long_read(std::function<void(read_transaction&)> work) const;

    template <class Runner, class Function>
    auto read_with(Runner runner, Function&& function) const
    {
        detail::require_plain_callback<std::decay_t<Function>, read_transaction&>();
        return detail::defer_errors(
            [&] { return run<read_transaction&>(runner, std::forward<Function>(function)); });
    }

    template <class Argument, class Runner, class Function>
    auto run(Runner runner, Function&& function) const
    {
        using result = std::invoke_result_t<std::decay_t<Function>&, Argument>;
        static_assert(!std::is_reference_v<result>, "a callback returns a value or nothing");
        if constexpr (std::is_void_v<result>) {
            return (this->*runner)(detail::shared_function(std::forward<Function>(function)));
        } else {
            auto slot = std::make_shared<std::optional<result>>();
            auto work = [slot, call = detail::shared_function(std::forward<Function>(function))](
                            Argument argument) { slot->emplace(call(argument)); };
            return detail::take_result((this->*runner)(std::move(work)), std::move(slot));
        }
    }

    std::shared_ptr<backend::database_owner> owner_;
};

} // namespace skein::inline v1_0
