#include "conformance/worker/handler_fixtures.hpp"

#include <skein/json.hpp>

#include <map>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class WorkerLease : public conformance::worker_lease_fixture {
protected:
    /// The ends of the leases, in the order of the jobs.
    std::string ends()
    {
        std::map<std::int64_t, std::int64_t> seconds;
        for (const char* name : {"q", "brief"}) {
            for (const job_info& held :
                 db_.run(db_.database().queue(name).list({.state = live_state::processing}))) {
                seconds[held.id] = support::second_of(held.leased_until.value());
            }
        }
        std::string text;
        for (const auto& [id, second] : seconds) {
            text += (text.empty() ? "" : ",") + std::to_string(second);
        }
        return text;
    }
};

TEST_F(WorkerLease, IsExtendedAfterEachThirdOfItsLength)
{
    auto run = start_waiting(5, {.visibility = 30s});
    EXPECT_EQ(ends(), "130,130,130,130,130");
    db_.advance(9s);
    EXPECT_EQ(ends(), "130,130,130,130,130");
    db_.advance(1s);
    EXPECT_EQ(ends(), "140,140,140,140,140");
    for (int third = 2; third <= 10; ++third) {
        db_.advance(10s);
    }
    EXPECT_EQ(ends(), "230,230,230,230,230");
    gate_.open();
    db_.settle();
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(WorkerLease, IsExtendedForTheNextJobAfterAPauseWithoutAny)
{
    auto run = start_waiting(0, {.visibility = 30s});
    db_.advance(300s);
    enqueue();
    db_.advance(25s);
    db_.advance(25s);
    db_.advance(25s);
    EXPECT_EQ(gate_.waiting(), 1);
    EXPECT_EQ(ends(), "505");
    gate_.open();
}

TEST_F(WorkerLease, LastsHalfAMinuteByDefaultAndGrowsToFiveMinutes)
{
    auto run = start_waiting(1, {.concurrency = 1});
    EXPECT_EQ(ends(), "130");
    db_.advance(100'000s);
    EXPECT_EQ(ends(), "100400");
    gate_.open();
}

TEST_F(WorkerLease, UsesTheVisibilityOfTheQueueIfItIsSet)
{
    enqueue();
    const auto handler = [this](job&) -> asio::awaitable<void> { co_await gate_.pass(); };
    auto run = db_.launch(skein::run(db_.database().queue("q", {.visibility = 300s}), handler));
    EXPECT_EQ(ends(), "400");
    db_.advance(100s);
    EXPECT_EQ(ends(), "500");
    gate_.open();
}

TEST_F(WorkerLease, IsExtendedAfterAThirdOfTheShortestLease)
{
    const skein::queue brief = db_.database().queue("brief", {.visibility = 3s});
    db_.run(brief.enqueue("1"));
    enqueue("2");
    const auto handler = [this](job&) -> asio::awaitable<void> { co_await gate_.pass(); };
    const queue_choice both{queue_, brief};
    auto run = db_.launch(skein::run(both, handler));
    db_.advance(1s);
    EXPECT_EQ(ends(), "104,131");
    gate_.open();
}

TEST_F(WorkerLease, IsLostWhenTheJobIsCancelled)
{
    auto run = start_waiting(1, {.visibility = 30s});
    EXPECT_TRUE(db_.run(queue_.cancel(1)));
    db_.advance(10s);
    EXPECT_EQ(cancelled_, 1);
    EXPECT_TRUE(db_.warnings().empty());
    stop(run);
}

TEST_F(WorkerLease, ReportsThatTheJobIsAskedToStop)
{
    auto run = start_waiting(2, {.visibility = 30s});
    EXPECT_TRUE(db_.run(queue_.request_stop(2)));
    db_.advance(999ms);
    EXPECT_EQ(cancelled_, 0);
    db_.advance(1ms);
    EXPECT_EQ(cancelled_, 1);
    EXPECT_EQ(state_of(1), "processing");
    EXPECT_EQ(state_of(2), "dead: the job was asked to stop");
    gate_.open();
    db_.settle();
    stop(run);
}

TEST_F(WorkerLease, HandlerThatReturnsAfterAStopRequestStoresNoResult)
{
    enqueue();
    const auto handler = [this](job& held) -> asio::awaitable<int> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await gate_.pass();
        EXPECT_TRUE(held.stop_requested());
        co_return 7;
    };
    auto run = start(handler, {.visibility = 30s});
    EXPECT_TRUE(db_.run(queue_.request_stop(1)));
    db_.advance(10s);
    db_.advance(10s);
    gate_.open();
    db_.settle();
    EXPECT_EQ(state_of(1), "dead: the job was asked to stop");
    EXPECT_EQ(db_.run(db_.database().results().get(1)), std::nullopt);
    stop(run);
}

TEST_F(WorkerLease, HoldsAfterAStopRequestUntilTheHandlerEnds)
{
    enqueue();
    const auto handler = [this](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await gate_.pass();
    };
    auto run = start(handler, {.visibility = 30s});
    EXPECT_TRUE(db_.run(queue_.request_stop(1)));
    for (int third = 1; third <= 9; ++third) {
        db_.advance(10s);
    }
    EXPECT_EQ(ends(), "220");
    gate_.open();
    db_.settle();
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(WorkerLease, IsKeptWhenItHasLapsedAndNobodyHasTakenTheJob)
{
    auto run = start_waiting(1, {.concurrency = 1, .visibility = 30s});
    db_.advance(300s); // the machine has slept
    EXPECT_EQ(cancelled_, 0);
    EXPECT_EQ(ends(), "430");
    gate_.open();
    db_.settle();
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(WorkerLease, HandlerThatHasSettledItsJobIsNotCancelled)
{
    enqueue();
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        EXPECT_TRUE(co_await held.ack());
        co_await gate_.pass();
        ++cancelled_;
    };
    auto run = start(handler, {.visibility = 30s});
    db_.advance(10s);
    db_.advance(10s);
    gate_.open();
    db_.settle();
    EXPECT_EQ(cancelled_, 1) << "it has come to its end";
    stop(run);
}

TEST_F(WorkerLease, HandlerCannotShortenItBelowTheVisibilityOfTheWorker)
{
    enqueue();
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        co_await held.extend(0s);
        co_await gate_.pass();
    };
    auto run = start(handler, {.visibility = 30s});
    EXPECT_EQ(ends(), "130");
    db_.pass(5s, 1s);
    EXPECT_EQ(gate_.waiting(), 1);
    gate_.open();
}

TEST_F(WorkerLease, HeartbeatKeepsTheLongerEndThatAHandlerHasSet)
{
    enqueue();
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        co_await held.extend(100s);
        co_await gate_.pass();
    };
    auto run = start(handler, {.visibility = 30s});
    db_.pass(70s, 10s);
    EXPECT_EQ(ends(), "200");
    db_.advance(10s);
    EXPECT_EQ(ends(), "210");
    gate_.open();
}

TEST_F(WorkerLease, GoesOnDuringAStop)
{
    auto run = start_waiting(1, {.visibility = 3s, .soft_deadline = 60s, .hard_deadline = 60s});
    run.cancel();
    for (int i = 0; i < 50; ++i) {
        db_.advance(1s);
    }
    EXPECT_EQ(ends(), "153");
    gate_.open();
    db_.settle();
    EXPECT_TRUE(run.is_done());
    EXPECT_EQ(live_jobs(), 0U);
}

} // namespace
