// A lock that only one process holds at a time, and a rate limit that all processes share.

#include <skein/skein.hpp>

#include <chrono>
#include <iostream>
#include <string>

using namespace std::chrono_literals;

asio::awaitable<int> reindex(skein::rate_limit requests)
{
    int pages = 0;
    for (; pages < 3; ++pages) {
        co_await requests.take(); // waits for a permit
        std::cout << "page " << pages << '\n';
    }
    co_return pages;
}

asio::awaitable<void> run(skein::database db)
{
    const skein::named_lock lock = db.lock("reindex", 5s);
    const skein::rate_limit requests = db.rate_limit("requests", skein::paced(20, 1s, 2));

    // If the lock is lost, `guard.run` cancels the work and throws `errc::lock_lost`.
    skein::lock_guard guard = co_await lock.acquire();
    std::cout << "locked, with fencing token " << to_string(guard.fence().value()) << '\n';
    const int pages = co_await guard.run(reindex(requests));
    std::cout << pages << " pages are indexed\n";
}

int main()
{
    const skein::database db("locks_and_limits.db");
    skein::sync_wait(run(db));
}
