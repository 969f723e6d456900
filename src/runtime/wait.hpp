#pragma once

#include "runtime/await.hpp"
#include "runtime/task_executor.hpp"
#include "runtime/time.hpp"

#include <exception>
#include <memory>
#include <stop_token>
#include <type_traits>
#include <utility>

// Calls that wait for something, such as a claim. They outlast a database that is locked or out of
// reach, and they end when their `task_group` is stopped.

namespace skein::runtime {

/// Decides when a waiting call tries again.
class wait_attempts {
public:
    wait_attempts(std::shared_ptr<engine> database, timeout limit, std::stop_token stop);

    /// The timeout for the next attempt.
    [[nodiscard]] timeout time_left() const noexcept { return time_left_; }

    /// Lets the stop cancel an operation, unless the call does not wait.
    void make_stoppable(operation& op) const noexcept;

    /// Pauses after a failed attempt. Returns false if the time is up, and rethrows a failure that
    /// the caller must see.
    [[nodiscard]] asio::awaitable<bool> pause_after(std::exception_ptr failure);

private:
    [[nodiscard]] bool update_time_left() noexcept;

    const std::shared_ptr<engine> engine_;
    const timeout limit_;
    const std::stop_token stop_;
    const steady_time began_at_; ///< set only if there is a limit
    timeout time_left_;
    int failures_ = 0;
};

/// How a wait has ended, apart from its result.
struct wait_end {
    bool is_cancelled = false; ///< too late to keep the operation from taking effect
    std::stop_token task_stop; ///< of the caller's `task_group`
};

/// The conversion for `await_wait` that changes nothing.
struct whole_wait_result {
    template <class Result>
    Result operator()(Result result, const wait_end& /*end*/) const
    {
        return result;
    }
};

template <class MakeRequest>
using wait_result =
    std::remove_pointer_t<decltype(std::invoke_result_t<MakeRequest&, timeout>::result)>;

/// Runs `make_request(time_left)` until it succeeds, and returns `convert(result, end)`. The result
/// is empty if the limit has passed. `make_request` must own what it refers to.
template <class MakeRequest, class Convert = whole_wait_result>
asio::awaitable<std::invoke_result_t<Convert&, wait_result<MakeRequest>, wait_end>>
await_wait(std::shared_ptr<engine> engine, timeout limit, MakeRequest make_request,
           Convert convert = {})
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    wait_end end{.task_stop = stop_token_of(executor)};
    if (limit.is_immediate() && end.task_stop.stop_requested()) {
        end.task_stop = {}; // what a task begins after its stop is ordinary work
    }
    wait_attempts attempts(engine, limit, end.task_stop);
    wait_result<MakeRequest> result{};
    for (bool has_time = true; has_time;) {
        const auto attempt = make_request(attempts.time_left());
        attempts.make_stoppable(*attempt.op);
        std::exception_ptr failure;
        try {
            co_await await_operation(engine, attempt.op);
            result = std::move(*attempt.result);
            end.is_cancelled = attempt.op->is_cancel_requested();
            break;
        } catch (const error&) {
            failure = std::current_exception();
        }
        has_time = co_await attempts.pause_after(std::move(failure));
    }
    co_return convert(std::move(result), end);
}

} // namespace skein::runtime
