#pragma once

#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>

namespace skein::worker {

/// The tasks that a run has leased ahead of its slots, in claim order; see
/// `worker_options::prefetch`.
///
/// A task that has waited for long is given back, since another worker may be idle. The buffer then
/// shrinks to the number of tasks that have started meanwhile. It doubles again whenever the
/// handlers have emptied it.
class prefetch_buffer {
public:
    /// Limits the payloads of one claim. The buffer is not refilled while it holds that much.
    static constexpr std::size_t max_bytes = std::size_t{16} * 1024 * 1024;

    explicit prefetch_buffer(run_context& run) : run_(run), limit_(run.settings.prefetch) {}

    [[nodiscard]] bool is_enabled() const noexcept { return limit_ != 0; }
    [[nodiscard]] bool is_empty() const noexcept { return entries_.empty(); }

    /// Returns how many tasks to prefetch: none until half of the buffer is free, so that many
    /// share a commit.
    [[nodiscard]] std::size_t refill_size() const noexcept;

    void add(std::shared_ptr<task> claimed);

    /// Removes the first task. Returns null if there is none.
    [[nodiscard]] std::shared_ptr<task> take_next();

    /// Removes the task with this lease. Returns null if it is not here.
    [[nodiscard]] std::shared_ptr<task> take(const backend::lease& lease);

    void on_handler_ended() noexcept { is_stalled_ = false; }

private:
    static constexpr std::chrono::seconds max_wait{1};

    struct entry {
        std::shared_ptr<task> claimed;
        runtime::steady_time added_at;
        std::size_t started_before = 0; ///< `started_` at that time
    };

    [[nodiscard]] std::shared_ptr<task> remove(const std::deque<entry>::iterator& position);
    void give_back_overdue();

    run_context& run_;
    std::deque<entry> entries_;
    std::size_t limit_;
    std::size_t bytes_ = 0;               ///< of the payloads
    std::size_t started_ = 0;             ///< how many tasks have left for a slot
    bool is_stalled_ = false;             ///< tasks were given back, and no handler has ended since
    std::unique_ptr<skein::alarm> alarm_; ///< null while the buffer is empty
};

} // namespace skein::worker
