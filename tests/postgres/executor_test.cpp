#include "support/asio.hpp"

#include <skein/postgres/open.hpp>

#include <gtest/gtest.h>

namespace {

TEST(PostgresExecutor, IsTheOneThatTheDatabaseWasGiven)
{
    asio::io_context context;
    const asio::any_io_executor user_executor = context.get_executor();
    const skein::database db = skein::postgres::open(user_executor, "dbname=never_used");
    EXPECT_EQ(db.get_executor(), user_executor);
    EXPECT_EQ(db.queue("q").get_executor(), user_executor);

    const skein::database alone = skein::postgres::open("dbname=never_used");
    EXPECT_EQ(alone.get_executor(), asio::any_io_executor(asio::system_executor()));
}

TEST(PostgresExecutor, RunsOutOfWorkAfterTheDatabaseCloses)
{
    asio::io_context context;
    const skein::database db = skein::postgres::open(
        asio::prefer(context.get_executor(), asio::execution::outstanding_work.tracked),
        "dbname=never_used");
    asio::co_spawn(context, db.close(), asio::detached);
    while (context.poll() != 0) {
    }
    EXPECT_TRUE(context.stopped());
}

} // namespace
