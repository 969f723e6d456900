#include "conformance/inspection_fixtures.hpp"
#include "support/asio.hpp"
#include "support/manual_database.hpp"
#include "support/operation.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::log_level;
using skein::support::at;
using skein::support::manual_database;
using skein::support::operation;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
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

auto found(log_level how_bad, const std::string& text)
{
    return AllOf(Field(&skein::finding::level, how_bad),
                 Field(&skein::finding::what, HasSubstr(text)));
}

TEST_F(Inventory, IsEmptyInANewDatabase)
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
    EXPECT_THAT(take().additions, IsEmpty()) << "it has created no tables";
}

TEST_F(Inventory, HasTheStateOfEachQueue)
{
    db_.run(mails_.enqueue("1"));
    db_.run(mails_.enqueue("2", {.due = 5s}));
    db_.run(db_.database().queue("resting").pause());
    const skein::inventory found = take();
    ASSERT_THAT(found.queues, SizeIs(2));
    EXPECT_EQ(found.queues.at("mails").pending, 1U);
    EXPECT_EQ(found.queues.at("mails").scheduled, 1U);
    EXPECT_EQ(found.queues.at("mails").oldest_ready, at(100));
    EXPECT_FALSE(found.paused_queues.contains("mails"));
    EXPECT_TRUE(found.paused_queues.contains("resting"));
    EXPECT_EQ(found.last_job, 2);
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
    db_.run(scheduler.add("daily", "mails", "CRON_TZ=UTC 0 0 * * *", "5"));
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
    const skein::rate_limit_options paced = skein::paced(1, 10s, 3);
    db_.run(db_.database().rate_limit("fixed", fixed_window(5, 60s)).take());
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
    EXPECT_EQ(found.rate_limits[1].pace.value().burst, 3);
    EXPECT_EQ(found.rate_limits[1].pace.value().per, 10s);
    EXPECT_EQ(found.rate_limits[1].taken, 2);
}

class Check : public conformance::check_fixture {};

TEST_F(Check, FindsNothingInADatabaseThatIsFine)
{
    if (!db_.storage().is_on_server()) { // there, the fixture has installed the tables
        EXPECT_THAT(check(), ElementsAre(found(log_level::error, "none of skein's tables")));
        EXPECT_FALSE(db_.run(db_.database().has_tables()));
    }
    db_.run(mails_.enqueue("1"));
    EXPECT_TRUE(db_.run(db_.database().has_tables()));
    EXPECT_THAT(check(), IsEmpty());
}

TEST_F(Check, DoesNotMistakeAClaimLoopBetweenTwoJobsForAMissingWorker)
{
    const transport groups = db_.database().transport();
    for (const char* const payload : {"1", "2"}) {
        db_.run(mails_.enqueue(payload));
        db_.run(groups.publish("g", payload));
    }
    db_.advance(5min);
    db_.run(db_.run(mails_.claim()).ack());
    db_.run(db_.run(groups.claim()).ack());
    EXPECT_THAT(check(), ElementsAre(found(log_level::info, "no registered worker"),
                                     found(log_level::info, "no registered worker")));

    db_.run(db_.run(groups.claim()).ack());
    db_.run(mails_.replace_settings({.rate = paced(1, 1h)}));
    db_.advance(24h);
    const std::vector<finding> findings = check();
    ASSERT_THAT(findings, ElementsAre(found(log_level::warning, "has a backlog")));
    EXPECT_EQ(findings[0].kind, finding_kind::limited_backlog);
}

TEST_F(Check, FindsAQueueThatNobodyWorksOn)
{
    conformance::let_worker_come_and_go(db_, mails_);
    db_.run(mails_.enqueue("1"));
    db_.advance(61s);
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "nobody works on the queue \"mails\""
                                                               ": a job has waited for 61 s")));
    db_.run(mails_.pause());
    EXPECT_THAT(check(),
                ElementsAre(found(log_level::info, "\"mails\" is paused, with 1 job in it")));
}

TEST_F(Check, FindsAJobOlderThanTheRangeOfNanoseconds)
{
    const auto due = skein::clock::wall_time::min();
    db_.run(mails_.enqueue("1", {.due = due}));
    EXPECT_THAT(check(), ElementsAre(found(log_level::error, "has waited for 106752 days")));
}

TEST_F(Check, FindsLeasesThatHaveLapsed)
{
    db_.run(mails_.enqueue("1"));
    static_cast<void>(db_.run(mails_.claim({.visibility = 1s})).detach());
    db_.advance(2s);
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "the lease of 1 job has lapsed")));
}

TEST_F(Check, FindsDeadLetters)
{
    db_.run(mails_.enqueue("1"));
    skein::job job = *db_.run(mails_.try_claim());
    db_.run(job.fail("no such address"));
    EXPECT_THAT(check(),
                ElementsAre(found(log_level::info, "1 dead letter in the queue \"mails\"")));
}

TEST_F(Check, FindsDelayedJobsThatHaveFallenDueAndThatNobodyWorksOn)
{
    db_.run(mails_.enqueue("1", {.due = 1s}));
    db_.advance(72h);
    EXPECT_THAT(check(), ElementsAre(found(log_level::error, "no registered worker")));
}

class Changes : public conformance::changes_fixture {};

/// A server is asked four times a second. It may also report what other tests commit, so only a
/// file can show that nothing ends a wait too early.
TEST_F(Changes, CommitOfAnotherDatabaseEndsAWait)
{
    const std::int64_t seen = present();
    EXPECT_NE(seen, 0);
    auto waiting = wait(seen);
    manual_database other = db_.beside();
    other.run(other.database().queue("mails").enqueue("2"));
    db_.advance(250ms);
    EXPECT_NE(waiting.result(), seen);
}

} // namespace
