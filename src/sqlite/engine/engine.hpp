#pragma once

#include "runtime/engine.hpp"
#include "runtime/time.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/engine/backoff.hpp"
#include "sqlite/engine/callback_guard.hpp"
#include "sqlite/engine/checkpoint.hpp"
#include "sqlite/engine/commit.hpp"
#include "sqlite/engine/file_guard.hpp"
#include "sqlite/engine/lease_renewer.hpp"
#include "sqlite/engine/poller.hpp"
#include "sqlite/engine/reads.hpp"
#include "sqlite/engine/registry.hpp"
#include "sqlite/engine/wait_alarm.hpp"
#include "sqlite/engine/wait_queue.hpp"
#include "sqlite/engine/watch.hpp"
#include "sqlite/store/disk_space.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <skein/asio.hpp>
#include <skein/database_options.hpp>

#include <atomic>
#include <deque>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::engine {

/// The SQLite engine: one open database, with one connection for all writes and one strand. It
/// knows nothing of jobs or messages; it decides when and where operations run. Each call of `work`
/// does the following, and then schedules the next call if anything is left:
///
/// 1. checks that the files are still in place            file_guard.hpp
/// 2. runs the short reads, and collects the long ones    reads.hpp
/// 3. runs one batch of writes and claims                 commit.hpp, backoff.hpp
/// 4. checkpoints the log if it has grown enough          checkpoint.hpp
/// 5. serves the waiters that only read                   poller.hpp
/// 6. watches for other connections' commits and timers   watch.hpp, wait_alarm.hpp
class file_engine final : public runtime::engine {
public:
    ~file_engine() override = default;

    /// Opens the file, and blocks meanwhile. `strand` must run one function at a time. Throws
    /// `skein::error`.
    [[nodiscard]] static std::shared_ptr<file_engine> open(const asio::any_io_executor& strand,
                                                           const std::filesystem::path& path,
                                                           database_options options);

    [[nodiscard]] runtime::callback_mode running_callback() const noexcept override
    {
        return callback_guard::current_mode(*this);
    }

    /// Shared by all handles. Safe from any thread.
    [[nodiscard]] object_registry& registry()
    {
        require_not_forked();
        return registry_;
    }

    /// Safe from any thread.
    [[nodiscard]] lease_renewer& renewer()
    {
        require_not_forked();
        return renewer_;
    }

    [[nodiscard]] bool is_write_lock_taken() const noexcept override { return is_lock_taken_; }

    [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }

    [[nodiscard]] const database_options& options() const noexcept { return options_; }

    // For the committer, the checkpointer and operations, on the strand.

    using runtime::engine::grace;
    using runtime::engine::has_overdue_leases;
    using runtime::engine::time;

    [[nodiscard]] store::file_tables& tables() noexcept { return file_->tables; }
    [[nodiscard]] store::disk_space& space() noexcept { return file_->space; }
    [[nodiscard]] write_throttle& throttle() noexcept { return file_->commits.throttle(); }
    [[nodiscard]] checkpointer& checkpoints() noexcept { return file_->checkpoints; }

    /// Queues the operations submitted since the batch began. Returns whether the batch has more to
    /// do.
    bool take_late_arrivals();

    /// Puts the heartbeats of overdue leases in front of all pending writes, at the beginning of a
    /// batch, unless earlier ones still wait there. Returns whether any wait.
    bool queue_overdue_heartbeats();

private:
    /// Everything that exists only while the database is open. Later members refer to earlier ones.
    struct open_file {
        open_file(file_engine& owner, std::unique_ptr<SQLite::Database> opened);

        std::unique_ptr<SQLite::Database> database;
        sqlite::connection connection;
        store::file_tables tables;
        file_guard files;
        store::disk_space space;
        committer commits;
        read_queue reads;
        checkpointer checkpoints;
        watcher other_commits;
        lock_wait lock;
        failure_streak failures;
        std::deque<std::shared_ptr<write_op>> pending_writes;
        /// Of the overdue heartbeats in front of `pending_writes`, the one that runs last.
        std::weak_ptr<runtime::operation> last_heartbeat;
        wait_list waiters;
        poller polls;
        wait_alarm deadline;
        std::optional<runtime::steady_time> statistics_checked_at;
        bool has_other_commits = false; ///< the watcher has seen some since the last turn
        bool is_lost = false;           ///< the file was replaced or deleted
    };

    file_engine(asio::any_io_executor strand, std::filesystem::path path, database_options options);

    void accept(const std::shared_ptr<runtime::operation>& op) override;
    void withdraw(const std::shared_ptr<runtime::operation>& op) override;
    void work() override;
    void shut_down() override;
    void
    commit_without_strand(std::span<const std::shared_ptr<runtime::operation>> unaccepted) override;
    void release() noexcept override;

    void accept_write(std::shared_ptr<write_op> op);
    void finish_writes();
    void fail_writes(bool spares_decisions) noexcept;
    void work_or_fail();
    void run_once();
    bool write_batch();
    [[nodiscard]] bool remove_statistics_if_due() noexcept;
    void handle_outcome();
    int count_failure(const error& reason);
    void watch_for_waiters();
    [[nodiscard]] bool wants_to_write();
    void wait_for_lock();
    void emit_lock_wait(runtime::steady_time end);
    void fail_everything(const error& failure);
    void abandon_file(const error& reason);
    void arm_timers();
    [[nodiscard]] bool has_more() const;
    [[nodiscard]] bool can_use_read_threads(sqlite::connection connection) const;
    [[nodiscard]] configured_hint make_hint(sqlite::connection connection) const;

    const std::filesystem::path path_;
    const database_options options_;
    // Constructed in advance, because copying it does not allocate.
    const error out_of_memory_;
    std::unique_ptr<open_file> file_;
    object_registry registry_;
    lease_renewer renewer_;
    std::atomic<bool> is_lock_taken_ = false;
    std::shared_ptr<runtime::engine> self_; ///< set while it is closing
};

} // namespace skein::sqlite::engine
