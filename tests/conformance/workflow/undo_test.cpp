// A mistake can be undone: a wrong signal, a wait that is too long, or a whole tree of jobs.

#include "conformance/workflow/workflow_fixture.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;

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
