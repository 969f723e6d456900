#pragma once

#include "runtime/await.hpp"
#include "runtime/time.hpp"

#include <exception>
#include <memory>
#include <type_traits>
#include <utility>

// Calls that wait for something, such as a claim. They outlast transient errors.

namespace skein::runtime {

/// Decides when a waiting call tries again.
class wait_attempts {
public:
    wait_attempts(std::shared_ptr<engine> database, timeout limit);

    /// The timeout for the next attempt.
    [[nodiscard]] timeout time_left() const noexcept { return time_left_; }

    /// Pauses after a failed attempt. Returns false if the time is up, and rethrows a failure that
    /// the caller must see.
    [[nodiscard]] asio::awaitable<bool> pause_after(std::exception_ptr failure);

    /// Reads the clock. Returns whether any time is left.
    [[nodiscard]] bool update_time_left() noexcept;

private:
    const std::shared_ptr<engine> engine_;
    const timeout limit_;
    const steady_time began_at_; ///< set only if there is a limit
    timeout time_left_;
    int failures_ = 0;
};

/// The conversion for `await_wait` that changes nothing.
struct whole_wait_result {
    template <class Result>
    Result operator()(Result result, bool /*is_cancelled*/) const
    {
        return result;
    }
};

template <class MakeRequest>
using wait_result =
    std::remove_pointer_t<decltype(std::invoke_result_t<MakeRequest&, timeout>::result)>;

/// Runs `make_request(time_left)` until it succeeds, and returns `convert(result, is_cancelled)`.
/// The result is empty if the limit has passed. `is_cancelled` tells of a cancellation that came
/// too late to keep the operation from taking effect. `make_request` must own what it refers to.
/// If `convert` has a function `begin`, that is called first, unless the limit allows no wait.
template <class MakeRequest, class Convert = whole_wait_result>
asio::awaitable<std::invoke_result_t<Convert&, wait_result<MakeRequest>, bool>>
await_wait(std::shared_ptr<engine> engine, timeout limit, MakeRequest make_request,
           Convert convert = {})
{
    if constexpr (requires { convert.begin(); }) {
        if (!limit.is_immediate()) {
            convert.begin();
        }
    }
    wait_attempts attempts(engine, limit);
    wait_result<MakeRequest> result{};
    bool is_cancelled = false;
    for (bool has_time = true; has_time;) {
        const auto attempt = make_request(attempts.time_left());
        std::exception_ptr failure;
        try {
            co_await await_operation(engine, attempt.op);
            result = std::move(*attempt.result);
            is_cancelled = attempt.op->is_cancel_requested();
            break;
        } catch (const error&) {
            failure = std::current_exception();
        }
        has_time = co_await attempts.pause_after(std::move(failure));
    }
    co_return convert(std::move(result), is_cancelled);
}

} // namespace skein::runtime
