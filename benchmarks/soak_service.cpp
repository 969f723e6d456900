// The process of `benchmarks/soak`: uses every feature some 50 times a second, until it is killed.
// After each 100 rounds it prints their number.
//
//     soak_service <file>

#include <skein/skein.hpp>

#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <iostream>
#include <stdexcept>
#include <stop_token>
#include <string>

namespace {

using namespace std::chrono_literals;

/// Every tenth fails, and a job then dies.
asio::awaitable<std::string> handle_job(std::string_view payload)
{
    if (payload.ends_with('0')) {
        throw std::runtime_error("no");
    }
    co_return std::string(payload);
}

asio::awaitable<void> handle_message(std::string_view /*payload*/)
{
    co_return;
}

asio::awaitable<void> deliver(std::string_view /*id*/, const skein::stream_event& /*event*/)
{
    co_return;
}

/// Every name is new, so that whatever is kept for names grows.
asio::awaitable<void> use_everything(skein::database db, std::string name)
{
    const skein::headers metadata{{"round", name}};
    const skein::enqueue_options options{.max_attempts = 1,
                                         .unique = {.key = name, .period = 10s},
                                         .concurrency = {.key = name},
                                         .headers = metadata};
    const skein::enqueued_job job = co_await db.queue("q").enqueue(name, options);
    co_await db.results().wait(job.id);
    co_await db.transport().publish(name, name);
    co_await db.queue(name).claim_within(1ms);
    skein::lock_guard guard = co_await db.lock(name).acquire();
    co_await db.rate_limit(name, skein::fixed_window(1, 1s)).take();
    skein::listener news = co_await db.channel("c").listen();
    const auto announce = [&](skein::transaction& tx) {
        db.stream("t").publish(tx, name);
        db.channel("c").notify(tx, name);
    };
    co_await db.transaction(announce);
    co_await news.next();
    co_await guard.release();
}

asio::awaitable<void> use_forever(skein::database db, std::stop_token stop)
{
    co_await db.scheduler().add("tick", "q", "@every 1s", "1");
    skein::consumer reader = co_await db.stream("t").consumer("reader");
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    asio::steady_timer next(executor);
    for (long round = 1; !stop.stop_requested(); ++round) {
        next.expires_after(20ms);
        const std::string name = std::to_string(round);
        co_await use_everything(db, name);
        co_await skein::until(stop, reader.next());
        co_await reader.save();
        if (round % 100 == 0) {
            co_await db.inspect();
            std::cout << round << std::endl;
        }
        co_await next.async_wait(asio::use_awaitable);
    }
}

} // namespace

int main(int count, char** arguments)
{
    if (count != 2) {
        std::cerr << "usage: soak_service <file>\n";
        return 2;
    }
    const skein::database db(arguments[1], {.durability = skein::durability::normal});
    const skein::retention minute{.older_than = 1min};
    const skein::maintenance_options tidy{.dead_letters = minute,
                                          .results = minute,
                                          .notifications = minute,
                                          .events = {.passed_by_all = true},
                                          .rate_limits = 1min,
                                          .interval = 10s};
    const skein::queue jobs = db.queue("q");
    skein::sync_wait(jobs.replace_settings({.keep_finished = 1min}));
    skein::task_group all;
    all.start([&](std::stop_token stop) { return skein::run(jobs, handle_job, {}, stop); });
    all.start(
        [&](std::stop_token stop) { return skein::run(db.transport(), handle_message, {}, stop); });
    all.start([&](std::stop_token stop) { return db.stream("t").relay("r", deliver, {}, stop); });
    all.start([&](std::stop_token stop) { return db.scheduler().run(stop); });
    all.start([&](std::stop_token stop) { return db.maintain(tidy, stop); });
    all.start([&](std::stop_token stop) { return use_forever(db, stop); });
    skein::sync_wait(all.join());
}
