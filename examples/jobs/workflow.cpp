// Durable coroutines: the workflow of order_workflow.hpp charges, waits for its children and for an
// approval, sleeps, and ships or refunds. A report waits for all orders without being their parent.

#include "order_workflow.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <cstdint>
#include <exception>
#include <format>
#include <iostream>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <vector>

using job_ids = std::vector<std::int64_t>;

asio::awaitable<int> count_shipped(skein::job& job, job_ids orders)
{
    int shipped = 0;
    for (const skein::job_end& end : co_await job.wait_all(orders)) { // all have ended
        shipped += end.outcome == skein::job_outcome::finished && end.value<bool>() ? 1 : 0;
    }
    co_return shipped;
}

asio::awaitable<void> approve(skein::database db, std::int64_t order_job)
{
    const std::string name = std::format("approval of job {}", order_job);
    if (!co_await db.signal(name, shop::decision{.is_approved = true})) {
        throw std::runtime_error("somebody else has decided already");
    }
}

asio::awaitable<void> place_orders(skein::database db, std::stop_source stopper)
{
    co_await db.transaction(shop::create_tables);
    const std::vector<shop::order> orders{{17, {{"wheel"}, {"wool"}}},
                                          {18, {{"unicorn"}}},
                                          {19, {{"loom"}, {"loom"}, {"loom"}}},
                                          {20, {{"wool"}}}};
    const auto placed = co_await db.queue("orders").enqueue_many(orders);

    const job_ids ids{placed[0].id, placed[1].id, placed[2].id, placed[3].id};
    const skein::enqueued_job report =
        co_await db.queue("reports").enqueue(ids, {.after = ids, .even_if_failed = true});

    co_await approve(db, placed[0].id);
    co_await approve(db, placed[2].id);

    const skein::job_end end = co_await db.results().wait(report.id);
    stopper.request_stop();
    std::cout << "orders shipped: " << end.value<int>() << " of 4\n";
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
    asio::io_context io;
    const skein::database db("workflow.db");
    const std::stop_source stopper;
    const std::stop_token stop = stopper.get_token();

    const skein::queue packing = db.queue("packing");
    const auto on_order = [&](skein::job& job, shop::order placed) {
        return shop::fulfil(job, std::move(placed), packing);
    };
    asio::co_spawn(io, skein::run(db.queue("orders"), on_order, stop), rethrow);
    asio::co_spawn(io, skein::run(packing, shop::pack, stop), rethrow);
    asio::co_spawn(io, skein::run(db.queue("reports"), count_shipped, stop), rethrow);
    asio::co_spawn(io, place_orders(db, stopper), rethrow);
    io.run();
}
