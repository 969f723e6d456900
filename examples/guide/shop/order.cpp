#include "receipt.hpp"

#include <skein/skein.hpp>

#include <iostream>

asio::awaitable<void> place_order(skein::database db, std::string customer)
{
    const skein::enqueued_job job = co_await db.transaction([&](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, customer TEXT)");
        const skein::sql_row added =
            tx.execute("INSERT INTO orders (customer) VALUES ($1) RETURNING id", customer).one();

        const receipt email{.order = added.get<std::int64_t>("id"), .to = customer};
        return db.queue("receipts").enqueue(tx, email, {.max_attempts = 3});
    });
    std::cout << "job " << job.id << " will send the receipt\n";
}

int main(int argc, char* argv[])
{
    if (argc != 2) {
        std::cerr << "usage: order <email address>\n";
        return 2;
    }
    const skein::database db{"shop.db"};
    skein::sync_wait(place_order(db, argv[1]));
}
