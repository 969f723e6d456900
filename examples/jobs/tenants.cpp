// Tenants that take turns, under limits that the database stores, and bounded queues.

#include <skein/skein.hpp>

#include <chrono>
#include <iostream>
#include <optional>

using namespace std::chrono_literals;

/// Any process may change the limits at any time, and so may `skein configure` and the dashboard.
asio::awaitable<void> set_limits(skein::queue exports)
{
    // Eight exports at once, two for each tenant, and at most a hundred a second.
    co_await exports.replace_settings(
        {.concurrency = 8, .key_concurrency = 2, .rate = skein::paced(100, 1s, 20)});

    // A tenant on trial gets one at a time.
    co_await exports.replace_settings("trial", {.concurrency = 1});
}

asio::awaitable<void> enqueue(skein::queue exports)
{
    for (int i = 0; i < 5; ++i) {
        co_await exports.enqueue(R"("of a large tenant")", {.concurrency = {.key = "large"}});
        co_await exports.enqueue(R"("of a trial")", {.concurrency = {.key = "trial"}});
    }
    co_await exports.enqueue(R"("of a small tenant")", {.concurrency = {.key = "small"}});
}

/// The small tenant came last, but does not wait for the backlog of the large one.
asio::awaitable<void> work(skein::queue exports)
{
    while (std::optional<skein::job> job = co_await exports.try_claim()) {
        std::cout << "export " << job->payload() << '\n';
        co_await job->ack();
    }
}

asio::awaitable<void> bound_queues(skein::database db)
{
    // Back-pressure: producers wait while the queue holds 10,000 jobs or 50 MB.
    const skein::queue imports = db.queue("imports");
    co_await imports.replace_settings({.max_jobs = 10'000, .max_bytes = 50'000'000});

    // A ring buffer: only the newest previews matter.
    const skein::queue previews = db.queue("previews");
    co_await previews.replace_settings(
        {.max_jobs = 2, .when_full = skein::overflow_policy::drop_oldest});
    for (const char* const payload : {"1", "2", "3"}) {
        co_await previews.enqueue(payload);
    }
    const skein::queue_usage usage = co_await previews.usage();
    std::cout << usage.dropped_jobs << " preview was dropped\n";
}

asio::awaitable<void> show(skein::database db)
{
    const skein::queue exports = db.queue("exports");
    co_await set_limits(exports);
    co_await enqueue(exports);
    co_await work(exports);
    co_await bound_queues(db);
}

int main()
{
    const skein::database db("tenants.db");
    skein::sync_wait(show(db));
}
