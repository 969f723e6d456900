#pragma once

#include <skein/asio.hpp>
#include <skein/detail/await_argument.hpp>
#include <skein/detail/plain_callback.hpp>
#include <skein/export.hpp>
#include <skein/payload_codec.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

// Converts between the typed functions of `job::step` and the texts that the library stores.
namespace skein::detail {

/// The function of a step, which returns the text to store. Exactly one member is set.
struct step_function {
    std::function<std::string()> plain = {};
    std::function<asio::awaitable<std::string>()> coroutine = {};
    std::function<std::string(transaction&)> in_transaction = {};
};

template <class Function>
struct step_return : std::invoke_result<Function&, transaction&> {};
template <std::invocable<> Function>
struct step_return<Function> : std::invoke_result<Function&> {};

template <class Returned>
struct step_value {
    using type = std::remove_cvref_t<Returned>;
};
template <class Value>
struct step_value<asio::awaitable<Value>> {
    using type = Value;
};

/// The value of a step that has this function.
template <class Function>
using step_value_of = typename step_value<typename step_return<Function>::type>::type;

/// Types that own their data, and that can be written to the database and read again.
template <class Value>
concept replayable = std::same_as<Value, std::string> || (encodable<Value> && decodable<Value>);

/// Refuses a function that cannot be a step, and says what can.
template <class Argument>
consteval void require_step()
{
    using function = std::decay_t<Argument>;
    static_assert(is_safe_await_argument<Argument>,
                  SKEIN_DETAIL_REFUSED_TEMPORARY(
                      "Capture by reference, which is safe in a step: job.step(name, [&] {...});"));
    static_assert(std::copy_constructible<function>,
                  "the function of a step is copied: capture by reference");
    static_assert(std::invocable<function&> || std::invocable<function&, transaction&>,
                  "the function of a step takes nothing, or a skein::transaction&");
    if constexpr (!std::invocable<function&>) {
        require_plain_callback<function, transaction&>();
    }
    static_assert(std::is_void_v<step_value_of<function>> || replayable<step_value_of<function>>,
                  "the value of a step is stored: it returns nothing, a std::string, or a type "
                  "with a payload_codec (include <skein/json.hpp> for numbers, containers and "
                  "types with to_json)");
}

template <class Value>
[[nodiscard]] std::string encode_step(const Value& value)
{
    if constexpr (std::same_as<Value, std::string>) {
        return value;
    } else {
        return encode_payload(value);
    }
}

template <class Function, class... Arguments>
[[nodiscard]] std::string call_step(Function& function, Arguments&... arguments)
{
    if constexpr (std::is_void_v<step_value_of<Function>>) {
        function(arguments...);
        return {};
    } else {
        return encode_step(function(arguments...));
    }
}

template <class Value>
asio::awaitable<std::string> encode_awaited(asio::awaitable<Value> work)
{
    std::string text;
    if constexpr (std::is_void_v<Value>) {
        co_await std::move(work);
    } else {
        const Value value = co_await std::move(work);
        text = encode_step(value);
    }
    co_return text;
}

/// The result keeps `function` alive, as a lambda that is a coroutine needs.
template <class Function>
[[nodiscard]] step_function make_step_function(Function function)
{
    step_function made;
    if constexpr (!std::invocable<Function&>) {
        made.in_transaction = [function](transaction& tx) mutable {
            return call_step(function, tx);
        };
    } else if constexpr (is_awaitable<std::invoke_result_t<Function&>>) {
        made.coroutine = [function]() mutable { return encode_awaited(function()); };
    } else {
        made.plain = [function]() mutable { return call_step(function); };
    }
    return made;
}

/// Throws `errc::invalid_payload`. `subject` is "step" or "signal", and `failure` what the codec
/// has thrown.
[[noreturn]] SKEIN_EXPORT void refuse_stored_value(std::string_view subject, std::string_view name,
                                                   const std::exception_ptr& failure);

template <class Value>
[[nodiscard]] Value decode_stored(std::string_view subject, std::string_view name,
                                  std::string_view text)
{
    try {
        return decode_payload<Value>(text);
    } catch (...) {
        refuse_stored_value(subject, name, std::current_exception());
    }
}

/// Even the first run of a step returns its decoded text, so that all runs get the same value.
template <class Value>
asio::awaitable<Value> decode_step(asio::awaitable<std::string> step, std::string name)
{
    [[maybe_unused]] const std::string text = co_await std::move(step);
    if constexpr (!std::is_void_v<Value>) {
        co_return decode_stored<Value>("step", name, text);
    }
}

template <class Value>
asio::awaitable<std::optional<Value>>
decode_signal(asio::awaitable<std::optional<std::string>> wait, std::string name)
{
    const std::optional<std::string> text = co_await std::move(wait);
    std::optional<Value> value;
    if (text) {
        value.emplace(decode_stored<Value>("signal", name, *text));
    }
    co_return value;
}

} // namespace skein::detail
