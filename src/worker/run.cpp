#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"
#include "runtime/standing_clock.hpp"
#include "runtime/task_strand.hpp"
#include "worker/due_schedules.hpp"
#include "worker/job_source.hpp"
#include "worker/message_source.hpp"
#include "worker/worker_run.hpp"

#include <skein/detail/batch.hpp>
#include <skein/testing/drain.hpp>
#include <skein/worker.hpp>

#include <exception>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>

namespace skein::worker {

namespace {

const std::shared_ptr<runtime::engine>& engine_of(const queue_choice& queues)
{
    return backend::claim_source::of(queues)->engine();
}

const std::shared_ptr<runtime::engine>& engine_of(const transport& source)
{
    return backend::transport::of(source)->engine();
}

std::shared_ptr<task_source> source_of(const queue_choice& queues, handler_function<job> handler,
                                       const worker_options& /*options*/,
                                       const run_settings& settings)
{
    const auto state = backend::claim_source::of(queues);
    state->engine()->require_not_forked();
    state->engine()->require_writable("a worker");
    return std::make_shared<job_source>(state, settings, std::move(handler));
}

std::shared_ptr<task_source> source_of(const transport& source, handler_function<message> handler,
                                       const message_worker_options& options,
                                       const run_settings& settings)
{
    const std::shared_ptr<const backend::transport>& state = backend::transport::of(source);
    state->engine()->require_not_forked();
    state->engine()->require_writable("a worker");
    return std::make_shared<message_source>(state, settings, options, std::move(handler));
}

template <class Held, class Options>
run_settings settings_for(const handler_function<Held>& handler, const Options& options,
                          run_mode mode)
{
    run_settings settings = checked_settings(options, mode);
    if (handler.batches) {
        add_batches(settings, handler.batches->options);
    }
    return settings;
}

asio::awaitable<void> run_until_stopped(std::shared_ptr<task_source> source, run_settings settings,
                                        std::stop_token stop)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const auto run = std::make_shared<worker_run>(runtime::without_task_strand(executor),
                                                  std::move(source), settings);
    co_await runtime::await_run(run, std::move(stop));
}

template <class Source, class Held, class Options>
asio::awaitable<void> run_tasks(const Source& source, handler_function<Held> handler,
                                const Options& options, std::stop_token stop)
{
    return runtime::await_verb(engine_of(source), [&] {
        const run_settings settings = settings_for(handler, options, run_mode::endless);
        return run_until_stopped(source_of(source, std::move(handler), options, settings), settings,
                                 std::move(stop));
    });
}

/// Fires the due schedules of the source's database. Returns false if that was cancelled.
asio::awaitable<bool> fire_schedules_of(std::shared_ptr<task_source> source)
{
    co_await asio::this_coro::reset_cancellation_state(asio::enable_total_cancellation());
    try {
        if (const auto scheduler = source->make_scheduler()) {
            co_await fire_due_schedules(scheduler);
        }
    } catch (...) {
        if (!is_cancellation(std::current_exception())) {
            throw;
        }
    }
    const asio::cancellation_state cancellation = co_await asio::this_coro::cancellation_state;
    co_return cancellation.cancelled() == asio::cancellation_type::none;
}

asio::awaitable<testing::drain_report> run_until_empty(std::shared_ptr<task_source> source,
                                                       run_settings settings)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    std::optional<runtime::standing_clock> standing_clock;
    if (settings.is_for_tests) {
        standing_clock.emplace(*source->engine());
        const bool has_fired = co_await fire_schedules_of(source);
        if (!has_fired) {
            co_return testing::drain_report();
        }
    }
    const auto run =
        std::make_shared<worker_run>(runtime::without_task_strand(executor), source, settings);
    co_await runtime::await_run(run, std::stop_token());
    testing::drain_report report{run->counts(), run->failures()};
    co_return report;
}

template <class Source, class Held, class Options>
asio::awaitable<testing::drain_report>
drain_tasks(const Source& source, handler_function<Held> handler, const Options& options,
            detail::drain_purpose purpose)
{
    return runtime::await_verb(engine_of(source), [&] {
        run_settings settings = settings_for(handler, options, run_mode::until_empty);
        settings.is_for_tests = purpose == detail::drain_purpose::test;
        settings.report_status = settings.report_status && !settings.is_for_tests;
        return run_until_empty(source_of(source, std::move(handler), options, settings), settings);
    });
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
