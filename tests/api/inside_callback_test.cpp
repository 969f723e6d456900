// SQLite runs callbacks and the log on the thread of the database, so they can nest.

#include "support/manual_database.hpp"
#include "support/refusal.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <functional>
#include <string_view>

namespace {

using namespace skein;

TEST(InsideACallback, AnotherDatabaseCanBeUsed)
{
    support::manual_database db;
    support::manual_database other;
    const auto inner = [&](transaction&) {
        support::expect_refused("takes the transaction",
                                [&] { return db.database().queue("q").enqueue("1"); });
    };
    const auto outer = [&](transaction&) {
        EXPECT_EQ(other.run(other.database().queue("q").enqueue("1")).id, 1);
        other.run(other.database().transaction(inner));
        EXPECT_EQ(other.run(other.database().queue("q").enqueue("1")).id, 2);
    };
    db.run(db.database().transaction(outer));
}

TEST(SyncWait, IsRefusedWhereTheDatabaseWouldWaitForItself)
{
    const support::temporary_directory directory;
    const database db(directory / "test.db", {.durability = durability::off});
    const skein::queue jobs = db.queue("q");
    const auto expect_refusal = [](const std::function<void()>& call) {
        support::expect_refused("sync_wait: ", call);
    };
    const database other(directory / "other.db", {.durability = durability::off});
    const auto from_a_coroutine = [&]() -> asio::awaitable<void> { co_await jobs.enqueue("7"); };
    const auto write = [&](transaction&) {
        expect_refusal([&] { sync_wait(from_a_coroutine()); });
        expect_refusal([&] { sync_wait(other.close()); });
    };
    sync_wait(db.transaction(write));

    bool is_logged = false;
    database_options logging{.durability = durability::off};
    logging.log = [&](log_level, std::string_view line) {
        if (line.find("closed") != std::string_view::npos) {
            is_logged = true;
            expect_refusal([&] { sync_wait(from_a_coroutine()); });
        }
    };
    const database logged(directory / "logged.db", logging);
    sync_wait(logged.close());
    EXPECT_TRUE(is_logged);
    EXPECT_EQ(sync_wait(jobs.counts()).pending, 0U);
}

} // namespace
