#pragma once

#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <cstddef>
#include <memory>
#include <vector>

namespace skein::worker {

/// Raises the rates of the waiting lists in a run's queues to those of its handler. Otherwise a
/// list that releases one job an hour would learn of a higher rate only in the next hour.
///
/// It does so at the start, and then from time to time: during a rolling deploy, a worker with the
/// earlier rate may slow a list down again.
class list_pacer {
public:
    explicit list_pacer(run_context& run) : run_(run) {}

    void start();
    void stop();

    [[nodiscard]] bool is_idle() const noexcept { return !slice_; }

private:
    /// Runs the next slice for this element of `task_source::throttled_queues`.
    void run_slice(std::size_t index);
    void pause();

    run_context& run_;
    std::vector<throttled_queue> queues_;
    std::shared_ptr<runtime::operation> slice_; ///< null unless one is under way
    std::unique_ptr<skein::alarm> alarm_;
};

} // namespace skein::worker
