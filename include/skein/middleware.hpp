#pragma once

#include <skein/asio.hpp>
#include <skein/detail/handler.hpp>
#include <skein/export.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::detail {

/// What a middleware calls to continue: the handler, or the next middleware. See `around`.
using next_handler = std::function<asio::awaitable<void>()>;

/// Awaits `work` and stores its outcome in `outcome`. Until then, `outcome` says that nothing has
/// failed and that there is no result. `on_end` is called however the work ends.
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void>
note_inner(asio::awaitable<handled> work, handled& outcome, std::function<void()> on_end);

/// Lets a handler that is called again in one claim find the steps that it has stored. `position`
/// remembers where the previous call began, and `leave_steps` where it ended.
SKEIN_EXPORT void rewind_steps(const job& held, std::optional<std::size_t>& position);
inline void rewind_steps(const message& /*held*/, std::optional<std::size_t>& /*position*/) {}
SKEIN_EXPORT void leave_steps(const job& held) noexcept;
inline void leave_steps(const message& /*held*/) noexcept {}

template <class Held, class Middleware>
struct surrounded {
    Middleware middleware;
    raw_handler<Held> inner;
};

template <class Held, class Middleware>
asio::awaitable<handled> call_surrounded(std::shared_ptr<surrounded<Held, Middleware>> chain,
                                         // NOLINTNEXTLINE(*-avoid-reference-coroutine-parameters)
                                         Held& held, payload_part part)
{
    handled outcome;
    outcome.how = handled::way::returned;
    std::optional<std::size_t> first_step;
    const next_handler next = [&] {
        rewind_steps(held, first_step);
        return note_inner(chain->inner(held, part), outcome, [&held] { leave_steps(held); });
    };
    co_await chain->middleware(held, next);
    if (!outcome.is_uninterruptible) {
        require_uninterrupted(held);
    }
    co_return outcome;
}

template <class Middleware, class Handler>
class surrounded_handler : public composed_handler {
public:
    using payload_type = typename payload_type_of<Handler>::type;

    surrounded_handler(Middleware middleware, Handler handler)
        : middleware_(std::move(middleware)), handler_(std::move(handler))
    {
    }

    [[nodiscard]] std::vector<std::string> kind_names() const { return kind_names_of(handler_); }
    void list_limits(std::vector<rate_limit>& limits) const { list_limits_of(handler_, limits); }

    template <class Held>
    raw_handler<Held> into_raw() &&
    {
        static_assert(
            std::is_invocable_r_v<asio::awaitable<void>, Middleware&, Held&, const next_handler&>,
            "a middleware is a coroutine: it takes the job (job&; message& for a "
            "transport) and next (const auto&, or const std::function<asio::awaitable<void>()>&), "
            "and returns asio::awaitable<void>");
        auto chain = std::make_shared<surrounded<Held, Middleware>>(surrounded<Held, Middleware>{
            std::move(middleware_), make_raw<Held, Handler>(std::move(handler_))});
        return
            [chain](Held& held, payload_part part) { return call_surrounded(chain, held, part); };
    }

private:
    Middleware middleware_;
    Handler handler_;
};

} // namespace skein::detail

namespace skein::inline v1_0 {

/// Wraps a handler in middleware: code that runs for every job, whatever its handler does.
///
///     const auto timed = [](skein::job& job, const auto& next) -> asio::awaitable<void> {
///         const auto start = std::chrono::steady_clock::now();
///         co_await next();
///         log(job.id(), std::chrono::steady_clock::now() - start);
///     };
///     co_await skein::run(emails, skein::around(timed, send));
///
/// `middleware`: a coroutine that takes the job (`message&` for a transport) and `next`. It may act
/// before and after `co_await next()`. Like a handler, it is copied, and all calls share the copy.
/// `next` calls the handler, or the next middleware. It is a
/// `std::function<asio::awaitable<void>()>`: a lambda takes it as `const auto&`; a plain function
/// names that type.
/// `handler`: whatever `run` takes: a handler, `handlers`, or another `around`. The outermost
/// middleware begins first and ends last. Middleware around `handlers` can call `job.kind()`.
///
/// **Results**: the handler's return value is kept as the job's result, as without middleware.
///
/// **Failures**: `next()` throws what the handler throws, and `permanent_failure` when the payload
/// cannot be decoded. The way in which the middleware ends decides the job's outcome. If it catches
/// a failure and returns, the job is done, without a result. A `suspension` also passes through it,
/// and takes effect even if it is caught. That is also all that a middleware sees of a step that
/// will be tried again; an observer gets the error. A middleware may catch a `step_failure` and
/// compensate in steps of its own, as a handler does.
///
/// **Without `next()`** the handler is not called, and the job is done when the middleware returns.
/// To postpone or refuse the job, throw `snooze` or `permanent_failure`. Calling `next()` again
/// calls the handler again; the last call counts. `next` is valid until the middleware ends.
///
/// **Cancellation** affects the handler and its middleware together: from then on, each `co_await`
/// of both throws `operation_aborted`. So does `next()` if the handler returns, and a middleware
/// that returns counts as if it had thrown that.
template <class Middleware, class Handler>
[[nodiscard]] detail::surrounded_handler<std::decay_t<Middleware>, std::decay_t<Handler>>
around(Middleware&& middleware, Handler&& handler)
{
    detail::require_passable<Middleware>();
    detail::require_passable<Handler>();
    return {std::forward<Middleware>(middleware), std::forward<Handler>(handler)};
}

} // namespace skein::inline v1_0
