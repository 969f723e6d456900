#pragma once

#include "runtime/asio.hpp"
#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <exception>
#include <memory>
#include <unordered_map>
#include <vector>

namespace skein::worker {

/// The handler calls in progress, with their time limits and cancellation.
class running_handlers {
public:
    explicit running_handlers(run_context& run) : run_(run) {}

    /// Adds a call. It occupies a slot immediately, and starts after the next `launch`.
    void add(std::shared_ptr<task> claimed);

    /// Starts the calls that have not started yet. If one of them blocks the thread, the rest are
    /// postponed until the next `launch`, so that outcomes and a stop need not wait for all of
    /// them.
    void launch();
    [[nodiscard]] bool has_postponed() const noexcept { return has_postponed_; }

    /// Cancels the call that holds this lease, if any. A call that has exceeded its time limit or
    /// lost its lease is abandoned unless it ends within `deadlines::grace`.
    void cancel(const backend::lease& lease, cancel_reason reason);
    void cancel_all(cancel_reason reason);

    /// Cancels the calls whose plain function still waits for a thread.
    void withdraw_queued();

    /// Abandons all calls, whose outcomes are then ignored.
    void abandon_all();

    [[nodiscard]] std::size_t size() const noexcept { return calls_.size(); }

private:
    struct handler_call {
        handler_call(std::shared_ptr<task> item, const asio::any_io_executor& executor);

        const std::shared_ptr<task> claimed;
        const runtime::strand strand;
        asio::cancellation_signal signal; ///< emitted on `strand`
        cancel_reason reason = cancel_reason::none;
        std::unique_ptr<skein::alarm> limit;
        std::unique_ptr<skein::alarm> grace;
        std::atomic<bool> is_abandoned = false;
        /// The maximum until it has begun.
        std::atomic<runtime::steady_time> began_at = runtime::steady_time::max();
    };

    using shared_call = std::shared_ptr<handler_call>;

    void begin(const shared_call& call);
    [[nodiscard]] bool is_behind_blocking_call(runtime::steady_time now);
    void measure(const handler_call& call) const;
    template <class Step>
    void return_to_run(const shared_call& call, Step step);
    void spawn(const shared_call& call);
    void set_limit(const shared_call& call);
    void watch_limit(const shared_call& call, runtime::steady_time began,
                     std::chrono::nanoseconds limit);
    void cancel(const shared_call& call, cancel_reason reason);
    void abandon(const shared_call& call, cancel_reason reason);
    void on_ended(handler_call& ended, const std::exception_ptr& failure, handled&& outcome);

    run_context& run_;
    std::unordered_map<const backend::lease*, shared_call> calls_;
    std::vector<shared_call> unstarted_;
    bool has_postponed_ = false;
    /// When the first call of the latest `launch` started; the maximum until it does.
    std::atomic<runtime::steady_time> launch_began_ = runtime::steady_time::max();
};

} // namespace skein::worker
