// Ordered messages, some of which cannot be handled: after their last attempt they move to a
// queue's dead letters, and the messages behind them go on.

#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <iostream>
#include <stdexcept>
#include <stop_token>
#include <string>

using namespace std::chrono_literals;

asio::awaitable<void> publish(skein::transport orders)
{
    const skein::headers metadata{{"tenant", "7"}};
    co_await orders.publish("order 1", "created", {.headers = &metadata});
    co_await orders.publish("order 1", "paid in shells", {.headers = &metadata});
    co_await orders.publish("order 1", "shipped", {.headers = &metadata});
}

asio::awaitable<void> work(skein::database db, std::stop_source stopper)
{
    const auto handle = [&](skein::message& message) -> asio::awaitable<void> {
        co_await asio::this_coro::executor; // real work would be here
        std::cout << message.group() << ": " << message.payload() << ", tenant "
                  << message.headers().at("tenant") << ", attempt " << *message.attempt() << '\n';
        if (message.payload() == "paid in shells") {
            throw std::runtime_error("an unknown currency");
        }
        if (message.payload() == "shipped") {
            stopper.request_stop();
        }
    };
    const skein::message_worker_options options{
        .backoff = {.initial = 10ms},
        .failures = {.destination = skein::to_dead_letters{"orders"}, .max_attempts = 2}};
    co_await skein::run(db.transport(), handle, options, stopper.get_token());

    for (const skein::job_info& dead_job : co_await db.queue("orders").dead_letters().list()) {
        std::cout << "dead letter of " << dead_job.headers.at("skein-group") << ": "
                  << dead_job.payload << ": " << *dead_job.last_error << '\n';
    }
}

/// A hand-written loop does the same with `message.fail`.
asio::awaitable<void> work_by_hand(skein::transport orders)
{
    co_await orders.publish("order 2", "created");
    skein::message message = co_await orders.claim({.counts_attempt = true});
    co_await message.fail("nobody knows this order", skein::to_group{"to be inspected"});
    const skein::message moved = co_await orders.claim();
    std::cout << moved.group() << ": " << moved.payload() << " of "
              << moved.headers().at("skein-group") << '\n';
}

asio::awaitable<void> show(skein::database db)
{
    co_await publish(db.transport());
    co_await work(db, std::stop_source());
    co_await work_by_hand(db.transport());
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);
    asio::io_context context;
    const skein::database db(directory.path() / "orders.db");
    asio::co_spawn(context, show(db), rethrow);
    context.run();
}
