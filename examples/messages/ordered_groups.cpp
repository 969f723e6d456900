// Messages are published to a group, wait in a file, and are claimed in order.

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <exception>
#include <iostream>

asio::awaitable<void> publish(skein::transport orders)
{
    co_await orders.publish("customer-3", "a spinning wheel");
    co_await orders.publish("customer-3", "and wool for it");
}

asio::awaitable<void> work(skein::transport orders)
{
    for (int i = 0; i < 2; ++i) {
        skein::message order = co_await orders.claim(); // waits until there is one
        std::cout << order.group() << " wants " << order.payload() << '\n';
        co_await order.ack(); // done; if a worker dies before this, another one gets the message
    }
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
    const skein::database db("ordered_groups.db");
    asio::co_spawn(io, work(db.transport()), rethrow);
    asio::co_spawn(io, publish(db.transport()), rethrow);
    io.run();
}
