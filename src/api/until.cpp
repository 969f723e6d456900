#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/caller.hpp"
#include "runtime/errors.hpp"
#include "runtime/task_strand.hpp"

#include <skein/error.hpp>
#include <skein/until.hpp>

#include <exception>
#include <memory>
#include <utility>

namespace skein::api {

namespace {

/// Runs the operation of `until` as a coroutine with a cancellation signal of its own, so that the
/// caller's coroutine is not cancelled. The coroutine and the signal share one strand.
class cancellable_operation : public std::enable_shared_from_this<cancellable_operation> {
public:
    cancellable_operation(const asio::any_io_executor& executor, asio::awaitable<void> operation)
        : strand_(runtime::is_task_strand(executor) ? executor
                                                    : runtime::make_task_strand(executor)),
          operation_(std::move(operation))
    {
    }

    // Thread-safe, for `runtime::await_stoppable`.

    void start(std::unique_ptr<runtime::caller> caller)
    {
        caller_ = std::move(caller);
        asio::post(strand_, [self = shared_from_this()] { self->begin(); });
    }

    void cancel()
    {
        asio::post(strand_, [self = shared_from_this()] {
            self->is_cancelled_ = true;
            self->signal_.emit(asio::cancellation_type::terminal);
        });
    }

private:
    void begin()
    {
        if (is_cancelled_) {
            caller_->resume(runtime::cancelled_failure());
            return;
        }
        // Posted, so that the coroutine has released its exception before another thread uses it.
        const auto end = [self = shared_from_this()](std::exception_ptr failure) {
            asio::post(self->strand_, [self, failure = std::move(failure)]() mutable {
                self->caller_->resume(std::move(failure));
            });
        };
        asio::co_spawn(strand_, std::move(operation_),
                       asio::bind_cancellation_slot(signal_.slot(), end));
    }

    const asio::any_io_executor strand_;
    asio::awaitable<void> operation_;
    std::unique_ptr<runtime::caller> caller_;
    asio::cancellation_signal signal_;
    bool is_cancelled_ = false;
};

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<bool> until(std::stop_token stop, asio::awaitable<void> operation)
{
    if (stop.stop_requested()) {
        co_return false;
    }
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const asio::cancellation_state outside = co_await asio::this_coro::cancellation_state;
    auto running = std::make_shared<api::cancellable_operation>(executor, std::move(operation));
    try {
        co_await runtime::await_stoppable(std::move(running), stop);
    } catch (const std::exception& failure) {
        if (is_cancellation(failure) && stop.stop_requested() &&
            outside.cancelled() == asio::cancellation_type::none) {
            co_return false;
        }
        throw;
    }
    co_return true;
}

} // namespace skein::inline v1_0
