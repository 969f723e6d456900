#pragma once

#include <skein/asio.hpp>
#include <skein/export.hpp>

#include <concepts>
#include <exception>
#include <optional>
#include <system_error>
#include <type_traits>
#include <utility>
#include <variant>
#include <version>

#ifdef __cpp_lib_expected
#include <expected>
#include <memory>
#endif

namespace skein::detail {

[[nodiscard]] SKEIN_EXPORT std::error_code code_of(const std::exception_ptr& failure) noexcept;

template <class Error>
concept failure_type =
    std::same_as<Error, std::exception_ptr> || std::same_as<Error, std::error_code>;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// The result of an operation, or the exception that it has thrown; see `as_expected`.
template <class Value>
class [[nodiscard]] expected {
public:
    /// `Value`, or `std::monostate` for an operation without a result.
    using value_type = std::conditional_t<std::is_void_v<Value>, std::monostate, Value>;

    /// Holds neither a result nor an exception. Asio's `co_spawn` and `||` need this constructor.
    expected() = default;

    /// Holds a result, or an exception.
    expected(std::in_place_t /*tag*/, value_type result) : value_(std::move(result)) {}
    // NOLINTNEXTLINE(bugprone-throw-keyword-missing): this only initializes a member
    explicit expected(std::exception_ptr failure) noexcept : failure_(std::move(failure)) {}

    /// Returns whether the operation has returned, whatever its result is.
    [[nodiscard]] bool has_value() const noexcept { return value_.has_value(); }

    /// Returns `has_value()`. It does not compile for an operation that returns a `bool`, such as
    /// `job::ack`, where it would be mistaken for the result.
    [[nodiscard]] explicit operator bool() const noexcept
        requires(!std::same_as<Value, bool>)
    {
        return has_value();
    }
    explicit operator bool() const // For this operation, write has_value() or value().
        requires std::same_as<Value, bool>
    = delete;

    /// Returns the result.
    ///
    /// Throws: the operation's exception, if it has failed.
    value_type& value() & { return checked_value(*this); }
    const value_type& value() const& { return checked_value(*this); } // NOLINT(*-use-nodiscard)
    value_type value() && { return std::move(checked_value(*this)); }

    /// Short for `value()`. Unlike those of `std::expected`, these operators check, and throw.
    value_type& operator*() & { return value(); }
    const value_type& operator*() const& { return value(); }
    value_type operator*() && { return std::move(value()); }
    value_type* operator->() { return std::addressof(value()); }
    const value_type* operator->() const { return std::addressof(value()); }

    /// Returns the operation's exception; null if it has succeeded.
    [[nodiscard]] const std::exception_ptr& error() const noexcept { return failure_; }

    /// Returns the code of the operation's exception, such as `errc::closed`. The code is empty
    /// only after a success: an exception without a code, which your own callback may throw, gives
    /// `std::errc::state_not_recoverable`.
    [[nodiscard]] std::error_code code() const noexcept { return detail::code_of(failure_); }

#ifdef __cpp_lib_expected
    /// Converts to a `std::expected` in C++23, which gets either `error()` or `code()`.
    template <detail::failure_type Error>
        requires std::copy_constructible<value_type>
    operator std::expected<Value, Error>() const& // NOLINT(google-explicit-constructor)
    {
        return converted<Error>(*this);
    }
    template <detail::failure_type Error>
    operator std::expected<Value, Error>() && // NOLINT(google-explicit-constructor)
    {
        return converted<Error>(std::move(*this));
    }
#endif

private:
#ifdef __cpp_lib_expected
    template <class Error, class Self>
    static std::expected<Value, Error> converted(Self&& self)
    {
        using result = std::expected<Value, Error>;
        if (self.failure_) {
            if constexpr (std::same_as<Error, std::error_code>) {
                return result(std::unexpect, self.code());
            } else {
                return result(std::unexpect, self.failure_);
            }
        }
        if constexpr (std::is_void_v<Value>) {
            return result();
        } else {
            return result(std::in_place, std::forward<Self>(self).value());
        }
    }
#endif

    static auto& checked_value(auto& self)
    {
        if (self.failure_) {
            std::rethrow_exception(self.failure_);
        }
        return self.value_.value();
    }

    std::optional<value_type> value_;
    std::exception_ptr failure_;
};

/// Runs any operation, and returns its failure as a value instead of throwing it.
///
///     if (const auto added = co_await skein::as_expected(emails.enqueue(mail))) {
///         remember(added->id);
///     } else if (added.code() == skein::errc::queue_full) { … }
///
/// Use it for each operation on either side of `||`. That operator waits for the first side that
/// *succeeds*, so `claim() || timer` would hide every error of the claim behind a timeout. On an
/// executor with several threads, `||` also needs a strand, such as that of a `task_group`'s task.
///
/// Cancellation: is passed on to `operation`, and returned like any other failure; see
/// `is_cancellation`. In a coroutine that was cancelled earlier, `co_await` itself throws.
template <class Value>
[[nodiscard]] asio::awaitable<expected<Value>> as_expected(asio::awaitable<Value> operation)
{
    std::exception_ptr failure;
    try {
        if constexpr (std::is_void_v<Value>) {
            co_await std::move(operation);
            co_return expected<Value>(std::in_place, {});
        } else {
            co_return expected<Value>(std::in_place, co_await std::move(operation));
        }
    } catch (...) {
        failure = std::current_exception();
    }
    co_return expected<Value>(std::move(failure));
}

} // namespace skein::inline v1_0
