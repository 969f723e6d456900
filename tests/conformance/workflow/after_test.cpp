#include "conformance/workflow/workflow_fixture.hpp"
#include "support/recording_observer.hpp"
#include "support/refusal.hpp"

#include <memory>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// The queue "others" has two jobs.
class AfterOtherJobs : public conformance::workflow_fixture {
protected:
    static std::string death_by(std::int64_t cause, const std::string& end = "has died")
    {
        return "dead: dependency failed: job " + std::to_string(cause) + ' ' + end;
    }

    const job_ids both_{enqueue_other(), enqueue_other()};
};

TEST_F(AfterOtherJobs, AJobIsHeldUntilAllHaveFinished)
{
    const std::int64_t id = enqueue("1", {.after = both_});
    EXPECT_EQ(info_of(id).state, job_state::suspended);
    EXPECT_EQ(info_of(id).run_at, db_.now());
    EXPECT_THAT(reason_of(id, reason_kind::awaits_jobs), HasSubstr("the end of 2 jobs"));
    EXPECT_THAT(findings(), HasSubstr("1 job waits for other jobs"));
    EXPECT_THAT(workflow_of(both_[0]).dependents, ElementsAre(id));
    finish_other();
    job second = claim_other();
    EXPECT_EQ(db_.run(second.retry(0s)), retry_outcome::waiting);
    EXPECT_TRUE(is_empty());
    auto waiting = db_.launch(queue_.claim());
    finish_other();
    db_.settle();
    EXPECT_EQ(waiting.result().id(), id);
}

TEST_F(AfterOtherJobs, ManyLaterCancellationsDoNotChangeWhetherAJobHasFinished)
{
    EXPECT_TRUE(db_.run(others_.cancel(both_[0])));
    finish_other();
    db_.run(others_.enqueue_many(std::vector<new_job>(11'500, new_job{"1"})));
    db_.run(others_.cancel_many({.all = true}));
    const job_ids finished{both_[1]};
    const std::int64_t doomed = enqueue("1", {.after = both_});
    const std::int64_t id = enqueue("2", {.after = finished});
    EXPECT_EQ(db_.run(queue_.try_claim()).value().id(), id);
    EXPECT_EQ(state_of(doomed),
              death_by(both_[0], "has ended, and the database no longer knows how"));
}

TEST_F(AfterOtherJobs, JobRunsAtOnceIfItsDependenciesHaveFinished)
{
    finish_other();
    finish_other();
    enqueue("1", {.after = both_});
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(AfterOtherJobs, JobDiesAndNamesTheFailedDependency)
{
    const std::int64_t before = enqueue("1", {.after = both_});
    fail_other();
    const std::int64_t afterwards = enqueue("2", {.after = both_});
    const std::int64_t of_second = enqueue("3", {.after = {both_.back()}});
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(state_of(before), death_by(both_[0]));
    EXPECT_EQ(state_of(afterwards), death_by(both_[0]));
    EXPECT_TRUE(db_.run(others_.cancel(both_[1])));
    db_.run(queue_.sweep_expired());
    EXPECT_EQ(state_of(of_second), death_by(both_[1], "was cancelled"));
}

TEST_F(AfterOtherJobs, FailureKillsAWholeChainAndItsCompensationRuns)
{
    job_ids last{both_[0]};
    for (int link = 0; link != 30; ++link) {
        last = {enqueue("1", {.after = last})};
    }
    enqueue("2", {.after = last, .even_if_failed = true});
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        const std::vector<job_end> ends = co_await held.wait_all(last);
        EXPECT_THAT(ends.at(0).last_error.value_or(""), HasSubstr("dependency failed"));
    };
    fail_other();
    EXPECT_EQ(work(), one_finished);
    EXPECT_EQ(counts().dead, 30U);
}

TEST_F(AfterOtherJobs, DeathByAFailedDependencyReachesObserverAndResultWait)
{
    const auto events = std::make_shared<support::recording_observer>();
    database_options options = support::manual_database::quick();
    options.observer = events;
    support::manual_database observed = db_.beside(options);
    const std::int64_t id = enqueue("1", {.after = both_});
    EXPECT_TRUE(observed.run(observed.database().queue("others").cancel(both_[0])));
    EXPECT_FALSE(observed.run(observed.database().queue("q").try_claim()));
    EXPECT_THAT(events->take_deeds(), Contains(HasSubstr("dependency failed")));
    EXPECT_EQ(db_.run(db_.database().results().wait(id)).outcome, job_outcome::dead);

    const std::int64_t unclaimed = enqueue("2", {.after = {both_.back()}});
    auto wait = db_.launch(db_.database().results().wait(unclaimed));
    fail_other();
    db_.settle();
    EXPECT_EQ(wait.result().outcome, job_outcome::dead);
}

TEST_F(AfterOtherJobs, JobWithAFailedDependencyHoldsNoUniqueKeyAndIsNotReady)
{
    const std::int64_t doomed =
        enqueue("1", {.unique = {.key = "report"}, .after = {both_.front()}});
    const job running = claim_other();
    EXPECT_TRUE(db_.run(others_.cancel(both_[0])));
    EXPECT_EQ(reason_of(doomed, reason_kind::queued), "");
    EXPECT_NE(enqueue("2", {.unique = {.key = "report"}}), doomed);
    EXPECT_THAT(serve(), ElementsAre("2"));
}

TEST_F(AfterOtherJobs, MaintenanceEndsTheWaitForAnExpiredDependencyWithoutWorkers)
{
    const job_ids forgotten{enqueue_other({.expires_in = 1min})};
    enqueue("1", {.after = forgotten, .even_if_failed = true});
    db_.advance(2min);
    db_.run(db_.database().maintain_once());
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(AfterOtherJobs, EvenIfFailedStillWaitsForAllDependencies)
{
    enqueue("1", {.after = both_, .even_if_failed = true});
    fail_other();
    EXPECT_TRUE(is_empty());
    finish_other();
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(AfterOtherJobs, ARedrivenJobWaitsAgainOrDiesAgain)
{
    const std::int64_t id = enqueue("1", {.after = both_});
    fail_other();
    EXPECT_TRUE(is_empty());
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(state_of(id), death_by(both_[0]));
    finish_other();
    EXPECT_TRUE(db_.run(others_.dead_letters().redrive(both_[0])));
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(state_of(id), "suspended");
    finish_other();
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(AfterOtherJobs, AJobAlsoWaitsForItsDueTimeItsKeyAndAPause)
{
    enqueue("1", {.due = 1500ms, .after = both_});
    enqueue("2", {.concurrency = {.key = "tenant"}, .after = both_});
    enqueue("3", {.concurrency = {.key = "tenant"}});
    job holder = claim();
    EXPECT_EQ(holder.payload(), "3") << "a held job takes no slot";
    db_.run(queue_.pause());
    enqueue("4", {.after = both_});
    db_.run(queue_.resume());
    EXPECT_TRUE(is_empty());
    db_.run(queue_.pause());
    finish_other();
    finish_other();
    EXPECT_TRUE(is_empty());
    db_.run(queue_.resume());
    EXPECT_THAT(serve(), ElementsAre("4"));
    EXPECT_TRUE(db_.run(holder.ack()));
    EXPECT_THAT(serve(), ElementsAre("2"));
    db_.advance(1499ms);
    EXPECT_THAT(serve(), IsEmpty());
    db_.advance(1ms);
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(AfterOtherJobs, ChangingTheJobDoesNotEndItsWait)
{
    const unique_options debounce{
        .key = "report", .replaces_payload = true, .moves_due_time = true};
    const std::int64_t id = enqueue("1", {.due = 1s, .unique = debounce, .after = both_});
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2", .priority = 5, .due = 0s})));
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.due = 1s})), 1U);
    db_.advance(2s);
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(enqueue("3", {.due = 1min, .unique = debounce}), id);
    finish_other();
    finish_other();
    EXPECT_TRUE(is_empty());
    db_.advance(1min);
    EXPECT_THAT(serve(), ElementsAre("3"));
}

TEST_F(AfterOtherJobs, AJobExpiresAndCanBeCancelled)
{
    const std::int64_t expiring = enqueue("1", {.expires_in = 1min, .after = both_});
    EXPECT_TRUE(db_.run(queue_.cancel(enqueue("2", {.after = both_}))));
    db_.advance(2min);
    EXPECT_TRUE(is_empty());
    finish_other();
    finish_other();
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(state_of(expiring), "dead: expired");
}

TEST_F(AfterOtherJobs, JobWaitsForDependenciesFromItsOwnTransaction)
{
    const auto fan_in = [&](transaction& tx) {
        const job_ids part{queue_.enqueue(tx, "1").id};
        const std::vector<new_job> sum{{"2", {.priority = 9, .after = part}}, {"3"}};
        queue_.enqueue_many(tx, sum);
    };
    db_.run(db_.database().transaction(fan_in));
    EXPECT_THAT(serve(), ElementsAre("1", "2", "3"));
}

TEST_F(AfterOtherJobs, UnknownDependencyFailsOnlyItsOwnEnqueue)
{
    const job_ids ids{both_[0], both_[1] + 1000};
    const std::vector<new_job> jobs{{"1"}, {"2", {.after = ids}}};
    auto refused = db_.start(queue_.enqueue_many(jobs));
    auto neighbour = db_.start(queue_.enqueue("3"));
    db_.settle();
    expect_refused("after: there has never been a job " + std::to_string(ids[1]),
                   [&] { return refused.result(); });
    EXPECT_TRUE(neighbour.result().is_created());
    EXPECT_EQ(live_jobs(), 1U);
}

TEST_F(AfterOtherJobs, AJobThatIsRedrivenTogetherWithItsDependenciesWaitsForThem)
{
    const job_ids parents{enqueue("1"), enqueue("2")};
    const std::int64_t id = enqueue("3", {.after = parents});
    job first = claim();
    job second = claim();
    EXPECT_TRUE(db_.run(first.fail("no")));
    EXPECT_TRUE(is_empty());
    ASSERT_EQ(state_of(id), death_by(parents[0]));
    db_.advance(2s); // so this one is redriven last
    EXPECT_TRUE(db_.run(second.fail("no")));
    EXPECT_EQ(db_.run(queue_.dead_letters().redrive_many({.all = true})), 3U);
    EXPECT_THAT(serve(), ElementsAre("1", "2", "3"));
}

TEST_F(AfterOtherJobs, AJobThatIsRedrivenInBulkWithoutItsDependencyDiesAgain)
{
    const std::int64_t id = enqueue("1", {.after = both_});
    fail_other();
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(db_.run(queue_.dead_letters().redrive_many({.all = true})), 1U);
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(state_of(id), death_by(both_[0]));
}

} // namespace
