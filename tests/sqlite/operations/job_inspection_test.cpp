#include "conformance/queue/job_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/older_queue_program.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <skein/error.hpp>
#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <limits>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::sqlite::store::queue_format;
using support::at;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class QueueInspection : public on_file::queue_fixture {
protected:
    std::optional<job_info> find(std::int64_t id) { return db_.run(queue_.find(id)); }

    std::vector<job_info> list(live_state state, const list_options& options = {})
    {
        return db_.run(queue_.list({.state = state}, options));
    }

    std::optional<clock::wall_time> next_due() { return db_.run(queue_.next_due()); }

    /// Claims a job and keeps it.
    std::int64_t lease(std::chrono::seconds visibility)
    {
        const std::int64_t id = enqueue("null", {.priority = 100});
        EXPECT_EQ(claim({.visibility = visibility}).detach().id(), id);
        return id;
    }
};

TEST_F(QueueInspection, OmitsTheStartTimeOfAForeignClaim)
{
    const std::int64_t id = lease(30s);
    other_.sql("UPDATE _honker_live SET claimed_at = NULL");
    EXPECT_EQ(find(id)->leased_until, at(130));
    EXPECT_EQ(find(id)->claimed_at, std::nullopt);
    other_.sql("UPDATE _honker_live SET claimed_at = 90, claim_expires_at = NULL");
    EXPECT_EQ(find(id)->leased_until, std::nullopt);
    EXPECT_EQ(find(id)->claimed_at, std::nullopt);
}

TEST_F(QueueInspection, FindsJobsWithNegativeAndExtremeIds)
{
    using limits = std::numeric_limits<std::int64_t>;
    for (const std::int64_t job_id : {std::int64_t{-5}, limits::min(), limits::max()}) {
        other_.sql("INSERT INTO _honker_live (id, queue, payload) VALUES (" +
                   std::to_string(job_id) + ", 'q', '1')");
        EXPECT_EQ(find(job_id)->id, job_id);
    }
    EXPECT_EQ(list(live_state::pending).size(), 3U);
}

TEST_F(QueueInspection, FindsForeignJobsWithIrregularValues)
{
    other_.sql("INSERT INTO _honker_live (id, queue, payload, state, run_at, attempts) VALUES"
               " (1, 'q', x'5b0031', 'pending', 1, 0), (2, 'q', '', 'paused', 1, 99),"
               " (3, 'q', '1', '', -9223372036854775808, 0),"
               " (4, 'q', '1', 'PENDING', 9223372036854775807, 0);"
               "INSERT INTO _honker_dead (id, queue, payload) VALUES (5, 'q', x'00')");
    using namespace std::string_literals;
    EXPECT_EQ(find(1)->payload, "[\0001"s);
    EXPECT_EQ(find(2)->state, job_state::other);
    EXPECT_EQ(find(2)->payload, "");
    EXPECT_EQ(find(2)->attempts, 99);
    EXPECT_EQ(find(3)->state, job_state::other);
    EXPECT_LT(find(3)->run_at, at(0));
    EXPECT_EQ(find(4)->state, job_state::other);
    EXPECT_EQ(find(4)->run_at, clock::wall_time::max());
    EXPECT_EQ(find(5)->payload, "\0"s);
    EXPECT_EQ(find(5)->last_error, std::nullopt);
    EXPECT_EQ(find(5)->max_attempts, 0);
    EXPECT_EQ(counts().pending, 1U) << "states of others are not counted";
    other_.sql("INSERT INTO _honker_live (queue, payload, state) VALUES ('odd', '1', 'paused')");
    EXPECT_FALSE(db_.run(db_.database().queues()).contains("odd"));
    ASSERT_EQ(list(live_state::pending).size(), 1U);
    EXPECT_EQ(list(live_state::pending)[0].id, 1);
}

TEST_F(QueueInspection, ChangesNothing)
{
    const std::int64_t id = enqueue("null", {.due = 5s});
    enqueue("null", {.expires_in = 5s});
    lease(1s);
    const std::string before = other_.value("PRAGMA data_version");
    db_.advance(20s);
    EXPECT_TRUE(find(id));
    EXPECT_EQ(counts().pending, 2U);
    EXPECT_TRUE(next_due());
    EXPECT_EQ(list(live_state::pending).size(), 2U);
    EXPECT_EQ(db_.run(db_.database().queues()).size(), 1U);
    EXPECT_EQ(other_.value("PRAGMA data_version"), before);
}

TEST_F(QueueInspection, KeepsNoWriterWaitingAndWaitsForNone)
{
    enqueue();
    other_.sql("BEGIN IMMEDIATE; INSERT INTO _honker_live (queue, payload) VALUES ('q', '1')");
    EXPECT_EQ(counts().pending, 1U);
    other_.sql("COMMIT");
    EXPECT_EQ(counts().pending, 2U);
}

class QueueList : public on_file::with_queue_tables<conformance::list_fixture> {};

TEST_F(QueueList, NeitherRepeatsNorSkipsJobsWithFractionalTimes)
{
    other_.sql("INSERT INTO _honker_live (id, queue, payload, state, run_at) VALUES"
               " (1, 'q', '1', 'scheduled', 200.75), (2, 'q', '1', 'scheduled', 200.25),"
               " (3, 'q', '1', 'scheduled', 200.5), (4, 'q', '1', 'scheduled', 200),"
               " (5, 'q', '1', 'scheduled', 201), (6, 'q', '1', 'scheduled', 'soon')");
    for (const std::size_t page_size : {1U, 2U, 10U}) {
        EXPECT_THAT(pages(live_state::scheduled, page_size), ElementsAre(4, 2, 3, 1, 5, 6));
    }
    EXPECT_EQ(list(live_state::scheduled)[1].run_at, at(201)) << "it is not due before";
}

TEST_F(QueueList, ListsJobsWithNonIntegerPrioritiesOnce)
{
    other_.sql("INSERT INTO _honker_live (id, queue, payload, priority, run_at) VALUES"
               " (1, 'q', '1', 2, 50), (2, 'q', '1', 2.5, 40), (3, 'q', '1', 2.25, 60),"
               " (4, 'q', '1', 3, 50), (5, 'q', '1', -0.5, 50), (6, 'q', '1', -1, 50),"
               " (7, 'q', '1', 'high', 70), (8, 'q', '1', x'00', 60), (9, 'q', '1', 9e999, 50),"
               " (10, 'q', '1', -9e999, 50), (11, 'q', '1', 9223372036854775807, 65),"
               " (12, 'q', '1', -9223372036854775808, 40), (13, 'q', '1', 2, 60),"
               " (14, 'q', '1', 7.5, 50), (15, 'q', '1', 'low', 'soon')");
    EXPECT_EQ(db_.run(queue_.counts()).pending, 15U);
    for (const std::size_t page_size : {1U, 2U, 15U, 100U}) {
        EXPECT_THAT(pages(live_state::pending, page_size),
                    ElementsAre(9, 8, 11, 7, 15, 14, 4, 2, 1, 3, 13, 5, 6, 12, 10))
            << page_size;
    }
}

/// A file that another program may write to first.
class QueueTables : public ::testing::Test {
protected:
    std::string objects() { return other_.value("SELECT count(*) FROM sqlite_schema"); }

    template <class Result>
    static std::error_code failure(support::manual_database& db, asio::awaitable<Result> look)
    {
        auto started = db.start(std::move(look));
        db.settle();
        EXPECT_TRUE(started.is_done());
        return started.error();
    }

    support::temporary_directory directory_;
    support::plain_connection other_{directory_ / "test.db"};
    support::manual_database db_{directory_ / "test.db"};
    skein::queue queue_ = db_.database().queue("q");
    support::manual_database theirs_{directory_ / "test.db",
                                     support::manual_database::leaving_schema()};
};

TEST_F(QueueTables, AreNotCreatedByReads)
{
    EXPECT_FALSE(db_.run(queue_.find(1)));
    EXPECT_FALSE(db_.run(db_.database().find_job(1)));
    for (const live_state state :
         {live_state::pending, live_state::scheduled, live_state::processing}) {
        EXPECT_THAT(db_.run(queue_.list({.state = state})), IsEmpty());
    }
    EXPECT_EQ(db_.run(queue_.counts()).pending, 0U);
    EXPECT_FALSE(db_.run(queue_.next_due()));
    EXPECT_THAT(db_.run(db_.database().queues()), IsEmpty());
    EXPECT_FALSE(db_.run(queue_.dead_letters().find(1)));
    EXPECT_THAT(db_.run(queue_.dead_letters().list()), IsEmpty());
    EXPECT_EQ(objects(), "0");
    db_.run(queue_.enqueue("1"));
    EXPECT_EQ(db_.run(queue_.counts()).pending, 1U);
}

TEST_F(QueueTables, AreNotCreatedByReadsInATransaction)
{
    const auto look = [&](transaction& tx) {
        EXPECT_FALSE(db_.database().results().get(tx, 1));
        EXPECT_THAT(db_.database().stream("topic").read_since(tx, 0), IsEmpty());
    };
    db_.run(db_.database().transaction(look));
    EXPECT_EQ(objects(), "0");
}

TEST_F(QueueTables, AreCreatedByWrites)
{
    EXPECT_FALSE(db_.run(queue_.cancel(1)));
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 0U);
    EXPECT_FALSE(db_.run(queue_.dead_letters().redrive(1)));
    EXPECT_EQ(db_.run(queue_.dead_letters().redrive_many({.all = true})), 0U);
    EXPECT_EQ(db_.run(queue_.dead_letters().purge_many({.all = true})), 0U);
    EXPECT_EQ(db_.run(queue_.dead_letters().prune({.keep = 0})), 0U);
    EXPECT_NE(objects(), "0");
}

TEST_F(QueueTables, MissingTablesReadAsEmptyAndRefuseWritesWithoutCreateSchema)
{
    const skein::queue queue = theirs_.database().queue("q");
    const skein::dead_letters dead = queue.dead_letters();
    EXPECT_FALSE(theirs_.run(queue.find(1)));
    EXPECT_THAT(theirs_.run(queue.list({.state = live_state::pending})), IsEmpty());
    EXPECT_EQ(theirs_.run(queue.counts()).pending, 0U);
    EXPECT_FALSE(theirs_.run(queue.next_due()));
    EXPECT_FALSE(theirs_.run(dead.find(1)));
    EXPECT_THAT(theirs_.run(dead.list()), IsEmpty());
    EXPECT_EQ(failure(theirs_, queue.cancel(1)), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, queue.sweep_expired()), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.redrive(1)), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.redrive_many({.all = true})), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.purge_many({.all = true})), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.prune({.keep = 1})), errc::storage_failure);
    EXPECT_EQ(objects(), "0");
}

TEST_F(QueueTables, SharedTablesAloneAreReadWithoutAnUpgrade)
{
    sqlite::store::create_queue_format(other_, queue_format::newest);
    other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at) VALUES (1, 'q', '1', 50);"
               "INSERT INTO _honker_dead (id, queue, payload, died_at) VALUES (70, 'q', '1', 50),"
               " (71, 'r', '1', 40), (72, 'q', '1', 40)");
    const std::string before = objects();
    for (support::manual_database* db : {&db_, &theirs_}) {
        const skein::queue queue = db->database().queue("q");
        EXPECT_EQ(db->run(queue.find(1))->state, job_state::pending);
        EXPECT_EQ(db->run(queue.list({.state = live_state::pending})).size(), 1U);
        EXPECT_EQ(db->run(queue.counts()).dead, 2U);
        EXPECT_TRUE(db->run(queue.next_due()));
        EXPECT_TRUE(db->run(queue.dead_letters().find(70)));
        const auto letters = db->run(queue.dead_letters().list());
        ASSERT_EQ(letters.size(), 2U);
        EXPECT_EQ(letters[0].id, 72);
        EXPECT_EQ(db->run(db->database().queues()).size(), 2U);
        EXPECT_TRUE(db->run(db->database().find_job(71)));
    }
    EXPECT_EQ(failure(theirs_, theirs_.database().queue("q").cancel(1)), errc::storage_failure);
    EXPECT_EQ(objects(), before);
    EXPECT_EQ(db_.run(db_.database().queue("r").dead_letters().purge_many({.all = true})), 1U);
    EXPECT_NE(objects(), before);
}

TEST_F(QueueTables, SchemaOfANewerSkeinIsRefused)
{
    db_.run(queue_.enqueue("1"));
    other_.sql("UPDATE _skein_meta SET version = 99 WHERE name = 'main'");
    db_.reopen();
    queue_ = db_.database().queue("q");
    EXPECT_EQ(failure(db_, queue_.find(1)), errc::schema_too_new);
    EXPECT_EQ(failure(db_, queue_.cancel(1)), errc::schema_too_new);
    EXPECT_EQ(failure(db_, db_.database().queues()), errc::schema_too_new);
}

/// Tables of an older shape, in which delayed jobs are pending, with one job that is due and one
/// that is delayed.
class OlderQueueTables : public QueueTables, public ::testing::WithParamInterface<queue_format> {
protected:
    OlderQueueTables()
    {
        sqlite::store::create_queue_format(other_, GetParam());
        other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at) VALUES"
                   " (1, 'q', '1', 50), (2, 'q', '2', 150)");
    }
};

TEST_P(OlderQueueTables, AreReadAsTheyAreWhoeverOwnsThem)
{
    other_.sql(
        "INSERT INTO _honker_dead (id, queue, payload, died_at) VALUES (70, 'dead', '1', 5)");
    const auto rows = [&] { return other_.sql("SELECT * FROM _honker_live"); };
    const std::string before = objects();
    const auto jobs_before = rows();
    for (support::manual_database* db : {&db_, &theirs_}) {
        const skein::queue queue = db->database().queue("q");
        const queue_counts counts = db->run(queue.counts());
        EXPECT_EQ(counts.pending, 2U) << "the delayed job is stored as pending";
        EXPECT_EQ(counts.scheduled, 0U);
        EXPECT_EQ(db->run(queue.find(1))->state, job_state::pending);
        EXPECT_EQ(db->run(queue.find(2))->state, job_state::pending);
        EXPECT_EQ(db->run(queue.list({.state = live_state::pending})).size(), 2U);
        EXPECT_THAT(db->run(queue.list({.state = live_state::scheduled})), IsEmpty());
        EXPECT_THAT(db->run(queue.list({.state = live_state::processing})), IsEmpty());
        EXPECT_TRUE(db->run(queue.next_due()));
        EXPECT_FALSE(db->run(queue.is_paused()));
        EXPECT_THAT(db->run(queue.dead_letters().list()), IsEmpty());
        EXPECT_EQ(db->run(db->database().queues()).size(), 2U);
        EXPECT_TRUE(db->run(db->database().find_job(2)));
        EXPECT_TRUE(db->run(db->database().find_job(70)));
    }
    EXPECT_EQ(objects(), before);
    EXPECT_EQ(rows(), jobs_before);
}

TEST_P(OlderQueueTables, AreReadWhileAnotherConnectionHoldsTheWriteLock)
{
    other_.sql("BEGIN IMMEDIATE");
    EXPECT_EQ(db_.run(queue_.counts()).pending, 2U);
    other_.sql("COMMIT");
}

TEST_P(OlderQueueTables, AreUpgradedByTheFirstUseThatWrites)
{
    EXPECT_EQ(db_.run(queue_.counts()).scheduled, 0U);
    db_.run(queue_.enqueue("1"));
    EXPECT_EQ(other_.value("SELECT state FROM _honker_live WHERE id = 2"), "scheduled");
    EXPECT_EQ(db_.run(queue_.counts()).pending, 2U);
}

INSTANTIATE_TEST_SUITE_P(OfEachShape, OlderQueueTables,
                         ::testing::Values(queue_format::without_claimed_at,
                                           queue_format::without_scheduled),
                         [](const auto& format) {
                             return format.param == queue_format::without_scheduled
                                        ? "WithoutScheduled"
                                        : "WithoutClaimedAt";
                         });

} // namespace
