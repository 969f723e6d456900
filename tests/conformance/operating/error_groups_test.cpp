#include "conformance/worker/handler_fixtures.hpp"
#include "support/run_together.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::support::at;
using ::testing::ElementsAre;
using ::testing::SizeIs;

class ErrorGroups : public conformance::queue_fixture {
protected:
    /// All have the same payload, so only their errors tell them apart.
    void fail_jobs(std::size_t count, std::string_view error)
    {
        const std::vector<std::string> payloads(count, "1");
        db_.run(queue_.enqueue_many(payloads));
        std::vector<job> jobs = db_.run(queue_.claim_many(count));
        support::run_together(db_, jobs, [&](job& one) { return one.fail(error); });
        db_.advance(1s);
    }

    const dead_letters letters_ = queue_.dead_letters();
};

TEST_F(ErrorGroups, HaveCountsTimesAndASample)
{
    fail_jobs(1, "disk full");
    fail_jobs(2, "order 7 timed out after 300ms");
    fail_jobs(1, "order 1234 timed out after 1500ms");
    const std::vector<error_group> groups = db_.run(letters_.errors());
    ASSERT_THAT(groups, SizeIs(2));
    EXPECT_EQ(groups[0].pattern, "order # timed out after #ms");
    EXPECT_EQ(groups[0].count, 3U);
    EXPECT_EQ(groups[0].first_died_at, at(101));
    EXPECT_EQ(groups[0].last_died_at, at(102));
    EXPECT_EQ(groups[0].sample_id, 4);
    EXPECT_EQ(groups[0].sample_error, "order 1234 timed out after 1500ms");
    EXPECT_THAT(conformance::ids_of(db_.run(letters_.list({.error_group = groups[1].id}))),
                ElementsAre(1));
    EXPECT_THAT(db_.run(letters_.errors({.died_since = at(101)})), SizeIs(1));
}

TEST_F(ErrorGroups, AreRedrivenAndRemovedAcrossSlices)
{
    fail_jobs(400, "timeout 1");
    fail_jobs(700, "refused 2");
    fail_jobs(1, "other");
    fail_jobs(400, "timeout 3");
    const std::vector<error_group> groups = db_.run(letters_.errors());
    EXPECT_EQ(db_.run(letters_.count({.error_group = groups.at(0).id})), 800U);
    EXPECT_EQ(db_.run(letters_.redrive_many({.error_group = groups.at(0).id})), 800U);
    EXPECT_EQ(db_.run(letters_.purge_many({.error_group = groups.at(1).id})), 700U);
    EXPECT_EQ(db_.run(letters_.purge_many({.error_group = "unknown"})), 0U);
    EXPECT_EQ(db_.run(letters_.count({.all = true})), 1U);
}

class BulkCounts : public conformance::queue_fixture {};

TEST_F(BulkCounts, FindTheJobsThatAreBeingRetried)
{
    for (int count = 0; count != 5; ++count) {
        enqueue();
    }
    db_.run(claim().retry(1h, "no"));
    db_.run(claim().snooze(1h));
    db_.run(claim().retry(0s));
    const std::vector<job> running = db_.run(queue_.claim_many(2));
    EXPECT_THAT(conformance::ids_of(db_.run(queue_.list({.is_retrying = true}))),
                ElementsAre(1, 3));
    EXPECT_FALSE(db_.run(queue_.list({.is_retrying = true})).at(0).finished_at);
    EXPECT_EQ(db_.run(queue_.count({.all = true})), 5U);
    EXPECT_EQ(db_.run(queue_.count({.state = live_state::pending})), 1U);
    EXPECT_EQ(db_.run(queue_.count({.is_retrying = true})), 2U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.is_retrying = true})), 2U);
}

TEST_F(BulkCounts, PredictWhatPruningRemoves)
{
    const skein::stream events = db_.database().stream("t");
    for (int count = 0; count != 10; ++count) {
        db_.run(events.publish("1"));
        db_.advance(1s);
    }
    const auto expect_count = [&](const event_retention& limits, std::size_t count) {
        EXPECT_EQ(db_.run(events.count_prunable(limits)), count);
        EXPECT_EQ(db_.run(events.prune(limits)), count);
    };
    expect_count({.passed_by_all = true}, 0);
    db_.run(db_.run(events.consumer("c")).save(2));
    expect_count({.keep = 20, .passed_by_all = true}, 2);
    expect_count({.older_than = 5s, .keep = 7}, 3);
    expect_count({.older_than = 1h, .keep = 1}, 4);
}

} // namespace
