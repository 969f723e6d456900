#include "conformance/worker/batch_fixture.hpp"
#include "support/recording_observer.hpp"
#include "support/refusal.hpp"

#include <cmath>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class BatchWorker : public conformance::batch_fixture {};

TEST_F(BatchWorker, TakesTheDueJobsInClaimOrderWithoutWaiting)
{
    add_jobs(6);
    add_jobs(1, {.priority = 1});
    auto run = start_batches({.max_size = 3});
    EXPECT_THAT(batches_, ElementsAre("7 1 2", "3 4 5", "6"));
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(BatchWorker, WaitsFromTheFirstJobUntilTheBatchIsFullOrOverdue)
{
    auto run = start_batches({.max_size = 3, .max_wait = 2s});
    db_.advance(5s);
    add_jobs(1);
    db_.advance(1999ms);
    add_jobs(1);
    EXPECT_THAT(batches_, IsEmpty());
    db_.advance(1ms);
    EXPECT_THAT(batches_, ElementsAre("1 2"));
    add_jobs(3);
    EXPECT_THAT(batches_, ElementsAre("1 2", "3 4 5"));
    stop(run);
}

TEST_F(BatchWorker, DoesNotWaitInADrain)
{
    add_jobs(3);
    EXPECT_EQ(drain_batches({.max_size = 2, .max_wait = 1h}).finished, 3U);
    EXPECT_THAT(batches_, ElementsAre("1 2", "3"));
}

TEST_F(BatchWorker, CountsBatchesAsSlotsAndJobsAsOutcomes)
{
    add_jobs(7);
    waits_at_gate_ = true;
    auto run = start_batches({.max_size = 3}, {.concurrency = 2});
    EXPECT_THAT(batches_, ElementsAre("1 2 3", "4 5 6"));
    db_.pass(3s, 1s);
    const worker_info busy = db_.run(db_.database().workers()).at(0);
    EXPECT_EQ(busy.busy_slots, 2U);
    EXPECT_EQ(busy.jobs.size(), 6U);

    gate_.open();
    db_.pass(4s, 1s);
    EXPECT_EQ(db_.run(db_.database().workers()).at(0).finished, 7);
    stop(run);
}

TEST_F(BatchWorker, ReportsEachJobToObservers)
{
    add_jobs(3);
    const auto recorder = std::make_shared<support::recording_observer>();
    support::manual_database observed = db_.beside({.observer = recorder});
    observed.run(skein::testing::drain(observed.database().queue("q"), batched(handler_)));
    const auto claim_event = ::testing::HasSubstr("claimed");
    const auto ack_event = ::testing::HasSubstr("acked");
    EXPECT_THAT(recorder->take_deeds(), ElementsAre(claim_event, claim_event, claim_event,
                                                    ack_event, ack_event, ack_event));
}

TEST_F(BatchWorker, KeepsAllLeasesWhileABatchFillsAndRuns)
{
    add_jobs(2);
    waits_at_gate_ = true;
    auto run = start_batches({.max_wait = 6s}, {.concurrency = 1, .visibility = 3s});
    for (int second = 0; second != 12; ++second) {
        db_.advance(1s);
        EXPECT_TRUE(is_empty());
    }
    gate_.open();
    stop(run);
    EXPECT_THAT(batches_, ElementsAre("1 2"));
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(BatchWorker, GivesJobsBackUncountedWhenItStops)
{
    add_jobs(5);
    waits_at_gate_ = true;
    auto run = start_batches({.max_size = 3, .max_wait = 1h}, {.soft_deadline = 1s});
    EXPECT_EQ(counts().processing, 5U);
    run.cancel();
    db_.settle();
    EXPECT_EQ(counts().processing, 3U) << "the batch that was filling is given back at once";
    db_.advance(1s);
    EXPECT_TRUE(run.is_done());
    EXPECT_THAT(batches_, ElementsAre("1 2 3"));
    for (std::int64_t id = 1; id <= 5; ++id) {
        expect_given_back(id);
    }
}

TEST_F(BatchWorker, KeepsTheOrderOfReleasedJobsWithOneSlot)
{
    add_jobs(4, {.max_attempts = 2});
    db_.advance(5s);
    action_ = [this](batch<int>& jobs) {
        if (batches_.size() <= 3) {
            std::ranges::for_each(jobs, &batch_item<int>::mark_released);
        }
    };
    auto run = start_batches({.max_size = 2});
    EXPECT_THAT(batches_, ElementsAre("1 2", "1 2", "1 2", "1 2", "3 4"));
    stop(run);
}

TEST_F(BatchWorker, RunsABatchThatAKeyKeepsFromFilling)
{
    add_jobs(4, {.concurrency = {.key = "k", .limit = 2}});
    auto run = start_batches({.max_size = 3, .max_wait = 1s});
    db_.pass(2s, 1s);
    EXPECT_THAT(batches_, ElementsAre("1 2", "3 4"));
    stop(run);
}

TEST_F(BatchWorker, RunsABatchThatACapacityKeepsFromFilling)
{
    db_.run(queue_.replace_settings({.max_jobs = 2}));
    add_jobs(2);
    auto run = start_batches({.max_size = 3, .max_wait = 1s});
    auto third = db_.launch(queue_.enqueue("3"));
    db_.pass(3s, 1s);
    EXPECT_THAT(batches_, ElementsAre("1 2", "3"));
    EXPECT_TRUE(third.is_done());
    stop(run);
}

TEST_F(BatchWorker, UsesOnePermitOfAStoredRateForEachJob)
{
    db_.run(queue_.replace_settings({.rate = paced(1, 1min, 3)}));
    add_jobs(5);
    drain_batches();
    EXPECT_THAT(batches_, ElementsAre("1 2 3"));
}

TEST_F(BatchWorker, WaitsForOnePermitOfAThrottleForEachBatch)
{
    add_jobs(6);
    const rate_limit limit = db_.database().rate_limit("calls", paced(1, 4s));
    auto run = start(batched(throttled(limit, handler_), {.max_size = 2}),
                     {.concurrency = 1, .time_limit = 1s});
    db_.pass(3s, 1s);
    EXPECT_THAT(batches_, ElementsAre("1 2"));
    db_.pass(2s, 1s);
    EXPECT_THAT(batches_, ElementsAre("1 2", "3 4"));
    stop(run);
    expect_given_back(5);
    expect_given_back(6);
}

TEST_F(BatchWorker, RunsAPlainFunctionOnItsExecutor)
{
    add_jobs(4);
    asio::io_context pool;
    const auto function = [this](batch<int>& jobs, const std::stop_token&) {
        record(jobs);
        jobs[1].mark_dead("bad");
    };
    auto run = start(batched(blocking(pool, function), {.max_size = 2}),
                     {.concurrency = 1, .time_limit = 1s});
    db_.pass(2s, 1s);
    EXPECT_THAT(batches_, IsEmpty());
    pool.poll();
    db_.settle();
    EXPECT_THAT(batches_, ElementsAre("1 2"));
    EXPECT_EQ(state_of(2), "dead: bad");
    stop(run);
    expect_given_back(3);
    expect_given_back(4);
}

TEST_F(BatchWorker, SkipsTheStepsOfAllJobsWhenMiddlewareRepeatsTheHandler)
{
    add_jobs(3);
    int effects = 0;
    handler_ = [&](batch<int>& jobs) -> asio::awaitable<void> {
        record(jobs);
        for (batch_item<int>& item : jobs) {
            co_await item.job().step("effect", [&] { ++effects; });
        }
    };
    const auto call_twice = [](batch<int>&, const auto& next) -> asio::awaitable<void> {
        co_await next();
        co_await next();
    };
    db_.run(skein::testing::drain(queue_, batched(around(call_twice, handler_))));
    EXPECT_THAT(batches_, ElementsAre("1 2 3", "1 2 3"));
    EXPECT_EQ(effects, 3);
}

TEST_F(BatchWorker, SuspendsOnlyTheJobThatWaits)
{
    add_jobs(4, {.max_attempts = 2});
    handler_ = [this](batch<int>& jobs) -> asio::awaitable<void> {
        record(jobs);
        try {
            co_await jobs[0].job().sleep("nap", 1h);
        } catch (const suspension&) {
            if (jobs.size() == 4) {
                throw;
            }
        }
    };
    EXPECT_EQ(drain_batches(), (skein::testing::drain_counts{.finished = 2, .suspended = 2}));
    EXPECT_THAT(batches_, ElementsAre("1 2 3 4", "2 3 4"));
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_F(BatchWorker, SuspensionThatEscapesCostsTheOtherJobsNoClaim)
{
    add_jobs(4, {.max_attempts = 2});
    int effects = 0;
    handler_ = [&](batch<int>& jobs) -> asio::awaitable<void> {
        record(jobs);
        for (batch_item<int>& item : jobs) {
            EXPECT_EQ(item.job().fence().claim_number(), 1);
            co_await item.job().step("effect", [&] { ++effects; });
        }
        co_await jobs[0].job().sleep("nap", 1h);
    };
    EXPECT_EQ(drain_batches().suspended, 4U);
    EXPECT_THAT(batches_, ElementsAre("1 2 3 4", "2 3 4", "3", "4"));
    EXPECT_EQ(effects, 4);
}

TEST_F(BatchWorker, RefusesInvalidOptions)
{
    const auto expect_invalid = [&](const char* name, batch_options limits, std::size_t ahead = 0) {
        support::expect_refused(name, [&] {
            return skein::run(queue_, batched(handler_, limits), {.prefetch = ahead});
        });
    };
    expect_invalid("max_size: 0", {.max_size = 0});
    expect_invalid("max_size: 1001", {.max_size = 1001});
    expect_invalid("max_wait", {.max_wait = -1s});
    expect_invalid("max_wait", {.max_wait = 25h});
    expect_invalid("max_wait", {.max_wait = duration(std::nan(""))});
    expect_invalid("prefetch: 5", {}, 5);
}

/// Batches of jobs whose payloads differ in size.
class BatchBytes : public conformance::batch_fixture {
protected:
    BatchBytes()
    {
        for (const char* const payload : {"10", "20", "30", "123456", "1", "2345"}) {
            enqueue(payload);
        }
    }
};

TEST_F(BatchBytes, LimitTheClaimAndLetALargerJobRunAlone)
{
    action_ = [](batch<int>& jobs) { EXPECT_EQ(jobs[0].job().fence().claim_number(), 1); };
    drain_batches({.max_bytes = 5});
    EXPECT_THAT(batches_, ElementsAre("10 20", "30", "123456", "1 2345"));
}

TEST_F(BatchBytes, EndTheWaitForMoreJobs)
{
    auto run = start_batches({.max_wait = 1h, .max_bytes = 5});
    EXPECT_THAT(batches_, ElementsAre("10 20", "30", "123456", "1 2345"));
    stop(run);
}

TEST_F(BatchBytes, MustNotBeZero)
{
    EXPECT_THAT([&] { drain_batches({.max_bytes = 0}); },
                ::testing::ThrowsMessage<error>(::testing::HasSubstr("max_bytes: 0")));
}

} // namespace
