#pragma once

#include <skein/asio.hpp>
#include <skein/detail/handler.hpp>
#include <skein/export.hpp>
#include <skein/job.hpp>
#include <skein/message.hpp>

#include <concepts>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::detail {

/// One call of a plain function, with its arguments bound.
using blocking_work = std::function<void(const std::stop_token&)>;

/// Runs `work` on `executor`, and throws what it throws. A cancellation withdraws work that has not
/// begun, and otherwise only fires its token. The awaiting coroutine is neither resumed nor
/// destroyed while `work` runs, so `work` may refer to its frame.
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void> run_blocking(const asio::any_io_executor& executor,
                                                              const job& held, blocking_work work);
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void>
run_blocking(const asio::any_io_executor& executor, const message& held, blocking_work work);

/// What must succeed right before a plain function is called, such as taking a permit. It is
/// awaited on the function's thread, because the wait for that thread may be long.
template <class Held>
using start_gate = std::function<asio::awaitable<void>(Held&, payload_part)>;

/// Blocks until `gate` has ended, and throws what it throws. Gives up if `stop` fires, and throws
/// `snooze` if the database does not answer, which may need this very thread.
SKEIN_EXPORT void pass_gate(asio::awaitable<void> gate, const std::stop_token& stop);

/// Whether the database of this job or message runs on the context of `executor`.
[[nodiscard]] SKEIN_EXPORT bool runs_database(const asio::any_io_executor& executor,
                                              const job& held);
[[nodiscard]] SKEIN_EXPORT bool runs_database(const asio::any_io_executor& executor,
                                              const message& held);

/// Throws `errc::invalid_argument` for an empty executor.
SKEIN_EXPORT void require_executor(const asio::any_io_executor& executor);

/// Decodes the payload, calls the function, and encodes its result, all on the calling thread.
template <class Held, class Function>
handled call_plain(Function& function, Held& held, payload_part part, const std::stop_token& stop)
{
    handled outcome;
    outcome.how = handled::way::returned;
    auto value = payload_for<Function>(held, part);
    if constexpr (signature<Function>::takes_stop_token) {
        std::ignore = stop_token_of(held); // tells its steps that they can see a cancellation
    }
    if constexpr (std::is_void_v<typename signature<Function>::result>) {
        invoke_handler(function, held, value, stop);
    } else {
        if constexpr (std::same_as<Held, job>) {
            expect_result(held);
        }
        record_result(invoke_handler(function, held, value, stop), outcome);
    }
    if constexpr (signature<Function>::takes_stop_token) {
        require_uninterrupted(held);
    } else {
        outcome.is_uninterruptible = true;
    }
    return outcome;
}

template <class Held, class Function>
struct gated_function {
    asio::any_io_executor executor;
    std::vector<start_gate<Held>> gates;
    Function function;
};

template <class Held, class Function>
asio::awaitable<handled> call_blocking(std::shared_ptr<gated_function<Held, Function>> shared,
                                       // NOLINTNEXTLINE(*-avoid-reference-coroutine-parameters)
                                       Held& held, payload_part part)
{
    // A thread that the database needs cannot wait for a gate, so the gates then come first.
    std::span<const start_gate<Held>> gates = shared->gates;
    if (!gates.empty() && runs_database(shared->executor, held)) {
        for (const start_gate<Held>& gate : shared->gates) {
            co_await gate(held, part);
        }
        gates = {};
    }
    handled outcome;
    co_await run_blocking(shared->executor, held, [&](const std::stop_token& stop) {
        for (const start_gate<Held>& gate : gates) {
            pass_gate(gate(held, part), stop);
        }
        outcome = call_plain(shared->function, held, part, stop);
    });
    co_return outcome;
}

template <class Function>
class blocking_handler : public composed_handler {
public:
    using payload_type = typename payload_type_of<Function>::type;

    blocking_handler(asio::any_io_executor executor, Function function)
        : executor_(std::move(executor)), function_(std::move(function))
    {
        static_assert(!composed<Function>,
                      "skein::blocking takes a plain function, so it goes innermost: "
                      "skein::around(middleware, skein::blocking(executor, function))");
        if constexpr (has_signature<Function>) {
            static_assert(!is_awaitable<typename signature<Function>::result>,
                          "skein::blocking takes a plain function; pass a coroutine without it");
        }
        require_executor(executor_);
    }

    template <class Held>
    raw_handler<Held> into_raw(std::vector<start_gate<Held>> gates = {}) &&
    {
        require_callable<Held, Function>();
        using state = gated_function<Held, Function>;
        auto shared = std::make_shared<state>(
            state{std::move(executor_), std::move(gates), std::move(function_)});
        return
            [shared](Held& held, payload_part part) { return call_blocking(shared, held, part); };
    }

private:
    asio::any_io_executor executor_;
    Function function_;
};

template <class Handler>
inline constexpr bool is_blocking = false;
template <class Function>
inline constexpr bool is_blocking<blocking_handler<Function>> = true;

/// Whether a handler is made by `blocking`, or wraps one that is.
template <class Handler>
inline constexpr bool contains_blocking = false;
template <template <class...> class Wrapper, class... Parts>
    requires composed<Wrapper<Parts...>>
inline constexpr bool contains_blocking<Wrapper<Parts...>> =
    is_blocking<Wrapper<Parts...>> || (contains_blocking<Parts> || ...);

/// Whether a handler's `into_raw` takes start gates.
template <class Handler>
inline constexpr bool takes_gates = is_blocking<Handler>;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// Turns a plain function that blocks or computes for a long time into a handler. The function runs
/// on `executor`, while the worker continues extending leases and watching time limits:
///
///     asio::thread_pool pool(4);
///     const auto render = [](scene input, std::stop_token stop) {
///         for (const tile& part : input.tiles) {
///             if (stop.stop_requested()) {
///                 return; // the job is not done, and runs again
///             }
///             draw(part);
///         }
///     };
///     co_await skein::run(scenes, skein::blocking(pool, render),
///                         {.concurrency = 4, .time_limit = 10min});
///
/// `executor`: where the function runs, usually that of a thread pool, or the pool itself. It must
/// outlive the run. Calls run in parallel if the executor allows that, so data that they share
/// needs a lock.
/// `function`: takes what a handler of `run` takes, and returns its result directly; it returns
/// nothing for a message. What it returns or throws has the same meaning as for a coroutine. It is
/// copied or moved. The payload is decoded, and the result encoded, on `executor`, too. Use
/// `sync_wait` for operations such as `job.step` and `job.sleep`; the database must then run on
/// another thread.
/// Returns: a handler for `run`, `testing::drain`, `handlers` or `around`.
/// Throws: `errc::invalid_argument` for an empty executor.
///
/// **Slots.** A call counts toward the worker's `concurrency` from its claim until the function has
/// ended. Time spent waiting for a thread of `executor` does not count toward the time limit. But
/// no other worker can take the job meanwhile, so choose a concurrency near the number of threads.
/// A job that has waited for as long as one lease, for example because functions hang, is snoozed
/// without a delay with a warning. When the worker is stopped, waiting jobs are given back at once.
///
/// **Cancellation** cannot interrupt a function. It fires the `std::stop_token` that the function
/// may take as its last parameter; see `run` for when that happens. A function that returns after
/// its token has fired counts as if it had thrown `operation_aborted`. One that takes no token has
/// done its job when it returns. A function that has not begun yet is not called.
///
/// A function that ignores its token keeps its slot and its lease, like any handler. Its job, its
/// payload and its captures stay valid until it ends, and the worker's `io_context` does not run
/// out of work before that. Destroying that context fires the token, and waits for the function.
template <class Function>
[[nodiscard]] detail::blocking_handler<std::decay_t<Function>>
blocking(asio::any_io_executor executor, Function&& function)
{
    detail::require_passable<Function>();
    return {std::move(executor), std::forward<Function>(function)};
}

/// Turns a plain function into a handler that runs on a context, such as an `asio::thread_pool`.
/// See the overload that takes an executor for the details.
template <std::derived_from<asio::execution_context> Context, class Function>
[[nodiscard]] auto blocking(Context& context, Function&& function)
{
    return skein::blocking(context.get_executor(), std::forward<Function>(function));
}

} // namespace skein::inline v1_0
