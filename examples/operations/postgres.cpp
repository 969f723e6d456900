// A worker on PostgreSQL, for services that have outgrown one host. Only two things differ from
// SQLite: the line that opens the database, and the definitions of your own tables.
//
//     SKEIN_SERVER="host=db.internal dbname=app" example_postgres

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <stop_token>
#include <string>

using namespace std::chrono_literals;

struct email {
    std::string to;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to)

struct delivery {
    std::string text;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(delivery, text)

asio::awaitable<delivery> deliver(email outgoing)
{
    co_return delivery{"sent to " + outgoing.to};
}

/// Writes an order and the job for its receipt, both or neither. Returns the job's id.
asio::awaitable<std::int64_t> order(skein::database db, skein::queue emails, email receipt)
{
    co_return co_await db.transaction([&](skein::transaction& tx) {
        tx.execute("INSERT INTO orders (customer) VALUES ($1)", receipt.to);
        return emails.enqueue(tx, receipt).id;
    });
}

/// Any host may enqueue, any host may do the work, and any host may wait for the result.
asio::awaitable<void> place_orders(skein::database db, std::stop_source& stopper)
{
    co_await db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS orders (customer TEXT)");
    });
    const skein::queue emails = db.queue("emails");
    for (const char* name : {"ann@example.org", "ben@example.org"}) {
        const std::int64_t job = co_await order(db, emails, email{name});
        const skein::job_end end = co_await db.results().wait(job);
        std::cout << "job " << job << ": " << end.value<delivery>().text << '\n';
    }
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
    const char* const server = std::getenv("SKEIN_SERVER");
    if (server == nullptr) {
        std::cerr << "SKEIN_SERVER is not set. Example: host=db.internal dbname=app\n";
        return 2;
    }
    asio::io_context io;
    const skein::database db = skein::open(server); // a connection, or the path of a file

    std::stop_source stopper;
    const skein::worker_options options{.concurrency = 20, .result_ttl = 1h};
    asio::co_spawn(io, skein::run(db.queue("emails"), deliver, options, stopper.get_token()),
                   rethrow);
    asio::co_spawn(io, place_orders(db, stopper), rethrow);
    io.run();
}
