#pragma once

#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>

namespace skein::worker {

/// Runs a crash suspect (see `task::is_crash_suspect`) alone, so that it cannot lose its last
/// attempt to another task's crash, nor cost other tasks an attempt. The run claims nothing
/// meanwhile.
///
/// If handlers are running, the run gives the suspect back, waits for them, and claims it again. It
/// then waits for the suspect. Both waits have a timeout, since a handler may take hours or may be
/// waiting for another job of the same worker.
class quarantine {
public:
    explicit quarantine(run_context& run) : run_(run) {}

    /// Whether the run waits for its handlers, or for a suspect.
    [[nodiscard]] bool is_active() const noexcept { return limit_ != nullptr; }

    /// Whether a suspect may start while this many handlers are running.
    [[nodiscard]] bool admits(std::size_t running) const noexcept
    {
        return running == 0 || has_timed_out_;
    }

    /// Starts a quarantine for `suspect`. If it is null, the run only waits for its handlers.
    void begin(std::shared_ptr<task> suspect)
    {
        admitted_ = std::move(suspect);
        wait_until_only(0);
    }

    /// Returns the suspect if it should start now, and ends the quarantine once its wait is over.
    ///
    /// `running` is the number of running handlers. `is_settled` says whether all outcomes have
    /// been written, so that a crash would affect no other task.
    [[nodiscard]] std::shared_ptr<task> advance(std::size_t running, bool is_settled)
    {
        has_timed_out_ = has_timed_out_ && running != 0;
        if (!is_active() || !(is_settled || is_overdue_)) {
            return nullptr;
        }
        if (admitted_) {
            wait_until_only(running);
        } else if (running <= tolerated_ || is_overdue_) {
            has_timed_out_ = running != 0;
            limit_.reset();
        }
        return std::exchange(admitted_, nullptr);
    }

    /// Ends the quarantine. Returns the suspect if it has not started.
    [[nodiscard]] std::shared_ptr<task> lift() noexcept
    {
        limit_.reset();
        return std::exchange(admitted_, nullptr);
    }

    /// After a claim without one, the next suspect waits again, even if the last wait timed out.
    void on_claim(bool has_suspect) noexcept
    {
        expects_suspects_ = has_suspect;
        has_timed_out_ = has_timed_out_ && has_suspect;
    }

    /// Whether the last claim contained a suspect. One crash leaves many of them, and each must run
    /// alone, so the run then claims one task at a time.
    [[nodiscard]] bool expects_suspects() const noexcept { return expects_suspects_; }

private:
    static constexpr std::chrono::minutes max_wait{5};

    void wait_until_only(std::size_t running)
    {
        tolerated_ = running;
        is_overdue_ = false;
        limit_ = run_.set_alarm(max_wait, [this, weak = run_.weak_from_this()] {
            if (const auto run = weak.lock()) {
                is_overdue_ = true;
                run->request_update();
            }
        });
    }

    run_context& run_;
    std::shared_ptr<task> admitted_;
    std::unique_ptr<skein::alarm> limit_;
    std::size_t tolerated_ = 0; ///< the wait ends when at most this many handlers run
    bool is_overdue_ = false;
    bool has_timed_out_ = false;
    bool expects_suspects_ = false;
};

} // namespace skein::worker
