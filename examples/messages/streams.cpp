// A stream: every consumer gets every event, in commit order, and resumes where it stopped. The
// offset is saved with the effect, so each event takes effect once.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <chrono>
#include <iostream>
#include <string>

using namespace std::chrono_literals;

struct payment {
    int cents = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(payment, cents)

asio::awaitable<void> publish(skein::stream payments)
{
    for (const int cents : {250, 1999, 720}) {
        const payment paid{cents};
        co_await payments.publish(paid, {.key = "customer-7"});
    }
}

/// Books the available events one at a time: the sum and the offset are one commit.
asio::awaitable<void> book_all(skein::database db, skein::consumer booking)
{
    while (true) {
        const auto event = co_await booking.try_next();
        if (!event) {
            break;
        }
        const auto book = [&](skein::transaction& tx) {
            if (!booking.save(tx, event->offset)) {
                return; // another process has booked it
            }
            tx.execute("UPDATE account SET cents = cents + $1", event->value<payment>().cents);
        };
        co_await db.transaction(book);
        std::cout << event->key.value_or("?") << " paid: " << event->payload << '\n';
    }
}

asio::awaitable<void> run(skein::database db)
{
    const auto make_account = [](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS account (id INTEGER PRIMARY KEY, cents INTEGER)");
        tx.execute("INSERT INTO account VALUES (1, 0) ON CONFLICT DO NOTHING");
    };
    co_await db.transaction(make_account);
    const skein::stream payments = db.stream("payments");
    co_await publish(payments);
    skein::consumer booking = co_await payments.consumer("booking");
    co_await book_all(db, std::move(booking));

    co_await publish(payments);
    skein::consumer again = co_await payments.consumer("booking"); // for example after a restart
    co_await book_all(db, std::move(again));

    const auto read_account = [](skein::read_transaction& tx) {
        return tx.execute("SELECT cents FROM account").one().get<int>("cents");
    };
    const int cents = co_await db.read(read_account);
    const std::size_t pruned = co_await payments.prune({.passed_by_all = true});
    std::cout << cents << " cents; " << pruned << " consumed events were pruned\n";
}

int main()
{
    const skein::database db("streams.db");
    skein::sync_wait(run(db));
}
