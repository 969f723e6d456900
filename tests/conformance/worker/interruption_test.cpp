// A handler that returns because it was told to stop has not finished its work.

#include "conformance/worker/batch_fixture.hpp"
#include "support/topic_fixture.hpp"

#include <skein/blocking.hpp>
#include <skein/middleware.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string_view>
#include <utility>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// Waits for its cancellation, and then returns as if all were well.
asio::awaitable<void> return_when_cancelled(support::gate* closed)
{
    try {
        co_await closed->pass();
    } catch (const std::exception& failure) {
        EXPECT_TRUE(is_cancellation(failure));
    }
}

class InterruptedHandler : public conformance::batch_fixture {
protected:
    using job_handler = std::function<asio::awaitable<void>(job&)>;

    /// Stops a worker whose handler goes on until the soft deadline.
    void stop_at_deadline(support::operation<void>& run)
    {
        run.cancel();
        db_.settle();
        db_.pass(20s, 1s);
        ASSERT_TRUE(run.is_done());
        run.result();
    }

    /// Runs a plain function on one job, which exceeds its time limit inside the function.
    template <class Function>
    void run_past_time_limit(const Function& function)
    {
        add_jobs(1, {.max_attempts = 1});
        auto run = start(blocking(pool_, function), {.time_limit = 5s});
        EXPECT_EQ(pool_.poll(), 1U);
        db_.settle();
        stop(run);
    }

    const job_handler returning_ = [this](job&) { return return_when_cancelled(&gate_); };
    asio::io_context pool_;
};

TEST_F(InterruptedHandler, GivesItsJobBackAfterAStop)
{
    add_jobs(1, {.max_attempts = 1});
    auto run = start(returning_);
    stop_at_deadline(run);
    expect_given_back(1);
}

TEST_F(InterruptedHandler, FailsItsAttemptAfterTheTimeLimit)
{
    add_jobs(1, {.max_attempts = 1});
    auto run = start(returning_, {.time_limit = 5s});
    db_.advance(5s);
    EXPECT_EQ(state_of(1), "dead: the time limit has passed");
    stop(run);
}

TEST_F(InterruptedHandler, MakesADeadLetterAfterAStopRequest)
{
    add_jobs(1);
    auto run = start(returning_);
    EXPECT_TRUE(db_.run(queue_.request_stop(1)));
    db_.advance(1s);
    EXPECT_EQ(state_of(1), "dead: the job was asked to stop");
    stop(run);
}

TEST_F(InterruptedHandler, StoresNoPartialResultAfterItsTokenHasFired)
{
    const auto count_rows = [this](job&, std::stop_token token) -> asio::awaitable<int> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        const std::stop_callback wake(token, [this] { gate_.open(); });
        co_await gate_.pass();
        co_return 210;
    };
    add_jobs(1);
    auto run = start(count_rows);
    stop_at_deadline(run);
    expect_given_back(1);
    EXPECT_EQ(db_.run(db_.database().results().get(1)), std::nullopt);
}

TEST_F(InterruptedHandler, FinishesItsJobWithAnExplicitAck)
{
    const job_handler acknowledging = [this](job& held) -> asio::awaitable<void> {
        co_await return_when_cancelled(&gate_);
        held.ack();
    };
    add_jobs(1);
    auto run = start(acknowledging);
    stop_at_deadline(run);
    EXPECT_EQ(state_of(1), "gone");
}

TEST_F(InterruptedHandler, FinishesItsJobIfItEndsBeforeTheSoftDeadline)
{
    add_jobs(1);
    auto run = start(returning_);
    run.cancel();
    db_.pass(19s, 1s);
    gate_.open();
    db_.settle();
    EXPECT_EQ(state_of(1), "gone");
    EXPECT_TRUE(run.is_done());
}

TEST_F(InterruptedHandler, GivesItsMessageBack)
{
    const transport groups = db_.database().transport();
    db_.run(groups.publish("g", "1"));
    const auto handler = [this](message&) { return return_when_cancelled(&gate_); };
    auto run = db_.launch(skein::run(groups, handler));
    stop_at_deadline(run);
    EXPECT_TRUE(db_.run(groups.try_claim()));
}

TEST_F(InterruptedHandler, FinishesOnlyTheMarkedJobsOfItsBatch)
{
    handler_ = [this](batch<int>& jobs) {
        jobs[0].mark_done();
        return return_when_cancelled(&gate_);
    };
    add_jobs(3);
    auto run = start_batches({});
    stop_at_deadline(run);
    EXPECT_EQ(state_of(1), "gone");
    expect_given_back(2);
    expect_given_back(3);
}

TEST_F(InterruptedHandler, IsNotFinishedByAMiddlewareThatSwallowsTheCancellation)
{
    int failures = 0;
    const auto swallowing = [&](job&, const auto& next) -> asio::awaitable<void> {
        try {
            co_await next();
        } catch (const std::exception&) {
            ++failures;
        }
    };
    add_jobs(1);
    auto run = start(around(swallowing, returning_));
    stop_at_deadline(run);
    EXPECT_EQ(failures, 1) << "the middleware sees that the handler has not finished";
    expect_given_back(1);
}

TEST_F(InterruptedHandler, HasNotFinishedIfItIsAPlainFunctionWhoseTokenHasFired)
{
    run_past_time_limit([this](int, const std::stop_token& token) {
        db_.advance(5s);
        EXPECT_TRUE(token.stop_requested());
    });
    EXPECT_EQ(state_of(1), "dead: the time limit has passed");
}

TEST_F(InterruptedHandler, HasFinishedIfItIsAPlainFunctionWithoutAToken)
{
    run_past_time_limit([this](int) { db_.advance(5s); });
    EXPECT_EQ(state_of(1), "gone");
}

class InterruptedSink : public support::topic_fixture {
protected:
    support::operation<void> start_relay(const relay_options& options)
    {
        publish();
        const auto sink = [this](std::string_view, const stream_event&) {
            return return_when_cancelled(&gate_);
        };
        return db_.launch(stream_.relay("r", sink, options));
    }

    support::gate gate_{db_.context()};
};

TEST_F(InterruptedSink, LeavesItsEventToTheNextRelay)
{
    auto relay = start_relay({});
    relay.cancel();
    db_.settle();
    db_.pass(20s, 1s);
    ASSERT_TRUE(relay.is_done());
    EXPECT_EQ(saved("r"), 0);
}

TEST_F(InterruptedSink, GetsItsEventAgainAfterTheTimeLimit)
{
    const auto relay = start_relay({.time_limit = 5s});
    db_.advance(5s);
    EXPECT_EQ(saved("r"), 0);
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("time limit")));
    gate_.open();
    db_.advance(1s);
    EXPECT_EQ(saved("r"), 1);
}

} // namespace
