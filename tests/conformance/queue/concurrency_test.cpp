#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>

#include <chrono>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Concurrency : public conformance::queue_fixture {
protected:
    std::int64_t add(std::string_view payload, std::string_view key, std::int64_t limit,
                     enqueue_options options = {})
    {
        options.concurrency.key = std::string(key);
        options.concurrency.limit = limit;
        return enqueue(payload, options);
    }

    std::vector<job> claim_all()
    {
        return db_.run(queue_.claim_many_within(0s, 1000, {.visibility = 30s}));
    }

    static std::vector<std::string> payloads(const std::vector<job>& jobs)
    {
        std::vector<std::string> all;
        for (const job& job : jobs) {
            all.emplace_back(job.payload());
        }
        return all;
    }

    std::vector<std::string> claim_payloads()
    {
        std::vector<job> claimed = claim_all();
        std::vector<std::string> all = payloads(claimed);
        for (job& claimed_job : claimed) {
            held_.push_back(std::move(claimed_job));
        }
        return all;
    }

    std::vector<job> held_;
};

TEST_F(Concurrency, RunningJobsOfAKeyStayWithinItsLimit)
{
    for (const char* character : {"1", "2", "3", "4"}) {
        add(character, "tenant-7", 2);
    }
    add("5", "tenant-8", 2);
    enqueue("6");

    EXPECT_THAT(claim_payloads(), ElementsAre("1", "2", "5", "6"));
    EXPECT_THAT(claim_payloads(), IsEmpty());
}

TEST_F(Concurrency, AckFailLastRetryAndCancelFreeTheKeyForTheNextJob)
{
    for (const char* character : {"1", "2", "3", "4", "5"}) {
        add(character, "k", 1, {.max_attempts = 1});
    }
    EXPECT_THAT(claim_payloads(), ElementsAre("1"));
    EXPECT_TRUE(db_.run(held_.back().ack()));
    EXPECT_THAT(claim_payloads(), ElementsAre("2"));
    EXPECT_TRUE(db_.run(held_.back().fail("no")));
    EXPECT_THAT(claim_payloads(), ElementsAre("3"));
    EXPECT_EQ(db_.run(held_.back().retry(0s)), retry_outcome::dead);
    EXPECT_THAT(claim_payloads(), ElementsAre("4"));
    EXPECT_TRUE(db_.run(queue_.cancel(held_.back().id())));
    EXPECT_THAT(claim_payloads(), ElementsAre("5"));
}

TEST_F(Concurrency, AJobThatWaitsForAnotherAttemptLeavesItsKeySlot)
{
    add("1", "k", 1);
    add("2", "k", 1);
    EXPECT_THAT(claim_payloads(), ElementsAre("1"));
    EXPECT_EQ(db_.run(held_.back().retry(5s)), retry_outcome::waiting);

    EXPECT_THAT(claim_payloads(), ElementsAre("2"));
    db_.advance(10s);
    EXPECT_THAT(claim_payloads(), IsEmpty());
    EXPECT_TRUE(db_.run(held_.back().ack()));
    EXPECT_THAT(claim_payloads(), ElementsAre("1"));
}

TEST_F(Concurrency, ADeadHolderFreesItsKeySlotWhenItsJobIsClaimedAgain)
{
    add("1", "k", 1);
    add("2", "k", 1);
    EXPECT_THAT(claim_payloads(), ElementsAre("1"));

    db_.advance(31s);
    EXPECT_THAT(claim_payloads(), ElementsAre("1"));
    EXPECT_TRUE(db_.run(held_.back().ack()));
    EXPECT_THAT(claim_payloads(), ElementsAre("2"));
}

TEST_F(Concurrency, ADeadHolderFreesItsKeySlotWhenItsJobIsDeadLettered)
{
    add("1", "k", 1, {.max_attempts = 1});
    add("2", "k", 1);
    EXPECT_THAT(claim_payloads(), ElementsAre("1"));

    db_.advance(31s);
    EXPECT_THAT(claim_payloads(), ElementsAre("2"));
}

TEST_F(Concurrency, JobsOfAKeyRunInClaimOrder)
{
    add("1", "k", 1);
    add("2", "k", 1, {.due = 1s, .priority = 9});
    add("3", "k", 1, {.priority = 5});
    add("4", "k", 1, {.priority = 3});
    db_.advance(1s);

    std::vector<std::string> order;
    for (int i = 0; i < 4; ++i) {
        const std::vector<std::string> next = claim_payloads();
        ASSERT_EQ(next.size(), 1U);
        order.push_back(next.front());
        EXPECT_TRUE(db_.run(held_.back().ack()));
    }
    EXPECT_THAT(order, ElementsAre("2", "3", "4", "1"));
}

TEST_F(Concurrency, LatestLimitAppliesToAllJobsOfTheKey)
{
    for (int i = 0; i < 5; ++i) {
        add("1", "k", 1);
    }
    EXPECT_EQ(claim_payloads().size(), 1U);
    add("2", "k", 4);
    EXPECT_EQ(claim_payloads().size(), 3U);
    add("3", "k", 2);
    EXPECT_TRUE(db_.run(held_[0].ack()));
    EXPECT_TRUE(db_.run(held_[1].ack()));
    EXPECT_THAT(claim_payloads(), IsEmpty());
    EXPECT_TRUE(db_.run(held_[2].ack()));
    EXPECT_EQ(claim_payloads().size(), 1U);
}

TEST_F(Concurrency, ALoweredLimitAppliesToJobsThatAlreadyWait)
{
    for (int i = 0; i < 4; ++i) {
        add("1", "k", 4);
    }
    add("2", "k", 1);

    EXPECT_EQ(claim_payloads().size(), 1U);
}

TEST_F(Concurrency, AWaitingClaimIsWokenByTheKeySlotThatIsFreed)
{
    add("1", "k", 1);
    add("2", "k", 1);
    job first = claim();
    auto waiting = db_.start(queue_.claim());
    EXPECT_FALSE(waiting.is_done());

    EXPECT_TRUE(db_.run(first.ack()));

    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "2");
}

TEST_F(Concurrency, AWaitingClaimIsWokenWhenADeadHolderHasHadItsLastAttempt)
{
    add("1", "k", 1, {.max_attempts = 1});
    add("2", "k", 1);
    EXPECT_THAT(claim_payloads(), ElementsAre("1"));
    auto waiting = db_.start(queue_.claim());
    db_.advance(30s);
    EXPECT_FALSE(waiting.is_done());

    db_.advance(1s);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "2");
}

TEST_F(Concurrency, AWaitingClaimIsWokenWhenADeadHolderHasExpired)
{
    add("1", "k", 1, {.expires_in = 5s});
    add("2", "k", 1);
    EXPECT_THAT(claim_payloads(), ElementsAre("1"));
    auto waiting = db_.start(queue_.claim());
    db_.advance(6s);
    EXPECT_FALSE(waiting.is_done());

    db_.advance(25s);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "2");
}

TEST_F(Concurrency, HeldJobIsReportedAsScheduledAndHeld)
{
    add("1", "k", 1);
    const std::int64_t held = add("2", "k", 1, {.priority = -3});

    const std::optional<job_info> info = db_.run(queue_.find(held));
    ASSERT_TRUE(info);
    EXPECT_EQ(info->state, job_state::held);
    EXPECT_EQ(info->run_at, clock::wall_time{100s});
    const queue_counts counts = db_.run(queue_.counts());
    EXPECT_EQ(counts.pending, 1U);
    EXPECT_EQ(counts.scheduled, 0U);
    EXPECT_EQ(counts.held, 1U);
    EXPECT_FALSE(counts.next_due);
    const auto listed = db_.run(queue_.list({.state = live_state::held}));
    ASSERT_EQ(listed.size(), 1U);
    EXPECT_EQ(listed.front().state, job_state::held);
}

TEST_F(Concurrency, LimitsMustBePositive)
{
    expect_refused("limit must be at least 1, got 0", [&] { add("1", "k", 0); });
}

TEST_F(Concurrency, AnUrgentJobPassesOneWhoseLeaseHasLapsed)
{
    add(R"("lapsed")", "k", 1, {.priority = 0});
    static_cast<void>(claim({.visibility = 10s}).detach());
    add(R"("urgent")", "k", 1, {.priority = 100});
    enqueue(R"("usual")", {.priority = 1});
    db_.advance(11s);
    EXPECT_THAT(serve(), ElementsAre(R"("urgent")", R"("usual")", R"("lapsed")"));
}

/// A server does not count the jobs of such a key for each enqueue.
class HighConcurrencyLimit : public Concurrency {
protected:
    void add_in_tens(int count, enqueue_options options = {})
    {
        options.concurrency = {.key = "k", .limit = 505};
        for (; count != 0; count -= 10) {
            db_.run(queue_.enqueue_many(std::vector<new_job>(10, {"1", options})));
        }
    }
};

TEST_F(HighConcurrencyLimit, IsReachedExactly)
{
    add_in_tens(600);
    const std::vector<job> first = claim_all();
    EXPECT_EQ(first.size(), 505U);
    db_.run(queue_.ack_many(first));
    EXPECT_EQ(claim_all().size(), 95U);
}

TEST_F(HighConcurrencyLimit, CountsOlderJobsThatFallDue)
{
    add_in_tens(200, {.due = 1s});
    add_in_tens(250);
    db_.advance(1s);
    const std::vector<job> first = claim_all();
    EXPECT_EQ(first.size(), 450U);
    add_in_tens(250);
    EXPECT_EQ(claim_all().size(), 55U);
}

TEST_F(HighConcurrencyLimit, YieldsToALowerStoredLimit)
{
    add_in_tens(250);
    db_.run(queue_.replace_settings("k", {.concurrency = 300}));
    add_in_tens(200);
    EXPECT_EQ(claim_all().size(), 300U);
}

} // namespace
