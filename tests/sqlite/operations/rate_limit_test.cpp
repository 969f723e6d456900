#include "conformance/rate_limit/rate_limit_fixture.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/asio.hpp"
#include "support/other_process.hpp"
#include "support/statement_counter.hpp"
#include "support/stepped_clock.hpp"
#include "support/tables.hpp"

#include <skein/schema.hpp>

#include <SQLiteCpp/SQLiteCpp.h>

#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;
using support::other_process;
using support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// The clock starts late enough to be set back.
class PermitClock : public on_file::each_rate_limit {
protected:
    PermitClock() { db_.clock().set_wall(epoch(100'000s)); }

    /// Lets this much time pass, a second at a time.
    void pass(std::chrono::seconds length, bool with_commits = false)
    {
        for (auto left = length; left > 0s; left -= 1s) {
            if (with_commits) {
                other_.sql("CREATE TABLE IF NOT EXISTS t (v); INSERT INTO t VALUES (1)");
                db_.advance(1ms);
                db_.advance(999ms);
            } else {
                db_.advance(1s);
            }
        }
    }

    void step_back() { db_.clock().set_wall(db_.clock().wall_now() - 1h); }
};

TEST_P(PermitClock, SetBackDoesNotStallAWaiterDuringConstantForeignCommits)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    db_.advance(1s);
    step_back();
    // The first commit makes it read the row; ten seconds later there is a permit.
    pass(10s, true);
    db_.advance(1ms);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(PermitClock, SetBackIsNoticedWithinAMinuteOfALongWait)
{
    const rate_limit limit =
        db_.database().rate_limit("r", conformance::either_algorithm(GetParam(), 1, 24h));
    EXPECT_TRUE(try_take(limit));
    const waits waiting = start_takes(limit, 1);
    db_.clock().set_wall(db_.clock().wall_now() - 24h * 365);
    const statement_counter statements(db_.handle());
    pass(60s);
    EXPECT_GE(statements.count("FROM _honker_rate_limits") +
                  statements.count("FROM _skein_rate_limits"),
              1U);
    EXPECT_EQ(done(waiting), GetParam() ? 0 : 1);
    db_.advance(24h);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(PermitClock, SetBackCostsFewStatementsForAThousandWaiters)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1000);
    step_back();
    const statement_counter statements(db_.handle());
    pass(1s);
    const std::size_t for_the_step = statements.count("_rate_limits");
    EXPECT_LE(for_the_step, 7U);
    pass(8s);
    EXPECT_EQ(statements.count("_rate_limits"), for_the_step) << "nothing else was due yet";
}

TEST_P(PermitClock, ProcessWithAClockFarAheadDoesNotBlockAWaiter)
{
    const rate_limit limit = make();
    support::manual_database ahead(db_.path());
    ahead.clock().set_wall(epoch(10'000'000s));
    const rate_limit other_limit =
        ahead.database().rate_limit("r", conformance::either_algorithm(GetParam(), 1, 10s));
    EXPECT_TRUE(ahead.run(other_limit.try_take()));
    const waits waiting = start_takes(limit, 1);
    pass(10s, true);
    EXPECT_EQ(done(waiting), 1);
}

/// Unless the correction is kept in the file, each commit of others would cause it again.
TEST_P(PermitClock, SetBackIsWrittenOnceAndNotWithEachCommitOfOthers)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 3);
    step_back();
    const statement_counter statements(db_.handle());
    pass(9s, true);
    EXPECT_LE(statements.count("BEGIN"), 1U);
}

INSTANTIATE_TEST_SUITE_P(Algorithms, PermitClock, ::testing::Bool(), conformance::algorithm_name);

class FixedWindow : public on_file::rate_limit_fixture {};

TEST_F(FixedWindow, LargeWindowServesItsWaitersInOneTransaction)
{
    const rate_limit limit = windows(1000, 10s);
    EXPECT_EQ(done(start_takes(limit, 1000)), 1000);
    const waits waiting = start_takes(limit, 3000);
    const support::statement_counter statements(db_.handle());
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 1000);
    EXPECT_EQ(statements.count("UPDATE _honker_rate_limits"), 1001U) << "the last in vain";
    EXPECT_EQ(statements.count("DELETE FROM _honker_rate_limits"), 1U) << "for the new window";
    EXPECT_LE(statements.count("COMMIT"), 2U);
}

class Paced : public on_file::rate_limit_fixture {};

// A third of a second is not a whole number of microseconds, and the clock counts nanoseconds.
TEST_F(Paced, WakesAWaiterExactlyWhenThePermitIsDue)
{
    const rate_limit limit = paced(3, 1s);
    db_.advance(123456us);
    EXPECT_EQ(take_all(limit), 1);
    const waits waiting = start_takes(limit, 1);
    const support::statement_counter statements(db_.handle());
    // The row holds 100.123456 s, and a third, rounded up: 100.456790 s.
    db_.advance(456790us - 123456us - 1ns);
    EXPECT_EQ(done(waiting), 0);
    EXPECT_EQ(statements.count("_skein_rate_limits"), 0U);
    db_.advance(1ns);
    EXPECT_EQ(done(waiting), 1);
    EXPECT_EQ(statements.count("FROM _skein_rate_limits"), 2U) << "a look and a try";
}

class RateLimitOptions : public on_file::each_rate_limit {
protected:
    rate_limit_options good() const { return conformance::either_algorithm(GetParam(), 1, 10s); }
};

TEST_P(RateLimitOptions, CostNothingAndMakeNoTablesUntilTheFirstUse)
{
    const rate_limit limit = make();
    db_.settle();
    const std::string tables = "SELECT count(*) FROM sqlite_schema WHERE name LIKE '%rate_limit%'";
    EXPECT_EQ(other_.value(tables), "0");
    EXPECT_TRUE(try_take(limit));
    EXPECT_NE(other_.value(tables), "0");
}

TEST_P(RateLimitOptions, MissingTablesRefuseWritesWithoutCreateSchema)
{
    manual_database user_managed(db_.path(), manual_database::leaving_schema());
    const rate_limit limit = user_managed.database().rate_limit("r", good());
    auto take = user_managed.start(limit.take());
    auto attempt = user_managed.start(limit.try_take());
    user_managed.settle();
    EXPECT_EQ(take.error(), errc::storage_failure);
    EXPECT_EQ(attempt.error(), errc::storage_failure);
    support::create(other_, {schema::tables::main});
    EXPECT_TRUE(user_managed.run(limit.try_take()));
    EXPECT_FALSE(user_managed.run(limit.try_take()));
}

INSTANTIATE_TEST_SUITE_P(Algorithms, RateLimitOptions, ::testing::Bool(),
                         conformance::algorithm_name);

class RateLimitTables : public on_file::rate_limit_fixture {
protected:
    RateLimitTables()
    {
        other_.sql("CREATE TABLE _honker_rate_limits (name TEXT NOT NULL,"
                   " window_start INTEGER NOT NULL, count INTEGER NOT NULL DEFAULT 0,"
                   " PRIMARY KEY (name, window_start))");
    }

    manual_database theirs_{db_.path(), manual_database::leaving_schema()};
};

TEST_F(RateLimitTables, WindowPermitIsRefusedUntilTheFileIsUpgraded)
{
    const rate_limit limit = theirs_.database().rate_limit("r", fixed_window(1, 10s));
    auto attempt = theirs_.start(limit.try_take());
    theirs_.settle();
    EXPECT_EQ(attempt.error(), errc::storage_failure);
    EXPECT_EQ(other_.value("SELECT count(*) FROM sqlite_schema WHERE name LIKE '_skein%'"), "0");
}

TEST_F(RateLimitTables, TablesOfAnotherProgramAreNotEnoughForPacedLimits)
{
    const rate_limit limit = theirs_.database().rate_limit("r", skein::paced(1, 10s));
    auto attempt = theirs_.start(limit.try_take());
    theirs_.settle();
    EXPECT_EQ(attempt.error(), errc::storage_failure);
}

TEST_F(RateLimitTables, CompletesTheSchemaOfAnotherProgram)
{
    EXPECT_TRUE(try_take(windows(1, 10s)));
    EXPECT_TRUE(try_take(paced(1, 10s)));
}

class RateLimitPruning : public on_file::rate_limit_fixture {
protected:
    std::size_t prune(std::chrono::seconds older_than)
    {
        return db_.run(db_.database().maintain_once({.rate_limits = older_than})).rate_limits;
    }

    /// Windows of other programs that began at 1 s, 2 s, and so on.
    void leave_windows(int count)
    {
        other_.sql("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " +
                   std::to_string(count) +
                   ") INSERT INTO _honker_rate_limits SELECT 'old ' || i, i % 50, 1 FROM n");
    }

    void leave_paced(int count)
    {
        other_.sql("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " +
                   std::to_string(count) +
                   ") INSERT INTO _skein_rate_limits SELECT 'old ' || i, i FROM n");
    }
};

TEST_F(RateLimitPruning, WorksInSlices)
{
    EXPECT_TRUE(try_take(windows(1, 10s)));
    leave_windows(1200);
    leave_paced(1001);
    const statement_counter statements(db_.handle());
    EXPECT_EQ(prune(50s), 2201U);
    const std::size_t commits = statements.count("COMMIT");
    EXPECT_EQ(prune(50s), 0U);
    const std::size_t idle_commits = statements.count("COMMIT") - commits;
    EXPECT_EQ(commits, idle_commits + 4) << "three for each table instead of one";
    EXPECT_THAT(window_rows(), ElementsAre("r|100|1"));
    EXPECT_THAT(paced_rows(), IsEmpty());
}

TEST_F(RateLimitPruning, CanBeCancelledBetweenSlices)
{
    EXPECT_TRUE(try_take(windows(1, 10s)));
    leave_windows(1200);
    auto pruning = db_.start(db_.database().maintain_once({.rate_limits = 50s}));
    pruning.cancel();
    db_.settle();
    EXPECT_EQ(pruning.error(), support::operation_aborted);
    EXPECT_EQ(other_.value("SELECT count(*) FROM _honker_rate_limits"), "1201");
}

/// Does the same as `honker_rate_limit_try(name, limit, per)`, in a program that knows nothing of
/// skein.
class PermitsInSql : public on_file::rate_limit_fixture {
protected:
    /// Creates the table as that program does, for databases that are opened later.
    void bootstrap()
    {
        process_.sql("CREATE TABLE IF NOT EXISTS _honker_rate_limits (name TEXT NOT NULL,"
                     " window_start INTEGER NOT NULL, count INTEGER NOT NULL DEFAULT 0,"
                     " PRIMARY KEY (name, window_start))");
    }

    bool try_in_sql(int limit, int per, int now)
    {
        const auto text = [](int number) { return std::to_string(number); };
        return process_.sql("INSERT INTO _honker_rate_limits (name, window_start, count)"
                            " VALUES ('r', (" +
                            text(now) + " / " + text(per) + ") * " + text(per) +
                            ", 1) ON CONFLICT (name, window_start)"
                            " DO UPDATE SET count = count + 1 WHERE count < " +
                            text(limit) + "; SELECT changes()") == std::vector<std::string>{"1"};
    }

    other_process process_{db_.path()};
};

TEST_F(PermitsInSql, ShareTheirCountWithTheLibrary)
{
    const rate_limit limit = windows(3, 10s);
    EXPECT_TRUE(try_take(limit));
    EXPECT_TRUE(try_in_sql(3, 10, 100));
    EXPECT_TRUE(try_take(limit));
    EXPECT_FALSE(try_in_sql(3, 10, 109));
    EXPECT_FALSE(try_take(limit));
    EXPECT_THAT(window_rows(), ElementsAre("r|100|3"));
}

TEST_F(PermitsInSql, MayBeTakenBeforeTheLibraryAsks)
{
    bootstrap();
    EXPECT_TRUE(try_in_sql(2, 10, 100));
    const rate_limit limit = windows(2, 10s);
    EXPECT_EQ(take_all(limit), 1);
    EXPECT_EQ(take_all(paced(1, 10s)), 1) << "what we add was not made";
}

TEST_F(PermitsInSql, TakenByAnotherProcessMakeAWaiterWaitForAFreeWindow)
{
    bootstrap();
    EXPECT_TRUE(try_in_sql(1, 10, 100));
    EXPECT_TRUE(try_in_sql(1, 10, 110));
    const waits waiting = start_takes(windows(1, 10s), 1);
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 0);
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 1);
    EXPECT_FALSE(try_in_sql(1, 10, 120));
}

TEST_F(PermitsInSql, WaiterGetsAPermitWhenAnotherProcessDeletesTheWindow)
{
    const rate_limit limit = windows(1, 10s);
    EXPECT_TRUE(try_take(limit));
    const waits waiting = start_takes(limit, 1);
    process_.sql("DELETE FROM _honker_rate_limits WHERE window_start < 101 - 0");
    db_.advance(1ms);
    EXPECT_EQ(done(waiting), 1);
}

class PermitInATransaction : public on_file::each_rate_limit {};

TEST_P(PermitInATransaction, IsNotTakenWhenASavepointIsRolledBack)
{
    const rate_limit limit = make();
    auto work = [&](transaction& tx) {
        tx.sqlite().exec("SAVEPOINT mine");
        EXPECT_TRUE(limit.try_take(tx));
        tx.sqlite().exec("ROLLBACK TO mine");
        tx.sqlite().exec("RELEASE mine");
    };
    db_.run(db_.database().transaction(work));
    EXPECT_TRUE(try_take(limit));
    EXPECT_FALSE(try_take(limit));
}

TEST_P(PermitInATransaction, IsRolledBackWithTheTablesThatItCreated)
{
    const rate_limit limit = make();
    auto work = [&](transaction& tx) {
        EXPECT_TRUE(limit.try_take(tx));
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(work)), std::runtime_error);
    EXPECT_EQ(other_.value("SELECT count(*) FROM sqlite_schema WHERE name LIKE '%rate%'"), "0");
    EXPECT_TRUE(try_take(limit));
}

INSTANTIATE_TEST_SUITE_P(Algorithms, PermitInATransaction, ::testing::Bool(),
                         conformance::algorithm_name);

class WaitingForAPermit : public on_file::each_rate_limit {
protected:
    void tick(int times)
    {
        for (int iteration = 0; iteration < times; ++iteration) {
            db_.advance(1ms);
        }
    }
};

TEST_P(WaitingForAPermit, ThousandNewWaitersCostOneQuery)
{
    const rate_limit limit = make_empty();
    const statement_counter statements(db_.handle());
    start_takes(limit, 1000);
    EXPECT_EQ(statements.count("_rate_limits"), 1U);
    EXPECT_EQ(statements.count("BEGIN"), 0U);
}

TEST_P(WaitingForAPermit, TakesNoWriteLockWhileNoPermitIsFree)
{
    const rate_limit limit = make_empty();
    const statement_counter statements(db_.handle());
    const waits waiting = start_takes(limit, 3);
    for (int iteration = 0; iteration < 20; ++iteration) {
        other_.sql("CREATE TABLE IF NOT EXISTS t (v); INSERT INTO t VALUES (1)");
        db_.advance(1ms);
        EXPECT_FALSE(try_take(limit));
    }
    EXPECT_EQ(statements.count("BEGIN"), 0U);
    EXPECT_EQ(done(waiting), 0);
}

TEST_P(WaitingForAPermit, AlsoWaitsForTheWriteLock)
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

TEST_P(WaitingForAPermit, FailsIfATriggerIgnoresTheInsert)
{
    const rate_limit limit = make_empty();
    other_.sql("CREATE TRIGGER a BEFORE INSERT ON _honker_rate_limits"
               " BEGIN SELECT RAISE(IGNORE); END;"
               "CREATE TRIGGER b BEFORE INSERT ON _skein_rate_limits"
               " BEGIN SELECT RAISE(IGNORE); END");
    db_.advance(10s);
    auto waiting = db_.launch(limit.take());
    EXPECT_EQ(waiting.error(), errc::storage_failure);
}

INSTANTIATE_TEST_SUITE_P(Algorithms, WaitingForAPermit, ::testing::Bool(),
                         conformance::algorithm_name);

/// A slow process reads its clock. Before it goes on, time passes and another process takes one of
/// two permits. The parameter says after which reading of the clock that happens.
class OvertakenCall : public ::testing::TestWithParam<int> {
protected:
    using attempt = asio::awaitable<bool> (*)(database);

    static constexpr paced rate{1, 1h, 2};

    void expect_both_to_succeed(attempt take)
    {
        std::optional<support::operation<bool>> fast_call;
        overtake_ = [&] { fast_call = fast_.launch(take(fast_.database())); };
        readings_left_ = GetParam();
        support::operation<bool> slow_call(context_, take(slow_));
        while (!slow_call.is_done()) {
            context_.run_one();
        }
        readings_left_ = 0;
        EXPECT_TRUE(slow_call.result());

        ASSERT_TRUE(fast_call);
        fast_.advance(1s); // it may have found the file locked
        EXPECT_TRUE(fast_call->result());
    }

    manual_database fast_;

private:
    clock::wall_time read_slow_clock()
    {
        const clock::wall_time now = fast_.now();
        if (--readings_left_ == 0) {
            fast_.advance(1ms);
            overtake_();
        }
        return now;
    }

    int readings_left_ = 0;
    std::function<void()> overtake_;
    asio::io_context context_;
    database slow_{
        context_.get_executor(),
        fast_.path(),
        {.clock = std::make_shared<support::stepped_clock>([this] { return read_slow_clock(); })}};
};

TEST_P(OvertakenCall, GetsTheLastPermitOfABurst)
{
    fast_.run(fast_.database().rate_limit("creates the tables", rate).take());
    expect_both_to_succeed([](database db) -> asio::awaitable<bool> {
        const rate_limit limit = db.rate_limit("r", rate);
        const permit_outcome permit = co_await limit.try_take();
        co_return permit.is_taken;
    });
}

TEST_P(OvertakenCall, GetsTheLastJobThatTheRateOfItsQueueAllows)
{
    const queue limited = fast_.database().queue("q");
    fast_.run(limited.replace_settings({.rate = rate}));
    fast_.run(limited.enqueue("1"));
    fast_.run(limited.enqueue("2"));
    expect_both_to_succeed([](database db) -> asio::awaitable<bool> {
        const queue jobs = db.queue("q");
        const std::optional<job> claimed = co_await jobs.try_claim();
        co_return claimed.has_value();
    });
}

INSTANTIATE_TEST_SUITE_P(Readings, OvertakenCall, ::testing::Range(1, 4));

} // namespace
