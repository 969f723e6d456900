// The upgrade from 1.0.0-rc.1 is done completely or not at all. conformance/upgrade has its result.

#include "postgres/postgres_fixture.hpp"
#include "postgres/stored_schema.hpp"
#include "support/postgres/guide_sql.hpp"
#include "support/temporary_directory.hpp"

#include <skein/postgres/schema_text.hpp>
#include <skein/postgres/transfer.hpp>

#include <cstdlib>
#include <fstream>
#include <future>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::HasSubstr;

class PostgresOldSchema : public support::postgres_fixture {
protected:
    PostgresOldSchema()
    {
        support::restore_release(server_, old_);
        other_.sql("SET search_path = " + old_);
    }

    [[nodiscard]] database open_old(duration timeout = 2min) const
    {
        return postgres::open(on_path_, {.postgres = {.timeout = timeout}});
    }

    /// Any write upgrades all features.
    void upgrade() const { sync_wait(open_old().stream("new").publish("1")); }

    /// Returns the error of an upgrade, and checks that it has changed nothing.
    [[nodiscard]] error refused_upgrade(duration timeout = 2min) const
    {
        const std::string before = support::catalog_versions(other_, old_);
        error failure = support::error_of(open_old(timeout).stream("new").publish("1"));
        EXPECT_EQ(support::catalog_versions(other_, old_), before);
        EXPECT_EQ(upgraded_modules(), "0");
        return failure;
    }

    /// Returns the server's error, or an empty string.
    [[nodiscard]] std::string run_script(const std::string& script) const
    {
        const support::plain_server_connection session(on_path_);
        PQclear(PQexec(session.handle(), script.c_str()));
        return PQerrorMessage(session.handle());
    }

    /// Restores the schema with an ordinary owner, a service, and no public function. Returns the
    /// owner's connection string; that of the service has "_user" appended.
    [[nodiscard]] std::string restore_with_roles() const
    {
        std::string as_owner = on_path_ + " user=" + old_;
        other_.sql("CREATE ROLE " + old_ + " LOGIN SUPERUSER; CREATE ROLE " + old_ + "_user LOGIN");
        support::restore_release(as_owner, old_);
        other_.sql("ALTER ROLE " + old_ + " NOSUPERUSER");
        other_.sql("REVOKE ALL ON ALL FUNCTIONS IN SCHEMA " + old_ + " FROM PUBLIC");
        other_.sql(support::guide_sql("grants.sql", old_, old_ + "_user"));
        other_.sql("GRANT ALL ON ALL FUNCTIONS IN SCHEMA " + old_ + " TO " + old_);
        return as_owner;
    }

    /// Leaves a function that the upgrade cannot replace.
    void spoil_last_module() const
    {
        other_.sql("DROP FUNCTION _skein_second_take_turn CASCADE;"
                   "CREATE FUNCTION _skein_second_take_turn() RETURNS INT RETURN 1");
    }

    /// How many modules refuse the programs of 1.0.0-rc.1.
    [[nodiscard]] std::string upgraded_modules() const
    {
        return other_.sql("SELECT count(*) FROM skein_parts WHERE min_version > 100");
    }

    const std::string old_ = support::new_schema_name('_');
    const std::string on_path_ = server_ + " options=-csearch_path=" + old_;
    const std::string script_ = postgres::schema_text({"harel", "second"});
};

TEST_F(PostgresOldSchema, IsUpgradedInOneTransactionThatRewritesNoTable)
{
    other_.sql("CREATE TEMP TABLE files AS SELECT relname, relfilenode FROM pg_class WHERE"
               " relnamespace = current_schema()::regnamespace AND relname ~ "
               "'^skein_(jobs|steps|events)|_transport_'");
    upgrade();
    EXPECT_EQ(upgraded_modules(), "8");
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT xmin::text) FROM skein_parts"), "1");
    EXPECT_EQ(other_.sql("SELECT array_agg(relname ORDER BY relname) FROM files"
                         " WHERE relfilenode NOT IN (SELECT relfilenode FROM pg_class)"),
              "{skein_jobs_begun,skein_jobs_begun_by_key,skein_jobs_delayed,skein_jobs_limited,"
              "skein_jobs_ready,skein_jobs_restarted}")
        << "the indexes that are gone or have changed";
}

TEST_F(PostgresOldSchema, IsUpgradedByAWriteInATransaction)
{
    const database db = open_old();
    const auto work = [&](transaction& tx) { return db.queue("new").enqueue(tx, "1").id; };
    EXPECT_GT(sync_wait(db.transaction(work)), 0);
}

TEST_F(PostgresOldSchema, RefusesReadsWithAdviceUntilItIsUpgraded)
{
    const std::string before = support::catalog_versions(other_, old_);
    const database db = open_old();
    for (const error& refusal :
         {support::error_of(db.inspect()), support::error_of(db.check()),
          support::error_of(db.workers()), support::error_of(db.queue("waiting").counts()),
          support::error_of(db.transport().groups())}) {
        EXPECT_THAT(refusal.what(), HasSubstr("run `skein init`"));
    }
    EXPECT_EQ(support::catalog_versions(other_, old_), before);
    upgrade();
    EXPECT_EQ(sync_wait(db.queue("waiting").list()).size(), 4U);
}

TEST_F(PostgresOldSchema, StaysUnchangedIfOneTableIsInUse)
{
    const support::plain_server_connection reader(on_path_);
    reader.sql("BEGIN; LOCK second_transport_messages IN ACCESS SHARE MODE");
    EXPECT_EQ(refused_upgrade(3s).code(), errc::busy);
}

TEST_F(PostgresOldSchema, UpgradeBlocksNoOtherTableWhileItWaitsForOne)
{
    other_.sql("BEGIN; LOCK skein_locks IN ACCESS SHARE MODE");
    auto failure = std::async(std::launch::async, [&] { return run_script(script_); });
    support::wait_until([&] {
        return other_.sql("SELECT count(*) FROM pg_locks WHERE NOT granted"
                          " AND relation = 'skein_locks'::regclass") != "0";
    });
    other_.sql("SET lock_timeout = 1; SELECT skein_enqueue('new', '1')");
    other_.sql("COMMIT");
    EXPECT_EQ(failure.get(), "");
    EXPECT_EQ(sync_wait(open_old().queue("new").counts()).pending, 1U);
}

TEST_F(PostgresOldSchema, StaysUnchangedIfItsLastModuleFails)
{
    spoil_last_module();
    EXPECT_THAT(refused_upgrade().what(), HasSubstr("cannot change return type"));
}

TEST_F(PostgresOldSchema, NamesTheViewThatStandsInItsWay)
{
    other_.sql("CREATE VIEW my_jobs AS SELECT * FROM skein_jobs");
    EXPECT_THAT(refused_upgrade().what(), HasSubstr("view my_jobs depends on column"));
}

TEST_F(PostgresOldSchema, RefusesAScriptThatLeavesOutATransport)
{
    EXPECT_THAT(run_script(postgres::schema_text()), HasSubstr("transports: second"));
    EXPECT_EQ(upgraded_modules(), "0");
    EXPECT_EQ(run_script(script_ + script_), "");
    EXPECT_EQ(upgraded_modules(), "8");
}

TEST_F(PostgresOldSchema, UpgradeDropsNoObjectOfTheUser)
{
    other_.sql("CREATE FUNCTION skein_mine() RETURNS BIGINT RETURN skein_notify('new', '1');"
               "CREATE VIEW my_jobs AS SELECT id FROM skein_shown_jobs");
    upgrade();
    EXPECT_EQ(other_.sql("SELECT skein_mine() > 0 FROM my_jobs LIMIT 1"), "t");
}

TEST_F(PostgresOldSchema, ServiceCannotUpgradeButKeepsItsPrivilegesAfterTheOwnerHas)
{
    const std::string as_owner = restore_with_roles();
    const database service = postgres::open(as_owner + "_user");
    const queue jobs = service.queue("new");
    EXPECT_THAT(support::error_of(jobs.enqueue("1")).what(), HasSubstr("owner must first run"));
    sync_wait(postgres::open(as_owner).transport().repair());
    sync_wait(jobs.enqueue("1", {.concurrency = {.key = "k"}}));
    EXPECT_EQ(sync_wait(jobs.list()).size(), 1U);
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
    sync_wait(service.transport({.prefix = "second"}).publish("g", "1"));
}

TEST_F(PostgresOldSchema, UpgradeByASuperuserKeepsTheOwnerAndWidensNoPrivilege)
{
    const std::string as_owner = restore_with_roles();
    other_.sql("ALTER VIEW skein_shown_jobs SET (security_barrier = true)");
    upgrade();
    EXPECT_EQ(other_.sql(R"sql(
        SELECT string_agg(proname, ' ') FROM pg_proc
        WHERE pronamespace = current_schema()::regnamespace AND proname !~ '^skein_ranges?$'
            AND (has_function_privilege('public', oid, 'EXECUTE')
                OR pg_get_userbyid(proowner) <> current_schema()))sql"),
              "");
    EXPECT_EQ(
        other_.sql("SELECT reloptions FROM pg_class WHERE oid = 'skein_shown_jobs'::regclass"),
        "{security_barrier=true}");
    support::plain_server_connection(as_owner).sql(script_);
}

TEST_F(PostgresOldSchema, IsReopenedAfterAMoveOfItsOwnRelease)
{
    other_.sql(R"sql(
        CREATE FUNCTION _skein_refuse_moved() RETURNS TRIGGER LANGUAGE plpgsql
            AS 'BEGIN RAISE ''everything was moved''; END';
        CREATE TRIGGER skein_moved_changes BEFORE INSERT ON skein_jobs
            EXECUTE FUNCTION _skein_refuse_moved())sql");
    sync_wait(postgres::transfer("unused.db", on_path_).reopen_server());
    EXPECT_TRUE(sync_wait(open_old().queue("new").enqueue("1")).is_created());
}

TEST_F(PostgresOldSchema, RefusedScriptChangesNothingEvenInPsqlWithoutATransaction)
{
    const support::temporary_directory folder;
    std::ofstream(folder / "skein.sql") << script_;
    const std::string psql =
        "psql -Xq '" + on_path_ + "' -f '" + (folder / "skein.sql").string() + "' 2>/dev/null";
    spoil_last_module();
    const std::string before = support::catalog_versions(other_, old_);
    EXPECT_EQ(std::system(psql.c_str()), 0) << "psql goes on after an error";
    EXPECT_EQ(support::catalog_versions(other_, old_), before);

    other_.sql("DROP FUNCTION _skein_second_take_turn");
    EXPECT_EQ(std::system(psql.c_str()), 0);
    EXPECT_EQ(upgraded_modules(), "8");
}

} // namespace
