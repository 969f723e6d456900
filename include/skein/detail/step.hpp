#pragma once

#include <skein/asio.hpp>
#include <skein/decision.hpp>
#include <skein/detail/plain_callback.hpp>
#include <skein/detail/shared_function.hpp>
#include <skein/export.hpp>
#include <skein/payload_codec.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

// Converts between the typed functions of `job::step` and the texts that the library stores.
namespace skein::detail {

/// The function of a step, which returns the text to store. Exactly one function is set.
struct step_function {
    std::function<std::string()> plain = {};
    std::function<asio::awaitable<std::string>()> coroutine = {};
    std::function<std::string(transaction&)> in_transaction = {};
};

/// Takes the stored text of a step or a signal. Throws if the text does not fit its type.
using step_decoder = std::function<void(std::string_view)>;

/// Throws an exception which tells the library that a step has done its work, but that its codec
/// has thrown `failure`.
[[noreturn]] SKEIN_EXPORT void refuse_step_value(const std::exception_ptr& failure);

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
template <class Value>
struct step_value<decision<Value>> : step_value<asio::awaitable<Value>> {};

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
    static_assert(std::invocable<function&> || std::invocable<function&, transaction&>,
                  "the function of a step takes nothing, or a skein::transaction&");
    if constexpr (!std::invocable<function&>) {
        require_transaction_callback<function, transaction>();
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
        try {
            return encode_payload(value);
        } catch (...) {
            refuse_step_value(std::current_exception());
        }
    }
}

template <class Function, class... Arguments>
[[nodiscard]] std::string call_step(Function& function, Arguments&... arguments)
{
    if constexpr (std::is_void_v<std::invoke_result_t<Function&, Arguments&...>>) {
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

/// Wraps the user's function. The result keeps it alive, because a coroutine lambda refers
/// to its own captures.
template <class Argument>
[[nodiscard]] step_function make_step_function(Argument&& argument)
{
    using owned = std::decay_t<Argument>;
    auto function = shared_function(std::forward<Argument>(argument));
    step_function made;
    if constexpr (!std::invocable<owned&>) {
        made.in_transaction = [function](transaction& tx) { return call_step(function, tx); };
    } else if constexpr (is_awaitable<std::invoke_result_t<owned&>>) {
        made.coroutine = [function] { return encode_awaited(function()); };
    } else {
        made.plain = [function] { return call_step(function); };
    }
    return made;
}

/// Receives the value of a step or a signal. The library calls the decoder, because it must know
/// when that fails. Even the first run returns the decoded text, so all runs get the same value.
template <class Value>
class step_result {
public:
    [[nodiscard]] step_decoder decoder() const
    {
        return
            [slot = slot_](std::string_view text) { slot->emplace(decode_payload<Value>(text)); };
    }

    [[nodiscard]] asio::awaitable<Value> after(asio::awaitable<void> step) const
    {
        return take<Value>(std::move(step), slot_);
    }

    [[nodiscard]] asio::awaitable<std::optional<Value>>
    optional_after(asio::awaitable<void> wait) const
    {
        return take<std::optional<Value>>(std::move(wait), slot_);
    }

private:
    using shared_slot = std::shared_ptr<std::optional<Value>>;

    template <class Result>
    static asio::awaitable<Result> take(asio::awaitable<void> work, shared_slot slot)
    {
        co_await std::move(work);
        if constexpr (std::same_as<Result, Value>) {
            co_return std::move(**slot);
        } else {
            co_return std::move(*slot);
        }
    }

    shared_slot slot_ = std::make_shared<std::optional<Value>>();
};

template <>
class step_result<void> {
public:
    [[nodiscard]] static step_decoder decoder()
    {
        return [](std::string_view /*text*/) {};
    }

    [[nodiscard]] static asio::awaitable<void> after(asio::awaitable<void> step) { return step; }
};

} // namespace skein::detail
