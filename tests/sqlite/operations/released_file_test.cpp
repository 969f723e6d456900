// The upgrade from 1.0.0-rc.1 carries the rows of its tables over into the side rows.
// conformance/upgrade checks that every feature goes on from them.

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/refusal.hpp"
#include "support/released_file.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace skein;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAreArray;

/// Two queries, without SELECT, that must return the same rows before and after the upgrade.
struct successor {
    std::string_view before;
    std::string_view after;
};

constexpr std::array successors{
    successor{"* FROM _skein_uncounted_attempts WHERE attempts > 0 AND id IN ("
              "SELECT id FROM _honker_live UNION SELECT id FROM _honker_dead)",
              "id, uncounted FROM _skein_jobs WHERE uncounted > 0"},
    successor{"* FROM _skein_job_lapses", "id, lapses FROM _skein_jobs WHERE lapses > 0"},
    successor{"* FROM _skein_stop_requests",
              "id, stopping_attempt FROM _skein_jobs WHERE stopping_attempt"},
    successor{"id, queue, run_at, due_at FROM _skein_due_times",
              "id, queue, due_run_at, due_at FROM _skein_jobs WHERE due_run_at"},
    successor{"id, iif(state = 'scheduled', run_at, NULL) FROM _skein_begun_jobs",
              "id, wakes_at FROM _skein_jobs JOIN _honker_live USING (id) WHERE has_begun"},
    successor{"* FROM _skein_children", "id, parent_id, root_id FROM _skein_jobs WHERE parent_id"},
    successor{"id, progress, progress_text FROM _skein_job_notes WHERE progress",
              "id, progress, progress_text FROM _skein_jobs WHERE progress"},
    successor{"id, headers, errors, checkpoint FROM _skein_job_notes"
              " WHERE coalesce(headers, errors, checkpoint) NOTNULL",
              "id, headers, errors, checkpoint FROM _skein_job_contents"
              " WHERE coalesce(headers, errors, checkpoint) NOTNULL"},
    successor{"* FROM _skein_holds",
              "id, queue, hold_reason, hold_subject, hold_place, hold_run_at, hold_attempt,"
              " NOT is_on_hold FROM _skein_jobs WHERE hold_reason NOTNULL"},
    successor{"* FROM _skein_limited_letters",
              "id, limit_key, requested_limit FROM _skein_jobs WHERE limit_key NOTNULL"},
    successor{"* FROM _skein_unique_letters",
              "id, unique_key, is_unique_running FROM _skein_jobs WHERE unique_key NOTNULL"},
    successor{"* FROM _skein_earlier_unique_jobs",
              "id, queue, earlier_unique_key, has_begun FROM _skein_jobs"
              " WHERE earlier_unique_key NOTNULL"},
    successor{"* FROM _skein_message_letters",
              "id, origin_transport, origin_group, origin_priority, origin_routing_key,"
              " origin_payload, origin_headers FROM _skein_job_contents"
              " WHERE origin_transport NOTNULL"},
    successor{"* FROM _skein_unique_jobs", "* FROM _skein_job_keys"},
    successor{"* FROM _skein_removed_jobs", "* FROM _skein_job_ends"},
    successor{"* FROM _skein_paused_queues", "queue FROM _skein_queues WHERE is_paused"},
    successor{"* FROM _skein_queue_features", "queue FROM _skein_queues WHERE has_features"},
    successor{"* FROM _skein_queue_settings",
              "queue, concurrency, key_concurrency, permits, per, burst, arrival, next_key,"
              " keep_finished FROM _skein_queues"
              " WHERE coalesce(concurrency, key_concurrency, permits, keep_finished) NOTNULL"},
    successor{"queue, max_jobs, max_bytes, when_full, max_dead_letters, jobs, bytes, dead_letters,"
              " dropped_jobs, dropped_dead_letters, dropped_at FROM _skein_capacities",
              "queue, max_jobs, max_bytes, when_full, max_dead_letters, jobs, bytes, dead_letters,"
              " dropped_jobs, dropped_dead_letters, dropped_at FROM _skein_queues"
              " WHERE when_full NOTNULL"},
    successor{"queue, key, slot_count, requested_limit FROM _skein_job_limits",
              "queue, key, slot_count, requested_limit FROM _skein_concurrency_keys"
              " WHERE requested_limit IS NOT 0"},
    successor{"queue, key, concurrency FROM _skein_key_settings",
              "queue, key, concurrency FROM _skein_concurrency_keys WHERE concurrency"},
    successor{"'events', * FROM _skein_removed_events"
              " UNION SELECT 'notifications', * FROM _skein_removed_notifications",
              "* FROM _skein_removed_entries"},
    successor{"'events', * FROM _skein_event_headers"
              " UNION SELECT 'notifications', * FROM _skein_notification_headers",
              "* FROM _skein_entry_headers"},
    successor{"* FROM _honker_live", "* FROM _honker_live"},
    successor{"*, NULL, NULL, NULL FROM _skein_steps", "* FROM _skein_steps"},
    successor{"* FROM _skein_dependencies", "* FROM _skein_dependencies"},
    successor{"* FROM _skein_bounded_jobs", "* FROM _skein_bounded_jobs"},
    successor{"* FROM _skein_lock_fences", "* FROM _skein_lock_fences"},
};

class FileOfRc1 : public ::testing::Test {
protected:
    FileOfRc1()
    {
        file_.sql("PRAGMA synchronous = OFF");
        support::restore_released_file(file_);
        // The conversions of these two have tests of their own.
        file_.sql("UPDATE _skein_key_settings SET permits = NULL;"
                  "UPDATE _skein_due_times SET true_start = NULL");
    }

    void upgrade() const
    {
        support::manual_database db(path_);
        EXPECT_EQ(db.run(db.database().queue("unused").sweep_expired()), 0U);
        EXPECT_EQ(file_.value("SELECT count(*) FROM sqlite_schema WHERE name = '_skein_holds'"),
                  "0");
    }

    support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "test.db";
    support::plain_connection file_{path_};
};

TEST_F(FileOfRc1, RefusesReadsWithAdviceUntilItIsUpgraded)
{
    const std::string definitions = "SELECT sql FROM sqlite_schema";
    const std::vector<std::string> before = file_.sql(definitions);
    support::manual_database db(path_);
    const queue jobs = db.database().queue("waiting");
    support::expect_refused(
        errc::storage_failure,
        "1.0.0-rc.1 or earlier, and reading does not upgrade them; run `skein --db FILE init`",
        [&] { db.run(jobs.counts()); });
    EXPECT_EQ(file_.sql(definitions), before);

    db.run(db.database().queue("unused").resume());
    EXPECT_EQ(db.run(jobs.counts()).live(), 4U);
}

TEST_F(FileOfRc1, KeepsEveryRowInTheUpgrade)
{
    file_.sql("INSERT INTO _skein_key_settings (queue, key, concurrency) VALUES ('q', 'idle', 2);"
              "INSERT INTO _skein_holds SELECT id, queue, 'rate_limit', 'list', 7, run_at, 0, 1"
              " FROM _honker_live WHERE queue = 'outbox'");
    std::vector<std::vector<std::string>> rows;
    for (const successor& table : successors) {
        rows.push_back(file_.sql("SELECT " + std::string(table.before)));
        EXPECT_FALSE(rows.back().empty()) << table.before;
    }
    upgrade();
    for (std::size_t index = 0; index != successors.size(); ++index) {
        EXPECT_THAT(file_.sql("SELECT " + std::string(successors[index].after)),
                    UnorderedElementsAreArray(rows[index]))
            << successors[index].before;
    }
}

TEST_F(FileOfRc1, GetsNoTriggerOnJobsIfItHasUsedNoFeature)
{
    for (const std::string& trigger :
         file_.sql("SELECT name FROM sqlite_schema WHERE type = 'trigger'"
                   " AND name <> '_skein_count_uncounted'")) {
        file_.sql("DROP TRIGGER " + trigger);
    }
    file_.sql("DELETE FROM _skein_uncounted_attempts; DELETE FROM _skein_message_letters;"
              "DELETE FROM _skein_meta WHERE name NOT IN ('main', 'notifications')");
    upgrade();
    EXPECT_THAT(file_.sql("SELECT name FROM sqlite_schema"
                          " WHERE type = 'trigger' AND tbl_name = '_honker_live'"),
                IsEmpty());
}

} // namespace
