#pragma once

#include "sqlite/connection.hpp"
#include "sqlite/statement.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace skein::engine {

/// A COMMIT that writes to the write-ahead log in large pieces.
///
/// SQLite writes each page with two system calls, for its header and its content. While the
/// statement runs, this class takes the writes, and joins those that follow each other. The file
/// gets the same bytes in the same order. It has them all before SQLite syncs, and before another
/// connection can learn of the commit.
///
/// With a rollback journal, or a file system layer other than SQLite's `unix`, it is a plain
/// COMMIT. Layers for encryption or checksums expect the writes as SQLite makes them.
class gathered_commit {
public:
    /// The connection must keep its journal mode, and must not share its cache.
    explicit gathered_commit(sqlite::connection connection);

    /// If it throws, roll back: pages of the transaction may be missing from the log.
    void run();

private:
    /// SQLite calls these instead of the log's own functions.
    struct detour {
        sqlite3_io_methods functions; ///< first: the file points here
        gathered_commit* owner;
    };

    /// What SQLite writes next. A frame is a header and a page; that of a commit is marked.
    /// The rest, after that frame or after anything unexpected, is not held.
    enum class part { header, page, last_page, rest };

    [[nodiscard]] static gathered_commit& owner_of(const sqlite3_file* log) noexcept;
    int write(std::span<const char> bytes, std::int64_t offset) noexcept;
    int read(std::span<char> bytes, std::int64_t offset) noexcept;
    [[nodiscard]] bool takes(std::span<const char> bytes) noexcept;
    int flush() noexcept;
    [[nodiscard]] std::int64_t end() const noexcept { return begin_ + std::ssize(held_); }

    sqlite::connection connection_;
    sqlite::statement commit_;
    const bool can_gather_;
    detour detour_{};

    // The running commit.
    sqlite3_file* log_ = nullptr;
    const sqlite3_io_methods* real_ = nullptr;
    part next_ = part::header;
    std::vector<char> held_;
    std::int64_t begin_ = 0;  ///< where `held_` belongs in the log
    int failure_ = SQLITE_OK; ///< why held bytes were lost
};

} // namespace skein::engine
