#include "conformance/worker/batch_fixture.hpp"

#include <algorithm>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class JobInABatch : public conformance::batch_fixture {
protected:
    static bool has_job_two(const batch<int>& jobs)
    {
        return std::ranges::any_of(jobs, [](const auto& item) { return item.payload() == 2; });
    }

    void expect_only_job_two_dead(const std::string& reason)
    {
        EXPECT_EQ(state_of(2), "dead: " + reason);
        EXPECT_EQ(counts().dead, 1U);
        EXPECT_EQ(live_jobs(), 0U);
    }
};

TEST_F(JobInABatch, KeepsItsMarkedOutcomeWhenTheHandlerThrows)
{
    add_jobs(6);
    action_ = [](batch<int>& jobs) {
        jobs[0].mark_done();
        jobs[1].mark_done(42);
        jobs[2].mark_dead("never");
        jobs[3].mark_snoozed(1h);
        jobs[4].mark_retried("its own");
        throw std::runtime_error("of all");
    };
    const auto report =
        db_.run(skein::testing::drain(queue_, batched(handler_), {.backoff = {1000h, 1000h}}));
    EXPECT_EQ(report,
              (skein::testing::drain_counts{.finished = 2, .retried = 2, .dead = 1, .snoozed = 1}));
    EXPECT_EQ(db_.run(db_.database().results().get(2)), "42");
    EXPECT_EQ(state_of(3), "dead: never");
    EXPECT_EQ(info_of(4).run_at, db_.now() + 1h);
    EXPECT_EQ(report.failures.at(1).error, "its own");
    EXPECT_EQ(report.failures.at(2).error, "of all");
}

TEST_F(JobInABatch, IsSnoozedWithTheOthersUnlessItIsSettled)
{
    add_jobs(3);
    handler_ = [](batch<int>& jobs) -> asio::awaitable<void> {
        co_await jobs[0].job().ack();
        throw snooze(1h);
    };
    EXPECT_EQ(drain_batches(), (skein::testing::drain_counts{.snoozed = 2, .settled = 1}));
}

TEST_F(JobInABatch, IsLeftOutIfItCannotBeDecodedOrHasAnotherKind)
{
    enqueue("[]");
    enqueue("2");
    enqueue(R"({"kind":"other","payload":3})");
    enqueue("[]"); // alone in its batch, for which the handler is not called
    EXPECT_EQ(drain_batches({.max_size = 3}),
              (skein::testing::drain_counts{.finished = 1, .dead = 2, .snoozed = 1}));
    EXPECT_THAT(batches_, ElementsAre("2"));
    EXPECT_THAT(state_of(1), HasSubstr("dead: the payload cannot be decoded"));
}

TEST_F(JobInABatch, OnlyTheJobThatMakesTheHandlerThrowBecomesADeadLetter)
{
    add_jobs(3);
    action_ = [this](batch<int>& jobs) {
        if (batches_.size() == 1) {
            throw std::runtime_error("bad");
        }
        if (has_job_two(jobs)) {
            throw permanent_failure("hopeless");
        }
    };
    drain_batches();
    EXPECT_THAT(batches_, ElementsAre("1 2 3", "1 2 3", "1", "2", "3"));
    expect_only_job_two_dead("hopeless");
}

TEST_F(JobInABatch, OnlyTheJobThatMakesTheHandlerHangBecomesADeadLetter)
{
    add_jobs(3, {.max_attempts = 2});
    action_ = [this](batch<int>& jobs) { waits_at_gate_ = has_job_two(jobs); };
    auto run = start_batches({.max_wait = 3s}, {.concurrency = 1, .time_limit = 2s});
    db_.pass(4s, 1s);
    EXPECT_THAT(batches_, ElementsAre("1 2 3"));
    EXPECT_EQ(gate_.waiting(), 1) << "the filling does not count toward the time limit";
    db_.pass(6s, 1s);
    expect_only_job_two_dead("the time limit has passed");
    stop(run);
}

TEST_F(JobInABatch, RunsAloneAfterACrash)
{
    add_jobs(4);
    for (job& interrupted : db_.run(queue_.claim_many(2, {.visibility = 10s}))) {
        static_cast<void>(interrupted.detach());
    }
    db_.advance(11s);
    drain_batches();
    EXPECT_THAT(batches_, ElementsAre("1", "2", "3 4"));
}

TEST_F(JobInABatch, IsNotLeasedInItsLastAttemptWhileOthersRun)
{
    add_jobs(2);
    add_jobs(2, {.max_attempts = 1});
    waits_at_gate_ = true;
    auto run = start_batches({.max_wait = 1h});
    EXPECT_THAT(batches_, ElementsAre("1 2"));
    expect_given_back(3);
    expect_given_back(4);
    gate_.open();
    db_.settle();
    EXPECT_THAT(batches_, ElementsAre("1 2", "3", "4"));
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("job 3 of 'q' has only one attempt")));
    stop(run);
}

TEST_F(JobInABatch, LeavesABatchThatFillsIfItIsCancelledOrAskedToStop)
{
    add_jobs(4);
    auto run = start_batches({.max_wait = 3s});
    EXPECT_TRUE(db_.run(queue_.cancel(1)));
    EXPECT_TRUE(db_.run(queue_.request_stop(2)));
    db_.pass(3s, 1s);
    EXPECT_THAT(batches_, ElementsAre("3 4"));
    expect_only_job_two_dead("the job was asked to stop");
    stop(run);
}

TEST_F(JobInABatch, CancellingOrStoppingOneJobCostsTheOtherJobsNoAttempt)
{
    add_jobs(4, {.max_attempts = 2});
    waits_at_gate_ = true;
    auto run = start_batches({});
    EXPECT_TRUE(db_.run(queue_.cancel(3)));
    db_.pass(2s, 1s);
    EXPECT_TRUE(db_.run(queue_.request_stop(2)));
    db_.pass(2s, 1s);
    EXPECT_THAT(batches_, ElementsAre("1 2 3 4", "1 2 4", "1 4"));
    gate_.open();
    stop(run);
    expect_only_job_two_dead("the job was asked to stop");
}

TEST_F(JobInABatch, LosesNoAttemptForAFailedMarkIfAnotherJobIsCancelled)
{
    add_jobs(2, {.max_attempts = 2});
    waits_at_gate_ = true;
    action_ = [](batch<int>& jobs) { jobs[0].mark_retried("its own"); };
    auto run = start_batches({});
    EXPECT_TRUE(db_.run(queue_.cancel(2)));
    db_.pass(2s, 1s);
    EXPECT_THAT(batches_, ElementsAre("1 2", "1"));
    EXPECT_EQ(info_of(1).attempts, 1) << "only the running attempt counts";
    gate_.open();
    stop(run);
}

TEST_F(JobInABatch, LosesNoAttemptForAFailedMarkIfTheWorkerShutsDown)
{
    add_jobs(2);
    waits_at_gate_ = true;
    action_ = [](batch<int>& jobs) { jobs[0].mark_retried("its own"); };
    auto run = start_batches({}, {.soft_deadline = 1s});
    run.cancel();
    db_.settle();
    db_.advance(1s);
    EXPECT_TRUE(run.is_done());
    EXPECT_THAT(batches_, ElementsAre("1 2"));
    expect_given_back(1);
}

TEST_F(JobInABatch, FiresTheStopTokenOfItsBatchIfItLosesItsLease)
{
    add_jobs(2);
    std::stop_token seen;
    std::optional<job_fence> second_fence;
    const auto handler = [&](batch<int>& jobs, const std::stop_token& token) {
        if (jobs.size() == 2) {
            seen = token;
            second_fence = jobs[1].job().fence();
        }
        return gate_.pass();
    };
    auto run = start(batched(handler), {.concurrency = 1});
    job taken_over = db_.run(queue_.attach(second_fence.value())).value();
    EXPECT_TRUE(db_.run(taken_over.release()));
    job rival_claim = claim({.worker = "rival"});
    EXPECT_FALSE(seen.stop_requested());
    db_.pass(2s, 1s);
    EXPECT_TRUE(seen.stop_requested());
    EXPECT_EQ(info_of(1).attempts, 1);
    gate_.open();
    stop(run);
    EXPECT_TRUE(db_.run(rival_claim.ack()));
}

} // namespace
