#include "conformance/worker/handler_fixtures.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <stdexcept>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::act;
using skein::testing::drain_counts;
using skein::testing::failed_attempt;

class Drain : public conformance::drain_fixture {};

TEST_F(Drain, ReportsTheOutcomeOfEveryDueJob)
{
    for (const char* number : {"0", "0", "1", "2", "\"x\"", "3", "4"}) {
        enqueue(number);
    }
    enqueue("0", {.due = 60s});
    EXPECT_EQ(drain(queue_, act),
              (drain_counts{.finished = 2, .retried = 1, .dead = 2, .snoozed = 1, .settled = 1}));
    EXPECT_EQ(counts().scheduled, 3U);
    EXPECT_EQ(counts().processing, 0U);
}

TEST_F(Drain, EmptyQueueGivesAnEmptyReport)
{
    EXPECT_EQ(drain(queue_, act), drain_counts{});
}

TEST_F(Drain, RunsWhatHandlersEnqueueMeanwhile)
{
    enqueue("5");
    const auto handler = [this](int number) -> asio::awaitable<void> {
        if (number > 0) {
            co_await queue_.enqueue(std::to_string(number - 1));
        }
    };
    EXPECT_EQ(drain(queue_, handler).finished, 6U);
}

TEST_F(Drain, RunsOneJobAtATimeByDefault)
{
    for (int i = 0; i < 5; ++i) {
        enqueue();
    }
    int running = 0;
    const auto handler = [&](job&) -> asio::awaitable<void> {
        EXPECT_EQ(++running, 1);
        co_await db_.database().channel("c").notify("1");
        --running;
    };
    EXPECT_EQ(drain(queue_, handler).finished, 5U);
}

TEST_F(Drain, ObeysItsConcurrency)
{
    for (int i = 0; i < 5; ++i) {
        enqueue();
    }
    int started = 0;
    const auto handler = [&](job&) -> asio::awaitable<void> {
        ++started;
        co_await gate_.pass();
    };
    auto draining = db_.launch(skein::testing::drain(queue_, handler, {.concurrency = 3}));
    EXPECT_EQ(started, 3);
    gate_.open();
    db_.settle();
    ASSERT_TRUE(draining.is_done());
    EXPECT_EQ(draining.result().finished, 5U);
}

TEST_F(Drain, RetriesAFailedJobOnlyOnceItsBackoffIsOver)
{
    enqueue("1", {.max_attempts = 3});
    const worker_options soon{.backoff = {.initial = 1s, .max = 1s}};
    EXPECT_EQ(drain(queue_, act, soon), drain_counts{.retried = 1});
    EXPECT_EQ(drain(queue_, act, soon), drain_counts{});
    db_.advance(1s);
    EXPECT_EQ(drain(queue_, act, soon), drain_counts{.retried = 1});
    db_.advance(1s);
    EXPECT_EQ(drain(queue_, act, soon), drain_counts{.dead = 1});
}

TEST_F(Drain, RetriesAJobWithoutBackoffInTheSameDrain)
{
    enqueue("1", {.max_attempts = 3});
    EXPECT_EQ(drain(queue_, act, {.backoff = {.initial = 0s}}),
              (drain_counts{.retried = 2, .dead = 1}));
}

TEST_F(Drain, TakesFromSeveralQueues)
{
    const skein::queue other = db_.database().queue("other");
    enqueue("0");
    db_.run(other.enqueue("0"));
    const queue_choice both{queue_, other};
    EXPECT_EQ(drain(both, act).finished, 2U);
}

TEST_F(Drain, RunsTheMessagesOfATransport)
{
    const skein::transport mails = db_.database().transport();
    for (int i = 0; i < 3; ++i) {
        db_.run(mails.publish("g", std::to_string(i)));
    }
    const auto handler = [](message& held, int number) -> asio::awaitable<void> {
        EXPECT_EQ(held.group(), "g");
        if (number == 2) {
            throw std::runtime_error("no");
        }
        co_return;
    };
    EXPECT_EQ(drain(mails, handler), (drain_counts{.finished = 2, .retried = 1}));
}

TEST_F(Drain, ReportsTheErrorOfEachFailedAttempt)
{
    enqueue("0");
    const std::int64_t flaky = enqueue("1", {.max_attempts = 2});
    EXPECT_EQ(
        drain(queue_, act, {.backoff = {.initial = 0s}}).failures,
        (std::vector<failed_attempt>{{"q", flaky, 1, false, "no"}, {"q", flaky, 2, true, "no"}}));
    const std::int64_t hopeless = enqueue("2");
    enqueue("3");
    EXPECT_EQ(drain(queue_, act).failures,
              (std::vector<failed_attempt>{{"q", hopeless, 1, true, "never"}}));
}

TEST_F(Drain, ReportsTheErrorOfAMessage)
{
    const skein::transport mails = db_.database().transport();
    db_.run(mails.publish("g", "1"));
    std::int64_t seq = 0;
    const auto handler = [&](message& held) -> asio::awaitable<void> {
        seq = held.seq();
        throw permanent_failure("never");
        co_return;
    };
    const auto report = db_.run(skein::testing::drain(mails, handler));
    EXPECT_EQ(report.failures, (std::vector<failed_attempt>{{"g", seq, 1, true, "never"}}));
}

TEST_F(Drain, FiresTheSchedulesThatAreDueAndRunsTheirJobs)
{
    const skein::scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("ours", "q", "@every 10s", "0"));
    db_.run(schedules.add("theirs", "other", "@every 30s", "0"));
    db_.run(schedules.add("paused", "q", "@every 10s", "1"));
    db_.run(schedules.pause("paused"));
    EXPECT_EQ(drain(queue_, act), drain_counts{});
    db_.advance(10s);
    EXPECT_EQ(drain(queue_, act), drain_counts{.finished = 1});
    EXPECT_EQ(drain(queue_, act), drain_counts{});
    db_.advance(20s);
    EXPECT_EQ(drain(queue_, act), drain_counts{.finished = 2});
    EXPECT_EQ(db_.run(db_.database().queue("other").counts()).pending, 1U);
}

TEST_F(Drain, FiresTheSchedulesOfEveryQueueInAQueueChoice)
{
    db_.run(db_.database().scheduler().add("s", "other", "@every 10s", "0"));
    db_.advance(10s);
    const queue_choice both{queue_, db_.database().queue("other")};
    EXPECT_EQ(drain(both, act), drain_counts{.finished = 1});
}

TEST_F(Drain, LeavesSchedulesThatFallDueMeanwhile)
{
    db_.run(db_.database().scheduler().add("s", "q", "@every 10s", "0"));
    db_.advance(10s);
    const auto slow = [this](job&) -> asio::awaitable<void> {
        db_.clock().advance(10s);
        co_return;
    };
    EXPECT_EQ(drain(queue_, slow), drain_counts{.finished = 1});
}

TEST_F(Drain, EndsWheneverAnotherSchedulerFiresFirst)
{
    const skein::scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("s", "q", "@every 10s", "0"));
    for (int steps = 0; steps < 20; ++steps) {
        db_.advance(10s);
        auto other = db_.start(schedules.run());
        db_.poll(steps);
        auto drained = db_.launch(skein::testing::drain(queue_, act));
        ASSERT_TRUE(drained.is_done()) << steps;
        drain_counts counts = drained.result();
        stop(other);
        if (db_.storage().is_on_server()) {
            // The other scheduler may have had the schedule locked, which a drain does not await.
            counts.finished += drain(queue_, act).finished;
        }
        EXPECT_EQ(counts, drain_counts{.finished = 1}) << steps;
    }
}

TEST_F(Drain, ReturnsWhenItIsCancelledWhileItFiresSchedules)
{
    db_.run(db_.database().scheduler().add("s", "q", "@every 10s", "0"));
    constexpr std::size_t rounds = 30;
    std::size_t finished = 0;
    for (std::size_t round = 0; round != rounds; ++round) {
        db_.advance(10s);
        auto drained = db_.start(skein::testing::drain(queue_, act));
        db_.poll(static_cast<int>(round) + 2); // until then, it has not begun
        drained.cancel();
        db_.settle();
        finished += drained.result().finished;
    }
    EXPECT_EQ(finished + drain(queue_, act).finished, rounds);
}

TEST_F(Drain, DrainsJobsOfOneKeyToTheLast)
{
    for (int i = 0; i < 20; ++i) {
        enqueue("1", {.concurrency = {.key = "k"}});
    }
    const auto handler = [](job& /*held*/) -> asio::awaitable<void> { co_return; };
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, handler)).finished, 20U);
}

} // namespace
