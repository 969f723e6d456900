#pragma once

#include <skein/clock.hpp>
#include <skein/log.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace SQLite {
class Database;
}

namespace skein::inline v1_0 {

class observer;

/// Which failures a completed operation survives.
enum class durability {
    full,   ///< a power cut: every commit reaches the disk before its operations return
    normal, ///< a killed process; a power cut may lose the last commits, but nothing else
    off,    ///< a killed process; a power cut may corrupt the file
};

/// SQLite's journal mode.
enum class journal_mode {
    wal,       ///< write-ahead log: readers and the writer do not block each other
    truncate,  ///< rollback journal, emptied after each transaction; readers block the writer
    persist,   ///< rollback journal, kept and overwritten; readers block the writer
    remove,    ///< rollback journal, deleted after each transaction; readers block the writer
    unchanged, ///< keeps the file's mode; a new file gets `remove`
};

/// How a database notices commits of other processes while an operation waits.
enum class watch {
    /// Uses `hybrid` where possible, and otherwise `timer`, with a note in the log. In each
    /// process, the first 16 databases that wait use one inotify instance each; a Linux user has
    /// 128 instances for all programs. Where the system refuses inotify, the timer slows down to
    /// one check every 25 ms after a thousand checks without a commit. A database with a custom
    /// clock always uses `timer`.
    automatic,
    /// Checks every `watch_interval`. Waiters wake within that time; the process wakes as often, a
    /// thousand times a second by default, while anything waits. After a thousand checks without a
    /// commit, it checks a quarter as often until the next commit.
    timer,
    /// On Linux, for a file in WAL mode: inotify reports writes to the log, and the database checks
    /// at once. Wakes waiters sooner than the timer. Since such hints may be lost, it also checks
    /// every 100 ms: an idle process wakes twelve times a second. Next to a writer that commits
    /// more often than `watch_interval`, it works like the timer. Where inotify is not available, a
    /// warning is logged and the timer is used.
    hybrid,
};

/// What a connection to a SQLite file is for; see `sqlite_options::on_open`.
enum class connection_role {
    main,       ///< runs all writes and the short reads; opened by the constructor
    reader,     ///< read-only; runs `read_long`, `check`, `backup`, counts and lists
    checkpoint, ///< only holds a lock during checkpoints; opened on the strand when first needed
    backup,     ///< the new file that `backup` writes
};

/// The options that only a SQLite file has.
struct sqlite_options {
    /// The journal mode. It is a property of the file, not of the process: the last process to open
    /// it decides.
    skein::journal_mode journal = journal_mode::wal;

    /// Called for each connection that skein opens, before anything is read. Register collations
    /// and functions here, give SQLCipher its key, or run `PRAGMA foreign_keys = ON`. Statements
    /// that change the file, such as `PRAGMA page_size`, are only for `connection_role::main`.
    ///
    /// It may be called on any thread. Its exception comes out of the constructor, or of the
    /// operation that needed the connection. If it fails for `connection_role::checkpoint`, a
    /// warning is logged, and the write-ahead log grows until a later call succeeds.
    ///
    /// skein sets `PRAGMA secure_delete = ON` before it calls this function for the main
    /// connection, so that finished payloads are overwritten. The function can choose `FAST`, which
    /// saves writes for large payloads, but leaves them in the file's free pages.
    ///
    /// All other settings have SQLite's defaults, so foreign keys are not enforced. After the
    /// call, skein sets `journal_mode`, `synchronous`, `journal_size_limit`, `temp_store`,
    /// `cache_size` and `wal_autocheckpoint`. Leave no transaction open, and set no hook and no
    /// busy handler. If the file is still empty after this call, skein also sets
    /// `auto_vacuum = INCREMENTAL`, so that maintenance can shrink it.
    std::function<void(SQLite::Database&, connection_role)> on_open = {};

    /// How long an operation waits for a lock held by another process before it fails with
    /// `errc::busy`. Only opening a database blocks the thread meanwhile.
    duration busy_timeout = std::chrono::seconds{5};

    /// How the database notices commits of other processes while an operation waits.
    skein::watch watch = watch::automatic;

    /// How often to check for commits of other processes while an operation waits. A shorter
    /// interval wakes waiters sooner and uses more processor time. With inotify, the interval
    /// applies only while another process commits more often than this, and is then capped at
    /// 100 ms.
    duration watch_interval = std::chrono::milliseconds{1};

    /// The size in bytes at which the write-ahead log is copied into the file and starts again;
    /// 64 KiB to 64 GiB. Absent: 16 MB, or a sixteenth of the disk if that is less. A smaller log
    /// needs more checkpoints. The log exceeds this size by its last commit, and for as long as
    /// another connection keeps a read open. It stays smaller while the disk is nearly full and, if
    /// this is absent, while commits are small.
    std::optional<std::uint64_t> log_size = {};

    /// Lets skein write to a file that is mounted without its folder, or that is on a file system
    /// which several hosts can mount, such as NFS. Commits can be lost there, so by default such a
    /// file opens only with `database_options::read_only`. `SKEIN_ALLOW_UNSAFE_LOCATION=1` in the
    /// environment has the same effect, also on an `outbox` and on the extension.
    bool allow_unsafe_location = false;
};

/// The options that only a PostgreSQL server has.
struct postgres_options {
    /// The schema that holds skein's tables. Empty: the first schema in the role's search path,
    /// when the first connection is made. If skein is installed only in a later one, operations
    /// throw `errc::invalid_argument`. If it is installed in both, a warning is logged. A write
    /// also throws instead of installing skein in `public` beside an installation in any other
    /// schema, unless the search path is just `public`.
    std::string schema = {};

    /// How many connections work at the same time; at least 1. One additional connection is
    /// reserved for heartbeats and acknowledgements, and another listens for changes by other
    /// processes. Calls of `database::transaction` use up to `connections` further connections.
    /// Each is opened when it is needed. If the server allows fewer, the database continues with
    /// those that it gets.
    std::size_t connections = 4;

    /// How long an operation waits for the server. It then fails with `errc::unavailable` if it has
    /// no connection, with `errc::busy` if another transaction has locked its rows, and with
    /// `errc::outcome_unknown` if it was sent and the server has been silent since. For an answer
    /// it waits at least a second, and one more for each megabyte that it has sent. The statements
    /// that upgrade the schema get ten minutes.
    duration timeout = std::chrono::seconds{10};

    /// A connection string for the server itself, as for `postgres::open`, on which skein listens
    /// for the commits of other processes. Give it if the main connection leads through a pooler
    /// such as PgBouncer, where listening does not work. Behind a pooler and without this option,
    /// waiting operations poll the server four times a second.
    std::string listen_connection = {};
};

/// How a database is opened and run. The defaults are safe; change only what you have measured.
struct database_options {
    /// Which failures a commit survives. On PostgreSQL, `full` overrides a
    /// `synchronous_commit = off` of the server, the database or the role, and keeps other values.
    /// The other levels mean `synchronous_commit = off` there.
    skein::durability durability = durability::full;

    /// Whether the first write creates or upgrades the tables; operations that only read never do.
    /// Set it to false if you run your own migrations (see <skein/schema.hpp> and
    /// <skein/postgres/schema_text.hpp>): a write then fails if the tables are missing or, on
    /// SQLite, not current. The error names the command that upgrades them.
    ///
    /// A file is upgraded in one transaction, during which nobody else can write: about a second
    /// for each index over a million jobs or groups. Reads treat its missing tables as empty.
    /// On PostgreSQL, reads of an outdated schema fail with `errc::storage_failure`.
    bool create_schema = true;

    /// Opens the database read-only. Nothing is created or upgraded, and operations that would
    /// write fail with `errc::storage_failure`. The right to read the file, or to SELECT, is
    /// enough. A file must exist, and keeps its journal mode. `skein::run`, `stream::relay`,
    /// `scheduler::run` and `database::maintain`, which retry other failures, throw that error at
    /// once.
    ///
    /// To lock a file in WAL mode that no other program has open, SQLite creates its `-wal` and
    /// `-shm`. A user who may not write the file, or whose new files its owner could not write,
    /// reads it without locks instead. Once another program has changed it, all operations fail
    /// with `errc::file_replaced`: open it again.
    bool read_only = false;

    /// Whether claim loops report themselves and their work; see `worker_info` and `work_totals`.
    /// That costs one small write every 60 s while they are idle, at most one every 2 s while they
    /// work, and one at the close, which waits for it for at most 1 s. `run` has an option of its
    /// own, `worker_options::report_status`.
    bool report_status = true;

    /// Receives log messages; by default, warnings go to standard error. `.log = {}` is silent.
    log_function log = log_to_stderr;

    /// Receives events of this database, for metrics and tracing; see <skein/observer.hpp>. None by
    /// default, which costs nothing. On PostgreSQL, a group commit is one round trip to the server,
    /// and the time that COMMIT takes is not reported separately.
    std::shared_ptr<skein::observer> observer = {};

    /// The source of all times. By default, that is the machine's clock for a file, and the
    /// server's clock for PostgreSQL.
    std::shared_ptr<skein::clock> clock = {};

    /// The options that only one engine has. Each engine ignores those of the other, so the same
    /// `database_options` can serve both.
    sqlite_options sqlite = {};
    postgres_options postgres = {};
};

} // namespace skein::inline v1_0
