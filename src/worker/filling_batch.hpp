#pragma once

#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace skein::worker {

/// The tasks that a run has leased for its next batch, in claim order; see `skein::batched`. It
/// stays empty in a run without batches.
///
/// A task that shares a batch may lose an attempt through no fault of its own, just like one that
/// is prefetched. So the same tasks qualify, and the same claim finds them. A claim that may return
/// any other task asks for only one.
class filling_batch {
public:
    explicit filling_batch(run_context& run) : run_(run) {}

    [[nodiscard]] bool is_empty() const noexcept { return tasks_.empty(); }
    /// Returns how much more fits: no task if it is full. Only for a run with batches.
    [[nodiscard]] claim_size room() const noexcept;
    /// Whether it has tasks, and may not wait for more.
    [[nodiscard]] bool is_overdue() const noexcept { return !is_empty() && !alarm_; }

    /// Returns whether the task may share a batch. Warns about the first one that never can.
    [[nodiscard]] bool admits(const task& claimed);
    void add(std::shared_ptr<task> claimed);

    /// Removes the task with this lease. Returns null if it is not here.
    [[nodiscard]] std::shared_ptr<task> take(const backend::lease& lease);
    [[nodiscard]] std::vector<std::shared_ptr<task>> take_all();

private:
    run_context& run_;
    std::vector<std::shared_ptr<task>> tasks_;
    std::int64_t bytes_ = 0;              ///< of their payloads
    std::unique_ptr<skein::alarm> alarm_; ///< null unless it waits for more tasks
    bool has_warned_ = false;
};

} // namespace skein::worker
