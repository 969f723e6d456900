// A worker: several messages at once, retries, and a stop that leaves nothing half done.

#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <chrono>
#include <csignal>
#include <iostream>
#include <stdexcept>
#include <string>

using namespace std::chrono_literals;

int sent = 0;

void send(std::string_view address)
{
    static int tries = 0;
    if (++tries == 2) {
        throw std::runtime_error("the email server does not answer");
    }
    std::cout << "sent to " << address << '\n';
    if (++sent == 5) {
        std::raise(SIGTERM); // as an administrator or a system shutdown would
    }
}

asio::awaitable<void> handle(skein::message email)
{
    bool succeeded = true;
    try {
        send(email.payload());
    } catch (const std::exception& failure) {
        std::cout << "not sent to " << email.payload() << ": " << failure.what() << '\n';
        succeeded = false; // a catch block cannot await
    }
    if (succeeded) {
        co_await email.ack();
    } else {
        co_await email.nack(50ms); // later messages of its group wait for it, other groups do not
    }
}

asio::awaitable<void> work(skein::transport emails, const bool& stopping)
{
    while (!stopping) {
        auto email = co_await emails.claim_within(200ms); // bounds how long a stop takes
        if (email) {
            co_await handle(std::move(*email));
        }
    }
}

asio::awaitable<void> publish(skein::transport emails)
{
    for (int i = 1; i <= 5; ++i) {
        const std::string address = "user-" + std::to_string(i) + "@example.org";
        co_await emails.publish(address, address);
    }
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);

    asio::io_context context;
    const skein::database db(directory.path() / "emails.db");
    const skein::transport emails = db.transport();

    bool stopping = false;
    asio::signal_set signals(context, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { stopping = true; });

    for (int i = 0; i < 3; ++i) {
        asio::co_spawn(context, work(emails, stopping), rethrow);
    }
    asio::co_spawn(context, publish(emails), rethrow);
    context.run(); // returns when the last worker has finished its message
    return sent == 5 ? 0 : 1;
}
