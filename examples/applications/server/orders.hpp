#pragma once

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

struct order {
    std::string item;
    std::string email;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order, item, email)

/// The content of an email to a customer.
struct order_email {
    std::int64_t order_id = 0;
    std::string to;
    std::string text;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order_email, order_id, to, text)

/// The service's own table, with its emails and events in the same file.
class order_book {
public:
    explicit order_book(skein::database db);

    /// Call this first.
    asio::awaitable<void> open();

    /// Writes the order, its first event and the job that emails the customer in one transaction,
    /// so that none exists without the others.
    asio::awaitable<std::int64_t> place(order new_order);

    /// As JSON; nothing if there is no such order.
    asio::awaitable<std::optional<std::string>> find(std::int64_t id);

    /// Call it in the transaction that acknowledges the email.
    void note_emailed(skein::transaction& tx, std::int64_t id);

    /// The events of an order after a known one, and a listener for new ones.
    asio::awaitable<skein::list_page<skein::stream_event, std::int64_t>>
    events(std::int64_t id, std::int64_t behind);
    asio::awaitable<skein::listener> watch(std::int64_t id);

    [[nodiscard]] const skein::queue& emails() const noexcept { return emails_; }

private:
    void note(skein::transaction& tx, std::int64_t id, const char* state);

    skein::database db_;
    skein::queue emails_;
};
