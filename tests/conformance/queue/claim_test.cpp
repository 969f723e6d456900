#include "conformance/queue_fixture.hpp"
#include "support/platform/process.hpp"
#include "support/refusal.hpp"

#include <skein/error.hpp>

#include <array>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class JobClaim : public conformance::queue_fixture {
protected:
    support::operation<job> start_claim(const claim_options& options = {})
    {
        return db_.launch(queue_.claim(options));
    }
};

TEST_F(JobClaim, ReturnsTheFieldsOfTheJob)
{
    const headers about{{"tenant", "7"}};
    const std::int64_t id = enqueue(R"({"to":"ann"})", {.headers = about});
    const job claimed = claim({.worker = "w1", .visibility = 1500ms});
    EXPECT_TRUE(claimed);
    EXPECT_FALSE(job());
    EXPECT_EQ(claimed.id(), id);
    EXPECT_EQ(claimed.queue(), "q");
    EXPECT_EQ(claimed.payload(), R"({"to":"ann"})");
    EXPECT_EQ(claimed.headers(), about);
    EXPECT_EQ(claimed.attempt(), 1);
    EXPECT_EQ(claimed.max_attempts(), 3);
    EXPECT_EQ(claimed.claimed_at(), db_.now());
    EXPECT_EQ(claimed.leased_until(), db_.now() + 2s) << "whole seconds";
    EXPECT_EQ(info_of(id).worker, "w1");
    EXPECT_THROW(support::throw_if_refused(queue_.enqueue("{")), error);
}

TEST_F(JobClaim, WaitsUntilAJobIsDue)
{
    const std::int64_t id = enqueue("1", {.due = 90s});
    EXPECT_EQ(info_of(id).state, job_state::scheduled);
    EXPECT_EQ(db_.run(queue_.next_due()), db_.now() + 90s);
    auto waiting = start_claim();
    db_.advance(89s);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(1s);
    EXPECT_EQ(waiting.result().id(), id);
}

TEST_F(JobClaim, QueueAndChoiceClaimsTakeTurns)
{
    // All schemas of a server share their notifications. With the usual names, other tests would
    // wake these claims out of turn.
    const queue jobs = db_.database().queue("served in turns");
    const queue other = db_.database().queue("not served in turns");
    const queue_choice choice{jobs, other};
    const queue_choice reverse{other, jobs};
    const auto work = [](const auto& from, int& done) -> asio::awaitable<void> {
        while (true) {
            job next = co_await from.claim();
            const bool is_ours = co_await next.ack();
            done += is_ours ? 1 : 0;
        }
    };
    std::array<int, 3> done{};
    const auto first = db_.launch(work(choice, done[0]));
    const auto second = db_.launch(work(jobs, done[1]));
    const auto third = db_.launch(work(reverse, done[2]));
    for (int iteration = 0; iteration < 9; ++iteration) {
        db_.run(jobs.enqueue("1"));
        db_.settle();
    }
    EXPECT_THAT(done, ElementsAre(3, 3, 3));
    db_.drop_database();
}

TEST_F(JobClaim, ConcurrentClaimsKeepTheirOwnWorkerAndLease)
{
    const queue other = db_.database().queue("other", {.visibility = 20s});
    const queue_choice both{queue_, other};
    const std::vector<std::vector<claim_options>> cases{
        {{.worker = "a"}, {.worker = "b"}, {.worker = "c"}},
        {{.worker = "a", .visibility = 7s}, {.worker = "a"}, {.worker = "a"}},
        {{.worker = "a"}, {.worker = "a"}, {.worker = "a", .visibility = 7s}},
        {{.worker = "a"}, {.worker = "a"}, {.worker = "a"}},
    };
    for (const std::vector<claim_options>& wishes : cases) {
        enqueue();
        db_.run(other.enqueue("1"));
        db_.run(other.enqueue("2"));
        std::vector<support::operation<job>> claims;
        for (const claim_options& wish : wishes) {
            claims.emplace_back(db_.context(), both.claim(wish));
        }
        db_.settle();
        for (std::size_t index = 0; index != wishes.size(); ++index) {
            job claimed = claims[index].result();
            const duration length = wishes[index].visibility.value_or(index == 0 ? 300s : 20s);
            const job_info stored =
                db_.run((index == 0 ? queue_ : other).find(claimed.id())).value();
            EXPECT_EQ(stored.worker, wishes[index].worker);
            EXPECT_EQ(stored.leased_until, claimed.leased_until());
            EXPECT_EQ(claimed.leased_until() - db_.now(), length);
            EXPECT_TRUE(db_.run(claimed.ack()));
        }
    }
}

TEST_F(JobClaim, TakesAJobAgainWhenItsLeaseHasLapsed)
{
    const std::int64_t id = enqueue();
    job late = claim({.visibility = 10s});
    auto waiting = start_claim();
    db_.advance(10s);
    EXPECT_FALSE(waiting.is_done()) << "it holds in its last second";
    db_.advance(1s);
    job next = waiting.result();
    EXPECT_EQ(next.id(), id);
    EXPECT_EQ(next.attempt(), 2);
    EXPECT_FALSE(db_.run(late.ack()));
    EXPECT_EQ(db_.run(late.retry(0s)), retry_outcome::stale);
    EXPECT_TRUE(db_.run(next.ack()));
}

TEST_F(JobClaim, DeadLettersExpiredJobs)
{
    const std::int64_t id = enqueue("1", {.expires_in = 5s});
    const std::int64_t dead = enqueue("2", {.expires_in = 0s});
    EXPECT_EQ(claim().id(), id);
    EXPECT_EQ(info_of(dead).last_error, "expired");
    db_.advance(5s);
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(info_of(id).last_error, "expired");
    EXPECT_EQ(info_of(id).died_at, db_.now());
}

TEST_F(JobClaim, EndsWhenTheEngineIsClosed)
{
    auto waiting = start_claim();
    db_.run(db_.database().close());
    EXPECT_EQ(waiting.error(), errc::closed);
    EXPECT_EQ(db_.launch(queue_.enqueue("1")).error(), errc::closed);
}

TEST_F(JobClaim, NamesTheProcessWhereNoWorkerIsNamed)
{
    const std::int64_t id = enqueue();
    const job claimed = claim();
    EXPECT_THAT(info_of(id).worker.value(),
                ::testing::EndsWith(':' + std::to_string(support::this_process_id())));
}

TEST_F(JobClaim, OrdersByPriorityThenDueTimeThenId)
{
    enqueue("1", {.priority = -1});
    enqueue("2");
    enqueue("3", {.due = clock::wall_time(90s)});
    enqueue("4", {.priority = 1});
    enqueue("5", {.priority = 1});
    EXPECT_EQ(db_.run(queue_.claim_many(5)).size(), 5U) << "given back, they are where they were";
    for (const char* payload : {"4", "5", "3", "2", "1"}) {
        job next = claim();
        EXPECT_EQ(next.payload(), payload);
        EXPECT_TRUE(db_.run(next.ack()));
    }
}

std::vector<std::string> payloads_of(const std::vector<job>& jobs)
{
    std::vector<std::string> payloads;
    for (const job& job : jobs) {
        payloads.emplace_back(job.payload());
    }
    return payloads;
}

TEST_F(JobClaim, ClaimManyReturnsJobsInPriorityOrder)
{
    enqueue("1");
    enqueue("2", {.priority = 2});
    enqueue("3", {.priority = 1});
    const std::vector<job> claimed = db_.run(queue_.claim_many(10));
    EXPECT_THAT(payloads_of(claimed), ElementsAre("2", "3", "1"));
    EXPECT_THAT(payloads_of(db_.run(queue_.claim_many_within(0s, 10))), ElementsAre());
}

TEST_F(JobClaim, FindsNothingInAnotherQueue)
{
    enqueue();
    const auto other = db_.database().queue("Q");
    EXPECT_FALSE(db_.run(other.try_claim()));
    EXPECT_THAT(db_.run(other.claim_many_within(0s, 3)), ::testing::IsEmpty());
}

TEST_F(JobClaim, ServesWaitersWithDifferentOptionsTogether)
{
    std::vector<support::operation<job>> waiting;
    for (const auto length : {1s, 1s, 2s, 1s}) {
        waiting.push_back(start_claim({.visibility = length}));
    }
    db_.settle();
    const std::vector<new_job> jobs{{"1"}, {"2"}, {"3"}, {"4"}};
    EXPECT_EQ(db_.run(queue_.enqueue_many(jobs)).size(), 4U);
    for (std::size_t index = 0; index != waiting.size(); ++index) {
        ASSERT_TRUE(waiting[index].is_done());
        const job claimed = waiting[index].result();
        EXPECT_EQ(claimed.payload(), std::to_string(index + 1));
        EXPECT_EQ(claimed.leased_until(), db_.now() + (index == 2 ? 2s : 1s));
    }
}

TEST_F(JobClaim, SharesJobsAmongBatchClaims)
{
    auto first = db_.start(queue_.claim_many(3));
    auto second = db_.launch(queue_.claim_many(3));
    const std::vector<new_job> jobs{{"1"}, {"2"}, {"3"}, {"4"}};
    db_.run(queue_.enqueue_many(jobs));
    EXPECT_THAT(payloads_of(first.result()), ElementsAre("1", "2", "3"));
    EXPECT_THAT(payloads_of(second.result()), ElementsAre("4"));
}

TEST_F(JobClaim, WakesForANewJobWithAShorterDelay)
{
    auto waiting = start_claim();
    enqueue("1", {.due = 1h});
    enqueue("2", {.due = 10s});
    db_.advance(10s);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "2");
}

TEST_F(JobClaim, WaitsAnewAfterALeaseWasExtended)
{
    enqueue();
    job held = claim({.visibility = 10s});
    auto waiting = start_claim();
    db_.settle();
    db_.advance(10s);
    EXPECT_TRUE(db_.run(held.extend(10s)));
    db_.advance(10s);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(1s);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(JobClaim, CountsAnAttemptThatNobodyFinished)
{
    const std::int64_t id = enqueue("null", {.max_attempts = 2});
    for (int attempt = 1; attempt <= 2; ++attempt) {
        EXPECT_EQ(claim({.visibility = 1s}).detach().claim_number(), attempt);
        db_.advance(2s);
    }
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(state_of(id), "dead: max attempts exceeded: its worker died, or lost its lease");
}

TEST_F(JobClaim, SkipsThousandsOfExpiredJobs)
{
    db_.run(queue_.enqueue_many(std::vector<new_job>(5000, {"null", {.expires_in = 1s}})));
    db_.advance(1s);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    const std::int64_t id = enqueue();
    EXPECT_EQ(claim().id(), id);
}

} // namespace
