#pragma once

#include "sqlite/c_api/statement.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/engine/callback_guard.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/engine/wait_queue.hpp"
#include "sqlite/engine/write_throttle.hpp"
#include "sqlite/store/disk_space.hpp"

#include <skein/clock.hpp>
#include <skein/error.hpp>

#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::sqlite::engine {

/// Group commit: runs the pending writes in one transaction, a batch, and completes them after its
/// commit. A commit costs an fsync, while the statements in it are cheap.
///
///                BEGIN         ┌───────────┐   no more work, or full   ┌────────────┐
///    idle ───────────────────▶ │  running  │ ────────────────────────▶ │ committing │
///     ▲                        └─┬───────┬─┘                           └─┬────────┬─┘
///     │             a step fails │   ▲   │ SQLite ends the transaction   │ error  │ ok
///     │                          ▼   │   │                               ▼        │
///     │  the lock is lost:     ┌─────┴─┐ │                        ┌─────────┐     │
///     ├─ requeue the writes ── │ undo  │ └──────────────────────▶ │ aborted │     │
///     │                        └───────┘                          └────┬────┘     │
///     ├─ roll back, and fail every operation ──────────────────────────┘          │
///     └─ emit the events, and resume the callers ─────────────────────────────────┘
///
/// While it is running, a batch repeats three things until nothing is left or it is full: it runs
/// the writes, serves the wait queues that they have notified, and accepts the operations that have
/// arrived meanwhile. A job can therefore be enqueued and claimed in one commit.
///
/// Each operation fails alone. A savepoint for every write would cost more than the write, so a
/// step (a run of writes, one callback, or the front of a wait queue) shares one. If a step fails,
/// it is undone and its operations are repeated one by one. The first step needs no savepoint: it
/// is undone by restarting the transaction, at which point another process may take the lock.
///
/// A batch that does not fit on the disk is repeated in smaller parts; see `write_throttle`.
class committer {
public:
    committer(file_engine& owner, SQLite::Database& database, store::disk_space& space);

    /// Runs one batch. Returns false, with nothing written, if another process holds the lock.
    /// Throws if the transaction cannot begin or memory runs out; every operation that the batch
    /// had taken has then failed.
    bool run(std::deque<std::shared_ptr<write_op>>& writes, wait_list& waiters);

    struct outcome {
        std::optional<error> failure; ///< empty if the batch was committed
        bool is_reported = false;     ///< whether an operation has received the failure
    };
    [[nodiscard]] const outcome& last() const noexcept { return last_; }

    [[nodiscard]] write_throttle& throttle() noexcept { return throttle_; }
    [[nodiscard]] callback_guard& guard() noexcept { return guard_; }

private:
    struct member {
        std::shared_ptr<file_operation> op;
        std::exception_ptr failure;

        [[nodiscard]] bool has_failed() const noexcept { return failure != nullptr; }
    };

    bool begin();
    batch make_batch(wait_list& waiters);
    void run_urgent_work(std::deque<std::shared_ptr<write_op>>& writes, wait_list& waiters,
                         batch& batch);
    void abandon(const std::exception_ptr& failure) noexcept;
    void renew_lapsed_leases(batch& batch);
    void run_writes(std::deque<std::shared_ptr<write_op>>& writes, batch& batch);
    void run_groups(std::deque<std::shared_ptr<write_op>>& writes, batch& batch);
    void take_group(std::deque<std::shared_ptr<write_op>>& writes);
    void handle_failure(std::size_t first, const std::exception_ptr& failure,
                        std::deque<std::shared_ptr<write_op>>& writes, batch& batch);
    void run_one_by_one(std::size_t first, batch& batch);
    void run_write(write_op& op, batch& batch);
    void serve_queues(wait_list& waiters, batch& batch);
    void serve_queue(wait_queue& queue, wait_list& waiters, batch& batch);
    serve_result serve(const std::vector<waiter*>& waiters, batch& batch);
    std::vector<waiter*> front_waiters(wait_queue& queue, std::size_t limit, wait_list& waiters);
    template <class Work>
    std::exception_ptr run_undoable(batch& batch, bool is_callback, Work work);
    void check_step(batch& batch);
    void undo(bool has_savepoint, const std::exception_ptr& failure);
    void requeue(std::deque<std::shared_ptr<write_op>>& writes);
    void commit_and_complete(batch& batch, std::deque<std::shared_ptr<write_op>>& writes,
                             wait_list& waiters);
    void repeat_later(std::deque<std::shared_ptr<write_op>>& writes, wait_list& waiters);
    void commit();
    void complete_members(batch& batch) noexcept;
    void emit_batch_finished() noexcept;
    void reset() noexcept;
    [[nodiscard]] bool can_continue() const;
    [[nodiscard]] bool has_room() const;
    [[nodiscard]] bool is_full() const noexcept;

    file_engine& owner_;
    SQLite::Database& database_;
    sqlite::connection connection_;
    const clock& time_;
    std::string file_;
    runtime::event_sink& sink_;
    store::disk_space& space_;
    write_throttle throttle_;
    callback_guard guard_;
    event_log events_;
    sqlite::statement begin_;
    sqlite::statement commit_;
    sqlite::rollback rollback_;
    sqlite::savepoint savepoint_;   ///< around a step
    bool waiters_go_first_ = false; ///< the last batch was full before it served them
    outcome last_;

    // The state of the running batch.
    std::vector<member> members_;
    std::vector<write_op*> group_;                  ///< the argument of `run_together`
    std::vector<std::shared_ptr<waiter>> unserved_; ///< found nothing, and do not wait
    std::size_t unreported_failures_ = 0;           ///< individual failures, for the next event
    std::optional<error> batch_error_;              ///< why the whole batch failed
    bool has_worked_ = false;                       ///< later steps need a savepoint
    bool has_lost_lock_ = false;                    ///< to another process, during a restart
    runtime::steady_time started_;
    runtime::steady_time commit_begun_; ///< measured only if there is an observer
    runtime::steady_time committed_;
};

} // namespace skein::sqlite::engine
