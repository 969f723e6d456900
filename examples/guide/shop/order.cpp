#include "receipt.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/SQLiteCpp.h>

#include <iostream>

asio::awaitable<void> place_order(skein::database db, std::string customer)
{
    const auto write_order = [&](skein::transaction& tx) {
        tx.sqlite().exec("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, customer)");
        SQLite::Statement insert(tx.sqlite(), "INSERT INTO orders (customer) VALUES (?)");
        insert.bind(1, customer);
        insert.exec();

        const receipt mail{.order = tx.sqlite().getLastInsertRowid(), .to = customer};
        return db.queue("receipts").enqueue(tx, mail);
    };
    const skein::enqueued_job job = co_await db.transaction(write_order);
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
