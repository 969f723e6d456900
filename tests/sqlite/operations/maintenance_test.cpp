#include "sqlite/operations/fixtures.hpp"
#include "support/older_queue_program.hpp"
#include "support/plain_connection.hpp"
#include "support/skein_process.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"

#include <skein/schema.hpp>

#include <stop_token>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;
using support::operation;
using support::plain_connection;
using support::statement_counter;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// A database with some of everything that grows.
class Maintenance : public on_file::worker_fixture {
protected:
    maintenance_report once(const maintenance_options& options = {})
    {
        return db_.run(db_.database().maintain_once(options));
    }

    operation<void> start_maintaining(const maintenance_options& options = {},
                                      std::stop_token stop = {})
    {
        auto run = db_.launch(db_.database().maintain(options, std::move(stop)));
        return run;
    }

    /// Expired results of other programs.
    void leave_results(int count)
    {
        other_.sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
                   std::to_string(count) +
                   ") INSERT INTO _honker_results (job_id, value, created_at, expires_at)"
                   " SELECT i, '1', 50, 60 FROM n");
    }

    std::string results() { return value("SELECT count(*) FROM _honker_results"); }

    void die(const queue& where, std::string_view payload)
    {
        db_.run(where.enqueue(payload));
        EXPECT_TRUE(db_.run(db_.run(where.claim()).fail("no")));
    }

    std::vector<std::string> letters()
    {
        return other_.sql("SELECT queue || payload FROM _honker_dead ORDER BY id");
    }
};

TEST_F(Maintenance, CreatesNoTablesInAnEmptyFile)
{
    const maintenance_options all{.dead_letters = {.keep = 0},
                                  .results = {.keep = 0},
                                  .notifications = {.keep = 0},
                                  .events = {.keep = 0, .passed_by_all = true},
                                  .rate_limits = 0s};
    for (const database_options& variant :
         {manual_database::quick(), manual_database::leaving_schema()}) {
        manual_database empty(variant);
        EXPECT_EQ(empty.run(empty.database().maintain_once(all)), maintenance_report());
        EXPECT_THAT(plain_connection(empty.path()).sql("SELECT name FROM sqlite_schema"),
                    IsEmpty());
    }
}

TEST_F(Maintenance, IsRefusedForAnOutdatedSchemaWithoutCreateSchema)
{
    const support::temporary_directory directory;
    const plain_connection file(directory / "theirs.db");
    sqlite::store::create_queue_format(file, sqlite::store::queue_format::newest);
    file.sql("INSERT INTO _honker_results (job_id, value, expires_at) VALUES (1, '1', 50)");
    manual_database user_managed(directory / "theirs.db", manual_database::leaving_schema());
    const std::string before = file.value("PRAGMA schema_version");
    const maintenance_options options{.dead_letters = {.keep = 0}};
    auto once = user_managed.launch(user_managed.database().maintain_once(options));
    EXPECT_EQ(once.error(), errc::storage_failure);
    auto run = user_managed.launch(user_managed.database().maintain(options));
    EXPECT_EQ(file.value("PRAGMA schema_version"), before);
    EXPECT_FALSE(run.is_done()) << "the owner may still upgrade the schema";

    for (const std::string& statement : schema::upgrade(file.handle(), schema::tables::main)) {
        file.sql(statement);
    }
    EXPECT_EQ(user_managed.run(user_managed.database().maintain_once(options)).results, 1U);
}

TEST_F(Maintenance, RunsInOneProcessAtATimeAndAnotherTakesOver)
{
    manual_database second(db_.path(), manual_database::quick(), db_.clock_to_share());
    auto first_run = db_.launch(db_.database().maintain({.interval = 60s}));
    auto second_run = second.start(second.database().maintain({.interval = 60s}));
    second.settle();
    {
        const statement_counter statements(second.handle());
        leave_results(3);
        db_.advance(60s);
        second.settle();
        EXPECT_EQ(results(), "0");
        EXPECT_EQ(statements.count("DELETE FROM _honker_results"), 0U);
    }
    leave_results(3);
    first_run.cancel();
    db_.settle();
    EXPECT_NO_THROW(first_run.result());
    EXPECT_EQ(results(), "3");
    second.advance(1ms); // sees that the lock is free
    EXPECT_EQ(results(), "0");
    EXPECT_FALSE(second_run.is_done());
}

TEST_F(Maintenance, TakesThePlaceOfAProcessThatHasDied)
{
    static_cast<void>(db_.run(db_.database().lock("any").try_acquire())); // the table is there
    other_.sql("INSERT INTO _honker_locks (name, owner, expires_at)"
               " VALUES ('skein maintenance', 'dead', 130)");
    leave_results(3);
    const auto run = start_maintaining();
    db_.advance(29s);
    EXPECT_EQ(results(), "3");
    db_.advance(1s);
    EXPECT_EQ(results(), "0");
}

TEST_F(Maintenance, TakesItsLockForOneIntervalWithinLimits)
{
    const auto lock_seconds = [&](duration interval) {
        auto run = db_.launch(db_.database().maintain({.interval = interval}));
        const int expiry = std::stoi(value("SELECT expires_at FROM _honker_locks"));
        run.cancel();
        db_.settle();
        return expiry - support::second_of(db_.now());
    };
    EXPECT_EQ(lock_seconds(1s), 30);
    EXPECT_EQ(lock_seconds(2min), 120);
    EXPECT_EQ(lock_seconds(24h), 300);
}

TEST_F(Maintenance, FinishesWhatAKilledProcessHasBegun)
{
    leave_results(1200);
    // It dies in its second slice; the first one, of 500, is committed.
    const support::child process =
        support::start_process("maintenance.stop_after", db_.path(), {"700"});
    ASSERT_EQ(process->read_line(), "removing");
    process->kill();
    EXPECT_EQ(results(), "700");
    const auto run = start_maintaining();
    EXPECT_EQ(results(), "700") << "the lock of the other is not over";
    db_.advance(5min);
    EXPECT_EQ(results(), "0");
    EXPECT_FALSE(run.is_done());
}

TEST_F(Maintenance, RetriesAFailureWithBackoffAndPrunesOtherTablesMeanwhile)
{
    db_.run(db_.database().channel("c").notify("1"));
    other_.sql("UPDATE _honker_notifications SET created_at = -10000000;"
               "CREATE TRIGGER refusal BEFORE DELETE ON _honker_results"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    leave_results(3);
    auto run = start_maintaining();
    EXPECT_EQ(value("SELECT count(*) FROM _honker_notifications"), "0");
    db_.advance(1s);
    db_.advance(1s);
    ASSERT_EQ(db_.warnings().size(), 2U);
    EXPECT_THAT(db_.warnings().front(), HasSubstr("maintenance has failed: "));
    EXPECT_THAT(db_.warnings().front(), HasSubstr("not now"));
    EXPECT_THAT(db_.warnings().front(), HasSubstr("the next try is in 1 s"));
    EXPECT_THAT(db_.warnings().back(), HasSubstr("the next try is in 2 s"));
    for (int iteration = 0; iteration < 10; ++iteration) {
        db_.advance(60s);
    }
    EXPECT_THAT(db_.warnings().back(), HasSubstr("the next try is in 60 s"));
    other_.sql("DROP TRIGGER refusal");
    db_.advance(60s);
    EXPECT_EQ(results(), "0");
    EXPECT_FALSE(run.is_done());

    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_results"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    leave_results(1);
    db_.advance(300s);
    EXPECT_THAT(db_.warnings().back(), HasSubstr("the next try is in 1 s")) << "it begins anew";
}

TEST_F(Maintenance, ReportsTheFirstFailureOfASinglePassOnceTheRestIsDone)
{
    leave_results(1);
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_results"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    die(queue_, "1");
    EXPECT_THROW(once({.dead_letters = {.keep = 0}}), error);
    EXPECT_THAT(letters(), IsEmpty());
}

TEST_F(Maintenance, StopsAfterTheSliceThatIsBeingWritten)
{
    leave_results(1200);
    std::stop_source stopper;
    statement_counter statements(db_.handle());
    statements.when_finished("DELETE FROM _honker_results", [&] { stopper.request_stop(); });
    auto run = start_maintaining({}, stopper.get_token());
    EXPECT_NO_THROW(run.result());
    EXPECT_EQ(results(), "700");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_locks"), "0") << "another one can go on";
}

TEST_F(Maintenance, SinglePassIsCancelledBetweenSlices)
{
    leave_results(1200);
    statement_counter statements(db_.handle());
    auto pass = db_.start(db_.database().maintain_once());
    statements.when_finished("COMMIT", [&] {
        if (results() != "1200") {
            pass.cancel();
        }
    });
    db_.settle();
    EXPECT_EQ(pass.error(), support::operation_aborted);
    EXPECT_EQ(results(), "700");
}

} // namespace
