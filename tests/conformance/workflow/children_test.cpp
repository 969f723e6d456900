#include "conformance/workflow/workflow_fixture.hpp"

#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

/// Each job enqueues `children_` in the queue "others", waits for them, and notes their ends.
class Children : public conformance::workflow_fixture {
protected:
    Children()
    {
        workflow_ = [this](job& held) -> asio::awaitable<void> {
            ids_ = co_await held.enqueue_children("pages", others_, children_);
            const std::vector<job_end> ends = co_await held.wait_all(ids_);
            ends_ = describe(ends);
            if (then_) {
                co_await then_(held);
            }
        };
    }

    static std::vector<std::string> describe(const std::vector<job_end>& ends)
    {
        std::vector<std::string> lines;
        for (const job_end& end : ends) {
            lines.push_back(to_string(end.outcome) + (end.result ? ' ' + *end.result : "") +
                            (end.last_error ? ' ' + *end.last_error : ""));
        }
        return lines;
    }

    std::vector<new_job> children_{{"1"}, {"2"}};
    handler_type then_;
    job_ids ids_;
    std::vector<std::string> ends_;
};

TEST_F(Children, AreEnqueuedOnceAndWakeTheirParentOnceWithTheirResults)
{
    const std::int64_t parent = enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(info_of(parent).wait.value().kind, step_kind::jobs);
    EXPECT_EQ(counts().suspended, 1U);
    finish_other();
    EXPECT_EQ(work_after(1h), nothing);
    const auto tenfold = [](int number) -> asio::awaitable<int> { co_return 10 * number; };
    EXPECT_EQ(db_.run(skein::testing::drain(others_, tenfold)), one_finished);
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(ends_, ElementsAre("finished", "finished 20"));
    EXPECT_EQ(entries_, 2);
    EXPECT_EQ(db_.run(others_.counts()).pending, 0U);
}

TEST_F(Children, EmptyListDoesNotSuspendTheParent)
{
    children_.clear();
    enqueue();
    EXPECT_EQ(work(), one_finished);
}

TEST_F(Children, HaveEndedWhenTheyDieExpireOrAreCancelledEvenAfterAPurge)
{
    children_ = {{"1"}, {"2"}, {"3"}, {"4", {.expires_in = 1min}}};
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    fail_other("torn");
    EXPECT_EQ(db_.run(others_.dead_letters().purge_many({.all = true})), 1U);
    const job running = claim_other();
    EXPECT_TRUE(db_.run(others_.cancel(ids_[1])));
    EXPECT_TRUE(db_.run(others_.cancel(ids_[2])));
    EXPECT_EQ(work_after(2min), nothing);
    EXPECT_EQ(db_.run(others_.sweep_expired()), 1U);
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(ends_, ElementsAre("dead torn", "cancelled", "cancelled", "dead expired"));
}

TEST_F(Children, MayEndBeforeTheWaitOrWhileTheHandlerUnwinds)
{
    enqueue();
    job held = claim();
    const job_ids ids = db_.run(held.enqueue_children("pages", others_, children_));
    finish_other();
    const job_ids first{ids[0], ids[0]};
    EXPECT_THAT(describe(db_.run(held.wait_all(first))), ElementsAre("finished", "finished"));
    EXPECT_THROW(db_.run(held.wait_all(ids)), suspension);
    fail_other();
    EXPECT_TRUE(is_empty());
    held = job();
    held = claim();
    db_.run(held.enqueue_children("pages", others_, children_));
    db_.run(held.wait_all(first));
    EXPECT_THAT(describe(db_.run(held.wait_all(ids))), ElementsAre("finished", "dead broken"));
}

TEST_F(Children, DoNotHoldTheirParentUnlessAwaited)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        ids_ = co_await held.enqueue_children("pages", others_, children_);
        co_await held.wait_all(std::span(ids_).first(1));
    };
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    finish_other();
    EXPECT_EQ(work(), one_finished);
    EXPECT_EQ(state_of(ids_[1]), "pending");
}

TEST_F(Children, EndingInAnotherProcessWakesAWaitingClaim)
{
    children_.pop_back();
    const std::int64_t parent = enqueue();
    EXPECT_EQ(work(), one_suspended);
    auto waiting = db_.launch(queue_.claim());
    support::manual_database other = db_.beside();
    job child = other.run(other.database().queue("others").claim());
    EXPECT_TRUE(other.run(child.ack()));
    db_.await_foreign_commit(waiting);
    EXPECT_EQ(waiting.result().id(), parent);
}

TEST_F(Children, CanShareTheOnlySlotAndTheKeyOfTheirParent)
{
    const enqueue_options of_tenant{.concurrency = {.key = "tenant", .limit = 1}};
    children_ = {{"1", of_tenant}, {"2", of_tenant}};
    others_ = queue_;
    const handler_type handler = [this](job& held) -> asio::awaitable<void> {
        if (held.payload() == "0") {
            co_await workflow_(held);
        }
    };
    enqueue("0", of_tenant);
    auto run = start(handler, {.concurrency = 1});
    EXPECT_THAT(ends_, ElementsAre("finished", "finished"));
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(Children, ReturnTheirParentToItsPlaceAheadOfABacklog)
{
    const std::int64_t parent = enqueue();
    EXPECT_EQ(work(), one_suspended);
    db_.advance(1s);
    enqueue();
    db_.advance(1s);
    finish_other();
    finish_other();
    EXPECT_EQ(claim().id(), parent);
}

TEST_F(Children, CannotHaveTheUniqueKeyThatTheirParentHolds)
{
    const enqueue_options unique{.unique = {.key = "order", .holds_while_running = true}};
    children_ = {{"1"}, {"2", unique}};
    others_ = queue_;
    const std::int64_t parent = enqueue("0", unique);
    EXPECT_EQ(work().dead, 1U);
    EXPECT_THAT(state_of(parent), HasSubstr("has the unique key that its parent holds"));
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(Children, AreSharedThroughAUniqueKey)
{
    children_ = {{"1", {.unique = {.key = "logo"}}}};
    const job_ids parents{enqueue(), enqueue()};
    EXPECT_EQ(work().suspended, 2U);
    EXPECT_EQ(workflow_of(ids_[0]).parent, parents[0]);
    EXPECT_THAT(workflow_of(ids_[0]).dependents, ElementsAre(parents[1]));
    finish_other();
    EXPECT_EQ(work().finished, 2U);
}

TEST_F(Children, AreAwaitedAgainIfRedrivenDuringTheWait)
{
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    fail_other();
    job second = claim_other();
    EXPECT_TRUE(db_.run(others_.dead_letters().redrive(ids_[0])));
    EXPECT_TRUE(db_.run(second.ack()));
    EXPECT_EQ(work(), nothing);
    finish_other();
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(ends_, ElementsAre("finished", "finished"));
}

TEST_F(Children, CanBeRedrivenTogetherWithTheParentThatTheyHaveFailed)
{
    then_ = [this](job&) -> asio::awaitable<void> {
        if (ends_[0] != "finished") {
            throw permanent_failure("a page is missing");
        }
        co_return;
    };
    const std::int64_t parent = enqueue();
    EXPECT_EQ(work(), one_suspended);
    fail_other();
    finish_other();
    EXPECT_EQ(work().dead, 1U);
    EXPECT_THAT(db_.run(db_.database().explain_job(parent)).reasons.at(0).advice,
                HasSubstr("depends on job " + std::to_string(ids_[0])));
    EXPECT_TRUE(db_.run(others_.dead_letters().redrive(ids_[0])));
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(parent)));
    EXPECT_EQ(work().dead, 0U);
    finish_other();
    EXPECT_EQ(work(), one_finished);
}

TEST_F(Children, StayFailedForAParentThatHasStoredALaterStep)
{
    then_ = [](job& held) { return held.sleep("after the refund", 1h); };
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    fail_other();
    finish_other();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_TRUE(db_.run(others_.dead_letters().redrive(ids_[0])));
    finish_other();
    EXPECT_EQ(work_after(1h), one_finished);
    EXPECT_THAT(ends_, ElementsAre("dead broken", "finished"));
}

TEST_F(Children, KeepTheirResultsForAParentThatOutlivesThem)
{
    then_ = [](job& held) { return held.sleep("a month", 24h * 30); };
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    db_.run(db_.database().results().save(ids_[0], "5", 1h));
    finish_other();
    finish_other();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(work_after(24h * 30), one_finished);
    EXPECT_THAT(ends_, ElementsAre("finished 5", "finished"));
}

TEST_F(Children, GoOnWithoutAParentThatIsCancelled)
{
    const std::int64_t parent = enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_TRUE(db_.run(queue_.cancel(parent)));
    EXPECT_EQ(workflow_of(ids_[0]).parent, parent);
    EXPECT_THAT(workflow_of(parent).dependencies, IsEmpty());
    finish_other();
    finish_other();
    EXPECT_EQ(work(), nothing);
}

TEST_F(Children, MayEndWhileTheirParentIsDeadOrPaused)
{
    const std::int64_t parent = enqueue("1", {.max_attempts = 1});
    job held = claim({.visibility = 1s});
    ids_ = db_.run(held.enqueue_children("pages", others_, children_));
    EXPECT_THROW(db_.run(held.wait_all(ids_)), suspension);
    EXPECT_EQ(work_after(2min), nothing);
    EXPECT_THAT(state_of(parent), HasSubstr("dead: max attempts exceeded"));
    finish_other();
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(parent)));
    EXPECT_EQ(work().finished, 0U);
    db_.run(queue_.pause());
    finish_other();
    EXPECT_EQ(work(), nothing);
    db_.run(queue_.resume());
    EXPECT_EQ(work(), one_finished);
}

TEST_F(Children, AreEnqueuedAgainOnlyIfTheParentStartsOver)
{
    const std::int64_t parent = enqueue("1");
    EXPECT_EQ(work(), one_suspended);
    EXPECT_TRUE(db_.run(queue_.change(parent, {.payload = "2", .priority = 1})));
    EXPECT_EQ(work(), nothing);
    EXPECT_TRUE(db_.run(queue_.change(parent, {.starts_over = true})));
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(db_.run(others_.counts()).pending, 4U);
    EXPECT_EQ(workflow_of(parent).dependency_count, 2U);
}

TEST_F(Children, AreNamedByExplanationsFindingsAndTheWorkflow)
{
    children_.assign(102, new_job("1"));
    const std::int64_t parent = enqueue();
    EXPECT_EQ(work(), one_suspended);
    fail_other();
    const std::string next = std::to_string(ids_[1]);
    EXPECT_THAT(reason_of(parent, reason_kind::awaits_jobs),
                HasSubstr("it waits for the end of 101 jobs: " + next + ", "));
    EXPECT_THAT(findings(), HasSubstr("1 job waits for other jobs: job " + std::to_string(parent) +
                                      " has waited for job " + next));
    const workflow_info workflow = workflow_of(parent);
    EXPECT_EQ(workflow.dependency_count, 102U);
    EXPECT_EQ(workflow.awaited_count, 101U);
    ASSERT_EQ(workflow.dependencies.size(), workflow_info::max_listed_jobs);
    EXPECT_EQ(workflow.dependencies[0].id, ids_[1]);
    EXPECT_TRUE(workflow.dependencies[0].is_child);
    ASSERT_EQ(workflow.steps.size(), 2U);
    EXPECT_FALSE(workflow.steps[0].is_awaited);
    EXPECT_TRUE(workflow.steps[1].is_awaited);
    EXPECT_EQ(workflow_of(ids_[0]).parent, parent);
    EXPECT_EQ(db_.run(others_.cancel_many({.all = true})), 101U);
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(findings(), Not(HasSubstr("waits")));
}

TEST_F(Children, JobCanAlsoWaitForJobsThatAreNotItsChildren)
{
    const job_ids strangers{enqueue_other(), enqueue_other(), enqueue_other()};
    finish_other();
    fail_other();
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        const job_ids reversed(strangers.rbegin(), strangers.rend());
        const std::vector<job_end> ends = co_await held.wait_all(reversed);
        ends_ = describe(ends);
    };
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_TRUE(db_.run(others_.cancel(strangers[2])));
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(ends_, ElementsAre("cancelled", "dead broken", "finished"));
}

TEST_F(Children, UnknownJobsAndTheJobItselfCannotBeAwaited)
{
    workflow_ = [](job& held) -> asio::awaitable<void> {
        const job_ids ids(1, held.payload() == "1" ? held.id() : held.id() + 1000);
        co_await held.wait_all(ids);
    };
    const std::int64_t circular = enqueue("1");
    const std::int64_t mistaken = enqueue("2");
    EXPECT_EQ(work().dead, 2U);
    EXPECT_THAT(state_of(circular), HasSubstr("is the waiting job itself"));
    EXPECT_THAT(state_of(mistaken), HasSubstr("there has never been a job"));
}

} // namespace
