#pragma once

#include <optional>

namespace skein::detail {

/// The value of a `required` member while its whole group of options is left out.
struct left_out_t {};
inline constexpr left_out_t left_out;

} // namespace skein::detail

namespace skein::inline v0_3 {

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

    /// Copies `value`.
    constexpr required(const Value& value) : Value(value) {} // NOLINT(google-explicit-constructor)

    /// Not for users: skein makes empty options with it.
    // NOLINTNEXTLINE(google-explicit-constructor)
    constexpr required(detail::left_out_t /*unused*/) : Value() {}
};

} // namespace skein::inline v0_3
