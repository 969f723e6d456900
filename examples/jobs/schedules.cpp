// Recurring jobs, by cron expression or interval. Every process of a service may run the scheduler,
// and each occurrence still gets only one job.

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <exception>
#include <iostream>
#include <optional>
#include <stop_token>

asio::awaitable<void> plan(skein::scheduler scheduler)
{
    // Adding a schedule replaces the one of the same name, so a service can do this at every start.
    co_await scheduler.add("heartbeat", "reports", "@every 1s", R"({"type":"heartbeat"})",
                           {.expires_in = std::chrono::seconds{10}});
    co_await scheduler.add(
        "report", "reports", "CRON_TZ=Europe/Berlin 0 3 * * MON-FRI", R"({"type":"daily"})",
        {.missed = skein::missed_occurrences::once, .overlap = skein::overlap_policy::skip});

    // An extra run, by hand.
    const auto report = co_await scheduler.run_now("report");
    std::cout << "job " << report.value().id << " is today's report\n";
}

asio::awaitable<void> work(skein::queue reports)
{
    for (int done = 0; done < 3; ++done) {
        skein::job job = co_await reports.claim();
        std::cout << "job " << job.id() << ": " << job.payload() << '\n';
        co_await job.ack();
    }
}

asio::awaitable<void> list_schedules(skein::scheduler scheduler)
{
    for (const skein::schedule& schedule : co_await scheduler.list()) {
        const std::optional<skein::job_end>& end = schedule.last_job_end;
        const bool is_done = end && end->outcome == skein::job_outcome::finished;
        std::cout << schedule.name << " (" << schedule.expression << "): its last job is "
                  << (is_done ? "done" : "not done") << '\n';
    }
}

asio::awaitable<void> run(skein::database db, std::stop_source stopper)
{
    co_await plan(db.scheduler());
    co_await work(db.queue("reports"));
    stopper.request_stop(); // the scheduler returns
    co_await list_schedules(db.scheduler());
}

/// Throws a coroutine's exception out of `io_context::run`. `asio::detached` would swallow it.
void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

int main()
{
    const skein::database db("schedules.db");

    asio::io_context io;
    std::stop_source stopper;
    asio::co_spawn(io, run(db, stopper), rethrow);
    asio::co_spawn(io, db.scheduler().run(stopper.get_token()), rethrow);
    io.run();
}
