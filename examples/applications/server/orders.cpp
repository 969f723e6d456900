#include "orders.hpp"

#include <SQLiteCpp/SQLiteCpp.h>

namespace {

std::string topic_of(std::int64_t id)
{
    return "order " + std::to_string(id);
}

} // namespace

order_book::order_book(skein::database db) : db_(std::move(db)), emails_(db_.queue("emails")) {}

asio::awaitable<void> order_book::open()
{
    const auto create = [](skein::transaction& tx) {
        tx.sqlite().exec("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY,"
                         " item TEXT NOT NULL, email TEXT NOT NULL, state TEXT NOT NULL)");
    };
    co_await db_.transaction(create);
}

asio::awaitable<std::int64_t> order_book::place(order new_order)
{
    const auto write = [&](skein::transaction& tx) {
        SQLite::Statement insert(tx.sqlite(), "INSERT INTO orders (item, email, state)"
                                              " VALUES (?, ?, 'placed')");
        insert.bind(1, new_order.item);
        insert.bind(2, new_order.email);
        insert.exec();
        const std::int64_t id = tx.sqlite().getLastInsertRowid();
        const order_email email{id, new_order.email, "Thank you for your order: " + new_order.item};
        emails_.enqueue(tx, email);
        note(tx, id, "placed");
        return id;
    };
    const std::int64_t id = co_await db_.transaction(write);
    co_return id;
}

asio::awaitable<std::optional<std::string>> order_book::find(std::int64_t id)
{
    const auto query = [&](const SQLite::Database& file) -> std::optional<std::string> {
        SQLite::Statement select(file, "SELECT item, email, state FROM orders WHERE id = ?");
        select.bind(1, id);
        if (!select.executeStep()) {
            return std::nullopt;
        }
        const nlohmann::json found{{"id", id},
                                   {"item", select.getColumn(0).getString()},
                                   {"email", select.getColumn(1).getString()},
                                   {"state", select.getColumn(2).getString()}};
        return found.dump();
    };
    std::optional<std::string> found = co_await db_.read(query);
    co_return found;
}

void order_book::note_emailed(skein::transaction& tx, std::int64_t id)
{
    SQLite::Statement update(tx.sqlite(), "UPDATE orders SET state = 'emailed' WHERE id = ?");
    update.bind(1, id);
    update.exec();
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
