// A web shop in one process: an HTTP server, its orders, and the workers that email the customers.
// Kill it at any moment and start it again: every order is emailed.
//
//     server <database> <file for the emails> [port]

#include "http_front.hpp"
#include "mailer.hpp"
#include "orders.hpp"

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <csignal>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

namespace {

/// Throws a coroutine's exception out of `io_context::run`. `asio::detached` would swallow it.
void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

void warn(skein::log_level level, std::string_view text)
{
    if (level == skein::log_level::warning) {
        std::cerr << text << '\n';
    }
}

/// Works until it is stopped, then lets running handlers finish.
asio::awaitable<void> email_customers(const order_book& orders, mailer& out, std::stop_token stop)
{
    const auto send = [&out](skein::job& job, order_email email) {
        return out.send(job, std::move(email));
    };
    co_await skein::run(orders.emails(), send,
                        {.concurrency = 8, .visibility = std::chrono::seconds{10}},
                        std::move(stop));
}

asio::awaitable<void> close(skein::database db, asio::io_context& io)
{
    co_await db.close(); // ends the requests that watch an order
    io.stop();
}

/// Everything runs on one io_context and one thread; the database has its own thread.
void serve(const std::string& file, const std::string& emails, std::uint16_t port)
{
    asio::io_context io;
    const auto metrics = std::make_shared<prometheus_observer>();
    const skein::database db(file, {.log = warn, .observer = metrics});
    order_book orders(db);
    mailer out(db, orders, emails);
    asio::co_spawn(io, orders.open(), rethrow);
    io.run();
    io.restart();

    std::stop_source stopper;
    const auto when_stopped = [&](std::exception_ptr failure) {
        rethrow(failure);
        asio::co_spawn(io, close(db, io), rethrow);
    };
    asio::co_spawn(io, email_customers(orders, out, stopper.get_token()), when_stopped);

    http_front front(io, port, orders, *metrics);
    std::cout << "listening on http://127.0.0.1:" << front.port() << std::endl;

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code failure, int) {
        if (!failure) {
            front.stop();
            stopper.request_stop();
        }
    });
    io.run();
}

} // namespace

int main(int argc, char* argv[])
{
    if (argc < 3 || argc > 4) {
        std::cerr << "usage: server <database> <file for the emails> [port]\n";
        return EXIT_FAILURE;
    }
    try {
        const int port = argc == 4 ? std::stoi(argv[3]) : 8080;
        serve(argv[1], argv[2], static_cast<std::uint16_t>(port));
    } catch (const std::exception& failure) {
        std::cerr << "server: " << failure.what() << '\n';
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}
