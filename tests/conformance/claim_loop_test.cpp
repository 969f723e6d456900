// Decisions, drops and stops of a plain claim loop. threads/claim_loop_test.cpp races them.

#include "conformance/queue_fixture.hpp"

#include <skein/testing/drain.hpp>

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

#include <array>
#include <stdexcept>
#include <tuple>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ClaimLoop : public conformance::queue_fixture {
protected:
    message claim_new_message()
    {
        db_.run(groups_.publish("g", "1"));
        return db_.run(groups_.claim());
    }

    template <class Handle>
    void drop_by_exception(Handle handle)
    {
        try {
            const Handle dropped = std::move(handle);
            throw std::runtime_error("broken");
        } catch (const std::runtime_error&) {
            db_.settle();
        }
    }

    /// Expects the operation to wait until a stop is requested.
    template <class Result>
    void expect_end_at_stop(asio::awaitable<Result> wait)
    {
        std::stop_source stopper;
        auto waiting =
            db_.launch(until(stopper.get_token(), support::detail::drop_result(std::move(wait))));
        EXPECT_FALSE(waiting.is_done());
        stopper.request_stop();
        db_.settle();
        EXPECT_FALSE(waiting.result());
    }

    const transport groups_ = db_.database().transport();
};

TEST_F(ClaimLoop, CommitsDecisionsThatAreNeverAwaited)
{
    const std::array ids{enqueue(), enqueue(), enqueue(), enqueue(), enqueue()};
    claim().ack();
    claim().retry(1h, "later");
    claim().fail("broken");
    claim().snooze(1h);
    queue_.ack_many(db_.run(queue_.claim_many(1)));
    claim_new_message().ack();
    claim_new_message().nack(1h);
    EXPECT_EQ(state_of(ids[0]), "gone");
    EXPECT_EQ(state_of(ids[1]), "scheduled");
    EXPECT_EQ(state_of(ids[2]), "dead: broken");
    EXPECT_EQ(state_of(ids[3]), "scheduled");
    EXPECT_EQ(state_of(ids[4]), "gone");
    EXPECT_EQ(db_.run(groups_.peek("g")).value().seq, 2);
    EXPECT_FALSE(db_.run(groups_.try_claim()));
}

TEST_F(ClaimLoop, KeepsTheFirstOfTwoDecisions)
{
    const std::int64_t id = enqueue();
    job held = claim();
    auto first = held.fail("broken");
    EXPECT_FALSE(db_.run(held.ack()));
    EXPECT_TRUE(db_.run(std::move(first)));
    EXPECT_EQ(state_of(id), "dead: broken");
}

TEST_F(ClaimLoop, CommitsAnOffsetAndAReleaseAroundClosing)
{
    const stream topic = db_.database().stream("t");
    db_.run(topic.publish("1"));
    consumer reader = db_.run(topic.consumer("c"));
    db_.run(reader.next());
    lock_guard guard = db_.run(db_.database().lock("l").acquire());
    guard.release();
    db_.run(db_.database().close());
    reader.save();
    db_.reopen();
    EXPECT_EQ(db_.run(db_.database().stream("t").consumer("c")).offset(), reader.offset());
    EXPECT_FALSE(db_.run(db_.database().lock("l").holder()));
}

TEST_F(ClaimLoop, SettlesWhatItHoldsAfterTheDatabaseIsClosed)
{
    enqueue("1");
    enqueue("2", {.max_attempts = 1});
    job finished = claim();
    job interrupted = claim();
    message booked = claim_new_message();
    lock_guard guard = db_.run(db_.database().lock("l").acquire());
    db_.run(db_.database().close());
    EXPECT_EQ(db_.launch(queue_.enqueue("3")).error(), errc::closed);
    EXPECT_TRUE(db_.run(finished.ack()));
    EXPECT_TRUE(db_.run(booked.ack()));
    drop_by_exception(std::move(interrupted));
    guard = lock_guard();
    db_.settle();
    EXPECT_EQ(db_.launch(finished.ack()).error(), errc::closed) << "nothing is held any longer";

    db_.reopen();
    queue_ = db_.database().queue("q");
    EXPECT_THAT(serve(), ElementsAre("2"));
    EXPECT_FALSE(db_.run(db_.database().lock("l").holder()));
}

TEST_F(ClaimLoop, GetsNoJobFromAClaimThatIsCancelledAtAnyStage)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    for (int handlers = 1;; ++handlers) {
        auto claiming = db_.start(queue_.claim());
        db_.poll(handlers);
        if (claiming.is_done()) {
            break;
        }
        claiming.cancel();
        db_.settle();
        ASSERT_EQ(claiming.error(), support::operation_aborted) << handlers;
        ASSERT_EQ(state_of(id), "pending");
    }
}

TEST_F(ClaimLoop, BacksOffAndReportsAJobThatAnExceptionDrops)
{
    const std::int64_t id = enqueue();
    for (const auto pause : {5s, 10s}) {
        drop_by_exception(claim());
        db_.advance(pause - 1ms);
        EXPECT_TRUE(is_empty());
        db_.advance(1ms);
    }
    drop_by_exception(claim());
    EXPECT_EQ(state_of(id), "dead: an exception has dropped it before it was settled");
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("job 1 of 'q' has failed in attempt 1"),
                                            HasSubstr("attempt 2"), HasSubstr("a dead letter")));
}

TEST_F(ClaimLoop, BacksOffAndReportsAMessageThatAnExceptionDrops)
{
    message held = claim_new_message();
    for (const auto pause : {5s, 10s}) {
        drop_by_exception(std::move(held));
        db_.advance(pause - 1ms);
        EXPECT_FALSE(db_.run(groups_.try_claim()));
        db_.advance(2ms);
        held = db_.run(groups_.claim());
    }
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("message 1"), HasSubstr("attempt 2")));
}

TEST_F(ClaimLoop, NeitherSpinsNorChargesIfItThrowsBeforeTouchingTheJobsOfABulkClaim)
{
    enqueue("1", {.max_attempts = 1});
    for (int count = 0; count != 10; ++count) {
        drop_by_exception(db_.run(queue_.claim_many(2)));
    }
    EXPECT_THAT(db_.warnings(), IsEmpty());
    drop_by_exception(db_.run(queue_.claim_many(2)));
    EXPECT_TRUE(is_empty());
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("before its payload is read")));
    db_.advance(100ms);
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(ClaimLoop, HasItsRepeatedWarningsSummarized)
{
    for (int count = 0; count != 12; ++count) {
        enqueue();
        drop_by_exception(claim());
    }
    EXPECT_EQ(db_.warnings().size(), 5U);
    db_.advance(1min);
    enqueue();
    EXPECT_THAT(db_.warnings().back(), HasSubstr("7 more like this within a minute: job 12 of"));
}

TEST_F(ClaimLoop, SeesAnErrorThroughARaceWithATimer)
{
    using namespace asio::experimental::awaitable_operators;
    asio::steady_timer never(db_.context(), asio::steady_timer::time_point::max());
    auto race = db_.launch(as_expected(queue_.claim()) || never.async_wait(asio::use_awaitable));
    EXPECT_FALSE(db_.run(as_expected(db_.database().close())).code());
    expected<job> claimed = std::get<0>(race.result());
    EXPECT_FALSE(claimed.has_value());
    EXPECT_EQ(claimed.code(), errc::closed);
    EXPECT_FALSE(is_cancellation(claimed.error()));
    EXPECT_THROW(claimed.value(), error);
}

TEST_F(ClaimLoop, TaskLosesNoEventIfUntilLosesARaceAtAnyStage)
{
    using namespace asio::experimental::awaitable_operators;
    const stream topic = db_.database().stream("t");
    consumer reader = db_.run(topic.consumer("c"));
    bool has_event = false;
    for (int handlers = 1; !has_event; ++handlers) {
        db_.run(topic.publish("1"));
        asio::steady_timer rival(db_.context(), asio::steady_timer::time_point::max());
        task_group tasks;
        tasks.start([&](std::stop_token stop) -> asio::awaitable<void> {
            asio_error_code woken;
            auto race = until(stop, reader.next()) ||
                        rival.async_wait(asio::redirect_error(asio::use_awaitable, woken));
            const auto winner = co_await std::move(race);
            has_event = winner.index() == 0;
        });
        auto joined = db_.start(tasks.join());
        db_.poll(handlers);
        rival.expires_at({});
        db_.settle();
        joined.result();
        ASSERT_NE(db_.run(reader.try_next()).has_value(), has_event) << handlers;
    }
}

TEST_F(ClaimLoop, LosesNoEventIfUntilLosesARaceOutsideATaskAtAnyStage)
{
    using namespace asio::experimental::awaitable_operators;
    const stream topic = db_.database().stream("t");
    consumer reader = db_.run(topic.consumer("c"));
    const std::stop_source stopper;
    for (const bool is_buffered : {false, true}) {
        bool has_event = false;
        for (int handlers = 0; !has_event; ++handlers) {
            db_.run(topic.publish("1"));
            if (is_buffered) {
                db_.run(topic.publish("2"));
                db_.run(reader.next());
            }
            asio::steady_timer rival(db_.context(), asio::steady_timer::time_point::max());
            asio_error_code woken;
            auto race =
                db_.start(until(stopper.get_token(), reader.next()) ||
                          rival.async_wait(asio::redirect_error(asio::use_awaitable, woken)));
            db_.poll(handlers);
            rival.expires_at({});
            db_.settle();
            has_event = race.result().index() == 0;
            ASSERT_NE(db_.run(reader.try_next()).has_value(), has_event) << handlers;
        }
    }
}

TEST_F(ClaimLoop, EndsAnyWaitAtAStop)
{
    const database& db = db_.database();
    expect_end_at_stop(queue_.claim());
    expect_end_at_stop(queue_.claim_many_within(1h, 2));
    expect_end_at_stop(groups_.claim());
    asio::steady_timer never(db_.context(), asio::steady_timer::time_point::max());
    expect_end_at_stop(never.async_wait(asio::use_awaitable));
    expect_end_at_stop(db_.run(db.stream("t").consumer("c")).next());
    expect_end_at_stop(db_.run(db.channel("c").listen()).next());

    lock_guard guard = db_.run(db.lock("l").acquire());
    expect_end_at_stop(db.lock("l").acquire());
    expect_end_at_stop(guard.run(queue_.claim()));
    const rate_limit hourly = db.rate_limit("r", paced(1, 1h));
    db_.run(hourly.take());
    expect_end_at_stop(hourly.take());

    db_.run(queue_.replace_settings({.max_jobs = 1}));
    const std::array ids{enqueue()};
    expect_end_at_stop(queue_.enqueue("2"));
    expect_end_at_stop(db.results().wait(ids[0]));
    expect_end_at_stop(db.results().wait_many(ids));
    task_group inner;
    inner.start([&](std::stop_token stop) {
        return support::detail::drop_result(until(std::move(stop), hourly.take()));
    });
    expect_end_at_stop(inner.join());
}

TEST_F(ClaimLoop, LosesNoJobToAStopAtAnyStageOfItsClaim)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    for (int handlers = 1;; ++handlers) {
        std::stop_source stopper;
        auto claiming = db_.start(until(stopper.get_token(), queue_.claim()));
        db_.poll(handlers);
        stopper.request_stop();
        db_.settle();
        if (std::optional<job> claimed = claiming.result()) {
            EXPECT_TRUE(db_.run(claimed->ack()));
            break;
        }
        ASSERT_EQ(state_of(id), "pending") << handlers;
    }
}

TEST_F(ClaimLoop, FinishesItsJobAfterAStopAndClaimsNoFurtherOne)
{
    const std::array ids{enqueue(), enqueue()};
    const auto loop = [this](std::stop_token stop, task_group* tasks) -> asio::awaitable<void> {
        while (auto held = co_await until(stop, queue_.claim())) {
            tasks->request_stop();
            const lock_guard guard = co_await db_.database().lock("l").acquire();
            co_await db_.database().rate_limit("r", paced(1, 1h)).take();
            co_await until(stop, held->ack());
        }
    };
    task_group tasks;
    tasks.start([&](std::stop_token stop) { return loop(std::move(stop), &tasks); });
    db_.run(tasks.join());
    EXPECT_EQ(state_of(ids[0]), "gone");
    EXPECT_EQ(state_of(ids[1]), "pending");
}

TEST_F(ClaimLoop, FinishesAllPartsOfAJobThatFansOutDespiteAStop)
{
    const rate_limit limit = db_.database().rate_limit("r", paced(1, 1s));
    int parts = 0;
    const auto do_part = [&](std::stop_token /*stop*/) -> asio::awaitable<void> {
        co_await limit.take();
        ++parts;
    };
    task_group tasks;
    tasks.start([&](std::stop_token /*stop*/) -> asio::awaitable<void> {
        task_group inner;
        for (int part = 0; part != 10; ++part) {
            inner.start(do_part);
        }
        co_await inner.join();
    });
    auto joined = db_.launch(tasks.join());
    tasks.request_stop();
    db_.pass(10s, 1s);
    joined.result();
    EXPECT_EQ(parts, 10);
}

TEST_F(ClaimLoop, KeepsTheAttemptOfAnInterruptedJobOnlyIfItReleasesTheJob)
{
    const std::array ids{enqueue("1", {.max_attempts = 1}), enqueue("2", {.max_attempts = 1})};
    job released = claim();
    job dropped = claim();
    const auto work = [this](job* held) -> asio::awaitable<void> {
        std::ignore = held->payload();
        co_await groups_.claim();
    };
    expect_end_at_stop(work(&released));
    expect_end_at_stop(work(&dropped));
    released.release();
    dropped = job();
    EXPECT_EQ(state_of(ids[0]), "pending");
    EXPECT_EQ(state_of(ids[1]), "dead: it was dropped before it was settled");
}

TEST_F(ClaimLoop, SeesErrorsAndOuterCancellationsThroughUntil)
{
    std::stop_source stopper;
    auto cancelled = db_.launch(until(stopper.get_token(), queue_.claim()));
    auto closed = db_.launch(until(stopper.get_token(), groups_.claim()));
    cancelled.cancel();
    db_.run(db_.database().close());
    EXPECT_EQ(cancelled.error(), support::operation_aborted);
    EXPECT_EQ(closed.error(), errc::closed);
}

TEST_F(ClaimLoop, HasTheUnawaitedDecisionOfAHandlerWrittenBeforeItsWorkerGoesOn)
{
    const std::int64_t id = enqueue();
    const auto handler = [](job& held) -> asio::awaitable<void> {
        held.retry(0s, "again");
        co_return;
    };
    db_.run(skein::testing::drain(queue_, handler));
    EXPECT_EQ(state_of(id), "dead: again");
}

TEST_F(ClaimLoop, KeepsTheAttemptAndTheStepOfAHandlerThatClosingInterrupts)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        co_await held.step("close", [this] { return db_.database().close(); });
        co_await queue_.enqueue("2");
    };
    EXPECT_EQ(db_.launch(run(queue_, handler)).error(), errc::closed);
    db_.reopen();
    ASSERT_EQ(state_of(id), "pending");
    job resumed = db_.run(db_.database().queue("q").claim());
    db_.run(resumed.step("close", [] { ADD_FAILURE() << "the step runs again"; }));
}

TEST_F(ClaimLoop, LeavesTheWaitsOfAHandlerToTheDeadlinesOfItsWorker)
{
    const std::int64_t id = enqueue();
    const auto handler = [this](job&) { return support::detail::drop_result(groups_.claim()); };
    task_group tasks;
    tasks.start([&](const std::stop_token& stop) { return run(queue_, handler, {}, stop); });
    const auto joined = db_.launch(tasks.join());
    tasks.request_stop();
    EXPECT_EQ(state_of(id), "processing");
    db_.run(groups_.publish("g", "1"));
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_TRUE(joined.is_done());
}

} // namespace
