// An order from payment to shipping, as a saga: one coroutine that refunds if it cannot finish, and
// that may outlive any number of processes. workflow.cpp runs it.

#pragma once

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <format>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace shop {

using namespace std::chrono_literals;

struct item {
    std::string name;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(item, name)

struct order {
    int number = 0;
    std::vector<item> items;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order, number, items)

struct parcel {
    int grams = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(parcel, grams)

struct decision {
    bool is_approved = false;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(decision, is_approved)

struct payment {
    bool is_declined = false;
    std::string id = {};
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(payment, is_declined, id)

struct card_declined : std::runtime_error {
    using runtime_error::runtime_error;
};

/// These stand in for a payment service, which ignores a repeated idempotency key.
inline asio::awaitable<std::string> charge(std::string idempotency_key)
{
    if (idempotency_key == "order-20") {
        throw card_declined("insufficient funds");
    }
    co_return "payment for " + idempotency_key;
}
inline asio::awaitable<void> refund([[maybe_unused]] std::string payment_id)
{
    co_return;
}

inline asio::awaitable<payment> try_to_charge(std::string idempotency_key)
{
    payment paid;
    try {
        paid.id = co_await charge(idempotency_key);
    } catch (const card_declined&) { // any other exception is tried again
        paid.is_declined = true;
    }
    co_return paid;
}

inline asio::awaitable<void> book_courier(order placed)
{
    if (placed.items.size() > 2) {
        throw skein::permanent_failure("the courier takes at most two parcels");
    }
    co_return;
}

/// Does nothing if the order has no booking.
inline asio::awaitable<void> cancel_courier([[maybe_unused]] order placed)
{
    co_return;
}

inline void create_tables(skein::transaction& tx)
{
    tx.execute("CREATE TABLE IF NOT EXISTS shipments (order_number INT, payment TEXT, grams INT)");
}

inline void ship(skein::transaction& tx, int order_number, const std::string& payment_id,
                 const std::vector<skein::job_end>& parcels)
{
    for (const skein::job_end& packed : parcels) {
        const int grams = packed.value<parcel>().grams;
        tx.execute("INSERT INTO shipments VALUES ($1, $2, $3)", order_number, payment_id, grams);
    }
}

inline asio::awaitable<parcel> pack(item wanted)
{
    if (wanted.name == "unicorn") {
        throw skein::permanent_failure("out of stock");
    }
    co_return parcel{.grams = 100 * static_cast<int>(wanted.name.size())};
}

inline bool has_finished(const skein::job_end& end)
{
    return end.outcome == skein::job_outcome::finished;
}

/// Returns whether the order was shipped.
inline asio::awaitable<bool> fulfil(skein::job& job, order placed, skein::queue packing)
{
    const std::string name = std::format("order-{}", placed.number);
    const payment paid = co_await job.step("charge", [&] { return try_to_charge(name); });
    if (paid.is_declined) {
        co_return false;
    }

    const auto children = co_await job.enqueue_children("pack", packing, placed.items);
    const std::vector<skein::job_end> parcels = co_await job.wait_all(children);

    std::optional<decision> answer;
    if (std::ranges::all_of(parcels, has_finished)) {
        answer = co_await job.wait_for<decision>(std::format("approval of job {}", job.id()), 24h);
    }
    bool can_ship = answer && answer->is_approved;
    if (can_ship) {
        try {
            co_await job.step("book courier", [&] { return book_courier(placed); });
        } catch (const skein::step_failure&) {
            can_ship = false; // C++ allows no co_await in a catch block
        }
        if (!can_ship) {
            co_await job.step("cancel courier", [&] { return cancel_courier(placed); });
        }
    }
    if (!can_ship) {
        co_await job.step("refund", [&] { return refund(paid.id); });
        co_return false;
    }

    co_await job.sleep("cool off", 1s);
    co_await job.step("ship", [&](skein::transaction& tx) {
        ship(tx, placed.number, paid.id, parcels); // your own SQL
    });
    co_return true;
}

} // namespace shop
