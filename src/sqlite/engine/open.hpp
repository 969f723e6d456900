#pragma once

#include "sqlite/c_api/connection.hpp"

#include <skein/database_options.hpp>

#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

namespace SQLite {
class Database;
}

namespace skein::sqlite::engine {

/// Validates the options, and limits their durations to 100 years. Throws `errc::invalid_argument`.
[[nodiscard]] database_options checked_options(database_options options);

/// Throws `errc::invalid_argument` if the path is empty or names a server.
void require_path(std::string_view argument, const std::filesystem::path& path);

/// The file's absolute path, with symbolic links resolved now: a later change of directory or link
/// must not lead to another file. SQLite's names for databases in memory, `:memory:` and
/// `file:/<name>?vfs=memdb`, stay as they are. Throws as `require_path`.
[[nodiscard]] std::filesystem::path resolve(const std::filesystem::path& path);

/// Opens or creates the file and applies the options. Blocks, up to `busy_timeout`, while another
/// process creates, recovers or locks it. Throws `skein::error`.
[[nodiscard]] std::unique_ptr<SQLite::Database> open_database(const std::filesystem::path& path,
                                                              const database_options& options);

/// Opens another connection to a file that is open with a write-ahead log; a `reader` is read-only.
/// Closing it leaves the log alone. Throws `skein::error`, and the other exceptions of `on_open`.
[[nodiscard]] std::unique_ptr<SQLite::Database> open_secondary(const std::filesystem::path& path,
                                                               const database_options& options,
                                                               connection_role role);

/// Names a file together with one of SQLite's parameters, such as "nolock=1".
[[nodiscard]] std::string uri_of(const std::string& file, std::string_view parameter);

/// Names a file so that SQLite's locks on it do nothing. A file with a write-ahead log then needs
/// the exclusive locking mode.
[[nodiscard]] std::string uri_without_locks(const std::string& file);

/// The file's actual journal mode.
[[nodiscard]] std::string journal_of(sqlite::connection connection);

/// Whether the user has set `PRAGMA locking_mode = EXCLUSIVE`, which keeps other connections out.
[[nodiscard]] bool is_locked_exclusively(sqlite::connection connection);

/// For a database file that is written under a temporary name and then renamed, such as a backup.
/// Throws `errc::invalid_argument` if the target is the `-wal`, `-shm` or `-journal` of a database,
/// and `errc::storage_failure` if it has a log of its own, which SQLite would replay over the new
/// file.
void require_free_target(std::string_view argument, const std::filesystem::path& target);

} // namespace skein::sqlite::engine
