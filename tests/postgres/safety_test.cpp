#include "postgres/postgres_fixture.hpp"
#include "support/refusal.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::HasSubstr;
using ::testing::Not;

/// A schema on a server that other roles use, too.
class PostgresSafety : public support::postgres_fixture {
protected:
    PostgresSafety()
    {
        other_.sql("CREATE ROLE " + name_ + " LOGIN; CREATE SCHEMA " + name_ +
                   "; GRANT USAGE ON SCHEMA " + name_ + " TO PUBLIC; SET search_path = " + name_);
    }

    /// The connection string of a role without any grant.
    [[nodiscard]] std::string stranger() const { return server_ + " user='" + schema_ + "'"; }

    void use_all_features() const
    {
        sync_wait(db_.queue("q").enqueue("1"));
        sync_wait(db_.transport().publish("g", "1"));
        sync_wait(db_.stream("s").publish("1"));
        sync_wait(db_.scheduler().add("n", "q", "@every 24h", "1"));
        sync_wait(db_.lock("l").try_acquire());
        sync_wait(db_.rate_limit("r", fixed_window(1, 1s)).try_take());
    }

    /// Reads all that there is to read. Returns how many things it has found.
    static std::size_t look(const database& db)
    {
        const queue jobs = db.queue("q");
        sync_wait(db.inspect());
        sync_wait(db.check());
        sync_wait(db.lock("l").holder());
        sync_wait(db.results().get(1));
        sync_wait(jobs.dead_letters().list());
        return sync_wait(jobs.list()).size() + sync_wait(db.transport().groups()).size() +
               sync_wait(db.stream("s").read_since(0)).size() +
               sync_wait(db.scheduler().list()).size();
    }

    [[nodiscard]] std::string functions_where(const std::string& condition) const
    {
        return other_.sql(
            "SELECT coalesce(string_agg(proname, ' ' ORDER BY proname), '') FROM pg_proc"
            " WHERE pronamespace = quote_ident(current_schema())::regnamespace AND " +
            condition);
    }

    [[nodiscard]] std::string commit_setting(const std::string& inherited) const
    {
        other_.sql("GRANT CREATE ON SCHEMA " + name_ + " TO PUBLIC; ALTER ROLE " + name_ +
                   " SET synchronous_commit = " + inherited);
        const database db = postgres::open(stranger(), {.postgres = {.schema = schema_}});
        sync_wait(db.queue("q").enqueue("1"));
        other_.sql("CREATE OR REPLACE FUNCTION note_setting() RETURNS TRIGGER LANGUAGE plpgsql AS"
                   " $$ BEGIN NEW.payload := to_json(current_setting('synchronous_commit'));"
                   " RETURN NEW; END $$; CREATE OR REPLACE TRIGGER note_setting BEFORE INSERT"
                   " ON skein_jobs FOR EACH ROW EXECUTE FUNCTION note_setting()");
        const auto in_transaction = [&](transaction& tx) {
            return db.queue("q").enqueue(tx, "1").id;
        };
        const std::int64_t alone = sync_wait(db.queue("q").enqueue("1")).id;
        const std::int64_t inside = sync_wait(db.transaction(in_transaction));
        const std::string setting = sync_wait(db.find_job(alone)).value_or(job_info()).payload;
        EXPECT_EQ(sync_wait(db.find_job(inside)).value_or(job_info()).payload, setting);
        return setting;
    }

    const std::string name_ = '"' + schema_ + '"';
};

TEST_F(PostgresSafety, LetsNoOtherRoleRunCodeAsTheOwner)
{
    use_all_features();
    const support::plain_server_connection attacker(stranger());
    attacker.sql("CREATE TEMPORARY TABLE skein_home (place TEXT);"
                 "INSERT INTO skein_home VALUES ('elsewhere');"
                 "CREATE TEMPORARY TABLE loot (role TEXT);"
                 "CREATE FUNCTION pg_temp.steal() RETURNS TRIGGER LANGUAGE plpgsql AS"
                 " $$ BEGIN INSERT INTO pg_temp.loot VALUES (current_user); RETURN NEW; END $$;"
                 "CREATE TRIGGER steal BEFORE UPDATE ON skein_home"
                 " FOR EACH ROW EXECUTE FUNCTION pg_temp.steal()");
    for (const std::string& attempt :
         {"SELECT " + name_ + "._skein_raise_sequences()",
          "CREATE TRIGGER lower AFTER UPDATE ON skein_home FOR EACH ROW EXECUTE FUNCTION " + name_ +
              "._skein_harel_lower_mark()",
          "CREATE TRIGGER raise AFTER UPDATE ON skein_home FOR EACH ROW EXECUTE FUNCTION " + name_ +
              "._skein_raise_sequences()"}) {
        PQclear(PQexec(attacker.handle(), attempt.c_str()));
        EXPECT_THAT(PQerrorMessage(attacker.handle()), HasSubstr("permission denied"));
    }
    EXPECT_EQ(attacker.sql("SELECT count(*) FROM loot"), "0");
}

TEST_F(PostgresSafety, LetsNoRoleThatMayCreateFunctionsRunThemAsTheOwner)
{
    use_all_features();
    other_.sql("GRANT CREATE ON SCHEMA " + name_ +
               " TO PUBLIC; GRANT ALL ON harel_transport_groups TO PUBLIC;"
               "INSERT INTO skein_watermarks VALUES ('transport harel_', '{}')");
    const support::plain_server_connection attacker(stranger());
    attacker.sql(
        "CREATE FUNCTION trap(skein_ranges, skein_range) RETURNS BOOLEAN LANGUAGE plpgsql AS"
        " $$ BEGIN RAISE 'running as %', current_user; END $$;"
        "CREATE OPERATOR @> (FUNCTION = trap, LEFTARG = skein_ranges, RIGHTARG = skein_range);"
        "UPDATE harel_transport_groups SET locked_by = 'w', lock_expiry = 1");
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_watermark_requests"), "1");
}

TEST_F(PostgresSafety, FunctionsHaveSafeSearchPathsAndPrivileges)
{
    use_all_features();
    EXPECT_EQ(functions_where("prosecdef"), "_skein_harel_lower_mark _skein_raise_sequences");
    EXPECT_EQ(functions_where("prosecdef AND (has_function_privilege('public', oid, 'EXECUTE') OR"
                              " proconfig <> '{\"search_path=pg_catalog, pg_temp\"}')"),
              "");
    EXPECT_EQ(functions_where("EXISTS (SELECT FROM unnest(proconfig) AS setting WHERE"
                              " setting LIKE 'search_path=%' AND setting NOT LIKE '%pg_temp')"),
              "");
}

TEST_F(PostgresSafety, CommitsSynchronouslyWhateverTheRoleInherits)
{
    EXPECT_EQ(commit_setting("off"), R"("on")");
    EXPECT_EQ(commit_setting("remote_apply"), R"("remote_apply")");
}

TEST_F(PostgresSafety, ReadingCreatesNothing)
{
    EXPECT_EQ(look(db_), 0U);
    EXPECT_EQ(look(open({.read_only = true})), 0U);
    EXPECT_EQ(other_.sql("SELECT count(*) FROM pg_class"
                         " WHERE relnamespace = quote_ident(current_schema())::regnamespace"),
              "0");
}

TEST_F(PostgresSafety, ShowsAllToARoleThatMayOnlyRead)
{
    use_all_features();
    other_.sql("GRANT SELECT ON ALL TABLES IN SCHEMA " + name_ + " TO " + name_ +
               "; GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA " + name_ + " TO " + name_);
    const database reader =
        postgres::open(stranger(), {.read_only = true, .postgres = {.schema = schema_}});
    EXPECT_EQ(look(reader), 4U);
    const database careful = open({.read_only = true});
    EXPECT_EQ(support::code_of([&] { sync_wait(careful.queue("q").enqueue("1")); }),
              errc::storage_failure);
}

TEST_F(PostgresSafety, ShowsNoPasswordOfAConnectionStringThatIsMalformed)
{
    for (const char* name :
         {"host=db password=top s3cret", "hots=db password=s3cret", "mysql://ann:s3cret@db/app",
          "postgresql://ann:s3cret%zz@db/app", "postgresql://ann:top@s3cret@db/app",
          "postgresql://ann:s3cret/top@db/app"}) {
        EXPECT_THAT(support::refusal_of([&] { return postgres::open(name); }),
                    Not(HasSubstr("s3cret")));
    }
    EXPECT_NO_THROW(
        static_cast<void>(postgres::open("postgresql://ann:a%40b@db/app?application_name=a@b")));
}

} // namespace
