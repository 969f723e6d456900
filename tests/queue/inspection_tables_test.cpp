// Reading queues does not change the tables, whatever their shape is.

#include "support/manual_database.hpp"
#include "support/older_queue_program.hpp"
#include "support/run_coroutine.hpp"
#include "support/temporary_directory.hpp"

#include <skein/error.hpp>
#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace {

using namespace skein;
using skein::store::queue_format;
using ::testing::IsEmpty;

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

TEST_F(QueueTables, AreNotMadeByLooks)
{
    EXPECT_FALSE(db_.run(queue_.find(1)));
    EXPECT_FALSE(db_.run(db_.database().find_job(1)));
    for (const job_state state :
         {job_state::pending, job_state::scheduled, job_state::processing}) {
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

TEST_F(QueueTables, AreNotMadeByLooksInATransaction)
{
    const auto look = [&](transaction& tx) {
        EXPECT_FALSE(db_.database().results().get(tx, 1));
        EXPECT_THAT(db_.database().stream("topic").read_since(tx, 0), IsEmpty());
    };
    db_.run(db_.database().transaction(look));
    EXPECT_EQ(objects(), "0");
}

TEST_F(QueueTables, AreMadeByWhatMayWrite)
{
    EXPECT_FALSE(db_.run(queue_.cancel(1)));
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 0U);
    EXPECT_FALSE(db_.run(db_.database().cancel_job(1)));
    EXPECT_FALSE(db_.run(queue_.dead_letters().redrive(1)));
    EXPECT_THAT(db_.run(queue_.dead_letters().redrive_many({.all = true})), IsEmpty());
    EXPECT_EQ(db_.run(queue_.dead_letters().purge_many({.all = true})), 0U);
    EXPECT_EQ(db_.run(queue_.dead_letters().prune({.keep = 0})), 0U);
    EXPECT_NE(objects(), "0");
}

TEST_F(QueueTables, ThatAreSomebodyElsesAreMissedWhenTheyAreNotThere)
{
    const skein::queue queue = theirs_.database().queue("q");
    const skein::dead_letters dead = queue.dead_letters();
    EXPECT_EQ(failure(theirs_, queue.find(1)), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, queue.list({.state = job_state::pending})), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, queue.counts()), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, queue.next_due()), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, queue.cancel(1)), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, queue.sweep_expired()), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.find(1)), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.list()), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.redrive(1)), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.redrive_many({.all = true})), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.purge_many({.all = true})), errc::storage_failure);
    EXPECT_EQ(failure(theirs_, dead.prune({.keep = 1})), errc::storage_failure);
    EXPECT_EQ(objects(), "0");
    EXPECT_EQ(db_.run(queue_.counts()).pending, 0U) << "ours are not missed";
}

TEST_F(QueueTables, WithoutOurAdditionsAreLookedAtAsTheyAre)
{
    store::create_queue_format(other_, queue_format::newest);
    other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at) VALUES (1, 'q', '1', 50);"
               "INSERT INTO _honker_dead (id, queue, payload, died_at) VALUES (70, 'q', '1', 50),"
               " (71, 'r', '1', 40), (72, 'q', '1', 40)");
    const std::string before = objects();
    for (support::manual_database* db : {&db_, &theirs_}) {
        const skein::queue queue = db->database().queue("q");
        EXPECT_EQ(db->run(queue.find(1))->state, job_state::pending);
        EXPECT_EQ(db->run(queue.list({.state = job_state::pending})).size(), 1U);
        EXPECT_EQ(db->run(queue.counts()).dead, 2U);
        EXPECT_TRUE(db->run(queue.next_due()));
        EXPECT_TRUE(db->run(queue.dead_letters().find(70)));
        const auto letters = db->run(queue.dead_letters().list());
        ASSERT_EQ(letters.size(), 2U);
        EXPECT_EQ(letters[0].id, 72);
        EXPECT_EQ(db->run(db->database().queues()).size(), 2U);
        EXPECT_TRUE(db->run(db->database().find_job(71)));
    }
    EXPECT_TRUE(theirs_.run(theirs_.database().cancel_job(1)));
    EXPECT_EQ(theirs_.run(theirs_.database().queue("q").dead_letters().purge_many({.all = true})),
              2U);
    EXPECT_EQ(objects(), before);
    EXPECT_EQ(db_.run(db_.database().queue("r").dead_letters().purge_many({.all = true})), 1U);
    EXPECT_NE(objects(), before);
}

TEST_F(QueueTables, OfANewerSkeinAreRefused)
{
    db_.run(queue_.enqueue("1"));
    other_.sql("UPDATE _skein_meta SET version = 99 WHERE name = 'queue'");
    db_.reopen();
    queue_ = db_.database().queue("q");
    EXPECT_EQ(failure(db_, queue_.find(1)), errc::schema_too_new);
    EXPECT_EQ(failure(db_, queue_.cancel(1)), errc::schema_too_new);
    EXPECT_EQ(failure(db_, db_.database().queues()), errc::schema_too_new);
    EXPECT_EQ(failure(db_, db_.database().cancel_job(1)), errc::schema_too_new);
}

/// Tables of an older shape, in which delayed jobs are pending, with one job that is due and one
/// that is delayed.
class OlderQueueTables : public QueueTables, public ::testing::WithParamInterface<queue_format> {
protected:
    OlderQueueTables()
    {
        store::create_queue_format(other_, GetParam());
        other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at) VALUES"
                   " (1, 'q', '1', 50), (2, 'q', '2', 150)");
    }
};

TEST_P(OlderQueueTables, AreLookedAtAsTheyAreWhoeverOwnsThem)
{
    other_.sql(
        "INSERT INTO _honker_dead (id, queue, payload, died_at) VALUES (70, 'dead', '1', 5)");
    const auto rows = [&] { return other_.sql("SELECT * FROM _honker_live"); };
    const std::string before = objects();
    const auto jobs_before = rows();
    for (support::manual_database* db : {&db_, &theirs_}) {
        const skein::queue queue = db->database().queue("q");
        const queue_counts counts = db->run(queue.counts());
        EXPECT_EQ(counts.pending, 1U);
        EXPECT_EQ(counts.scheduled, 1U);
        EXPECT_EQ(db->run(queue.find(1))->state, job_state::pending);
        EXPECT_EQ(db->run(queue.find(2))->state, job_state::scheduled);
        for (const job_state state : {job_state::pending, job_state::scheduled}) {
            EXPECT_EQ(db->run(queue.list({.state = state})).size(), 1U);
        }
        EXPECT_THAT(db->run(queue.list({.state = job_state::processing})), IsEmpty());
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

TEST_P(OlderQueueTables, AreLookedAtWhileAnotherHoldsTheLock)
{
    other_.sql("BEGIN IMMEDIATE");
    EXPECT_EQ(db_.run(queue_.counts()).pending, 1U);
    other_.sql("COMMIT");
}

TEST_P(OlderQueueTables, AreUpgradedByTheFirstUseThatWrites)
{
    EXPECT_EQ(db_.run(queue_.counts()).pending, 1U);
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
