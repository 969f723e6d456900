#include "orders.hpp"

namespace {

std::string topic_of(std::int64_t id)
{
    return "order " + std::to_string(id);
}

} // namespace

order_book::order_book(skein::database db) : db_(std::move(db)), emails_(db_.queue("emails")) {}

asio::awaitable<void> order_book::open()
{
    co_await db_.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY,"
                   " item TEXT NOT NULL, email TEXT NOT NULL, state TEXT NOT NULL)");
    });
}

asio::awaitable<std::int64_t> order_book::place(order new_order)
{
    co_return co_await db_.transaction([&](skein::transaction& tx) {
        const auto inserted = tx.execute(
            "INSERT INTO orders (item, email, state) VALUES ($1, $2, 'placed') RETURNING id",
            new_order.item, new_order.email);
        const auto id = inserted.one().get<std::int64_t>("id");
        const order_email email{id, new_order.email, "Thank you for your order: " + new_order.item};
        emails_.enqueue(tx, email);
        note(tx, id, "placed");
        return id;
    });
}

asio::awaitable<std::optional<std::string>> order_book::find(std::int64_t id)
{
    co_return co_await db_.read([&](skein::read_transaction& tx) -> std::optional<std::string> {
        const auto rows = tx.execute("SELECT item, email, state FROM orders WHERE id = $1", id);
        if (rows.empty()) {
            return std::nullopt;
        }
        const nlohmann::json found{{"id", id},
                                   {"item", rows.one().get<std::string>("item")},
                                   {"email", rows.one().get<std::string>("email")},
                                   {"state", rows.one().get<std::string>("state")}};
        return found.dump();
    });
}

void order_book::note_emailed(skein::transaction& tx, std::int64_t id)
{
    tx.execute("UPDATE orders SET state = 'emailed' WHERE id = $1", id);
    note(tx, id, "emailed");
}

/// The stream keeps the event for later readers; the notification wakes those waiting now.
void order_book::note(skein::transaction& tx, std::int64_t id, const char* state)
{
    const nlohmann::json event{{"state", state}};
    db_.stream(topic_of(id)).publish(tx, event);
    db_.channel(topic_of(id)).notify(tx, event);
}

asio::awaitable<skein::list_page<skein::stream_event, std::int64_t>>
order_book::events(std::int64_t id, std::int64_t behind)
{
    return db_.stream(topic_of(id)).read_since(behind);
}

asio::awaitable<skein::listener> order_book::watch(std::int64_t id)
{
    return db_.channel(topic_of(id)).listen();
}
