#include "conformance/observer/observer_fixture.hpp"
#include "support/gate.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>
#include <skein/throttled.hpp>
#include <skein/worker.hpp>

#include <array>
#include <stdexcept>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ObservedJobs : public conformance::observer_fixture {};

TEST_F(ObservedJobs, AreReportedWhenTheyAreEnqueued)
{
    enqueue();
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#1 by program"));
    const std::array<new_job, 2> both{new_job{"1"}, new_job{"2"}};
    db_.run(queue_.enqueue_many(both));
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#2 by program", "enqueued q#3 by program"));
    transact([&](transaction& tx) { queue_.enqueue_many(tx, both); });
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#4 by program", "enqueued q#5 by program"));
}

TEST_F(ObservedJobs, AreReportedWithTheirHeaders)
{
    const headers about{{"tenant", "7"}};
    const std::int64_t id = enqueue("1", {.headers = about});
    job claimed = claim({.worker = "w"});
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#1 by program with tenant=7",
                                          "claimed q#1 attempt 1/3 by w after 0 s with tenant=7"));
    EXPECT_TRUE(db_.run(claimed.fail("no")));
    static_cast<void>(take());
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    transact([&](transaction& tx) { queue_.enqueue(tx, "3", {.headers = about}); });
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#1 by dead letter with tenant=7",
                                          "enqueued q#2 by program with tenant=7"));
}

TEST_F(ObservedJobs, AreReportedWhenACheckpointComesTooLate)
{
    job late = claim_new();
    EXPECT_TRUE(db_.run(queue_.cancel(late.id())));
    static_cast<void>(take());
    EXPECT_FALSE(db_.run(late.save_checkpoint("1")));
    EXPECT_THAT(take_deeds(), ElementsAre("lost q#1 attempt 1 held 0 ms at save_checkpoint"));
}

TEST_F(ObservedJobs, AreReportedWhenTheyAreClaimedWithHowLongTheyHaveWaited)
{
    enqueue("null", {.due = 5s, .max_attempts = 7});
    db_.advance(12s);
    static_cast<void>(take());
    const job claimed = claim({.worker = "w"});
    EXPECT_THAT(take_deeds(), ElementsAre("claimed q#1 attempt 1/7 by w after 7 s"));
}

TEST_F(ObservedJobs, AreReportedOneByOneWhenManyAreClaimed)
{
    enqueue();
    enqueue();
    static_cast<void>(take());
    const std::vector<job> both = db_.run(queue_.claim_many_within(0s, 5, {.worker = "w"}));
    EXPECT_THAT(take_deeds(), ElementsAre("claimed q#1 attempt 1/3 by w after 0 s",
                                          "claimed q#2 attempt 1/3 by w after 0 s"));
}

TEST_F(ObservedJobs, AreReportedWhenTheyAreDoneWithHowLongThatTook)
{
    job first = claim_new();
    db_.advance(1500ms);
    EXPECT_TRUE(db_.run(first.ack()));
    EXPECT_THAT(take_deeds(), ElementsAre("acked q#1 attempt 1 held 1500 ms"));
    job second = claim_new();
    db_.advance(2s);
    transact([&](transaction& tx) { second.ack(tx); });
    EXPECT_THAT(take_deeds(), ElementsAre("acked q#2 attempt 1 held 2000 ms"));
}

TEST_F(ObservedJobs, AreReportedOneByOneWhenManyAreDone)
{
    std::vector<job> jobs;
    jobs.push_back(claim_new());
    jobs.push_back(claim_new());
    db_.advance(1s);
    EXPECT_THAT(db_.run(queue_.ack_many(jobs)), ElementsAre(true, true));
    EXPECT_THAT(take_deeds(), ElementsAre("acked q#1 attempt 1 held 1000 ms",
                                          "acked q#2 attempt 1 held 1000 ms"));
}

TEST_F(ObservedJobs, AckOfAnAttachedJobIsReportedWithoutADuration)
{
    job claimed = claim_new();
    job attached = db_.run(queue_.attach(claimed.detach())).value();
    EXPECT_TRUE(db_.run(attached.ack()));
    EXPECT_THAT(take_deeds(), ElementsAre("acked q#1 attempt 1"));
}

TEST_F(ObservedJobs, AreReportedWhenTheyAreRetried)
{
    job claimed = claim_new({.max_attempts = 2});
    EXPECT_EQ(db_.run(claimed.retry(2500ms, "no answer")), retry_outcome::waiting);
    EXPECT_THAT(take_deeds(), ElementsAre("retried q#1 attempt 1 held 0 ms in 2.5 s: no answer"));
    db_.advance(3s);
    job last = claim({.worker = "w"});
    EXPECT_THAT(take_deeds(), ElementsAre("claimed q#1 attempt 2/2 by w after 1 s"));
    EXPECT_EQ(db_.run(last.retry(0s)), retry_outcome::dead);
    EXPECT_THAT(take_deeds(),
                ElementsAre("died q#1 attempt 2 held 0 ms exhausted: max attempts exceeded"));
}

TEST_F(ObservedJobs, AreReportedWhenTheyFail)
{
    job claimed = claim_new();
    EXPECT_TRUE(db_.run(claimed.fail("broken")));
    EXPECT_THAT(take_deeds(), ElementsAre("died q#1 attempt 1 held 0 ms failed: broken"));
}

TEST_F(ObservedJobs, AreReportedWhenTheyAreReleasedOrSnoozed)
{
    job first = claim_new();
    EXPECT_TRUE(db_.run(first.release()));
    EXPECT_THAT(take_deeds(), ElementsAre("released q#1 attempt 1 held 0 ms for 0 s"));
    job again = claim();
    static_cast<void>(take());
    EXPECT_TRUE(db_.run(again.snooze(9s)));
    EXPECT_THAT(take_deeds(), ElementsAre("released q#1 attempt 1 held 0 ms for 9 s"));
}

TEST_F(ObservedJobs, AreReportedWhenTheirHandleIsDropped)
{
    {
        const job unread = claim_new();
    }
    db_.settle();
    EXPECT_THAT(take_deeds(), ElementsAre("released q#1 attempt 1 held 0 ms for 0 s"));
    {
        const job read = claim();
        static_cast<void>(take());
        EXPECT_EQ(read.payload(), "null");
    }
    db_.settle();
    EXPECT_THAT(
        take_deeds(),
        ElementsAre(
            "retried q#1 attempt 1 held 0 ms in 5 s: it was dropped before it was settled"));
}

TEST_F(ObservedJobs, AreReportedAsLostOnAStaleExtendOrAck)
{
    enqueue();
    job slow = claim({.visibility = 300s});
    static_cast<void>(take());
    db_.advance(301s);
    job taken = claim({.worker = "other"});
    EXPECT_THAT(take_deeds(), ElementsAre("lapsed q#1 attempt 1",
                                          "claimed q#1 attempt 2/3 by other after 301 s"));
    EXPECT_FALSE(db_.run(slow.extend(1s)));
    EXPECT_FALSE(db_.run(slow.ack()));
    EXPECT_THAT(take_deeds(), ElementsAre("lost q#1 attempt 1 held 301000 ms at extend",
                                          "lost q#1 attempt 1 held 301000 ms at ack"));
    EXPECT_TRUE(db_.run(taken.extend(500s)));
    EXPECT_THAT(take_deeds(), IsEmpty()) << "a heartbeat is no news";
}

TEST_F(ObservedJobs, AreReportedWhenTheyAreCancelled)
{
    enqueue();
    enqueue();
    enqueue();
    static_cast<void>(take());
    EXPECT_TRUE(db_.run(queue_.cancel(1)));
    EXPECT_FALSE(db_.run(queue_.cancel(1)));
    EXPECT_TRUE(db_.run(queue_.cancel(2)));
    transact([&](transaction& tx) { EXPECT_TRUE(queue_.cancel(tx, 3)); });
    EXPECT_THAT(take_deeds(), ElementsAre("cancelled q#1", "cancelled q#2", "cancelled q#3"));
}

TEST_F(ObservedJobs, AreReportedWhenAClaimMovesThemToTheDeadLetters)
{
    enqueue("null", {.expires_in = 10s});
    enqueue("null", {.expires_in = 10s});
    static_cast<void>(claim_new({.priority = 1, .max_attempts = 1}).detach());
    enqueue("null", {.due = 1h});
    static_cast<void>(take());
    db_.advance(301s);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_THAT(take_deeds(), ElementsAre("died q#1 expired", "died q#2 expired",
                                          "lapsed q#3 attempt 1", "died q#3 abandoned"));
}

TEST_F(ObservedJobs, AreReportedWhenAClaimFindsThatTheirLeaseHasLapsed)
{
    static_cast<void>(claim_new().detach());
    enqueue("null");
    db_.advance(301s);
    static_cast<void>(take());
    const std::vector<job> claimed = db_.run(queue_.claim_many(2, {.worker = "other"}));
    EXPECT_THAT(take_deeds(),
                ElementsAre("lapsed q#1 attempt 1", "claimed q#1 attempt 2/3 by other after 301 s",
                            "claimed q#2 attempt 1/3 by other after 301 s"));
}

TEST_F(ObservedJobs, AreReportedWhenASweepFindsThemExpired)
{
    enqueue("null", {.expires_in = 10s});
    static_cast<void>(take());
    db_.advance(11s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);
    EXPECT_THAT(take_deeds(), ElementsAre("died q#1 expired"));
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 0U);
    EXPECT_THAT(take_deeds(), IsEmpty());
}

TEST_F(ObservedJobs, AreReportedWhenAPrefetchFindsThemExpiredAndTakesNothing)
{
    support::gate first(db_.context());
    support::gate others(db_.context());
    const auto handler = [&](job& held) { return held.id() == 1 ? first.pass() : others.pass(); };
    enqueue();
    enqueue();
    enqueue("null", {.max_attempts = 1}); // a prefetch stops before this one
    enqueue("null", {.expires_in = 1s});
    db_.advance(500ms);
    auto run = db_.launch(skein::run(queue_, handler, {.concurrency = 1, .prefetch = 1}));
    db_.advance(600ms);
    first.open();
    db_.settle();
    EXPECT_THAT(take_deeds(), ::testing::Contains("died q#4 expired"));
    others.open();
    run.cancel();
    db_.settle();
}

TEST_F(ObservedJobs, AreReportedWhenTheyComeFromDeadLetters)
{
    for (int iteration = 0; iteration != 2; ++iteration) {
        job failing = claim_new();
        EXPECT_TRUE(db_.run(failing.fail("e")));
    }
    static_cast<void>(take());
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(1)));
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#1 by dead letter"));
    EXPECT_EQ(db_.run(queue_.dead_letters().redrive_many({.all = true})), 1U);
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#2 by dead letter"));
}

TEST_F(ObservedJobs, AreReportedWhenTheyComeFromSchedules)
{
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("beat", "q", "@every 10s", "null"));
    static_cast<void>(take());
    const auto running = db_.launch(schedules.run());
    db_.advance(10s);
    EXPECT_THAT(take_deeds(),
                ElementsAre("enqueued q#1 by schedule with skein-occurrence=1970-01-01T00:01:50Z"));
}

TEST_F(ObservedJobs, AreNotReportedWhenTheirTransactionFails)
{
    auto before = db_.start(queue_.enqueue("1"));
    const auto failing = [&](transaction& tx) {
        queue_.enqueue(tx, "2");
        throw std::runtime_error("mine");
    };
    const auto bad = db_.launch(db_.database().transaction(failing));
    EXPECT_TRUE(bad.has_failed());
    const std::string id = std::to_string(before.result().id); // a server works in any order
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#" + id + " by program"));
}

TEST_F(ObservedJobs, AreSuspendedByWaitsAndHeldByRateLimits)
{
    const auto waits = [](job& held) -> asio::awaitable<void> {
        if (held.id() == 1) {
            co_await held.sleep("nap", 1min);
        }
        co_await held.wait_for<int>("go", forever);
    };
    db_.run(queue_.enqueue_many(std::vector<std::string>(3, "null")));
    const rate_limit limit = db_.database().rate_limit("api", paced(1, 1h, 2));
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, throttled(limit, waits))),
              (skein::testing::drain_counts{.held = 1, .suspended = 2}));
    EXPECT_THAT(take_deeds(),
                ::testing::IsSupersetOf({"suspended q#1 attempt 1 held 0 ms in sleep nap for 60 s",
                                         "suspended q#2 attempt 1 held 0 ms in signal go",
                                         "held q#3 attempt 1 held 0 ms by api"}));
}

} // namespace
