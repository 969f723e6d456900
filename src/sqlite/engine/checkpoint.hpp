#pragma once

#include "runtime/time.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/engine/checkpoint_guard.hpp"
#include "sqlite/store/disk_space.hpp"

#include <cstdint>
#include <string>

namespace skein::sqlite::engine {

class file_engine;

/// Checkpoints the write-ahead log between batches. SQLite's automatic checkpoints would delay a
/// commit instead.
///
/// The log restarts once all of it has been copied to the database and no reader uses it. Busy
/// writers can prevent that by appending during a checkpoint. The next checkpoint then holds the
/// write lock while it copies one log. It never waits for the lock or for readers.
class checkpointer {
public:
    /// If the log grows anyway, the engine logs the reason: once when it is large, then each time
    /// it doubles. `space` decides at which size a checkpoint is due.
    checkpointer(file_engine& owner, sqlite::connection connection, store::disk_space& space);
    checkpointer(const checkpointer&) = delete;
    checkpointer& operator=(const checkpointer&) = delete;
    ~checkpointer();

    /// Runs a checkpoint if the log has grown enough. Call it after each batch.
    void run_if_due();

    /// Checkpoints a log that other connections have grown, because they may have switched their
    /// own checkpoints off. Call it outside a batch, after their commits.
    void run_for_other_writers();

    /// On a small disk, copies new pages into the file while it has room for them. Otherwise the
    /// log could not start again once the disk is full. Also call it before a batch, for the pages
    /// of other connections.
    void copy_growth();

    /// Runs a checkpoint at once, so that the next write can use the log from its beginning. Call
    /// it after a write has failed for lack of space.
    void make_room();

    /// Makes the next `run_if_due` give the log and the unused end of the file back to the file
    /// system, if that is worth a checkpoint. Call it inside a batch. It is tried only once, and
    /// other connections that read or write at that moment can prevent it.
    void shorten_files_after_batch();

    [[nodiscard]] int pages_between_checkpoints() const noexcept;

    /// Whether a reader kept the last checkpoint from copying much of the log, which then grows
    /// with every write.
    [[nodiscard]] bool is_held_back() const noexcept;

private:
    static int on_commit(void* self, sqlite3* handle, const char* schema, int pages);
    void on_log_restart() noexcept;
    [[nodiscard]] bool should_restart_early() const noexcept;
    void copy_log();
    void shorten_files();
    void truncate_log();
    [[nodiscard]] checkpoint_guard::outcome run(checkpoint_guard::mode how);
    void limit_log_file();
    void emit_finished(int in_log, int copied, runtime::steady_time begin);
    [[nodiscard]] bool needs_write_lock() const noexcept;
    void back_off(const std::string& reason);

    file_engine& owner_;
    sqlite::connection connection_;
    store::disk_space& space_;
    checkpoint_guard guard_;
    const std::int64_t page_size_;     ///< in bytes
    std::uint64_t log_file_limit_ = 0; ///< what SQLite was last told, in bytes
    bool has_committed_ = false;       ///< since the last call of `run_if_due`
    bool should_shorten_ = false;      ///< in the next call of `run_if_due`
    bool has_guard_failed_ = false;    ///< in the last checkpoint
    int logs_with_lock_ = 0;           ///< how many more logs are checkpointed under the write lock
    std::uint64_t uncut_file_size_ = 0; ///< of the log, after the last checkpoint for other writers
    int most_pages_ = 0;                ///< that any log has had
    std::int64_t commits_ = 0;          ///< since the log last restarted, or was meant to

    // The log since it last restarted, in pages.
    int pages_ = 0;          ///< after our last commit
    int retry_at_ = 0;       ///< length before which no checkpoint is tried again
    int copied_ = 0;         ///< by the checkpoints so far
    int held_back_ = 0;      ///< left by the last checkpoint, because of readers
    int blocked_count_ = 0;  ///< checkpoints in a row that readers cut short
    bool has_tried_ = false; ///< a checkpoint has run on this log
    // NOLINTNEXTLINE(modernize-use-default-member-init): its first value is private to the source
    std::int64_t next_warning_; ///< in bytes
};

} // namespace skein::sqlite::engine
