#include "support/asio.hpp"
#include "support/test_storage.hpp"
#include "threads/contexts.hpp"
#include "threads/rival_times.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <random>

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

namespace {

using namespace asio::experimental::awaitable_operators;
using namespace std::chrono_literals;
using skein::job;
using skein::threads::contexts;
using skein::threads::quick;
using skein::threads::rethrow;

struct job_tally {
    std::atomic<int> enqueued = 0;
    std::atomic<int> acknowledged = 0;
    std::atomic<int> claimed = 0;
    int wanted = 0;
};

/// What a worker may do with a job: finish it, give it back in one way or another, or drop it.
asio::awaitable<void> handle(job held, std::minstd_rand& random, job_tally& counts)
{
    ++counts.claimed;
    bool is_ours = true;
    switch (random() % 9) {
    case 0:
        break;
    case 1:
        EXPECT_EQ(held.payload(), "null");
        held.retry(0s); // the handle is dropped before the commit
        break;
    case 2: {
        const skein::retry_outcome outcome = co_await held.retry(0s);
        EXPECT_EQ(outcome, skein::retry_outcome::waiting);
        break;
    }
    case 3:
        is_ours = co_await held.release();
        break;
    case 4:
        is_ours = co_await held.snooze(0s);
        break;
    case 5:
        is_ours = co_await held.extend(1h);
        held.release();
        break;
    default:
        is_ours = co_await held.ack();
        ++counts.acknowledged;
    }
    EXPECT_TRUE(is_ours);
}

/// Claims repeatedly, against a timer that often wins.
asio::awaitable<void> race(skein::queue_choice queues, unsigned seed, job_tally& counts)
{
    std::minstd_rand random(seed);
    asio::steady_timer timer(co_await asio::this_coro::executor);
    skein::threads::rival_times times;
    while (counts.acknowledged < counts.wanted) {
        timer.expires_after(times.next(random));
        auto first = co_await (queues.claim() || timer.async_wait(asio::use_awaitable));
        times.note(first.index() == 0);
        if (first.index() == 0) {
            job held = std::get<0>(std::move(first));
            co_await handle(std::move(held), random, counts);
        }
    }
}

/// Claims several at once, with the library's own limit.
asio::awaitable<void> limit(skein::queue queue, unsigned seed, job_tally& counts)
{
    std::minstd_rand random(seed);
    while (counts.acknowledged < counts.wanted) {
        const skein::duration how_long = std::chrono::microseconds(random() % 3000);
        std::vector<job> held = co_await queue.claim_many_within(how_long, 1 + random() % 4);
        for (job& claimed_job : held) {
            job taken = std::move(claimed_job);
            co_await handle(std::move(taken), random, counts);
        }
    }
}

/// A job that is dropped twice pauses for seconds.
asio::awaitable<void> end_pauses(skein::queue queue)
{
    co_await queue.change_many({.state = skein::live_state::scheduled}, {.due = 0s});
}

/// Afterwards it keeps the workers supplied.
asio::awaitable<void> enqueue(skein::queue queue, int count, job_tally& counts)
{
    for (int index = 0; index < count; ++index) {
        const skein::enqueued_job job = co_await queue.enqueue("null", {.priority = index % 3});
        EXPECT_TRUE(job.is_created());
        ++counts.enqueued;
    }
    asio::steady_timer timer(co_await asio::this_coro::executor);
    while (counts.acknowledged < counts.wanted) {
        co_await end_pauses(queue);
        timer.expires_after(20ms);
        co_await timer.async_wait(asio::use_awaitable);
    }
}

/// Ends the pauses of dropped jobs, and looks again for those whose drop is still being written.
asio::awaitable<int> count_the_rest(std::vector<skein::queue> members, int expected)
{
    const skein::queue_choice queues(members);
    int count = 0;
    for (int rounds = 0; rounds != 600;) {
        std::optional<job> held = co_await queues.claim_within(100ms);
        if (!held && count >= expected) {
            break;
        }
        if (!held) {
            for (const skein::queue& member : members) {
                co_await end_pauses(member);
            }
            ++rounds;
            continue;
        }
        const bool is_ours = co_await held->ack();
        count += is_ours ? 1 : 0;
    }
    co_return count;
}

class JobConservation : public ::testing::Test {
protected:
    /// Leases far longer than the test, so that a job leased to nobody would be missing at the end;
    /// and unlimited attempts.
    static skein::queue open(const auto& database, const char* name)
    {
        return database.queue(name, {.visibility = 1h, .max_attempts = 1'000'000});
    }

    static void expect_conserved(const std::vector<skein::queue>& queues, const job_tally& counts)
    {
        asio::io_context context;
        auto rest =
            asio::co_spawn(context, count_the_rest(queues, counts.enqueued - counts.acknowledged),
                           asio::use_future);
        context.run();
        EXPECT_EQ(counts.enqueued, counts.acknowledged + rest.get());
        EXPECT_GT(counts.claimed, counts.acknowledged) << "nothing was ever given back";
    }

    static void race_on_many_threads(const auto& database)
    {
        const skein::queue first = open(database, "first");
        const skein::queue second = open(database, "second");
        const skein::queue_choice both{first, second};
        job_tally counts;
        counts.wanted = 1500;
        contexts threads(3);
        for (int index = 0; index < 3; ++index) {
            for (unsigned seed = 0; seed < 6; ++seed) {
                asio::co_spawn(threads[index], race(both, seed + 1, counts), rethrow);
                asio::co_spawn(threads[index], limit(first, seed + 100, counts), rethrow);
            }
            asio::co_spawn(threads[index], enqueue(first, 400, counts), rethrow);
            asio::co_spawn(threads[index], enqueue(second, 150, counts), rethrow);
        }
        threads.run();
        expect_conserved({first, second}, counts);
    }

    skein::support::test_storage storage_;
};

TEST_F(JobConservation, HoldsWhenClaimsRaceWithTimersOnManyThreads)
{
    race_on_many_threads(storage_.open(quick()));
}

TEST_F(JobConservation, HoldsWhenTwoDatabasesShareTheirStorage)
{
    const skein::database one = storage_.open(quick());
    const skein::database other = storage_.open(quick());
    job_tally counts;
    counts.wanted = 400;
    contexts threads(2);
    for (unsigned seed = 0; seed < 4; ++seed) {
        asio::co_spawn(threads[0], race(skein::queue_choice{open(one, "q")}, seed + 1, counts),
                       rethrow);
        asio::co_spawn(threads[1], limit(open(other, "q"), seed + 50, counts), rethrow);
    }
    asio::co_spawn(threads[0], enqueue(open(one, "q"), 220, counts), rethrow);
    asio::co_spawn(threads[1], enqueue(open(other, "q"), 220, counts), rethrow);
    threads.run();
    expect_conserved({open(one, "q")}, counts);
}

} // namespace
