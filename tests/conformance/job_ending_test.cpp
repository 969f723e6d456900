#include "conformance/queue_suite.hpp"

#include <skein/error.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

template <class Engine>
class JobEnding : public conformance::queue_suite<Engine> {};

TYPED_TEST_SUITE(JobEnding, conformance::engines, conformance::engine_names);

TYPED_TEST(JobEnding, ByAnAckIsForGood)
{
    const std::int64_t id = this->enqueue();
    job held = this->claim();
    EXPECT_TRUE(this->run(held.ack()));
    EXPECT_FALSE(this->run(held.ack()));
    EXPECT_EQ(this->run(this->queue_.find(id)), std::nullopt);
}

TYPED_TEST(JobEnding, ByARetryComesAgainWithItsError)
{
    const std::int64_t id = this->enqueue();
    job held = this->claim();
    EXPECT_EQ(this->run(held.retry(1500ms, "no luck")), retry_outcome::waiting);
    const job_info info = this->info(id);
    EXPECT_EQ(info.state, job_state::scheduled);
    EXPECT_EQ(info.run_at, this->now() + 2s);
    ASSERT_EQ(info.errors.size(), 1U);
    EXPECT_EQ(info.errors[0].attempt, 1);
    EXPECT_EQ(info.errors[0].text, "no luck");
    EXPECT_TRUE(this->is_empty());
    this->advance(2s);
    EXPECT_EQ(this->claim().attempt(), 2);
}

TYPED_TEST(JobEnding, ByTheLastRetryIsADeadLetter)
{
    const std::int64_t one = this->enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(this->run(this->claim().retry({}, "no luck")), retry_outcome::dead);
    EXPECT_EQ(this->info(one).last_error, "no luck");
    const std::int64_t other = this->enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(this->run(this->claim().retry()), retry_outcome::dead);
    EXPECT_EQ(this->info(other).last_error, "max attempts exceeded");
}

TYPED_TEST(JobEnding, ByAFailureIsADeadLetterAtOnce)
{
    const std::int64_t id = this->enqueue();
    EXPECT_TRUE(this->run(this->claim().fail("bad \xff text")));
    const job_info info = this->info(id);
    EXPECT_EQ(info.state, job_state::dead);
    EXPECT_EQ(info.last_error, "bad \xEF\xBF\xBD text");
    ASSERT_EQ(info.errors.size(), 1U);
    EXPECT_EQ(info.attempts, 1);
}

TYPED_TEST(JobEnding, ByASnoozeDoesNotCount)
{
    const std::int64_t id = this->enqueue("1", {.max_attempts = 1});
    EXPECT_TRUE(this->run(this->claim().snooze(5s)));
    EXPECT_EQ(this->state_of(id), job_state::scheduled);
    this->advance(5s);
    job next = this->claim();
    EXPECT_EQ(next.attempt(), 2) << "a fence is never used twice";
    EXPECT_EQ(next.max_attempts(), 2);
}

TYPED_TEST(JobEnding, ByAReleaseIsAsIfItHadNotBeenClaimed)
{
    this->enqueue("1", {.max_attempts = 1});
    this->enqueue("2");
    job held = this->claim();
    EXPECT_TRUE(this->run(held.release()));
    EXPECT_FALSE(this->run(held.release()));
    EXPECT_THAT(this->serve(), ElementsAre("1", "2"));
}

TYPED_TEST(JobEnding, ByADropCountsIfThePayloadWasRead)
{
    this->enqueue("1", {.max_attempts = 1});
    {
        const job unread = this->claim();
    }
    this->settle();
    {
        const job read = this->claim();
        EXPECT_EQ(read.payload(), "1");
    }
    this->settle();
    EXPECT_TRUE(this->is_empty());
    EXPECT_EQ(this->run(this->queue_.counts()).dead, 1U);
}

TYPED_TEST(JobEnding, IsPutOffByHeartbeats)
{
    this->enqueue();
    job held = this->claim({.visibility = 10s});
    this->advance(9s);
    EXPECT_TRUE(this->run(held.extend(10s)));
    EXPECT_EQ(held.leased_until(), this->now() + 10s);
    this->advance(10s);
    EXPECT_TRUE(this->is_empty());
}

TYPED_TEST(JobEnding, IsTheSameForSeveral)
{
    this->enqueue("1");
    this->enqueue("2", {.max_attempts = 1});
    const std::vector<job> all = this->run(this->queue_.claim_many(2));
    EXPECT_THAT(this->run(this->queue_.extend_many(all, 1h)), ElementsAre(true, true));
    EXPECT_THAT(this->run(this->queue_.retry_many(all)),
                ElementsAre(retry_outcome::waiting, retry_outcome::dead));
    EXPECT_THAT(this->run(this->queue_.fail_many(all, "late")), ElementsAre(false, false));
    EXPECT_THAT(this->run(this->queue_.snooze_many(all, 1s)), ElementsAre(false, false));
}

TYPED_TEST(JobEnding, LeavesACheckpointToTheNextAttempt)
{
    this->enqueue();
    job first = this->claim();
    EXPECT_EQ(first.checkpoint(), std::nullopt);
    EXPECT_TRUE(this->run(first.save_checkpoint(R"({"page":7})")));
    EXPECT_EQ(this->run(first.retry()), retry_outcome::waiting);
    EXPECT_FALSE(this->run(first.save_checkpoint("8")));
    EXPECT_EQ(this->claim().checkpoint(), R"({"page":7})");
}

TYPED_TEST(JobEnding, CanBeKeptForAWhile)
{
    const queue kept = this->engine().queue("q", {.keep_finished = 1h});
    const std::int64_t first = this->enqueue("1");
    const std::int64_t second = this->enqueue("2");
    const auto work = [&] { return this->run(this->run(kept.claim()).ack()); };
    EXPECT_TRUE(work());
    EXPECT_TRUE(work());
    EXPECT_EQ(this->info(first).finished_at, this->now());
    const list_page<job_info> page =
        this->run(kept.list({.state = job_state::finished}, {.limit = 1}));
    EXPECT_THAT(conformance::ids_of(page), ElementsAre(first));
    EXPECT_THAT(conformance::ids_of(
                    this->run(kept.list({.state = job_state::finished}, {.after = page.next}))),
                ElementsAre(second));
    EXPECT_EQ(this->run(kept.counts()).finished, 2U);
    this->advance(1h);
    this->enqueue("3");
    EXPECT_TRUE(work()) << "it removes those whose time is over";
    EXPECT_EQ(this->run(kept.find(first)), std::nullopt);
}

TYPED_TEST(JobEnding, OfNoJobsDoesNothing)
{
    EXPECT_TRUE(this->run(this->queue_.enqueue_many({})).empty());
    EXPECT_TRUE(this->run(this->queue_.ack_many({})).empty());
    EXPECT_TRUE(this->run(this->queue_.retry_many({})).empty());
}

TYPED_TEST(JobEnding, ComesWithTheLapseOfALeaseInWhichTheJobHasExpired)
{
    const std::int64_t id = this->enqueue("1", {.expires_in = 1s});
    static_cast<void>(this->claim({.visibility = 5s}).detach());
    for (int second = 0; second != 6; ++second) {
        this->advance(1s);
        EXPECT_TRUE(this->is_empty());
    }
    EXPECT_TRUE(this->run(this->queue_.dead_letters().find(id)));
}

TYPED_TEST(JobEnding, CountsOnceBesideAHeartbeatAndAnotherEnding)
{
    const std::int64_t id = this->enqueue();
    job held = this->claim();
    support::operation beat(this->context_, held.extend(1h));
    support::operation first(this->context_, held.retry());
    support::operation second(this->context_, held.fail("late"));
    this->settle();
    EXPECT_TRUE(beat.result());
    EXPECT_EQ(first.result(), retry_outcome::waiting);
    EXPECT_FALSE(second.result());
    EXPECT_EQ(this->state_of(id), job_state::pending);
}

TYPED_TEST(JobEnding, ComesForAllThatLapseInTheirLastAttemptHoweverMany)
{
    this->run(this->queue_.enqueue_many(std::vector<new_job>(600, {"1", {.max_attempts = 1}})));
    for (job& each : this->run(this->queue_.claim_many(600))) {
        static_cast<void>(each.detach());
    }
    this->advance(1h);
    EXPECT_TRUE(this->is_empty());
}

} // namespace
