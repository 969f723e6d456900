#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_cost.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::support::at;
using skein::support::manual_database;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

class Inventory : public ::testing::Test {
protected:
    skein::inventory take() { return db_.run(db_.database().inspect()); }

    manual_database db_;
    const skein::queue mails_ = db_.database().queue("mails");
    const skein::transport orders_ = db_.database().transport();
};

TEST_F(Inventory, OfAnEmptyFileIsEmptyAndLeavesItSo)
{
    const skein::inventory found = take();
    EXPECT_EQ(found.at, at(100));
    EXPECT_THAT(found.transports, IsEmpty());
    EXPECT_THAT(found.queues, IsEmpty());
    EXPECT_THAT(found.streams, IsEmpty());
    EXPECT_THAT(found.channels, IsEmpty());
    EXPECT_EQ(found.active_schedules, 0U);
    EXPECT_THAT(found.locks, IsEmpty());
    EXPECT_THAT(found.rate_limits, IsEmpty());
    EXPECT_FALSE(found.newest);
    EXPECT_EQ(
        skein::support::plain_connection(db_.path()).value("SELECT count(*) FROM sqlite_schema"),
        "0");
}

TEST_F(Inventory, HasTheStateOfEachQueue)
{
    db_.run(mails_.enqueue("1"));
    db_.run(mails_.enqueue("2", {.delay = 5s}));
    db_.run(db_.database().queue("resting").pause());
    const skein::inventory found = take();
    ASSERT_THAT(found.queues, SizeIs(2));
    EXPECT_EQ(found.queues.at("mails").pending, 1U);
    EXPECT_EQ(found.queues.at("mails").scheduled, 1U);
    EXPECT_EQ(found.queues.at("mails").oldest_ready, at(100));
    EXPECT_FALSE(found.paused_queues.contains("mails"));
    EXPECT_TRUE(found.paused_queues.contains("resting"));
    EXPECT_EQ(found.last_job, 2);
    EXPECT_EQ(found.newest, at(100));
}

TEST_F(Inventory, CountsWhatComesToEachQueueAndEndsOnlyWhereAsked)
{
    db_.run(mails_.enqueue("1"));
    EXPECT_THAT(take().enqueued, IsEmpty());
    db_.run(db_.database().count_throughput(true));
    EXPECT_EQ(take().enqueued.at("mails"), 0);
    db_.run(db_.database().count_throughput(true)); // already does
    db_.run(mails_.enqueue("2"));
    const skein::support::plain_connection other(db_.path());
    other.sql("INSERT INTO _honker_live (queue, payload) VALUES ('bills', '3')");
    for (int each = 0; each < 2; ++each) {
        skein::job done = *db_.run(mails_.try_claim());
        EXPECT_TRUE(db_.run(done.ack()));
    }
    const skein::inventory found = take();
    EXPECT_TRUE(found.queues.contains("mails")) << "empty, but counted";
    EXPECT_EQ(found.enqueued.at("mails"), 1);
    EXPECT_EQ(found.ended.at("mails"), 2);
    EXPECT_EQ(found.enqueued.at("bills"), 1);
    db_.run(db_.database().count_throughput(false));
    EXPECT_THAT(take().enqueued, IsEmpty());
    EXPECT_FALSE(take().additions.contains("throughput"));
}

TEST_F(Inventory, HasEachTransportAndWhatWasPublished)
{
    const skein::transport bills = db_.database().transport({.prefix = "Bills"});
    db_.run(orders_.publish("a", "1"));
    db_.run(orders_.publish("a", "2"));
    db_.run(bills.publish("b", "3"));
    skein::message first = *db_.run(orders_.try_claim());
    db_.run(first.ack());
    const skein::inventory found = take();
    ASSERT_THAT(found.transports, SizeIs(2));
    EXPECT_EQ(found.transports.at("harel").messages, 1U);
    EXPECT_EQ(found.last_seqs.at("harel"), 2);
    EXPECT_EQ(found.transports.at("bills").waiting, 1U);
}

TEST_F(Inventory, LeavesOutTablesThatOnlyLookLikeATransport)
{
    const skein::support::plain_connection other(db_.path());
    other.sql("CREATE TABLE my_transport_messages (id)");
    other.sql("CREATE TABLE \"no prefix_transport_messages\" (seq, group_id, event, lock_expiry)");
    EXPECT_THAT(take().transports, IsEmpty());
}

TEST_F(Inventory, HasStreamsChannelsAndSchedules)
{
    const skein::stream events = db_.database().stream("orders");
    db_.run(events.publish("1"));
    db_.run(events.publish("2"));
    skein::consumer reader = db_.run(events.consumer("reader"));
    EXPECT_TRUE(db_.run(reader.save(1)));
    db_.run(db_.database().channel("news").notify("3"));
    db_.run(db_.database().channel("news").notify("4"));
    const skein::scheduler scheduler = db_.database().scheduler();
    db_.run(scheduler.add("daily", "mails", "0 0 * * *", "5"));
    db_.run(scheduler.add("resting", "mails", "* * * * *", "6"));
    db_.run(scheduler.pause("resting"));
    const skein::inventory found = take();
    ASSERT_THAT(found.streams, SizeIs(1));
    EXPECT_EQ(found.streams.at("orders").first_offset, 1);
    EXPECT_EQ(found.streams.at("orders").last_offset, 2);
    EXPECT_EQ(found.streams.at("orders").consumers, 1U);
    EXPECT_THAT(found.channels, UnorderedElementsAre(Pair("news", 2U)));
    EXPECT_EQ(found.active_schedules, 1U);
    EXPECT_EQ(found.next_schedule_at, db_.run(scheduler.next_due()));
}

TEST_F(Inventory, HasTheLocksThatAreHeldAndTheLimitsThatWereUsed)
{
    const auto guard = db_.run(db_.database().lock("reindex", 10s, "me").try_acquire());
    const skein::rate_limit_options paced{.permits = 1, .per = 10s, .is_paced = true, .burst = 3};
    db_.run(db_.database().rate_limit("fixed", {.permits = 5, .per = 60s}).take());
    db_.run(db_.database().rate_limit("a paced one", paced).take());
    db_.run(db_.database().rate_limit("a paced one", paced).take());
    const skein::inventory found = take();
    ASSERT_THAT(found.locks, SizeIs(1));
    EXPECT_EQ(found.locks.at("reindex").leased_until, at(110));
    EXPECT_TRUE(found.locks.at("reindex").owner.starts_with("me#"));
    ASSERT_THAT(found.rate_limits, SizeIs(2));
    EXPECT_EQ(found.rate_limits[0].name, "fixed");
    EXPECT_EQ(found.rate_limits[0].taken, 1);
    EXPECT_EQ(found.rate_limits[0].window, at(60));
    EXPECT_EQ(found.rate_limits[1].name, "a paced one");
    EXPECT_EQ(found.rate_limits[1].options.burst, 3);
    EXPECT_EQ(found.rate_limits[1].options.per, 10s);
    EXPECT_EQ(found.rate_limits[1].taken, 2);
}

TEST_F(Inventory, HasTheFactsOfTheFile)
{
    db_.run(mails_.enqueue("1"));
    const skein::inventory found = take();
    EXPECT_EQ(found.engine, "SQLite");
    EXPECT_EQ(found.version,
              skein::support::plain_connection(db_.path()).value("SELECT sqlite_version()"));
    EXPECT_EQ(found.place, db_.path().string());
    EXPECT_EQ(found.log_size, std::filesystem::file_size(db_.path().string() + "-wal"));
    EXPECT_GT(found.size, found.page_size);
    EXPECT_TRUE(found.additions.contains("queue"));
}

TEST_F(Inventory, IsTheSameWhoeverOwnsTheSchema)
{
    db_.run(mails_.enqueue("1"));
    manual_database leaving(db_.path(), manual_database::leaving_schema());
    const skein::inventory found = leaving.run(leaving.database().inspect());
    EXPECT_THAT(found.queues, SizeIs(1));
    EXPECT_THAT(found.streams, IsEmpty());
}

TEST_F(Inventory, IsTakenBesideTheStrand)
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
    add("INSERT INTO _honker_live (queue, payload, run_at) SELECT 'mails', '1', 1");
    EXPECT_LE(steps(), with_events + 5000 * 15);
}

} // namespace
