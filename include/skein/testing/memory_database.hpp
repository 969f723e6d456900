#pragma once

#include <skein/export.hpp>

#include <filesystem>

struct sqlite3;

namespace skein::testing::inline v1_0 {

/// A database in memory, for tests: it needs no directory and leaves no file behind.
///
///     const skein::testing::memory_database memory;
///     skein::database db{executor, memory.path(), {.clock = time}};
///     …
///     SQLite::Database own(memory.path().string(), SQLite::OPEN_READWRITE | SQLite::OPEN_URI);
///
/// Everything in this process that opens its path shares the same tables: several databases, as if
/// they were several programs, and the test's own connections, to check what was written or to
/// write with an `outbox`. The data lives until this object and all of those connections are gone,
/// so closing a database and opening another simulates a restart. Two objects are two databases.
///
/// All features work. Without a write-ahead log, a reader keeps writers waiting: finish the test's
/// own statements before a database needs to write. (`skein::database{executor, ":memory:"}` is
/// also in memory, but private.)
///
/// Threads: safe from any thread.
class SKEIN_EXPORT memory_database {
public:
    memory_database();
    memory_database(const memory_database&) = delete;
    memory_database& operator=(const memory_database&) = delete;
    ~memory_database();

    /// Returns the path to open: an SQLite URI, `file:/…?vfs=memdb`.
    [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }

private:
    std::filesystem::path path_;
    sqlite3* kept_ = nullptr; ///< the data lives as long as its last connection
};

} // namespace skein::testing::inline v1_0
