#include "sqlite/engine/open.hpp"

#include "platform/files.hpp"
#include "platform/paths.hpp"
#include "runtime/errors.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/store/free_pages.hpp"
#include "sqlite/store/location.hpp"
#include "text/database_names.hpp"
#include "text/percent_codes.hpp"

#include <skein/error.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Exception.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

namespace skein::sqlite::engine {

namespace {

// Longer than any real wait, and still representable in nanoseconds.
constexpr duration max_option_duration = std::chrono::hours{24 * 365 * 100};

// Only one thread at a time uses a connection, so SQLite's mutex would be pure cost. The cache must
// then be private too, even if the program has enabled shared caches.
constexpr int private_flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE;

constexpr int page_cache_kb = 16 * 1024;

// The limits of `sqlite_options::log_size`.
constexpr std::uint64_t min_log_size = std::uint64_t{64} * 1024;
constexpr std::uint64_t max_log_size = std::uint64_t{64} * 1024 * 1024 * 1024;

std::string query_text(sqlite::connection connection, const std::string& sql)
{
    sqlite::statement statement(connection, sql);
    sqlite::execution row = statement.start();
    return row.step() ? std::string(row.text(0)) : std::string();
}

std::string_view pragma_value(journal_mode journal)
{
    switch (journal) {
    case journal_mode::wal:
        return "wal";
    case journal_mode::truncate:
        return "truncate";
    case journal_mode::persist:
        return "persist";
    case journal_mode::remove:
        return "delete";
    case journal_mode::unchanged:
        return "";
    }
    throw error(errc::invalid_argument, "journal: not a value of journal_mode");
}

std::string_view pragma_value(durability level)
{
    switch (level) {
    case durability::full:
        return "EXTRA"; // FULL would not sync the removal of a journal, which is its commit
    case durability::normal:
        return "NORMAL";
    case durability::off:
        return "OFF";
    }
    throw error(errc::invalid_argument, "durability: not a value of durability");
}

/// Whether this is SQLite's name for an in-memory database shared by this process's connections.
bool is_shared_memory(const std::string& path)
{
    return path.starts_with("file:/") && path.ends_with("?vfs=memdb");
}

bool may_succeed_later(const sqlite::api_error& failure)
{
    // SQLITE_PROTOCOL: too many connections open the write-ahead log at once.
    return failure.is_busy() || failure.primary_code() == SQLITE_PROTOCOL;
}

/// SQLite's own busy handler does not cover a change of the journal mode.
template <class Step>
void retry_while_busy(duration timeout, Step step)
{
    const auto deadline =
        std::chrono::steady_clock::now() + std::chrono::ceil<std::chrono::nanoseconds>(timeout);
    while (true) {
        try {
            step();
            return;
        } catch (const sqlite::api_error& failure) {
            if (!may_succeed_later(failure) || std::chrono::steady_clock::now() >= deadline) {
                throw;
            }
        }
        std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
}

/// Changing the journal mode needs exclusive access. If SQLite refuses, it reports no error but
/// returns the mode that remains.
void set_journal(sqlite::connection connection, const database_options& options)
{
    const std::string requested(pragma_value(options.sqlite.journal));
    if (requested.empty() || options.read_only || journal_of(connection) == requested) {
        return;
    }
    const std::string actual = query_text(connection, "PRAGMA journal_mode = " + requested);
    if (actual != requested && actual != "memory" && options.log) {
        options.log(log_level::warning,
                    sqlite3_db_filename(connection.handle(), "main") +
                        (": journal mode " + requested + " was refused, so the mode is still ") +
                        actual);
    }
}

void set_up(sqlite::connection connection, const database_options& options)
{
    connection.execute("PRAGMA synchronous = " + std::string(pragma_value(options.durability)));
    if (!options.read_only) {
        store::make_shrinkable_if_new(connection);
    }
    set_journal(connection, options);
    // Savepoints keep copies of changed pages. Writing them to a file would be wasted.
    connection.execute("PRAGMA temp_store = MEMORY");
    // A batch changes many pages. Those that do not fit are spilled to the log and read again.
    connection.execute("PRAGMA cache_size = -" + std::to_string(page_cache_kb));
    // Checkpoints run between batches, never inside a commit.
    connection.execute("PRAGMA wal_autocheckpoint = 0");
    // The first read recovers from a crash.
    query_text(connection, "SELECT count(*) FROM sqlite_schema");
    if (options.observer) {
        event_log::prepare(connection);
    }
    if (options.read_only) {
        connection.execute("PRAGMA query_only = ON");
    }
}

void call_on_open(SQLite::Database& database, const database_options& options, connection_role role)
{
    if (!options.sqlite.on_open) {
        return;
    }
    // The callback's statements may have to wait for another process, but never on the strand.
    if (role != connection_role::checkpoint) {
        database.setBusyTimeout(
            static_cast<int>(std::min(options.sqlite.busy_timeout.count() * 1000, 2e9)));
    }
    options.sqlite.on_open(database, role);
    database.setBusyTimeout(0);
}

bool file_exists(const std::string& name)
{
    std::error_code ignored;
    return std::filesystem::exists(platform::from_utf8(name), ignored);
}

sqlite3_file* main_file_of(sqlite::connection connection)
{
    sqlite3_file* file = nullptr;
    sqlite3_file_control(connection.handle(), "main", SQLITE_FCNTL_FILE_POINTER,
                         static_cast<void*>(&file));
    return file;
}

/// Reads the header through SQLite: closing a descriptor of our own would drop the locks that other
/// connections of this process have on the file.
bool is_in_wal_mode(sqlite::connection connection)
{
    constexpr int read_version_at = 19; // see "The Database Header" in SQLite's file format
    sqlite3_file* const file = main_file_of(connection);
    char version = 0;
    return file != nullptr && file->pMethods != nullptr &&
           file->pMethods->xRead(file, &version, 1, read_version_at) == SQLITE_OK && version == 2;
}

std::unique_ptr<SQLite::Database> open_read_write(const std::string& file,
                                                  const sqlite_options& options)
{
    if (file != ":memory:" && !is_shared_memory(file)) {
        const std::string refusal = store::refusal_of_location(file);
        if (!refusal.empty() && !options.allow_unsafe_location) {
            throw error(errc::storage_failure,
                        file + ": " + refusal + ", or sqlite_options::allow_unsafe_location");
        }
        platform::create_private_file(file);
    }
    const int flags = SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE | private_flags;
    auto database = std::make_unique<SQLite::Database>(
        file, is_shared_memory(file) ? flags | SQLite::OPEN_URI : flags);
    if (sqlite3_db_readonly(database->getHandle(), "main") == 1) {
        throw error(errc::storage_failure, file + ": the file is not writable", SQLITE_READONLY);
    }
    return database;
}

/// Whether this process can create a log and its index that the file's owner can write.
bool may_create_log(sqlite::connection connection, const std::string& file)
{
    const std::string folder = platform::to_utf8(platform::from_utf8(file).parent_path());
    int is_writable = 0;
    sqlite3_vfs* const files = sqlite3_vfs_find(nullptr);
    files->xAccess(files, folder.c_str(), SQLITE_ACCESS_READWRITE, &is_writable);
    return is_writable != 0 && sqlite3_db_readonly(connection.handle(), "main") == 0 &&
           platform::can_create_files_for_owner_of(file);
}

/// Takes the lock of a first read, which keeps the last other connection from removing the log.
void lock_for_reading(sqlite::connection connection)
{
    sqlite3_file* const file = main_file_of(connection);
    if (file->pMethods->xLock(file, SQLITE_LOCK_SHARED) == SQLITE_BUSY) {
        throw sqlite::api_error(SQLITE_BUSY, sqlite3_errstr(SQLITE_BUSY));
    }
}

/// An immutable database ignores its log. So one that has a log is opened in exclusive locking
/// mode, in which SQLite keeps the index on the heap, with locks that do nothing.
std::unique_ptr<SQLite::Database> open_unlocked(const std::string& file)
{
    const int flags = SQLite::OPEN_READONLY | SQLite::OPEN_URI | private_flags;
    if (!file_exists(file + "-wal")) {
        return std::make_unique<SQLite::Database>(uri_of(file, "immutable=1"), flags);
    }
    auto database = std::make_unique<SQLite::Database>(uri_without_locks(file), flags);
    const sqlite::connection connection(database->getHandle());
    connection.skip_checkpoint_on_close();
    connection.execute("PRAGMA main.locking_mode = EXCLUSIVE");
    return database;
}

/// To read a file in WAL mode, SQLite creates the log and its index if they are missing. Those of
/// another user could keep the owner from writing, so such a user then reads without locks.
std::unique_ptr<SQLite::Database> open_read_only(const std::string& file, duration busy_timeout)
{
    const int flags = SQLite::OPEN_READWRITE | private_flags; // SQLite falls back to read-only
    auto database = std::make_unique<SQLite::Database>(
        file, is_shared_memory(file) ? flags | SQLite::OPEN_URI : flags);
    const sqlite::connection connection(database->getHandle());
    const bool uses_log = is_in_wal_mode(connection) || file_exists(file + "-wal");
    if (uses_log && !may_create_log(connection, file)) {
        retry_while_busy(busy_timeout, [&] { lock_for_reading(connection); });
        if (!file_exists(file + "-wal") || !file_exists(file + "-shm")) {
            return open_unlocked(file);
        }
    }
    if (file_exists(file + "-wal")) {
        connection.skip_checkpoint_on_close(); // a checkpoint would change the file
    }
    return database;
}

void require_free_name(const std::string& argument, const std::string& name,
                       const std::string& suffix)
{
    const std::string owner = name.substr(0, name.size() - suffix.size());
    if (name.ends_with(suffix) && file_exists(owner)) {
        throw error(errc::invalid_argument, argument + ": " + name + " belongs to the database " +
                                                owner + "; choose another name");
    }
    if (suffix != "-shm" && file_exists(name + suffix)) {
        throw error(errc::storage_failure,
                    name + ": a program uses this database, or was killed while using it: " + name +
                        suffix + " exists. End that program, and remove both files");
    }
}

std::string why_no_path(const std::filesystem::path& path)
{
    try {
        const std::string name = platform::to_utf8(path);
        return is_shared_memory(name) ? std::string() : text::why_no_path(name);
    } catch (const std::system_error&) {
        return "not valid Unicode; SQLite needs a name that UTF-8 can express";
    }
}

} // namespace

std::string uri_of(const std::string& file, std::string_view parameter)
{
    return "file:" + text::percent_encoded(file) + '?' + std::string(parameter);
}

std::string uri_without_locks(const std::string& file)
{
    return uri_of(file, "vfs=unix-none");
}

database_options checked_options(database_options options)
{
    if (!(options.sqlite.watch_interval > duration::zero())) {
        throw error(errc::invalid_argument,
                    "watch_interval: zero or negative; expected a positive duration");
    }
    if (!(options.sqlite.busy_timeout >= duration::zero())) {
        throw error(errc::invalid_argument, "busy_timeout: negative; expected zero or more");
    }
    if (options.sqlite.watch != watch::automatic && options.sqlite.watch != watch::timer &&
        options.sqlite.watch != watch::hybrid) {
        throw error(errc::invalid_argument, "watch: not a value of watch");
    }
    if (const std::uint64_t size = options.sqlite.log_size.value_or(min_log_size);
        size < min_log_size || size > max_log_size) {
        throw error(errc::invalid_argument,
                    "log_size: " + std::to_string(size) + " bytes; 64 KiB to 64 GiB are accepted");
    }
    options.sqlite.watch_interval = std::min(options.sqlite.watch_interval, max_option_duration);
    options.sqlite.busy_timeout = std::min(options.sqlite.busy_timeout, max_option_duration);
    return options;
}

std::string journal_of(sqlite::connection connection)
{
    return query_text(connection, "PRAGMA journal_mode");
}

bool is_locked_exclusively(sqlite::connection connection)
{
    return query_text(connection, "PRAGMA main.locking_mode") == "exclusive";
}

void require_path(std::string_view argument, const std::filesystem::path& path)
{
    const std::string reason = path.empty() ? "empty; expected a file path" : why_no_path(path);
    if (!reason.empty()) {
        throw error(errc::invalid_argument, std::string(argument) + ": " + reason);
    }
}

std::filesystem::path resolve(const std::filesystem::path& path)
{
    require_path("path", path);
    const bool is_memory = path == ":memory:" || is_shared_memory(platform::to_utf8(path));
    if (is_memory) {
        return path;
    }
    const std::string name = sqlite::full_name(platform::to_utf8(path));
    return name.empty() ? std::filesystem::absolute(path) : platform::from_utf8(name);
}

std::unique_ptr<SQLite::Database> open_secondary(const std::filesystem::path& path,
                                                 const database_options& options,
                                                 connection_role role)
{
    const std::string file = platform::to_utf8(path);
    const bool is_reader = role == connection_role::reader;
    try {
        const int flags = is_reader ? SQLite::OPEN_READONLY : SQLite::OPEN_READWRITE;
        auto database = std::make_unique<SQLite::Database>(file, flags | private_flags);
        const sqlite::connection connection(database->getHandle());
        sqlite3_extended_result_codes(connection.handle(), 1);
        connection.skip_checkpoint_on_close();
        call_on_open(*database, options, role);
        connection.execute("PRAGMA temp_store = MEMORY");
        return database;
    } catch (const sqlite::api_error& failure) {
        throw to_error(failure, file);
    } catch (const SQLite::Exception& failure) {
        throw to_error(
            failure, file + ": opening the connection for " +
                         (is_reader ? "long reads, which is read-only," : "checkpoints") +
                         (options.sqlite.on_open ? " or calling on_open for it" : "") + " failed");
    }
}

std::unique_ptr<SQLite::Database> open_database(const std::filesystem::path& path,
                                                const database_options& options)
{
    const std::string file = platform::to_utf8(path);
    try {
        auto database = options.read_only ? open_read_only(file, options.sqlite.busy_timeout)
                                          : open_read_write(file, options.sqlite);
        const sqlite::connection connection(database->getHandle());
        sqlite3_extended_result_codes(connection.handle(), 1);
        // This comes first, so that `on_open` can choose otherwise.
        connection.execute("PRAGMA secure_delete = ON");
        call_on_open(*database, options, connection_role::main);
        retry_while_busy(options.sqlite.busy_timeout, [&] { set_up(connection, options); });
        return database;
    } catch (const sqlite::api_error& failure) {
        if (may_succeed_later(failure)) {
            throw busy_error(file);
        }
        throw to_error(failure, file);
    } catch (const SQLite::Exception& failure) {
        throw to_error(failure, file);
    }
}

void require_free_target(std::string_view argument, const std::filesystem::path& target)
{
    std::error_code ignored;
    for (const std::filesystem::path& name :
         {target, std::filesystem::weakly_canonical(target, ignored)}) {
        for (const char* const suffix : {"-wal", "-shm", "-journal"}) {
            require_free_name(std::string(argument), platform::to_utf8(name), suffix);
        }
    }
}

} // namespace skein::sqlite::engine
