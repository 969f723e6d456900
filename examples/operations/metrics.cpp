// Metrics: an observer counts what the database does with prometheus-cpp, and prints it.

#include "prometheus_observer.hpp"
#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <SQLiteCpp/SQLiteCpp.h>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <iostream>
#include <memory>

/// Every third email has no address.
asio::awaitable<void> enqueue(skein::queue emails)
{
    for (int number = 1; number <= 6; ++number) {
        const nlohmann::json email{{"number", number}, {"has_address", number % 3 != 0}};
        co_await emails.enqueue(email, {.max_attempts = 2});
    }
}

asio::awaitable<void> work(skein::queue emails)
{
    while (auto job = co_await emails.try_claim()) {
        const auto email = job->payload<nlohmann::json>();
        if (email.at("has_address")) {
            co_await job->ack();
        } else {
            co_await job->retry(std::chrono::seconds{0}, "no address");
        }
    }
}

/// Reading many rows would block everybody else, so it runs on its own thread.
asio::awaitable<void> report(skein::database db)
{
    const auto longest_payload = [](const SQLite::Database& file) {
        SQLite::Statement find(file, "SELECT max(length(payload)) FROM _honker_dead");
        return find.executeStep() ? find.getColumn(0).getInt() : 0;
    };
    const int length = co_await db.read_long(longest_payload);
    std::cout << "# the longest dead letter has " << length << " bytes\n";
}

asio::awaitable<void> run(skein::database db)
{
    const skein::queue emails = db.queue("emails");
    co_await enqueue(emails);
    co_await work(emails);
    co_await report(db);
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);

    const auto metrics = std::make_shared<prometheus_observer>();
    asio::io_context context;
    const skein::database db(directory.path() / "app.db", {.observer = metrics});
    asio::co_spawn(context, run(db), rethrow);
    context.run();
    std::cout << metrics->text(); // a server answers GET /metrics with this
}
