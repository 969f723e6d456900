// A round of overdue heartbeats is finished, even if it needs many commits.

#include "conformance/worker/worker_fixture.hpp"

#include <skein/batch.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class ManyLeases : public conformance::worker_fixture {};

TEST_F(ManyLeases, OfAWorkerAreRenewedAfterAStall)
{
    db_.run(queue_.enqueue_many(std::vector<std::string>(2500, "1")));
    const auto wait = [&](batch<std::string_view>& /*jobs*/) { return gate_.pass(); };
    auto run = start(batched(wait), {.concurrency = 25});
    ASSERT_EQ(counts().processing, 2500U);

    db_.advance(25s);
    db_.run(db_.database().queue("other").enqueue("1"));
    db_.pass(10s, 1s);
    EXPECT_TRUE(is_empty()) << "the first leases have ended by now";

    gate_.open();
    stop(run);
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(ManyLeases, OfClaimLoopsAreRenewedAfterAStall)
{
    db_.run(queue_.enqueue_many(std::vector<std::string>(20'000, "1")));
    std::vector<job> held;
    while (held.size() != 20'000) {
        std::ranges::move(db_.run(queue_.claim_many(1000)), std::back_inserter(held));
    }

    db_.advance(250s);
    db_.run(db_.database().queue("other").enqueue("1"));
    EXPECT_GE(std::ranges::min_element(held, {}, &job::leased_until)->leased_until(),
              db_.now() + 300s);
    EXPECT_EQ(std::ranges::count(db_.run(queue_.ack_many(held)), true), 20'000);
}

} // namespace
