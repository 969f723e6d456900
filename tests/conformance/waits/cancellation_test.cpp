#include "conformance/waits/scene.hpp"
#include "support/asio.hpp"
#include "support/pass_turns.hpp"

#include <map>

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

namespace {

using namespace std::chrono_literals;
using namespace skein::conformance;
using namespace skein;
using namespace asio::experimental::awaitable_operators;
using support::pass_turns;

template <class Kind>
class CancelledWait : public ::testing::Test {};
TYPED_TEST_SUITE(CancelledWait, every_kind, kind_names);

TYPED_TEST(CancelledWait, TakesNothingAndLeavesNothingBehind)
{
    for (const auto type : {asio::cancellation_type::terminal, asio::cancellation_type::partial,
                            asio::cancellation_type::total}) {
        scene<TypeParam> env;
        auto wait = env.start();
        EXPECT_NE(env.db.clock().alarms(), env.alarms_at_rest);
        wait.cancel(type);
        env.db.settle();
        EXPECT_EQ(wait.error(), support::operation_aborted);
        env.db.advance(2s); // when a claim would have registered its worker
        EXPECT_EQ(env.db.clock().alarms(), env.alarms_at_rest);
        env.serve();
        EXPECT_TRUE(env.try_now());
    }
}

TYPED_TEST(CancelledWait, LosesNothingAtAnyCancellationPoint)
{
    scene<TypeParam> env;
    std::map<bool, int> outcomes;
    for (const bool has_begun : {false, true}) {
        bool is_done_before = false;
        for (int step_count = 0; !is_done_before; ++step_count) {
            SCOPED_TRACE("after " + std::to_string(step_count) + " steps");
            env.begin_anew();
            auto wait = env.db.start(env.kind.wait());
            if (has_begun) {
                env.db.settle();
            }
            const auto serving = env.db.start(env.kind.serve());
            env.db.poll(step_count);
            is_done_before = wait.is_done();
            wait.cancel();
            env.db.settle();
            ASSERT_TRUE(wait.is_done());
            EXPECT_TRUE(!wait.has_failed() || wait.error() == support::operation_aborted);
            env.expect_nothing_lost(!wait.has_failed());
            ++outcomes[wait.has_failed()];
        }
    }
    EXPECT_GT(outcomes[true], 0) << "it was never in time";
    EXPECT_GT(outcomes[false], 0) << "it was never too late";
}

TYPED_TEST(CancelledWait, TakesNothingWhenCancelledAtItsTimeout)
{
    scene<TypeParam> env;
    bool is_done_before = false;
    for (int step_count = 0; !is_done_before; ++step_count) {
        env.begin_anew();
        auto wait = env.start_within(1s);
        env.db.clock().advance(1s);
        env.db.poll(step_count);
        is_done_before = wait.is_done();
        wait.cancel();
        env.db.settle();
        ASSERT_TRUE(wait.is_done());
        EXPECT_TRUE(wait.has_failed() || !has_got(wait));
    }
}

TYPED_TEST(CancelledWait, DoesNotAffectOtherWaiters)
{
    scene<TypeParam> env;
    auto waits = env.start_many(3);
    waits[0].cancel();
    env.db.settle();
    env.serve();
    EXPECT_EQ(waits[0].error(), support::operation_aborted);
    EXPECT_TRUE(has_got(waits[1]));
}

template <class Kind>
class CancelledExclusiveWait : public ::testing::Test {};
TYPED_TEST_SUITE(CancelledExclusiveWait, exclusive_kinds, kind_names);

TYPED_TEST(CancelledExclusiveWait, PassesItsWakeUpToTheNextWaiterAtAnyCancellationPoint)
{
    scene<TypeParam> env;
    bool is_done_before = false;
    for (int step_count = 0; !is_done_before; ++step_count) {
        SCOPED_TRACE("after " + std::to_string(step_count) + " steps");
        env.begin_anew();
        auto waits = env.start_many(2);
        const auto serving = env.db.start(env.kind.serve());
        env.db.poll(step_count);
        is_done_before = waits[0].is_done();
        waits[0].cancel();
        env.db.settle();
        ASSERT_TRUE(waits[0].is_done());
        EXPECT_EQ(waits[0].has_failed(), waits[1].is_done());
    }
}

template <class Kind>
class RacingWait : public ::testing::Test {};
TYPED_TEST_SUITE(RacingWait, kept_kinds, kind_names);

TYPED_TEST(RacingWait, LosesNothingToATimer)
{
    scene<TypeParam> env;
    std::map<std::size_t, int> winners;
    // A server answers after any number of turns, so the timer grows until the wait wins.
    for (int turns = 0; turns < 40 || winners[0] == 0; turns += turns < 40 ? 1 : turns) {
        SCOPED_TRACE("a timer of " + std::to_string(turns) + " turns");
        env.begin_anew();
        const auto serving = env.db.start(env.kind.serve());
        auto race = env.db.start(env.kind.wait() || pass_turns(turns));
        env.db.settle();
        const auto first = race.result();
        env.expect_nothing_lost(first.index() == 0);
        ++winners[first.index()];
    }

    EXPECT_GT(winners[1], 0);
}

} // namespace
