#pragma once

#include "runtime/asio.hpp"
#include "worker/batch_call.hpp"
#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <exception>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

namespace skein::worker {

/// The handler calls in progress, with their time limits, the deadlines of their leases, and their
/// cancellation. A call keeps its slot and its task until its handler has ended, however long it
/// ignores a cancellation.
class running_handlers {
public:
    explicit running_handlers(run_context& run) : run_(run) {}

    /// Adds a call. It occupies a slot immediately, and starts after the next `launch`.
    void add(std::shared_ptr<task> claimed);
    /// Adds one call of the batch handler for all of these tasks.
    void add_batch(std::vector<std::shared_ptr<task>> tasks);

    /// Starts the calls that have not started yet. If one of them blocks the thread, the rest are
    /// postponed until the next `launch`, so that outcomes and a stop need not wait for all of
    /// them.
    void launch();
    [[nodiscard]] bool has_postponed() const noexcept { return has_postponed_; }

    /// Cancels the call that holds this lease, if any. A call that has exceeded its time limit, or
    /// no longer has its lease, counts as hung unless it ends within `deadlines::grace`.
    void cancel(const backend::lease& lease, cancel_reason reason);
    void cancel_all(cancel_reason reason);

    /// Cancels the calls whose plain function still waits for a thread, or whose batch for a
    /// permit.
    void withdraw_queued();

    /// Makes all calls count as hung.
    void mark_all_hung();
    /// Returns the names of the tasks whose calls are hung.
    [[nodiscard]] std::vector<std::string> hung_calls() const;

    /// Clears the alarm that would keep the context running. Call it after the last call has ended.
    void stop_watching() noexcept { lease_alarm_.reset(); }

    [[nodiscard]] std::size_t size() const noexcept { return calls_.size(); }

private:
    struct handler_call {
        handler_call(std::shared_ptr<task> item, const asio::any_io_executor& executor);

        [[nodiscard]] std::span<const std::shared_ptr<task>> tasks() const noexcept;
        /// Returns the task whose lease runs out first; null if all leases have ended.
        [[nodiscard]] const task* most_urgent(const runtime::clock_reading& now) const noexcept;

        const std::shared_ptr<task> claimed; ///< the first one, if it has a batch
        std::unique_ptr<batch_call> batch;   ///< null for a handler of single tasks
        const runtime::strand strand;
        asio::cancellation_signal signal; ///< emitted on `strand`
        cancel_reason reason = cancel_reason::none;
        std::unique_ptr<skein::alarm> limit;
        std::unique_ptr<skein::alarm> grace;
        bool is_hung = false;
        bool has_run_out = false;   ///< whether it was cancelled because its lease ran out
        bool was_suspended = false; ///< at the last check of the leases
        bool was_overtaken = false; ///< whether only the wall clock had ended its lease then
        /// Until then, its lease may run out without a cancellation; see `check_leases`.
        runtime::steady_time spared_until;
        /// When the call began; `max()` until then.
        std::atomic<runtime::steady_time> began_at = runtime::steady_time::max();
    };

    using shared_call = std::shared_ptr<handler_call>;

    void begin(const shared_call& call);
    [[nodiscard]] bool is_behind_blocking_call(runtime::steady_time now);
    void remove(handler_call& call);
    void measure(const handler_call& call) const;
    template <class Step>
    void return_to_run(Step step);
    void spawn(const shared_call& call);
    void set_limit(const shared_call& call);
    void watch_limit(const shared_call& call, runtime::steady_time began,
                     std::chrono::nanoseconds limit);
    void cancel(const shared_call& call, cancel_reason reason);
    void mark_hung(handler_call& call);
    void cancel_if_lingering(const shared_call& call);
    void check_leases_after(std::chrono::nanoseconds delay);
    void check_leases(const std::optional<runtime::clock_reading>& skipped_from);
    void on_ended(handler_call& ended, const std::exception_ptr& failure, handled&& outcome);

    run_context& run_;
    std::unordered_map<const backend::lease*, shared_call> calls_; ///< by their first lease
    std::vector<shared_call> unstarted_;
    std::unique_ptr<skein::alarm> lease_alarm_; ///< runs `check_leases`; null without calls
    bool has_postponed_ = false;
    /// When the first call of the latest `launch` started; the maximum until it does.
    std::atomic<runtime::steady_time> launch_began_ = runtime::steady_time::max();
};

} // namespace skein::worker
