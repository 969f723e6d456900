#include "support/asio.hpp"
#include "support/plain_connection.hpp"
#include "support/refusal.hpp"
#include "support/skein_process.hpp"
#include "support/temporary_directory.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>

#include <SQLiteCpp/Database.h>

#include <gtest/gtest.h>

#include <memory>

namespace {

using namespace std::chrono_literals;
using skein::errc;
using skein::message;
using skein::support::code_of;

/// Databases and contexts that end in every order, with coroutines suspended at every point.
class Lifetime : public ::testing::Test {
protected:
    skein::database_options options_ = [] {
        skein::database_options options;
        options.durability = skein::durability::off;
        return options;
    }();
    skein::support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "test.db";
};

asio::awaitable<void> wait(skein::transport queue)
{
    const message never = co_await queue.claim();
}

TEST_F(Lifetime, OwnThreadEndsWithTheLastHandle)
{
    asio::io_context context;
    std::exception_ptr outcome;
    {
        const skein::database database(path_, options_);
        asio::co_spawn(context, wait(database.transport()),
                       [&](const std::exception_ptr& failure) { outcome = failure; });
        context.run_for(10ms);
    }
    context.restart();
    context.run();
    EXPECT_EQ(code_of(outcome), errc::closed);
    // The thread was joined, so the file is free.
    EXPECT_EQ(skein::support::plain_connection(path_).value("PRAGMA journal_mode = delete"),
              "delete");
}

TEST_F(Lifetime, OwnThreadMayEndInsideOneOfItsCallbacks)
{
    auto last = std::make_shared<std::optional<skein::database>>(std::in_place, path_, options_);
    asio::io_context context;
    const auto work = [last](skein::transaction& tx) {
        tx.sqlite().exec("CREATE TABLE mine (v)");
        last->reset();
        return 7;
    };
    auto started = asio::co_spawn(context, (*last)->transaction(work), asio::use_future);
    last.reset();
    context.run();
    EXPECT_EQ(started.get(), 7);
    EXPECT_EQ(skein::support::plain_connection(path_).value("SELECT count(*) FROM mine"), "0");
}

TEST_F(Lifetime, ProcessLastsUntilACallbackThatDroppedTheDatabaseHasEnded)
{
    EXPECT_EQ(skein::support::start_process("drop_in_callback", path_)->wait(), 0);
    EXPECT_EQ(skein::support::plain_connection(path_).value("SELECT count(*) FROM mine"), "100000");
}

} // namespace
