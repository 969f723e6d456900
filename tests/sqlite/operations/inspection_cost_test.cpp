// What looking at a large file costs, in steps of SQLite's virtual machine.

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <atomic>
#include <map>
#include <string>

namespace {

skein::database_options counting_steps(std::atomic<long>& steps)
{
    skein::database_options options = skein::support::manual_database::quick();
    options.sqlite.on_open = [&steps](SQLite::Database& opened, skein::connection_role) {
        const auto add_steps = [](unsigned, void* sum, void* ended, void*) {
            *static_cast<std::atomic<long>*>(sum) += sqlite3_stmt_status(
                static_cast<sqlite3_stmt*>(ended), SQLITE_STMTSTATUS_VM_STEP, 1);
            return 0;
        };
        sqlite3_trace_v2(opened.getHandle(), SQLITE_TRACE_PROFILE, add_steps, &steps);
    };
    return options;
}

class InspectionCost : public ::testing::Test {
protected:
    InspectionCost()
    {
        db_.run(db_.database().queue("q").enqueue("1", {.priority = -1}));
        db_.run(db_.database().transport().publish("g", "1"));
    }

    /// Adds so many jobs in each of four states, as many waits and messages, and four times as many
    /// notifications.
    void fill(int count) const
    {
        skein::support::plain_connection(db_.path())
            .sql("PRAGMA synchronous = OFF; BEGIN; CREATE TEMP TABLE n AS WITH RECURSIVE r (i) AS "
                 "(SELECT 1 UNION ALL SELECT i + 1 FROM r LIMIT " +
                 std::to_string(count) + R"() SELECT i FROM r;
            INSERT INTO _honker_live (queue, payload, state, run_at) SELECT 'q', 0, column1, column2
            FROM (VALUES ('pending', 100), ('scheduled', 253402300797), ('scheduled', 900)) CROSS JOIN n;
            INSERT INTO _skein_steps (job_id, number, kind, name, began_at, suspended_attempt)
            SELECT (SELECT max(id) FROM _honker_live) - i, 0, 'signal', 'paid', 0, 0 FROM n;
            INSERT INTO _honker_dead (queue, payload, died_at) SELECT 'q', 0, 50 FROM n;
            INSERT INTO harel_transport_messages (group_id, event) SELECT 'g', 0 FROM n;
            INSERT INTO _honker_notifications (channel, payload)
            SELECT 'c', 0 FROM n, (VALUES (1), (2), (3), (4));
            COMMIT)");
    }

    std::map<std::string, long> measure()
    {
        std::map<std::string, long> costs;
        const auto add = [&](const char* name, auto work) {
            steps_ = 0;
            db_.run(std::move(work));
            costs[name] = steps_;
        };
        const skein::database& looker = db_.database();
        add("inspect", looker.inspect());
        add("explain_job", looker.explain_job(1));
        add("errors", looker.queue("q").dead_letters().errors());
        add("groups", looker.transport().groups());
        return costs;
    }

    std::atomic<long> steps_ = 0;
    skein::support::manual_database db_{counting_steps(steps_)};
};

TEST_F(InspectionCost, DoesNotGrowWithTheBacklog)
{
    fill(70'000);
    const std::map<std::string, long> before = measure();
    fill(70'000);

    for (const auto& [name, cost] : measure()) {
        EXPECT_LT(cost, before.at(name) * 11 / 10) << name;
    }
    const skein::inventory contents = db_.run(db_.database().inspect());
    EXPECT_TRUE(contents.waits.at(0).is_partial);
    EXPECT_TRUE(contents.estimated_channels.contains("c"));
    EXPECT_NEAR(static_cast<double>(contents.channels.at("c")), 560'000, 5000);
    EXPECT_NEAR(static_cast<double>(contents.queues.at("q").held), 140'000, 2000);
    EXPECT_NEAR(static_cast<double>(contents.queues.at("q").dead), 140'000, 2000);
    steps_ = 0;
    EXPECT_THAT(db_.run(db_.database().check()),
                ::testing::Contains(
                    ::testing::Field(&skein::finding::kind, skein::finding_kind::unchecked)));
    EXPECT_LT(steps_, before.at("inspect") * 11 / 10);
}

} // namespace
