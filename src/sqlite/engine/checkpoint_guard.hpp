#pragma once

#include "sqlite/c_api/connection.hpp"

#include <functional>
#include <memory>

namespace SQLite {
class Database;
}

namespace skein::sqlite::engine {

/// Runs checkpoints that are safe from SQLite's "WAL-reset" bug; see `has_wal_reset_bug`.
///
/// A checkpoint first reads the length of the log, and then copies it. If another connection
/// restarts the log in between, the checkpoint marks that connection's commits as copied, and they
/// are lost. No mode of checkpoint prevents that: all go on without the write lock if it is taken.
///
/// So a second connection holds a transaction open meanwhile. If it reads from the log, nobody can
/// restart the log. If the whole log had been copied, it reads only the file, and then the
/// checkpoint may not write to the file. Either way, nothing is marked that was not copied.
class checkpoint_guard {
public:
    enum class mode {
        beside_writers,       ///< other connections go on writing
        with_write_lock,      ///< keeps them from writing, unless one of them has the lock already
        only_with_write_lock, ///< does not begin if another connection has the lock
        truncating,           ///< also empties the log's file, if all of it had been copied before
    };

    struct outcome {
        int code = 0;   ///< SQLite's result; SQLITE_BUSY if the checkpoint could not begin
        int in_log = 0; ///< in pages
        int copied = 0; ///< by all checkpoints since the log restarted
        bool had_write_lock = false;
    };

    /// `open` opens the second connection, which must be able to write. It is called for the first
    /// checkpoint, and again after it has failed.
    checkpoint_guard(sqlite::connection connection,
                     std::function<std::unique_ptr<SQLite::Database>()> open);
    checkpoint_guard(const checkpoint_guard&) = delete;
    checkpoint_guard& operator=(const checkpoint_guard&) = delete;
    ~checkpoint_guard();

    /// Never waits for a lock or for readers. Throws what `open` throws, and `sqlite::api_error` if
    /// the second connection fails.
    outcome checkpoint(mode how);

private:
    class second_connection;

    [[nodiscard]] outcome run(mode how) const noexcept;

    sqlite::connection connection_;
    std::function<std::unique_ptr<SQLite::Database>()> open_;
    std::unique_ptr<second_connection> second_;
};

} // namespace skein::sqlite::engine
