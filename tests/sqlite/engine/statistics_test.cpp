#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_cost.hpp"
#include "support/statement_counter.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::support::plain_connection;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// A file whose owner runs ANALYZE while the queues are nearly empty.
class PlannerStatistics : public ::testing::Test {
protected:
    PlannerStatistics()
    {
        add(1);
        other_.sql("CREATE TABLE bus_transport_groups (v); INSERT INTO bus_transport_groups"
                   " VALUES (1)");
    }

    void add(std::size_t count)
    {
        std::vector<std::string> groups;
        while (groups.size() != count) {
            groups.push_back(std::to_string(++added_));
        }
        std::vector<skein::new_message> messages;
        for (const std::string& group : groups) {
            messages.push_back({group, "m"});
        }
        const std::vector<skein::new_job> jobs(count, {"1"});
        db_.run(messages_.publish_many(messages));
        db_.run(jobs_.enqueue_many(jobs));
    }

    sqlite3* connection()
    {
        const auto find = [](skein::transaction& tx) { return tx.sqlite().getHandle(); };
        return db_.run(db_.database().transaction(find));
    }

    /// SQLite's steps to claim and acknowledge some jobs and messages.
    long cost()
    {
        return skein::support::steps_of(connection(), [&] {
            const std::vector<skein::job> jobs = db_.run(jobs_.claim_many(20));
            db_.run(jobs_.ack_many(jobs));
            const std::vector<skein::message> messages = db_.run(messages_.claim_many(20));
            db_.run(messages_.ack_many(messages));
        });
    }

    std::vector<std::string> analyzed() const
    {
        return other_.sql("SELECT DISTINCT tbl FROM sqlite_stat1");
    }

    skein::support::manual_database db_;
    skein::queue jobs_ = db_.database().queue("q");
    skein::transport messages_ = db_.database().transport({.prefix = "Mine"});
    plain_connection other_{db_.path()};
    int added_ = 0;
};

TEST_F(PlannerStatistics, DoNotMakeClaimsCostMoreWithMoreRows)
{
    other_.sql("ANALYZE");
    db_.advance(1s);
    add(200);
    const long few = cost();
    add(5'000);
    EXPECT_GT(few, 0);
    EXPECT_LE(cost(), few + few / 10);
}

TEST_F(PlannerStatistics, AreKeptForTheUsersOwnTables)
{
    other_.sql("ANALYZE");
    add(1);
    EXPECT_GT(analyzed().size(), 1U);
    db_.advance(1s);
    add(1);
    EXPECT_THAT(analyzed(), ElementsAre("bus_transport_groups"));

    const std::string version = other_.value("PRAGMA schema_version");
    db_.advance(1s);
    add(1);
    EXPECT_EQ(other_.value("PRAGMA schema_version"), version) << "there was nothing to remove";
}

TEST_F(PlannerStatistics, AreForgottenByOtherConnectionsToo)
{
    const auto plan = [&] {
        other_.sql("SELECT count(*) FROM Mine_transport_messages"); // notices a new schema
        return other_.value("EXPLAIN QUERY PLAN "
                            "DELETE FROM Mine_transport_messages WHERE seq BETWEEN 5 AND 6");
    };
    other_.sql("ANALYZE");
    add(1);
    ASSERT_THAT(plan(), HasSubstr("SCAN"));
    db_.advance(1s);
    add(1);
    EXPECT_THAT(plan(), HasSubstr("SEARCH"));
}

TEST_F(PlannerStatistics, RemovalIsPostponedWhileTheWriteLockIsTaken)
{
    {
        skein::support::statement_counter statements(connection());
        other_.sql("ANALYZE");
        db_.advance(1s);
        statements.when_finished("COMMIT", [&] { other_.sql("BEGIN IMMEDIATE"); });
        db_.run(jobs_.enqueue("1"));
    }
    EXPECT_EQ(db_.clock().alarms(), 0U);
    other_.sql("COMMIT");
    EXPECT_GT(analyzed().size(), 1U);
    db_.advance(1s);
    add(1);
    EXPECT_THAT(analyzed(), ElementsAre("bus_transport_groups"));
}

TEST_F(PlannerStatistics, AreRemovedByTheFirstWriteOfADatabaseAndByNoReading)
{
    other_.sql("ANALYZE");
    skein::support::manual_database second(db_.path());
    second.run(second.database().queue("q").counts());
    EXPECT_GT(analyzed().size(), 1U);
    second.run(second.database().queue("q").enqueue("1"));
    EXPECT_THAT(analyzed(), ElementsAre("bus_transport_groups"));
}

TEST_F(PlannerStatistics, AreNotRemovedWithoutALineInTheLog)
{
    std::vector<std::string> lines;
    const auto log = [&](skein::log_level, std::string_view text) { lines.emplace_back(text); };
    const auto removals = [&] {
        const skein::database logged(db_.context().get_executor(), db_.path(), {.log = log});
        lines.clear();
        db_.run(logged.queue("q").enqueue("1"));
        db_.run(logged.close());
        return std::ranges::count_if(lines, [](const std::string& line) {
            return line.find("removed the statistics that ANALYZE") != std::string::npos;
        });
    };
    other_.sql("ANALYZE");
    EXPECT_EQ(removals(), 1);
    EXPECT_EQ(removals(), 0);
}

} // namespace
