#pragma once

#include <type_traits>

namespace skein::inline v0_3 {

/// g++ before version 13 destroys certain temporaries twice inside a `co_await` expression:
/// aggregates and lambdas that own something. Arguments that are lvalues or trivially destructible
/// are safe with every compiler.
#if defined(__GNUC__) && !defined(__clang__) && __GNUC__ < 13
template <class Argument>
inline constexpr bool is_safe_await_argument =
    std::is_lvalue_reference_v<Argument> ||
    std::is_trivially_destructible_v<std::remove_cvref_t<Argument>>;
#else
template <class Argument>
inline constexpr bool is_safe_await_argument = true;
#endif

} // namespace skein::inline v0_3
