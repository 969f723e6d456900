// Jobs at set times. Every process of a service may run the scheduler: each occurrence gets one
// job.

#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <iostream>
#include <optional>
#include <stop_token>
#include <vector>

asio::awaitable<void> plan(skein::scheduler scheduler)
{
    // Runs at each start and replaces the existing schedule.
    co_await scheduler.add("heartbeat", "reports", "@every 1s", R"({"type":"heartbeat"})",
                           {.expires_in = std::chrono::seconds{10}});
    co_await scheduler.add(
        "report", "reports", "CRON_TZ=Europe/Berlin 0 3 * * MON-FRI", R"({"type":"daily"})",
        {.missed = skein::missed_occurrences::once, .overlap = skein::overlap_policy::skip});

    // An extra run, by hand.
    const auto report = co_await scheduler.run_now("report");
    std::cout << "job " << report.value().id << " is the report of today\n";
}

asio::awaitable<void> work(skein::queue reports)
{
    for (int done = 0; done < 3; ++done) {
        skein::job job = co_await reports.claim("worker-1");
        std::cout << "job " << job.id() << ": " << job.payload() << '\n';
        co_await job.ack();
    }
}

/// Counts the schedules whose latest job has finished.
asio::awaitable<int> look(skein::scheduler scheduler)
{
    int done = 0;
    const std::vector<skein::schedule> all = co_await scheduler.list();
    for (const skein::schedule& schedule : all) {
        const std::optional<skein::job_end>& end = schedule.last_job_end;
        const bool is_done = end && end->outcome == skein::job_outcome::finished;
        std::cout << schedule.name << " (" << schedule.expression << "): its last job is "
                  << (is_done ? "done" : "not done") << '\n';
        done += is_done ? 1 : 0;
    }
    co_return done;
}

asio::awaitable<void> run(skein::database db, std::stop_source stopper, int& done)
{
    co_await plan(db.scheduler());
    co_await work(db.queue("reports"));
    stopper.request_stop(); // the scheduler returns
    done = co_await look(db.scheduler());
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);
    const skein::database db(directory.path() / "app.db");

    asio::io_context context;
    std::stop_source stopper;
    int done = 0;
    asio::co_spawn(context, run(db, stopper, done), rethrow);
    asio::co_spawn(context, db.scheduler().run(stopper.get_token()), rethrow);
    context.run();
    return done > 0 ? 0 : 1;
}
