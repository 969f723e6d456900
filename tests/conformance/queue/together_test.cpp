#include "conformance/queue/job_fixtures.hpp"
#include "support/run_together.hpp"

#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class JobsTogether : public conformance::together_fixture {
protected:
    /// Enqueues as many as the parameter says, and expects that each call returned its own number.
    void expect_own_numbers()
    {
        int payload = 0;
        for (auto& enqueued : enqueue_at_once(GetParam(), db_.database().queue("another"))) {
            const job_info found = info_of(enqueued.result().id);
            EXPECT_EQ(found.payload, std::to_string(++payload));
            EXPECT_EQ(found.queue, payload == GetParam() ? "another" : "q");
        }
        EXPECT_EQ(payload, GetParam());
    }
};

TEST_P(JobsTogether, GetTheirOwnIds)
{
    expect_own_numbers();
}

TEST_P(JobsTogether, AreAcknowledged)
{
    std::vector<job> jobs = claim_all();
    EXPECT_EQ(ack_at_once(jobs), all('1'));
    EXPECT_EQ(live_jobs(), 0U);
    EXPECT_EQ(ack_at_once(jobs), all('0'));
}

INSTANTIATE_TEST_SUITE_P(OfOneBatch, JobsTogether, ::testing::Values(1, 2, 7, 8, 9, 64, 65, 300));

class SetsOfJobs : public conformance::queue_fixture {};

TEST_F(SetsOfJobs, OnlyTheFirstOfTwoBatchAcksSucceeds)
{
    const queue keeping = db_.database().queue("kept");
    db_.run(keeping.replace_settings({.keep_finished = 1h}));
    const std::vector<new_job> jobs(3, {"null"});
    for (const queue& target_queue : {queue_, keeping}) {
        db_.run(target_queue.enqueue_many(jobs));
        const std::vector<job> claimed = db_.run(target_queue.claim_many(3));
        auto first = db_.start(target_queue.ack_many(claimed));
        auto second = db_.launch(target_queue.ack_many(claimed));
        EXPECT_THAT(first.result(), ::testing::Each(true));
        EXPECT_THAT(second.result(), ::testing::Each(false));
    }
    EXPECT_EQ(counts().finished, 0U);
    EXPECT_EQ(db_.run(keeping.counts()).finished, 3U);
}

TEST_F(SetsOfJobs, CarryTheHeadersOfEachJob)
{
    for (int index = 0; index < 40; ++index) {
        const headers about{{"number", std::to_string(index)}};
        enqueue(std::to_string(index), {.headers = index % 3 == 0 ? about : headers()});
    }
    for (const job& claimed_job : db_.run(queue_.claim_many(40))) {
        const int number = std::stoi(std::string(claimed_job.payload()));
        EXPECT_EQ(claimed_job.headers(),
                  number % 3 == 0 ? headers({{"number", std::to_string(number)}}) : headers());
    }
}

TEST_F(SetsOfJobs, WakeTheNextJobsOfALimitedKey)
{
    const enqueue_options limited{.concurrency = {.key = "k", .limit = 2}};
    for (int iteration = 0; iteration < 6; ++iteration) {
        enqueue("null", limited);
    }
    std::vector<job> claimed = db_.run(queue_.claim_many_within(0s, 6));
    ASSERT_EQ(claimed.size(), 2U);
    auto waiting = db_.launch(queue_.claim_many(6));
    EXPECT_FALSE(waiting.is_done());
    EXPECT_THAT(db_.run(queue_.ack_many(claimed)), ::testing::Each(true));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().size(), 2U);
}

TEST_F(SetsOfJobs, BatchExtendRetryAndFailReportAnOutcomePerJob)
{
    using ::testing::ElementsAre;
    enqueue("1");
    enqueue("2", {.max_attempts = 1});
    enqueue("3");
    std::vector<job> claimed = db_.run(queue_.claim_many(3));
    db_.run(queue_.cancel(claimed[2].id()));
    EXPECT_THAT(support::run_together(db_, claimed, [](job& one) { return one.extend(1h); }),
                ElementsAre(true, true, false));
    EXPECT_THAT(support::run_together(db_, claimed, [](job& one) { return one.retry(0s); }),
                ElementsAre(retry_outcome::waiting, retry_outcome::dead, retry_outcome::stale));
    EXPECT_THAT(support::run_together(db_, claimed, [](job& one) { return one.fail("late"); }),
                ::testing::Each(false));
}

} // namespace
