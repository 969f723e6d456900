#pragma once

#include "runtime/caller.hpp"
#include "worker/finisher.hpp"
#include "worker/heartbeat.hpp"
#include "worker/intake.hpp"
#include "worker/prefetch_buffer.hpp"
#include "worker/reporter.hpp"
#include "worker/run_context.hpp"
#include "worker/running_handlers.hpp"
#include "worker/waiting_room.hpp"

#include <skein/clock.hpp>
#include <skein/testing/drain.hpp>

#include <chrono>
#include <cstddef>
#include <exception>
#include <memory>
#include <utility>
#include <vector>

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

    /// Makes the next suspect wait again, even if the last wait timed out.
    void on_claim_without_suspects() noexcept { has_timed_out_ = false; }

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
};

/// One call of `skein::run`.
///
///     intake ──▶ running_handlers ──▶ finisher
///       └──────── heartbeat ────────────┘
///
/// A task that is claimed ahead waits for a slot in the `prefetch_buffer`. A throttled task may
/// leave its slot for the `waiting_room`, and is then handled again.
///
/// A task frees its slot as soon as the finisher receives it, so that the next claim shares a
/// commit with its outcome. If that write fails, the task occupies a slot again.
class worker_run final : public run_context {
public:
    using run_context::run_context;
    ~worker_run() override;

    // Thread-safe.

    /// Resumes `caller` at the end.
    void start(std::unique_ptr<runtime::caller> caller);
    /// Requests a graceful stop. A second call cancels the handlers immediately.
    void cancel();

    /// Valid once the run has ended.
    [[nodiscard]] const testing::drain_counts& counts() const noexcept { return counts_; }
    /// The same. Empty unless the run is for tests, since it would grow without bound.
    [[nodiscard]] const std::vector<testing::failed_attempt>& failures() const noexcept
    {
        return failures_;
    }

private:
    void on_claimed(std::vector<std::shared_ptr<task>> claimed) override;
    void on_handled(std::shared_ptr<task> claimed, handled&& outcome,
                    cancel_reason reason) override;
    void on_abandoned(std::shared_ptr<task> claimed, cancel_reason reason) override;
    void give_back(std::shared_ptr<task> claimed) override;
    void on_recorded(const task& claimed, const verdict& decision, task_end end) override;
    void stop_extending(const task& claimed) override;
    void on_fatal_error(std::exception_ptr failure) override;
    void request_update() override;

    [[nodiscard]] std::shared_ptr<worker_run> self();
    void register_worker();
    void deregister_worker();
    void listen_to_heartbeat();
    void take_lease_events();
    [[nodiscard]] verdict decide_call(handled& outcome, cancel_reason reason);
    void finish(std::shared_ptr<task> claimed, verdict decision);
    [[nodiscard]] bool can_keep_lease(const task& claimed) const noexcept;
    void start_or_queue(std::shared_ptr<task> claimed);
    void start_due_tasks();
    void give_back_waiting_tasks();
    [[nodiscard]] bool may_launch();
    void update();
    void claim_more();
    [[nodiscard]] bool is_idle() const noexcept;
    [[nodiscard]] std::size_t free_slots() const noexcept;
    void stop(runtime::steady_time at);
    void cancel_handlers();
    void abandon_handlers();
    void set_deadline(std::chrono::nanoseconds since_stop, void (worker_run::*then)());
    void end_if_over();

    std::unique_ptr<runtime::caller> caller_; ///< null once the run has ended
    const std::shared_ptr<heartbeat> heartbeat_ =
        std::make_shared<heartbeat>(source->engine(), source->shortest_lease());
    std::shared_ptr<reporter> reporter_; ///< null unless the worker is registered
    intake intake_{*this};
    running_handlers handlers_{*this};
    waiting_room waiting_room_{*this};
    prefetch_buffer prefetched_{settings.prefetch};
    finisher finisher_{*this};
    quarantine quarantine_{*this};
    /// Whether the last claim contained a crash suspect. One crash leaves many of them, and each
    /// must run alone, so the run then claims one task at a time.
    bool expects_suspects_ = false;
    /// Whether a run that prefetches has yet to write the outcome of a task that must not be lost
    /// to a crash. No handler starts meanwhile.
    bool must_write_first_ = false;
    testing::drain_counts counts_;
    std::vector<testing::failed_attempt> failures_;
    bool is_update_posted_ = false;
    bool is_stopping_ = false;
    bool is_deregistering_ = false;
    bool is_past_hard_deadline_ = false;
    runtime::steady_time stopped_at_;
    std::unique_ptr<skein::alarm> deadline_;
    std::exception_ptr failure_; ///< the first fatal error, which the caller receives
};

} // namespace skein::worker
