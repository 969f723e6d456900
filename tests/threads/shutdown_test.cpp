#include "support/operation.hpp"
#include "support/test_storage.hpp"
#include "threads/contexts.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>

#include <gtest/gtest.h>

#include <atomic>
#include <random>
#include <thread>

namespace {

using namespace std::chrono_literals;
using skein::message;

/// Each coroutine has its own group: a message that it holds at the end stays leased, and blocks
/// its group.
asio::awaitable<void> move_messages(skein::transport queue, std::atomic<int>& finished)
{
    static std::atomic<int> groups = 0;
    const std::string group = std::to_string(++groups);
    for (;;) {
        co_await queue.publish(group, "m");
        message held = co_await queue.claim();
        const bool is_ours = co_await held.ack();
        finished += is_ours ? 1 : 0;
    }
}

/// Every coroutine ends with errc::closed, or does not end if its context ends first.
auto expect_closed(std::atomic<int>& ended)
{
    return [&ended](const std::exception_ptr& failure) {
        EXPECT_EQ(skein::support::code_of(failure), skein::errc::closed);
        ++ended;
    };
}

class Shutdown : public ::testing::Test {
protected:
    skein::support::test_storage storage_;
    std::atomic<int> finished_ = 0;
    std::atomic<int> ended_ = 0;
};

constexpr int rounds = 40;
constexpr int coroutines = 8;

TEST_F(Shutdown, ClosingADatabaseUnderLoadEndsEveryCoroutine)
{
    for (int round = 0; round < rounds; ++round) {
        asio::thread_pool pool(2);
        {
            const skein::database database = storage_.open(skein::threads::quick());
            for (int iteration = 0; iteration < coroutines; ++iteration) {
                asio::co_spawn(asio::make_strand(pool),
                               move_messages(database.transport(), finished_),
                               expect_closed(ended_));
            }
            const int enough = finished_ + round;
            while (finished_ < enough) {
                std::this_thread::yield();
            }
        }
        pool.join();
    }
    EXPECT_EQ(ended_, rounds * coroutines);
}

TEST_F(Shutdown, ClosingADatabaseOnAPoolUnderLoadEndsEveryCoroutine)
{
    for (int round = 0; round < rounds; ++round) {
        asio::thread_pool pool(2);
        {
            const skein::database database =
                storage_.open(pool.get_executor(), skein::threads::quick());
            for (int iteration = 0; iteration < coroutines; ++iteration) {
                asio::co_spawn(asio::make_strand(pool),
                               move_messages(database.transport(), finished_),
                               expect_closed(ended_));
            }
            const int enough = finished_ + round;
            while (finished_ < enough) {
                std::this_thread::yield();
            }
        }
        pool.join();
    }
    EXPECT_EQ(ended_, rounds * coroutines);
}

TEST_F(Shutdown, EndingOneContextUnderLoadLeavesTheDatabaseUsable)
{
    const skein::database database = storage_.open(skein::threads::quick());
    for (int round = 0; round < rounds; ++round) {
        asio::thread_pool pool(2);
        for (int iteration = 0; iteration < coroutines; ++iteration) {
            asio::co_spawn(asio::make_strand(pool), move_messages(database.transport(), finished_),
                           expect_closed(ended_));
        }
        const int enough = finished_ + round;
        while (finished_ < enough) {
            std::this_thread::yield();
        }
        pool.stop();
    }
    EXPECT_EQ(ended_, 0);
    asio::io_context context;
    auto published =
        asio::co_spawn(context, database.transport().publish("g", "m"), asio::use_future);
    context.run();
    EXPECT_NO_THROW(published.get());
}

asio::awaitable<void> claim_one(skein::transport queue)
{
    const message held = co_await queue.claim();
}

TEST_F(Shutdown, MayRaceWithCancellation)
{
    for (int round = 0; round < rounds; ++round) {
        asio::io_context context;
        std::vector<std::shared_ptr<skein::support::completion>> waiting;
        std::thread thread;
        {
            const skein::database database = storage_.open(skein::threads::quick());
            for (int iteration = 0; iteration < 20; ++iteration) {
                waiting.push_back(std::make_shared<skein::support::completion>());
                skein::support::spawn(context, claim_one(database.transport()), waiting.back());
            }
            asio::post(context, [&] {
                for (const auto& wait : waiting) {
                    asio::post(context,
                               [wait] { wait->cancellation.emit(asio::cancellation_type::total); });
                }
            });
            thread = std::thread([&] { context.run(); });
        }
        thread.join();
        for (const auto& wait : waiting) {
            EXPECT_TRUE(wait->is_done);
            EXPECT_TRUE(wait->failure);
        }
    }
}

} // namespace
