// Metrics: an observer records what the database does in prometheus-cpp.

#include "prometheus_observer.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <chrono>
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

asio::awaitable<void> run(skein::database db)
{
    const skein::queue emails = db.queue("emails");
    co_await enqueue(emails);
    co_await work(emails);
    co_await db.close();
}

int main()
{
    const auto metrics = std::make_shared<prometheus_observer>();
    const skein::database db("metrics.db", {.observer = metrics});
    skein::sync_wait(run(db));
    std::cout << metrics->text(); // a server answers GET /metrics with this
}
