#pragma once

#include <skein/channel.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/database_options.hpp>
#include <skein/detail/await_argument.hpp>
#include <skein/detail/plain_callback.hpp>
#include <skein/detail/result_slot.hpp>
#include <skein/export.hpp>
#include <skein/finding.hpp>
#include <skein/inventory.hpp>
#include <skein/job_info.hpp>
#include <skein/log.hpp>
#include <skein/maintenance.hpp>
#include <skein/named_lock.hpp>
#include <skein/observer.hpp>
#include <skein/postgres/transaction.hpp>
#include <skein/queue.hpp>
#include <skein/rate_limit.hpp>
#include <skein/results.hpp>
#include <skein/retention.hpp>
#include <skein/scheduler.hpp>
#include <skein/stream.hpp>
#include <skein/transport.hpp>

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::postgres {

class database_owner;

/// How a PostgreSQL database is used. The defaults are safe; change only what you have measured.
struct database_options {
    /// The schema that holds skein's tables. Empty: the first one of the role's search path.
    std::string schema = {};

    /// How many connections work at the same time; at least 1. One more listens for what other
    /// processes change, and up to as many again run calls of `transaction`.
    std::size_t connections = 4;

    /// `full`: a commit is on disk before its operation returns. If the server, the database or the
    /// role has `synchronous_commit = off`, skein's connections use `on`; they keep other values.
    /// With the other levels, a crash of the server may lose the commits of the last moments
    /// (`synchronous_commit = off`).
    skein::durability durability = durability::full;

    /// Whether to create or upgrade tables and functions on first use; operations that only read do
    /// neither. False if you run your own migrations, see `schema_text`: the first use then fails
    /// if something is missing.
    bool create_schema = true;

    /// Whether only to look: nothing is created or upgraded, and operations that would write fail
    /// with `errc::storage_failure`. The role needs no other right than SELECT.
    bool read_only = false;

    /// How long operations wait for a server that cannot be reached before they fail with
    /// `errc::unavailable`.
    duration timeout = std::chrono::seconds{10};

    /// Receives log messages; silent by default.
    log_function log = {};

    /// Receives events, for metrics and tracing. A batch is one round trip to the server, whose
    /// commits cannot be timed from here. What dies in `queue::sweep_expired` is not reported.
    std::shared_ptr<skein::observer> observer = {};

    /// The source of all times; by default that of the server.
    std::shared_ptr<skein::clock> clock = {};
};

/// A PostgreSQL database with queues, message groups, streams, channels, schedules, locks and rate
/// limits in it, for services that have outgrown one host. It makes the same handles as
/// `skein::database`:
///
///     const skein::postgres::database db{"host=db.internal dbname=app"};
///     const skein::transport orders = db.transport();
///
/// Link `skein::postgres` for it.
///
/// Operations that wait together are gathered into few statements and commits. Claims of any number
/// of hosts work side by side. A waiting claim is woken by the commit that it waits for, wherever
/// that is made; without commits, a waiting service asks the server once in 5 seconds.
///
/// A handle: cheap to copy, safe from any thread and executor. `close()`, or the end of the last
/// copy, closes the database.
///
/// All operations of all handles throw `skein::error` when awaited:
/// - `errc::closed`: the database was closed, or its executor is gone;
/// - `errc::unavailable`: the server could not be reached; nothing was done;
/// - `errc::outcome_unknown`: the connection was lost before the server answered, or there was no
///   memory for the answer, so that the operation may have happened or not;
/// - `errc::busy`: the server ended it because of other transactions, as after a deadlock;
///   nothing was done, and it can be tried again;
/// - `errc::disk_full`, `errc::storage_failure`: the server refused, with its reason and SQLSTATE;
///   nothing was done;
/// - `errc::schema_too_new`: a newer skein has extended the tables;
/// - `errc::forked`: the database was opened before a fork, and this is the child.
class SKEIN_EXPORT database : public database_handle {
public:
    /// Prepares a database, and serves it on a thread of its own. It connects at the first use.
    ///
    /// `connection`: as PostgreSQL's own programs take it, "host=db dbname=app user=service" or
    /// "postgresql://service@db/app". Passwords may come from `PGPASSWORD` or `~/.pgpass`; none is
    /// ever logged.
    /// Throws: `errc::invalid_argument` for a malformed connection, and for invalid options.
    explicit database(std::string connection, database_options options = {});

    /// Like the above, but on a strand over the caller's executor. Nothing blocks there, except
    /// that libpq looks up a host's name when it connects.
    database(asio::any_io_executor executor, std::string connection, database_options options = {});

    /// Returns a transport: ordered message groups. Its tables are those of `skein::database`, with
    /// the lease on the group's row, as other programs know them.
    ///
    /// Throws: `errc::invalid_argument` for an invalid prefix or visibility.
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] skein::transport transport(const transport_options& options = {}) const;

    /// Returns a queue of jobs.
    ///
    /// `name`: any text. Queues need not be created: each job carries the name.
    /// Throws: `errc::invalid_argument` for invalid options.
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] skein::queue queue(std::string_view name,
                                     const queue_options& options = {}) const;

    /// Returns the results of jobs, for all queues.
    ///
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] skein::results results() const;

    /// Returns a named lock.
    ///
    /// `name`: any text.
    /// `ttl`: how long the lock is held without being renewed, and so how long others wait if its
    /// holder dies. More than zero. Rounded up to whole seconds; may last up to one second longer.
    /// `owner`: the holder's name, stored for inspection. Empty: an id of the database object. Each
    /// guard is a separate owner even with the same name, since a random token is appended.
    /// Throws: `errc::invalid_argument` for an invalid argument.
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] named_lock lock(std::string_view name, duration ttl = std::chrono::seconds{30},
                                  std::string_view owner = {}) const;

    /// Returns a topic of durable events.
    ///
    /// `topic`: any text. Topics need not be created: each event carries the name.
    /// Cost: none; the first operation creates the tables. Publishes to one topic wait for each
    /// other on the server, so those that come together share a commit. Other topics go on.
    [[nodiscard]] skein::stream stream(std::string_view topic) const;

    /// Returns a channel of notifications.
    ///
    /// `name`: any text. Channels need not be created.
    /// Cost: as for `stream`.
    [[nodiscard]] skein::channel channel(std::string_view name) const;

    /// Removes notifications of all channels that are too old or too many. Listeners that have not
    /// read them yet get `lagged`.
    ///
    /// `limits`: `keep` counts those of all channels together.
    /// Returns: how many were removed.
    /// Throws: `errc::invalid_argument` from the call itself for a negative age, for
    /// `passed_by_all`, and when neither limit is given.
    /// Cancellation, errors: also between two slices. Earlier slices stay removed; their number is
    /// lost.
    /// Cost: works in slices of at most 500 notifications, each its own commit.
    [[nodiscard]] asio::awaitable<std::size_t> prune_notifications(retention limits) const;

    /// Returns a rate limit.
    ///
    /// `name`: any text. Limits need not be created. Give the same options everywhere: paced limits
    /// with different options count separately, see `rate_limit`.
    /// Throws: `errc::invalid_argument` for invalid options.
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] skein::rate_limit rate_limit(std::string_view name,
                                               const rate_limit_options& options) const;

    /// Returns the schedules of the database.
    ///
    /// Cost: none; the first operation creates the tables.
    [[nodiscard]] skein::scheduler scheduler() const;

    /// Removes rate limit data that is no longer needed: windows that began longer ago than
    /// `older_than`, and paced limits whose burst is full again.
    ///
    /// `older_than`: zero or more, and longer than any window in use. A current window that began
    /// that long ago is removed, too, and its permits can be taken again.
    /// Returns: how many were removed.
    /// Throws: `errc::invalid_argument` from the call itself for a negative age.
    /// Cancellation, errors: also between two slices. Earlier slices stay removed; their number is
    /// lost.
    /// Cost: works in slices of at most 500 rows, each its own commit, so that others do not wait
    /// long.
    [[nodiscard]] asio::awaitable<std::size_t> prune_rate_limits(duration older_than) const;

    /// Keeps the tables from growing: removes what is no longer needed, pass after pass, until
    /// stopped, like `skein::database::maintain`. Run it in every process that uses the database:
    /// one of them works, under the same named lock, and another takes over when that one ends.
    ///
    /// It creates the table of named locks if that is missing, and no others.
    ///
    /// `stop`, returns, throws, failures: as `skein::database::maintain`. No failure of the server
    /// ends it.
    /// Cost: works in slices of at most 1000 rows, each its own commit, so that others do not wait
    /// long.
    [[nodiscard]] asio::awaitable<void> maintain(maintenance_options options = {},
                                                 std::stop_token stop = {}) const;

    /// Makes a single maintenance pass at once, even if another process runs `maintain`; see
    /// `skein::database::maintain_once`.
    [[nodiscard]] asio::awaitable<maintenance_report>
    maintain_once(maintenance_options options = {}) const;

    /// Finds a job in any queue, whether live, finished or dead.
    ///
    /// Returns: nothing when there is no such job, or no longer.
    [[nodiscard]] asio::awaitable<std::optional<job_info>> find_job(std::int64_t id) const;

    /// Cancels a job in any queue; see `queue::cancel`.
    ///
    /// Returns: false when there is no such live job, or no longer. Nothing has changed then.
    [[nodiscard]] asio::awaitable<bool> cancel_job(std::int64_t id) const;
    /// Cancels a job if and when the transaction commits.
    ///
    /// Returns: as above.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] bool cancel_job(postgres::transaction& tx, std::int64_t id) const;

    /// Counts the contents of every queue that has jobs, finished jobs or dead letters.
    ///
    /// Returns: the queues by name, ordered by the bytes of the names.
    /// Cost: reads all jobs.
    [[nodiscard]] asio::awaitable<std::map<std::string, queue_counts>> queues() const;

    /// Returns everything that is in the database. Creates no tables.
    ///
    /// Cost: reads all jobs once, and what `transport::counts` reads of each transport.
    [[nodiscard]] asio::awaitable<inventory> inspect() const;

    /// Begins or ends counting the jobs that come to each queue and leave it; see
    /// `skein::database::count_throughput`.
    ///
    /// Throws: `errc::busy` when a transaction that has written jobs stays open for 2 seconds.
    [[nodiscard]] asio::awaitable<void> count_throughput(bool is_on) const;

    /// Looks for what is wrong or soon may be, such as queues that nobody works on, or a
    /// transaction that is open for hours.
    ///
    /// Returns: nothing when all is well.
    /// Cost: that of `inspect`.
    [[nodiscard]] asio::awaitable<std::vector<finding>> check() const;

    /// Waits until anybody has committed since an earlier call; see `skein::database::changed`. It
    /// notices within a quarter of a second, and asks the server as often. Commits in other
    /// databases of the server count, too.
    [[nodiscard]] asio::awaitable<std::int64_t> changed(std::int64_t seen) const;

    /// Runs `function(tx)` inside a transaction, and commits it before returning. If `function`
    /// throws, everything is rolled back and the `co_await` rethrows.
    ///
    ///     auto place = [&](skein::postgres::transaction& tx) {
    ///         tx.execute("INSERT INTO orders (id) VALUES ($1)", {7});
    ///         shipments.publish(tx, "customer-3", R"({"order":7})");
    ///     };
    ///     co_await db.transaction(place);
    ///
    /// `function`: copied. It runs on a thread and a connection of its own, and may block: your
    /// executor and other operations go on. Up to `database_options::connections` run at the same
    /// time, so it must not share data with others without a lock. It may refer to what the
    /// awaiting coroutine owns: a context that ends meanwhile waits for `function` before it
    /// destroys the coroutine.
    ///
    /// Do not await operations of this database inside `function`. Such a call throws
    /// `errc::invalid_argument` at once on that thread, and names the overload that takes the
    /// transaction, if there is one. Only `close` may be started there, but not waited for.
    /// Returns: what `function` returns.
    /// Throws: `errc::outcome_unknown` if the connection is lost in the commit, and
    /// `errc::unavailable` if it is lost before; `errc::busy` after a deadlock, or a conflict in
    /// the isolation level of your choice. `function` is never called twice: await it again.
    /// Cancellation: until it begins; `function` has not been called then.
    /// Cost: two round trips, and one for each statement and verb.
    template <class Function>
    [[nodiscard]] auto transaction(Function&& function) const
    {
        static_assert(is_safe_await_argument<Function>,
                      "g++ 12 destroys this temporary twice inside co_await. Name the callback "
                      "first: auto work = [...](auto& tx) {...}; co_await db.transaction(work);");
        require_plain_callback<std::decay_t<Function>, postgres::transaction&>();
        using result = std::invoke_result_t<std::decay_t<Function>&, postgres::transaction&>;
        static_assert(!std::is_reference_v<result>, "a callback returns a value or nothing");
        if constexpr (std::is_void_v<result>) {
            return run_transaction(std::forward<Function>(function));
        } else {
            auto slot = std::make_shared<std::optional<result>>();
            auto work = [slot, copy = std::decay_t<Function>(std::forward<Function>(function))](
                            postgres::transaction& tx) mutable { slot->emplace(copy(tx)); };
            return api::take_result(run_transaction(std::move(work)), std::move(slot));
        }
    }

    /// Closes the database for all its handles. Waiting operations end with `errc::closed`; what
    /// the server was already asked for is finished. Idempotent.
    ///
    /// Returns: nothing, once all connections are closed.
    /// Cancellation: none.
    [[nodiscard]] asio::awaitable<void> close() const;

private:
    explicit database(std::shared_ptr<database_owner> owner) noexcept;

    [[nodiscard]] asio::awaitable<void>
    run_transaction(std::function<void(postgres::transaction&)> work) const;

    std::shared_ptr<database_owner> owner_;
};

} // namespace skein::postgres
