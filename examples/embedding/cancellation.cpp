// Waiting for a limited time, and cancelling a wait, without losing a message.

#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/experimental/awaitable_operators.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <chrono>
#include <iostream>
#include <stdexcept>

using namespace std::chrono_literals;
using namespace asio::experimental::awaitable_operators;

asio::awaitable<void> pause(std::chrono::microseconds length)
{
    asio::steady_timer timer(co_await asio::this_coro::executor, length);
    co_await timer.async_wait(asio::use_awaitable);
}

// A timeout needs no timer of your own.
asio::awaitable<void> wait_within_a_limit(skein::transport messages)
{
    const auto message = co_await messages.claim_within(20ms);
    std::cout << "within 20 ms there was " << (message ? "a message\n" : "nothing\n");
}

// Anything else a program waits for can race with a claim. If the claim already has its message
// when the other side wins, the unused handle gives the message back at once. Without
// `as_expected`, the operator would ignore an error of the claim, and wait for the other side.
asio::awaitable<int> race(skein::transport messages)
{
    int losses = 0;
    for (int tries = 0;; ++tries) {
        const std::chrono::microseconds limit(tries * 50);
        auto winner = co_await (skein::as_expected(messages.claim()) || pause(limit));
        if (winner.index() == 0) {
            auto& claimed = std::get<0>(winner).value(); // throws the claim's error
            const bool acknowledged = co_await claimed.ack();
            if (!acknowledged) {
                throw std::logic_error("the lease was lost");
            }
            co_return losses;
        }
        ++losses;
    }
}

asio::awaitable<void> run(skein::transport messages)
{
    co_await wait_within_a_limit(messages);
    for (int i = 0; i < 20; ++i) {
        co_await messages.publish("messages", "one");
        const int losses = co_await race(messages);
        std::cout << losses << ' ';
    }
    std::cout << "races were lost before each of 20 messages was done, and no message with them\n";
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);

    asio::io_context context;
    const skein::database db(directory.path() / "messages.db");
    asio::co_spawn(context, run(db.transport()), rethrow);
    context.run();
}
