// A consumer that sets aside an event which it cannot decode, and goes on.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <iostream>
#include <optional>

std::optional<int> decode_cents(const skein::stream_event& event)
{
    try {
        return event.value<int>();
    } catch (const skein::error& failure) {
        if (failure.code() != skein::errc::invalid_payload) {
            throw;
        }
        return std::nullopt;
    }
}

asio::awaitable<void> book_next(skein::database db)
{
    skein::consumer booking = co_await db.stream("payments").consumer("booking");
    const skein::stream_event event = co_await booking.next();
    const std::optional<int> cents = decode_cents(event);
    co_await db.transaction([&](skein::transaction& tx) {
        booking.save(tx, event.offset);
        if (cents) {
            tx.execute("UPDATE account SET cents = cents + $1", *cents);
        } else {
            db.queue("undecodable-payments").enqueue(tx, event.payload);
        }
    });
}

asio::awaitable<void> show(skein::database db)
{
    co_await db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS account AS SELECT 0 AS cents");
    });
    const skein::stream payments = db.stream("payments");
    for (const char* const payload : {"250", R"("ten")", "720"}) {
        co_await payments.publish(payload);
        co_await book_next(db);
    }
    const int cents = co_await db.read([](skein::read_transaction& tx) {
        return tx.execute("SELECT cents FROM account").one().get<int>("cents");
    });
    const skein::job set_aside = co_await db.queue("undecodable-payments").claim();
    std::cout << cents << " cents; set aside: " << set_aside.payload() << '\n';
}

int main()
{
    const skein::database db("undecodable_event.db");
    skein::sync_wait(show(db));
}
