#pragma once

#include "backend/heartbeat.hpp"
#include "backend/reporter.hpp"
#include "runtime/caller.hpp"
#include "worker/circuit_breaker.hpp"
#include "worker/filling_batch.hpp"
#include "worker/finisher.hpp"
#include "worker/intake.hpp"
#include "worker/list_pacer.hpp"
#include "worker/prefetch_buffer.hpp"
#include "worker/run_context.hpp"
#include "worker/running_handlers.hpp"
#include "worker/unknown_kinds.hpp"

#include <skein/clock.hpp>
#include <skein/testing/drain.hpp>

#include <chrono>
#include <cstddef>
#include <exception>
#include <memory>
#include <utility>
#include <vector>

namespace skein::worker {

/// One call of `skein::run`.
///
///     intake ──▶ running_handlers ──▶ finisher
///       └──────── heartbeat ────────────┘
///
/// A task that is claimed ahead waits for a slot in the `prefetch_buffer`.
///
/// A task frees its slot as soon as the finisher receives it, so that the next claim shares a
/// commit with its outcome. If that write fails, the task occupies a slot again.
///
/// For a batch handler, tasks gather in the `filling_batch`, and then share a call and a slot. The
/// run claims only while a slot is free, and a batch keeps its slot until its outcomes are
/// committed. So with one slot, no task overtakes one that is given back.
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
    /// Valid once the run has ended. Only a run for tests fills the list, which has no size limit.
    [[nodiscard]] const std::vector<testing::failed_attempt>& failures() const noexcept
    {
        return failures_;
    }

private:
    ///                  stop               all work has ended         the last report is written
    ///     working ────────▶ stopping ───────────────────────▶ leaving ──────────────▶ returned
    ///                          │                                 │ hard deadline         ▲
    ///                          │ hard deadline                   └───────────────────────┤
    ///                          └──────────▶ overdue ── the outcomes so far are written ──┘
    ///
    /// A run that has returned from `overdue` still keeps the leases of its hung handlers, and
    /// writes their outcomes.
    enum class run_stage { working, stopping, leaving, overdue, returned };

    void on_claimed(std::vector<std::shared_ptr<task>> claimed) override;
    void on_handled(std::shared_ptr<task> claimed, handled&& outcome,
                    cancel_reason reason) override;
    void watch_for_outage(task& claimed, const handled& outcome) override;
    void on_hung_handlers_changed() override;
    void on_time_skipped() override { heartbeat_->look_at_clocks(); }
    void give_back(std::shared_ptr<task> claimed) override;
    void on_recorded(const task& claimed, const verdict& decision, task_end end) override;
    void stop_extending(const task& claimed) override;
    void on_fatal_error(std::exception_ptr failure) override;
    void request_update() override;

    [[nodiscard]] std::shared_ptr<worker_run> self();
    void register_worker();
    void report_attempt(const task& ended, task_end end);
    void leave();
    void listen_to_heartbeat();
    void take_lease_events();
    void conclude(std::shared_ptr<task> claimed, handled&& outcome, cancel_reason reason);
    [[nodiscard]] verdict decide_call(task& claimed, handled& outcome, cancel_reason reason);
    void finish(std::shared_ptr<task> claimed, verdict decision);
    void start_or_queue(std::shared_ptr<task> claimed);
    void add_to_batch(std::shared_ptr<task> claimed);
    void start_due_tasks();
    void start_batch_if_due();
    void give_back_waiting_tasks();
    [[nodiscard]] bool may_launch();
    void update();
    void claim_more();
    void claim_for_batch();
    void claim_probe();
    [[nodiscard]] bool is_idle() const noexcept;
    [[nodiscard]] std::size_t free_slots() const noexcept;
    void stop(runtime::steady_time at);
    void cancel_handlers();
    void stop_waiting();
    void set_deadline(std::chrono::nanoseconds since_stop, void (worker_run::*then)());
    void advance_stop();
    [[nodiscard]] bool is_working() const noexcept { return stage_ == run_stage::working; }

    std::unique_ptr<runtime::caller> caller_; ///< null once the run has returned
    const std::shared_ptr<backend::heartbeat> heartbeat_ = std::make_shared<backend::heartbeat>(
        source->engine(), source->shortest_lease(), backend::heartbeat::role::worker);
    std::shared_ptr<backend::reporter> reporter_; ///< null unless the worker is registered
    intake intake_{*this};
    list_pacer list_pacer_{*this};
    running_handlers handlers_{*this};
    prefetch_buffer prefetched_{*this};
    filling_batch filling_{*this};
    finisher finisher_{*this};
    unknown_kinds unknown_kinds_{*this};
    circuit_breaker breaker_{*this};
    run_stage stage_ = run_stage::working;
    /// Whether no handler starts until the outcomes are written: because a crash suspect is about
    /// to start, or because a run with prefetch or batches has an outcome that must not be lost
    /// to a crash.
    bool must_write_first_ = false;
    testing::drain_counts counts_;
    std::vector<testing::failed_attempt> failures_;
    std::size_t deciding_ = 0; ///< tasks whose handler has left a decision under way
    bool is_update_posted_ = false;
    runtime::steady_time stopped_at_;
    std::unique_ptr<skein::alarm> deadline_;
    std::exception_ptr failure_; ///< the first fatal error, which the caller receives
};

} // namespace skein::worker
