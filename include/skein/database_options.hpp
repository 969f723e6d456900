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

namespace skein::inline v0_3 {

class observer;

/// What completed operations survive.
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
    unchanged, ///< whichever the file has; a new one gets `remove`
};

/// How a database notices commits of other processes while an operation waits.
enum class watch {
    /// `hybrid` where possible, otherwise `timer`, with a note in the log. Each of the first 16
    /// databases of a process that wait uses an inotify instance; a user has 128 of them for all
    /// programs. Where the system provides none, as on macOS and Windows, the timer slows down
    /// further: to one check in 25 ms, after a thousand without a commit. With a clock other than
    /// the machine's: `timer`.
    automatic,
    /// Checks every `watch_interval`. Waiters wake within that time; the process wakes as often, a
    /// thousand times a second by default, while anything waits. After a thousand checks without a
    /// commit, it checks a quarter as often until the next one.
    timer,
    /// On Linux, for a file in WAL mode: inotify reports writes to the log, and the database checks
    /// at once. Wakes waiters sooner than the timer. Since such hints may be lost, it also checks
    /// every 100 ms: an idle process wakes twelve times a second. Next to a writer that commits
    /// more often than `watch_interval`, it works like the timer. Where it is not possible, a
    /// warning is logged and the timer is used.
    hybrid,
};

/// What a connection to a SQLite file is for; see `sqlite_options::on_open`.
enum class connection_role {
    main,       ///< runs all writes and the short reads; opened by the constructor
    reader,     ///< read-only; runs `read_long`, `check`, `backup`, counts and lists
    checkpoint, ///< only holds a lock during checkpoints; opened on the strand for the first one
    backup,     ///< the new file that `backup` writes
};

/// The options that only a SQLite file has.
struct sqlite_options {
    /// A property of the file, not of the process: the last process to open it decides.
    skein::journal_mode journal = journal_mode::wal;

    /// Called for each connection that skein opens, before anything is read. Register collations
    /// and functions here, give SQLCipher its key, or run `PRAGMA foreign_keys = ON`. Statements
    /// that change the file, such as `PRAGMA page_size`, are only for `connection_role::main`.
    ///
    /// It may be called on any thread. Its exception comes out of the constructor, or of the
    /// operation that needed the connection. If it fails for `connection_role::checkpoint`, a
    /// warning is logged, and the write-ahead log grows until a later call succeeds.
    ///
    /// Otherwise connections have SQLite's defaults, so foreign keys are not enforced. Afterwards
    /// skein sets `journal_mode`, `synchronous`, `journal_size_limit`, `temp_store`, `cache_size`
    /// and `wal_autocheckpoint`. Leave no transaction open, and set no hook and no busy handler.
    /// If the file is still empty after this call, skein also sets `auto_vacuum = INCREMENTAL`, so
    /// that maintenance can shrink it.
    std::function<void(SQLite::Database&, connection_role)> on_open = {};

    /// How long an operation waits for a lock held by another process before it fails with
    /// `errc::busy`. Only opening a database blocks the thread meanwhile.
    duration busy_timeout = std::chrono::seconds{5};

    skein::watch watch = watch::automatic;

    /// How often to check for commits of other processes while an operation waits. Shorter wakes
    /// waiters sooner and uses more processor time. With inotify, used only next to a writer that
    /// commits more often than this; then 100 ms at most.
    duration watch_interval = std::chrono::milliseconds{1};

    /// The size in bytes at which the write-ahead log is copied into the file and starts again;
    /// 64 KiB to 64 GiB. Absent: 16 MB, or a sixteenth of the disk if that is less. A smaller log
    /// needs more checkpoints. The log exceeds this size by its last batch, and for as long as
    /// another connection keeps a read open. It stays smaller while the disk is nearly full.
    ///
    /// Twice this size, and at least twice the default, is reserved for finishing jobs: when less
    /// is left, new jobs, messages and events are refused with `errc::disk_full`. Raise it if one
    /// job, or the jobs that a worker claims at once, can be larger. Lower it if a quota limits the
    /// files, since skein sees only the free space of the whole disk.
    std::optional<std::uint64_t> log_size = {};
};

/// The options that only a PostgreSQL server has.
struct postgres_options {
    /// The schema that holds skein's tables. Empty: the first one of the role's search path in
    /// which skein is installed, or else the first one of that path. The first connection makes
    /// that choice, and logs a warning if it passes over a schema or finds a second installation.
    std::string schema = {};

    /// How many connections work at the same time; at least 1. One more is reserved for heartbeats
    /// and acknowledgements, one listens for what other processes change, and up to as many again
    /// run calls of `database::transaction`. Each is opened when it is needed. If the server allows
    /// fewer, the database goes on with those that it gets.
    std::size_t connections = 4;

    /// How long an operation waits for the server. It then fails with `errc::unavailable` if it has
    /// no connection, with `errc::busy` if another transaction has locked its rows, and with
    /// `errc::outcome_unknown` if it was sent and the server has been silent since. For an answer
    /// it waits at least a second, and one more for each megabyte that it has sent. The statements
    /// that upgrade the schema get ten minutes.
    duration timeout = std::chrono::seconds{10};

    /// A connection to the server itself, in the form of `postgres::open`, on which to listen for
    /// the commits of other processes. Give it if the main connection leads through a pooler such
    /// as PgBouncer, where listening does not work: without it, waiting operations then ask the
    /// server four times a second.
    std::string listen_connection = {};
};

/// How a database is opened and run. The defaults are safe; change only what you have measured.
struct database_options {
    /// On PostgreSQL, `full` overrides a `synchronous_commit = off` of the server, the database or
    /// the role, and keeps other values. The other levels mean `synchronous_commit = off` there.
    skein::durability durability = durability::full;

    /// Whether the first write creates or upgrades the tables; operations that only read never do.
    /// False if you run your own migrations (see <skein/schema.hpp> and
    /// <skein/postgres/schema_text.hpp>): a write then fails if the tables are missing or, in a
    /// file, not current. The error names the command that upgrades them.
    ///
    /// A file is upgraded in one transaction, during which nobody else can write: about a second
    /// for each index over a million jobs or groups. Reads treat its missing tables as empty.
    bool create_schema = true;

    /// Whether only to look: nothing is created or upgraded, and operations that would write fail
    /// with `errc::storage_failure`. The right to read the file, or to SELECT, is enough. A file
    /// must exist, and keeps its journal mode. `skein::run`, `stream::relay`, `scheduler::run` and
    /// `database::maintain`, which retry other failures, throw that error at once.
    ///
    /// SQLite cannot lock a file in WAL mode for a user who may not write it, unless another
    /// program has it open. Such a file is read without locks, and once another program has changed
    /// it, all operations fail with `errc::file_replaced`: open it again.
    bool read_only = false;

    /// Receives log messages; silent by default.
    log_function log = {};

    /// Receives events of this database, for metrics and tracing; see <skein/observer.hpp>. None by
    /// default, which costs nothing. On PostgreSQL, a batch is one round trip to the server, whose
    /// commits cannot be timed from here.
    std::shared_ptr<skein::observer> observer = {};

    /// The source of all times. By default, that is the machine's clock for a file, and the
    /// server's clock for PostgreSQL.
    std::shared_ptr<skein::clock> clock = {};

    /// Each engine ignores the options of the other one, so one value can serve both.
    sqlite_options sqlite = {};
    postgres_options postgres = {};
};

} // namespace skein::inline v0_3
