// Ordered messages, some of which cannot be handled: after their last attempt they move to a
// queue's dead letters, and the messages behind them go on.

#include <skein/skein.hpp>

#include <chrono>
#include <iostream>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>

using namespace std::chrono_literals;

asio::awaitable<void> publish(skein::transport orders)
{
    const skein::headers metadata{{"tenant", "7"}};
    co_await orders.publish("order 1", "created", {.headers = metadata});
    co_await orders.publish("order 1", "paid in shells", {.headers = metadata});
    co_await orders.publish("order 1", "shipped", {.headers = metadata});
}

asio::awaitable<void> work(skein::database db)
{
    std::stop_source stopper;
    const auto handle = [&](skein::message& message) -> asio::awaitable<void> {
        std::cout << message.group() << ": " << message.payload() << ", tenant "
                  << message.headers().at("tenant") << ", attempt " << message.attempt() << '\n';
        if (message.payload() == "paid in shells") {
            throw std::runtime_error("an unknown currency");
        }
        if (message.payload() == "shipped") {
            stopper.request_stop();
        }
        co_return;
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

void ship(std::string_view order)
{
    throw std::runtime_error("nobody knows the order '" + std::string(order) + "'");
}

/// One round of a claim loop. Its failed messages move to another group.
asio::awaitable<void> work_by_hand(skein::transport orders)
{
    skein::message order = co_await orders.claim();
    try {
        ship(order.payload());
        order.ack();
    } catch (const std::exception& failure) {
        if (order.attempt() < 3) {
            order.nack(10ms, failure.what());
        } else {
            order.fail(failure.what(), skein::to_group{"to be inspected"});
        }
    }
}

asio::awaitable<void> show(skein::database db)
{
    co_await publish(db.transport());
    co_await work(db);

    co_await db.transport().publish("order 2", "created");
    for (int round = 0; round != 3; ++round) {
        co_await work_by_hand(db.transport());
    }
    skein::message moved = co_await db.transport().claim();
    std::cout << moved.group() << ": " << moved.payload() << " of "
              << moved.headers().at("skein-group") << '\n';
    co_await moved.ack();
}

int main()
{
    const skein::database db("failed_messages.db");
    skein::sync_wait(show(db));
}
