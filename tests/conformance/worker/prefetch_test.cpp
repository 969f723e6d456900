#include "conformance/worker/worker_fixture.hpp"

#include <skein/testing/drain.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::SizeIs;

class Prefetch : public conformance::worker_fixture {
protected:
    /// The ids of jobs count from 1.
    void add(std::size_t count, const enqueue_options& options = {})
    {
        db_.run(queue_.enqueue_many(std::vector<new_job>(count, new_job("1", options))));
    }

    auto gated_handler()
    {
        return [this](job& held) {
            started_.push_back(held.id());
            claims_.push_back(held.fence().claim_number());
            return gate_.pass();
        };
    }

    support::operation<void> start_prefetching(std::size_t prefetch)
    {
        return start(gated_handler(), {.concurrency = 1, .prefetch = prefetch, .visibility = 9s});
    }

    void open_gate()
    {
        gate_.open();
        db_.settle();
    }

    std::int64_t attempts_left(std::int64_t id)
    {
        const job_info stored = info_of(id);
        return stored.max_attempts - stored.attempts;
    }

    std::vector<std::int64_t> started_;
    std::vector<std::int64_t> claims_;
};

TEST_F(Prefetch, StopsOnceThePayloadsReachSixteenMebibytes)
{
    add(1);
    const std::string payload = '"' + std::string(std::size_t{8} * 1024 * 1024 - 2, 'x') + '"';
    for (int count = 0; count != 3; ++count) {
        enqueue(payload);
    }
    auto run = start_prefetching(10);
    EXPECT_EQ(counts().processing, 3U);
    open_gate();
    EXPECT_THAT(started_, ElementsAre(1, 2, 3, 4));
    stop(run);
}

TEST_F(Prefetch, LeasesAtMostThePrefetchCountAheadAndKeepsJobOrder)
{
    add(9);
    auto run = start_prefetching(4);
    EXPECT_THAT(started_, ElementsAre(1));
    EXPECT_EQ(counts().processing, 5U);
    open_gate();
    EXPECT_THAT(started_, ElementsAre(1, 2, 3, 4, 5, 6, 7, 8, 9));
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(Prefetch, GivesJobsBackUncountedAfterTheyHaveWaitedForASecond)
{
    add(3);
    auto run = start_prefetching(2);
    db_.advance(999ms);
    EXPECT_EQ(counts().processing, 3U);
    db_.advance(1ms);
    EXPECT_EQ(counts().pending, 2U);
    db_.pass(30s, 1s);
    EXPECT_EQ(counts().pending, 2U) << "they are left to other workers while no slot is free";
    EXPECT_EQ(attempts_left(2), 3);
    EXPECT_EQ(attempts_left(3), 3);
    open_gate();
    EXPECT_THAT(started_, ElementsAre(1, 2, 3));
    stop(run);
}

TEST_F(Prefetch, GivesWaitingJobsBackUncountedAsSoonAsItStops)
{
    add(3);
    auto run = start_prefetching(2);
    run.cancel();
    db_.settle();
    EXPECT_EQ(counts().pending, 2U);
    EXPECT_EQ(attempts_left(2), 3);
    EXPECT_EQ(attempts_left(3), 3);
    open_gate();
    EXPECT_TRUE(run.is_done());
    EXPECT_THAT(started_, ElementsAre(1));
}

TEST_F(Prefetch, MakesAnUrgentJobWaitOnlyForThePrefetchedOnes)
{
    add(5);
    auto run = start_prefetching(2);
    add(1, {.priority = 9});
    open_gate();
    EXPECT_THAT(started_, ElementsAre(1, 2, 3, 6, 4, 5));
    stop(run);
}

TEST_F(Prefetch, NeverStartsAJobThatWasCancelledOrAskedToStop)
{
    add(1);
    auto run = start(gated_handler(), {.concurrency = 2, .prefetch = 3});
    db_.advance(500ms); // so that the heartbeat checks the next jobs before they are given back
    add(4);
    ASSERT_EQ(counts().processing, 5U);
    EXPECT_TRUE(db_.run(queue_.cancel(3)));
    EXPECT_TRUE(db_.run(queue_.request_stop(4)));
    db_.advance(500ms);
    open_gate();
    EXPECT_THAT(started_, ElementsAre(1, 2, 5));
    EXPECT_EQ(state_of(4), "dead: the job was asked to stop");
    stop(run);
}

TEST_F(Prefetch, SkipsJobsInTheirLastAttemptWhileAnotherJobRuns)
{
    add(20, {.max_attempts = 1});
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        claims_.push_back(held.fence().claim_number());
        const queue_counts jobs = co_await queue_.counts();
        EXPECT_EQ(jobs.processing, 1U);
    };
    auto run = start(handler, {.concurrency = 1, .prefetch = 10});
    EXPECT_THAT(claims_, SizeIs(20));
    EXPECT_THAT(claims_, Each(1));
    stop(run);
}

TEST_F(Prefetch, StopsAtAJobThatACrashWouldMakeASuspect)
{
    add(3);
    add(5, {.max_attempts = 2});
    auto run = start_prefetching(10);
    EXPECT_EQ(counts().processing, 3U);
    open_gate();
    EXPECT_THAT(claims_, ::testing::AllOf(SizeIs(8), Each(1)));
    stop(run);
}

TEST_F(Prefetch, StopsInAllQueuesAtAJobInItsLastAttempt)
{
    add(2);
    add(1, {.max_attempts = 1});
    add(1);
    const queue later = db_.database().queue("later");
    db_.run(later.enqueue("1"));
    const queue_choice both{queue_, later};
    auto run = db_.launch(skein::run(both, gated_handler(), {.concurrency = 1, .prefetch = 10}));
    EXPECT_EQ(counts().processing, 2U);
    EXPECT_EQ(state_of(5), "pending");
    open_gate();
    EXPECT_THAT(started_, ElementsAre(1, 2, 3, 4, 5));
    EXPECT_THAT(claims_, Each(1));
    stop(run);
}

TEST_F(Prefetch, LeavesAloneTheJobsOfACrashedWorker)
{
    add(1);
    static_cast<void>(claim({.visibility = 10s}).detach());
    db_.advance(11s);
    add(1, {.priority = 1});
    auto run = start_prefetching(10);
    EXPECT_THAT(started_, ElementsAre(2));
    EXPECT_EQ(info_of(1).attempts, 1);
    open_gate();
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(Prefetch, DrainsJobsOfEverySort)
{
    for (int round = 0; round != 5; ++round) {
        add(7);
        add(2, {.max_attempts = 1});
        add(3, {.concurrency = {.key = "k", .limit = 2}});
    }
    gate_.open();
    db_.run(skein::testing::drain(queue_, gated_handler(), {.concurrency = 3, .prefetch = 1000}));
    EXPECT_THAT(started_, SizeIs(60));
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(Prefetch, MoreThanAThousandIsRefused)
{
    auto run = start_prefetching(1001);
    EXPECT_THAT([&] { run.result(); },
                ::testing::ThrowsMessage<error>(::testing::HasSubstr("prefetch: 1001")));
}

} // namespace
