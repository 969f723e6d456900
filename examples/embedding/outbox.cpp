// An outbox: a service with its own SQLite connection writes an order, a job and an event in one
// transaction. A worker gets the job, and a broker the event, if and when that commits.

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <SQLiteCpp/Transaction.h>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <exception>
#include <filesystem>
#include <iostream>
#include <stdexcept>
#include <stop_token>
#include <string>

/// The service uses its own connection, and needs no `skein::database`.
class shop {
public:
    explicit shop(const std::filesystem::path& file)
        : connection_(file.string(), SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE, 5000),
          outbox_(connection_)
    {
        connection_.exec("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, goods)");
    }

    void place_order(int goods)
    {
        SQLite::Transaction both(connection_, SQLite::TransactionBehavior::IMMEDIATE);
        SQLite::Statement insert(connection_, "INSERT INTO orders (goods) VALUES (?)");
        insert.bind(1, goods);
        insert.exec();
        outbox_.enqueue("shipments", std::to_string(goods));
        outbox_.publish_event("orders", std::to_string(goods));
        if (goods > 100) {
            throw std::invalid_argument("not enough in stock"); // nothing is written
        }
        both.commit();
    }

private:
    SQLite::Database connection_;
    skein::outbox outbox_; // destroyed before its connection
};

/// Waits for an order from this or another process.
asio::awaitable<void> ship(skein::queue shipments)
{
    skein::job job = co_await shipments.claim();
    std::cout << "shipping " << job.payload() << '\n';
    co_await job.ack();
}

/// Relays the events to a broker, each at least once and in order.
asio::awaitable<void> relay_orders(skein::stream orders)
{
    std::stop_source stopper;
    const auto send = [&](auto id, const skein::stream_event& event) -> asio::awaitable<void> {
        std::cout << "to the broker: " << id << ' ' << event.payload << '\n';
        stopper.request_stop(); // the relay returns once this event's offset is saved
        co_return;
    };
    co_await orders.relay("broker", send, stopper.get_token());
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
    const std::filesystem::path file = "outbox.db";

    asio::io_context io;
    const skein::database db(file);
    asio::co_spawn(io, relay_orders(db.stream("orders")), rethrow);
    asio::co_spawn(io, ship(db.queue("shipments")), rethrow);

    shop service(file);
    try {
        service.place_order(500);
    } catch (const std::invalid_argument& failure) {
        std::cout << "500 refused: " << failure.what() << '\n';
    }
    service.place_order(7);

    io.run();
}
