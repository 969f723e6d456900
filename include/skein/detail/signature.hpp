#pragma once

#include <skein/detail/bound_function.hpp>

#include <concepts>
#include <stop_token>
#include <tuple>
#include <type_traits>

// Finds out what a handler takes and returns.
namespace skein::detail {

template <class Parameter>
concept stop_parameter =
    std::same_as<Parameter, std::stop_token> || std::same_as<Parameter, const std::stop_token&>;

/// A handler's parameters, without the stop token that may follow them.
template <class... Parameters>
struct parameter_list {
    using parameters = std::tuple<Parameters...>;
    static constexpr bool takes_stop_token = false;
};
template <class First, stop_parameter Token>
struct parameter_list<First, Token> {
    using parameters = std::tuple<First>;
    static constexpr bool takes_stop_token = true;
};
template <class First, class Second, stop_parameter Token>
struct parameter_list<First, Second, Token> {
    using parameters = std::tuple<First, Second>;
    static constexpr bool takes_stop_token = true;
};

/// The parameters and the result of a callable that is not overloaded.
template <class Function>
struct signature {};
template <class Result, class... Parameters>
struct signature<Result (*)(Parameters...)> : parameter_list<Parameters...> {
    using result = Result;
    using function = Result(Parameters...);
};
template <class Result, class... Parameters>
struct signature<Result (*)(Parameters...) noexcept> : signature<Result (*)(Parameters...)> {};
template <class Result, class Object, class... Parameters>
struct signature<Result (Object::*)(Parameters...)> : signature<Result (*)(Parameters...)> {};
template <class Result, class Object, class... Parameters>
struct signature<Result (Object::*)(Parameters...) const> : signature<Result (*)(Parameters...)> {};
template <class Result, class Object, class... Parameters>
struct signature<Result (Object::*)(Parameters...) noexcept>
    : signature<Result (*)(Parameters...)> {};
template <class Result, class Object, class... Parameters>
struct signature<Result (Object::*)(Parameters...) const noexcept>
    : signature<Result (*)(Parameters...)> {};
template <class Result, class Object, class... Parameters>
struct signature<Result (Object::*)(Parameters...) &> : signature<Result (*)(Parameters...)> {};
template <class Result, class Object, class... Parameters>
struct signature<Result (Object::*)(Parameters...) const&> : signature<Result (*)(Parameters...)> {
};
template <class Result, class Object, class... Parameters>
struct signature<Result (Object::*)(Parameters...) & noexcept>
    : signature<Result (*)(Parameters...)> {};
template <class Result, class Object, class... Parameters>
struct signature<Result (Object::*)(Parameters...) const & noexcept>
    : signature<Result (*)(Parameters...)> {};
template <class Object>
    requires requires { &Object::operator(); }
struct signature<Object> : signature<decltype(&Object::operator())> {};

template <class Handler>
concept has_signature = requires { typename signature<Handler>::result; };

/// The signature that is left of a function type when its first parameters are bound. There is none
/// if too many are.
template <class Function, class... Bound>
struct remaining_signature {};
template <class Function>
struct remaining_signature<Function> : signature<Function*> {};
template <class Result, class First, class... Parameters, class Argument, class... Bound>
struct remaining_signature<Result(First, Parameters...), Argument, Bound...>
    : remaining_signature<Result(Parameters...), Bound...> {};

template <has_signature Function, class... Bound>
    requires std::is_pointer_v<Function>
struct signature<binding<Function, Bound...>>
    : remaining_signature<typename signature<Function>::function, Bound...> {};
template <has_signature Member, class Object, class... Bound>
    requires std::is_member_function_pointer_v<Member>
struct signature<binding<Member, Object, Bound...>>
    : remaining_signature<typename signature<Member>::function, Bound...> {};
template <bound_function Function>
struct signature<Function> : signature<typename binding_of<Function>::type> {};

} // namespace skein::detail
