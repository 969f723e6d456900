// Claims of different queues that are under way together. A server answers them in one call.

#include "support/manual_fixture.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class ClaimsOfManyQueues : public support::manual_fixture {
protected:
    /// A queue that has had its first claim of this second, with the payloads 1, 2 and 3.
    queue filled(const std::string& name, const queue_options& options = {})
    {
        queue jobs = db_.database().queue(name, options);
        db_.run(jobs.try_claim());
        db_.run(jobs.enqueue_many(std::vector<new_job>{{"1"}, {"2"}, {"3"}}));
        return jobs;
    }

    /// Claims up to two jobs from each at once. Returns the joined payloads of each claim.
    std::vector<std::string> claim_from_each(const std::vector<queue>& queues,
                                             const claim_options& options = {})
    {
        std::vector<support::operation<std::vector<job>>> claims;
        for (const queue& jobs : queues) {
            claims.push_back(db_.start(jobs.claim_many_within(0s, 2, options)));
        }
        db_.settle();
        std::vector<std::string> payloads(claims.size());
        for (std::size_t index = 0; index != claims.size(); ++index) {
            for (job& claimed : claims[index].result()) {
                payloads[index] += claimed.payload();
                held_.push_back(std::move(claimed));
            }
        }
        return payloads;
    }

    std::vector<job> held_;
};

TEST_F(ClaimsOfManyQueues, GetOnlyTheJobsOfTheirOwnQueues)
{
    std::vector<queue> queues;
    std::vector<std::string> expected;
    for (int number = 100; number != 170; ++number) {
        queues.push_back(filled(std::to_string(number)));
        db_.run(queues.back().enqueue(std::to_string(number), {.priority = 1}));
        expected.push_back(std::to_string(number) + '1');
    }
    EXPECT_EQ(claim_from_each(queues), expected);
    db_.advance(1s);
    EXPECT_THAT(claim_from_each(queues), ::testing::Each("23"));
    EXPECT_THAT(claim_from_each(queues), ::testing::Each(""));
}

TEST_F(ClaimsOfManyQueues, ObeyTheRulesOfEachQueue)
{
    const std::vector queues{filled("paused"), filled("limited"), filled("plain"),
                             filled("delayed"), db_.database().queue("new")};
    db_.run(queues[0].pause());
    db_.run(queues[1].replace_settings({.concurrency = 1}));
    db_.run(queues[3].enqueue("9", {.due = 100ms, .priority = 1}));
    db_.advance(100ms);
    EXPECT_THAT(claim_from_each(queues), ElementsAre("", "1", "12", "91", ""));
    EXPECT_THAT(claim_from_each(queues), ElementsAre("", "", "3", "23", ""));
}

TEST_F(ClaimsOfManyQueues, KeepTheLeaseLengthOfEachQueue)
{
    const std::vector queues{filled("short", {.visibility = 10s}),
                             filled("long", {.visibility = 60s})};
    EXPECT_THAT(claim_from_each(queues), ElementsAre("12", "12"));
    db_.advance(20s);
    EXPECT_THAT(claim_from_each(queues), ElementsAre("12", "3"));
}

TEST_F(ClaimsOfManyQueues, KeepTheirOwnWorkers)
{
    const std::vector queues{filled("a"), filled("b")};
    auto first = db_.start(queues[0].claim("first"));
    auto second = db_.launch(queues[1].claim("second"));
    job of_first = first.result();
    job of_second = second.result();
    EXPECT_TRUE(db_.run(of_first.ack()));
    EXPECT_TRUE(db_.run(of_second.ack()));
}

TEST_F(ClaimsOfManyQueues, GetDifferentJobsThroughTwoHandlesOfOneQueue)
{
    const std::vector queues{filled("q"), db_.database().queue("q", {.visibility = 10s})};
    EXPECT_THAT(claim_from_each(queues, {.visibility = 30s}), ElementsAre("12", "3"));
}

TEST_F(ClaimsOfManyQueues, WakeAtTheDueTimeOfTheirOwnQueue)
{
    const std::vector queues{db_.database().queue("late"), db_.database().queue("early")};
    db_.run(queues[0].enqueue("1", {.due = 600ms}));
    db_.run(queues[1].enqueue("1", {.due = 300ms}));
    EXPECT_THAT(claim_from_each(queues), ElementsAre("", ""));
    const auto late = db_.start(queues[0].claim());
    const auto early = db_.launch(queues[1].claim());
    db_.advance(301ms);
    EXPECT_TRUE(early.is_done());
    EXPECT_FALSE(late.is_done());
    db_.advance(300ms);
    EXPECT_TRUE(late.is_done());
}

} // namespace
