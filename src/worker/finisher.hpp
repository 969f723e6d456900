#pragma once

#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::worker {

/// Records the outcomes of a run's tasks. Tasks that end during one commit are written together in
/// the next.
///
/// If another transaction has locked the row of one of them, each is written separately, so that
/// only that one waits.
///
/// After a failed write, each task is retried separately, with backoff: for as long as the
/// database is locked or out of reach, and otherwise, or during a stop, until its lease has run
/// out. If the database refuses an outcome that has a result, the outcome is retried without it,
/// because the work itself is done.
///
/// At the hard deadline of a stop, the run no longer waits for locks. An outcome that another
/// process blocks is then submitted as an operation that the run does not await.
class finisher {
public:
    explicit finisher(run_context& run) : run_(run) {}

    /// Queues an outcome for the next `flush`.
    void add(ended_task&& ended) { unwritten_.push_back(std::move(ended)); }
    void flush();

    /// Called at the hard deadline. From now on, each outcome is retried at most once, and no write
    /// waits for a lock.
    void stop_waiting();
    /// Called once the run has returned, since nobody waits for the outcomes of hung handlers.
    void resume_waiting() noexcept { is_last_try_ = false; }

    /// The number of tasks whose outcome failed to be written. Each of them occupies a slot.
    [[nodiscard]] std::size_t stuck() const noexcept { return stuck_.size() + retried_; }
    /// The number of outcomes that wait for the write in flight.
    [[nodiscard]] std::size_t unwritten() const noexcept { return unwritten_.size(); }
    /// The number of all outcomes that are not committed yet.
    [[nodiscard]] std::size_t uncommitted() const noexcept;
    [[nodiscard]] bool is_idle() const noexcept;
    /// Whether outcomes are being written for the first time.
    [[nodiscard]] bool is_writing() const noexcept { return is_writing_; }
    /// Returns whether a first write has completed since the last call.
    [[nodiscard]] bool take_has_written() noexcept { return std::exchange(has_written_, false); }

private:
    /// Tasks that are written together.
    struct write_batch {
        std::vector<ended_task> tasks;
        finish_request request;
    };

    void submit(std::vector<ended_task> tasks, bool is_retry);
    void on_written(write_batch& batch, bool is_retry, const std::exception_ptr& failure);
    void on_write_failed(std::vector<ended_task> tasks, const std::exception_ptr& failure);
    void retry_all(std::vector<ended_task> tasks);
    void retry_alone(ended_task ended);
    void submit_detached(ended_task ended);
    void give_up(const ended_task& ended);
    void log_failures();
    void retry();
    void set_pause();

    run_context& run_;
    std::vector<ended_task> unwritten_;
    std::vector<std::shared_ptr<write_batch>> submitted_;
    std::vector<ended_task> stuck_; ///< failed, and waiting for a retry
    std::size_t retried_ = 0;       ///< failed, and being retried
    bool is_writing_ = false;       ///< a first write is in flight
    bool has_written_ = false;
    bool is_last_try_ = false;
    std::int64_t failures_ = 0; ///< consecutive failures

    /// Failures not yet logged.
    struct {
        std::size_t tasks = 0;
        std::size_t given_up = 0;
        std::string reason; ///< of the last failure
    } unlogged_;
    std::unique_ptr<skein::alarm> pause_;
};

} // namespace skein::worker
