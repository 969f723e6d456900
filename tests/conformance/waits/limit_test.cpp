#include "conformance/waits/scene.hpp"
#include "support/refusal.hpp"

#include <limits>

namespace {

using namespace std::chrono_literals;
using namespace skein::conformance;
using namespace skein;

template <class Kind>
class WaitWithALimit : public ::testing::Test {};
TYPED_TEST_SUITE(WaitWithALimit, every_kind, kind_names);

TYPED_TEST(WaitWithALimit, ZeroTimeoutReturnsAtOnce)
{
    scene<TypeParam> env;
    EXPECT_FALSE(env.try_now());
    for (const duration limit : {duration(0), duration(-1), duration(-std::chrono::years{200}),
                                 duration::min(), duration(-1e300)}) {
        auto wait = env.start_within(limit);
        ASSERT_TRUE(wait.is_done());
        EXPECT_FALSE(has_got(wait));
    }
    EXPECT_EQ(env.db.clock().alarms(), env.alarms_at_rest);
    env.serve();
    EXPECT_TRUE(env.try_now());
}

TYPED_TEST(WaitWithALimit, ReturnsAnAvailableResultEvenWithANegativeTimeout)
{
    scene<TypeParam> env;
    env.serve();
    auto wait = env.start_within(-1s);
    EXPECT_TRUE(has_got(wait));
}

TYPED_TEST(WaitWithALimit, TimeoutReturnsNothingAndLeavesNothingBehind)
{
    scene<TypeParam> env;
    auto wait = env.start_within(5s);
    env.db.advance(4999ms);
    EXPECT_FALSE(wait.is_done());
    env.db.advance(1ms);
    ASSERT_TRUE(wait.is_done());
    EXPECT_FALSE(has_got(wait));
    env.db.pass(65s, 5s); // a claim has registered a worker, which leaves after a minute
    EXPECT_EQ(env.db.clock().alarms(), env.alarms_at_rest);
    env.serve();
    EXPECT_TRUE(env.try_now());
}

TYPED_TEST(WaitWithALimit, ReturnsAResultThatArrivesBeforeTheTimeout)
{
    scene<TypeParam> env;
    auto wait = env.start_within(5s);
    env.db.advance(4999ms);
    env.serve();
    EXPECT_TRUE(has_got(wait));
}

TYPED_TEST(WaitWithALimit, TimeoutDoesNotAffectOtherWaiters)
{
    scene<TypeParam> env;
    auto brief = env.start_within(1s);
    auto patient = env.start();
    env.db.advance(2s);
    EXPECT_TRUE(brief.is_done());
    EXPECT_FALSE(patient.is_done());
    env.serve();
    EXPECT_TRUE(has_got(patient));
}

TYPED_TEST(WaitWithALimit, MaximumTimeoutNeverExpires)
{
    for (const duration limit :
         {duration(std::chrono::years{200}), duration::max(),
          duration(std::numeric_limits<double>::infinity()), duration(std::chrono::hours::max())}) {
        scene<TypeParam> env;
        auto wait = env.start_within(limit);
        env.db.advance(std::chrono::years{50});
        env.serve();
        EXPECT_TRUE(has_got(wait)) << limit.count();
    }
}

TYPED_TEST(WaitWithALimit, NanTimeoutIsRefused)
{
    scene<TypeParam> env;
    const duration none{std::numeric_limits<double>::quiet_NaN()};
    support::expect_refused("limit", [&] { return env.kind.wait_within(none); });
}

} // namespace
