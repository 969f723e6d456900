// The renewal of a claim loop's leases, with real threads.

#include "support/asio.hpp"
#include "support/manual_database.hpp"
#include "support/test_storage.hpp"

#include <skein/skein.hpp>
#include <skein/testing/manual_clock.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <thread>
#include <utility>

namespace {

using namespace std::chrono_literals;
using namespace skein;

asio::awaitable<void> claim_into(queue source, job* held)
{
    co_await source.enqueue("1");
    *held = co_await source.claim();
}

TEST(HeldJob, DoesNotKeepAContextRunning)
{
    for (const bool has_own_thread : {true, false}) {
        const support::test_storage storage;
        const database_options options = support::manual_database::quick();
        asio::io_context io;
        const database db =
            has_own_thread ? storage.open(options) : storage.open(io.get_executor(), options);
        job held;
        asio::co_spawn(io, claim_into(db.queue("q"), &held), asio::detached);
        io.run();

        auto is_acknowledged = asio::co_spawn(io, held.ack(), asio::use_future);
        io.restart();
        io.run();
        EXPECT_TRUE(is_acknowledged.get());
    }
}

TEST(HeldJob, IsRenewedWhileItsLoopBlocksItsThread)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    database_options options = support::manual_database::quick();
    options.clock = time;
    const support::test_storage storage;
    const database db = storage.open(options);
    const queue jobs = db.queue("q");
    sync_wait(jobs.enqueue("1"));
    job held = sync_wait(jobs.claim());
    for (int third = 0; third != 5; ++third) {
        time->advance(100s);
        while (held.leased_until() < time->wall_now() + 300s) {
            std::this_thread::yield();
        }
    }
    EXPECT_FALSE(sync_wait(jobs.try_claim()));
    EXPECT_TRUE(sync_wait(held.ack()));
}

} // namespace
