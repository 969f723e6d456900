// A rate limit for each host. Jobs that wait for a permit hold no slot, so the backlog of one
// host does not delay another, even with a single slot.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <stop_token>
#include <string>
#include <vector>

using namespace std::chrono_literals;

struct request {
    std::string host;
    std::string path;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(request, host, path)

asio::awaitable<std::int64_t> fetch(request page)
{
    std::cout << "GET " << page.host << page.path << '\n';
    co_return 200;
}

asio::awaitable<void> work(skein::database db, std::stop_token stop)
{
    const skein::rate_limit hosts = db.rate_limit("hosts", skein::paced(1, 250ms));
    const auto polite_fetch = skein::throttled(hosts, &request::host, fetch);
    co_await skein::run(db.queue("pages"), polite_fetch, {.concurrency = 1}, stop);
}

asio::awaitable<void> crawl(skein::database db, std::stop_source stopper)
{
    const std::vector<request> pages{{"busy.example", "/1"},
                                     {"busy.example", "/2"},
                                     {"busy.example", "/3"},
                                     {"quiet.example", "/"}};
    std::vector<std::int64_t> ids;
    for (const request& page : pages) {
        const skein::enqueued_job added = co_await db.queue("pages").enqueue(page);
        ids.push_back(added.id);
    }
    co_await db.results().wait_many(ids);
    stopper.request_stop();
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
    asio::io_context io;
    const skein::database db("throttled_worker.db");
    const std::stop_source stopper;

    asio::co_spawn(io, work(db, stopper.get_token()), rethrow);
    asio::co_spawn(io, crawl(db, stopper), rethrow);
    io.run();
}
