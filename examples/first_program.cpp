#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <iostream>

asio::awaitable<void> produce(skein::queue orders, std::stop_token stop)
{
    const skein::enqueue_options later{.due = std::chrono::seconds{1}};
    co_await skein::until(stop, orders.enqueue(R"({"item": "a spinning wheel"})"));
    co_await skein::until(stop, orders.enqueue(R"({"item": "and wool for it"})", later));
}

asio::awaitable<void> consume(skein::queue orders, std::stop_token stop)
{
    while (auto job = co_await skein::until(stop, orders.claim())) { // waits until a job is due
        std::cout << job->payload() << std::endl;
        co_await skein::until(stop, job->ack()); // without this, the job comes back
    }
}

int main()
{
    asio::io_context io;
    const skein::database db{"app.db"};
    skein::task_group tasks;
    tasks.start([&](std::stop_token stop) { return produce(db.queue("orders"), stop); });
    tasks.start([&](std::stop_token stop) { return consume(db.queue("orders"), stop); });

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { tasks.request_stop(); });
    asio::co_spawn(io, tasks.join(), [](std::exception_ptr failure) {
        if (failure) {
            std::rethrow_exception(failure);
        }
    });
    io.run();
}
