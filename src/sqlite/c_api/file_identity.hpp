#pragma once

#include "platform/files.hpp"
#include "sqlite/c_api/connection.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite {

/// Records which file a path refers to, to detect later that it was replaced.
///
/// A check costs a stat, and leaves the locks alone that SQLite holds on the file. Paths are UTF-8.
class file_identity {
public:
    /// If no file exists at `path`, `is_replaced` always returns false.
    explicit file_identity(std::string path);

    [[nodiscard]] const std::string& path() const noexcept { return path_; }

    /// Whether the file existed at construction.
    [[nodiscard]] bool is_known() const noexcept { return id_.has_value(); }

    /// Whether the path now leads to another file or to none. False if that cannot be determined,
    /// for example for lack of rights.
    [[nodiscard]] bool is_replaced() const noexcept;

private:
    std::string path_;
    std::optional<platform::file_id> id_;
};

/// The absolute path under which SQLite opens a file, which need not exist, with symbolic links
/// followed as by the kernel. Empty if there is none; opening the file then reports why.
[[nodiscard]] std::string full_name(const std::string& path);

/// SQLite's path of the database file, with symbolic links followed; empty if there is no file.
[[nodiscard]] std::string database_file(connection owner);

/// The name of the file system layer (VFS) under the database, such as `unix`.
[[nodiscard]] std::string_view vfs_name(connection owner) noexcept;

/// SQLite's path of the write-ahead log, which need not exist.
[[nodiscard]] std::string write_ahead_log_file(connection owner);

/// The write-ahead log and its index (`-shm`). Once the connection has read the file, nobody else
/// deletes them while it is open. Without a log, `is_known` is false.
[[nodiscard]] std::vector<file_identity> log_files(connection owner);

/// The shared memory with the index of a connection's log.
struct log_index {
    sqlite3_file* file = nullptr;
    volatile void* memory = nullptr; ///< null if there is no such index
};

/// Call this after the connection's first read.
[[nodiscard]] log_index find_log_index(connection owner);

/// Whether the index of this connection's log was deleted. All connections of a process share the
/// index, so a new connection would use the deleted one and miss the commits of other processes.
/// Call this after the connection's first read. Always false except on Linux.
[[nodiscard]] bool has_deleted_index(connection owner);

/// Whether the database's path no longer leads to the file that SQLite has open.
[[nodiscard]] bool has_moved(connection owner) noexcept;

/// Whether the database was opened as immutable, or with a VFS that takes no locks.
[[nodiscard]] bool is_unlocked(connection owner) noexcept;

} // namespace skein::sqlite
