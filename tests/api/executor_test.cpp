#include "support/asio.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <optional>

namespace {

TEST(GetExecutor, EveryHandleReturnsTheExecutorOfItsDatabase)
{
    asio::io_context context;
    const asio::any_io_executor user_executor = asio::make_strand(context);
    const skein::database db(user_executor, ":memory:");
    EXPECT_EQ(db.get_executor(), user_executor);
    EXPECT_EQ(db.queue("q").get_executor(), user_executor);
    EXPECT_EQ(db.queue("q").dead_letters().get_executor(), user_executor);
    EXPECT_EQ(db.results().get_executor(), user_executor);
    EXPECT_EQ(db.transport().get_executor(), user_executor);
    EXPECT_EQ(db.stream("t").get_executor(), user_executor);
    EXPECT_EQ(db.channel("c").get_executor(), user_executor);
    EXPECT_EQ(db.scheduler().get_executor(), user_executor);
    EXPECT_EQ(db.lock("l").get_executor(), user_executor);
    EXPECT_EQ(db.rate_limit("r", skein::fixed_window(1, std::chrono::seconds(1))).get_executor(),
              user_executor);
}

TEST(GetExecutor, RunsCoroutinesBesideADatabaseWithItsOwnThread)
{
    const skein::database db(":memory:");
    const skein::queue emails = db.queue("emails");
    EXPECT_EQ(emails.get_executor(), asio::any_io_executor(asio::system_executor()));
    asio::co_spawn(emails.get_executor(), emails.enqueue("7"), asio::use_future).get();
    skein::job job = asio::co_spawn(emails.get_executor(), emails.claim(), asio::use_future).get();
    EXPECT_EQ(job.payload(), "7");
}

TEST(GetExecutor, StillWorksWhenTheContextHasEnded)
{
    std::optional<skein::queue> emails;
    {
        asio::io_context context;
        emails = skein::database(asio::make_strand(context), ":memory:").queue("emails");
    }
    auto ended = asio::co_spawn(emails->get_executor(), emails->claim(), asio::use_future);
    try {
        static_cast<void>(ended.get());
        ADD_FAILURE() << "it has claimed a job";
    } catch (const skein::error& failure) {
        EXPECT_EQ(failure.code(), skein::errc::closed);
    }
}

} // namespace
