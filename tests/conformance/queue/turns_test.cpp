// The order in which the jobs of concurrency keys run. The clock stands still unless a test moves
// it, so due times do not decide.

#include "conformance/queue/tenant_fixture.hpp"

#include <chrono>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class KeysTakeTurns : public conformance::tenant_fixture {};

TEST_F(KeysTakeTurns, SmallTenantWaitsOnlyForJobsThatAreReady)
{
    add("a", 600, 2);
    add("b", 600, 2);
    EXPECT_EQ(take(), "a1 a2 b1 b2");
    finish("a1");
    db_.advance(1s);
    add("c", 1, 2);
    finish("b1");
    finish("a2");
    EXPECT_EQ(take(), "a3 c1 b3 a4");
}

TEST_F(KeysTakeTurns, KeysAreServedInRotation)
{
    add("a", 4);
    add("b", 4);
    add("c", 2);
    EXPECT_EQ(served(), "a1 b1 c1 a2 b2 c2 a3 b3 a4 b4");
}

TEST_F(KeysTakeTurns, KeysAlsoTakeTurnsWithJobsWithoutAKey)
{
    add("a", 3);
    add_plain(2);
    EXPECT_EQ(served(), "a1 p1 p2 a2 a3");
}

TEST_F(KeysTakeTurns, ReleasedJobIsNotPassedByLaterOnes)
{
    add("a", 2);
    add_plain(1);
    EXPECT_EQ(take(1), "a1");
    finish("a1");
    db_.advance(2s);
    add_plain(1);
    EXPECT_EQ(served(), "p1 a2 p2");
}

TEST_F(KeysTakeTurns, RotationAppliesOnlyWithinAPriority)
{
    add_plain(1);
    add("a", 2, 1, {.priority = 1});
    add("b", 2, 1, {.priority = 1});
    add("c", 2, 1, {.priority = -1});
    EXPECT_EQ(served(), "a1 b1 a2 b2 p1 c1 c2");
}

TEST_F(KeysTakeTurns, RotationFollowsTheOrderInWhichJobsEnd)
{
    add("a", 4, 2);
    add("b", 4, 2);
    EXPECT_EQ(take(3), "a1 a2 b1");
    finish("b1");
    finish("a1");
    EXPECT_EQ(take(), "b2 b3 a3");
}

TEST_F(KeysTakeTurns, RotationHoldsAcrossProcesses)
{
    add("a", 3);
    add("b", 3);
    support::manual_database other = db_.beside();
    const queue same = other.database().queue("q");
    for (const std::string number : {"1", "2", "3"}) {
        EXPECT_EQ(take(1), "a" + number);
        finish("a" + number);
        job next = other.run(same.claim());
        EXPECT_EQ(name_in(next.payload()), "b" + number);
        EXPECT_TRUE(other.run(next.ack()));
    }
}

TEST_F(KeysTakeTurns, ReleasedJobShowsItsRealDueTime)
{
    add("a", 2);
    EXPECT_EQ(take(), "a1");
    db_.advance(20s);
    finish("a1");

    const job_info released = info_of(ids_["a2"]);
    EXPECT_EQ(released.state, job_state::pending);
    EXPECT_NE(released.state, job_state::held);
    EXPECT_EQ(released.run_at, support::at(100));
    EXPECT_EQ(counts().pending, 1U);
    EXPECT_EQ(counts().oldest_ready, support::at(100));
    EXPECT_EQ(take(), "a2");
    EXPECT_EQ(info_of(ids_["a2"]).run_at, support::at(100));
}

TEST_F(KeysTakeTurns, RotationHoldsWhenAJobIsReleasedDuringAPause)
{
    add("a", 2);
    add_plain(1);
    EXPECT_EQ(take(1), "a1");
    db_.run(queue_.pause());
    finish("a1");
    db_.run(queue_.resume());
    EXPECT_EQ(served(), "p1 a2");
}

TEST_F(KeysTakeTurns, RotationHoldsAfterAPause)
{
    add("a", 3);
    add("b", 3);
    EXPECT_EQ(take(1), "a1");
    finish("a1");
    db_.run(queue_.pause());
    EXPECT_EQ(take(), "");
    db_.run(queue_.resume());
    EXPECT_EQ(served(), "b1 a2 b2 a3 b3");
}

TEST_F(KeysTakeTurns, RotationHoldsWhenAReleasedJobIsCancelledOrChanged)
{
    add("a", 3);
    add("b", 2);
    add_plain(1);
    EXPECT_EQ(take(2), "a1 b1");
    finish("a1");
    finish("b1");
    EXPECT_TRUE(db_.run(queue_.cancel(ids_["a2"])));
    EXPECT_TRUE(db_.run(queue_.change(ids_["b2"], {.priority = 1})));
    EXPECT_EQ(served(), "b2 p1 a3");
}

TEST_F(KeysTakeTurns, ClaimTakesTheJobThatItsOwnSweepHasReleased)
{
    add("a", 1, 1, {.expires_in = 1s});
    add("a", 1);
    add_plain(1, {.expires_in = 1s});
    db_.advance(2s);
    EXPECT_EQ(take(), "a2");
}

TEST_F(KeysTakeTurns, RotationHoldsWhenAJobIsRedriven)
{
    add("a", 2);
    EXPECT_EQ(take(), "a1");
    EXPECT_TRUE(db_.run(taken_["a1"].fail("no")));
    EXPECT_EQ(take(), "a2");
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(ids_["a1"])));
    db_.advance(1s);
    add_plain(1);
    finish("a2");
    EXPECT_EQ(served(), "p1 a1");
}

TEST_F(KeysTakeTurns, JobWhoseLeaseHasLapsedDoesNotWaitAgain)
{
    add("a", 3);
    EXPECT_EQ(take(), "a1");
    finish("a1");
    EXPECT_EQ(take(), "a2");
    db_.advance(1s);
    add_plain(1);
    db_.advance(31s);
    EXPECT_EQ(served(), "a2 p1 a3");
}

} // namespace
