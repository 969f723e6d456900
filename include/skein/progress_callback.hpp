#pragma once

#include <skein/detail/await_argument.hpp>

#include <concepts>
#include <cstddef>
#include <functional>
#include <type_traits>
#include <utility>

namespace skein::inline v0_3 {

/// Follows an operation that works in slices, such as `queue::cancel_many`.
///
///     auto show = [&](std::size_t count) { bar.set(count); };
///     co_await queue.cancel_many({.all = true}, show);
///
/// The function is copied. It is called after the commit of each slice, on the executor of the
/// awaiting coroutine, with the number that the operation would return if it ended there. So after
/// a cancellation or an error, the last call tells what was done; only after
/// `errc::outcome_unknown` may one more slice have been committed. If the function throws, the
/// operation ends with that exception.
class progress_callback {
public:
    /// Makes a callback that does nothing.
    progress_callback() = default;

    /// Copies `function`.
    template <std::invocable<std::size_t> Function>
        requires(!std::same_as<std::remove_cvref_t<Function>, progress_callback>)
    progress_callback(Function&& function) // NOLINT(google-explicit-constructor)
        : function_(std::forward<Function>(function))
    {
        static_assert(is_safe_await_argument<Function>,
                      "this temporary is always refused, because inside co_await g++ 12 would "
                      "destroy it twice. Name the callback "
                      "first: auto show = [...](std::size_t count) {...};");
    }

    /// Calls the function, if there is one.
    void operator()(std::size_t count) const
    {
        if (function_) {
            function_(count);
        }
    }

private:
    std::function<void(std::size_t)> function_;
};

} // namespace skein::inline v0_3
