#include "backend/suspect_gate.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

namespace {

using namespace std::chrono_literals;
using skein::backend::suspect_gate;

class SuspectGate : public ::testing::Test {
protected:
    /// Twenty workers claim all the time. The claim of each is under way when the next one begins.
    void pass_busy_second()
    {
        for (int turn = 0; turn != 1000; ++turn) {
            now_ += 1ms;
            if (turn % 3 == 0) {
                under_way_ = nullptr;
            }
            if (auto pass = gate_.try_reserve("busy " + std::to_string(turn % 20), now_)) {
                under_way_ = std::move(pass);
            }
        }
    }

    suspect_gate gate_;
    suspect_gate::pass under_way_;
    skein::runtime::steady_time now_;
};

TEST_F(SuspectGate, LetsAQuietClaimantInAtItsNextTryBesideManyBusyOnes)
{
    for (int round = 0; round != 10; ++round) {
        pass_busy_second();
        ASSERT_FALSE(gate_.try_reserve("quiet", now_));
        pass_busy_second();
        EXPECT_TRUE(gate_.try_reserve("quiet", now_));
    }
}

TEST_F(SuspectGate, IsNotHeldUpByAClaimantThatDoesNotComeBack)
{
    under_way_ = gate_.try_reserve("first", now_);
    EXPECT_FALSE(gate_.try_reserve("gone", now_));
    under_way_ = nullptr;
    EXPECT_FALSE(gate_.try_reserve("later", now_ + 1s));
    EXPECT_TRUE(gate_.try_reserve("later", now_ + 2s));
}

TEST_F(SuspectGate, IsNotHeldUpByEachClaimantThatSeldomAsks)
{
    under_way_ = gate_.try_reserve("first", now_);
    for (const char* const claimant : {"gone", "seldom", "later"}) {
        EXPECT_FALSE(gate_.try_reserve(claimant, now_));
    }
    under_way_ = nullptr;
    EXPECT_FALSE(gate_.try_reserve("seldom", now_ + 900ms));
    EXPECT_TRUE(gate_.try_reserve("later", now_ + 1s));
}

} // namespace
