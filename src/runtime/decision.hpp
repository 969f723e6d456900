#pragma once

#include "runtime/await.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"

#include <skein/decision.hpp>

#include <atomic>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

namespace skein::runtime {

/// A write that is final once it is called, such as an ack. Unlike an operation, it begins before
/// it is awaited, cannot be cancelled, and is repeated after a transient error. Repeating it must
/// therefore be harmless.
///
/// The operation that it has under way keeps it alive. A coroutine may watch it:
///
///     unawaited ── co_await ─────▶ awaited
///        │  ▲                       │  │
///        │  └─── a cancellation ────┘  │
///        └─────────▶ ended ◀───────────┘
class decision : public completion_listener, public std::enable_shared_from_this<decision> {
public:
    /// When the first attempt begins. One that waits for company also begins once it is awaited.
    enum class timing { at_once, with_company };

    /// Submits the first attempt. If it throws, nothing is decided.
    void start(timing when = timing::at_once);

    /// Calls `handler(failure)` after the end, or after a cancellation. Call it at most once.
    template <class Handler>
    void await(asio::cancellation_slot slot, Handler handler) noexcept
    {
        try {
            engine_.require_not_forked();
            engine_.hurry();
            if (slot.is_connected()) {
                slot.assign([weak = weak_from_this()](asio::cancellation_type /*any*/) {
                    if (const std::shared_ptr<decision> self = weak.lock()) {
                        self->cancel_wait();
                    }
                });
            }
            // The handler owns this object.
            caller_.set(std::move(handler),
                        [this] { change_state(state::awaited, state::unawaited); });
        } catch (...) {
            // NOLINTNEXTLINE(bugprone-use-after-move): the caller has not taken it
            fail_unsubmitted(std::move(handler), std::current_exception());
            return;
        }
        if (!change_state(state::unawaited, state::awaited)) {
            caller_.resume(std::move(failure_));
        }
    }

protected:
    /// The derived class must keep the engine alive.
    explicit decision(engine& database) noexcept : engine_(database) {}

    [[nodiscard]] virtual std::shared_ptr<operation> make_attempt() = 0;

    /// Returns an operation that must complete before the first attempt, or null.
    [[nodiscard]] virtual std::shared_ptr<operation> make_prerequisite() { return nullptr; }

    /// Whether the number of these decisions is unbounded. If so, one that nobody awaits is given
    /// up in a long outage.
    [[nodiscard]] virtual bool can_pile_up() const noexcept { return true; }

    /// Whether to retry after this failure; by default, if it is transient.
    [[nodiscard]] virtual bool outlasts(const std::exception_ptr& failure) const;

    /// Called once, while the last attempt still exists.
    virtual void on_end(bool is_committed) noexcept = 0;

    /// What is written, for the log: "the outcome of job 7".
    [[nodiscard]] virtual std::string subject() const = 0;

private:
    enum class state { unawaited, awaited, ended };

    void on_complete(std::exception_ptr failure, caller_group& callers) noexcept final;
    [[nodiscard]] bool try_again_after(const std::exception_ptr& failure);
    void end(std::exception_ptr failure, caller_group& callers) noexcept;
    void submit_attempt(timing when = timing::at_once);
    void submit(std::shared_ptr<operation> op);
    void cancel_wait() noexcept;
    bool change_state(state from, state to) noexcept
    {
        return state_.compare_exchange_strong(from, to);
    }

    engine& engine_;
    std::atomic<state> state_ = state::unawaited;
    caller caller_;              ///< set before the state is `awaited`
    std::exception_ptr failure_; ///< set before the state is `ended`

    // These need no lock: only `on_complete` uses them after the start, one call at a time.
    bool is_pausing_ = false;
    int failures_ = 0;
    std::optional<steady_time> unawaited_since_;
};

/// Waits for the end of a decision, and returns `convert(decided->result)`.
template <class Decision, class Convert = whole_result>
auto await_decision(std::shared_ptr<Decision> decided, Convert convert = {})
{
    using result = std::invoke_result_t<Convert&, decltype(decided->result)>;
    const auto initiate = [convert](auto handler, const std::shared_ptr<Decision>& target) {
        const auto slot = asio::get_associated_cancellation_slot(handler);
        const auto executor = asio::get_associated_executor(handler);
        auto resume = [handler = std::move(handler), target,
                       convert](std::exception_ptr failure) mutable {
            result value = failure ? result() : convert(std::move(target->result));
            handler(std::move(failure), std::move(value));
        };
        // The coroutine may end on another thread, and free `target`, before `await` returns.
        std::shared_ptr(target)->await(slot, asio::bind_executor(executor, std::move(resume)));
    };
    return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr, result)>(
        initiate, asio::use_awaitable, std::move(decided));
}

/// A decision that consists of one request, whose result says whether it has changed anything.
class simple_decision final : public decision {
public:
    /// `make_request` must keep the engine alive.
    simple_decision(engine& database, std::string subject,
                    std::function<request<bool>()> make_request)
        : decision(database), subject_(std::move(subject)), make_request_(std::move(make_request))
    {
    }

    bool result = false;

private:
    std::shared_ptr<operation> make_attempt() override
    {
        request<bool> attempt = make_request_();
        attempt_result_ = attempt.result;
        return std::move(attempt.op);
    }

    void on_end(bool is_committed) noexcept override { result = is_committed && *attempt_result_; }
    [[nodiscard]] std::string subject() const override { return subject_; }

    const std::string subject_;
    const std::function<request<bool>()> make_request_;
    const bool* attempt_result_ = nullptr;
};

/// Starts a decision, and returns the wait for it. If the caller drops the wait, the decision
/// shares its commit with the caller's next operation. The wait is allocated first, so that nothing
/// is decided if this throws.
template <class Decision, class Convert = whole_result>
auto decide(const std::shared_ptr<Decision>& made, Convert convert = {})
{
    auto wait = await_decision(made, convert);
    made->start(decision::timing::with_company);
    return wait;
}

/// The error with which a decision was refused at its call. It is logged unless somebody takes it.
class refusal {
public:
    refusal(const std::shared_ptr<engine>& database, std::exception_ptr failure) noexcept
        : engine_(database), failure_(std::move(failure))
    {
    }

    refusal(refusal&& other) noexcept : engine_(std::move(other.engine_)), failure_(other.take()) {}
    refusal& operator=(refusal&&) = delete;
    ~refusal();

    [[nodiscard]] std::exception_ptr take() noexcept { return std::exchange(failure_, nullptr); }

private:
    std::shared_ptr<engine> engine_;
    std::exception_ptr failure_;
};

template <class Result>
asio::awaitable<Result> await_refusal(refusal refused)
{
    co_await asio::this_coro::executor; // makes this function a coroutine
    std::rethrow_exception(refused.take());
}

/// The body of every public verb that returns a `skein::decision`. It is like `await_verb`, and
/// `prepare` returns the result of `decide`.
template <class Prepare>
auto decision_verb(const std::shared_ptr<engine>& engine, Prepare prepare)
{
    using result = typename std::invoke_result_t<Prepare&>::value_type;
    engine->require_outside_callback();
    try {
        return skein::decision<result>(prepare());
    } catch (...) {
        return skein::decision<result>(
            await_refusal<result>(refusal(engine, std::current_exception())));
    }
}

} // namespace skein::runtime
