#pragma once

#include <skein/asio.hpp>
#include <skein/blocking.hpp>
#include <skein/detail/handler.hpp>
#include <skein/export.hpp>
#include <skein/job.hpp>
#include <skein/rate_limit.hpp>
#include <skein/worker_options.hpp>

#include <concepts>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::inline v1_0 {
template <class Payload>
class batch;
} // namespace skein::inline v1_0

// How `run` calls batch handlers. Internal: to write one, see <skein/batch.hpp>.
namespace skein::detail {

/// A job of a batch.
struct batch_entry {
    job* held = nullptr;
    std::optional<handled> mark = {}; ///< replaces the outcome of the call for this job
};

/// A batch handler in the form that `run` takes.
struct batch_function {
    batch_options options;
    /// Throws what the handler throws.
    std::function<asio::awaitable<handled>(std::span<batch_entry>)> call;
};

/// The part of a `batch` that does not depend on the type of its payloads.
class batch_base {
public:
    batch_base(const batch_base&) = delete;
    batch_base& operator=(const batch_base&) = delete;

protected:
    explicit batch_base(std::span<batch_entry> entries) noexcept : entries_(entries) {}
    ~batch_base() = default;

private:
    friend struct batch_access;

    std::span<batch_entry> entries_; ///< including the jobs whose payloads cannot be decoded
    std::vector<std::optional<std::size_t>> step_positions_; ///< for each middleware and each job
};

// With these overloads, `blocking`, `throttled` and `around` take a batch in place of a job.
[[nodiscard]] SKEIN_EXPORT std::stop_token stop_token_of(const batch_base& held);
SKEIN_EXPORT void require_uninterrupted(const batch_base& held);
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void>
run_blocking(const asio::any_io_executor& executor, const batch_base& held, blocking_work work);
[[nodiscard]] SKEIN_EXPORT bool runs_database(const asio::any_io_executor& executor,
                                              const batch_base& held);
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void>
await_turn(const rate_limit& limit, const std::optional<std::string>& key, const batch_base& held);
SKEIN_EXPORT void rewind_steps(batch_base& held, std::optional<std::size_t>& position);
SKEIN_EXPORT void leave_steps(const batch_base& held) noexcept;

/// What the library does with a batch, and a handler cannot.
struct batch_access {
    /// Decodes the payloads, and calls the handler with those that are valid. The handler and the
    /// entries live until the call has ended.
    template <class Payload>
    static asio::awaitable<handled> call(const raw_handler<batch<Payload>>* handler,
                                         std::span<batch_entry> entries)
    {
        batch<Payload> jobs(entries);
        handled outcome;
        if (jobs.size() != 0) {
            outcome = co_await (*handler)(jobs, std::nullopt);
        }
        co_return outcome;
    }

    static const job& first_job(const batch_base& held) noexcept { return *held.entries_[0].held; }
    static std::span<batch_entry> entries(const batch_base& held) noexcept { return held.entries_; }
    static auto& step_positions(batch_base& held) noexcept { return held.step_positions_; }
};

template <class Parameter>
inline constexpr bool is_batch = false;
template <class Payload>
inline constexpr bool is_batch<batch<Payload>> = true;

template <class Handler>
class batched_handler : public composed_handler {
public:
    using payload_type = void;

    batched_handler(Handler handler, batch_options options)
        : handler_(std::move(handler)), options_(options)
    {
    }

    /// For `make_handler`.
    template <class Held>
    handler_function<Held> into_function() &&
    {
        using parameter = typename payload_type_of<Handler>::type;
        static_assert(std::same_as<Held, job>,
                      "a transport has no batches: skein::batched is for queues and relays");
        static_assert(is_batch<parameter>,
                      "the handler of skein::batched takes skein::batch<T>&, with T written out, "
                      "and may take a std::stop_token after it");
        using payload = typename parameter::payload_type;
        handler_function<Held> function;
        function.kinds = kinds_of_payload<payload>();
        if constexpr (has_kind<payload>) {
            function.kinds.names.emplace_back(declared_kind<payload>()->name);
        }
        auto call = [raw = make_raw<parameter, Handler>(std::move(handler_))](
                        std::span<batch_entry> entries) {
            return batch_access::call<payload>(&raw, entries);
        };
        function.batches =
            std::make_shared<const batch_function>(batch_function{options_, std::move(call)});
        return function;
    }

    template <class Held>
    raw_handler<Held> into_raw() &&
    {
        static_assert(std::is_void_v<Held>,
                      "skein::batched goes outermost: "
                      "skein::batched(skein::around(middleware, handler), options)");
        return {};
    }

    /// For `stream::relay`.
    [[nodiscard]] batch_options options() const noexcept { return options_; }
    [[nodiscard]] Handler into_sink() && { return std::move(handler_); }

private:
    Handler handler_;
    batch_options options_;
};

} // namespace skein::detail
