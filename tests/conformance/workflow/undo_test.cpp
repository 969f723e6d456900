// A mistake can be undone: a wrong signal or step, a wait that is too long, or a tree of jobs.

#include "conformance/workflow/workflow_fixture.hpp"
#include "support/refusal.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class WrongSignal : public conformance::workflow_fixture {
protected:
    WrongSignal()
    {
        workflow_ = [this](job& held) -> asio::awaitable<void> {
            amount_ = co_await held.wait_for<int>("amount", 24h);
            co_await held.sleep("rest", 1h);
        };
    }

    void replace(std::string_view value)
    {
        db_.run(db_.database().replace_signal("amount", value));
    }
    void redrive() { EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id_))); }

    const std::int64_t id_ = enqueue("1", {.max_attempts = 1});
    std::optional<int> amount_;
};

TEST_F(WrongSignal, CanBeReplacedEvenAfterTheLimitOfTheWait)
{
    EXPECT_EQ(work(), one_suspended);
    EXPECT_TRUE(signal("amount"));
    EXPECT_EQ(work().dead, 1U);
    EXPECT_FALSE(workflow_of(id_).steps.at(0).value);
    EXPECT_FALSE(signal("amount", "5"));
    db_.advance(48h);
    replace("5");
    redrive();
    EXPECT_EQ(work(), one_suspended);
    replace("6");
    EXPECT_EQ(work_after(1h), one_finished);
    EXPECT_EQ(amount_, 5) << "a job keeps what it has received";
}

TEST_F(WrongSignal, IsNotStoredIfItArrivesWhileTheJobRuns)
{
    job held = claim();
    EXPECT_TRUE(signal("amount"));
    EXPECT_THROW(db_.run(held.wait_for<int>("amount", 24h)), error);
    EXPECT_TRUE(db_.run(held.fail("wrong")));
    EXPECT_TRUE(is_empty());
    replace("5");
    redrive();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(amount_, 5);
}

TEST_F(WrongSignal, LetsTheJobWaitAgainOnceItHasExpired)
{
    EXPECT_TRUE(signal("amount", "null", 1h));
    EXPECT_EQ(work().dead, 1U);
    db_.advance(2h);
    redrive();
    EXPECT_EQ(work(), one_suspended);
    replace("5"); // sends it
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(amount_, 5);
}

/// The job waits an hour for two other jobs, and then sleeps.
class LimitedWait : public conformance::workflow_fixture {
protected:
    LimitedWait()
    {
        workflow_ = [this](job& held) -> asio::awaitable<void> {
            const auto ends = co_await held.wait_all(ids_, 1h);
            outcomes_.clear();
            for (const std::optional<job_end>& end : ends) {
                outcomes_ += end ? to_string(end->outcome) + ' ' : "live ";
            }
            co_await held.sleep("rest", 24h);
        };
    }

    bool end_wait() { return db_.run(db_.database().end_wait(id_)); }

    const job_ids ids_{enqueue_other(), enqueue_other()};
    const std::int64_t id_ = enqueue("1", {.concurrency = {.key = "k"}});
    std::string outcomes_;
};

TEST_F(LimitedWait, EndsWithTheLastJob)
{
    EXPECT_EQ(work(), one_suspended);
    finish_other();
    EXPECT_EQ(work(), nothing);
    EXPECT_TRUE(workflow_of(id_).steps.at(0).is_awaited);
    EXPECT_EQ(db_.run(db_.database().inspect()).waits.at(0).awaited_job, ids_[1]);
    fail_other();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(outcomes_, "finished dead ");
}

TEST_F(LimitedWait, EndsAtItsLimitAndKeepsThatAnswer)
{
    EXPECT_EQ(work(), one_suspended);
    finish_other();
    EXPECT_EQ(work_after(59min), nothing);
    EXPECT_EQ(work_after(1min), one_suspended);
    finish_other();
    EXPECT_EQ(work(), nothing) << "the late job does not disturb the sleep";
    EXPECT_EQ(work_after(24h), one_finished);
    EXPECT_EQ(outcomes_, "finished live ");
}

TEST_F(LimitedWait, KeepsItsLimitThroughARedrive)
{
    EXPECT_EQ(work(), one_suspended);
    wake_early(id_);
    job held = claim();
    EXPECT_TRUE(db_.run(held.fail("broken")));
    EXPECT_FALSE(end_wait());
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id_)));
    EXPECT_EQ(work_after(1h), one_suspended);
    EXPECT_EQ(outcomes_, "live live ");
}

TEST_F(LimitedWait, OperatorEndsEachKindOfWaitEvenInAPausedQueue)
{
    workflow_ = [this, first_waits = workflow_](job& held) -> asio::awaitable<void> {
        co_await first_waits(held);
        const auto value = co_await held.wait_for("go", forever);
        const auto ends = co_await held.wait_all(std::span(ids_).first(1));
        outcomes_ += value.value_or("none ") + to_string(ends.at(0).outcome);
    };
    EXPECT_FALSE(end_wait());
    for (int count = 0; count != 4; ++count) {
        EXPECT_EQ(work(), one_suspended);
        db_.run(queue_.pause());
        EXPECT_TRUE(end_wait());
        EXPECT_EQ(work(), nothing);
        db_.run(queue_.resume());
    }
    EXPECT_EQ(work(), one_finished);
    EXPECT_EQ(outcomes_, "live live none unknown");
    EXPECT_FALSE(end_wait());
}

/// The job charges, has a child, sends two mails, and then waits for the child and sleeps.
class StartOverFromAStep : public conformance::workflow_fixture {
protected:
    StartOverFromAStep()
    {
        workflow_ = [this](job& held) -> asio::awaitable<void> {
            co_await held.step("charge", [&] { effects_ += "charge "; });
            const std::vector<new_job> parts(1, new_job("1"));
            const job_ids ids = co_await held.enqueue_children("pack", others_, parts);
            co_await held.step("mail", [&] { effects_ += "first "; });
            co_await held.step("mail", [&] { effects_ += "second "; });
            const std::vector<job_end> ends = co_await held.wait_all(ids);
            co_await held.step("ship", [&] { effects_ += ends.at(0).result.value_or("nothing"); });
            co_await held.sleep("survey", 1h);
        };
        EXPECT_EQ(work(), one_suspended);
        effects_.clear();
    }

    bool start_over_from(const std::string& step)
    {
        return db_.run(queue_.change(id_, {.starts_over_from = step}));
    }

    const std::int64_t id_ = enqueue("1", {.concurrency = {.key = "k"}});
    std::string effects_;
};

TEST_F(StartOverFromAStep, RepeatsTheLatestStepOfThatNameAndThoseAfterIt)
{
    EXPECT_TRUE(start_over_from("mail"));
    EXPECT_THAT(steps_of(id_), ElementsAre("function charge", "children pack", "function mail"));
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(effects_, "second ");
    finish_other();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(db_.run(others_.counts()).pending, 0U);
}

TEST_F(StartOverFromAStep, KeepsTheResultsOfEarlierChildren)
{
    job child = claim_other();
    db_.run(db_.database().results().save(child.id(), "5", 1min));
    EXPECT_TRUE(db_.run(child.ack()));
    db_.advance(1h);
    db_.run(db_.database().results().prune());
    EXPECT_TRUE(start_over_from("mail"));
    EXPECT_TRUE(workflow_of(id_).dependencies.at(0).is_child);
    EXPECT_EQ(work(), one_suspended);
    EXPECT_TRUE(start_over_from("ship"));
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(effects_, "second 55");
}

TEST_F(StartOverFromAStep, DoesNotWaitForTheChildrenOfADiscardedStep)
{
    EXPECT_TRUE(start_over_from("pack"));
    EXPECT_EQ(work(), one_suspended);
    job old_child = claim_other();
    finish_other();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(effects_, "first second nothing");
}

TEST_F(StartOverFromAStep, ReleasesARedrivenJobThatIsHeldForItsChildren)
{
    const std::int64_t id = enqueue("2", {.max_attempts = 1});
    job held = claim({.visibility = 1s});
    EXPECT_THROW(db_.run(workflow_(held)), suspension);
    EXPECT_EQ(work_after(2min), nothing); // its lease lapses before it is suspended
    const job_change change{.starts_over_from = "mail"};
    EXPECT_FALSE(db_.run(queue_.change(id, change))) << "a dead letter is not changed";
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_TRUE(db_.run(queue_.change(id, change)));
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(effects_, "charge first second second ");
}

TEST_F(StartOverFromAStep, LeavesAJobBegunUnlessItIsTheFirstStep)
{
    db_.run(queue_.replace_settings({.max_jobs = 1, .when_full = overflow_policy::drop_oldest}));
    EXPECT_TRUE(start_over_from("pack"));
    EXPECT_EQ(state_of(enqueue()), "gone") << "only the new job can be dropped";
    EXPECT_TRUE(start_over_from("charge"));
    EXPECT_THAT(workflow_of(id_).dependencies, IsEmpty());
    enqueue();
    EXPECT_EQ(state_of(id_), "gone");
}

TEST_F(StartOverFromAStep, ChangesOnlyTheJobsThatHaveStoredIt)
{
    const std::int64_t other = enqueue("2", {.due = 1h});
    EXPECT_FALSE(db_.run(queue_.change(id_, {.priority = 5, .starts_over_from = "ship"})));
    EXPECT_EQ(info_of(id_).priority, 0);
    support::expect_refused("starts_over_from: empty", [&] { return start_over_from(""); });
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.due = 0s, .starts_over_from = "mail"})),
              1U);
    EXPECT_EQ(state_of(other), "scheduled");
}

class KeptSignal : public conformance::workflow_fixture {};

TEST_F(KeptSignal, IsFoundUntilItExpires)
{
    EXPECT_FALSE(db_.run(db_.database().find_signal("50%25")));
    signal("50%25", R"("é%41")", 1h);
    EXPECT_EQ(db_.run(db_.database().find_signal("50%25")), R"("é%41")");
    db_.advance(2h);
    EXPECT_FALSE(db_.run(db_.database().find_signal("50%25")));
}

class Descendants : public conformance::workflow_fixture {
protected:
    job_ids add_children(job& parent, std::size_t count, const enqueue_options& options = {})
    {
        const std::vector<new_job> children(count, new_job{"1", options});
        return db_.run(parent.enqueue_children("parts", others_, children));
    }

    std::size_t cancel_tree(std::int64_t id)
    {
        return db_.run(db_.database().cancel_with_descendants(id));
    }

    const std::int64_t root_id_ = enqueue();
    job root_ = claim();
};

TEST_F(Descendants, AreCountedWithStepsAndDependentsBeforeARemoval)
{
    const job_ids children = add_children(root_, 502); // more than one slice
    job dead_child = claim_other();
    const job_ids grandchildren = add_children(dead_child, 1);
    EXPECT_TRUE(db_.run(dead_child.fail("broken")));
    const job_ids causes{children.back(), grandchildren.front()};
    const job_ids dependents{enqueue_other({.after = causes})};
    enqueue_other({.after = dependents});
    enqueue_other({.after = causes, .even_if_failed = true});

    const job_ids roots{root_id_, root_id_};
    const removal_effects tree =
        db_.run(db_.database().preview_removal(roots, removal_scope::with_descendants));
    EXPECT_EQ(tree.descendants.size(), 502U);
    EXPECT_EQ(tree.steps, 1U) << "the dead letter keeps its step";
    EXPECT_EQ(tree.dependents, 2U);

    const job_ids ids{root_id_, children.front(), dependents.front(), 99'999};
    const removal_effects plain = db_.run(db_.database().preview_removal(ids));
    EXPECT_TRUE(plain.descendants.empty());
    EXPECT_EQ(plain.steps, 2U);
    EXPECT_EQ(plain.dependents, 1U);
    EXPECT_EQ(cancel_tree(root_id_), 1 + tree.descendants.size());
}

TEST_F(Descendants, AreFoundAfterTheirAncestorsHaveEnded)
{
    const job_ids children = add_children(root_, 3);
    job child = claim_other();
    const job_ids grandchildren = add_children(child, 2);
    EXPECT_TRUE(db_.run(child.ack()));
    fail_other();
    EXPECT_TRUE(db_.run(queue_.cancel(root_id_)));
    EXPECT_EQ(workflow_of(grandchildren[0]).parent, children[0]);
    EXPECT_EQ(cancel_tree(root_id_), 3U);
    EXPECT_FALSE(workflow_of(grandchildren[0]).parent);
    EXPECT_TRUE(db_.run(others_.dead_letters().redrive(children[1])));
    EXPECT_EQ(cancel_tree(root_id_), 1U);
    EXPECT_EQ(cancel_tree(root_id_), 0U);
}

TEST_F(Descendants, IncludeNeitherSiblingsNorTheHolderOfAUniqueKey)
{
    add_children(root_, 2);
    const std::int64_t holder = enqueue_other({.unique = {.key = "k"}});
    job child = claim_other();
    add_children(child, 2);
    EXPECT_EQ(add_children(child, 1, {.unique = {.key = "k"}}).at(0), holder);
    EXPECT_EQ(cancel_tree(child.id()), 3U);
    EXPECT_EQ(cancel_tree(root_id_), 2U);
    EXPECT_EQ(state_of(holder), "pending");
}

} // namespace
