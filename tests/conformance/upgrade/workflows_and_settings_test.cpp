// Workflows, settings and capacities continue from what a release has stored; see README.md.

#include "conformance/upgrade/stored_fixture.hpp"
#include "support/test_name.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skein::conformance {

namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

/// The features that release 0.4 has added.
class StoredWorkflowsAndSettings : public StoredDatabase {};

TEST_P(StoredWorkflowsAndSettings, SuspendedJobsContinueAfterTheirStoredSteps)
{
    const auto suspended = db_.run(database_.queue("orders").list());
    ASSERT_EQ(suspended.size(), 3U);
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

TEST_P(StoredWorkflowsAndSettings, RatesAndCapacitiesStillApply)
{
    EXPECT_EQ(db_.run(database_.queue("configured").settings()).key_concurrency, 2);
    EXPECT_EQ(db_.run(database_.queue("configured").settings("k")).concurrency, 1);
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

INSTANTIATE_TEST_SUITE_P(Release, StoredWorkflowsAndSettings, ::testing::Values("0.4.0"),
                         support::named_by_text);

} // namespace

} // namespace skein::conformance
