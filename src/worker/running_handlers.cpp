#include "worker/running_handlers.hpp"

#include <asio/bind_cancellation_slot.hpp>
#include <asio/bind_executor.hpp>
#include <asio/co_spawn.hpp>
#include <asio/execution/outstanding_work.hpp>
#include <asio/post.hpp>
#include <asio/prefer.hpp>

#include <utility>

namespace skein::worker {

running_handlers::handler_call::handler_call(std::shared_ptr<task> claimed,
                                             const asio::any_io_executor& executor)
    : what(std::move(claimed)), strand(executor)
{
}

void running_handlers::start(std::shared_ptr<task> what)
{
    std::shared_ptr<handler_call> call;
    runtime::once_there_is_memory(
        [&] { call = std::make_shared<handler_call>(what, run_.executor); });
    runtime::once_there_is_memory([&] { calls_.emplace(&what->lease(), call); });
    // Begun here, it would run up to its first wait before others get their turn.
    asio::post(call->strand, [this, run = run_.shared_from_this(), call] { begin(call); });
}

/// On the strand of the call.
void running_handlers::begin(const std::shared_ptr<handler_call>& call)
{
    if (call->is_abandoned) {
        return;
    }
    // If a handler has blocked the thread, the call may have waited beyond its lease, and somebody
    // else may have begun.
    if (call->what->lease().has_lapsed(run_.engine().wall_now())) {
        asio::post(run_.strand, [this, run = run_.shared_from_this(), call] {
            if (!call->is_abandoned) {
                calls_.erase(&call->what->lease());
                run_.give_back(call->what);
                run_.note_change();
            }
        });
        return;
    }
    if (run_.settings.time_limit != no_limit) {
        asio::post(run_.strand, [this, run = run_.shared_from_this(), call] { set_limit(call); });
    }
    // If this throws for want of memory, the handler has not begun.
    runtime::once_there_is_memory([&] {
        auto busy = asio::prefer(run_.executor, asio::execution::outstanding_work.tracked);
        // Keeps the run with its handler alive, and the context busy, even for an abandoned call.
        auto noted = [this, run = run_.shared_from_this(), ended = call,
                      busy = std::move(busy)](const std::exception_ptr& failure, handled&& came) {
            note_end(*ended, failure, std::move(came));
        };
        asio::co_spawn(
            call->strand, run_.source->handle(*call->what),
            asio::bind_cancellation_slot(call->signal.slot(),
                                         asio::bind_executor(run_.strand, std::move(noted))));
    });
}

/// Only once it has begun: it may have waited long for its turn.
void running_handlers::set_limit(const std::shared_ptr<handler_call>& call)
{
    if (!calls_.contains(&call->what->lease())) {
        return; // it has ended
    }
    call->limit = run_.set_alarm(run_.settings.time_limit, [weak = std::weak_ptr(call)] {
        if (const auto late = weak.lock()) {
            cancel(late, cancel_reason::time_limit);
        }
    });
}

void running_handlers::cancel(const port::lease& what, cancel_reason why)
{
    const auto found = calls_.find(&what);
    if (found != calls_.end()) {
        cancel(found->second, why);
    }
}

void running_handlers::cancel_all(cancel_reason why)
{
    for (const auto& [what, call] : calls_) {
        cancel(call, why);
    }
}

/// A handler that ignores a cancellation gets the next one, too; the first reason counts.
void running_handlers::cancel(const std::shared_ptr<handler_call>& call, cancel_reason why)
{
    if (call->reason == cancel_reason::none) {
        call->reason = why;
    }
    asio::post(call->strand, [call] { call->signal.emit(asio::cancellation_type::terminal); });
}

std::vector<std::shared_ptr<task>> running_handlers::abandon()
{
    std::vector<std::shared_ptr<task>> left;
    runtime::once_there_is_memory([&] { left.reserve(calls_.size()); });
    for (const auto& [what, call] : calls_) {
        call->is_abandoned = true;
        call->limit.reset();
        left.push_back(call->what);
    }
    calls_.clear();
    return left;
}

void running_handlers::note_end(handler_call& ended, const std::exception_ptr& failure,
                                handled&& came)
{
    ended.limit.reset();
    if (ended.is_abandoned) {
        return;
    }
    calls_.erase(&ended.what->lease());
    if (failure) {
        runtime::once_there_is_memory([&] { came = handled_failure(failure); });
    }
    run_.note_handled(ended.what, std::move(came), ended.reason);
}

} // namespace skein::worker
