// Upgrades the queues of a file that only honker has written.

#include "sqlite/store/schema_fixture.hpp"
#include "support/older_queue_program.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace skein::sqlite::store {

namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class HonkerFile : public schema_fixture, public ::testing::WithParamInterface<queue_format> {
protected:
    void insert(const std::string& values)
    {
        file_.sql("INSERT INTO _honker_live (id, queue, payload, state, run_at, worker_id,"
                  " claim_expires_at, attempts, max_attempts, created_at) VALUES (" +
                  values + ")");
    }

    void SetUp() override { create_queue_format(file_, GetParam()); }
};

TEST_P(HonkerFile, UpgradeGivesCurrentIndexesAndColumns)
{
    EXPECT_FALSE(is_current());
    upgrade(file_);
    EXPECT_TRUE(is_current());
    EXPECT_THAT(file_.sql("SELECT name FROM sqlite_schema WHERE type = 'index'"
                          " AND tbl_name = '_honker_live' ORDER BY name"),
                ElementsAre("_honker_live_expiry", "_honker_live_processing_deadline",
                            "_honker_live_ready", "_honker_live_scheduled"));
    EXPECT_EQ(columns("_honker_live").back(), "claimed_at|INTEGER|0|NULL|0");
}

TEST_P(HonkerFile, PlannedStatementsAloneUpgradeIt)
{
    file_tables tables(connection());
    for (const std::string& statement_text : tables.plan().statements) {
        file_.sql(statement_text);
    }
    EXPECT_TRUE(is_current());
}

TEST_P(HonkerFile, UpgradeKeepsJobsAndLeases)
{
    insert("1, 'q', '{}', 'pending', 900, NULL, NULL, 1, 3, 800");
    insert("2, 'q', '{}', 'processing', 900, 'w', 1100, 1, 3, 800");
    insert("3, 'q', '{}', 'processing', 900, 'w', 100, 3, 3, 800");
    const std::string query = "SELECT id, queue, payload, state, run_at, worker_id,"
                              " claim_expires_at, attempts, max_attempts, created_at"
                              " FROM _honker_live ORDER BY id";
    const auto before = file_.sql(query);
    upgrade(file_);
    EXPECT_EQ(file_.sql(query), before);
    EXPECT_THAT(file_.sql("SELECT claimed_at FROM _honker_live"),
                ElementsAre("NULL", "NULL", "NULL"));
    EXPECT_THAT(file_.sql("SELECT id FROM _honker_dead"), IsEmpty());
}

TEST_P(HonkerFile, ConcurrentUpgradesConvertEachJobOnce)
{
    insert("1, 'q', '{}', 'pending', 2000, NULL, NULL, 0, 3, 800");
    insert("2, 'q', '{}', 'pending', 900, NULL, NULL, 3, 3, 800");
    file_.sql("CREATE TABLE moved (id); CREATE TRIGGER log AFTER UPDATE ON _honker_live"
              " BEGIN INSERT INTO moved VALUES (NEW.id); END");
    upgrade_together();
    EXPECT_TRUE(is_current());
    const bool is_migrated = GetParam() != queue_format::newest;
    EXPECT_EQ(file_.sql("SELECT id FROM moved").size(), is_migrated ? 1U : 0U);
    EXPECT_EQ(file_.sql("SELECT id FROM _honker_dead").size(), is_migrated ? 1U : 0U);
}

TEST_P(HonkerFile, RolledBackUpgradeChangesNothing)
{
    insert("1, 'q', '{}', 'pending', 2000, NULL, NULL, 0, 3, 800");
    const auto before = definitions();
    file_.sql("BEGIN IMMEDIATE");
    file_tables(connection()).upgrade(main_schema(), store_values::now);
    file_.sql("ROLLBACK");
    EXPECT_EQ(definitions(), before);
    EXPECT_EQ(file_.value("SELECT state FROM _honker_live"), "pending");
}

std::string honker_format_name(const ::testing::TestParamInfo<queue_format>& format)
{
    switch (format.param) {
    case queue_format::without_claimed_at:
        return "WithoutClaimedAt";
    case queue_format::without_scheduled:
        return "WithoutScheduled";
    default:
        return "Newest";
    }
}

INSTANTIATE_TEST_SUITE_P(EveryFormat, HonkerFile,
                         ::testing::Values(queue_format::without_claimed_at,
                                           queue_format::without_scheduled, queue_format::newest),
                         honker_format_name);

class OlderHonkerFile : public HonkerFile {};

TEST_P(OlderHonkerFile, UpgradeSchedulesFutureJobs)
{
    insert("1, 'q', '{}', 'pending', 1000, NULL, NULL, 0, 3, 800");
    insert("2, 'q', '{}', 'pending', 1001, NULL, NULL, 0, 3, 800");
    upgrade(file_);
    EXPECT_THAT(file_.sql("SELECT id, state, run_at FROM _honker_live ORDER BY id"),
                ElementsAre("1|pending|1000", "2|scheduled|1001"));
}

TEST_P(OlderHonkerFile, UpgradeMovesExhaustedJobsToDeadLetters)
{
    insert("1, 'q', '[1]', 'pending', 900, NULL, NULL, 3, 3, 800");
    insert("2, 'q', '[2]', 'pending', 2000, NULL, NULL, 0, 0, 801");
    insert("3, 'q', '[3]', 'processing', 900, 'w', 100, 3, 3, 802");
    upgrade(file_);
    EXPECT_THAT(file_.sql("SELECT id, queue, payload, run_at, attempts, max_attempts, last_error,"
                          " created_at, died_at FROM _honker_dead ORDER BY id"),
                ElementsAre("1|q|[1]|900|3|3|max attempts exceeded|800|1000",
                            "2|q|[2]|2000|0|0|max attempts exceeded|801|1000"));
    EXPECT_THAT(file_.sql("SELECT id FROM _honker_live"), ElementsAre("3"));
}

/// Other programs copy letters back into the queue without deleting them.
TEST_P(OlderHonkerFile, UpgradeRenumbersCollidingDeadLetters)
{
    file_.sql("INSERT INTO _honker_dead (id, queue, payload, last_error) VALUES"
              " (1, 'q', '[1]', 'first'), (2, 'q', '[2]', 'second'), (3, 'q', '[3]', 'third'),"
              " (7, 'q', '[7]', 'seventh')");
    insert("1, 'q', '[1]', 'pending', 900, NULL, NULL, 3, 3, 800");
    insert("2, 'q', '[2]', 'pending', 900, NULL, NULL, 3, 3, 800");
    insert("3, 'q', '[3]', 'pending', 900, NULL, NULL, 0, 3, 800");
    upgrade(file_);
    EXPECT_THAT(file_.sql("SELECT id, payload, last_error FROM _honker_dead ORDER BY id"),
                ElementsAre("1|[1]|max attempts exceeded", "2|[2]|max attempts exceeded",
                            "3|[3]|third", "7|[7]|seventh", "8|[1]|first", "9|[2]|second"));
    EXPECT_THAT(file_.sql("SELECT id FROM _honker_live"), ElementsAre("3"));
    file_.sql("INSERT INTO _honker_live (queue, payload) VALUES ('q', '1')");
    EXPECT_EQ(file_.value("SELECT max(id) FROM _honker_live"), "10") << "no letter has that number";
}

TEST_P(OlderHonkerFile, RecreatedOldIndexesCauseAnotherUpgrade)
{
    upgrade(file_);
    create_queue_format(file_, GetParam());
    EXPECT_FALSE(is_current());
    insert("1, 'q', '{}', 'pending', 2000, NULL, NULL, 0, 3, 800");
    upgrade(file_);
    EXPECT_TRUE(is_current());
    EXPECT_EQ(file_.value("SELECT state FROM _honker_live"), "scheduled");
}

INSTANTIATE_TEST_SUITE_P(EveryOlderFormat, OlderHonkerFile,
                         ::testing::Values(queue_format::without_claimed_at,
                                           queue_format::without_scheduled),
                         honker_format_name);

} // namespace

} // namespace skein::sqlite::store
