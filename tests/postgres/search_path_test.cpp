// Which schema skein uses when the search path has several.

#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"
#include "postgres/stored_schema.hpp"
#include "support/temporary_directory.hpp"

#include <skein/postgres/outbox.hpp>
#include <skein/postgres/schema_text.hpp>
#include <skein/postgres/transfer.hpp>

#include <string>
#include <vector>

namespace {

using namespace skein;
using ::testing::HasSubstr;

/// A search path of two schemas, which are empty at first.
class PostgresSearchPath : public support::postgres_fixture {
protected:
    PostgresSearchPath() { other_.sql("CREATE SCHEMA " + first_ + "; CREATE SCHEMA " + second_); }

    [[nodiscard]] database open_on_path() { return open_named(on_path_, ""); }

    [[nodiscard]] database open_named(const std::string& connection, const std::string& schema)
    {
        const auto keep = [this](log_level level, std::string_view text) {
            if (level == log_level::warning) {
                warnings_.emplace_back(text);
            }
        };
        return postgres::open(connection, {.log = keep, .postgres = {.schema = schema}});
    }

    void install(const std::string& schema) const
    {
        other_.sql("SET search_path = " + schema + ';' + postgres::schema_text());
    }

    [[nodiscard]] std::string objects_in(const std::string& schema) const
    {
        return support::catalog_versions(other_, schema);
    }

    [[nodiscard]] std::string jobs_in(const std::string& schema) const
    {
        return other_.sql("SELECT count(*) FROM " + schema + ".skein_jobs WHERE queue = 'new'");
    }

    const std::string first_ = support::new_schema_name('_');
    const std::string second_ = support::new_schema_name('_');
    const std::string on_path_ = server_ + " options=-csearch_path=" + first_ + ',' + second_;
    std::vector<std::string> warnings_;
};

TEST_F(PostgresSearchPath, PathWithoutAnInstallationGetsOneInItsFirstSchema)
{
    sync_wait(open_on_path().queue("new").enqueue("1"));
    EXPECT_EQ(jobs_in(first_), "1");
    EXPECT_EQ(objects_in(second_), "");
    EXPECT_THAT(warnings_, ::testing::IsEmpty());
}

TEST_F(PostgresSearchPath, PathWhoseInstallationIsNotFirstIsRefused)
{
    install(second_);
    const database db = open_on_path();
    const queue jobs = db.queue("new");
    const auto in_transaction = [&](transaction& tx) { return jobs.enqueue(tx, "1").id; };
    for (const error& refusal :
         {support::error_of(jobs.enqueue("1")), support::error_of(jobs.claim()),
          support::error_of(db.transaction(in_transaction)), support::error_of(db.check())}) {
        EXPECT_EQ(refusal.code(), errc::invalid_argument);
        EXPECT_THAT(refusal.what(), ::testing::AllOf(HasSubstr(first_), HasSubstr(second_)));
    }
    EXPECT_EQ(jobs_in(second_), "0");
    EXPECT_EQ(objects_in(first_), "");
}

TEST_F(PostgresSearchPath, PathWithTwoInstallationsUpgradesOnlyTheFirstAndWarns)
{
    support::restore_release(server_, first_);
    support::restore_release(server_, second_);
    const std::string before = objects_in(second_);
    sync_wait(open_on_path().queue("new").enqueue("1"));
    EXPECT_EQ(jobs_in(first_), "1");
    EXPECT_EQ(objects_in(second_), before);
    EXPECT_THAT(warnings_, ::testing::ElementsAre(HasSubstr(second_)));
    EXPECT_THAT(sync_wait(open_on_path().check()),
                ::testing::Contains(::testing::Field(&finding::what, HasSubstr(second_))));
}

TEST_F(PostgresSearchPath, SchemaScriptUsesOneSchemaAndRestoresThePath)
{
    support::restore_release(server_, second_);
    const std::string before = objects_in(second_);
    const support::plain_server_connection migration(on_path_);
    PQclear(PQexec(migration.handle(), postgres::schema_text().c_str()));
    EXPECT_THAT(PQerrorMessage(migration.handle()), HasSubstr("is installed in " + second_));
    EXPECT_EQ(objects_in(first_), "");

    support::restore_release(server_, first_);
    EXPECT_EQ(migration.sql(postgres::schema_text({"harel", "second"}) + "SHOW search_path"),
              first_ + ',' + second_);
    EXPECT_EQ(objects_in(second_), before);
}

TEST_F(PostgresSearchPath, IsResolvedOncePerDatabaseObject)
{
    other_.sql("DROP SCHEMA " + first_);
    install(second_);
    const database db = open_on_path();
    const queue jobs = db.queue("new");
    sync_wait(jobs.enqueue("1"));
    other_.sql("CREATE SCHEMA " + first_);
    install(first_);
    const auto on_new_connection = [&](transaction& tx) { return jobs.enqueue(tx, "2").id; };
    sync_wait(db.transaction(on_new_connection));
    EXPECT_EQ(jobs_in(second_), "2");
    EXPECT_EQ(jobs_in(first_), "0");
}

TEST_F(PostgresSearchPath, PathOfATransactionAppliesOnlyToItsOwnStatements)
{
    install(first_);
    install(second_);
    other_.sql("CREATE TABLE orders (id INT); CREATE TABLE audit (id INT);"
               "CREATE FUNCTION audit() RETURNS TRIGGER LANGUAGE plpgsql AS"
               " 'BEGIN INSERT INTO audit VALUES (NEW.id); RETURN NULL; END';"
               "CREATE CONSTRAINT TRIGGER audit AFTER INSERT ON orders INITIALLY DEFERRED"
               " FOR EACH ROW EXECUTE FUNCTION audit()");
    const database db = open_on_path();
    const auto work = [&](transaction& tx) {
        tx.execute("SET LOCAL search_path = " + second_);
        static_cast<void>(db.queue("new").enqueue(tx, "1"));
        tx.execute("INSERT INTO orders VALUES (7)");
        static_cast<void>(db.queue("new").enqueue(tx, "2"));
    };
    sync_wait(db.transaction(work));
    EXPECT_EQ(jobs_in(first_), "2");
    EXPECT_EQ(jobs_in(second_), "0");
    EXPECT_EQ(other_.sql("SELECT id FROM audit"), "7");
}

TEST_F(PostgresSearchPath, IgnoresTheTablesOfAnInstallationLaterOnThePath)
{
    const database db = open_on_path();
    sync_wait(db.queue("new").enqueue("1"));
    install(second_);
    other_.sql("SELECT skein_publish_message('g', '1')");
    EXPECT_THAT(sync_wait(db.transport().groups()), ::testing::IsEmpty());

    const support::plain_server_connection own(on_path_);
    EXPECT_THROW(static_cast<void>(postgres::outbox(own.handle()).publish_event("t", "1")), error);
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_events"), "0");
}

TEST_F(PostgresSearchPath, TransferRefusesAPathWhoseInstallationIsNotFirst)
{
    install(second_);
    const support::temporary_directory folder;
    sync_wait(database(folder / "app.db").queue("new").enqueue("1"));
    EXPECT_THAT([&] { sync_wait(postgres::transfer(folder / "app.db", on_path_).to_server()); },
                ::testing::ThrowsMessage<error>(HasSubstr(second_)));
    EXPECT_EQ(objects_in(first_), "");
}

/// The user's tables are in the first schema, and skein is in the second.
class PostgresOwnTables : public PostgresSearchPath {
protected:
    PostgresOwnTables()
    {
        install(second_);
        other_.sql("CREATE TABLE " + first_ + ".history AS SELECT 'real' AS entry");
    }

    /// Does what a program does at its start. Returns what its table then has.
    static std::string start(const database& db)
    {
        return sync_wait(db.transaction([&](transaction& tx) {
            tx.execute("CREATE TABLE IF NOT EXISTS history (entry TEXT)");
            tx.execute("SELECT skein_enqueue('new', '1')");
            db.queue("new").enqueue(tx, "2");
            return tx.execute("SELECT coalesce(min(entry), '') FROM history")
                .one()
                .get<std::string>(0);
        }));
    }

    const std::string own_path_ = server_ + " options=-csearch_path=" + first_;
};

TEST_F(PostgresOwnTables, AreNotHiddenByTheSchemaOfSkein)
{
    for (const std::string& connection : {own_path_, on_path_}) {
        const database db = open_named(connection, second_);
        EXPECT_EQ(start(db), "real");
        EXPECT_THAT(sync_wait(db.check()), ::testing::Not(::testing::Contains(::testing::Field(
                                               &finding::kind, finding_kind::ambiguous_schema))));
    }
    EXPECT_EQ(jobs_in(second_), "4");
    EXPECT_EQ(other_.sql("SELECT to_regclass('" + second_ + ".history') IS NULL"), "t");
    EXPECT_THAT(warnings_, ::testing::IsEmpty());
}

TEST_F(PostgresOwnTables, InTheSchemaOfSkeinStayFirstAndAreNamed)
{
    other_.sql("CREATE TABLE " + second_ + ".history (id SERIAL, entry TEXT DEFAULT 'later');" +
               "INSERT INTO " + second_ + ".history DEFAULT VALUES");
    const database db = open_named(own_path_, second_);
    EXPECT_EQ(start(db), "later");
    EXPECT_THAT(sync_wait(db.check()), ::testing::Contains(::testing::Field(
                                           &finding::what, ::testing::EndsWith(": history"))));
    sync_wait(db.close());
    EXPECT_THAT(warnings_, ::testing::ElementsAre(HasSubstr(": history;")));
}

TEST_F(PostgresOwnTables, BesideSkeinAreNoDoubtIfThePathBeginsThere)
{
    install(first_);
    const database db = open_named(own_path_, first_);
    EXPECT_EQ(start(db), "real");
    sync_wait(db.close());
    EXPECT_THAT(warnings_, ::testing::IsEmpty());
}

TEST_F(PostgresSearchPath, ForgottenSchemaInstallsNoSecondSkeinInPublic)
{
    const support::own_server own;
    const std::string server = own.connection();
    sync_wait(open_named(server, "work").queue("new").enqueue("1"));
    const database forgetful = open_named(server, "");
    const queue jobs = forgetful.queue("new");
    const support::temporary_directory folder;
    sync_wait(database(folder / "app.db").queue("new").enqueue("1"));
    const auto in_transaction = [&](transaction& tx) { return jobs.enqueue(tx, "1").id; };
    for (const error& refusal :
         {support::error_of(jobs.enqueue("1")), support::error_of(jobs.claim()),
          support::error_of(forgetful.transport().claim()),
          support::error_of(forgetful.transaction(in_transaction)),
          support::error_of(postgres::transfer(folder / "app.db", server).to_server())}) {
        EXPECT_EQ(refusal.code(), errc::invalid_argument);
        EXPECT_THAT(refusal.what(), HasSubstr("installed in work already"));
    }
    EXPECT_EQ(support::catalog_versions(support::plain_server_connection(server), "public"), "");

    sync_wait(open_named(server, "public").queue("new").enqueue("1"));
    sync_wait(forgetful.stream("new").publish("1"));
}

} // namespace
