#pragma once

#include <concepts>
#include <functional>
#include <type_traits>
#include <utility>

// Recognizes the results of `std::bind_front`. Their call operator is a template, so only the
// function that they hold can say which payload a handler takes.
namespace skein::detail {

/// The types of the arguments of a call of `std::bind_front`.
template <class Function, class... Bound>
struct binding {};

template <class Type, class Function, class... Bound>
concept result_of_bind_front =
    (std::is_member_function_pointer_v<Function> ||
     (std::is_pointer_v<Function> && std::is_function_v<std::remove_pointer_t<Function>>)) &&
    std::same_as<Type,
                 decltype(std::bind_front(std::declval<Function>(), std::declval<Bound>()...))>;

/// The standard leaves the result's type open. So this takes the arguments of the type's template,
/// and checks that `std::bind_front` makes that very type of them. No other wrapper can match.
template <class Type>
struct binding_of {};
template <template <bool, class...> class Wrapper, bool side, class Function, class... Bound>
    requires result_of_bind_front<Wrapper<side, Function, Bound...>, Function, Bound...>
struct binding_of<Wrapper<side, Function, Bound...>> {
    using type = binding<Function, Bound...>;
};

template <class Type>
concept bound_function = requires { typename binding_of<Type>::type; };

} // namespace skein::detail
