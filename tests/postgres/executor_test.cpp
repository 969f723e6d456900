#include <skein/postgres/database.hpp>

#include <asio/io_context.hpp>
#include <asio/system_executor.hpp>
#include <gtest/gtest.h>

namespace {

TEST(PostgresExecutor, IsTheOneThatTheDatabaseWasGiven)
{
    asio::io_context context;
    const asio::any_io_executor given = context.get_executor();
    const skein::postgres::database db(given, "dbname=never_used");
    EXPECT_EQ(db.get_executor(), given);
    EXPECT_EQ(db.queue("q").get_executor(), given);

    const skein::postgres::database alone("dbname=never_used");
    EXPECT_EQ(alone.get_executor(), asio::any_io_executor(asio::system_executor()));
}

} // namespace
