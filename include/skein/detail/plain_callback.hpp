#pragma once

#include <skein/asio.hpp>
#include <skein/decision.hpp>

#include <type_traits>

namespace skein::detail {

template <class Type>
inline constexpr bool is_awaitable = false;
template <class Result, class Executor>
inline constexpr bool is_awaitable<asio::awaitable<Result, Executor>> = true;
template <class Result>
inline constexpr bool is_awaitable<decision<Result>> = true;

/// Refuses a callback that returns an awaitable where nothing awaits it: it would compile, but its
/// work would never be done.
template <class Function, class... Arguments>
consteval void require_plain_callback()
{
    if constexpr (std::is_invocable_v<Function&, Arguments...>) {
        static_assert(
            !is_awaitable<std::invoke_result_t<Function&, Arguments...>>,
            "this callback returns an awaitable that nobody would await, so that its work "
            "would be lost: write a plain function without co_await, and in a transaction "
            "the verbs that take it first, such as queue.enqueue(tx, payload)");
    }
}

/// `std::expected`, and its likenesses in other libraries.
template <class Type>
concept carries_error = requires(Type& result) {
    result.has_value();
    result.error();
};

/// Also refuses a callback of a transaction that could return an error, and so commit.
template <class Function, class Transaction>
consteval void require_transaction_callback()
{
    require_plain_callback<Function, Transaction&>();
    if constexpr (std::is_invocable_v<Function&, Transaction&>) {
        static_assert(!carries_error<std::invoke_result_t<Function&, Transaction&>>,
                      "a transaction commits whenever its callback returns, also with an error in "
                      "an expected: throw the error instead, which rolls the transaction back");
    }
}

} // namespace skein::detail
