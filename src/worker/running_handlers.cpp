#include "worker/running_handlers.hpp"

#include "runtime/asio.hpp"
#include "worker/kind_policy.hpp"

#include <utility>

namespace skein::worker {

running_handlers::handler_call::handler_call(std::shared_ptr<task> item,
                                             const asio::any_io_executor& executor)
    : claimed(std::move(item)), strand(executor)
{
}

void running_handlers::add(std::shared_ptr<task> claimed)
{
    shared_call call = std::make_shared<handler_call>(claimed, run_.executor);
    calls_.emplace(&claimed->lease(), call);
    unstarted_.push_back(std::move(call));
}

void running_handlers::launch()
{
    if (unstarted_.empty()) {
        return;
    }
    has_postponed_ = false;
    launch_began_ = runtime::steady_time::max();
    for (const shared_call& call : unstarted_) {
        if (call->reason != cancel_reason::none) { // cancelled while it was postponed
            on_ended(*call, nullptr, {});
            continue;
        }
        // Posted, because a handler started here would run until it first suspends.
        asio::post(call->strand, [this, run = run_.shared_from_this(), call] { begin(call); });
    }
    unstarted_.clear();
}

/// Runs `step` on the run's strand, for a call that cannot start now.
template <class Step>
void running_handlers::return_to_run(const shared_call& call, Step step)
{
    asio::post(run_.strand, [run = run_.shared_from_this(), call, step] {
        if (!call->is_abandoned) {
            step();
            run->request_update();
        }
    });
}

/// Runs on the call's own strand.
void running_handlers::begin(const shared_call& call)
{
    if (call->is_abandoned) {
        return;
    }
    const runtime::steady_time now = run_.engine().steady_now();
    // If another handler blocked the thread, the lease may have lapsed while this call waited, and
    // another worker may have claimed the task.
    if (run_.is_stop_requested || call->claimed->lease().has_lapsed(run_.engine().wall_now())) {
        return_to_run(call, [this, call] {
            calls_.erase(&call->claimed->lease());
            run_.give_back(call->claimed);
        });
    } else if (is_behind_blocking_call(now)) {
        return_to_run(call, [this, call] {
            has_postponed_ = true;
            unstarted_.push_back(call);
        });
    } else {
        call->began_at = now;
        spawn(call);
    }
}

/// Always false for the first call of a launch, so that every launch makes progress.
bool running_handlers::is_behind_blocking_call(runtime::steady_time now)
{
    constexpr std::chrono::milliseconds longest_turn{20};
    runtime::steady_time began = runtime::steady_time::max();
    return !launch_began_.compare_exchange_strong(began, now) && now - began > longest_turn;
}

void running_handlers::spawn(const shared_call& call)
{
    call->claimed->lease().handler.is_worker_stopping = &run_.is_stop_requested;
    if (time_limit_of(*call->claimed, run_.settings) != no_limit) {
        asio::post(run_.strand, [this, run = run_.shared_from_this(), call] { set_limit(call); });
    }
    auto busy = asio::prefer(run_.executor, asio::execution::outstanding_work.tracked);
    // Keeps the run and its handler alive, and the context busy, even if the call is abandoned.
    auto completion = [this, run = run_.shared_from_this(), ended = call, busy = std::move(busy)](
                          const std::exception_ptr& failure, handled&& outcome) {
        on_ended(*ended, failure, std::move(outcome));
    };
    asio::co_spawn(
        call->strand, run_.source->handle(*call->claimed),
        asio::bind_cancellation_slot(call->signal.slot(),
                                     asio::bind_executor(run_.strand, std::move(completion))));
}

/// Starts the time limit when the handler starts, since the call may have waited long for its turn.
void running_handlers::set_limit(const shared_call& call)
{
    if (!calls_.contains(&call->claimed->lease())) {
        return; // it has ended
    }
    watch_limit(call, run_.engine().steady_now(), time_limit_of(*call->claimed, run_.settings));
}

/// Cancels the call once it has run for `limit`. The time that a plain function has waited for a
/// thread does not count; otherwise a busy pool would fail jobs that have never run.
void running_handlers::watch_limit(const shared_call& call, runtime::steady_time began,
                                   std::chrono::nanoseconds limit)
{
    const runtime::steady_time now = run_.engine().steady_now();
    const auto used = now - began - call->claimed->lease().handler.time_waited(now);
    if (used >= limit) {
        cancel(call, cancel_reason::time_limit);
        return;
    }
    call->limit = run_.set_alarm(limit - used, [this, weak = std::weak_ptr(call), began, limit] {
        if (const auto alive = weak.lock()) {
            watch_limit(alive, began, limit);
        }
    });
}

void running_handlers::cancel(const backend::lease& lease, cancel_reason reason)
{
    const auto entry = calls_.find(&lease);
    if (entry != calls_.end()) {
        cancel(entry->second, reason);
    }
}

void running_handlers::cancel_all(cancel_reason reason)
{
    for (const auto& [lease, call] : calls_) {
        cancel(call, reason);
    }
}

void running_handlers::withdraw_queued()
{
    for (const auto& [lease, call] : calls_) {
        if (lease->handler.queued_calls != 0) {
            cancel(call, cancel_reason::stopping);
        }
    }
}

/// Signals every cancellation, in case the handler ignored an earlier one. The first reason is
/// kept.
void running_handlers::cancel(const shared_call& call, cancel_reason reason)
{
    asio::post(call->strand, [call] { call->signal.emit(asio::cancellation_type::terminal); });
    // Not posted, because a handler that polls its token may be keeping its strand busy.
    call->claimed->lease().handler.request_stop();
    if (call->reason == cancel_reason::none) {
        call->reason = reason;
    }
    const bool may_abandon = reason == cancel_reason::time_limit || reason == cancel_reason::lost;
    if (may_abandon && !call->grace && run_.settings.deadlines.grace() != no_limit) {
        call->grace =
            run_.set_alarm(run_.settings.deadlines.grace(), [this, weak = std::weak_ptr(call)] {
                if (const auto alive = weak.lock()) {
                    abandon(alive, alive->reason);
                }
            });
    }
}

void running_handlers::measure(const handler_call& call) const
{
    const runtime::steady_time began = call.began_at;
    if (run_.settings.registers && began != runtime::steady_time::max()) {
        call.claimed->running_time = run_.engine().steady_now() - began;
    }
}

void running_handlers::abandon(const shared_call& call, cancel_reason reason)
{
    call->is_abandoned = true;
    call->limit.reset();
    calls_.erase(&call->claimed->lease());
    std::erase(unstarted_, call);
    measure(*call);
    run_.on_abandoned(call->claimed, reason);
    call->grace.reset();
}

void running_handlers::abandon_all()
{
    while (!calls_.empty()) {
        const shared_call call = calls_.begin()->second;
        abandon(call, cancel_reason::stopping);
    }
}

void running_handlers::on_ended(handler_call& ended, const std::exception_ptr& failure,
                                handled&& outcome)
{
    ended.limit.reset();
    ended.grace.reset();
    if (ended.is_abandoned) {
        return;
    }
    calls_.erase(&ended.claimed->lease());
    if (failure) {
        outcome = detail::handled_failure(failure);
    }
    if (ended.reason == cancel_reason::none && ended.claimed->lease().handler.is_withdrawn) {
        ended.reason = cancel_reason::stopping;
    }
    measure(ended);
    run_.on_handled(ended.claimed, std::move(outcome), ended.reason);
}

} // namespace skein::worker
