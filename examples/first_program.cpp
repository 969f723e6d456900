#include <skein/skein.hpp>

#include <iostream>

asio::awaitable<void> consume(skein::queue orders)
{
    while (true) {
        skein::job job = co_await orders.claim(); // waits until a job is due
        std::cout << job.payload() << std::endl;
        job.ack(); // without this, the job is tried again
    }
}

int main()
{
    const skein::database db{"app.db"};
    const skein::queue orders = db.queue("orders");
    skein::sync_wait(orders.enqueue(R"({"item": "a spinning wheel"})"));
    skein::sync_wait(consume(orders)); // a server passes it to co_spawn, with a handler
}
