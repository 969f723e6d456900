#include "rate_limit/rate_limit_fixture.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::statement_counter;

class WaitingForAPermit : public support::each_rate_limit {
protected:
    void tick(int times)
    {
        for (int each = 0; each < times; ++each) {
            db_.advance(1ms);
        }
    }
};

TEST_P(WaitingForAPermit, OfAThousandCostsOneLookForTheNewcomers)
{
    const rate_limit limit = make_empty();
    const statement_counter statements(db_.handle());
    start_takes(limit, 1000);
    EXPECT_EQ(statements.count("_rate_limits"), 1U);
    EXPECT_EQ(statements.count("BEGIN"), 0U);
}

TEST_P(WaitingForAPermit, TakesNoWriteLockWhileThereIsNone)
{
    const rate_limit limit = make_empty();
    const statement_counter statements(db_.handle());
    const waits waiting = start_takes(limit, 3);
    for (int each = 0; each < 20; ++each) {
        other_.sql("CREATE TABLE IF NOT EXISTS t (v); INSERT INTO t VALUES (1)");
        db_.advance(1ms);
        EXPECT_FALSE(try_take(limit));
    }
    EXPECT_EQ(statements.count("BEGIN"), 0U);
    EXPECT_EQ(done(waiting), 0);
}

TEST_P(WaitingForAPermit, DoesNotEndWhenAnotherProcessWasFaster)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    support::manual_database second(db_.path(), support::manual_database::quick(),
                                    db_.clock_to_share());
    db_.clock().advance(10s);
    EXPECT_TRUE(second.run(second.database()
                               .rate_limit("r", {.permits = 1, .per = 10s, .is_paced = GetParam()})
                               .try_take()));
    db_.settle();
    EXPECT_EQ(done(waiting), 0);
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(WaitingForAPermit, WaitsForTheLockToo)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    other_.sql("BEGIN IMMEDIATE");
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 0);
    other_.sql("COMMIT");
    tick(10);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(WaitingForAPermit, TellsOfATriggerThatIgnoresIt)
{
    const rate_limit limit = make_empty();
    other_.sql("CREATE TRIGGER a BEFORE INSERT ON _honker_rate_limits"
               " BEGIN SELECT RAISE(IGNORE); END;"
               "CREATE TRIGGER b BEFORE INSERT ON _skein_rate_limits"
               " BEGIN SELECT RAISE(IGNORE); END");
    db_.advance(10s);
    auto waiting = db_.start(limit.take());
    db_.settle();
    EXPECT_EQ(waiting.error(), errc::storage_failure);
}

INSTANTIATE_TEST_SUITE_P(Algorithms, WaitingForAPermit,
                         ::testing::ValuesIn(support::both_algorithms), support::algorithm_name);

} // namespace
