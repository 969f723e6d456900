// A row of your own and its job, in one commit.

#include <skein/skein.hpp>

#include <iostream>

int main()
{
    const skein::database db{"app.db"};
    const skein::queue orders = db.queue("orders");

    skein::sync_wait(db.transaction([&](skein::transaction& tx) { // in a coroutine, co_await it
        tx.execute("CREATE TABLE IF NOT EXISTS purchases (item TEXT)");
        tx.execute("INSERT INTO purchases VALUES ($1)", "wool");
        orders.enqueue(tx, R"({"item": "wool"})");
    }));

    skein::job job = skein::sync_wait(orders.claim());
    std::cout << job.payload() << '\n';
    skein::sync_wait(job.ack());
}
