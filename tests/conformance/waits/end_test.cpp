#include "conformance/waits/scene.hpp"
#include "support/refusal.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein::conformance;
using namespace skein;

template <class Kind>
class WaitUntilTheEnd : public ::testing::Test {};
TYPED_TEST_SUITE(WaitUntilTheEnd, every_kind, kind_names);

TYPED_TEST(WaitUntilTheEnd, EndsWhenTheDatabaseCloses)
{
    scene<TypeParam> env;
    auto wait = env.start();
    auto within = env.start_within(1h);
    env.db.run(env.db.database().close());
    EXPECT_EQ(wait.error(), errc::closed);
    EXPECT_EQ(within.error(), errc::closed);
    EXPECT_EQ(support::code_of([&] { return env.try_now(); }), errc::closed);
    EXPECT_EQ(support::code_of([&] { return env.start().result(); }), errc::closed);
}

TYPED_TEST(WaitUntilTheEnd, EndsWhenTheLastDatabaseHandleIsDropped)
{
    scene<TypeParam> env;
    auto wait = env.start();
    env.db.drop_database();
    EXPECT_EQ(wait.error(), errc::closed);
}

template <class Kind>
class WaitOfAContext : public ::testing::Test {};
TYPED_TEST_SUITE(WaitOfAContext, kept_kinds, kind_names);

TYPED_TEST(WaitOfAContext, LosesNothingWhenTheContextIsDestroyed)
{
    for (const bool is_served_before : {false, true}) {
        scene<TypeParam> env;
        {
            asio::io_context caller_context;
            const typename scene<TypeParam>::waiting wait(caller_context, env.kind.wait());
            caller_context.poll();
            env.db.settle();
            if (is_served_before) {
                env.serve(); // handlers posted to the other context never run
            }
        }
        env.db.settle();
        if (!is_served_before) {
            env.serve();
        }
        EXPECT_TRUE(env.try_now()) << "served before: " << is_served_before;
    }
}

} // namespace
