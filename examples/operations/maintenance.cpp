// The ways in which a job can end, a history of finished jobs, and the maintenance that keeps the
// database from growing forever.

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <format>
#include <iostream>
#include <stop_token>
#include <utility>

using namespace std::chrono_literals;

asio::awaitable<void> show_ends(skein::database db)
{
    const skein::queue exports = db.queue("exports");
    co_await exports.replace_settings({.keep_finished = 24h});
    const auto first = co_await exports.enqueue(R"({"year":2025})");
    const auto second = co_await exports.enqueue(R"({"year":2026})");
    const auto third = co_await exports.enqueue(R"({"year":20})");
    co_await exports.cancel(second.id);
    skein::job good = co_await exports.claim();
    co_await good.ack();
    skein::job bad = co_await exports.claim();
    co_await bad.fail("no such year");

    const skein::results results = db.results();
    for (const std::int64_t id : {first.id, second.id, third.id}) {
        const skein::job_end end = co_await results.wait(id);
        std::cout << std::format("job {} is {}\n", id, end.outcome);
    }
    for (const skein::job_info& entry : co_await exports.list_finished()) {
        std::cout << "finished, and kept for a day: " << entry.payload << '\n';
    }
}

/// Every process of a service runs this; one of them does the work.
asio::awaitable<void> keep_tidy(skein::database db, std::stop_token stop)
{
    const skein::maintenance_options options{
        .dead_letters = {.older_than = 30 * 24h},
        .events = {.passed_by_all = true},
        .interval = 10min,
    };
    co_await db.maintain(options, std::move(stop));
}

asio::awaitable<void> run(skein::database db, std::stop_source stopper)
{
    co_await show_ends(db);
    const skein::maintenance_report removed =
        co_await db.maintain_once({.dead_letters = {.keep = 0}});
    std::cout << "dead letters removed: " << removed.dead_letters << '\n';
    stopper.request_stop();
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
    const skein::database db("maintenance.db");

    asio::io_context io;
    std::stop_source stopper;
    asio::co_spawn(io, keep_tidy(db, stopper.get_token()), rethrow);
    asio::co_spawn(io, run(db, stopper), rethrow);
    io.run();
}
