// The entries of each account are booked once and in order, up to 100 in one commit.

#include <skein/skein.hpp>

#include <chrono>
#include <cstddef>
#include <exception>
#include <iostream>
#include <string>

using namespace std::chrono_literals;

namespace {

asio::awaitable<void> deposit(skein::transport ledger)
{
    const skein::published_message sent =
        co_await ledger.publish("account-7", "+50", {.unique = {.key = "deposit-17"}});
    if (!sent.is_new) {
        std::cout << "it was published before, as message " << sent.seq << '\n';
    }
}

asio::awaitable<void> book_next_entries(skein::database db)
{
    skein::message_batch batch = co_await db.transport().claim_batch(100);
    co_await db.transaction([&](skein::transaction& tx) {
        for (const skein::message_info& entry : batch.messages()) {
            tx.execute("INSERT INTO entries VALUES ($1, $2)", batch.group(), entry.payload);
        }
        batch.ack(tx);
    });
    std::cout << "booked " << batch.messages().size() << " entries of " << batch.group() << '\n';
}

void send_receipt(const std::string& entry)
{
    const int amount = std::stoi(entry);
    std::cout << "a receipt for " << amount << '\n';
}

/// A receipt cannot be rolled back, so a failure must finish the messages before it.
asio::awaitable<void> send_next_receipts(skein::transport receipts)
{
    skein::message_batch batch = co_await receipts.claim_batch(100);
    std::size_t done = 0;
    try {
        for (; done != batch.messages().size(); ++done) {
            send_receipt(batch.messages()[done].payload);
        }
        batch.ack();
    } catch (const std::exception& failure) {
        batch.nack_at(done, 1min, failure.what());
    }
}

asio::awaitable<void> show(skein::database db)
{
    co_await db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS entries (account TEXT, amount TEXT)");
    });
    co_await deposit(db.transport());
    co_await deposit(db.transport());
    co_await db.transport().publish("account-7", "-20");
    co_await book_next_entries(db);

    const skein::transport receipts = db.transport("receipts");
    co_await receipts.publish_many({{"account-7", "50"}, {"account-7", "shells"}});
    co_await send_next_receipts(receipts);
}

} // namespace

int main()
{
    const skein::database db("ledger.db");
    skein::sync_wait(show(db));
}
