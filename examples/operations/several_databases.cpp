// Queues that are spread over several databases by their name, and a worker for each database. Here
// the databases are files; PostgreSQL servers, or some of each, work the same way.

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <cstddef>
#include <cstdint>
#include <exception>
#include <iostream>
#include <map>
#include <stop_token>
#include <string_view>
#include <vector>

/// Returns the index of the database that has a customer's queues. All programs must agree on it,
/// in all versions, which std::hash does not promise. This is FNV-1a.
std::size_t place_of(std::string_view customer, std::size_t databases)
{
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char c : customer) {
        hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
    }
    return hash % databases;
}

asio::awaitable<void> fill(std::vector<skein::queue> queues)
{
    for (const skein::queue& queue : queues) {
        co_await queue.enqueue(R"("hello")");
    }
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
    const std::vector<skein::database> databases{skein::database("shard_1.db"),
                                                 skein::database("shard_2.db")};
    const std::vector<std::string_view> customers{"ann", "ben", "cho", "dan"};
    std::map<std::size_t, std::vector<skein::queue>> queues_by_database;
    for (const std::string_view customer : customers) {
        const std::size_t place = place_of(customer, databases.size());
        queues_by_database[place].push_back(databases[place].queue(customer));
    }

    std::stop_source stopper;
    std::size_t left = customers.size();
    const auto greet = [&](skein::job& job) -> asio::awaitable<void> {
        std::cout << job.queue() << ": " << job.payload() << '\n';
        if (--left == 0) {
            stopper.request_stop();
        }
        co_return;
    };
    for (const auto& [place, queues] : queues_by_database) {
        const skein::queue_choice choice(queues);
        asio::co_spawn(io, skein::run(choice, greet, {.concurrency = 10}, stopper.get_token()),
                       rethrow);
        asio::co_spawn(io, fill(queues), rethrow);
    }
    io.run();
}
