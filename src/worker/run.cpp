#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"
#include "runtime/standing_clock.hpp"
#include "worker/due_schedules.hpp"
#include "worker/job_source.hpp"
#include "worker/message_source.hpp"
#include "worker/worker_run.hpp"

#include <skein/testing/drain.hpp>
#include <skein/worker.hpp>

#include <algorithm>
#include <cstddef>
#include <exception>
#include <list>
#include <memory>
#include <stop_token>
#include <utility>
#include <vector>

namespace skein::worker {

namespace {

/// Starts and stops one run per database, for `runtime::await_run`. If one run fails, the others
/// continue. The caller gets a failure only if all of them fail.
class joint_run final : public std::enable_shared_from_this<joint_run> {
public:
    joint_run(const asio::any_io_executor& executor, std::vector<std::shared_ptr<worker_run>> runs);

    // Thread-safe; see `worker_run`.

    void start(std::unique_ptr<runtime::caller> waiter);
    void cancel();

private:
    void on_ended(const worker_run& ended, std::exception_ptr failure);

    const runtime::strand strand_;
    const std::vector<std::shared_ptr<worker_run>> runs_;

    // Used on the strand once the runs have started.
    std::size_t running_;
    std::unique_ptr<runtime::caller> caller_;
    std::exception_ptr failure_; ///< the first failure
    bool has_success_ = false;   ///< whether any run ended without a failure
};

joint_run::joint_run(const asio::any_io_executor& executor,
                     std::vector<std::shared_ptr<worker_run>> runs)
    : strand_(executor), runs_(std::move(runs)), running_(runs_.size())
{
}

void joint_run::start(std::unique_ptr<runtime::caller> waiter)
{
    caller_ = std::move(waiter);
    const asio::any_io_executor executor = strand_;
    for (const std::shared_ptr<worker_run>& run : runs_) {
        auto on_end = [joint = shared_from_this(), &run](std::exception_ptr failure) {
            joint->on_ended(*run, std::move(failure));
        };
        run->start(runtime::make_caller(asio::bind_executor(executor, std::move(on_end))));
    }
}

void joint_run::cancel()
{
    for (const std::shared_ptr<worker_run>& run : runs_) {
        run->cancel();
    }
}

void joint_run::on_ended(const worker_run& ended, std::exception_ptr failure)
{
    --running_;
    if (!failure) {
        has_success_ = true;
    } else if (running_ != 0) {
        ended.warn("no longer works on its jobs: " + runtime::one_line_of(failure));
    }
    if (!failure_) {
        failure_ = std::move(failure);
    }
    if (running_ == 0) {
        const std::unique_ptr<runtime::caller> caller = std::move(caller_);
        caller->resume(has_success_ ? nullptr : std::move(failure_));
    }
}

/// One source for each database.
using task_sources = std::vector<std::shared_ptr<task_source>>;

task_sources sources_of(const queue_choice& queues, const handler_function<job>& handler,
                        const worker_options& /*options*/, const run_settings& settings)
{
    task_sources sources;
    for (const auto& source : backend::claim_source::of(queues)->local_sources()) {
        source->engine()->require_not_forked();
        source->engine()->require_outside_callback();
        source->engine()->require_writable("a worker");
        sources.push_back(std::make_shared<job_source>(source, settings, handler));
    }
    return sources;
}

task_sources sources_of(const transport& source, handler_function<message> handler,
                        const message_worker_options& options, const run_settings& settings)
{
    const std::shared_ptr<const backend::transport>& state = backend::transport::of(source);
    state->engine()->require_not_forked();
    state->engine()->require_outside_callback();
    state->engine()->require_writable("a worker");
    return {std::make_shared<message_source>(state, settings, options, std::move(handler))};
}

asio::awaitable<void> run_all(task_sources sources, run_settings settings, std::stop_token stop)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    std::vector<std::shared_ptr<worker_run>> runs;
    for (std::shared_ptr<task_source>& source : sources) {
        runs.push_back(std::make_shared<worker_run>(executor, std::move(source), settings));
    }
    const auto joint = std::make_shared<joint_run>(executor, std::move(runs));
    co_await runtime::await_run(joint, std::move(stop));
}

template <class Source, class Held, class Options>
asio::awaitable<void> run_tasks(const Source& source, handler_function<Held> handler,
                                const Options& options, std::stop_token stop)
{
    const run_settings settings = checked_settings(options, run_mode::endless);
    return run_all(sources_of(source, std::move(handler), options, settings), settings,
                   std::move(stop));
}

void add(testing::drain_report& total, const worker_run& run)
{
    const testing::drain_counts& counts = run.counts();
    total.finished += counts.finished;
    total.retried += counts.retried;
    total.dead += counts.dead;
    total.snoozed += counts.snoozed;
    total.settled += counts.settled;
    total.lost += counts.lost;
    total.failures.insert(total.failures.end(), run.failures().begin(), run.failures().end());
}

/// Fires the due schedules of each source's database. Returns false if that was cancelled.
asio::awaitable<bool> fire_schedules_of(task_sources sources)
{
    co_await asio::this_coro::reset_cancellation_state(asio::enable_total_cancellation());
    try {
        for (const std::shared_ptr<task_source>& source : sources) {
            if (const auto scheduler = source->make_scheduler()) {
                co_await fire_due_schedules(scheduler);
            }
        }
    } catch (...) {
        if (!runtime::is_cancellation(std::current_exception())) {
            throw;
        }
    }
    const asio::cancellation_state cancellation = co_await asio::this_coro::cancellation_state;
    co_return cancellation.cancelled() == asio::cancellation_type::none;
}

/// Drains the sources in turn until a whole round finds no work, since a handler may enqueue into a
/// source that was already drained.
asio::awaitable<testing::drain_report> drain_all(task_sources sources, run_settings settings)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    testing::drain_report total;
    std::list<runtime::standing_clock> standing_clocks;
    if (settings.is_for_tests) {
        for (const std::shared_ptr<task_source>& source : sources) {
            standing_clocks.emplace_back(*source->engine());
        }
        const bool has_fired = co_await fire_schedules_of(sources);
        if (!has_fired) {
            co_return total;
        }
    }
    std::size_t empty_in_a_row = 0;
    for (std::size_t next = 0; empty_in_a_row != sources.size();
         next = (next + 1) % sources.size()) {
        const auto run = std::make_shared<worker_run>(executor, sources[next], settings);
        co_await runtime::await_run(run, std::stop_token());
        add(total, *run);
        empty_in_a_row = run->counts() == testing::drain_counts() ? empty_in_a_row + 1 : 1;
        const asio::cancellation_state cancellation = co_await asio::this_coro::cancellation_state;
        if (cancellation.cancelled() != asio::cancellation_type::none) {
            break;
        }
    }
    co_return total;
}

template <class Source, class Held, class Options>
asio::awaitable<testing::drain_report>
drain_tasks(const Source& source, handler_function<Held> handler, const Options& options,
            detail::drain_purpose purpose)
{
    run_settings settings = checked_settings(options, run_mode::until_empty);
    settings.is_for_tests = purpose == detail::drain_purpose::test;
    settings.registers = settings.registers && !settings.is_for_tests;
    return drain_all(sources_of(source, std::move(handler), options, settings), settings);
}

} // namespace

} // namespace skein::worker

namespace skein::detail {

asio::awaitable<void> run_jobs(const queue_choice& source, handler_function<job> handler,
                               const worker_options& options, std::stop_token stop)
{
    return worker::run_tasks(source, std::move(handler), options, std::move(stop));
}

asio::awaitable<void> run_messages(const transport& source, handler_function<message> handler,
                                   const message_worker_options& options, std::stop_token stop)
{
    return worker::run_tasks(source, std::move(handler), options, std::move(stop));
}

asio::awaitable<testing::drain_report> drain_jobs(const queue_choice& source,
                                                  handler_function<job> handler,
                                                  const worker_options& options,
                                                  drain_purpose purpose)
{
    return worker::drain_tasks(source, std::move(handler), options, purpose);
}

asio::awaitable<testing::drain_report> drain_messages(const transport& source,
                                                      handler_function<message> handler,
                                                      const message_worker_options& options,
                                                      drain_purpose purpose)
{
    return worker::drain_tasks(source, std::move(handler), options, purpose);
}

} // namespace skein::detail
