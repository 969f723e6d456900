#include "conformance/queue_fixture.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;

class QueueSweep : public conformance::queue_fixture {
protected:
    std::size_t sweep() { return db_.run(queue_.sweep_expired()); }
};

TEST_F(QueueSweep, MakesDeadLettersOfAllJobsThatHaveExpired)
{
    const std::int64_t ready = enqueue("null", {.expires_in = 5s});
    const std::int64_t later = enqueue("null", {.due = 1h, .expires_in = 5s});
    const std::int64_t good = enqueue("null", {.expires_in = 6s});
    const std::int64_t eternal = enqueue();
    const skein::queue another = db_.database().queue("another");
    const std::int64_t other_id = db_.run(another.enqueue("1", {.expires_in = 5s})).id;
    db_.advance(4s);
    EXPECT_EQ(sweep(), 0U);
    db_.advance(1s);
    EXPECT_EQ(sweep(), 2U);
    EXPECT_EQ(state_of(ready), "dead: expired");
    EXPECT_EQ(state_of(later), "dead: expired");
    EXPECT_EQ(state_of(good), "pending");
    EXPECT_EQ(state_of(eternal), "pending");
    EXPECT_EQ(state_of(other_id), "pending");
    EXPECT_EQ(sweep(), 0U);
}

TEST_F(QueueSweep, LeavesAJobToItsWorkerWhileTheLeaseHolds)
{
    const std::int64_t id = enqueue("null", {.expires_in = 5s});
    EXPECT_EQ(claim({.visibility = 20s}).detach().id(), id);
    db_.advance(20s);
    EXPECT_EQ(sweep(), 0U);
    db_.advance(1s);
    EXPECT_EQ(sweep(), 1U);
    EXPECT_EQ(state_of(id), "dead: expired");
}

TEST_F(QueueSweep, ClaimFindsAJobBehindThousandsThatFallDueAndAreHeld)
{
    const concurrency_options one_at_a_time{.key = "busy tenant", .limit = 1};
    enqueue("1", {.concurrency = one_at_a_time});
    const job running = claim();
    const new_job held("2", {.due = 5s, .concurrency = one_at_a_time});
    db_.run(queue_.enqueue_many(std::vector<new_job>(2500, held)));
    const std::int64_t of_other_tenant = enqueue("3", {.due = 6s});
    db_.advance(6s);
    const job taken = claim();
    EXPECT_EQ(taken.id(), of_other_tenant);
    EXPECT_TRUE(is_empty());
}

TEST_F(QueueSweep, ClaimOfAPausedQueueEndsAlthoughThousandsFallDue)
{
    db_.run(queue_.enqueue_many(std::vector<new_job>(2500, new_job("1", {.due = 5s}))));
    db_.run(queue_.pause());
    db_.advance(5s);
    EXPECT_TRUE(is_empty());
}

} // namespace
