#include "conformance/rate_limit/rate_limit_fixture.hpp"
#include "support/manual_database.hpp"
#include "support/operation.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_counter.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::support::manual_database;
using skein::support::operation;
using skein::support::statement_counter;

class DatedWaiting : public skein::conformance::dated_waiting_fixture {
protected:
    static std::size_t looks(const statement_counter& statements)
    {
        return statements.count("FROM _honker_rate_limits") -
               statements.count("DELETE FROM _honker_rate_limits"); // a new window cleans up
    }
};

TEST_F(DatedWaiting, QueriesAtItsDueTimeAndNotBefore)
{
    const auto waiting = start(empty_limit(10s));
    const statement_counter statements(db_.handle());
    pass(9s);
    db_.advance(1s - 1ns);
    EXPECT_EQ(statements.count(), statements.count("PRAGMA data_version"));
    db_.advance(1ns);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(DatedWaiting, QueriesOnlyTheWaitQueueThatIsDue)
{
    std::vector<operation<void>> waits;
    for (int per = 11; per <= 20; ++per) {
        waits.push_back(start(empty_limit(std::chrono::seconds{per}, std::to_string(per))));
    }
    const auto done = [&] {
        return static_cast<std::size_t>(
            std::ranges::count_if(waits, [](const auto& wait) { return wait.is_done(); }));
    };
    const statement_counter statements(db_.handle());
    for (int iteration = 0; iteration < 20; ++iteration) {
        db_.advance(1s);
        EXPECT_LE(looks(statements), done());
        EXPECT_EQ(statements.count("INSERT INTO _honker_rate_limits"), done());
    }
    EXPECT_EQ(done(), waits.size());
}

TEST_F(DatedWaiting, DayLongWaitQueriesOnce)
{
    const skein::rate_limit limit = empty_limit(24h);
    const auto waiting = start(limit);
    const statement_counter statements(db_.handle());
    while (!waiting.is_done()) {
        db_.advance(1min);
    }
    EXPECT_EQ(looks(statements), 1U);
}

TEST_F(DatedWaiting, RemainingWaitersGetANewDueTime)
{
    const skein::rate_limit limit = empty_limit(10s);
    const auto first = start(limit);
    const auto second = start(limit);
    db_.advance(10s);
    EXPECT_TRUE(first.is_done());
    const statement_counter statements(db_.handle());
    pass(9s);
    EXPECT_EQ(looks(statements), 0U);
    db_.advance(1s);
    EXPECT_TRUE(second.is_done());
}

TEST_F(DatedWaiting, QueryAfterACommitUpdatesTheDueTime)
{
    const auto waiting = start(empty_limit(10s));
    const skein::support::plain_connection other(db_.path());
    other.sql("UPDATE _honker_rate_limits SET window_start = window_start + 10");
    other.sql("INSERT INTO _honker_rate_limits VALUES ('r', 100000, 1)");
    db_.advance(1ms);
    pass(10s);
    EXPECT_FALSE(waiting.is_done()) << "the next window is full, too";
    pass(10s);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(DatedWaiting, NoticesABackwardClockStepWithinASecond)
{
    const auto waiting = start(empty_limit(10s));
    step(-1h);
    const statement_counter statements(db_.handle());
    EXPECT_EQ(looks(statements), 0U);
    db_.advance(1s);
    EXPECT_EQ(looks(statements), 1U);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(DatedWaiting, NoticesABackwardClockStepDuringItsQuery)
{
    const skein::rate_limit limit = empty_limit(10s);
    statement_counter statements(db_.handle());
    bool has_stepped = false;
    statements.when_finished("SELECT 1 FROM _honker_rate_limits", [&] {
        if (!has_stepped) {
            has_stepped = true;
            step(-1h);
        }
    });
    const auto waiting = start(limit);
    EXPECT_TRUE(has_stepped);
    pass(61s);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(DatedWaiting, ClockStepCostsOneQuery)
{
    const skein::rate_limit limit = empty_limit(24h);
    std::vector<operation<void>> waits;
    for (int iteration = 0; iteration < 1000; ++iteration) {
        waits.push_back(start(limit));
    }
    step(1s);
    const statement_counter statements(db_.handle());
    pass(60s);
    EXPECT_EQ(looks(statements), 1U);
    pass(600s);
    EXPECT_EQ(looks(statements), 1U);
}

TEST_F(DatedWaiting, ClockStepCostsNoQueryForWaitersWithoutADueTime)
{
    skein::support::manual_database quiet = db_.beside({.report_status = false});
    const skein::queue queue = quiet.database().queue("q");
    EXPECT_FALSE(quiet.run(queue.try_claim()));
    const auto claim = quiet.launch(queue.claim());
    step(-1h);
    const statement_counter statements(quiet.handle());
    quiet.pass(600s, 1s);
    EXPECT_EQ(statements.count(), statements.count("PRAGMA data_version"));
    EXPECT_FALSE(claim.is_done());
}

} // namespace
