// Workflows, settings and capacities continue from what a release has stored; see README.md.

#include "conformance/upgrade/stored_fixture.hpp"
#include "support/test_name.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>

namespace skein::conformance {

namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class StoredWorkflowsAndSettings : public StoredDatabase {};

TEST_P(StoredWorkflowsAndSettings, SuspendedJobsContinueAfterTheirStoredSteps)
{
    const auto suspended = db_.run(database_.queue("orders").list());
    ASSERT_EQ(suspended.size(), 3U);
    EXPECT_EQ(db_.run(database_.inspect()).queues.at("orders").suspended, 3U);
    EXPECT_EQ(db_.run(database_.queue("orders").list({.state = live_state::suspended})).size(), 3U);
    EXPECT_EQ(drain_stored_orders(db_, "orders"), 0U);
    EXPECT_FALSE(db_.run(database_.signal("early", "2")));
    EXPECT_TRUE(db_.run(database_.signal("approval", "2")));
    EXPECT_EQ(drain_stored_orders(db_, "orders"), 1U);
    EXPECT_THAT(serve("parts"), ElementsAre("1"));
    EXPECT_EQ(drain_stored_orders(db_, "orders"), 1U);
    EXPECT_THAT(serve("following"), IsEmpty());
    db_.advance(1h);
    EXPECT_EQ(drain_stored_orders(db_, "orders"), 1U);
    EXPECT_THAT(serve("following"), ElementsAre("1"));
    for (const job_info& ended : suspended) {
        EXPECT_EQ(db_.run(database_.results().get(ended.id)), "20");
    }
}

TEST_P(StoredWorkflowsAndSettings, JobsMustKeepTheOrderOfTheirStepsOnlyIfItIsStored)
{
    const queue parts = database_.queue("parts");
    const auto reordered = [parts](job& held) -> asio::awaitable<int> {
        co_await held.step("added in front", [] {});
        co_return co_await continue_stored_order(held, parts);
    };
    db_.advance(1h);
    if (is_since("1.0.0-rc.3")) {
        EXPECT_EQ(db_.run(testing::drain(database_.queue("orders"), reordered)).snoozed, 1U);
        EXPECT_THAT(db_.warnings(), ElementsAre(::testing::HasSubstr("'added in front' where")));
        return;
    }
    EXPECT_EQ(db_.run(testing::drain(database_.queue("orders"), reordered)).finished, 1U);
    EXPECT_TRUE(db_.run(database_.signal("approval", "2")));
    EXPECT_EQ(db_.run(testing::drain(database_.queue("orders"), reordered)).finished, 1U);
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_P(StoredWorkflowsAndSettings, SuspendedJobsHaveBegunAndKnowTheirChildren)
{
    const queue orders = database_.queue("orders");
    db_.run(orders.enqueue("1"));
    db_.advance(1h);
    EXPECT_THAT(serve("orders"), ElementsAre("1", R"("sleep")"));

    const std::int64_t child = db_.run(database_.queue("parts").list()).at(0).id;
    const std::int64_t parent = db_.run(database_.find_workflow(child)).parent.value();
    EXPECT_TRUE(db_.run(orders.cancel(parent)));
    EXPECT_EQ(db_.run(database_.cancel_with_descendants(parent)), 1U);
}

TEST_P(StoredWorkflowsAndSettings, RatesAndCapacitiesStillApply)
{
    EXPECT_EQ(db_.run(database_.queue("configured").settings()).key_concurrency, 2);
    EXPECT_EQ(db_.run(database_.queue("configured").settings("k")).concurrency, 1);
    EXPECT_EQ(db_.run(database_.queue("configured").resume()), had_key_rate());
    EXPECT_THAT(serve("configured"), ElementsAre("2")) << "one permit was left";

    const queue bounded = database_.queue("bounded");
    db_.run(bounded.enqueue("6"));
    EXPECT_EQ(db_.run(bounded.usage()),
              (queue_usage{.jobs = 2, .bytes = 2, .dropped_jobs = 2, .dropped_dead_letters = 1}));
    EXPECT_THAT(serve("bounded"), ElementsAre("5", "6"));
    EXPECT_EQ(db_.run(database_.results().wait(id_of("dropped"))).outcome, job_outcome::dropped);
}

TEST_P(StoredWorkflowsAndSettings, JobsKeepTheirLapsesExactTimesAndOrigins)
{
    EXPECT_EQ(db_.run(database_.queue("lapsed").list()).at(0).lapses, 1);
    db_.advance(1s);
    EXPECT_THAT(serve("exact"), IsEmpty());
    db_.advance(500ms);
    EXPECT_THAT(serve("exact"), ElementsAre("1"));
    EXPECT_EQ(db_.run(database_.queue("skipped").dead_letters().redrive_many({.all = true})), 1U);
    EXPECT_THAT(deliver(database_.transport({.prefix = "second"})),
                UnorderedElementsAre("s1", "m1"));
}

INSTANTIATE_TEST_SUITE_P(Release, StoredWorkflowsAndSettings,
                         ::testing::ValuesIn(releases_since("0.4.0")), support::named_by_text);

class StoredProgress : public StoredDatabase {};

TEST_P(StoredProgress, StoredFailureBecomesAStepFailure)
{
    db_.advance(1h);
    job declined = claim("declined");
    try {
        db_.run(declined.step("charge", [] { ADD_FAILURE() << "the step has run again"; }));
        ADD_FAILURE() << "the step has returned";
    } catch (const step_failure& failure) {
        EXPECT_EQ(failure.step(), "charge");
        EXPECT_EQ(failure.message(), "card declined");
    }
    db_.run(declined.sleep("rest", 1h));
    EXPECT_TRUE(db_.run(declined.ack()));
}

TEST_P(StoredProgress, HandlerThatStillCatchesTheOldTypeMakesADeadLetterAndRepeatsNothing)
{
    const auto outdated = [](job& held) -> asio::awaitable<void> {
        try {
            co_await held.step("charge", [] { ADD_FAILURE() << "the step has run again"; });
        } catch (const std::out_of_range&) {
            ADD_FAILURE() << "the handler has seen the original type";
        }
    };
    const queue declined = database_.queue("declined");
    db_.advance(1h);
    EXPECT_EQ(db_.run(testing::drain(declined, outdated)).dead, 1U);
    EXPECT_EQ(db_.run(declined.dead_letters().redrive_many({.all = true})), 1U);
    EXPECT_THAT(db_.run(testing::drain(declined, outdated)).failures.at(0).error,
                ::testing::HasSubstr("the step 'charge' has failed: card declined"));
}

TEST_P(StoredProgress, WaitsGetTheResultOfAChildAndAReplacedSignal)
{
    const std::int64_t live_child = db_.run(database_.queue("children").list()).at(0).id;
    db_.advance(2h);
    db_.run(database_.results().prune());
    job parent = claim("parents");
    const std::vector<new_job> two(2, new_job("1"));
    const auto children =
        db_.run(parent.enqueue_children("pack", database_.queue("children"), two));
    EXPECT_THAT(children, ElementsAre(live_child - 1, live_child));
    const auto ends = db_.run(parent.wait_all(children, 1h));
    EXPECT_EQ(ends.at(0).value().result, "5");
    EXPECT_FALSE(ends.at(1).has_value());

    db_.run(database_.replace_signal("amount", "5"));
    EXPECT_EQ(db_.run(database_.queue("wrong signal").dead_letters().redrive_many({.all = true})),
              1U);
    job redriven = claim("wrong signal");
    EXPECT_EQ(db_.run(redriven.wait_for<int>("amount", 1h)), 5);
}

TEST_P(StoredProgress, QueuesKeepTheirRetentionTheirLastDropAndTheTrueStartOfADelay)
{
    EXPECT_EQ(db_.run(database_.queue("kept").settings()), queue_settings{.keep_finished = 24h});
    EXPECT_TRUE(db_.run(database_.inspect()).queue_vitals.at("bounded").dropped_at.has_value());
    db_.advance(40min);
    EXPECT_THAT(serve("rebooted"), IsEmpty());
    db_.advance(20min);
    EXPECT_THAT(serve("rebooted"), ElementsAre("1"));
}

INSTANTIATE_TEST_SUITE_P(Release, StoredProgress, ::testing::ValuesIn(releases_since("1.0.0-rc.1")),
                         support::named_by_text);

class StoredTenants : public StoredDatabase {};

TEST_P(StoredTenants, PausedKeyHoldsItsJobUntilItsLimitIsLifted)
{
    EXPECT_THAT(serve("tenants"), ElementsAre("2"));
    db_.run(database_.queue("tenants").replace_settings("paused", {}));
    EXPECT_THAT(serve("tenants"), ElementsAre("1"));
}

INSTANTIATE_TEST_SUITE_P(Release, StoredTenants, ::testing::ValuesIn(releases_since("1.0.0-rc.3")),
                         support::named_by_text);

} // namespace

} // namespace skein::conformance
