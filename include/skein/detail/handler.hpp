#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/decision.hpp>
#include <skein/detail/handler_kinds.hpp>
#include <skein/detail/plain_callback.hpp>
#include <skein/detail/signature.hpp>
#include <skein/export.hpp>
#include <skein/job.hpp>
#include <skein/message.hpp>
#include <skein/payload.hpp>
#include <skein/rate_limit.hpp>
#include <skein/retry.hpp>
#include <skein/worker_options.hpp>

#include <concepts>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::core {
struct permit_wait;
} // namespace skein::core

// How `run` calls handlers. Internal: to write a handler, see <skein/worker.hpp>.
namespace skein::detail {

/// The outcome of one call of a handler.
struct handled {
    enum class way {
        returned,
        failed,
        failed_for_good,
        snoozed,
        released,
        unavailable,
        suspended,
        suspended_in_race, ///< in one branch of Asio's `||` or `&&`
        kind_unknown,
        out_of_order ///< it has not kept the order of its job's steps
    };

    way how = way::failed;
    std::string reason;                ///< why it failed, or why it has no result
    std::optional<std::string> result; ///< the JSON text of the returned value
    duration delay{0};                 ///< how long it is snoozed
    /// What the job waits for instead of a delay, if `throttled` has snoozed it.
    std::shared_ptr<const core::permit_wait> permit_wait;
    std::exception_ptr damage; ///< the failure, if its code is `errc::damaged`
    /// Whether a plain function without a token has returned, which no cancellation can have cut
    /// short.
    bool is_uninterruptible = false;
};

/// The outcome that a handler's exception stands for.
[[nodiscard]] SKEIN_EXPORT handled handled_failure(const std::exception_ptr& failure);

/// The text of an exception of any type; never empty.
[[nodiscard]] SKEIN_EXPORT std::string text_of(const std::exception_ptr& failure);

/// The text as a JSON string. Bytes that are not UTF-8 become U+FFFD.
[[nodiscard]] SKEIN_EXPORT std::string json_string(std::string_view text);

/// Awaits a call of a handler. A failure becomes part of the returned outcome.
[[nodiscard]] SKEIN_EXPORT asio::awaitable<handled> outcome_of(asio::awaitable<handled> work);

/// The token that fires when the worker cancels the handler of this job or message.
[[nodiscard]] SKEIN_EXPORT std::stop_token stop_token_of(const job& held);
[[nodiscard]] SKEIN_EXPORT std::stop_token stop_token_of(const message& held);

/// Called when a handler returns. Throws `operation_aborted` if the worker has interrupted it,
/// unless it has settled its job or message.
SKEIN_EXPORT void require_uninterrupted(const job& held);
SKEIN_EXPORT void require_uninterrupted(const message& held);

/// Makes `outcome` a permanent failure, because another attempt would only repeat the work.
SKEIN_EXPORT void refuse_result(const std::exception_ptr& cause, handled& outcome);

/// Tells a job that its handler returns a value, which an early `ack` would lose.
SKEIN_EXPORT void expect_result(const job& held) noexcept;

/// Returns the JSON text that is kept for a returned string; see `job_end::result`.
[[nodiscard]] SKEIN_EXPORT std::string encode_string_result(std::string_view text);

struct batch_function;

/// A handler in the form that `run` takes. `Held` is `job` or `message`.
template <class Held>
struct handler_function {
    std::function<asio::awaitable<handled>(Held&)> call; ///< throws nothing
    handler_kinds kinds;
    std::vector<rate_limit> limits = {}; ///< of each `throttled` in it
    /// Replaces `call` if the handler is made by `batched`.
    std::shared_ptr<const batch_function> batches = {};
};

/// The part of a payload that a handler gets; absent: all of it. A job's payload is not read before
/// it is needed, because reading it makes the attempt count.
using payload_part = std::optional<std::string_view>;

/// A handler of any form. It throws what the handler throws.
template <class Held>
using raw_handler = std::function<asio::awaitable<handled>(Held&, payload_part)>;

/// The base of handlers made of others, such as `handlers`. They have
///
///     template <class Held> raw_handler<Held> into_raw() &&;
///     using payload_type = …; // what the innermost handler takes
///
/// Those that may contain others also have `kind_names` and `list_limits`; see `kind_names_of` and
/// `list_limits_of`.
class composed_handler {};

template <class Handler>
concept composed = std::derived_from<Handler, composed_handler>;

/// Types that a handler can return: nothing, a string, or a value with a codec.
template <class Type>
concept storable =
    std::is_void_v<Type> || std::convertible_to<const Type&, std::string_view> || encodable<Type>;

/// What a handler takes: the job, its payload, or both in this order.
template <class Held, class... Parameters>
struct handler_parameters {
    static constexpr bool are_accepted = false;
};
template <class Held>
struct handler_parameters<Held, Held&> {
    static constexpr bool are_accepted = true;
    static constexpr bool have_payload = false;
};
template <class Held, class Payload>
    requires(!std::same_as<std::remove_cvref_t<Payload>, Held>)
struct handler_parameters<Held, Payload> {
    static constexpr bool are_accepted = true;
    static constexpr bool have_payload = true;
    static constexpr bool have_held = false;
    using payload = Payload;
};
template <class Held, class Payload>
    requires(!std::same_as<std::remove_cvref_t<Payload>, Held>)
struct handler_parameters<Held, Held&, Payload> {
    static constexpr bool are_accepted = true;
    static constexpr bool have_payload = true;
    static constexpr bool have_held = true;
    using payload = Payload;
};

template <class Held, class Parameters>
struct handler_form;
template <class Held, class... Parameters>
struct handler_form<Held, std::tuple<Parameters...>> : handler_parameters<Held, Parameters...> {};

template <class Held, class Handler>
using form_of = handler_form<Held, typename signature<Handler>::parameters>;

/// What a handler yields: the result of its coroutine, or what a plain function returns.
template <class Returned>
struct yielded {
    using type = std::decay_t<Returned>;
};
template <class Result, class Executor>
struct yielded<asio::awaitable<Result, Executor>> {
    using type = Result;
};
template <class Result>
struct yielded<decision<Result>> : yielded<asio::awaitable<Result>> {};

template <class Handler>
using result_of = typename yielded<typename signature<Handler>::result>::type;

/// A coroutine of Boost.Asio where skein uses standalone Asio, or the reverse.
template <class Handler>
concept handler_of_other_asio = requires(typename signature<Handler>::result& work) {
    requires !is_awaitable<typename signature<Handler>::result>;
    typename signature<Handler>::result::executor_type;
    work.await_ready();
};

/// The type of a handler's last parameter; void if it has none, or if that is unknown.
template <class Handler>
struct payload_type_of {
    using type = void;
};
template <has_signature Handler>
    requires(std::tuple_size_v<typename signature<Handler>::parameters> > 0)
struct payload_type_of<Handler> {
    using parameters = typename signature<Handler>::parameters;
    using type =
        std::remove_cvref_t<std::tuple_element_t<std::tuple_size_v<parameters> - 1, parameters>>;
};
template <composed Handler>
struct payload_type_of<Handler> {
    using type = typename Handler::payload_type;
};

/// Returns the only kinds that a handler takes; none if it may take any.
template <class Handler>
std::vector<std::string> kind_names_of([[maybe_unused]] const Handler& handler)
{
    using payload = typename payload_type_of<Handler>::type;
    if constexpr (composed<Handler> && requires { handler.kind_names(); }) {
        return handler.kind_names();
    } else if constexpr (has_kind<payload>) {
        return {std::string(declared_kind<payload>()->name)};
    } else {
        return {};
    }
}

/// Throws the exception that makes a worker give its job back for one that knows the job's kind.
[[noreturn]] SKEIN_EXPORT void refuse_kind(const std::string& reason);

/// Returns the payload inside an envelope, or the whole text if it is not one. For another kind,
/// throws what `handlers` throws for an unknown one.
[[nodiscard]] SKEIN_EXPORT std::string_view payload_of_kind(std::string_view kind,
                                                            std::string_view text);

/// Decodes the payload. If a payload of the right kind cannot be decoded, the failure is permanent.
template <class Value>
Value decoded(std::string_view payload)
{
    if constexpr (has_kind<Value>) {
        payload = payload_of_kind(declared_kind<Value>()->name, payload);
    }
    try {
        if constexpr (has_kind<Value> || raw_text<Value>) {
            return decode_bare<Value>(payload);
        } else {
            return decode_without_kind<Value>(payload);
        }
    } catch (...) {
        if (!has_kind<Value> && is_envelope(payload)) {
            refuse_kind(text_of(std::current_exception()));
        }
        throw permanent_failure("the payload cannot be decoded: " +
                                text_of(std::current_exception()));
    }
}

template <class Result>
std::string encoded(const Result& result)
{
    if constexpr (std::convertible_to<const Result&, std::string_view>) {
        return encode_string_result(result);
    } else {
        return encode_payload(result);
    }
}

/// Keeps the result of a handler that has returned.
template <class Result>
void record_result(const Result& result, handled& outcome)
{
    try {
        outcome.result = encoded(result);
    } catch (...) {
        refuse_result(std::current_exception(), outcome);
    }
}

/// Awaits a handler's work.
template <class Result> // `outcome` lives in the frame that awaits this
// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
asio::awaitable<void> record_outcome(asio::awaitable<Result> work, handled& outcome)
{
    outcome.how = handled::way::returned;
    if constexpr (std::is_void_v<Result>) {
        co_await std::move(work);
    } else {
        const Result result = co_await std::move(work);
        record_result(result, outcome);
    }
}

/// The payload as the handler takes it; a placeholder, and nothing is read, if it takes none.
template <class Handler, class Held>
auto payload_for(Held& held, payload_part part)
{
    using form = form_of<Held, Handler>;
    if constexpr (form::have_payload) {
        return decoded<std::remove_cvref_t<typename form::payload>>(part ? *part : held.payload());
    } else {
        return std::tuple<>();
    }
}

/// Calls a handler with the arguments that it takes. All of them must outlive its work.
template <class Held, class Handler, class Value>
decltype(auto) invoke_handler(Handler& handler, Held& held, Value& value,
                              const std::stop_token& stop)
{
    const auto invoke = [&]<class... Arguments>(Arguments&&... arguments) -> decltype(auto) {
        if constexpr (signature<Handler>::takes_stop_token) {
            return handler(std::forward<Arguments>(arguments)..., stop);
        } else {
            return handler(std::forward<Arguments>(arguments)...);
        }
    };
    using form = form_of<Held, Handler>;
    if constexpr (!form::have_payload) {
        return invoke(held);
    } else if constexpr (form::have_held) {
        return invoke(held, static_cast<typename form::payload&&>(value));
    } else {
        return invoke(static_cast<typename form::payload&&>(value));
    }
}

/// Calls a handler. The handler and `held` live until that call has ended.
template <class Held, class Handler>
// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
asio::awaitable<handled> call(std::shared_ptr<Handler> handler, Held& held, payload_part part)
{
    auto value = payload_for<Handler>(held, part);
    const std::stop_token stop =
        signature<Handler>::takes_stop_token ? stop_token_of(held) : std::stop_token();
    if constexpr (std::same_as<Held, job> && !std::is_void_v<result_of<Handler>>) {
        expect_result(held);
    }
    handled outcome;
    co_await record_outcome(invoke_handler(*handler, held, value, stop), outcome);
    require_uninterrupted(held);
    co_return outcome;
}

/// Refuses a handler that would have to be copied and cannot be, and says how to pass it.
template <class Argument>
consteval void require_passable()
{
    static_assert(std::constructible_from<std::decay_t<Argument>, Argument>,
                  "this handler cannot be copied: pass it as std::move(handler)");
}

/// Refuses a coroutine or plain function that cannot be called, and says what can.
template <class Held, class Handler>
consteval void require_callable()
{
    static_assert(!std::is_member_function_pointer_v<Handler>,
                  "a member function needs its object: pass std::bind_front(&mailer::send, "
                  "object), where object is a pointer or a std::shared_ptr");
    static_assert(
        has_signature<Handler> || !bound_function<Handler>,
        "the arguments of this std::bind_front do not fit its function: bind the object of a "
        "member function, and then only the parameters before the job and the payload");
    static_assert(
        has_signature<Handler> || bound_function<Handler>,
        "skein cannot see which parameters this handler takes, because it has no operator(), or "
        "one that is overloaded or a template. For a lambda, write the type of its payload instead "
        "of auto. For a member function, use std::bind_front(&mailer::send, object). Wrap anything "
        "else, such as std::bind, in a lambda");
    if constexpr (has_signature<Handler>) {
        static_assert(form_of<Held, Handler>::are_accepted,
                      "a handler takes the job (job&), its payload (T), or both (job&, T), and may "
                      "take a std::stop_token last; one for a transport takes message& instead of "
                      "job&, and one in skein::batched takes skein::batch<T>&");
        static_assert(std::same_as<Held, job> || std::is_void_v<result_of<Handler>>,
                      "a message has no result: its handler returns nothing. So does the handler "
                      "of a batch, which keeps results with mark_done(result)");
        static_assert(storable<result_of<Handler>>,
                      "what a handler returns is kept as JSON: it returns a string, a type with "
                      "a payload_codec (see <skein/json.hpp>), or nothing");
        if constexpr (requires { typename form_of<Held, Handler>::payload; }) {
            static_assert(
                decodable<std::remove_cvref_t<typename form_of<Held, Handler>::payload>>,
                "a payload is taken as std::string_view, as std::string, or as a type with a "
                "payload_codec (see <skein/json.hpp>); a handler of batches needs skein::batched");
        }
    }
}

/// Checks a handler's signature, and refuses a plain function, which would block the worker's
/// executor.
template <class Held, class Handler>
consteval void require_handler()
{
    if constexpr (has_signature<Handler>) {
        static_assert(
            is_awaitable<typename signature<Handler>::result>,
            "a handler is a coroutine: it returns asio::awaitable. A plain function "
            "needs an executor to run on: skein::blocking(pool.get_executor(), function)");
    }
    require_callable<Held, Handler>();
}

/// Erases the type of a handler. All calls share one copy of the handler.
template <class Held, class Handler>
raw_handler<Held> make_raw(Handler handler)
{
    if constexpr (composed<Handler>) {
        return std::move(handler).template into_raw<Held>();
    } else if constexpr (handler_of_other_asio<Handler>) {
        static_assert(!handler_of_other_asio<Handler>, SKEIN_DETAIL_WRONG_ASIO);
        return {};
    } else {
        require_handler<Held, Handler>();
        auto shared = std::make_shared<Handler>(std::move(handler));
        return [shared](Held& held, payload_part part) { return call(shared, held, part); };
    }
}

/// Appends the limit of each `throttled` in a handler.
template <class Handler>
void list_limits_of(const Handler& handler, std::vector<rate_limit>& limits)
{
    if constexpr (composed<Handler> && requires { handler.list_limits(limits); }) {
        handler.list_limits(limits);
    }
}

/// Converts the argument of `run`.
template <class Held, class Argument>
handler_function<Held> make_handler(Argument&& handler)
{
    require_passable<Argument>();
    using type = std::decay_t<Argument>;
    handler_kinds kinds = kinds_of_payload<typename payload_type_of<type>::type>();
    kinds.names = kind_names_of<type>(handler);
    std::vector<rate_limit> limits;
    list_limits_of(handler, limits);
    auto raw = make_raw<Held, type>(std::forward<Argument>(handler));
    return {[raw = std::move(raw)](Held& held) { return outcome_of(raw(held, std::nullopt)); },
            std::move(kinds), std::move(limits)};
}

/// Converts a handler that is made by `batched`.
template <class Held, class Argument>
    requires is_batched<std::decay_t<Argument>>
handler_function<Held> make_handler(Argument&& handler)
{
    require_passable<Argument>();
    return std::decay_t<Argument>(std::forward<Argument>(handler)).template into_function<Held>();
}

} // namespace skein::detail
