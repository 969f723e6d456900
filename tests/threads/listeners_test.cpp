#include "support/asio.hpp"
#include "support/run_coroutine.hpp"
#include "support/test_storage.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace skein;
using support::operation;

constexpr int listeners = 20;
constexpr int notifications = 200;

asio::awaitable<int> hear_all(listener inbox)
{
    int right = 0;
    for (int index = 0; index < notifications; ++index) {
        const notification note = co_await inbox.next();
        right += note.payload == std::to_string(index) ? 1 : 0;
    }
    co_return right;
}

asio::awaitable<void> notify_all(database db)
{
    for (int index = 0; index < notifications; ++index) {
        const std::string payload = std::to_string(index);
        co_await db.channel("c").notify(payload);
    }
}

// All listeners of a channel share what one check has read, while the first of them already runs on
// another thread.
TEST(ListenersOfOneChannel, EachReceivesEveryNotification)
{
    const support::test_storage storage;
    asio::io_context context;
    const database db = storage.open({.durability = durability::off});
    std::vector<operation<int>> all;
    for (int iteration = 0; iteration < listeners; ++iteration) {
        listener inbox = support::run_coroutine(context, db.channel("c").listen());
        all.emplace_back(context, hear_all(std::move(inbox)));
    }
    support::run_coroutine(context, notify_all(db));
    for (auto& subscriber : all) {
        support::run_until(context, [&] { return subscriber.is_done(); });
        EXPECT_EQ(subscriber.result(), notifications);
    }
}

} // namespace
