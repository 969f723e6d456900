// Notifications: a cache that learns which of its entries are out of date, and starts afresh if it
// listened too late to receive all notifications.

#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <iostream>
#include <map>
#include <string>

/// Removes the entry that a notification names. Returns whether anything was removed.
asio::awaitable<bool> keep_up(skein::listener& changes, std::map<std::string, std::string>& cache)
{
    try {
        const skein::notification change = co_await changes.next();
        std::cout << "out of date: " << change.payload << '\n';
        co_return cache.erase(change.payload) == 1;
    } catch (const skein::lagged& missed) {
        std::cout << "notifications " << missed.first() << " to " << missed.last()
                  << " were removed: all may be out of date\n";
        cache.clear();
        co_return true;
    }
}

asio::awaitable<void> run(skein::database db, bool& is_right)
{
    std::map<std::string, std::string> cache{{R"("ann")", "Ann"}, {R"("bob")", "Bob"}};
    const skein::channel customers = db.channel("customers");
    // From here on nothing is missed, whether committed before or after the first `next`.
    skein::listener changes = co_await customers.listen();

    co_await customers.notify(R"("ann")");
    const bool knew_ann = co_await keep_up(changes, cache);

    co_await customers.notify(R"("bob")");
    co_await customers.notify(R"("cid")");
    co_await db.prune_notifications({.keep = 1}); // the notification about bob is no longer needed
    const bool has_lagged = co_await keep_up(changes, cache);
    const bool knew_cid = co_await keep_up(changes, cache);
    is_right = knew_ann && has_lagged && cache.empty() && !knew_cid;
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);

    asio::io_context context;
    const skein::database db(directory.path() / "app.db");
    bool is_right = false;
    asio::co_spawn(context, run(db, is_right), rethrow);
    context.run();
    return is_right ? 0 : 1;
}
