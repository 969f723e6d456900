#include "process/verbs.hpp"

#include "support/asio.hpp"

#include <skein/skein.hpp>

namespace skein::process {

namespace {

/// On the caller's thread.
asio::awaitable<database> open(std::string path)
{
    const auto executor = co_await asio::this_coro::executor;
    co_return database(executor, path, patient(durability::off));
}

/// This many events of a key: one commit for each, and for every seventh a transaction with two.
asio::awaitable<void> publish_events(arguments args)
{
    const database db = co_await open(args.at(0));
    const int count = std::stoi(args.at(1));
    const std::string key = args.at(2);
    const stream orders = db.stream("orders");
    wait_for_the_others();
    for (int index = 1; index <= count; ++index) {
        const std::string payload = std::to_string(index);
        if (index % 7 != 0) {
            co_await orders.publish(payload, {.key = key});
            continue;
        }
        const auto both = [&](transaction& tx) {
            orders.publish(tx, payload, {.key = key});
            ++index;
            orders.publish(tx, std::to_string(index), {.key = key});
        };
        co_await db.transaction(both);
    }
}

/// Prints the events it gets, in order, until there are this many.
asio::awaitable<void> consume(arguments args)
{
    const database db = co_await open(args.at(0));
    const stream orders = db.stream("orders");
    consumer reader = co_await orders.consumer("reader");
    wait_for_the_others();
    for (int iteration = 0; iteration < std::stoi(args.at(1)); ++iteration) {
        const stream_event event = co_await reader.next();
        say(event.offset, ' ', event.key.value_or("none"), ' ', event.payload);
    }
}

/// Consumes with automatic saving, and prints each event once it is handled, until it is killed.
asio::awaitable<void> work_on_events(arguments args)
{
    const database db = co_await open(args.at(0));
    const stream orders = db.stream("orders");
    const consumer_options options{.auto_save = true};
    consumer worker = co_await orders.consumer("worker", options);
    while (true) {
        const std::vector<stream_event> events = co_await worker.next_many(5);
        for (const stream_event& event : events) {
            say(event.offset);
        }
    }
}

/// A relay whose lock lives for this many seconds, and whose sink prints what it gets.
asio::awaitable<void> hand_on(arguments args)
{
    const database db = co_await open(args.at(0));
    const auto tell = [](std::string_view id, const stream_event& event) -> asio::awaitable<void> {
        say(id, ' ', event.payload);
        co_return;
    };
    const relay_options options{.lock_ttl = std::chrono::seconds{std::stoi(args.at(1))}};
    co_await db.stream("orders").relay("broker", tell, options);
}

} // namespace

verbs stream_verbs()
{
    return {{"stream.publish", publish_events},
            {"stream.consume", consume},
            {"stream.work", work_on_events},
            {"stream.relay", hand_on}};
}

} // namespace skein::process
