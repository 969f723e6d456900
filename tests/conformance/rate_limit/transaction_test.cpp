#include "conformance/rate_limit/rate_limit_fixture.hpp"
#include "support/refusal.hpp"

#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;

class PermitInATransaction : public conformance::each_rate_limit {};

TEST_P(PermitInATransaction, CountsWhenItCommits)
{
    const rate_limit limit = make();
    bool first = false;
    bool second = true;
    auto work = [&](transaction& tx) {
        first = limit.try_take(tx).is_taken;
        second = limit.try_take(tx).is_taken;
    };
    db_.run(db_.database().transaction(work));
    EXPECT_TRUE(first);
    EXPECT_FALSE(second);
    EXPECT_FALSE(try_take(limit));
}

TEST_P(PermitInATransaction, IsNotTakenWhenItIsRolledBack)
{
    const rate_limit limit = make();
    auto work = [&](transaction& tx) {
        EXPECT_TRUE(limit.try_take(tx));
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(work)), std::runtime_error);
    EXPECT_TRUE(try_take(limit));
}

TEST_P(PermitInATransaction, SaysHowLongToWait)
{
    const rate_limit limit = make_empty();
    db_.advance(2500ms);
    auto work = [&](transaction& tx) { return limit.try_take(tx); };
    EXPECT_EQ(db_.run(db_.database().transaction(work)).retry_after, 7500ms);
}

TEST_P(PermitInATransaction, FailedTryDoesNotAffectWaiters)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    auto work = [&](transaction& tx) { return limit.try_take(tx); };
    EXPECT_FALSE(db_.run(db_.database().transaction(work)));
    EXPECT_EQ(done(waiting), 0);
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(PermitInATransaction, IsTakenAheadOfWaiters)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    db_.clock().set_wall(epoch(110s)); // their alarm does not know of it yet
    auto work = [&](transaction& tx) { return limit.try_take(tx); };
    EXPECT_TRUE(db_.run(db_.database().transaction(work)));
    EXPECT_EQ(done(waiting), 0);
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(PermitInATransaction, TransactionOfAnotherDatabaseIsRefused)
{
    const rate_limit limit = make();
    support::manual_database second;
    auto work = [&](transaction& tx) { return limit.try_take(tx); };
    expect_refused("", [&] { second.run(second.database().transaction(work)); });
}

INSTANTIATE_TEST_SUITE_P(Algorithms, PermitInATransaction, ::testing::Bool(),
                         conformance::algorithm_name);

} // namespace
