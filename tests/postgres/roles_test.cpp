// The roles of the guide, and the settings that a role may inherit. Their attacks are in
// sql/security_test.py.

#include "postgres/postgres_fixture.hpp"
#include "postgres/stored_schema.hpp"
#include "support/postgres/guide_sql.hpp"
#include "support/temporary_directory.hpp"

#include <skein/postgres/schema_text.hpp>
#include <skein/postgres/transfer.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::HasSubstr;

/// A schema whose owner is an ordinary role that makes no function public, and a second role.
class PostgresRoles : public support::postgres_fixture {
protected:
    PostgresRoles()
    {
        other_.sql("CREATE ROLE " + owner_ + " LOGIN; CREATE ROLE " + role_ +
                   " LOGIN; CREATE SCHEMA " + owner_ + " AUTHORIZATION " + owner_ +
                   "; ALTER DEFAULT PRIVILEGES FOR ROLE " + owner_ +
                   " REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC; SET search_path = " + path_);
    }

    [[nodiscard]] std::string connection_of(const std::string& role) const
    {
        return server_ + " user=" + role + " options=-csearch_path=" + path_;
    }

    [[nodiscard]] database open_as(const std::string& role) const
    {
        return postgres::open(connection_of(role));
    }

    void run_as_owner(const std::string& statements) const
    {
        support::plain_server_connection(connection_of(owner_)).sql(statements);
    }

    void install_with_wrapper() const
    {
        other_.sql("CREATE SCHEMA " + owner_ + "_web AUTHORIZATION " + owner_);
        std::string wrapper = support::guide_sql("enqueue_only.sql", owner_, role_);
        wrapper.insert(wrapper.find("CREATE SCHEMA"), "-- "); // this owner may create none
        run_as_owner(postgres::schema_text() + wrapper + "GRANT USAGE ON SCHEMA " + owner_ +
                     " TO " + role_);
    }

    /// Adds job 1 to a queue that row security hides from the second role.
    void install_with_hidden_job() const
    {
        run_as_owner(postgres::schema_text() + support::guide_sql("grants.sql", owner_, role_) +
                     "ALTER TABLE skein_jobs ENABLE ROW LEVEL SECURITY;"
                     "CREATE POLICY shown ON skein_jobs USING (queue <> 'hidden');"
                     "SELECT skein_enqueue('hidden', '1')");
    }

    static void use_workflows(const database& db)
    {
        const queue jobs = db.queue("q");
        const std::vector first{sync_wait(jobs.enqueue("1")).id};
        sync_wait(jobs.enqueue("2", {.after = first}));
        const std::string signal = "after " + std::to_string(first[0]);
        EXPECT_TRUE(sync_wait(db.signal(signal)));
        EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
        job second = sync_wait(jobs.claim());
        EXPECT_TRUE(sync_wait(second.wait_for(signal, 0s)));
        EXPECT_EQ(sync_wait(second.wait_all(first)).size(), 1U);
        EXPECT_TRUE(sync_wait(second.ack()));
    }

    static void use_every_feature(const database& db)
    {
        const transport billing = db.transport({.prefix = "billing"});
        sync_wait(db.queue("q").enqueue("1", {.concurrency = {.key = "k"}}));
        EXPECT_TRUE(sync_wait(sync_wait(db.queue("q").claim()).ack()));
        use_workflows(db);
        sync_wait(billing.publish("g", "1"));
        EXPECT_TRUE(sync_wait(sync_wait(billing.claim()).ack()));
        sync_wait(db.stream("s").publish("1"));
        sync_wait(db.scheduler().add("n", "q", "@every 24h", "1"));
        EXPECT_TRUE(sync_wait(sync_wait(db.lock("l").acquire()).release()));
        EXPECT_TRUE(sync_wait(db.rate_limit("r", fixed_window(9, 1s)).try_take()).is_taken);
        EXPECT_THAT(sync_wait(db.queue("q").list()), ::testing::IsEmpty());
    }

    const std::string owner_ = support::new_schema_name('_'); ///< also the name of the schema
    const std::string role_ = owner_ + "_user";
    const std::string path_ = owner_ + ',' + owner_ + "_web";
};

TEST_F(PostgresRoles, GetTheirGrantsOnWhatIsCreatedLater)
{
    const database as_owner = open_as(owner_);
    sync_wait(as_owner.transport().repair());
    run_as_owner(support::guide_sql("grants.sql", owner_, role_));
    use_every_feature(as_owner);
    use_every_feature(open_as(role_));
    EXPECT_EQ(other_.sql("SELECT has_function_privilege('" + role_ +
                         "', '_skein_billing_lower_mark()', 'EXECUTE')"),
              "f");
}

TEST_F(PostgresRoles, GetTheirGrantsFromTheSchemaTextButNotThoseThatWereRevoked)
{
    run_as_owner(postgres::schema_text() + support::guide_sql("grants.sql", owner_, role_) +
                 "REVOKE DELETE ON skein_events FROM " + role_);
    run_as_owner(postgres::schema_text({"billing"}));
    use_every_feature(open_as(role_));
    EXPECT_EQ(other_.sql("SELECT has_table_privilege('" + role_ + "', 'skein_events', 'DELETE')"),
              "f");
}

TEST_F(PostgresRoles, AnUpgradeBuildsNoStatementFromAForgedModuleName)
{
    support::restore_release(server_, owner_);
    other_.sql("INSERT INTO skein_parts VALUES ('transport loot AS SELECT 1 /*_', 0, 0)");
    const database as_superuser = postgres::open(server_, {.postgres = {.schema = owner_}});
    EXPECT_NO_THROW(sync_wait(as_superuser.queue("q").enqueue("1")));
    EXPECT_EQ(other_.sql("SELECT version FROM skein_parts WHERE name LIKE '%loot%'"), "0");
}

TEST_F(PostgresRoles, RolesThatMayOnlyEnqueueCanPassAConcurrencyKey)
{
    install_with_wrapper();
    const support::plain_server_connection web(connection_of(role_));
    web.sql("BEGIN; SELECT enqueue_email('1', 'ann'); COMMIT");
    other_.sql("BEGIN; SET LOCAL ROLE " + role_ + "; SELECT enqueue_email('2', 'ann'); COMMIT");
    PQclear(PQexec(web.handle(), "SELECT skein_claim('emails', 'web')"));
    EXPECT_THAT(PQerrorMessage(web.handle()), HasSubstr("permission denied"));

    const database db = open_as(owner_);
    const queue emails = db.queue("emails");
    for (const char* const payload : {"1", "2"}) {
        std::optional<job> next = sync_wait(emails.try_claim());
        ASSERT_TRUE(next);
        EXPECT_EQ(next->payload(), payload);
        EXPECT_FALSE(sync_wait(emails.try_claim()));
        EXPECT_TRUE(sync_wait(next->ack()));
    }
}

TEST_F(PostgresRoles, RolesThatMayOnlyCallAWrapperCanClaimAndFinishJobsWithKeys)
{
    install_with_wrapper();
    run_as_owner("CREATE FUNCTION finish_one() RETURNS TEXT LANGUAGE sql SECURITY DEFINER AS $$"
                 " SELECT payload FROM skein_claim('emails', 'w')"
                 " WHERE skein_ack(id, 'w', claim_number) $$;"
                 "GRANT EXECUTE ON FUNCTION finish_one TO " +
                 role_ + "; INSERT INTO skein_job_limits VALUES ('emails', 'unused', 1, 0)");
    const support::plain_server_connection worker(connection_of(role_));
    worker.sql("SELECT enqueue_email('1', 'ann'), enqueue_email('2', 'ann')");
    EXPECT_EQ(worker.sql("SELECT finish_one()"), "1");
    EXPECT_EQ(worker.sql("SELECT finish_one()"), "2");
    EXPECT_EQ(other_.sql("SELECT string_agg(key, ' ') FROM skein_job_limits"), "ann");
}

TEST_F(PostgresRoles, RolesThatMayUseNoSequenceCanReleaseAHeldJob)
{
    run_as_owner(postgres::schema_text() + support::guide_sql("grants.sql", owner_, role_) +
                 "REVOKE ALL ON SEQUENCE skein_jobs_id_seq FROM " + role_);
    const database db = open_as(role_);
    const queue jobs = db.queue("q");
    sync_wait(jobs.enqueue("1", {.concurrency = {.key = "k"}}));
    sync_wait(jobs.enqueue("2", {.concurrency = {.key = "k"}}));
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
    EXPECT_TRUE(sync_wait(jobs.try_claim()));
}

TEST_F(PostgresRoles, RolesThatMayUseNoSequenceCanEnqueueAfterAJobThatFinishes)
{
    run_as_owner(postgres::schema_text() + support::guide_sql("grants.sql", owner_, role_) +
                 "REVOKE ALL ON SEQUENCE skein_jobs_id_seq FROM " + role_);
    const support::plain_server_connection service(connection_of(role_));
    const std::string enqueue = R"(SELECT skein_enqueue('q', '2', '{"after":[1]}'))";
    other_.sql("SELECT skein_enqueue('q', '1'); SELECT skein_claim('q', 'w')");
    service.sql("BEGIN;" + enqueue);
    other_.sql("SELECT skein_ack(1, 'w', 1)");
    service.sql("COMMIT;" + enqueue);
    EXPECT_EQ(service.sql("SELECT count(*) FROM skein_claim('q', 'w', 9)"), "2");
}

TEST_F(PostgresRoles, ClaimsUnderRowSecurityLetAJobWaitForAHiddenOne)
{
    install_with_hidden_job();
    other_.sql(R"(BEGIN ISOLATION LEVEL REPEATABLE READ;
        SELECT skein_enqueue('q', '2', '{"after":[1]}'); COMMIT)");
    const support::plain_server_connection worker(connection_of(role_));
    EXPECT_EQ(worker.sql("SELECT count(*) FROM skein_claim('q', 'w')"), "0");
    other_.sql("SELECT skein_ack(id, 'w', 1) FROM skein_claim('hidden', 'w')");
    EXPECT_EQ(worker.sql("SELECT count(*) FROM skein_claim('q', 'w')"), "1");
}

TEST_F(PostgresRoles, RepairUnderRowSecurityDoesNotTakeAHiddenJobForDeleted)
{
    install_with_hidden_job();
    other_.sql(R"(SELECT skein_enqueue('q', '2', '{"after":[1]}'))");
    const database db = open_as(role_);
    EXPECT_THROW(sync_wait(db.repair_queues()), error);
    other_.sql("SELECT skein_ack(id, 'w', 1) FROM skein_claim('hidden', 'w')");
    EXPECT_TRUE(sync_wait(db.queue("q").try_claim()));
}

/// The server warns of each literal whose meaning depends on the setting.
TEST_F(PostgresRoles, RolesWithoutStandardStringsGetTheSameFunctions)
{
    other_.sql("ALTER ROLE " + owner_ + " SET standard_conforming_strings = off");
    const support::plain_server_connection owner(connection_of(owner_));
    std::string warnings;
    const auto keep = [](void* texts, const PGresult* notice) {
        *static_cast<std::string*>(texts) += PQresultErrorMessage(notice);
    };
    PQsetNoticeReceiver(owner.handle(), keep, &warnings);
    owner.sql(postgres::schema_text() + "SELECT skein_publish_message('g', '1')");
    EXPECT_EQ(owner.sql("SELECT skein_ack_message(token) FROM skein_claim_messages('w')"), "t");
    EXPECT_THAT(warnings, ::testing::Not(HasSubstr("nonstandard")));
    use_every_feature(open_as(owner_));
}

TEST_F(PostgresRoles, RolesWithoutStandardStringsMoveNamesUnchanged)
{
    other_.sql("ALTER ROLE " + owner_ + " SET standard_conforming_strings = off");
    const support::temporary_directory folder;
    const paced hourly(1, 1h);
    EXPECT_TRUE(sync_wait(open_as(owner_).rate_limit("a b", hourly).try_take()).is_taken);
    sync_wait(postgres::transfer(folder / "app.db", connection_of(owner_)).to_file());
    const database moved(folder / "app.db");
    EXPECT_FALSE(sync_wait(moved.rate_limit("a b", hourly).try_take()).is_taken);
}

} // namespace
