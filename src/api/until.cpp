#include "runtime/asio.hpp"
#include "runtime/await.hpp"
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

    /// Runs the operation, and passes on the caller's cancellation. Call it once.
    [[nodiscard]] asio::awaitable<void> run()
    {
        const auto initiate = [](auto handler, const std::shared_ptr<cancellable_operation>& self) {
            auto slot = asio::get_associated_cancellation_slot(handler);
            if (slot.is_connected()) {
                slot.assign([weak = std::weak_ptr(self)](asio::cancellation_type /*any*/) {
                    // At once if possible, or the loser of a `||` could still take an event.
                    if (const auto running = weak.lock()) {
                        asio::dispatch(running->strand_, [running] { running->emit(); });
                    }
                });
            }
            asio::dispatch(self->strand_, [self, handler = std::move(handler)]() mutable {
                self->begin(std::move(handler));
            });
        };
        return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr)>(
            initiate, asio::use_awaitable, shared_from_this());
    }

    /// Safe from any thread, also before `run`.
    void cancel()
    {
        asio::post(strand_, [self = shared_from_this()] { self->emit(); });
    }

private:
    void emit()
    {
        is_cancelled_ = true;
        signal_.emit(asio::cancellation_type::terminal);
    }

    template <class Handler>
    void begin(Handler handler)
    {
        auto end = [self = shared_from_this(),
                    handler = std::move(handler)](std::exception_ptr failure) mutable {
            self->resume(std::move(handler), std::move(failure));
        };
        asio::co_spawn(strand_, std::move(operation_),
                       asio::bind_cancellation_slot(signal_.slot(), std::move(end)));
        if (is_cancelled_) {
            emit();
        }
    }

    /// A result reaches the caller in the same turn. Otherwise the other side of a `||` could win
    /// in between, and the result would be lost. A failure waits for its turn, so that the
    /// operation's coroutine has released the exception before another thread uses it.
    template <class Handler>
    void resume(Handler handler, std::exception_ptr failure)
    {
        const bool has_failed = failure != nullptr;
        const auto executor = asio::get_associated_executor(handler);
        auto resumption = asio::bind_executor(
            executor, [handler = std::move(handler), failure = std::move(failure)]() mutable {
                handler(std::move(failure));
            });
        if (has_failed) {
            asio::post(strand_, std::move(resumption));
        } else {
            asio::dispatch(std::move(resumption));
        }
    }

    const asio::any_io_executor strand_;
    asio::awaitable<void> operation_;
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
    const auto running =
        std::make_shared<api::cancellable_operation>(executor, std::move(operation));
    const std::stop_callback on_stop(stop, runtime::make_canceller(executor, running));
    try {
        co_await running->run();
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
