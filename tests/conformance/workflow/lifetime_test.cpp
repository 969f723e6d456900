// What a job needs lives as long as the job.

#include "conformance/workflow/workflow_fixture.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;

class WorkflowLifetime : public conformance::workflow_fixture {
protected:
    void save_result(std::int64_t id, std::string_view result)
    {
        db_.run(db_.database().results().save(id, result));
    }

    void let_results_expire()
    {
        db_.advance(30 * 24h);
        db_.run(db_.database().results().prune());
    }

    const std::int64_t parent_ = enqueue();
    job held_ = claim();
};

TEST_F(WorkflowLifetime, ResultsOfChildrenOutlastASlowSiblingAndTheDeathOfTheParent)
{
    const std::vector<new_job> children{{"1"}, {"2"}, {"3"}, {"4", {.due = 8 * 24h}}};
    const job_ids ids = db_.run(held_.enqueue_children("pages", others_, children));
    save_result(ids[0], "10");
    finish_other();
    finish_other();
    save_result(ids[1], "20"); // after its ack
    const auto tenfold = [](int number) -> asio::awaitable<int> { co_return 10 * number; };
    EXPECT_EQ(db_.run(skein::testing::drain(others_, tenfold)), one_finished);
    EXPECT_TRUE(db_.run(held_.fail("broken")));
    let_results_expire();
    EXPECT_EQ(db_.run(skein::testing::drain(others_, tenfold)), one_finished);
    let_results_expire();

    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(parent_)));
    held_ = claim();
    db_.run(held_.enqueue_children("pages", others_, children));
    std::string results;
    for (const job_end& end : db_.run(held_.wait_all(ids))) {
        results += end.result.value_or("none") + ' ';
    }
    EXPECT_EQ(results, "10 20 30 40 ");
}

TEST_F(WorkflowLifetime, ResultOfAJobThatEndedBeforeItBecameADependencyIsKept)
{
    const job_ids ids{enqueue_other(), enqueue_other()};
    save_result(ids[0], "10");
    finish_other();
    enqueue("2", {.after = ids});
    EXPECT_THROW(db_.run(held_.wait_all(ids)), suspension);
    held_ = job();
    EXPECT_TRUE(is_empty());
    let_results_expire();
    finish_other();
    for (int count = 0; count != 2; ++count) {
        held_ = claim();
        EXPECT_EQ(db_.run(held_.wait_all(ids)).at(0).result, "10");
        EXPECT_TRUE(db_.run(held_.ack()));
    }
}

TEST_F(WorkflowLifetime, SignalOutlastsAYearByDefault)
{
    EXPECT_TRUE(signal("go", "1"));
    db_.advance(399 * 24h);
    EXPECT_EQ(db_.run(held_.wait_for("go", 0s)), "1");
    db_.advance(2 * 24h);
    EXPECT_TRUE(signal("go", "2"));
}

TEST_F(WorkflowLifetime, ChildrenInheritThePriorityAndHeadersThatTheyDoNotSet)
{
    const headers inherited{{"tenant", "7"}, {"traceparent", "00-abc"}};
    const headers own{{"tenant", "8"}};
    enqueue("2", {.priority = 5, .headers = inherited});
    job urgent = claim();
    const std::vector<new_job> children{{"1"}, {"2", {.priority = 0, .headers = own}}};
    const job_ids ids = db_.run(urgent.enqueue_children("pages", others_, children));
    EXPECT_EQ(info_of(ids[0]).priority, 5);
    EXPECT_EQ(info_of(ids[0]).headers, inherited);
    EXPECT_EQ(info_of(ids[1]).priority, 0);
    EXPECT_EQ(info_of(ids[1]).headers, (headers{{"tenant", "8"}, {"traceparent", "00-abc"}}));
}

} // namespace
