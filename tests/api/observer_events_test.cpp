#include <skein/observer.hpp>

#include <gtest/gtest.h>

#include <chrono>

namespace {

using namespace std::chrono_literals;
using namespace skein;

TEST(ObserverEvent, IsNamedAfterItsType)
{
    const auto job_name = [](const job_event::details& what) { return to_string(what) + ' '; };
    using job = job_event;
    EXPECT_EQ(job_name(job::enqueued{}) + job_name(job::fired{}) + job_name(job::redriven{}) +
                  job_name(job::claimed{}) + job_name(job::acked{}) + job_name(job::retried{}) +
                  job_name(job::released{}) + job_name(job::failed{}) + job_name(job::exhausted{}) +
                  job_name(job::abandoned{}) + job_name(job::expired{}) +
                  job_name(job::lease_lapsed{}) + job_name(job::lease_lost{}) +
                  job_name(job::cancelled{}) + job_name(job::suspended{}) + job_name(job::held{}) +
                  job_name(job::dropped{}),
              "enqueued fired redriven claimed acked retried released failed exhausted "
              "abandoned expired lease_lapsed lease_lost cancelled suspended held dropped ");

    const auto name = [](const message_event::details& what) { return to_string(what) + ' '; };
    using message = message_event;
    EXPECT_EQ(name(message::published{}) + name(message::claimed{}) + name(message::acked{}) +
                  name(message::nacked{}) + name(message::failed{}) +
                  name(message::lease_lapsed{}) + name(message::lease_lost{}),
              "published claimed acked nacked failed lease_lapsed lease_lost ");
}

TEST(ObserverEvent, JobEventIsOneLineWithoutHeadersAndAbsentMembers)
{
    EXPECT_EQ(
        to_string(job_event{"mail", 3, "welcome", job_event::retried{1, 250ms, 2s, "no route"}}),
        R"(job retried queue="mail" id=3 kind="welcome" attempt=1 held=0.25s delay=2s error="no route")");
    EXPECT_EQ(to_string(job_event{"q", 3, "", job_event::failed{1, {}, "two\n\"lines\""}}),
              R"(job failed queue="q" id=3 attempt=1 error="two \"lines\"")");
    EXPECT_EQ(
        to_string(job_event{"q", 3, "", job_event::suspended{1, {}, step_kind::signal, "go", 2s}}),
        R"(job suspended queue="q" id=3 attempt=1 wait="signal" name="go" time_left=2s)");
    EXPECT_EQ(to_string(job_event{"q", 3, "", job_event::held{1, 1s, "api"}}),
              R"(job held queue="q" id=3 attempt=1 held=1s rate_limit="api")");
    const headers secret{{"token", "7"}};
    EXPECT_EQ(to_string(job_event{"q", 3, "", job_event::claimed{1, 3, "w", 5s, &secret}}),
              R"(job claimed queue="q" id=3 attempt=1 max_attempts=3 worker="w" waited=5s)");
}

TEST(ObserverEvent, MessageStreamAndChannelEventsAreOneLine)
{
    EXPECT_EQ(to_string(message_event{"harel", "g", message_event::lease_lost{4, 1s, "ack"}}),
              R"(message lease_lost transport="harel" group="g" seq=4 held=1s verb="ack")");
    EXPECT_EQ(to_string(topic_event{"orders", 9}), R"(event published topic="orders" offset=9)");
    EXPECT_EQ(to_string(channel_event{"cache", 2}),
              R"(notification published channel="cache" id=2)");
}

TEST(ObserverEvent, StorageEventIsOneLine)
{
    using storage = storage_event;
    const error full(errc::busy, "locked");
    EXPECT_TRUE(to_string(storage{storage::commit_failed{2, full}})
                    .starts_with(R"(storage commit_failed operations=2 failure="locked)"));
    EXPECT_EQ(to_string(storage{storage::commit_finished{2s, 5, 1, 1s}}),
              "storage commit_finished duration=2s operations=5 failed=1 commit=1s");
    EXPECT_EQ(to_string(storage{storage::lock_awaited{2s, 1}}),
              "storage lock_awaited duration=2s timed_out=1");
    EXPECT_EQ(to_string(storage{storage::read_finished{2s, true}}),
              "storage read_finished duration=2s has_failed=true");
    EXPECT_EQ(to_string(storage{storage::checkpoint_finished{2s, 7, false}}),
              "storage checkpoint_finished duration=2s pages=7 is_complete=false");
    EXPECT_EQ(to_string(storage{storage::schema_upgraded{2s, "queue"}}),
              R"(storage schema_upgraded duration=2s tables="queue")");
}

} // namespace
