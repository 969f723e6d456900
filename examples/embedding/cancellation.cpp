// Waiting for a limited time, and cancelling a wait, without losing a message.

#include <skein/skein.hpp>

#include <asio/experimental/awaitable_operators.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <chrono>
#include <iostream>
#include <variant>

using namespace std::chrono_literals;
using namespace asio::experimental::awaitable_operators;

asio::awaitable<void> pause(std::chrono::milliseconds length)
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
// `as_expected`, the operator would ignore an error of the claim, and wait for the other side. The
// operator needs a single thread, as here, or a strand, such as that of a task in a `task_group`.
asio::awaitable<void> race(skein::transport messages, std::chrono::milliseconds limit)
{
    auto winner = co_await (skein::as_expected(messages.claim()) || pause(limit));
    if (winner.index() == 0) {
        auto& claimed = std::get<0>(winner).value(); // throws the claim's error
        std::cout << "the claim won: " << claimed.payload() << '\n';
        co_await claimed.ack();
    } else {
        std::cout << "the timer won\n";
    }
}

asio::awaitable<void> run(skein::transport messages)
{
    co_await wait_within_a_limit(messages);
    co_await race(messages, 20ms);
    co_await messages.publish("greetings", "hello");
    co_await race(messages, 1min);
}

int main()
{
    const skein::database db("cancellation.db");
    skein::sync_wait(run(db.transport()));
}
