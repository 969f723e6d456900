#pragma once

#include <skein/detail/bound_function.hpp>

#include <memory>
#include <type_traits>

/// The message for an argument that fails `is_safe_await_argument`.
#define SKEIN_DETAIL_REFUSED_TEMPORARY(advice)                                                     \
    advice                                                                                         \
        " (With g++ 12, skein refuses this temporary in every call, also in sync_wait. That "      \
        "compiler may destroy it twice in a coroutine, and skein cannot tell where it is called.)"

namespace skein::detail {

/// Whether a temporary of this type is known to be safe with g++ 12.
template <class Type>
inline constexpr bool is_safe_temporary = std::is_trivially_destructible_v<Type>;
template <class Object>
inline constexpr bool is_safe_temporary<std::shared_ptr<Object>> = true;
template <class Function, class... Bound>
inline constexpr bool is_safe_temporary<binding<Function, Bound...>> =
    (is_safe_temporary<Bound> && ...);
template <bound_function Type>
inline constexpr bool is_safe_temporary<Type> = is_safe_temporary<typename binding_of<Type>::type>;

/// g++ before version 13 destroys certain temporaries twice inside a `co_await` expression:
/// aggregates and lambdas that own something. Lvalues are safe with every compiler.
#if defined(__GNUC__) && !defined(__clang__) && __GNUC__ < 13
template <class Argument>
inline constexpr bool is_safe_await_argument =
    std::is_lvalue_reference_v<Argument> || is_safe_temporary<std::remove_cvref_t<Argument>>;
#else
template <class Argument>
inline constexpr bool is_safe_await_argument = true;
#endif

} // namespace skein::detail
