// A restored backup issues none of the numbers that its original has issued since.

#include "extension/host_connection.hpp"
#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <skein/outbox.hpp>
#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;
using support::plain_connection;

/// The backup has job 1. The original has gone on to job 2.
class RestoredBackup : public ::testing::Test {
protected:
    RestoredBackup()
    {
        sync_wait(original_.queue("q").enqueue("1"));
        sync_wait(original_.transport({.prefix = "Other"}).publish("g", "1"));
        plain_connection(folder_ / "app.db")
            .sql("CREATE TABLE orders (id INTEGER PRIMARY KEY AUTOINCREMENT);"
                 "INSERT INTO orders DEFAULT VALUES");
        sync_wait(original_.backup(copy_));
        lost_id_ = sync_wait(original_.queue("q").enqueue("2")).id;
    }

    static job_outcome outcome_of(const database& db, std::int64_t id)
    {
        return sync_wait(db.results().wait_within(0s, id)).value().outcome;
    }

    support::temporary_directory folder_;
    const std::filesystem::path copy_ = folder_ / "copy.db";
    const database original_{folder_ / "app.db", manual_database::quick()};
    std::int64_t lost_id_ = 0;
};

TEST_F(RestoredBackup, IssuesNoIdOffsetOrFenceAgain)
{
    const std::int64_t offset = sync_wait(original_.stream("s").publish("1"));
    const std::int64_t notice = sync_wait(original_.channel("c").notify("1"));
    const std::optional<lock_fence> fence = sync_wait(original_.lock("l").try_acquire())->fence();

    const database restored(copy_, manual_database::quick());
    EXPECT_GT(sync_wait(restored.stream("s").publish("1")), offset);
    EXPECT_GT(sync_wait(restored.channel("c").notify("1")), notice);
    EXPECT_GT(sync_wait(restored.lock("l").try_acquire()).value().fence(), fence);
    EXPECT_GT(sync_wait(restored.queue("q").enqueue("3")).id, lost_id_);
    sync_wait(restored.transport({.prefix = "Other"}).publish("g", "2"));
    const plain_connection file(copy_);
    EXPECT_EQ(file.value("SELECT max(seq) > 1000 FROM other_transport_messages"), "1");
    EXPECT_EQ(file.value("INSERT INTO orders DEFAULT VALUES RETURNING id"), "2");
    EXPECT_EQ(sync_wait(original_.queue("q").enqueue("3")).id, lost_id_ + 1);
}

TEST_F(RestoredBackup, JumpsOnceAndAgainAfterEachRestore)
{
    std::filesystem::copy_file(copy_, folder_ / "again.db");
    const auto enqueue_in = [](const std::filesystem::path& file) {
        const database db(file, manual_database::quick());
        const std::int64_t id = sync_wait(db.queue("q").enqueue("3")).id;
        sync_wait(db.close());
        return id;
    };
    const std::int64_t first = enqueue_in(copy_);
    EXPECT_EQ(enqueue_in(copy_), first + 1);
    EXPECT_GT(enqueue_in(folder_ / "again.db"), first + 1);
}

TEST_F(RestoredBackup, KnowsNothingOfALostJob)
{
    const database restored(copy_, manual_database::quick());
    const queue jobs = restored.queue("q");
    const std::int64_t id = sync_wait(jobs.enqueue("3")).id;
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
    EXPECT_EQ(outcome_of(restored, 1), job_outcome::finished);
    EXPECT_EQ(outcome_of(restored, id), job_outcome::finished);
    EXPECT_EQ(outcome_of(restored, lost_id_), job_outcome::unknown);
    EXPECT_EQ(outcome_of(restored, id - 1), job_outcome::unknown);
    const std::vector lost{lost_id_};
    EXPECT_THROW(sync_wait(jobs.enqueue("4", {.after = lost})), error);
}

TEST_F(RestoredBackup, JumpsAfterAReadAndWithoutTheRightToUpgrade)
{
    const database restored(copy_, {.create_schema = false});
    EXPECT_EQ(sync_wait(restored.queue("q").counts()).pending, 1U);
    EXPECT_GT(sync_wait(restored.queue("q").enqueue("3")).id, lost_id_);
}

TEST_F(RestoredBackup, JumpsInAnOutboxEvenIfItsFirstTransactionIsRolledBack)
{
    SQLite::Database own(copy_.string(), SQLite::OPEN_READWRITE);
    outbox jobs(own);
    for (const char* const end : {"ROLLBACK", "COMMIT"}) {
        own.exec("BEGIN IMMEDIATE");
        EXPECT_GT(jobs.enqueue("q", "3").id, lost_id_) << end;
        own.exec(end);
    }
}

TEST_F(RestoredBackup, JumpsInTheExtensionEvenIfItsFirstTransactionIsRolledBack)
{
    for (const std::string call :
         {"skein_enqueue('q', '1')", "notify('c', '1')", "honker_stream_publish('t', NULL, '1')"}) {
        sync_wait(original_.backup(copy_));
        support::host_connection restored(copy_);
        ASSERT_EQ(restored.load(), "");
        restored.sql("BEGIN; SELECT " + call + "; ROLLBACK");
        EXPECT_THAT(restored.sql("SELECT " + call + " > 1000"), ::testing::ElementsAre("1"))
            << call;
    }
}

TEST_F(RestoredBackup, KnowsHowOldJobsEndAfterAQueueHasDroppedOneMore)
{
    const auto drop_one = [](const database& db) {
        const queue bounded = db.queue("bounded");
        sync_wait(
            bounded.replace_settings({.max_jobs = 1, .when_full = overflow_policy::drop_oldest}));
        const std::int64_t id = sync_wait(bounded.enqueue("1")).id;
        sync_wait(bounded.enqueue("2"));
        return id;
    };
    sync_wait(original_.queue("filler").enqueue_many(std::vector<new_job>(200, new_job{"1"})));
    const std::int64_t dropped = drop_one(original_);
    std::filesystem::path backup = folder_ / "first.db";
    sync_wait(original_.backup(backup));
    {
        const database restored(backup, manual_database::quick());
        drop_one(restored);
        backup = folder_ / "second.db";
        sync_wait(restored.backup(backup));
    }
    const database twice_restored(backup, manual_database::quick());
    drop_one(twice_restored);
    sync_wait(sync_wait(twice_restored.queue("q").claim()).ack());
    EXPECT_EQ(outcome_of(twice_restored, 1), job_outcome::finished);
    EXPECT_EQ(outcome_of(twice_restored, dropped), job_outcome::dropped);
}

} // namespace
