// Pins the tables that programs in other languages read and write.

#include "sqlite/store/schema_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace skein::sqlite::store {

namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SharedFormat : public schema_fixture {
protected:
    /// The columns of an index, and whether each is sorted in descending order.
    [[nodiscard]] std::vector<std::string> index_columns(const std::string& index) const
    {
        return file_.sql("SELECT name, \"desc\" FROM pragma_index_xinfo('" + index +
                         "') WHERE key");
    }
};

TEST_F(SharedFormat, ObjectsOutsideTheFormatHaveTheSkeinPrefix)
{
    upgrade(file_);
    EXPECT_THAT(file_.sql("SELECT type, name FROM sqlite_schema WHERE name NOT GLOB '_skein_*'"
                          " AND name NOT GLOB 'sqlite_*' ORDER BY name"),
                ElementsAre("table|_honker_dead", "table|_honker_live", "index|_honker_live_expiry",
                            "index|_honker_live_processing_deadline", "index|_honker_live_ready",
                            "index|_honker_live_scheduled", "table|_honker_locks",
                            "table|_honker_notifications", "index|_honker_notifications_recent",
                            "table|_honker_rate_limits", "table|_honker_results",
                            "table|_honker_scheduler_tasks", "table|_honker_stream",
                            "table|_honker_stream_consumers", "index|_honker_stream_topic"));
}

TEST_F(SharedFormat, QueueTablesHaveExactColumns)
{
    upgrade(file_);
    EXPECT_THAT(columns("_honker_live"),
                ElementsAre("id|INTEGER|0|NULL|1", "queue|TEXT|1|NULL|0", "payload|TEXT|1|NULL|0",
                            "state|TEXT|1|'pending'|0", "priority|INTEGER|1|0|0",
                            "run_at|INTEGER|1|unixepoch()|0", "worker_id|TEXT|0|NULL|0",
                            "claim_expires_at|INTEGER|0|NULL|0", "attempts|INTEGER|1|0|0",
                            "max_attempts|INTEGER|1|3|0", "created_at|INTEGER|1|unixepoch()|0",
                            "expires_at|INTEGER|0|NULL|0", "claimed_at|INTEGER|0|NULL|0"));
    EXPECT_THAT(columns("_honker_dead"),
                ElementsAre("id|INTEGER|0|NULL|1", "queue|TEXT|1|NULL|0", "payload|TEXT|1|NULL|0",
                            "priority|INTEGER|1|0|0", "run_at|INTEGER|1|0|0",
                            "attempts|INTEGER|1|0|0", "max_attempts|INTEGER|1|0|0",
                            "last_error|TEXT|0|NULL|0", "created_at|INTEGER|1|unixepoch()|0",
                            "died_at|INTEGER|1|unixepoch()|0"));
    EXPECT_THAT(columns("_honker_results"),
                ElementsAre("job_id|INTEGER|0|NULL|1", "value|TEXT|0|NULL|0",
                            "created_at|INTEGER|1|unixepoch()|0", "expires_at|INTEGER|0|NULL|0"));
}

TEST_F(SharedFormat, QueueIndexesHaveExactColumns)
{
    upgrade(file_);
    EXPECT_THAT(index_columns("_honker_live_ready"),
                ElementsAre("queue|0", "priority|1", "run_at|0", "id|0"));
    EXPECT_THAT(index_columns("_honker_live_scheduled"), ElementsAre("queue|0", "run_at|0"));
    EXPECT_THAT(index_columns("_honker_live_processing_deadline"),
                ElementsAre("queue|0", "claim_expires_at|0"));
    // The last column is ours: other programs search and sort by those before it.
    EXPECT_THAT(index_columns("_honker_live_expiry"),
                ElementsAre("queue|0", "expires_at|0", "state|0"));
    EXPECT_THAT(file_.sql("SELECT name FROM pragma_index_list('_honker_live')"
                          " WHERE NOT partial"),
                IsEmpty());
}

TEST_F(SharedFormat, JobIdsAreNeverReused)
{
    upgrade(file_);
    file_.sql("INSERT INTO _honker_live (queue, payload) VALUES ('q', '1');"
              "DELETE FROM _honker_live;"
              "INSERT INTO _honker_live (queue, payload) VALUES ('q', '2')");
    EXPECT_EQ(file_.value("SELECT id FROM _honker_live"), "2");
}

TEST_F(SharedFormat, UpgradeKeepsUserVersionAndApplicationId)
{
    file_.sql("PRAGMA user_version = 42; PRAGMA application_id = 7");
    upgrade(file_);
    EXPECT_EQ(file_.value("PRAGMA user_version"), "42");
    EXPECT_EQ(file_.value("PRAGMA application_id"), "7");
}

TEST_F(SharedFormat, NotificationsHaveExactColumns)
{
    upgrade(file_);
    EXPECT_THAT(columns("_honker_notifications"),
                ElementsAre("id|INTEGER|0|NULL|1", "channel|TEXT|1|NULL|0", "payload|TEXT|1|NULL|0",
                            "created_at|INTEGER|1|unixepoch()|0"));
    EXPECT_THAT(index_columns("_honker_notifications_recent"), ElementsAre("channel|0", "id|0"));
}

TEST_F(SharedFormat, StreamsHaveExactColumns)
{
    upgrade(file_);
    EXPECT_THAT(columns("_honker_stream"),
                ElementsAre("offset|INTEGER|0|NULL|1", "topic|TEXT|1|NULL|0", "key|TEXT|0|NULL|0",
                            "payload|TEXT|1|NULL|0", "created_at|INTEGER|1|unixepoch()|0"));
    EXPECT_THAT(index_columns("_honker_stream_topic"), ElementsAre("topic|0", "offset|0"));
    EXPECT_THAT(columns("_honker_stream_consumers"),
                ElementsAre("name|TEXT|1|NULL|1", "topic|TEXT|1|NULL|2", "offset|INTEGER|1|0|0"));
}

TEST_F(SharedFormat, LocksAndRateLimitsHaveExactColumns)
{
    upgrade(file_);
    EXPECT_THAT(columns("_honker_locks"), ElementsAre("name|TEXT|0|NULL|1", "owner|TEXT|1|NULL|0",
                                                      "expires_at|INTEGER|1|NULL|0"));
    EXPECT_THAT(
        columns("_honker_rate_limits"),
        ElementsAre("name|TEXT|1|NULL|1", "window_start|INTEGER|1|NULL|2", "count|INTEGER|1|0|0"));
}

TEST_F(SharedFormat, SchedulesHaveExactColumns)
{
    upgrade(file_);
    EXPECT_THAT(columns("_honker_scheduler_tasks"),
                ElementsAre("name|TEXT|0|NULL|1", "queue|TEXT|1|NULL|0", "cron_expr|TEXT|1|NULL|0",
                            "payload|TEXT|1|NULL|0", "priority|INTEGER|1|0|0",
                            "expires_s|INTEGER|0|NULL|0", "next_fire_at|INTEGER|1|NULL|0",
                            "enabled|INTEGER|1|1|0", "max_attempts|INTEGER|1|3|0"));
}

} // namespace

} // namespace skein::sqlite::store
