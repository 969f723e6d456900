// Jobs that ended by time alone: their workers were killed, or they expired. No other process
// commits, and nobody makes a new claim.

#include "conformance/queue_fixture.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

constexpr std::string_view exhausted =
    "dead: max attempts exceeded: its worker died, or lost its lease";

class DeadHolder : public conformance::queue_fixture {
protected:
    /// Enqueues a job and lets a worker take it that never answers.
    std::int64_t lose(const enqueue_options& options, std::chrono::seconds visibility = 30s)
    {
        const std::int64_t id = enqueue("\"lost\"", options);
        EXPECT_EQ(claim({.visibility = visibility}).detach().id(), id);
        return id;
    }

    enqueued_job enqueue_unique(std::string_view payload, const unique_options& unique,
                                std::optional<std::chrono::seconds> expires_in = {})
    {
        return db_.run(queue_.enqueue(payload, {.expires_in = expires_in, .unique = unique}));
    }

    support::operation<job_end> start_wait(std::int64_t id)
    {
        auto wait = db_.launch(db_.database().results().wait(id));
        return wait;
    }

    /// The error of a dead job, as the wait for it returns it.
    static std::string error_of(support::operation<job_end>& wait)
    {
        const job_end end = wait.result();
        return end.died_at ? end.last_error.value_or("NULL") : "it is not dead";
    }

    static inline const unique_options to_the_end{.key = "k", .holds_while_running = true};
};

TEST_F(DeadHolder, IsDeadLetteredByAClaimThatWaits)
{
    const std::int64_t lost = lose({.max_attempts = 1});
    auto idle = db_.start(queue_.claim());
    db_.advance(30s);
    EXPECT_EQ(state_of(lost), "processing");
    db_.advance(1s);
    EXPECT_EQ(state_of(lost), exhausted);
    EXPECT_FALSE(idle.is_done());
}

constexpr std::string_view expired = "dead: expired";

TEST_F(DeadHolder, IsDeadLetteredByAnIdleWorker)
{
    const std::int64_t tried_out = lose({.max_attempts = 1});
    const std::int64_t worthless = lose({.expires_in = 10s});
    const std::int64_t unclaimed = enqueue("1", {.due = 1h, .expires_in = 20s});
    std::vector<std::string> done;
    auto handler = [&](job& taken) -> asio::awaitable<void> {
        done.emplace_back(taken.payload());
        co_return;
    };
    auto worker = db_.start(skein::run(queue_, handler));
    db_.advance(20s);
    EXPECT_EQ(state_of(unclaimed), expired);
    db_.advance(10s);
    EXPECT_EQ(state_of(tried_out), "processing");
    db_.advance(1s);
    EXPECT_EQ(state_of(tried_out), exhausted);
    EXPECT_EQ(state_of(worthless), expired);
    EXPECT_THAT(done, ElementsAre());
    worker.cancel();
    db_.settle();
}

constexpr std::string_view worker_died =
    "max attempts exceeded: its worker died, or lost its lease";

TEST_F(DeadHolder, EndsTheWaitForItsResult)
{
    const std::int64_t tried_out = lose({.max_attempts = 1});
    const std::int64_t worthless = enqueue("1", {.due = 1h, .expires_in = 10s});
    skein::results results = db_.database().results();
    auto first = db_.start(results.wait(tried_out));
    auto second = db_.start(results.wait(worthless));
    auto idle = db_.start(queue_.claim());
    db_.advance(9s);
    EXPECT_FALSE(second.is_done());
    db_.advance(1s);
    ASSERT_TRUE(second.is_done());
    EXPECT_EQ(second.result().last_error, "expired");
    db_.advance(20s);
    EXPECT_FALSE(first.is_done());
    db_.advance(1s);
    ASSERT_TRUE(first.is_done());
    EXPECT_EQ(first.result().last_error, worker_died);
}

TEST_F(DeadHolder, IsWaitedForAsLongAsItsLeaseIsExtended)
{
    enqueue("1", {.max_attempts = 1});
    job running = claim({.visibility = 30s});
    auto waiting = db_.start(db_.database().results().wait(running.id()));
    for (int iteration = 0; iteration < 5; ++iteration) {
        db_.advance(20s);
        EXPECT_TRUE(db_.run(running.extend(30s)));
    }
    EXPECT_FALSE(waiting.is_done());
    EXPECT_TRUE(db_.run(running.ack()));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().outcome, job_outcome::finished);
}

TEST_F(DeadHolder, EndsTheWaitForItsResultThoughNobodyClaims)
{
    const std::int64_t tried_out = lose({.max_attempts = 1});
    const std::int64_t worthless = lose({.expires_in = 10s});
    auto first = start_wait(tried_out);
    auto second = start_wait(worthless);
    auto third = start_wait(tried_out);
    db_.advance(30s);
    EXPECT_FALSE(first.is_done() || second.is_done() || third.is_done());
    db_.advance(1s);
    EXPECT_EQ(error_of(first), worker_died);
    EXPECT_EQ(error_of(second), "expired");
    EXPECT_EQ(error_of(third), worker_died);
    EXPECT_EQ(state_of(tried_out), exhausted);
    EXPECT_EQ(state_of(worthless), expired);
}

TEST_F(DeadHolder, ExpiryOfAPendingScheduledOrPausedJobEndsItsResultWait)
{
    const skein::queue paused = db_.database().queue("paused");
    EXPECT_TRUE(db_.run(paused.pause()));
    const std::array<std::int64_t, 3> jobs{enqueue("1", {.expires_in = 10s}),
                                           enqueue("1", {.due = 1h, .expires_in = 10s}),
                                           db_.run(paused.enqueue("1", {.expires_in = 10s})).id};
    std::vector<support::operation<job_end>> waits;
    for (const std::int64_t job : jobs) {
        waits.push_back(start_wait(job));
    }
    db_.advance(9s);
    EXPECT_TRUE(std::ranges::none_of(waits, [](auto& wait) { return wait.is_done(); }));
    db_.advance(1s);
    for (auto& wait : waits) {
        EXPECT_EQ(error_of(wait), "expired");
    }
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(DeadHolder, ResultWaitBegunAfterTheLastLeaseLapsedReportsDeadAtOnce)
{
    const std::int64_t lost = lose({.max_attempts = 1});
    db_.advance(31s);
    const std::optional<job_end> end = db_.run(db_.database().results().wait_within(0s, lost));
    ASSERT_TRUE(end);
    EXPECT_EQ(end->outcome, job_outcome::dead);
}

TEST_F(DeadHolder, IsSweptAfterItsLastAttemptOrItsExpiry)
{
    const std::int64_t tried_out = lose({.max_attempts = 1});
    const std::int64_t awaited_id = lose({.max_attempts = 2});
    const std::int64_t worthless = lose({.expires_in = 10s});
    db_.advance(30s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 0U);
    db_.advance(1s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 2U);
    EXPECT_EQ(state_of(tried_out), exhausted);
    EXPECT_EQ(state_of(worthless), expired);
    EXPECT_EQ(state_of(awaited_id), "processing");
}

TEST_F(DeadHolder, DoesNotKeepItsScheduleFromGoingOn)
{
    scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("s", "q", "@every 1m", "null",
                          {.max_attempts = 1, .overlap = overlap_policy::skip}));
    auto ticking = db_.start(schedules.run());
    // A server passes over a schedule that meets a lock, and tries again only when time passes.
    const auto claim_next_occurrence = [&] {
        db_.advance(1min);
        for (int tries = 0; db_.run(queue_.counts()).pending == 0 && tries != 20; ++tries) {
            db_.advance(1s);
        }
        return db_.run(queue_.try_claim({.visibility = 90s})).value().detach().id();
    };
    const std::int64_t lost = claim_next_occurrence();
    db_.advance(1min);
    EXPECT_EQ(live_jobs(), 1U) << "it may still run";
    EXPECT_GT(claim_next_occurrence(), lost);
    ticking.cancel();
    db_.settle();
}

TEST_F(DeadHolder, HoldsNoKeyOnceItsLastLeaseHasLapsed)
{
    const std::int64_t lost = lose({.max_attempts = 1, .unique = to_the_end});
    db_.advance(30s);
    EXPECT_EQ(enqueue_unique("2", to_the_end).id, lost);
    db_.advance(1s);
    const enqueued_job second = enqueue_unique("2", to_the_end);
    EXPECT_TRUE(second.is_created());
    EXPECT_EQ(claim().id(), second.id);
    EXPECT_EQ(state_of(lost), exhausted);
}

TEST_F(DeadHolder, HoldsNoKeyOnceItHasExpired)
{
    for (const bool is_paused : {false, true}) {
        if (is_paused) {
            db_.run(queue_.pause());
        }
        const enqueued_job first = enqueue_unique("1", to_the_end, 10s);
        db_.advance(9s);
        EXPECT_EQ(enqueue_unique("2", to_the_end).id, first.id);
        db_.advance(1s);
        const enqueued_job second = enqueue_unique("2", to_the_end);
        EXPECT_TRUE(second.is_created()) << is_paused;
        EXPECT_TRUE(db_.run(queue_.cancel(second.id)));
    }
}

TEST_F(DeadHolder, ExpiredUniqueJobIsNotReplacedByADebouncedEnqueue)
{
    const unique_options debounce{.key = "k", .replaces_payload = true, .moves_due_time = true};
    enqueue_unique("1", debounce, 10s);
    db_.advance(10s);
    EXPECT_TRUE(enqueue_unique("2", debounce).is_created());
    EXPECT_EQ(claim().payload(), "2");
}

TEST_F(DeadHolder, FreesItsConcurrencyKeyWhenItsLastLeaseLapses)
{
    const enqueue_options limited{.max_attempts = 1, .concurrency = {.key = "k", .limit = 1}};
    const std::int64_t lost = lose(limited);
    const std::int64_t next = enqueue("2", limited);
    auto idle = db_.start(queue_.claim());
    db_.advance(30s);
    EXPECT_FALSE(idle.is_done());
    db_.advance(1s);
    ASSERT_TRUE(idle.is_done());
    EXPECT_EQ(idle.result().id(), next);
    EXPECT_EQ(state_of(lost), exhausted);
}

TEST_F(DeadHolder, CanNeitherBeChangedNorAskedToStop)
{
    const std::int64_t lost = lose({.max_attempts = 1});
    const std::int64_t worthless = enqueue("1", {.expires_in = 10s});
    EXPECT_TRUE(db_.run(queue_.request_stop(lost)));
    EXPECT_TRUE(db_.run(queue_.change(worthless, {.payload = "2"})));
    db_.advance(31s);
    EXPECT_FALSE(db_.run(queue_.request_stop(lost)));
    EXPECT_FALSE(db_.run(queue_.change(lost, {.payload = "2"})));
    EXPECT_FALSE(db_.run(queue_.change(worthless, {.payload = "3"})));
}

TEST_F(DeadHolder, LeavesAJobThatCanBeChangedWhenAttemptsAreLeft)
{
    const std::int64_t id = enqueue("1");
    job late = claim({.visibility = 30s});
    db_.advance(31s);
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2"})));
    EXPECT_FALSE(db_.run(late.ack())) << "it would have finished what was there before";
    EXPECT_EQ(claim().payload(), "2");
}

} // namespace
