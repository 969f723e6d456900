#include "conformance/queue/job_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/older_queue_program.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"
#include "support/test_name.hpp"

#include <skein/json.hpp>

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::outcome;
using support::manual_database;
using support::operation;
using support::plain_connection;
using support::statement_counter;

class ResultWaiting : public on_file::with_queue_tables<conformance::result_waiting_fixture> {
protected:
    /// Lets the database notice what others have committed.
    void watch() { db_.advance(1ms); }
};

TEST_F(ResultWaiting, ReportsADeathWithoutAnError)
{
    other_.sql("INSERT INTO _honker_dead (id, queue, payload, died_at)"
               " VALUES (7, 'q', 'null', 9223372036854775807)");
    auto wait = start_wait(7);
    EXPECT_EQ(outcome(wait), "dead: NULL");
}

TEST_F(ResultWaiting, SeesResultsAcksAndDeadLettersOfOtherPrograms)
{
    const auto ids = enqueue_many(4);
    std::vector<operation<job_end>> waits;
    for (const std::int64_t id : ids) {
        waits.push_back(start_wait(id));
    }
    other_.sql("INSERT INTO _honker_results (job_id, value) VALUES (" + std::to_string(ids[0]) +
               ", '\"theirs\"')");
    other_.sql("DELETE FROM _honker_live WHERE id = " + std::to_string(ids[1]));
    other_.sql("BEGIN; INSERT INTO _honker_dead (id, queue, payload, last_error) SELECT id, queue,"
               " payload, 'by hand' FROM _honker_live WHERE id = " +
               std::to_string(ids[2]) +
               "; DELETE FROM _honker_live WHERE id = " + std::to_string(ids[2]) + "; COMMIT");
    EXPECT_EQ(outcome(waits[0]), "waits");
    watch();
    EXPECT_EQ(outcome(waits[0]), "\"theirs\"");
    EXPECT_EQ(outcome(waits[1]), "done");
    EXPECT_EQ(outcome(waits[2]), "dead: by hand");
    EXPECT_EQ(outcome(waits[3]), "waits");
}

TEST_F(ResultWaiting, SeesAJobDeletedByUserSql)
{
    const std::int64_t id = enqueue();
    auto wait = start_wait(id);
    const auto cancel = [](transaction& tx) { tx.sqlite().exec("DELETE FROM _honker_live"); };
    db_.run(db_.database().transaction(cancel));
    EXPECT_EQ(outcome(wait), "done");
}

TEST_F(ResultWaiting, SeesAResultCommittedDuringItsFirstQuery)
{
    job held;
    const std::int64_t id = enqueue();
    held = claim();
    statement_counter statements(db_.handle());
    bool is_over = false;
    statements.when_finished("FROM _honker_results", [&] {
        if (!std::exchange(is_over, true)) {
            other_.sql("BEGIN; INSERT INTO _honker_results (job_id, value) VALUES (" +
                       std::to_string(id) + ", '1'); DELETE FROM _honker_live; COMMIT");
        }
    });
    auto wait = start_wait(id);
    EXPECT_TRUE(is_over);
    EXPECT_EQ(outcome(wait), "1");
    static_cast<void>(held.detach());
}

TEST_F(ResultWaiting, FindsNoJobAndCreatesNoTablesInAnEmptyFile)
{
    manual_database empty;
    const plain_connection file(empty.path());
    const auto results = empty.database().results();
    EXPECT_EQ(empty.run(results.wait(1)).outcome, job_outcome::unknown);
    EXPECT_EQ(empty.run(results.wait_within(1h, 1))->outcome, job_outcome::unknown);
    EXPECT_EQ(file.value("SELECT count(*) FROM sqlite_schema"), "0");

    // In a batch of others, too.
    auto wait = empty.start(results.wait(1));
    const auto nothing = [](transaction&) {};
    const auto transaction = empty.start(empty.database().transaction(nothing));
    empty.settle();
    EXPECT_TRUE(transaction.is_done());
    EXPECT_EQ(outcome(wait), "unknown");
    EXPECT_EQ(file.value("SELECT count(*) FROM sqlite_schema"), "0");
}

TEST_F(ResultWaiting, TakesNoWriteLock)
{
    const std::int64_t id = enqueue();
    save(id + 1, "1");
    statement_counter statements(db_.handle());
    other_.sql("BEGIN IMMEDIATE");
    EXPECT_EQ(wait_within(0s, id + 1), "1");
    EXPECT_EQ(wait_within(0s, id), "none");
    auto wait = start_wait(id);
    other_.sql("INSERT INTO _honker_results (job_id, value) VALUES (" + std::to_string(id) +
               ", '2')");
    watch();
    EXPECT_EQ(outcome(wait), "waits") << "it is not committed";
    other_.sql("COMMIT");
    other_.sql("BEGIN IMMEDIATE");
    watch();
    EXPECT_EQ(outcome(wait), "2");
    EXPECT_EQ(statements.count("BEGIN"), 0U);
    other_.sql("COMMIT");
}

TEST_F(ResultWaiting, TakesNoWriteLockForTablesThatAnotherProgramHasMade)
{
    const support::temporary_directory directory;
    const plain_connection file(directory / "theirs.db");
    sqlite::store::create_queue_format(file, sqlite::store::queue_format::newest);
    file.sql("INSERT INTO _honker_live (queue, payload) VALUES ('q', '1')");
    manual_database database(directory / "theirs.db");
    file.sql("BEGIN IMMEDIATE; INSERT INTO _honker_results (job_id, value) VALUES (1, '2')");
    auto wait = database.start(database.database().results().wait(1));
    database.settle();
    EXPECT_EQ(outcome(wait), "waits");
    file.sql("COMMIT; BEGIN IMMEDIATE");
    database.advance(1ms);
    EXPECT_EQ(outcome(wait), "2");
    file.sql("COMMIT");
}

TEST_F(ResultWaiting, WakesOnlyTheWaitersWhoseJobHasEnded)
{
    const auto ids = enqueue_many(1000);
    std::vector<operation<job_end>> waits;
    for (const std::int64_t id : ids) {
        waits.push_back(db_.start(results_.wait(id)));
    }
    db_.settle();
    std::vector<job> held = db_.run(queue_.claim_many(3));
    db_.settle();
    statement_counter statements(db_.handle());
    EXPECT_TRUE(db_.run(held[0].ack()));
    EXPECT_EQ(outcome(waits[0]), "done");
    EXPECT_EQ(statements.count("FROM _honker_results"), 1U) << "the look of one waiter";
    EXPECT_LT(statements.count(), 20U);

    statements.reset();
    save(ids[500], "1");
    EXPECT_EQ(outcome(waits[500]), "1");
    EXPECT_EQ(statements.count("SELECT value"), 1U);

    statements.reset();
    EXPECT_EQ(db_.run(held[1].retry(0s)), retry_outcome::waiting);
    enqueue();
    EXPECT_EQ(statements.count("FROM _honker_results"), 0U) << "nothing has ended";
    EXPECT_EQ(std::ranges::count_if(waits, [](auto& wait) { return wait.is_done(); }), 2);
}

TEST_F(ResultWaiting, ManyTimedOutWaitsLeaveNothingBehind)
{
    const auto ids = enqueue_many(10'000);
    std::vector<operation<std::optional<job_end>>> waits;
    for (const std::int64_t id : ids) {
        waits.push_back(db_.start(results_.wait_within(5s, id)));
    }
    db_.settle();
    EXPECT_GT(db_.clock().alarms(), 0U);
    db_.advance(5s);
    EXPECT_TRUE(std::ranges::all_of(waits, [](auto& wait) { return outcome(wait) == "none"; }));
    EXPECT_EQ(db_.clock().alarms(), 0U) << "the watcher has stopped";

    auto wait = start_wait(ids.front());
    statement_counter statements(db_.handle());
    other_.sql("DELETE FROM _honker_live WHERE id = " + std::to_string(ids.back()));
    watch();
    EXPECT_EQ(statements.count("FROM _honker_results"), 1U) << "nobody else is left to look for";
    EXPECT_EQ(outcome(wait), "waits");
}

class ResultWaitingOnOlderTables : public ::testing::TestWithParam<sqlite::store::queue_format> {
protected:
    ResultWaitingOnOlderTables()
    {
        sqlite::store::create_queue_format(file_, GetParam());
        file_.sql("INSERT INTO _honker_live (queue, payload) VALUES ('q', '1')");
    }

    support::temporary_directory directory_;
    plain_connection file_{directory_ / "test.db"};
    manual_database db_{directory_ / "test.db"};
    skein::results results_ = db_.database().results();
};

TEST_P(ResultWaitingOnOlderTables, DoesNotUpgradeThem)
{
    const auto before = file_.sql("SELECT name FROM sqlite_schema");
    file_.sql("BEGIN IMMEDIATE"); // no lock is needed
    auto wait = db_.launch(results_.wait(1));
    EXPECT_EQ(outcome(wait), "waits");
    file_.sql("DELETE FROM _honker_live; COMMIT");
    db_.advance(1ms);
    EXPECT_EQ(outcome(wait), "gone");
    EXPECT_EQ(file_.sql("SELECT name FROM sqlite_schema"), before);
}

TEST_P(ResultWaitingOnOlderTables, UpgradesOnlyWhenItSweepsTheExpiredJob)
{
    const auto before = file_.sql("SELECT name FROM sqlite_schema");
    file_.sql("UPDATE _honker_live SET expires_at = 110");
    auto wait = db_.launch(results_.wait(1));
    db_.advance(9s);
    EXPECT_EQ(outcome(wait), "waits");
    EXPECT_EQ(file_.sql("SELECT name FROM sqlite_schema"), before);
    db_.advance(1s);
    EXPECT_EQ(outcome(wait), "dead: expired");
    EXPECT_EQ(file_.value("SELECT last_error FROM _honker_dead"), "expired");
    EXPECT_NE(file_.sql("SELECT name FROM sqlite_schema"), before);
}

TEST_P(ResultWaitingOnOlderTables, WorksWithoutTheResultsTable)
{
    file_.sql("DROP TABLE _honker_results");
    EXPECT_FALSE(db_.run(results_.wait_within(0s, 1)));
    db_.run(results_.save(1, "2"));
    EXPECT_EQ(db_.run(results_.wait(1)).result, "2");
}

TEST_P(ResultWaitingOnOlderTables, WorksAndKeepsTheSchemaWithoutCreateSchema)
{
    const auto before = file_.sql("SELECT name FROM sqlite_schema");
    manual_database user_managed(db_.path(), manual_database::leaving_schema());
    auto wait = user_managed.start(user_managed.database().results().wait(1));
    user_managed.settle();
    EXPECT_EQ(outcome(wait), "waits");
    file_.sql("INSERT INTO _honker_results (job_id, value) VALUES (1, '2')");
    user_managed.advance(1ms);
    EXPECT_EQ(outcome(wait), "2");
    EXPECT_EQ(file_.sql("SELECT name FROM sqlite_schema"), before);
}

INSTANTIATE_TEST_SUITE_P(OfEveryShape, ResultWaitingOnOlderTables,
                         ::testing::Values(sqlite::store::queue_format::without_claimed_at,
                                           sqlite::store::queue_format::without_scheduled),
                         support::named({"without_claimed_at", "without_scheduled"}));

} // namespace
