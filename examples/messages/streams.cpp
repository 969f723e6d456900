// A stream: every consumer gets every event, in commit order, and resumes where it stopped. The
// offset is saved with the effect, so each event takes effect once.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <stop_token>

using namespace std::chrono_literals;

struct payment {
    int cents = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(payment, cents)

asio::awaitable<void> publish(skein::stream payments)
{
    for (const int cents : {250, 1999, 720}) {
        co_await payments.publish(payment{cents}, {.key = "customer-7"});
    }
}

asio::awaitable<void> book_events(skein::database db, std::stop_token stop)
{
    skein::consumer booking = co_await db.stream("payments").consumer("booking");
    while (const auto event = co_await skein::until(stop, booking.next())) {
        co_await db.transaction([&](skein::transaction& tx) {
            booking.save(tx, event->offset); // throws if another process has booked the event
            tx.execute("UPDATE account SET cents = cents + $1", event->value<payment>().cents);
        });
    }
}

asio::awaitable<void> keep_booking(skein::database db, std::stop_token stop)
{
    asio::steady_timer pause(co_await asio::this_coro::executor);
    while (!stop.stop_requested()) {
        try {
            co_await book_events(db, stop); // makes a new consumer
        } catch (const skein::lagged&) {
            throw; // events were pruned before they were booked, and no retry brings them back
        } catch (const std::exception& failure) {
            std::cerr << "booking has failed, and starts again: " << failure.what() << '\n';
        }
        pause.expires_after(1s);
        co_await skein::until(stop, pause.async_wait(asio::use_awaitable));
    }
}

/// Stands in for the rest of a service: it waits until all payments are booked.
asio::awaitable<void> await_bookings(skein::database db)
{
    for (std::int64_t seen = 0;;) {
        seen = co_await db.changed(seen);
        const skein::stream_backlog backlog = co_await db.stream("payments").backlog("booking");
        if (backlog.events == 0) {
            break;
        }
    }
}

asio::awaitable<void> run(skein::database db)
{
    const skein::stream payments = db.stream("payments");
    co_await publish(payments);

    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    skein::task_group tasks(executor);
    tasks.start([db](std::stop_token stop) { return keep_booking(db, stop); });

    // The first booking fails, because the table does not exist yet. No payment is lost.
    asio::steady_timer late(executor, 200ms);
    co_await late.async_wait(asio::use_awaitable);
    co_await db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS account (id INTEGER PRIMARY KEY, cents INTEGER)");
        tx.execute("INSERT INTO account VALUES (1, 0) ON CONFLICT DO NOTHING");
    });
    co_await publish(payments);
    co_await await_bookings(db);
    tasks.request_stop();
    co_await tasks.join();

    const int cents = co_await db.read([](skein::read_transaction& tx) {
        return tx.execute("SELECT cents FROM account").one().get<int>("cents");
    });
    const std::size_t pruned = co_await payments.prune({.passed_by_all = true});
    std::cout << cents << " cents; " << pruned << " consumed events were pruned\n";
}

int main()
{
    const skein::database db("streams.db");
    skein::sync_wait(run(db));
}
