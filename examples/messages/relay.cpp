// A relay: events written in one transaction with your own rows reach a broker after the commit, in
// order and at least once. Headers carry metadata along with the payload.

#include <skein/skein.hpp>

#include <iostream>
#include <stop_token>
#include <string>
#include <string_view>

asio::awaitable<void> place_orders(skein::database db, skein::stream outgoing)
{
    co_await db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS orders (number INTEGER)");
    });
    for (int order = 1; order <= 3; ++order) {
        co_await db.transaction([&](skein::transaction& tx) {
            tx.execute("INSERT INTO orders VALUES ($1)", order);
            outgoing.publish(tx, std::to_string(order), {.headers = {{"tenant", "7"}}});
        });
    }
    const skein::stream_backlog behind = co_await outgoing.backlog("broker");
    std::cout << behind.events << " events wait for the broker\n";
}

asio::awaitable<void> run(skein::database db)
{
    const skein::stream outgoing = db.stream("outgoing");
    co_await place_orders(db, outgoing);

    std::stop_source stopper;
    const auto send = [&](std::string_view id,
                          const skein::stream_event& event) -> asio::awaitable<void> {
        std::cout << id << ' ' << event.payload << ", tenant " << event.headers.at("tenant")
                  << '\n';
        if (event.payload == "3") {
            stopper.request_stop(); // the relay saves its offset and returns
        }
        co_return;
    };
    co_await outgoing.relay("broker", send, stopper.get_token());
    const skein::stream_backlog behind = co_await outgoing.backlog("broker");
    std::cout << behind.events << " events are left\n";
}

int main()
{
    const skein::database db("relay.db");
    skein::sync_wait(run(db));
}
