#include "core/poll_pacer.hpp"

#include <gtest/gtest.h>

#include <chrono>

namespace {

using namespace std::chrono_literals;
using skein::core::poll_pacer;

constexpr poll_pacer::time_point hinted_at{1h};

TEST(PollPacer, PollsOftenFromAHintUntilItsCommitAppears)
{
    poll_pacer pacer;
    EXPECT_EQ(pacer.pause(), 100ms);
    pacer.on_hint(false, hinted_at);
    pacer.on_poll(false, hinted_at + 1ms);
    EXPECT_EQ(pacer.pause(), 100us);
    pacer.on_poll(true, hinted_at + 2ms);
    EXPECT_EQ(pacer.pause(), 100ms);
}

TEST(PollPacer, BecomesIdleIfNoCommitFollowsAHint)
{
    poll_pacer pacer;
    pacer.on_hint(false, hinted_at);
    pacer.on_poll(false, hinted_at + 99ms);
    EXPECT_EQ(pacer.pause(), 100us);
    pacer.on_poll(false, hinted_at + 100ms);
    EXPECT_EQ(pacer.pause(), 100ms);
}

TEST(PollPacer, DoublesItsPausesIfACommitAppearsWithTheHint)
{
    poll_pacer pacer;
    pacer.on_hint(true, hinted_at);
    for (auto expected = 100us; expected < 100ms; expected *= 2) {
        EXPECT_EQ(pacer.pause(), expected);
        pacer.on_poll(false, hinted_at);
    }
    EXPECT_EQ(pacer.pause(), 100ms);
}

} // namespace
