#include "worker/running_handlers.hpp"

#include "runtime/asio.hpp"
#include "runtime/errors.hpp"
#include "worker/kind_policy.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace skein::worker {

namespace {

// The sum of these two times is less than `runtime::lease_grace::length`. So if a lease cannot be
// extended, its handler is cancelled before another process takes the job.
constexpr std::chrono::milliseconds lease_check_interval{500};
constexpr std::chrono::seconds time_for_heartbeat{1};

} // namespace

running_handlers::handler_call::handler_call(std::shared_ptr<task> item,
                                             const asio::any_io_executor& executor)
    : claimed(std::move(item)), strand(executor)
{
}

std::span<const std::shared_ptr<task>> running_handlers::handler_call::tasks() const noexcept
{
    return batch ? std::span(batch->tasks) : std::span(&claimed, 1);
}

/// A lease that an open transaction protects comes last, so that it does not hide another one.
const task*
running_handlers::handler_call::most_urgent(const runtime::clock_reading& now) const noexcept
{
    const auto rank = [&](const task& member) {
        return std::pair(member.lease().is_in_transaction.load(), member.lease().time_left(now));
    };
    const task* first = nullptr;
    for (const std::shared_ptr<task>& member : tasks()) {
        if (!member->lease().has_ended() && (first == nullptr || rank(*member) < rank(*first))) {
            first = member.get();
        }
    }
    return first;
}

void running_handlers::add(std::shared_ptr<task> claimed)
{
    shared_call call = std::make_shared<handler_call>(claimed, run_.executor);
    calls_.emplace(&claimed->lease(), call);
    unstarted_.push_back(std::move(call));
    if (!lease_alarm_) {
        check_leases_after(lease_check_interval);
    }
}

void running_handlers::add_batch(std::vector<std::shared_ptr<task>> tasks)
{
    add(tasks.front());
    unstarted_.back()->batch = std::make_unique<batch_call>(std::move(tasks));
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

/// Runs `step` on the run's strand.
template <class Step>
void running_handlers::return_to_run(Step step)
{
    asio::post(run_.strand, [run = run_.shared_from_this(), step] {
        step();
        run->request_update();
    });
}

/// Runs on the call's own strand.
void running_handlers::begin(const shared_call& call)
{
    const runtime::clock_reading now = run_.engine().read_clocks();
    const task* const urgent = call->most_urgent(now);
    const backend::lease& lease = (urgent != nullptr ? *urgent : *call->claimed).lease();
    // If another handler blocked the thread, the lease may have run out while this call waited, and
    // another worker may have claimed the task.
    if (run_.is_stop_requested || lease.has_run_out(now)) {
        return_to_run([this, call] {
            remove(*call);
            for (const std::shared_ptr<task>& member : call->tasks()) {
                run_.give_back(member);
            }
        });
    } else if (is_behind_blocking_call(now.steady)) {
        return_to_run([this, call] {
            has_postponed_ = true;
            unstarted_.push_back(call);
        });
    } else {
        if (lease.time_left(now) < lease_check_interval) {
            return_to_run([this] { check_leases(std::nullopt); });
        }
        call->began_at = now.steady;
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
    for (const std::shared_ptr<task>& member : call->tasks()) {
        backend::handler_state& handler = member->lease().handler;
        handler.is_worker_stopping = &run_.is_stop_requested;
        handler.has_worker = true;
    }
    if (time_limit_of(*call->claimed, run_.settings) != no_limit) {
        asio::post(run_.strand, [this, run = run_.shared_from_this(), call] { set_limit(call); });
    }
    auto busy = asio::prefer(run_.executor, asio::execution::outstanding_work.tracked);
    // Keeps the run and its handler alive, and the context busy, even after the run has returned.
    auto completion = [this, run = run_.shared_from_this(), ended = call, busy = std::move(busy)](
                          const std::exception_ptr& failure, handled&& outcome) {
        on_ended(*ended, failure, std::move(outcome));
    };
    auto work = call->batch ? call->batch->handle(run_.source->batch_handler())
                            : run_.source->handle(*call->claimed);
    asio::co_spawn(
        call->strand, std::move(work),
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
    const auto takes_blame = [&](const auto& known) {
        return known.second->batch->blame(lease, reason);
    };
    const auto entry =
        run_.settings.batches ? std::ranges::find_if(calls_, takes_blame) : calls_.find(&lease);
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
    asio::post(call->strand, [call] {
        for (const std::shared_ptr<task>& member : call->tasks()) {
            member->lease().handler.note_cancelled_coroutine();
        }
        call->signal.emit(asio::cancellation_type::terminal);
    });
    // The stop is not posted, because a handler that polls its token may be keeping its strand
    // busy. The first job of a batch owns that token, so it comes last: the other jobs must already
    // count as cancelled when the handler reacts.
    for (const std::shared_ptr<task>& member : call->tasks() | std::views::reverse) {
        member->lease().handler.request_stop();
    }
    if (call->reason == cancel_reason::none) {
        call->reason = reason;
    }
    const bool must_end_soon =
        reason != cancel_reason::stop_requested && reason != cancel_reason::stopping;
    if (must_end_soon && !call->grace && run_.settings.deadlines.grace() != no_limit) {
        call->grace =
            run_.set_alarm(run_.settings.deadlines.grace(), [this, weak = std::weak_ptr(call)] {
                if (const auto alive = weak.lock()) {
                    mark_hung(*alive);
                }
            });
    }
}

/// Cancels a handler that keeps running after its suspension, as it does while Asio's `||` waits
/// for its other branch. A batch handler is exempt, because it has other jobs to handle.
void running_handlers::cancel_if_lingering(const shared_call& call)
{
    const bool is_suspended = !call->batch && call->claimed->lease().handler.is_suspended;
    if (std::exchange(call->was_suspended, is_suspended) && call->reason == cancel_reason::none) {
        cancel(call, cancel_reason::suspended);
    }
}

void running_handlers::check_leases_after(std::chrono::nanoseconds delay)
{
    lease_alarm_ = run_.set_alarm(
        delay, [this, weak = run_.weak_from_this(), set_at = run_.engine().read_clocks(), delay] {
            constexpr std::chrono::milliseconds usual_lateness{100};
            if (const auto run = weak.lock()) {
                const bool is_late = run->engine().time_since(set_at) > delay + usual_lateness;
                check_leases(is_late ? std::optional(set_at) : std::nullopt);
            }
        });
}

/// Cancels the calls whose leases have run out. This runs on the run's strand, and not on the
/// database's, which may be the very thing that hangs.
///
/// A cancellation throws work away, so there are two exceptions. While the write lock is taken,
/// nobody else can claim. And if time has been skipped, by a freeze or a step of the clock, the
/// heartbeat has not had its chance yet, unless it was failing before that.
void running_handlers::check_leases(const std::optional<runtime::clock_reading>& skipped_from)
{
    const runtime::clock_reading now = run_.engine().read_clocks();
    const bool is_locked = run_.engine().is_write_lock_taken();
    duration next_check = lease_check_interval;
    bool has_skipped = skipped_from.has_value();
    for (const auto& [first_lease, call] : calls_) {
        cancel_if_lingering(call);
        const task* const urgent = call->most_urgent(now);
        if (call->has_run_out || urgent == nullptr) {
            continue;
        }
        const backend::lease* const lease = &urgent->lease();
        const bool is_late_by_skip =
            skipped_from && lease->time_left(*skipped_from) >= run_.source->shortest_lease() / 2;
        // Detects a wall clock that was set back and then forward between two checks. A lease that
        // was extended in between has run out by the wall clock, but not by the steady clock.
        const bool is_overtaken = lease->has_run_out(now) &&
                                  lease->steady_time_left(now) >= run_.source->shortest_lease() / 2;
        const bool is_late_by_step =
            !std::exchange(call->was_overtaken, is_overtaken) && is_overtaken;
        has_skipped = has_skipped || is_late_by_step;
        if (is_locked || lease->is_in_transaction || is_late_by_skip || is_late_by_step) {
            call->spared_until = now.steady + time_for_heartbeat;
        }
        if (lease->has_run_out(now) && call->spared_until <= now.steady) {
            call->has_run_out = true;
            run_.warn(runtime::in_one_line("the lease of " + urgent->name() +
                                           " has run out, so its handler is cancelled"));
            cancel(call, cancel_reason::run_out);
        } else {
            const duration spared_for = call->spared_until - now.steady;
            next_check = std::min(next_check, std::max(lease->time_left(now), spared_for));
        }
    }
    if (has_skipped) {
        run_.on_time_skipped();
    }
    lease_alarm_.reset();
    if (!calls_.empty()) {
        check_leases_after(std::chrono::floor<std::chrono::nanoseconds>(next_check));
    }
}

void running_handlers::measure(const handler_call& call) const
{
    const runtime::steady_time began = call.began_at;
    if (run_.settings.report_status && began != runtime::steady_time::max()) {
        const duration length = run_.engine().steady_now() - began;
        for (const std::shared_ptr<task>& member : call.tasks()) {
            member->running_time = length;
        }
    }
}

void running_handlers::mark_hung(handler_call& call)
{
    if (!std::exchange(call.is_hung, true)) {
        run_.warn(runtime::in_one_line("the handler of " + call.claimed->name() +
                                       " has not ended after its cancellation; it keeps its lease "
                                       "and its slot until it does"));
        run_.on_hung_handlers_changed();
    }
}

void running_handlers::mark_all_hung()
{
    for (const auto& [lease, call] : calls_) {
        mark_hung(*call);
    }
}

std::vector<std::string> running_handlers::hung_calls() const
{
    std::vector<std::string> names;
    for (const auto& [lease, call] : calls_) {
        if (call->is_hung) {
            names.push_back(call->claimed->name());
        }
    }
    std::ranges::sort(names);
    return names;
}

void running_handlers::remove(handler_call& call)
{
    call.limit.reset();
    call.grace.reset();
    calls_.erase(&call.claimed->lease());
    if (call.is_hung) {
        run_.on_hung_handlers_changed();
    }
}

void running_handlers::on_ended(handler_call& ended, const std::exception_ptr& failure,
                                handled&& outcome)
{
    remove(ended);
    if (failure) {
        outcome = detail::handled_failure(failure);
    }
    if (ended.reason == cancel_reason::none && ended.claimed->lease().handler.is_withdrawn) {
        ended.reason = cancel_reason::stopping;
    }
    measure(ended);
    if (!ended.batch) {
        run_.on_handled(ended.claimed, std::move(outcome), ended.reason);
        return;
    }
    if (outcome.how == handled::way::unavailable) { // even if all jobs have marks
        run_.watch_for_outage(*ended.claimed, outcome);
    }
    for (batch_call::ending& end : ended.batch->take_endings(std::move(outcome), ended.reason)) {
        run_.on_handled(std::move(end.claimed), std::move(end.outcome), end.reason);
    }
}

} // namespace skein::worker
