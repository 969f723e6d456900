#include "backend/events.hpp"
#include "backend/queue.hpp"
#include "backend/transport.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"

#include <skein/blocking.hpp>
#include <skein/error.hpp>
#include <skein/retry.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>
#include <memory>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <utility>

namespace skein::worker {

namespace {

/// One call of a plain function on the user's executor, for `runtime::await_run`.
///
/// The work, the lease and the engine belong to the awaiting coroutine. Whoever ends the wait for a
/// thread pins the coroutine's context before it touches them, and then resumes the coroutine.
class blocking_call final : public runtime::context_listener,
                            public std::enable_shared_from_this<blocking_call> {
public:
    blocking_call(asio::any_io_executor executor, backend::lease& lease, runtime::engine& engine,
                  detail::blocking_work work)
        : executor_(std::move(executor)), handler_(lease.handler), engine_(engine),
          work_(std::move(work))
    {
    }

    void start(std::unique_ptr<runtime::caller> caller)
    {
        caller_ = std::move(caller);
        handler_.begin_wait(engine_.steady_now());
        ++handler_.queued_calls;
        if (*handler_.is_worker_stopping) {
            end_wait([this] { withdraw(); });
            return;
        }
        // The executor leaves this object, which may outlive its context.
        asio::post(std::exchange(executor_, {}), posted_call(shared_from_this()));
    }

    void cancel()
    {
        stop_.request_stop();
        end_wait([] { std::rethrow_exception(runtime::cancelled_failure()); });
    }

    /// Lets another worker have the task, if the function still waits for a thread.
    void give_up(const std::string& task_name)
    {
        end_wait([&] {
            engine_.log_soon(log_level::warning,
                             runtime::in_one_line(task_name +
                                                  " has waited for a thread for as "
                                                  "long as its lease, and is given back"));
            throw snooze(duration::zero());
        });
    }

    /// The context waits for a function that is running, so that should end soon.
    void context_ended() noexcept override { stop_.request_stop(); }

private:
    /// What the executor runs. It fails the call if the executor's context destroys it instead.
    class posted_call {
    public:
        explicit posted_call(std::shared_ptr<blocking_call> call) noexcept : call_(std::move(call))
        {
        }
        posted_call(posted_call&&) noexcept = default;
        posted_call& operator=(posted_call&&) = delete;

        ~posted_call()
        {
            if (call_) {
                call_->end_wait([] {
                    throw std::runtime_error("the executor ended before it ran the handler");
                });
            }
        }

        void operator()() const
        {
            call_->end_wait([this] { call_->run(); });
        }

    private:
        std::shared_ptr<blocking_call> call_;
    };

    void run()
    {
        if (*handler_.is_worker_stopping) {
            withdraw();
        }
        work_(stop_.get_token());
    }

    [[noreturn]] void withdraw()
    {
        handler_.is_withdrawn = true;
        std::rethrow_exception(runtime::cancelled_failure());
    }

    /// Runs `step`, and resumes the coroutine with what it throws. Only the first call does so.
    template <class Step>
    void end_wait(const Step& step) noexcept
    {
        if (has_wait_ended_.exchange(true) || !caller_->pin()) {
            return;
        }
        std::exception_ptr failure;
        try {
            --handler_.queued_calls;
            handler_.end_wait(engine_.steady_now());
            step();
        } catch (...) {
            failure = std::current_exception();
        }
        caller_->unpin();
        caller_->resume(std::move(failure));
    }

    asio::any_io_executor executor_; ///< empty after `start`
    backend::handler_state& handler_;
    runtime::engine& engine_;
    const detail::blocking_work work_;
    std::stop_source stop_;
    std::unique_ptr<runtime::caller> caller_;
    std::atomic<bool> has_wait_ended_ = false;
};

bool runs_on(const runtime::engine& database, const asio::any_io_executor& executor)
{
    // A database with a thread of its own reports the system executor.
    const asio::execution_context* const context = &database.user_executor().context();
    return context == &executor.context() && context != &asio::system_executor().context();
}

/// A job or a message, as far as its wait for a thread depends on it.
struct waiting_task {
    std::shared_ptr<runtime::engine> engine;
    std::string name;
    duration lease_length;
};

asio::awaitable<void> await_call(std::shared_ptr<blocking_call> call, waiting_task task)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    runtime::context_lifetime::of(executor.context())->watch(call);
    // Functions that hang keep their threads, and heartbeats would keep this task forever.
    const duration patience = std::min<duration>(task.lease_length, std::chrono::years{1});
    const std::unique_ptr<skein::alarm> alarm = task.engine->make_alarm(executor);
    alarm->set(std::chrono::duration_cast<std::chrono::nanoseconds>(patience),
               [weak = std::weak_ptr(call), name = std::move(task.name)] {
                   if (const auto waiting = weak.lock()) {
                       waiting->give_up(name);
                   }
               });
    co_await runtime::await_run(std::move(call));
}

} // namespace

} // namespace skein::worker

namespace skein::detail {

asio::awaitable<void> run_blocking(const asio::any_io_executor& executor, const job& held,
                                   blocking_work work)
{
    backend::job_lease& lease = *backend::job_lease::of(held);
    const std::shared_ptr<runtime::engine>& engine = lease.queue->engine();
    return worker::await_call(
        std::make_shared<worker::blocking_call>(executor, lease, *engine, std::move(work)),
        {engine, backend::name_of_job(lease.queue->name(), held.id()),
         std::chrono::seconds{lease.visibility}});
}

asio::awaitable<void> run_blocking(const asio::any_io_executor& executor, const message& held,
                                   blocking_work work)
{
    backend::message_lease& lease = *backend::message_lease::of(held);
    const std::shared_ptr<runtime::engine>& engine = lease.transport->engine();
    return worker::await_call(
        std::make_shared<worker::blocking_call>(executor, lease, *engine, std::move(work)),
        {engine, "message " + std::to_string(held.seq()), duration(lease.visibility)});
}

bool runs_database(const asio::any_io_executor& executor, const job& held)
{
    return worker::runs_on(*backend::job_lease::of(held)->queue->engine(), executor);
}

bool runs_database(const asio::any_io_executor& executor, const message& held)
{
    return worker::runs_on(*backend::message_lease::of(held)->transport->engine(), executor);
}

void pass_gate(asio::awaitable<void> gate, const std::stop_token& stop)
{
    constexpr std::chrono::seconds patience{10};
    std::optional<std::exception_ptr> outcome;
    asio::io_context context(1);
    asio::co_spawn(context, std::move(gate), [&](const std::exception_ptr& failure) {
        outcome = failure;
        context.stop();
    });
    const std::stop_callback interrupt(stop, [&] { context.stop(); });
    context.run_for(patience);
    if (stop.stop_requested()) {
        std::rethrow_exception(runtime::cancelled_failure());
    }
    if (!outcome) {
        throw snooze(duration::zero());
    }
    if (*outcome) {
        std::rethrow_exception(*outcome);
    }
}

void require_executor(const asio::any_io_executor& executor)
{
    if (!executor) {
        throw error(errc::invalid_argument,
                    "executor: must not be empty; pass an executor such as pool.get_executor()");
    }
}

std::stop_token stop_token_of(const job& held)
{
    return backend::job_lease::of(held)->handler.stop_token();
}

std::stop_token stop_token_of(const message& held)
{
    return backend::message_lease::of(held)->handler.stop_token();
}

} // namespace skein::detail
