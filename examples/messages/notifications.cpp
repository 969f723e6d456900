// Notifications: a cache that learns which of its entries are out of date, and starts afresh if it
// has fallen so far behind that it has missed some.

#include <skein/skein.hpp>

#include <iostream>
#include <map>
#include <string>

/// Removes the entry that a notification names. After missed notifications, it removes them all.
asio::awaitable<void> keep_up(skein::listener& changes, std::map<std::string, std::string>& cache)
{
    try {
        const skein::notification change = co_await changes.next();
        std::cout << "out of date: " << change.payload << '\n';
        cache.erase(change.payload);
    } catch (const skein::lagged& missed) {
        std::cout << "notifications " << missed.first() << " to " << missed.last()
                  << " were removed: all may be out of date\n";
        cache.clear();
    }
    std::cout << "entries in the cache: " << cache.size() << '\n';
}

asio::awaitable<void> run(skein::database db)
{
    std::map<std::string, std::string> cache{{R"("ann")", "Ann"}, {R"("bob")", "Bob"}};
    const skein::channel customers = db.channel("customers");
    // From here on nothing is missed, whether committed before or after the first `next`.
    skein::listener changes = co_await customers.listen();

    co_await customers.notify(R"("ann")");
    co_await keep_up(changes, cache);

    co_await customers.notify(R"("bob")");
    co_await customers.notify(R"("cid")");
    co_await db.prune_notifications({.keep = 1}); // the listener has not read "bob" yet
    co_await keep_up(changes, cache);
    co_await keep_up(changes, cache);
}

int main()
{
    const skein::database db("notifications.db");
    skein::sync_wait(run(db));
}
