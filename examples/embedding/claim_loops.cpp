// Claim loops in a server with several threads. It sends itself SIGTERM to show a
// graceful shutdown.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <csignal>
#include <exception>
#include <iostream>
#include <string>
#include <thread>
#include <tuple>
#include <vector>

using namespace std::chrono_literals;

struct email {
    std::string to;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to)

asio::awaitable<void> deliver(email outgoing)
{
    std::cout << "sent to " + outgoing.to + '\n';
    co_return;
}

asio::awaitable<void> book(std::string account, std::string entry)
{
    std::cout << "booked for " + account + ": " + entry + '\n';
    co_return;
}

asio::awaitable<void> deliver_all(skein::queue emails, std::stop_token stop)
{
    while (true) {
        skein::job job = co_await emails.claim();
        try {
            const auto outgoing = job.payload<email>();
            co_await deliver(outgoing);
        } catch (const std::exception& failure) {
            if (stop.stop_requested()) {
                std::ignore = job.release(); // an interrupted job keeps its attempt
            } else {
                std::ignore = job.retry(std::nullopt, failure.what());
            }
            continue;
        }
        co_await job.ack();
    }
}

asio::awaitable<void> book_all(skein::transport accounts, std::stop_token stop)
{
    while (true) {
        skein::message message = co_await accounts.claim();
        try {
            co_await book(std::string(message.group()), message.payload<std::string>());
        } catch (const std::exception&) {
            std::ignore = stop.stop_requested() ? message.snooze() : message.nack(30s);
            continue;
        }
        co_await message.ack();
    }
}

/// Stands in for the requests of clients.
asio::awaitable<void> serve(skein::queue emails, skein::transport accounts)
{
    const email welcome{"ann@example.org"};
    co_await accounts.publish("ann", "a deposit"); // the group, and the payload
    const auto added = co_await skein::as_expected(emails.enqueue(welcome, {.max_attempts = 5}));
    if (!added.has_value()) {
        std::cerr << "try again later: " << added.code().message() << '\n';
    }
    std::raise(SIGTERM);
}

int main()
{
    asio::io_context io;
    const skein::database db{"claim_loops.db"};
    skein::task_group tasks;
    for (int loop = 0; loop != 8; ++loop) {
        tasks.start([&](std::stop_token stop) { return deliver_all(db.queue("emails"), stop); });
        tasks.start([&](std::stop_token stop) { return book_all(db.transport(), stop); });
    }
    tasks.start([&](std::stop_token) { return serve(db.queue("emails"), db.transport()); });

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { tasks.request_stop(); });
    std::exception_ptr failure;
    asio::co_spawn(io, tasks.join(), [&](std::exception_ptr thrown) {
        failure = thrown;
        signals.cancel();
    });

    std::vector<std::jthread> threads;
    while (threads.size() != 4) {
        threads.emplace_back([&] { io.run(); });
    }
    threads.clear(); // joins them
    if (failure) {
        std::rethrow_exception(failure);
    }
}
