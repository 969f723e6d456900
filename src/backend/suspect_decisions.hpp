#pragma once

#include "backend/suspect_gate.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <vector>

namespace skein::backend {

/// Counts the decisions about crash suspects that claim loops have made, and that are not committed
/// yet. The next claim waits for them. Otherwise it would still find the `suspect_gate` closed, or
/// take a job that kills the process before the suspect's ack is safe. Safe from any thread.
class suspect_decisions {
public:
    [[nodiscard]] bool is_any_under_way() const noexcept { return under_way_ != 0; }

    void begin() noexcept { ++under_way_; }

    void end(runtime::engine& database) noexcept
    {
        if (--under_way_ != 0 || database.is_forked_child()) {
            return;
        }
        const std::lock_guard lock(mutex_);
        for (const std::weak_ptr<runtime::operation>& wait : waits_) {
            database.recheck(wait);
        }
        waits_.clear();
    }

    /// Returns an operation that waits until none is under way. It gives up soon, so that a claim
    /// keeps its own time limit, and reports an outage itself.
    [[nodiscard]] std::shared_ptr<runtime::operation> make_wait(const runtime::engine& database)
    {
        const runtime::steady_time deadline = database.steady_now() + suspect_gate::poll_interval;
        auto wait = runtime::engine::make_timer([this, &database, deadline] {
            return is_any_under_way() ? std::chrono::nanoseconds(deadline - database.steady_now())
                                      : std::chrono::nanoseconds::zero();
        });
        const std::lock_guard lock(mutex_);
        std::erase_if(waits_, [](const auto& earlier) { return earlier.expired(); });
        waits_.push_back(wait);
        return wait;
    }

private:
    std::atomic<int> under_way_ = 0;
    std::mutex mutex_;
    std::vector<std::weak_ptr<runtime::operation>> waits_;
};

} // namespace skein::backend
