#include "conformance/queue/job_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/older_queue_program.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_cost.hpp"
#include "support/statement_counter.hpp"

#include <skein/json.hpp>

#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;
using support::operation;
using support::plain_connection;
using support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Results : public on_file::with_queue_tables<conformance::results_fixture> {
protected:
    /// The ids of the results in the file.
    std::vector<std::string> left()
    {
        return other_.sql("SELECT job_id FROM _honker_results ORDER BY job_id");
    }
};

TEST_F(Results, SecondSaveReplacesValueAndExpiry)
{
    save(7, "1", 10s);
    db_.advance(5s);
    save(7, "2", forever);
    db_.advance(100s);
    EXPECT_EQ(get(7), "2");
    EXPECT_EQ(value("SELECT created_at, expires_at FROM _honker_results"), "100|NULL");
}

TEST_F(Results, ExpiredResultsMakeRoomForNewOnes)
{
    for (int index = 1; index <= 5; ++index) {
        save(index, "1", 10s);
    }
    db_.advance(10s);
    save(6, "1", 10s);
    EXPECT_THAT(left(), ElementsAre("3", "4", "5", "6"));
    const auto save_more = [&](transaction& tx) { results_.save(tx, 7, "1"); };
    db_.run(db_.database().transaction(save_more));
    save(8, "1");
    EXPECT_THAT(left(), ElementsAre("6", "7", "8"));
}

TEST_F(Results, CostTheSameToSaveHoweverManyThereAre)
{
    const auto steps_of_save = [&](std::int64_t id) {
        return support::steps_of(db_.handle(), [&] { save(id, "1"); });
    };
    save(1, "1");
    const long alone = steps_of_save(2);
    other_.sql("WITH RECURSIVE n (i) AS (SELECT 1000 UNION ALL SELECT i + 1 FROM n LIMIT 5000)"
               " INSERT INTO _honker_results SELECT i, '1', 100, 1000 + i FROM n");
    EXPECT_LE(steps_of_save(3), alone + 10);
    db_.advance(10'000s);
    EXPECT_LE(steps_of_save(4), alone + 150) << "two of them are removed";
    EXPECT_EQ(left().size(), 5002U);
}

TEST_F(Results, MaximumTimeToLiveNeverExpires)
{
    save(1, "1", std::chrono::years{200});
    save(2, "2", std::chrono::seconds::max());
    EXPECT_THAT(
        other_.sql("SELECT expires_at FROM _honker_results ORDER BY job_id"),
        ElementsAre(std::to_string(100 + std::chrono::seconds(std::chrono::years{200}).count()),
                    "9223372036854775807"));
    db_.advance(std::chrono::years{100});
    EXPECT_EQ(get(1) + get(2), "12");
}

TEST_F(Results, RowsOfOtherProgramsAreReadAsTheyAre)
{
    other_.sql(
        "INSERT INTO _honker_results (job_id, value, expires_at) VALUES (1, 'no json', NULL),"
        " (2, NULL, NULL), (3, '3', 100), (4, '4', 101)");
    EXPECT_EQ(get(1), "no json");
    EXPECT_EQ(get(2), "none");
    EXPECT_EQ(get(3), "none");
    EXPECT_EQ(get(4), "4");
}

TEST_F(Results, AreReadWithoutTheWriteLock)
{
    save(7, "1");
    other_.sql("BEGIN IMMEDIATE");
    EXPECT_EQ(get(7), "1");
    other_.sql("UPDATE _honker_results SET value = '2'; COMMIT");
    EXPECT_EQ(get(7), "2");
}

class ManyResults : public Results {
protected:
    ManyResults()
    {
        other_.sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1200)"
                   " INSERT INTO _honker_results (job_id, value, created_at, expires_at)"
                   " SELECT i, '1', 50, 60 FROM n");
    }
};

TEST_F(ManyResults, AreRemovedInSlicesBetweenWhichOthersCommit)
{
    statement_counter statements(db_.handle());
    std::vector<std::string> seen;
    const plain_connection beside(db_.path());
    statements.when_finished(
        "COMMIT", [&] { seen.push_back(beside.value("SELECT count(*) FROM _honker_results")); });
    EXPECT_EQ(db_.run(results_.prune()), 1200U);
    EXPECT_THAT(seen, ElementsAre("700", "200", "0"));
}

TEST_F(ManyResults, ArePrunedInSlicesByAgeAndByCount)
{
    other_.sql("UPDATE _honker_results SET expires_at = NULL;"
               "UPDATE _honker_results SET created_at = 100 WHERE job_id > 600");
    statement_counter statements(db_.handle());
    EXPECT_EQ(db_.run(results_.prune({.older_than = 10s, .keep = 50})), 1150U);
    EXPECT_EQ(statements.count("COMMIT"), 5U) << "the last one finds none whose time is over";
    EXPECT_EQ(value("SELECT count(*), min(job_id) FROM _honker_results"), "50|1151");
}

TEST_F(ManyResults, PruningStopsBetweenSlicesWhenCancelled)
{
    statement_counter statements(db_.handle());
    auto pruning = db_.start(results_.prune());
    statements.when_finished("COMMIT", [&] { pruning.cancel(); });
    db_.settle();
    EXPECT_EQ(pruning.error(), support::operation_aborted);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_results"), "700");
    EXPECT_EQ(db_.run(results_.prune()), 700U);
}

TEST_F(ManyResults, PruningStopsBetweenSlicesWhenTheDatabaseIsClosed)
{
    auto pruning = db_.start(results_.prune());
    const auto close = [&](transaction&) { static_cast<void>(db_.start(db_.database().close())); };
    EXPECT_TRUE(db_.launch(db_.database().transaction(close)).is_done());
    EXPECT_EQ(pruning.error(), make_error_code(errc::closed));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_results"), "700");
}

class ResultsWithoutTables : public ::testing::Test {
protected:
    /// The definitions of all tables; nothing in an empty file.
    std::vector<std::string> schema() { return other_.sql("SELECT name FROM sqlite_schema"); }

    std::string get() { return db_.run(results_.get(7)).value_or("none"); }

    manual_database db_;
    skein::results results_ = db_.database().results();
    plain_connection other_{db_.path()};
};

TEST_F(ResultsWithoutTables, ReadAsEmptyAndCreateNoTables)
{
    EXPECT_EQ(get(), "none");
    EXPECT_THAT(schema(), IsEmpty());
    db_.run(results_.save(7, "1"));
    EXPECT_EQ(get(), "1");
    const auto queue = db_.database().queue("q");
    EXPECT_FALSE(db_.run(queue.try_claim()));
}

TEST_F(ResultsWithoutTables, PruningRemovesNothing)
{
    EXPECT_EQ(db_.run(results_.prune()), 0U);
    EXPECT_EQ(db_.run(results_.prune({.keep = 0})), 0U);
}

TEST_F(ResultsWithoutTables, RolledBackSaveAlsoRollsBackTheNewTables)
{
    const auto work = [&](transaction& tx) {
        EXPECT_FALSE(results_.get(tx, 7));
        results_.save(tx, 7, "1");
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(work)), std::runtime_error);
    EXPECT_THAT(schema(), IsEmpty());
    EXPECT_EQ(get(), "none");
    db_.run(results_.save(7, "1"));
    EXPECT_EQ(get(), "1");
}

TEST_F(ResultsWithoutTables, ReadAsEmptyAndRefuseWritesWithoutCreateSchema)
{
    manual_database database(db_.path(), manual_database::leaving_schema());
    const skein::results other_results = database.database().results();
    EXPECT_FALSE(database.run(other_results.get(7)));
    EXPECT_EQ(database.run(other_results.wait(7)).outcome, job_outcome::unknown);
    EXPECT_THROW(database.run(other_results.save(7, "1")), error);
    EXPECT_THROW(database.run(other_results.prune()), error);
    EXPECT_THAT(schema(), IsEmpty());
}

TEST_F(ResultsWithoutTables, OlderTablesAreReadUnchangedAndUpgradedByASave)
{
    sqlite::store::create_queue_format(other_, sqlite::store::queue_format::without_claimed_at);
    other_.sql("INSERT INTO _honker_results (job_id, value) VALUES (7, '1')");
    const auto before = schema();
    EXPECT_EQ(get(), "1");
    EXPECT_EQ(schema(), before);
    db_.run(results_.save(8, "2"));
    EXPECT_NE(schema(), before);
    EXPECT_EQ(get(), "1");
}

TEST_F(ResultsWithoutTables, OlderSchemaMayLackTheResultsTable)
{
    sqlite::store::create_queue_format(other_, sqlite::store::queue_format::without_scheduled);
    other_.sql("DROP TABLE _honker_results");
    EXPECT_EQ(get(), "none");
    db_.run(results_.save(7, "1"));
    EXPECT_EQ(get(), "1");
}

TEST_F(ResultsWithoutTables, SchemaOfANewerSkeinIsRefused)
{
    db_.run(results_.save(7, "1"));
    other_.sql("UPDATE _skein_meta SET version = version + 1 WHERE name = 'main'");
    db_.reopen();
    const auto results = db_.database().results();
    const auto code = [&](auto operation) {
        try {
            db_.run(std::move(operation));
        } catch (const error& refused) {
            return refused.code();
        }
        return std::error_code();
    };
    EXPECT_EQ(code(results.get(7)), make_error_code(errc::schema_too_new));
    EXPECT_EQ(code(results.wait(7)), make_error_code(errc::schema_too_new));
    EXPECT_EQ(code(results.save(7, "1")), make_error_code(errc::schema_too_new));
}

} // namespace
