#include "conformance/waits/scene.hpp"

#include <algorithm>

namespace {

using namespace std::chrono_literals;
using namespace skein::conformance;
using namespace skein;

template <class Kind>
class EveryWait : public ::testing::Test {};
TYPED_TEST_SUITE(EveryWait, every_kind, kind_names);

TYPED_TEST(EveryWait, EndsAtOnceIfAResultIsAvailable)
{
    scene<TypeParam> env;
    env.serve();
    auto wait = env.start();
    EXPECT_TRUE(has_got(wait));
}

TYPED_TEST(EveryWait, EndsWhenThisDatabaseCommits)
{
    scene<TypeParam> env;
    auto wait = env.start();
    EXPECT_FALSE(wait.is_done());
    env.serve();
    EXPECT_TRUE(has_got(wait));
}

template <class Kind>
class TimedWait : public ::testing::Test {};
TYPED_TEST_SUITE(TimedWait, timed_kinds, kind_names);

TYPED_TEST(TimedWait, EndsByTimeAlone)
{
    scene<TypeParam> env;
    env.kind.make_due_at_110(env.db);
    auto wait = env.start();
    env.db.advance(9999ms);
    EXPECT_FALSE(wait.is_done());
    env.db.advance(2ms); // a lease of a message still holds at its very end
    EXPECT_TRUE(has_got(wait));
}

template <class Kind>
class SharedWait : public ::testing::Test {};
TYPED_TEST_SUITE(SharedWait, shared_kinds, kind_names);

TYPED_TEST(SharedWait, EndsForEverybodyAtOnce)
{
    scene<TypeParam> env;
    auto waits = env.start_many(5);
    env.serve();
    EXPECT_TRUE(std::ranges::all_of(waits, [](auto& wait) { return has_got(wait); }));
}

template <class Kind>
class ExclusiveWait : public ::testing::Test {};
// A lock is served only once here; `Locks` has this test for it.
using repeatedly_served_kinds =
    ::testing::Types<a_job, many_jobs, a_message, windowed_permit, paced_permit>;
TYPED_TEST_SUITE(ExclusiveWait, repeatedly_served_kinds, kind_names);

TYPED_TEST(ExclusiveWait, EndsInTheOrderOfArrival)
{
    scene<TypeParam> env;
    const auto waits = env.start_many(5);
    for (const auto& wait : waits) {
        EXPECT_FALSE(wait.is_done());
        env.serve();
        EXPECT_TRUE(wait.is_done());
    }
}

} // namespace
