#include "conformance/queue_fixture.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <chrono>
#include <iterator>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class Pausing : public conformance::queue_fixture {
protected:
    void add(int count)
    {
        const std::vector<new_job> jobs(static_cast<std::size_t>(count), {"null"});
        static_cast<void>(db_.run(queue_.enqueue_many(jobs)));
    }

    std::size_t claimable() { return db_.run(queue_.claim_many_within(0s, 1000)).size(); }
};

TEST_F(Pausing, APausedQueueGivesNobodyAJob)
{
    add(3);
    EXPECT_FALSE(db_.run(queue_.is_paused()));
    EXPECT_TRUE(db_.run(queue_.pause()));
    add(2);

    EXPECT_TRUE(db_.run(queue_.is_paused()));
    EXPECT_FALSE(db_.run(queue_.try_claim()));

    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_FALSE(db_.run(queue_.is_paused()));
    EXPECT_EQ(claimable(), 5U);
}

TEST_F(Pausing, RepeatedPauseOrResumeReturnsFalse)
{
    EXPECT_FALSE(db_.run(queue_.resume()));
    EXPECT_TRUE(db_.run(queue_.pause()));
    EXPECT_FALSE(db_.run(queue_.pause()));
    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_FALSE(db_.run(queue_.resume()));
}

TEST_F(Pausing, OtherQueuesGoOn)
{
    skein::queue other = db_.database().queue("other");
    EXPECT_TRUE(db_.run(queue_.pause()));

    static_cast<void>(db_.run(other.enqueue("1")));
    EXPECT_TRUE(db_.run(other.try_claim()));
}

TEST_F(Pausing, HoldsEveryJobOfALargeQueue)
{
    add(1300);
    EXPECT_TRUE(db_.run(queue_.pause()));
    EXPECT_EQ(counts().held, 1300U);
    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_EQ(counts().held, 0U);
    EXPECT_EQ(counts().pending, 1300U);
}

TEST_F(Pausing, AWaitingClaimWaitsForTheEndOfThePause)
{
    EXPECT_TRUE(db_.run(queue_.pause()));
    auto waiting = db_.start(queue_.claim());
    add(1);
    db_.advance(1h);
    EXPECT_FALSE(waiting.is_done());

    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(Pausing, JobsThatAreClaimedGoOn)
{
    add(2);
    job first = claim({.visibility = 30s});
    job second = claim({.visibility = 30s});
    EXPECT_TRUE(db_.run(queue_.pause()));

    EXPECT_TRUE(db_.run(first.extend(60s)));
    EXPECT_TRUE(db_.run(first.ack()));
    EXPECT_EQ(db_.run(second.retry(0s)), retry_outcome::waiting);
    EXPECT_FALSE(db_.run(queue_.try_claim()));

    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_EQ(claim().attempt(), 2);
}

TEST_F(Pausing, ALapsedLeaseIsNotClaimed)
{
    const std::int64_t id = enqueue("1");
    job first = claim({.visibility = 30s});
    EXPECT_TRUE(db_.run(queue_.pause()));
    auto waiting = db_.start(queue_.claim());
    db_.advance(1h);

    EXPECT_FALSE(waiting.is_done());
    EXPECT_EQ(state_of(id), "held");
    EXPECT_FALSE(db_.run(first.ack()));

    EXPECT_TRUE(db_.run(queue_.resume()));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().attempt(), 2);
}

TEST_F(Pausing, DelaysGoOnMeanwhile)
{
    enqueue("1", {.due = 10s});
    enqueue("2", {.due = 1h});
    EXPECT_TRUE(db_.run(queue_.pause()));
    const std::optional<job_info> info = db_.run(queue_.find(1));
    ASSERT_TRUE(info);
    EXPECT_EQ(info->state, job_state::held);
    EXPECT_EQ(info->run_at, clock::wall_time{110s});
    EXPECT_FALSE(db_.run(queue_.next_due()));
    db_.advance(10s);

    EXPECT_TRUE(db_.run(queue_.resume()));
    const job due = claim({.visibility = 2h});
    EXPECT_EQ(due.payload(), "1");
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(db_.run(queue_.next_due()), clock::wall_time{3700s});
}

TEST_F(Pausing, JobsCanBeCancelledAndExpireMeanwhile)
{
    const std::int64_t cancelled = enqueue("1");
    const std::int64_t expiring = enqueue("2", {.expires_in = 5s});
    EXPECT_TRUE(db_.run(queue_.pause()));

    EXPECT_TRUE(db_.run(queue_.cancel(cancelled)));
    db_.advance(6s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);

    EXPECT_EQ(state_of(expiring), "dead: expired");
    EXPECT_EQ(info_of(expiring).run_at, support::at(100));
    EXPECT_EQ(counts().held, 0U);
}

TEST_F(Pausing, ALimitPerKeyHoldsThroughAPause)
{
    const enqueue_options limited{.concurrency = {.key = "k", .limit = 1}};
    enqueue("1", limited);
    enqueue("2", limited);
    job first = claim();
    EXPECT_TRUE(db_.run(queue_.pause()));
    enqueue("3", limited);
    EXPECT_TRUE(db_.run(first.ack()));
    EXPECT_FALSE(db_.run(queue_.try_claim()));

    EXPECT_TRUE(db_.run(queue_.resume()));
    job second = claim();
    EXPECT_EQ(second.payload(), "2");
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_TRUE(db_.run(second.ack()));
    EXPECT_EQ(claim().payload(), "3");
}

TEST_F(Pausing, PausesAQueue)
{
    const std::int64_t due = enqueue("1");
    const std::int64_t later = enqueue("2", {.due = 5s});
    EXPECT_TRUE(db_.run(queue_.pause()));
    EXPECT_FALSE(db_.run(queue_.pause()));
    EXPECT_TRUE(db_.run(queue_.is_paused()));
    const std::int64_t added = enqueue("3");
    EXPECT_EQ(db_.run(queue_.counts()).held, 3U);
    EXPECT_EQ(info_of(due).state, job_state::held);
    EXPECT_EQ(info_of(later).run_at, db_.now() + 5s);
    auto waiting = db_.launch(queue_.claim());
    db_.advance(10s);
    EXPECT_FALSE(waiting.is_done());
    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_FALSE(db_.run(queue_.resume()));
    EXPECT_EQ(waiting.result().id(), due);
    EXPECT_NE(info_of(added).state, job_state::held);
}

} // namespace
