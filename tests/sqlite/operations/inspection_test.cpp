#include "conformance/inspection_fixtures.hpp"
#include "support/manual_database.hpp"
#include "support/older_queue_program.hpp"
#include "support/operation.hpp"
#include "support/other_process.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_cost.hpp"

#include <skein/skein.hpp>

#include <sqlite3.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::log_level;
using skein::support::manual_database;
using skein::support::operation;
using skein::support::other_process;
using skein::support::plain_connection;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class Inventory : public ::testing::Test {
protected:
    skein::inventory take() { return db_.run(db_.database().inspect()); }

    manual_database db_;
    const skein::queue mails_ = db_.database().queue("mails");
};

TEST_F(Inventory, LeavesOutTablesThatOnlyLookLikeATransport)
{
    const skein::support::plain_connection other(db_.path());
    other.sql("CREATE TABLE my_transport_messages (id)");
    other.sql("CREATE TABLE \"no prefix_transport_messages\" (seq, group_id, event, lock_expiry)");
    EXPECT_THAT(take().transports, IsEmpty());
}

auto found(log_level how_bad, const std::string& text)
{
    return AllOf(Field(&skein::finding::level, how_bad),
                 Field(&skein::finding::what, HasSubstr(text)));
}

TEST_F(Inventory, ReportsEngineVersionPathAndSizes)
{
    db_.run(mails_.enqueue("1"));
    const skein::inventory found = take();
    EXPECT_EQ(found.engine, "SQLite");
    EXPECT_EQ(found.version,
              skein::support::plain_connection(db_.path()).value("SELECT sqlite_version()"));
    EXPECT_EQ(found.place, db_.path().string());
    EXPECT_EQ(found.log_size, std::filesystem::file_size(db_.path().string() + "-wal"));
    EXPECT_GT(found.size, found.page_size);
    EXPECT_TRUE(found.additions.contains("main"));
}

TEST_F(Inventory, IsTheSameWhoeverOwnsTheSchema)
{
    db_.run(mails_.enqueue("1"));
    manual_database leaving(db_.path(), manual_database::leaving_schema());
    const skein::inventory found = leaving.run(leaving.database().inspect());
    EXPECT_THAT(found.queues, SizeIs(1));
    EXPECT_THAT(found.streams, IsEmpty());
}

TEST_F(Inventory, WorksOnADatabaseWithItsOwnThread)
{
    const skein::database own_thread(db_.path(), manual_database::quick());
    db_.run(mails_.enqueue("1"));
    EXPECT_THAT(skein::sync_wait(own_thread.inspect()).queues, SizeIs(1));
}

/// How much one more row costs, in SQLite's steps.
TEST_F(Inventory, CostsLittleMoreWithEachJobAndNothingWithEachEvent)
{
    const skein::support::plain_connection other(db_.path());
    db_.run(mails_.enqueue("1"));
    db_.run(db_.database().stream("s").publish("1"));
    const auto steps = [&] {
        take();
        return skein::support::steps_of(db_.handle(), [&] { take(); });
    };
    const long few = steps();
    const auto add = [&](const std::string& insert) {
        other.sql(
            "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000) " +
            insert + " FROM n");
    };
    add("INSERT INTO _honker_stream (topic, payload) SELECT 's', '1'");
    const long with_events = steps();
    EXPECT_LE(with_events, few + 50);
    const std::string jobs =
        "INSERT INTO _honker_live (queue, payload, run_at) SELECT 'mails', '1', 1";
    add(jobs);
    const long with_full_sample = steps(); // the first jobs are also read for their size
    add(jobs);
    EXPECT_LE(steps(), with_full_sample + 5000 * 15);
}

class Check : public conformance::check_fixture {};

TEST_F(Check, FindsGroupsThatClaimsCannotFind)
{
    const skein::transport orders = db_.database().transport();
    db_.run(orders.publish("a", "1"));
    plain_connection other(db_.path());
    other.sql("DELETE FROM harel_transport_groups");
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "claims cannot find 1 group")));
    db_.run(orders.repair());
    EXPECT_THAT(check(), IsEmpty());
}

TEST_F(Check, FindsAClockThatIsBehind)
{
    db_.run(db_.database().stream("s").publish("1"));
    plain_connection(db_.path()).sql("UPDATE _honker_stream SET created_at = 1000");
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "the clock is 15 min behind")));
}

TEST_F(Check, FindsDamage)
{
    for (int iteration = 0; iteration < 50; ++iteration) {
        db_.run(mails_.enqueue('"' + std::string(1000, 'x') + '"'));
    }
    const std::filesystem::path path = db_.path();
    db_.run(db_.database().close());
    {
        std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
        file.seekp(-5 * 4096, std::ios::end); // the last jobs
        file << std::string(5 * 4096, '\x55');
    }
    manual_database damaged(path);
    const std::vector<skein::finding> all = damaged.run(damaged.database().check());
    EXPECT_THAT(all, Contains(found(log_level::error, "the file is damaged")));
}

TEST_F(Check, FindsAnIndexWithAnotherDefinitionWhichTheNextStartRebuilds)
{
    db_.run(mails_.enqueue("1"));
    const plain_connection other(db_.path());
    const std::string query = "SELECT sql FROM sqlite_schema WHERE name = '_honker_live_ready'";
    const std::string own_value = other.value(query);
    other.sql("DROP INDEX _honker_live_ready; CREATE INDEX \"_honker_live_ready\" ON"
              " \"_honker_live\" (\"queue\", \"priority\" DESC, \"run_at\" ASC, \"id\")"
              " WHERE (state='pending')");
    EXPECT_THAT(check(), IsEmpty()) << "it is only written differently";

    other.sql("DROP INDEX _honker_live_ready; CREATE INDEX _honker_live_ready ON"
              " _honker_live (queue, priority, run_at, id) WHERE state = 'pending'");
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "index _honker_live_ready")));
    manual_database restarted(db_.path());
    restarted.run(restarted.database().queue("mails").try_claim());
    EXPECT_EQ(other.value(query), own_value);

    other.sql("DROP INDEX _skein_dead_by_time;"
              "CREATE INDEX _skein_dead_by_time ON _honker_dead (queue)");
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "index _skein_dead_by_time")));
}

TEST_F(Check, FindsTheSignsOfAnOlderHonkerWhoseUpgradeIsLogged)
{
    const plain_connection other(db_.path());
    skein::sqlite::store::create_queue_format(
        other, skein::sqlite::store::queue_format::without_scheduled);
    const auto older = found(log_level::warning, "without the state 'scheduled'");
    EXPECT_THAT(check(), ElementsAre(older));

    db_.run(mails_.enqueue("1"));
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("upgraded to the state 'scheduled'")));
    EXPECT_THAT(check(), IsEmpty());

    other.sql("INSERT INTO _honker_live (queue, payload, state, run_at, created_at)"
              " VALUES ('mails', '2', 'pending', 500, 100)");
    EXPECT_THAT(check(), Contains(older)) << "it still enqueues";
}

TEST_F(Check, PassesOverATableThatNeedsACollationOfTheApplication)
{
    const plain_connection application(db_.path());
    const auto compare = [](void*, int, const void*, int, const void*) { return 0; };
    sqlite3_create_collation(application.handle(), "german", SQLITE_UTF8, nullptr, compare);
    application.sql("CREATE TABLE names (name TEXT COLLATE german);"
                    "CREATE INDEX by_name ON names (name); INSERT INTO names VALUES ('a')");
    db_.run(mails_.enqueue("1"));
    EXPECT_THAT(check(), ::testing::Each(Field(&skein::finding::level, log_level::info)));
}

class Changes : public conformance::changes_fixture {};

TEST_F(Changes, AreWaitedForUntilThisDatabaseCommits)
{
    const std::int64_t seen = present();
    EXPECT_NE(seen, 0);
    auto waiting = wait(seen);
    db_.advance(1min);
    EXPECT_FALSE(waiting.is_done());
    skein::job job = *db_.run(mails_.try_claim());
    ASSERT_TRUE(waiting.is_done());
    auto next = wait(waiting.result());
    EXPECT_FALSE(next.is_done());
    db_.run(job.ack());
    EXPECT_TRUE(next.is_done()) << "an end that lets nobody have anything counts, too";
}

TEST_F(Changes, AreReportedToLateAndConcurrentWaiters)
{
    const std::int64_t first = present();
    db_.run(mails_.enqueue("2"));
    auto late = wait(first);
    ASSERT_TRUE(late.is_done());
    const std::int64_t seen = late.result();
    auto one = wait(seen);
    auto another = wait(seen);
    db_.run(mails_.enqueue("3"));
    ASSERT_TRUE(one.is_done());
    ASSERT_TRUE(another.is_done());
    EXPECT_EQ(one.result(), another.result());
}

TEST_F(Changes, CanBeCancelledAndEndWithTheDatabase)
{
    const std::int64_t seen = present();
    auto unwanted = wait(seen);
    unwanted.cancel();
    db_.settle();
    EXPECT_EQ(unwanted.error(), support::operation_aborted);
    auto last = wait(seen);
    db_.run(db_.database().close());
    EXPECT_EQ(last.error(), skein::errc::closed);
}

TEST_F(Changes, AreWaitedForUntilAnotherProcessCommits)
{
    other_process other(db_.path());
    auto waiting = wait(present());
    other.sql("BEGIN IMMEDIATE; CREATE TABLE t (x)");
    db_.advance(1s);
    EXPECT_FALSE(waiting.is_done());
    other.sql("COMMIT");
    db_.advance(1s);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(Changes, CommitsBetweenTwoCallsAreMergedAndNotMissed)
{
    other_process other(db_.path());
    const std::int64_t seen = present();
    db_.run(mails_.enqueue("2"));
    const std::int64_t after_ours = present();
    EXPECT_NE(after_ours, seen);
    other.sql("CREATE TABLE t (x)");
    other.sql("INSERT INTO t VALUES (1)");
    auto next = wait(after_ours);
    ASSERT_TRUE(next.is_done());
    EXPECT_FALSE(wait(next.result()).is_done());
}

TEST_F(Changes, AreSeenInMemoryToo)
{
    manual_database memory(":memory:");
    const std::int64_t seen = memory.run(memory.database().changed(0));
    auto waiting = memory.start(memory.database().changed(seen));
    memory.settle();
    EXPECT_FALSE(waiting.is_done());
    memory.run(memory.database().queue("q").enqueue("1"));
    EXPECT_TRUE(waiting.is_done());
}

} // namespace
