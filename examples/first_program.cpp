#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <iostream>

asio::awaitable<void> produce(skein::queue orders)
{
    co_await orders.enqueue(R"({"item": "a spinning wheel"})");
    co_await orders.enqueue(R"({"item": "and wool for it"})", {.due = std::chrono::seconds{1}});
}

asio::awaitable<void> consume(skein::queue orders)
{
    while (true) {
        skein::job job = co_await orders.claim(); // waits until a job is due
        std::cout << job.payload() << std::endl;
        co_await job.ack(); // without this, the job comes back
    }
}

int main()
{
    asio::io_context io;
    const skein::database db{"app.db"};
    skein::task_group tasks; // its stop lets the current job finish, and ends the next claim
    tasks.start([&](std::stop_token) { return produce(db.queue("orders")); });
    tasks.start([&](std::stop_token) { return consume(db.queue("orders")); });

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { tasks.request_stop(); });
    asio::co_spawn(io, tasks.join(), [](std::exception_ptr failure) {
        if (failure) {
            std::rethrow_exception(failure);
        }
    });
    io.run();
}
