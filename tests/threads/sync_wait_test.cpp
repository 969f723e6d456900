#include "support/asio.hpp"
#include "support/test_storage.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <stop_token>
#include <string_view>
#include <thread>

namespace {

using namespace skein;

/// A program without an `io_context`.
class SyncWait : public ::testing::Test {
protected:
    const support::test_storage storage_;
    const database db_ = storage_.open({.durability = durability::off});
    const skein::queue queue_ = db_.queue("q");
};

TEST_F(SyncWait, ReturnsWhatIsAwaited)
{
    const std::int64_t id = sync_wait(queue_.enqueue("7")).id;
    job claimed = sync_wait(queue_.claim()); // move-only, and the lease outlives the call
    EXPECT_EQ(claimed.id(), id);
    EXPECT_TRUE(sync_wait(claimed.ack()));
    EXPECT_FALSE(sync_wait(queue_.try_claim()));
    sync_wait(db_.close());
}

TEST_F(SyncWait, ThrowsWhatIsThrown)
{
    const auto fail = []() -> asio::awaitable<int> {
        co_await asio::this_coro::executor;
        throw std::runtime_error("no");
    };
    EXPECT_THROW(sync_wait(fail()), std::runtime_error);
    sync_wait(db_.close());
    EXPECT_THROW(sync_wait(queue_.enqueue("7")), error);
}

TEST_F(SyncWait, WaitsForWhatOtherThreadsDo)
{
    std::jthread other([&] { sync_wait(queue_.enqueue("7")); });
    const job claimed = sync_wait(queue_.claim());
    EXPECT_EQ(claimed.payload(), "7");
}

TEST_F(SyncWait, RunsTasksOnTheCallingThread)
{
    const auto test_thread = std::this_thread::get_id();
    task_group tasks;
    const auto handler = [&](std::string_view) -> asio::awaitable<void> {
        EXPECT_EQ(std::this_thread::get_id(), test_thread);
        tasks.request_stop();
        co_return;
    };
    tasks.start([&](std::stop_token stop) { return run(queue_, handler, {}, std::move(stop)); });
    sync_wait(queue_.enqueue("7"));
    sync_wait(tasks.join());
    EXPECT_EQ(sync_wait(queue_.counts()).pending, 0U);
}

TEST_F(SyncWait, DestroysDetachedCoroutinesOnReturn)
{
    const auto life = std::make_shared<int>(0);
    const auto wait_forever = [](std::shared_ptr<int>) -> asio::awaitable<void> {
        asio::steady_timer never(co_await asio::this_coro::executor,
                                 asio::steady_timer::time_point::max());
        co_await never.async_wait(asio::use_awaitable);
    };
    const auto work = [&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        asio::co_spawn(executor, wait_forever(life), asio::detached);
        co_await queue_.enqueue("7");
    };
    sync_wait(work());
    EXPECT_EQ(life.use_count(), 1);
}

} // namespace
