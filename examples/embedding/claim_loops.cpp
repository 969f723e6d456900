// Claim loops in a server with several threads. It sends itself SIGTERM to show a
// graceful shutdown.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>

#include <csignal>
#include <exception>
#include <format>
#include <iostream>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

using namespace std::chrono_literals;

struct email {
    std::string to;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to)

asio::awaitable<void> deliver(email outgoing)
{
    std::cout << std::format("sent to {}\n", outgoing.to);
    co_return;
}

asio::awaitable<void> book(std::string account, std::string entry)
{
    std::cout << std::format("booked for {}: {}\n", account, entry);
    co_return;
}

asio::awaitable<void> deliver_all(skein::queue emails, std::stop_token stop)
{
    while (auto job = co_await skein::until(stop, emails.claim())) {
        try {
            co_await deliver(job->payload<email>());
        } catch (const std::exception& failure) {
            job->retry(std::nullopt, failure.what());
            continue;
        }
        job->ack();
    }
}

asio::awaitable<void> book_all(skein::transport accounts, std::stop_token stop)
{
    while (auto message = co_await skein::until(stop, accounts.claim())) {
        try {
            co_await book(std::string(message->group()), message->payload<std::string>());
        } catch (const std::exception& failure) {
            message->nack(30s, failure.what());
            continue;
        }
        message->ack();
    }
}

asio::awaitable<void> deliver_with_permit(skein::rate_limit limit, email outgoing)
{
    co_await limit.take();
    co_await deliver(outgoing);
}

asio::awaitable<void> deliver_to_all(skein::rate_limit limit, std::vector<email> recipients)
{
    skein::task_group parts;
    for (const email& outgoing : recipients) {
        parts.start([=](std::stop_token) { return deliver_with_permit(limit, outgoing); });
    }
    co_await parts.join(); // throws if a part has failed
}

asio::awaitable<void> send_newsletters(skein::database db, std::stop_token stop)
{
    const skein::queue newsletters = db.queue("newsletters");
    const skein::rate_limit limit = db.rate_limit("mail", skein::paced(100, 1s));
    while (auto job = co_await skein::until(stop, newsletters.claim())) {
        try {
            const auto guard = co_await skein::until(stop, db.lock("newsletter").acquire());
            if (!guard) {
                job->release(); // nothing is done yet, so it keeps its attempt
                break;
            }
            co_await deliver_to_all(limit, job->payload<std::vector<email>>());
        } catch (const std::exception& failure) {
            job->retry(std::nullopt, failure.what());
            continue;
        }
        job->ack();
    }
}

asio::awaitable<void> remind_hourly(skein::queue emails, std::stop_token stop)
{
    const email reminder{"ann@example.org"};
    asio::steady_timer timer(co_await asio::this_coro::executor);
    while (!stop.stop_requested()) {
        const auto added =
            co_await skein::as_expected(skein::until(stop, emails.enqueue(reminder)));
        if (!added) {
            std::cerr << "no reminder this time: " << added.code().message() << '\n';
        }
        timer.expires_after(1h);
        co_await skein::until(stop, timer.async_wait(asio::use_awaitable));
    }
}

/// Stands in for the requests of clients, and for the operator who stops the server.
asio::awaitable<void> act_as_clients(skein::database db, std::stop_token stop)
{
    const std::vector<email> readers{{"ben@example.org"}, {"cleo@example.org"}};
    co_await skein::until(stop, db.transport().publish("ann", "a deposit"));
    const auto added = co_await skein::until(stop, db.queue("newsletters").enqueue(readers));
    if (added) {
        co_await skein::until(stop, db.results().wait(added->id));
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
    tasks.start([&](std::stop_token stop) { return send_newsletters(db, stop); });
    tasks.start([&](std::stop_token stop) { return remind_hourly(db.queue("emails"), stop); });
    tasks.start([&](std::stop_token stop) { return act_as_clients(db, stop); });
    tasks.start([&](std::stop_token stop) { return db.maintain(stop); });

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
