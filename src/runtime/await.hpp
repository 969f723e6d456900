#pragma once

#include "runtime/asio.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"
#include "runtime/operation.hpp"

#include <skein/detail/defer_errors.hpp>

#include <exception>
#include <memory>
#include <optional>
#include <stop_token>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::runtime {

/// Cancels an operation if it still exists. Safe from any thread.
struct cancel_operation {
    std::weak_ptr<engine> owner;
    std::weak_ptr<operation> target;

    void operator()() const
    {
        const std::shared_ptr<engine> live_owner = owner.lock();
        const std::shared_ptr<operation> op = target.lock();
        if (live_owner && op) {
            live_owner->cancel(op);
        }
    }
};

/// Fails the handler of an operation that was never submitted. Posts directly to the executor,
/// because `caller` locks mutexes, which a forked child must not do.
template <class Handler>
void fail_unsubmitted(Handler handler, std::exception_ptr failure)
{
    const auto executor = asio::get_associated_executor(handler);
    asio::post(executor, [handler = std::move(handler), failure = std::move(failure)]() mutable {
        handler(std::move(failure));
    });
}

/// Resumes a coroutine with `convert(result)`, after releasing the operation.
template <class Handler, class Result, class Convert>
class result_handler {
public:
    using executor_type = asio::associated_executor_t<Handler>;

    result_handler(Handler&& handler, request<Result>&& call, Convert convert)
        : handler_(std::move(handler)), request_(std::move(call)), convert_(convert)
    {
    }

    [[nodiscard]] executor_type get_executor() const noexcept
    {
        return asio::get_associated_executor(handler_);
    }

    void operator()(std::exception_ptr failure)
    {
        using converted = std::invoke_result_t<Convert&, Result>;
        converted result = failure ? converted() : convert_(std::move(*request_.result));
        request_.op.reset();
        handler_(std::move(failure), std::move(result));
    }

protected:
    Handler handler_;
    request<Result> request_;
    Convert convert_;
};

/// Starts an operation for a coroutine.
///
/// The strand is not the coroutine's executor. So the result is posted back, and a cancellation is
/// posted to the strand, whichever thread emits it. The coroutine's slot refers to the operation
/// weakly; Asio clears the slot when the coroutine continues.
///
/// Asio cannot pass an exception from here to the coroutine, so failures go through the handler.
struct start_operation {
    template <class Handler>
    void operator()(Handler handler, std::shared_ptr<engine> engine, request<void> call) const
    {
        const auto slot = asio::get_associated_cancellation_slot(handler);
        start(slot, std::move(handler), *engine, std::move(call.op));
    }

    template <class Handler, class Result, class Convert>
    void operator()(Handler handler, std::shared_ptr<engine> engine, request<Result> call,
                    Convert convert) const
    {
        const auto slot = asio::get_associated_cancellation_slot(handler);
        std::shared_ptr<operation> started = call.op;
        start(slot, result_handler(std::move(handler), std::move(call), convert), *engine,
              std::move(started));
    }

    /// Submits an operation whose handler takes only a failure.
    template <class Handler>
    static void start(asio::cancellation_slot slot, Handler handler, engine& owner,
                      std::shared_ptr<operation> op) noexcept
    {
        const cancel_operation cancel{owner.weak_from_this(), op};
        try {
            owner.require_not_forked();
            if (slot.is_connected()) {
                slot.assign([cancel](asio::cancellation_type /*any*/) { cancel(); });
            }
            op->set_caller(std::move(handler), cancel_operation(cancel));
        } catch (...) {
            // NOLINTNEXTLINE(bugprone-use-after-move): `set_caller` has not taken it
            fail_unsubmitted(std::move(handler), std::current_exception());
            return;
        }
        owner.submit(std::move(op));
    }
};

/// Starts closing a database for a coroutine. Closing cannot be cancelled.
struct start_closing {
    template <class Handler>
    void operator()(Handler handler, const std::shared_ptr<engine>& engine,
                    std::shared_ptr<operation> close_op) const noexcept
    {
        try {
            engine->require_not_forked();
            close_op->set_caller(std::move(handler), [] {});
        } catch (...) {
            // NOLINTNEXTLINE(bugprone-use-after-move): the caller has not taken it
            fail_unsubmitted(std::move(handler), std::current_exception());
            return;
        }
        engine->close(std::move(close_op));
    }
};

/// Runs an operation and returns when it is complete. Nothing happens until it is awaited.
///
/// Inside a callback of the database, the call itself throws. That also protects the steps of a
/// verb that was called outside the callback and is awaited inside it.
inline asio::awaitable<void> await_request(std::shared_ptr<engine> engine, request<void> call)
{
    engine->require_outside_callback();
    return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr)>(
        start_operation{}, asio::use_awaitable, std::move(engine), std::move(call));
}

/// Runs a request and returns `convert(result)`. `convert` must not throw, and its return type must
/// be default constructible.
///
/// Nothing suspends between completion and return, so a late cancellation never loses a result.
template <class Result, class Convert>
auto await_request(std::shared_ptr<engine> engine, request<Result> call, Convert convert)
{
    using signature = void(std::exception_ptr, std::invoke_result_t<Convert&, Result>);
    engine->require_outside_callback();
    return asio::async_initiate<const asio::use_awaitable_t<>, signature>(
        start_operation{}, asio::use_awaitable, std::move(engine), std::move(call), convert);
}

/// The conversion that changes nothing.
struct whole_result {
    template <class Result>
    Result operator()(Result&& result) const
    {
        return std::forward<Result>(result);
    }
};

template <class Result>
asio::awaitable<Result> await_request(std::shared_ptr<engine> engine, request<Result> call)
{
    return await_request(std::move(engine), std::move(call), whole_result());
}

template <class Type>
inline constexpr bool is_request = false;
template <class Result>
inline constexpr bool is_request<request<Result>> = true;

/// The body of every public verb that is awaited:
///
///     return runtime::await_verb(state_->engine(), [&] { return state_->cancel(id); });
///
/// `prepare` runs at once, because it checks and copies arguments that may not outlive the call. It
/// returns a request or, for a verb of several steps, a coroutine. Whatever it throws comes out of
/// the await. Inside a callback of the database nothing can be awaited, so there the call itself
/// throws.
template <class Prepare>
auto await_verb(const std::shared_ptr<engine>& engine, Prepare prepare)
{
    engine->require_outside_callback();
    if constexpr (is_request<std::invoke_result_t<Prepare&>>) {
        return detail::defer_errors([&] { return await_request(engine, prepare()); });
    } else {
        return detail::defer_errors(prepare);
    }
}

/// The body of a public verb that returns `convert(result)` of its request; see `await_request`.
template <class Convert, class Prepare>
auto await_verb(const std::shared_ptr<engine>& engine, Convert convert, Prepare prepare)
{
    return await_verb(engine, [&] { return await_request(engine, prepare(), convert); });
}

/// A conversion for `await_request`: the only element of a result.
struct only_one {
    template <class Element>
    Element operator()(std::vector<Element>&& elements) const noexcept
    {
        return std::move(elements.front());
    }
};

/// A conversion for `await_request`: the only element of a result, if there is one.
struct one_or_none {
    template <class Element>
    std::optional<Element> operator()(std::vector<Element>&& elements) const noexcept
    {
        return elements.empty() ? std::nullopt
                                : std::optional<Element>(std::move(elements.front()));
    }
};

/// Runs an operation and returns its member `result`.
template <class Operation>
auto await_result(std::shared_ptr<engine> engine, const std::shared_ptr<Operation>& op)
{
    return await_request(std::move(engine), request<decltype(op->result)>(op));
}

inline asio::awaitable<void> await_operation(std::shared_ptr<engine> engine,
                                             const std::shared_ptr<operation>& op)
{
    return await_request(std::move(engine), request<void>(op));
}

/// Closes the database and returns when it is closed. It may also be started inside a callback.
inline asio::awaitable<void> await_closing(std::shared_ptr<engine> engine)
{
    return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr)>(
        start_closing{}, asio::use_awaitable, std::move(engine), std::make_shared<operation>());
}

/// Starts a long-running task for a coroutine. The coroutine's cancellation slot refers to it
/// weakly; Asio clears the slot when the coroutine continues. It is `noexcept` because Asio cannot
/// pass an exception from here to the coroutine.
struct start_run {
    template <class Handler, class Run>
    void operator()(Handler handler, std::shared_ptr<Run> run) const noexcept
    {
        auto slot = asio::get_associated_cancellation_slot(handler);
        if (slot.is_connected()) {
            slot.assign([run = std::weak_ptr(run)](asio::cancellation_type /*any*/) {
                if (const auto running = run.lock()) {
                    running->cancel();
                }
            });
        }
        auto waiting = std::make_unique<caller>();
        try {
            waiting->set(std::move(handler), [] {});
        } catch (...) {
            // NOLINTNEXTLINE(bugprone-use-after-move): the caller has not taken it
            fail_unsubmitted(std::move(handler), std::current_exception());
            return;
        }
        run->start(std::move(waiting));
    }
};

/// Starts a long-running task with `run->start(caller)`, and returns when the task resumes the
/// caller. Every cancellation calls `run->cancel()`, on the thread that emits it.
template <class Run>
asio::awaitable<void> await_run(std::shared_ptr<Run> run)
{
    return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr)>(
        start_run{}, asio::use_awaitable, std::move(run));
}

/// Returns the function of a `std::stop_callback` that calls `run->cancel()`, unless the context of
/// `executor` is ending, which ends the task anyway.
template <class Run>
auto make_canceller(const asio::any_io_executor& executor, std::shared_ptr<Run> run)
{
    return [lifetime = context_lifetime::of(executor.context()), run = std::move(run)] {
        if (lifetime->pin()) {
            run->cancel();
            lifetime->unpin();
        }
    };
}

/// Runs a long-running task that `stop` can stop. That calls `run->cancel()`: on any thread,
/// possibly before `start` or after the task has ended.
template <class Run>
asio::awaitable<void> await_run(std::shared_ptr<Run> run, std::stop_token stop)
{
    // Otherwise, a coroutine started by co_spawn ignores every type but `terminal`.
    co_await asio::this_coro::reset_cancellation_state(asio::enable_total_cancellation());
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const std::stop_callback on_stop(std::move(stop), make_canceller(executor, run));
    co_await await_run(run);
}

/// Runs an operation for a caller that is not a coroutine; calls `on_done(failure)` on `executor`,
/// unless that context ends first.
template <class OnDone>
void perform(engine& owner, const asio::any_io_executor& executor, std::shared_ptr<operation> op,
             OnDone on_done)
{
    if (owner.is_forked_child()) {
        // Bypass `caller`: it locks mutexes, which a forked child must not do.
        asio::post(executor,
                   [on_done = std::move(on_done),
                    failure = std::make_exception_ptr(forked_error(owner.name()))]() mutable {
                       on_done(std::move(failure));
                   });
        return;
    }
    cancel_operation cancel{owner.weak_from_this(), op};
    op->set_caller(asio::bind_executor(executor, std::move(on_done)), std::move(cancel));
    owner.submit(std::move(op));
}

} // namespace skein::runtime
