// Your own tables and the messages in one file: a row and its message are written together or not
// at all, and so are a message's effect and its acknowledgement.

#include <skein/skein.hpp>

#include <iostream>
#include <stdexcept>
#include <string>

asio::awaitable<void> place_order(skein::database db, skein::transport shipments, int goods)
{
    const auto place = [=](skein::transaction& tx) {
        tx.execute("INSERT INTO orders (goods) VALUES ($1)", goods);
        shipments.publish(tx, "customer-3", std::to_string(goods));
        if (goods > 100) {
            throw std::invalid_argument("not enough in stock"); // rolls back both writes
        }
    };
    try {
        co_await db.transaction(place);
    } catch (const std::invalid_argument& failure) {
        std::cout << goods << " refused: " << failure.what() << '\n';
    }
}

asio::awaitable<void> ship(skein::database db, skein::transport shipments)
{
    skein::message message = co_await shipments.claim();
    const int goods = std::stoi(std::string(message.payload()));

    // A worker that dies before the commit has shipped nothing; after the commit the message is
    // gone. So every shipment is booked exactly once.
    const auto book = [&](skein::transaction& tx) {
        tx.execute("UPDATE stock SET goods = goods - $1", goods);
        message.ack(tx);
    };
    try {
        co_await db.transaction(book);
    } catch (const skein::error& failure) {
        if (failure.code() != skein::errc::lease_lost) {
            throw;
        }
        // Another worker has taken the message over, and nothing was written here.
    }
}

asio::awaitable<void> trade(skein::database db)
{
    co_await db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, goods INTEGER)");
        tx.execute("CREATE TABLE IF NOT EXISTS stock (id INTEGER PRIMARY KEY, goods INTEGER)");
        tx.execute("INSERT INTO stock VALUES (1, 100) ON CONFLICT DO NOTHING");
    });
    const skein::transport shipments = db.transport();
    co_await place_order(db, shipments, 7);
    co_await place_order(db, shipments, 500);
    co_await ship(db, shipments);

    const int left = co_await db.read([](skein::read_transaction& tx) {
        return tx.execute("SELECT goods FROM stock").one().get<int>("goods");
    });
    std::cout << left << " left in stock\n";
}

int main()
{
    const skein::database db("transaction.db");
    skein::sync_wait(trade(db));
}
