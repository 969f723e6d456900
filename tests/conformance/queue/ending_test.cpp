#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"
#include "support/run_together.hpp"

#include <skein/error.hpp>

#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::Each;
using ::testing::ElementsAre;

class JobEnding : public conformance::queue_fixture {
protected:
    /// The last errors of the dead letters.
    std::vector<std::string> last_errors()
    {
        std::vector<std::string> errors;
        for (const job_info& letter : db_.run(queue_.dead_letters().list())) {
            errors.push_back(letter.last_error.value());
        }
        return errors;
    }

    std::vector<job> claim_many(int count, const enqueue_options& options = {})
    {
        const std::vector<new_job> jobs(static_cast<std::size_t>(count), {"null", options});
        db_.run(queue_.enqueue_many(jobs));
        return db_.run(queue_.claim_many(static_cast<std::size_t>(count)));
    }
};

TEST_F(JobEnding, AckRemovesTheJob)
{
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_FALSE(db_.run(held.ack()));
    EXPECT_EQ(db_.run(queue_.find(id)), std::nullopt);
}

TEST_F(JobEnding, RetryRequeuesTheJobWithItsError)
{
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_EQ(db_.run(held.retry(1500ms, "no luck")), retry_outcome::waiting);
    const job_info info = info_of(id);
    EXPECT_EQ(info.state, job_state::scheduled);
    EXPECT_EQ(info.run_at, db_.now() + 1500ms);
    ASSERT_EQ(info.errors.size(), 1U);
    EXPECT_EQ(info.errors[0].attempt, 1);
    EXPECT_EQ(info.errors[0].text, "no luck");
    EXPECT_TRUE(is_empty());
    db_.advance(1500ms);
    EXPECT_EQ(claim().attempt(), 2);
}

TEST_F(JobEnding, LastRetryMakesADeadLetter)
{
    const std::int64_t one = enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(db_.run(claim().retry(0s, "no luck")), retry_outcome::dead);
    EXPECT_EQ(info_of(one).last_error, "no luck");
    const std::int64_t other = enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(db_.run(claim().retry(0s)), retry_outcome::dead);
    EXPECT_EQ(info_of(other).last_error, "max attempts exceeded");
}

TEST_F(JobEnding, FailMakesADeadLetterAtOnce)
{
    const std::int64_t id = enqueue();
    EXPECT_TRUE(db_.run(claim().fail("bad \xff text")));
    const job_info info = info_of(id);
    EXPECT_EQ(info.state, job_state::dead);
    EXPECT_EQ(info.last_error, "bad \xEF\xBF\xBD text");
    ASSERT_EQ(info.errors.size(), 1U);
    EXPECT_EQ(info.attempts, 1);
}

TEST_F(JobEnding, SnoozeUsesNoAttempt)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    EXPECT_TRUE(db_.run(claim().snooze(5s)));
    EXPECT_EQ(info_of(id).state, job_state::scheduled);
    db_.advance(5s);
    job next = claim();
    EXPECT_EQ(next.attempt(), 1);
    EXPECT_EQ(next.max_attempts(), 1);
    EXPECT_EQ(next.fence().claim_number(), 2) << "a fence is never used twice";
}

TEST_F(JobEnding, EmptyBatchDoesNothing)
{
    EXPECT_TRUE(db_.run(queue_.enqueue_many({})).empty());
    EXPECT_TRUE(db_.run(queue_.ack_many({})).empty());
}

TEST_F(JobEnding, ExpiredJobDiesWhenItsLeaseLapses)
{
    const std::int64_t id = enqueue("1", {.expires_in = 1s});
    static_cast<void>(claim({.visibility = 5s}).detach());
    for (int second = 0; second != 6; ++second) {
        db_.advance(1s);
        EXPECT_TRUE(is_empty());
    }
    EXPECT_TRUE(db_.run(queue_.dead_letters().find(id)));
}

TEST_F(JobEnding, OnlyTheFirstOfTwoConcurrentSettlesWinsBesideAHeartbeat)
{
    const std::int64_t id = enqueue();
    job held = claim();
    support::operation beat(db_.context(), held.extend(1h));
    db_.poll(1); // submits the heartbeat
    support::operation first(db_.context(), held.retry(0s));
    support::operation second(db_.context(), held.fail("late"));
    db_.settle();
    EXPECT_TRUE(beat.result());
    EXPECT_EQ(first.result(), retry_outcome::waiting);
    EXPECT_FALSE(second.result());
    EXPECT_EQ(info_of(id).state, job_state::pending);
}

TEST_F(JobEnding, AllJobsThatLapseInTheirLastAttemptDie)
{
    db_.run(queue_.enqueue_many(std::vector<new_job>(600, {"1", {.max_attempts = 1}})));
    for (job& claimed_job : db_.run(queue_.claim_many(600))) {
        static_cast<void>(claimed_job.detach());
    }
    db_.advance(1h);
    EXPECT_TRUE(is_empty());
}

TEST_F(JobEnding, RetryGivesTheJobBack)
{
    const std::int64_t id = enqueue();
    job claimed = claim();
    EXPECT_EQ(db_.run(claimed.retry(0s)), retry_outcome::waiting);
    EXPECT_EQ(state_of(id), "pending");
    EXPECT_EQ(db_.run(claimed.retry(0s)), retry_outcome::stale);
    EXPECT_EQ(claim().attempt(), 2);
}

TEST_F(JobEnding, RetryWithADelayPutsTheJobOff)
{
    const std::int64_t id = enqueue();
    job claimed = claim();
    EXPECT_EQ(db_.run(claimed.retry(30s, "not yet")), retry_outcome::waiting);
    EXPECT_EQ(state_of(id), "scheduled");
    auto waiting = db_.launch(queue_.claim());
    db_.advance(29s);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(1s);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(JobEnding, KeepsTheFirstPartOfALongReason)
{
    enqueue();
    job claimed = claim();
    EXPECT_TRUE(db_.run(claimed.fail(std::string(1'000'000, 'x'))));
    EXPECT_THAT(last_errors(), ElementsAre(std::string(4096, 'x')));
}

TEST_F(JobEnding, ExtendMovesTheEndOfTheLease)
{
    enqueue();
    job claimed = claim({.visibility = 10s});
    db_.advance(5s);
    EXPECT_TRUE(db_.run(claimed.extend(10s)));
    EXPECT_EQ(claimed.leased_until(), db_.now() + 10s);
    EXPECT_EQ(info_of(claimed.id()).leased_until, support::at(115));
    EXPECT_EQ(info_of(claimed.id()).claimed_at, support::at(100));
    EXPECT_TRUE(db_.run(claimed.extend(0s)));
    db_.advance(1s);
    EXPECT_TRUE(db_.run(claimed.extend(10s))) << "lapsed, and still ours";
    EXPECT_FALSE(db_.run(queue_.try_claim()));
}

TEST_F(JobEnding, LapsedLeaseWorksUntilTheJobIsReclaimed)
{
    const std::int64_t id = enqueue();
    job first = claim({.visibility = 1s});
    db_.advance(1h);
    job second = claim();
    EXPECT_FALSE(db_.run(first.ack()));
    EXPECT_EQ(db_.run(first.retry(0s)), retry_outcome::stale);
    EXPECT_FALSE(db_.run(first.fail("x")));
    EXPECT_FALSE(db_.run(first.extend(1s)));
    EXPECT_FALSE(db_.run(first.release()));
    EXPECT_FALSE(db_.run(first.snooze(1s)));
    EXPECT_EQ(state_of(id), "processing");
    EXPECT_TRUE(db_.run(second.ack()));
}

TEST_F(JobEnding, AckSucceedsLongAfterTheLeaseHasLapsed)
{
    enqueue();
    job claimed = claim({.visibility = 1s});
    db_.advance(1h);
    EXPECT_TRUE(db_.run(claimed.ack()));
}

TEST_F(JobEnding, EveryVerbWorksOnAnAttachedJob)
{
    const auto attached = [&] { return db_.run(queue_.attach(claim().detach())).value(); };
    enqueue("null", {.max_attempts = 1});
    job held = attached();
    EXPECT_TRUE(db_.run(held.extend(10s)));
    EXPECT_TRUE(db_.run(held.release()));
    EXPECT_FALSE(db_.run(held.ack()));
    EXPECT_TRUE(db_.run(attached().snooze(0s)));
    held = attached();
    EXPECT_EQ(db_.run(held.retry(0s, "why")), retry_outcome::dead);
    EXPECT_EQ(db_.run(held.retry(0s)), retry_outcome::stale);
    const std::int64_t id = enqueue();
    EXPECT_TRUE(db_.run(attached().fail("why")));
    EXPECT_EQ(state_of(id), "dead: why");
    enqueue();
    EXPECT_TRUE(db_.run(attached().ack()));
}

TEST_F(JobEnding, EveryVerbWorksInAGroupCommit)
{
    std::vector<job> jobs = claim_many(2, {.max_attempts = 2});
    EXPECT_THAT(support::run_together(db_, jobs, [](job& one) { return one.extend(1h); }),
                Each(true));
    EXPECT_EQ(jobs[1].leased_until(), db_.now() + 1h);
    EXPECT_THAT(support::run_together(db_, jobs, [](job& one) { return one.retry(0s); }),
                Each(retry_outcome::waiting));
    jobs = db_.run(queue_.claim_many(2));
    EXPECT_THAT(support::run_together(db_, jobs, [](job& one) { return one.release(); }),
                Each(true));
    jobs = db_.run(queue_.claim_many(2));
    EXPECT_THAT(support::run_together(db_, jobs, [](job& one) { return one.snooze(0s); }),
                Each(true));
    jobs = db_.run(queue_.claim_many(1));
    EXPECT_THAT(support::run_together(db_, jobs, [](job& one) { return one.retry(0s, "why"); }),
                Each(retry_outcome::dead));
    jobs = db_.run(queue_.claim_many(1));
    EXPECT_THAT(support::run_together(db_, jobs, [](job& one) { return one.fail("that is why"); }),
                Each(true));
    EXPECT_THAT(last_errors(), ElementsAre("why", "that is why"));
}

TEST_F(JobEnding, BatchMayContainJobsOfOtherQueues)
{
    const auto other = db_.database().queue("other");
    db_.run(other.enqueue("1"));
    enqueue();
    std::vector<job> jobs = db_.run(queue_.claim_many(1));
    jobs.push_back(db_.run(other.claim()));
    EXPECT_THAT(db_.run(queue_.ack_many(jobs)), ElementsAre(true, true));
}

TEST_F(JobEnding, BatchAcceptsOnlyJobsOfThisDatabase)
{
    std::vector<job> jobs(1);
    EXPECT_THROW(support::throw_if_refused(queue_.ack_many(jobs)), error);
    support::manual_database other;
    const auto strange = other.database().queue("q");
    other.run(strange.enqueue("1"));
    jobs[0] = other.run(strange.claim());
    expect_refused("element 0 belongs to another database", [&] { return queue_.ack_many(jobs); });
}

TEST_F(JobEnding, CommitsOrRollsBackWithItsTransaction)
{
    std::vector<job> jobs = claim_many(6, {.max_attempts = 1});
    const auto finish_all = [&](transaction& tx) {
        jobs[0].ack(tx);
        EXPECT_EQ(jobs[1].retry(tx, 1s, "a"), retry_outcome::dead);
        jobs[2].fail(tx, "b");
        jobs[3].extend(tx, 1h);
        jobs[4].release(tx);
        jobs[5].snooze(tx, 1s);
    };
    const auto give_up = [&](transaction& tx) {
        finish_all(tx);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(give_up)), std::runtime_error);
    EXPECT_EQ(counts().processing, 6U);
    EXPECT_EQ(jobs[3].leased_until(), db_.now() + 5min) << "it was undone";
    db_.run(db_.database().transaction(finish_all));
    EXPECT_EQ(jobs[3].leased_until(), db_.now() + 1h);
    EXPECT_EQ(state_of(1), "gone");
    EXPECT_EQ(state_of(4), "processing");
    EXPECT_EQ(state_of(5), "pending");
    EXPECT_EQ(state_of(6), "scheduled");
    EXPECT_THAT(last_errors(), ElementsAre("a", "b"));
}

TEST_F(JobEnding, CancellationWithdrawsAnExtensionButNoDecision)
{
    const auto state_after = [&](const job& claimed, auto call) {
        auto cancelled = db_.start(std::move(call));
        cancelled.cancel();
        db_.settle();
        EXPECT_EQ(cancelled.error(), support::operation_aborted);
        return state_of(claimed.id());
    };
    for (int count = 0; count != 5; ++count) {
        enqueue();
    }
    std::vector<job> held = db_.run(queue_.claim_many(5));
    EXPECT_EQ(state_after(held[0], held[0].extend(1h)), "processing");
    EXPECT_EQ(held[0].leased_until(), db_.now() + 5min);
    EXPECT_EQ(state_after(held[0], held[0].ack()), "gone");
    EXPECT_EQ(state_after(held[1], held[1].retry(0s)), "pending");
    EXPECT_EQ(state_after(held[2], held[2].fail("x")), "dead: x");
    EXPECT_EQ(state_after(held[3], held[3].release()), "pending");
    EXPECT_EQ(state_after(held[4], held[4].snooze(1h)), "scheduled");
}

TEST_F(JobEnding, CallThroughAnotherQueueWakesWaitersOfTheJobsQueue)
{
    const skein::queue other = db_.database().queue("other");
    enqueue("1", {.concurrency = {.key = "k"}});
    const std::int64_t next = enqueue("2", {.concurrency = {.key = "k"}});
    const std::vector<job> held = db_.run(queue_.claim_many(1));
    auto waiting = db_.launch(queue_.claim());
    ASSERT_FALSE(waiting.is_done());
    EXPECT_THAT(db_.run(other.ack_many(held)), ElementsAre(true));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().id(), next);
}

} // namespace
