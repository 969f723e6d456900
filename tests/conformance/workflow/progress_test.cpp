// Attempts count the job's own failures since its last progress.

#include "conformance/workflow/workflow_fixture.hpp"

#include <stdexcept>
#include <utility>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class WorkflowAttempts : public conformance::workflow_fixture {
protected:
    /// The first of its two steps waits for the gate.
    asio::awaitable<void> two_steps(job* held)
    {
        co_await held->step("first", [&] { return gate_.pass(); });
        co_await held->step("second", [&] { ++runs_; });
    }

    asio::awaitable<void> fan_out(job* held)
    {
        co_await held->enqueue_children("pages", others_, children_);
    }

    std::vector<new_job> children_{{"1"}, {"2"}};
    int runs_ = 0;
};

TEST_F(WorkflowAttempts, NewStepResetsTheAttemptsAndTheBackoff)
{
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        for (int month = 0; month != 12; ++month) {
            co_await held.step("bill", [&] {
                if (++runs_ % 2 == 1) {
                    throw std::runtime_error("the bank is closed");
                }
            });
        }
    };
    const std::int64_t id = enqueue();
    for (int month = 0; month != 12; ++month) {
        EXPECT_EQ(db_.run(skein::testing::drain(queue_, workflow_)).failures.at(0).attempt, 1);
        EXPECT_EQ(info_of(id).attempts, 1);
        EXPECT_EQ(info_of(id).max_attempts, 3);
        db_.advance(backoff().initial);
    }
    EXPECT_EQ(work(), one_finished);
}

TEST_F(WorkflowAttempts, RunOutIfNoStepIsNew)
{
    const job_ids ids{enqueue_other()};
    fail_other();
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        co_await held.step("first", [] {});
        co_await held.wait_all(ids);
        throw std::runtime_error("a child is dead");
    };
    enqueue();
    work();
    work_after(1s);
    EXPECT_EQ(work_after(1s).dead, 1U);
}

TEST_F(WorkflowAttempts, AreNotUsedByAFullQueue)
{
    db_.run(others_.replace_settings({.max_jobs = 2}));
    enqueue_other();
    workflow_ = [&](job& held) {
        return held.payload() == "1" ? fan_out(&held) : held.step("own", [&](transaction& tx) {
            others_.enqueue_many(tx, children_);
        });
    };
    enqueue("1", {.max_attempts = 1});
    enqueue("2", {.max_attempts = 1});
    for (int round = 0; round != 10; ++round) {
        EXPECT_EQ(work_after(30s).snoozed, 2U);
    }
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("jobs of 'q' keep being given back")));
    db_.run(others_.replace_settings({.max_jobs = 5}));
    EXPECT_EQ(work_after(30s).finished, 2U);
    EXPECT_EQ(db_.run(others_.counts()).pending, 5U);
}

TEST_F(WorkflowAttempts, ParentOfChildrenWithoutRoomIsExplainedByTheFullQueue)
{
    db_.run(others_.replace_settings({.max_jobs = 2}));
    enqueue_other();
    workflow_ = [&](job& held) { return fan_out(&held); };
    const std::int64_t id = enqueue();
    EXPECT_EQ(work().snoozed, 1U);
    const job_reason reason = db_.run(db_.database().explain_job(id)).reasons.at(0);
    EXPECT_THAT(reason.what, HasSubstr("a worker has given it back"));
    EXPECT_THAT(reason.advice, HasSubstr("room in a full queue"));
}

TEST_F(WorkflowAttempts, ChildrenThatCanNeverFitMakeADeadLetter)
{
    others_ = queue_;
    db_.run(queue_.replace_settings({.max_jobs = 2}));
    workflow_ = [&](job& held) { return fan_out(&held); };
    const std::int64_t id = enqueue();
    EXPECT_EQ(work().dead, 1U);
    EXPECT_THAT(state_of(id), HasSubstr("can never fit into the queue 'q'"));
}

TEST_F(WorkflowAttempts, StoppingWorkerGivesTheJobBackBeforeItsNextStep)
{
    workflow_ = [&](job& held) { return two_steps(&held); };
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    auto run = start(workflow_);
    run.cancel();
    db_.settle();
    gate_.open();
    db_.settle();
    EXPECT_TRUE(run.is_done());
    EXPECT_THAT(steps_of(id), ElementsAre("function first"));
    EXPECT_EQ(runs_, 0);
    EXPECT_EQ(work(), one_finished);
}

TEST_F(WorkflowAttempts, StoppedClaimLoopCanReleaseAJobInTheMiddleOfAStep)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    job held = claim();
    std::stop_source stopper;
    auto working = db_.launch(until(stopper.get_token(), two_steps(&held)));
    stopper.request_stop();
    db_.settle();
    EXPECT_FALSE(working.result());
    EXPECT_TRUE(db_.run(held.release()));
    EXPECT_EQ(state_of(id), "pending");
    EXPECT_THAT(steps_of(id), IsEmpty());
}

} // namespace
