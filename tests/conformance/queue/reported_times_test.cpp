// The times that `find` and `next_due` report.

#include "conformance/queue_fixture.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

namespace {

using namespace skein;
using namespace std::chrono_literals;

class ReportedTimes : public conformance::queue_fixture {
protected:
    std::optional<clock::wall_time> next_due() { return db_.run(queue_.next_due()); }
};

TEST_F(ReportedTimes, IncludeTheClaimOnlyWhileItsLeaseHolds)
{
    const std::int64_t id = enqueue();
    const job running = claim({.visibility = 5s});
    db_.advance(5s);
    EXPECT_EQ(info_of(id).claimed_at, running.claimed_at());
    db_.advance(1s);
    EXPECT_EQ(info_of(id).claimed_at, std::nullopt);
    EXPECT_EQ(info_of(id).leased_until, running.leased_until());
}

TEST_F(ReportedTimes, ReflectANegativeDelayOfAnEnqueueRetryOrSnooze)
{
    const std::int64_t id = enqueue("1", {.due = -3s});
    EXPECT_EQ(info_of(id).run_at, db_.now() - 3s);
    job retried = claim();
    EXPECT_EQ(db_.run(retried.retry(-5s)), retry_outcome::waiting);
    EXPECT_EQ(info_of(id).run_at, db_.now() - 5s);
    job snoozed = claim();
    EXPECT_TRUE(db_.run(snoozed.snooze(-7s)));
    EXPECT_EQ(info_of(id).run_at, db_.now() - 7s);
}

TEST_F(ReportedTimes, IgnoreTheDelayOfARetryThatMakesADeadLetter)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    job last = claim();
    EXPECT_EQ(db_.run(last.retry(1h)), retry_outcome::dead);
    EXPECT_EQ(info_of(id).run_at, db_.now());
}

TEST_F(ReportedTimes, HaveNothingDueWhileTheOnlyJobRunsItsLastAttempt)
{
    enqueue("1", {.max_attempts = 1});
    const job last = claim();
    EXPECT_EQ(next_due(), std::nullopt);
}

TEST_F(ReportedTimes, HaveNothingDueWhileAPauseHoldsAllJobs)
{
    enqueue();
    EXPECT_TRUE(db_.run(queue_.pause()));
    EXPECT_EQ(next_due(), std::nullopt);
}

TEST_F(ReportedTimes, NextDueIsNowForAJobBehindAnExpiredJobOfItsKey)
{
    enqueue("1", {.expires_in = 1s, .concurrency = {.key = "k"}});
    const std::int64_t blocked = enqueue("2", {.concurrency = {.key = "k"}});
    enqueue("3", {.due = 1h});
    db_.advance(1min);
    EXPECT_EQ(next_due(), db_.now());
    EXPECT_EQ(claim().id(), blocked);
}

} // namespace
