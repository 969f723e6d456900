// Repairs: pausing the customer that floods a queue, undoing an enqueue, and renaming a queue.

#include <skein/skein.hpp>

#include <chrono>
#include <iostream>
#include <vector>

using namespace std::chrono_literals;

asio::awaitable<void> fill(skein::queue exports)
{
    const skein::new_job of_acme{"{}", {.concurrency = {.key = "acme"}}};
    const std::vector<skein::new_job> flood(500, of_acme);
    co_await exports.enqueue_many(flood);
    co_await exports.enqueue("{}", {.concurrency = {.key = "bakery"}});
}

asio::awaitable<void> pause_largest_customer(skein::queue exports)
{
    for (const skein::key_count& customer : co_await exports.key_counts(1)) {
        co_await exports.replace_settings(customer.key, {.concurrency = 0});
        std::cout << customer.key << " is paused with " << customer.live << " jobs\n";
    }
}

asio::awaitable<void> undo_enqueue(skein::queue exports)
{
    const skein::clock::wall_time since = std::chrono::system_clock::now() - 10min;
    const std::size_t cancelled =
        co_await exports.cancel_many({.concurrency_key = "acme", .created_since = since});
    std::cout << cancelled << " cancelled\n";
}

asio::awaitable<void> rename_queue(skein::database db)
{
    const skein::queue old_queue = db.queue("exports");
    co_await db.queue("reports").replace_settings(co_await old_queue.settings());
    const std::size_t moved = co_await old_queue.change_many({.all = true}, {.queue = "reports"});
    std::cout << moved << " moved\n";
}

asio::awaitable<void> show(skein::database db)
{
    const skein::queue exports = db.queue("exports");
    co_await fill(exports);
    co_await pause_largest_customer(exports);
    co_await undo_enqueue(exports);
    co_await rename_queue(db);
}

int main()
{
    const skein::database db("repairs.db");
    skein::sync_wait(show(db));
}
