#include "support/asio.hpp"
#include "support/test_storage.hpp"
#include "threads/contexts.hpp"
#include "threads/rival_times.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <random>

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

namespace {

using namespace asio::experimental::awaitable_operators;
using namespace std::chrono_literals;
using skein::message;
using skein::threads::contexts;
using skein::threads::quick;
using skein::threads::rethrow;

struct message_tally {
    std::atomic<int> published = 0;
    std::atomic<int> acknowledged = 0;
    std::atomic<int> claimed = 0;
    int wanted = 0;
};

/// What a worker may do with a message: finish it, give it back, or drop it.
asio::awaitable<void> handle(message held, std::minstd_rand& random, message_tally& counts)
{
    ++counts.claimed;
    switch (random() % 4) {
    case 0:
        break;
    case 1: {
        const bool is_ours = co_await held.nack();
        EXPECT_TRUE(is_ours);
        break;
    }
    default: {
        const bool is_ours = co_await held.ack();
        EXPECT_TRUE(is_ours);
        ++counts.acknowledged;
    }
    }
}

/// Claims repeatedly, against a timer that often wins.
asio::awaitable<void> race(skein::transport queue, unsigned seed, message_tally& counts)
{
    std::minstd_rand random(seed);
    asio::steady_timer timer(co_await asio::this_coro::executor);
    skein::threads::rival_times times;
    while (counts.acknowledged < counts.wanted) {
        timer.expires_after(times.next(random));
        auto first = co_await (queue.claim() || timer.async_wait(asio::use_awaitable));
        times.note(first.index() == 0);
        if (first.index() == 0) {
            message held = std::get<0>(std::move(first));
            co_await handle(std::move(held), random, counts);
        }
    }
}

/// Claims with the library's own time limit instead of a timer.
asio::awaitable<void> limit(skein::transport queue, unsigned seed, message_tally& counts)
{
    std::minstd_rand random(seed);
    while (counts.acknowledged < counts.wanted) {
        const skein::duration how_long = std::chrono::microseconds(random() % 3000);
        std::optional<message> held = co_await queue.claim_within(how_long);
        if (held) {
            message taken = *std::move(held);
            co_await handle(std::move(taken), random, counts);
        }
    }
}

/// A message that is dropped twice parks its group for seconds.
asio::awaitable<void> end_pauses(skein::transport queue)
{
    for (const auto& group : co_await queue.groups({.state = skein::group_state::parked})) {
        co_await queue.unpark(group.name);
    }
}

/// Afterwards it keeps the workers supplied.
asio::awaitable<void> publish(skein::transport queue, int number, int count, message_tally& counts)
{
    for (int index = 0; index < count; ++index) {
        const std::string group = std::to_string(number) + "-" + std::to_string(index % 7);
        co_await queue.publish(group, "m");
        ++counts.published;
    }
    asio::steady_timer timer(co_await asio::this_coro::executor);
    while (counts.acknowledged < counts.wanted) {
        co_await end_pauses(queue);
        timer.expires_after(20ms);
        co_await timer.async_wait(asio::use_awaitable);
    }
}

asio::awaitable<int> count_the_rest(skein::transport queue, int expected)
{
    int count = 0;
    for (int rounds = 0; rounds != 600;) { // a drop may still be on its way
        std::optional<message> held = co_await queue.claim_within(100ms);
        if (!held && count >= expected) {
            break;
        }
        if (!held) {
            co_await end_pauses(queue);
            ++rounds;
            continue;
        }
        const bool is_ours = co_await held->ack();
        count += is_ours ? 1 : 0;
    }
    co_return count;
}

class Conservation : public ::testing::Test {
protected:
    /// Far longer than the test, so that a message leased to nobody would be missing at the end.
    static skein::transport_options long_leases()
    {
        skein::transport_options options;
        options.visibility = 1h;
        return options;
    }

    void expect_conserved(const skein::transport& queue, const message_tally& counts)
    {
        asio::io_context context;
        auto rest =
            asio::co_spawn(context, count_the_rest(queue, counts.published - counts.acknowledged),
                           asio::use_future);
        context.run();
        EXPECT_EQ(counts.published, counts.acknowledged + rest.get());
        EXPECT_GT(counts.claimed, counts.acknowledged) << "nothing was ever given back";
    }

    skein::support::test_storage storage_;
};

TEST_F(Conservation, HoldsWhenClaimsRaceWithTimersOnManyThreads)
{
    const skein::database database = storage_.open(quick());
    const skein::transport queue = database.transport(long_leases());
    message_tally counts;
    counts.wanted = 1500;
    contexts threads(3);
    for (int index = 0; index < 3; ++index) {
        for (unsigned seed = 0; seed < 6; ++seed) {
            asio::co_spawn(threads[index], race(queue, seed + 1, counts), rethrow);
            asio::co_spawn(threads[index], limit(queue, seed + 100, counts), rethrow);
        }
        asio::co_spawn(threads[index], publish(queue, index, 550, counts), rethrow);
    }
    threads.run();
    expect_conserved(queue, counts);
}

TEST_F(Conservation, HoldsWhenClaimsRaceWithTimersOnStrandsOfAPool)
{
    asio::thread_pool pool(3);
    const skein::database database = storage_.open(pool.get_executor(), quick());
    const skein::transport queue = database.transport(long_leases());
    message_tally counts;
    counts.wanted = 500;
    std::vector<std::future<void>> workers;
    for (unsigned index = 0; index < 12; ++index) {
        workers.push_back(asio::co_spawn(asio::make_strand(pool), race(queue, index + 1, counts),
                                         asio::use_future));
    }
    for (int index = 0; index < 3; ++index) {
        workers.push_back(asio::co_spawn(asio::make_strand(pool),
                                         publish(queue, index, 185, counts), asio::use_future));
    }
    for (std::future<void>& worker : workers) {
        EXPECT_NO_THROW(worker.get());
    }
    expect_conserved(queue, counts);
}

TEST_F(Conservation, HoldsWhenTwoDatabasesShareTheirStorage)
{
    const skein::database first = storage_.open(quick());
    const skein::database second = storage_.open(quick());
    message_tally counts;
    counts.wanted = 400;
    contexts threads(2);
    for (unsigned seed = 0; seed < 4; ++seed) {
        asio::co_spawn(threads[0], race(first.transport(long_leases()), seed + 1, counts), rethrow);
        asio::co_spawn(threads[1], race(second.transport(long_leases()), seed + 50, counts),
                       rethrow);
    }
    asio::co_spawn(threads[0], publish(first.transport(), 1, 220, counts), rethrow);
    asio::co_spawn(threads[1], publish(second.transport(), 2, 220, counts), rethrow);
    threads.run();
    expect_conserved(first.transport(long_leases()), counts);
}

} // namespace
