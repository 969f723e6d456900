#include "conformance/waits/scene.hpp"
#include "support/other_process.hpp"
#include "support/plain_connection.hpp"
#include "support/platform/process.hpp"
#include "support/refusal.hpp"
#include "support/statement_counter.hpp"

#include <algorithm>
#include <filesystem>

namespace {

using namespace std::chrono_literals;
using namespace skein::conformance;
using namespace skein;
using support::statement_counter;

/// How another program serves one waiter.
template <class Kind>
constexpr const char* in_sql = nullptr;
template <>
constexpr const char* in_sql<a_job> =
    "INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', '1', 0)";
template <>
constexpr const char* in_sql<many_jobs> = in_sql<a_job>;
template <>
constexpr const char* in_sql<a_message> =
    "INSERT INTO harel_transport_groups (group_id) VALUES ('theirs');"
    " INSERT INTO harel_transport_messages (group_id, event) VALUES ('theirs', '1')";
template <>
constexpr const char* in_sql<an_event> =
    "INSERT INTO _honker_stream (topic, payload) VALUES ('s', '1')";
template <>
constexpr const char* in_sql<a_notification> =
    "INSERT INTO _honker_notifications (channel, payload) VALUES ('c', '1')";
template <>
constexpr const char* in_sql<a_lock> = "DELETE FROM _honker_locks WHERE name = 'l'";
template <>
constexpr const char* in_sql<windowed_permit> = "DELETE FROM _honker_rate_limits";
template <>
constexpr const char* in_sql<paced_permit> = "DELETE FROM _skein_rate_limits";
template <>
constexpr const char* in_sql<an_end_of_a_job> =
    "INSERT INTO _honker_results (job_id, value) VALUES (1, '1')";

template <class Kind>
class EveryWait : public ::testing::Test {};
TYPED_TEST_SUITE(EveryWait, every_kind, kind_names);

TYPED_TEST(EveryWait, EndsWhenAnotherProcessCommits)
{
    scene<TypeParam> env;
    auto wait = env.start();
    support::other_process other(env.db.path());
    other.sql("BEGIN IMMEDIATE");
    other.sql(in_sql<TypeParam>);
    env.db.advance(1ms);
    EXPECT_FALSE(wait.is_done());
    other.sql("COMMIT");
    env.db.advance(1ms);
    EXPECT_TRUE(has_got(wait));
}

TYPED_TEST(EveryWait, SeesAForeignCommitThatIsFollowedByOneOfOurs)
{
    scene<TypeParam> env;
    auto wait = env.start();
    support::plain_connection(env.db.path()).sql(in_sql<TypeParam>);
    env.db.run(env.db.database().channel("elsewhere").notify("1"));
    env.db.advance(1ms);
    EXPECT_TRUE(has_got(wait));
}

TYPED_TEST(EveryWait, OnlyPollsTheDataVersionWhileIdle)
{
    scene<TypeParam> env;
    const auto waits = env.start_many(100);
    const statement_counter statements(env.db.handle());
    env.db.pass(100ms, 1ms);
    EXPECT_EQ(statements.count(), statements.count("PRAGMA data_version"));
    EXPECT_TRUE(std::ranges::none_of(waits, [](const auto& wait) { return wait.is_done(); }));
}

TYPED_TEST(EveryWait, ThousandWaitersCostNoMoreThanOneAfterAForeignCommit)
{
    scene<TypeParam> env;
    const support::plain_connection other(env.db.path());
    const auto statements_after = [&](const char* commit) {
        const statement_counter statements(env.db.handle());
        other.sql(commit);
        env.db.pass(10ms, 1ms);
        return statements.count() - statements.count("PRAGMA data_version");
    };
    other.sql("CREATE TABLE unrelated (v)");
    const auto one = env.start();
    statements_after("INSERT INTO unrelated VALUES (0)"); // it compares the changed schema once
    const std::size_t for_one = statements_after("INSERT INTO unrelated VALUES (1)");
    const auto waits = env.start_many(999);
    EXPECT_EQ(statements_after("INSERT INTO unrelated VALUES (2)"), for_one);
}

template <class Kind>
class WaitUntilTheEnd : public ::testing::Test {};
TYPED_TEST_SUITE(WaitUntilTheEnd, every_kind, kind_names);

TYPED_TEST(WaitUntilTheEnd, LossOfTheFileEndsItWithinASecond)
{
    scene<TypeParam> env;
    auto wait = env.start();
    std::filesystem::remove(env.db.path());
    env.db.advance(1s);
    EXPECT_EQ(wait.error(), errc::file_replaced);
}

/// Every operation of the child is refused, and the parent's wait goes on.
TYPED_TEST(WaitUntilTheEnd, IsRefusedInAForkedChildAndContinuesInTheParent)
{
    scene<TypeParam> env;
    auto wait = env.start();
    EXPECT_EQ(support::in_child([&] {
                  const auto code = support::code_of([&] { return env.start().result(); });
                  return code == errc::forked && !wait.is_done() ? 0 : 1;
              }),
              0);
    env.serve();
    EXPECT_TRUE(has_got(wait));
}

} // namespace
