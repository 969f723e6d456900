#pragma once

#include <skein/detail/shared_function.hpp>

#include <concepts>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::detail {

/// The value of a `required` member while its whole group of options is left out.
struct left_out_t {};
inline constexpr left_out_t left_out;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// A `Value` that an initializer cannot leave out.
///
/// Options that mean something only together with another one are grouped in a struct, whose first
/// member has this type. So `{.unique = {.key = "k", .period = 1h}}` compiles, and
/// `{.unique = {.period = 1h}}` does not. Neither does `.key = std::nullopt`: leave out the whole
/// group instead. A `std::optional` that is only known at run time is accepted. Otherwise it is
/// used like the `Value` itself.
template <class Value>
struct required : Value {
    using Value::Value;

    required() = delete; // This member cannot be left out: give it a value.

    required(std::nullopt_t) = delete; // Give it a value, or leave out the options that it is in.

    /// Takes `value`.
    // NOLINTNEXTLINE(google-explicit-constructor)
    constexpr required(Value value) : Value(std::move(value)) {}

    /// Takes a list of strings in braces.
    required(std::initializer_list<std::string> list)
        requires std::same_as<Value, std::optional<std::vector<std::string>>>
        : Value(list)
    {
    }

    /// Not for users: skein makes empty options with it.
    // NOLINTNEXTLINE(google-explicit-constructor)
    constexpr required(detail::left_out_t /*unused*/) : Value() {}
};

/// Reports the progress of an operation that works in slices, such as `queue::cancel_many`.
///
///     co_await queue.cancel_many({.all = true}, [&](std::size_t count) { bar.set(count); });
///
/// The function is copied or moved. It is called after the commit of each slice, on the executor of
/// the awaiting coroutine, with the number that the operation would return if it ended there. So
/// after a cancellation or an error, the last call tells what was done; only after
/// `errc::outcome_unknown` may one more slice have been committed. If the function throws, the
/// operation ends with that exception.
class progress_callback {
public:
    /// Makes a callback that does nothing.
    progress_callback() = default;

    /// Copies or moves `function`. An empty one does nothing.
    template <std::invocable<std::size_t> Function>
        requires(!std::same_as<std::remove_cvref_t<Function>, progress_callback>)
    progress_callback(Function&& function) // NOLINT(google-explicit-constructor)
    {
        if constexpr (std::is_assignable_v<std::remove_cvref_t<Function>&, std::nullptr_t>) {
            if (function == nullptr) {
                return;
            }
        }
        function_ = detail::shared_function(std::forward<Function>(function));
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

} // namespace skein::inline v1_0
