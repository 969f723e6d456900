#include "support/manual_database.hpp"
#include "support/older_program.hpp"
#include "support/older_queue_program.hpp"
#include "support/refusal.hpp"
#include "support/test_name.hpp"

#include <skein/database.hpp>
#include <skein/dead_letters.hpp>
#include <skein/error.hpp>
#include <skein/queue.hpp>
#include <skein/rate_limit.hpp>
#include <skein/results.hpp>
#include <skein/schema.hpp>
#include <skein/stream.hpp>
#include <skein/testing/drain.hpp>
#include <skein/throttled.hpp>
#include <skein/transaction.hpp>
#include <skein/transport.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace skein;
using schema::tables;
using support::expect_refused;
using support::manual_database;
using support::plain_connection;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// Two files: skein creates the tables of one, and the application's own migrations those of the
/// other.
class Schema : public ::testing::Test {
protected:
    void migrate(const std::vector<std::string>& statements) const
    {
        owner_.sql("BEGIN IMMEDIATE");
        for (const std::string& statement : statements) {
            owner_.sql(statement);
        }
        owner_.sql("COMMIT");
    }

    static std::vector<std::string> definitions(const plain_connection& file,
                                                const std::string& condition = "1")
    {
        return file.sql("SELECT type, name, tbl_name, sql FROM sqlite_schema WHERE " + condition +
                        " ORDER BY name");
    }

    /// Expects the same tables and indexes in both files, and the same rows for each query.
    void expect_same(std::initializer_list<const char*> queries) const
    {
        EXPECT_EQ(definitions(owner_, "type <> 'trigger'"),
                  definitions(skeins_, "type <> 'trigger'"));
        for (const char* query : queries) {
            EXPECT_EQ(owner_.sql(query), skeins_.sql(query)) << query;
        }
    }

    /// Uses each feature of the main schema that has optional triggers.
    static void use_optional_features(manual_database& database)
    {
        const headers about{{"name", "text"}};
        const queue jobs = database.database().queue("q");
        database.run(jobs.replace_settings({.keep_finished = std::chrono::hours{1}}));
        const enqueued_job first = database.run(jobs.enqueue("1", {.unique = {.key = "u"}}));
        database.run(jobs.enqueue("2", {.concurrency = {.key = "c"}}));
        job running = database.run(jobs.claim());
        EXPECT_TRUE(database.run(jobs.request_stop(first.id)));
        database.run(jobs.enqueue("3", {.headers = about}));
        EXPECT_TRUE(database.run(running.ack()));
        database.run(database.database().stream("s").publish("1", {.headers = about}));
        database.run(database.database().channel("c").notify("1", {.headers = about}));
        database.run(jobs.enqueue("4", {.due = std::chrono::hours{1}}));
        const auto do_nothing = [](job& /*held*/) -> asio::awaitable<void> { co_return; };
        const rate_limit limit =
            database.database().rate_limit("r", paced(1, std::chrono::hours{1}));
        database.run(skein::testing::drain(jobs, throttled(limit, do_nothing)));

        const queue later = database.database().queue("later");
        const std::vector<std::int64_t> finished{first.id};
        database.run(later.enqueue("5", {.after = finished}));
        job stepping = database.run(later.claim());
        database.run(stepping.sleep("not at all", std::chrono::seconds{0}));
        EXPECT_TRUE(database.run(stepping.ack()));
        database.run(later.replace_settings({.max_jobs = 10, .on_death = "deaths"}));
    }

    support::temporary_directory directory_;
    std::filesystem::path by_skein_ = directory_ / "skein.db";
    std::filesystem::path by_owner_ = directory_ / "owner.db";
    plain_connection skeins_{by_skein_};
    plain_connection owner_{by_owner_};
};

TEST_F(Schema, MainStatementsCreateWhatSkeinCreates)
{
    manual_database database(by_skein_);
    use_optional_features(database);
    migrate(schema::create(tables::main));
    EXPECT_EQ(definitions(owner_), definitions(skeins_));
    expect_same({"SELECT * FROM _skein_meta ORDER BY name"});
}

TEST_F(Schema, TransportStatementsCreateWhatSkeinCreates)
{
    manual_database database(by_skein_);
    const headers about{{"name", "text"}};
    database.run(database.database().transport().publish("g", "m", {.headers = about}));
    migrate(schema::create(tables::transport));
    EXPECT_EQ(definitions(owner_), definitions(skeins_));
    expect_same({"SELECT * FROM _skein_meta ORDER BY name"});
}

TEST_F(Schema, StatementsLeaveSkeinNothingToCreate)
{
    migrate(schema::create(tables::main));
    migrate(schema::create(tables::transport, "one"));
    migrate(schema::create(tables::transport, "TWO"));
    const std::string before = owner_.value("PRAGMA schema_version");
    manual_database database(by_owner_, manual_database::leaving_schema());
    use_optional_features(database);
    for (const char* prefix : {"one", "two"}) {
        const auto transport = database.database().transport({.prefix = prefix});
        database.run(transport.publish("g", prefix));
        EXPECT_EQ(database.run(transport.claim()).payload(), prefix);
        EXPECT_THAT(schema::upgrade(owner_.handle(), tables::transport, prefix), IsEmpty());
    }
    EXPECT_THAT(schema::upgrade(owner_.handle(), tables::main), IsEmpty());
    EXPECT_EQ(owner_.value("PRAGMA schema_version"), before);
}

TEST_F(Schema, StatementsHaveNoParametersOrFinalSemicolon)
{
    for (const tables which : {tables::main, tables::transport}) {
        for (const std::string& statement : schema::create(which)) {
            EXPECT_FALSE(statement.ends_with(";")) << statement;
            EXPECT_EQ(statement.find('?'), std::string::npos) << statement;
        }
    }
}

TEST_F(Schema, InvalidArgumentsAreRefusedByName)
{
    for (const char* prefix : {"", "1abc", "a;drop", "a'b", "sqlite_x"}) {
        expect_refused("prefix", [&] { return schema::create(tables::transport, prefix); });
        expect_refused("prefix",
                       [&] { return schema::upgrade(owner_.handle(), tables::transport, prefix); });
    }
    for (const int value : {-1, 2, 77}) {
        const auto what = static_cast<tables>(value);
        expect_refused("what", [&] { return schema::create(what); });
        expect_refused("what", [&] { return schema::upgrade(owner_.handle(), what); });
    }
    expect_refused("connection", [] { return schema::upgrade(nullptr, tables::main); });
}

TEST_F(Schema, UpgradeRemovesTheLargestPayloadThatRc1Recorded)
{
    migrate(schema::create(tables::main));
    const std::vector<std::string> versions = owner_.sql("SELECT * FROM _skein_meta");
    owner_.sql("INSERT INTO _skein_meta VALUES ('largest payload', 2000000)");
    migrate(schema::upgrade(owner_.handle(), tables::main));
    EXPECT_EQ(owner_.sql("SELECT * FROM _skein_meta"), versions);
}

TEST_F(Schema, NewerFileIsRefused)
{
    migrate(schema::create(tables::main));
    owner_.sql("UPDATE _skein_meta SET version = version + 1 WHERE name = 'held_jobs'");
    expect_refused(errc::schema_too_new, "held_jobs",
                   [&] { return schema::upgrade(owner_.handle(), tables::main); });
    manual_database database(by_owner_);
    const queue jobs = database.database().queue("q");
    expect_refused(errc::schema_too_new, "held_jobs", [&] { database.run(jobs.pause()); });
}

TEST_F(Schema, TransportGetsNoTablesOfQueues)
{
    manual_database database(by_skein_);
    const auto transport = database.database().transport();
    database.run(transport.publish("g", "m"));
    EXPECT_TRUE(database.run(database.run(transport.claim()).ack()));
    EXPECT_THAT(definitions(skeins_, "name GLOB '_honker_*' OR name GLOB '*job*'"), IsEmpty());
}

TEST_F(Schema, PlainWorkInstallsNoOptionalTriggers)
{
    manual_database database(by_skein_);
    const queue jobs = database.database().queue("q");
    database.run(jobs.enqueue("1"));
    EXPECT_TRUE(database.run(database.run(jobs.claim()).ack()));
    database.run(database.database().stream("s").publish("1"));
    database.run(database.database().channel("c").notify("1"));
    EXPECT_THAT(skeins_.sql("SELECT name FROM _skein_meta ORDER BY name"),
                ElementsAre("main", "notifications", "revision of capacities",
                            "revision of job_ends", "revision of queues", "revision of side_rows",
                            "revision of steps", "revision of versions", "revision of workers"));

    const std::string of_keys = "type = 'trigger' AND tbl_name = '_honker_live'";
    EXPECT_THAT(definitions(skeins_, of_keys), IsEmpty());
    manual_database other(by_skein_, manual_database::leaving_schema());
    other.run(other.database().queue("q").enqueue("2", {.unique = {.key = "u"}}));
    EXPECT_FALSE(definitions(skeins_, of_keys).empty());
}

TEST_F(Schema, RefusalNamesTableAndCommand)
{
    manual_database database(by_owner_, manual_database::leaving_schema());
    const queue jobs = database.database().queue("q");
    const auto transport = database.database().transport({.prefix = "bus"});
    for (const char* said : {"no such table: _honker_live", "`skein --db FILE init`"}) {
        expect_refused(errc::storage_failure, said, [&] { database.run(jobs.enqueue("1")); });
        expect_refused(errc::storage_failure, said, [&] { database.run(jobs.claim()); });
    }
    for (const char* said :
         {"no such table: bus_transport_messages", "`skein --db FILE init --transport bus`"}) {
        expect_refused(errc::storage_failure, said,
                       [&] { database.run(transport.publish("g", "m")); });
    }
    EXPECT_THAT(definitions(owner_), IsEmpty());
    migrate(schema::create(tables::main));
    EXPECT_EQ(database.run(jobs.enqueue("1")).id, 1);
}

TEST_F(Schema, ReadsOfAnEmptyFileCreateNothing)
{
    for (const auto& options : {manual_database::quick(), manual_database::leaving_schema()}) {
        manual_database database(by_owner_, options);
        const queue jobs = database.database().queue("q");
        EXPECT_EQ(database.run(jobs.counts()).pending, 0U);
        EXPECT_FALSE(database.run(jobs.find(1)));
        EXPECT_FALSE(database.run(jobs.is_paused()));
        EXPECT_EQ(database.run(database.database().transport().counts()).in_flight, 0U);
        EXPECT_THAT(definitions(owner_), IsEmpty());
    }
}

/// The tables of a transport as another program has left them.
class OlderTransportSchema : public Schema,
                             public ::testing::WithParamInterface<sqlite::store::format_version> {
protected:
    OlderTransportSchema()
    {
        create_filled(skeins_);
        create_filled(owner_);
    }

    static void create_filled(const plain_connection& file)
    {
        create_format(file, GetParam());
        file.sql("INSERT INTO harel_transport_messages (group_id, event, locked_by, lock_expiry)"
                 " VALUES ('leased', 'l', 'host', 110), ('parked', 'p', '__parked__', 120),"
                 " ('free', 'f', NULL, NULL), ('done', 'd', NULL, NULL);"
                 "DELETE FROM harel_transport_messages WHERE group_id = 'done'");
        if (GetParam() != sqlite::store::format_version::messages_only) {
            file.sql("INSERT INTO harel_transport_groups (group_id)"
                     " VALUES ('leased'), ('parked'), ('free')");
        }
    }
};

TEST_P(OlderTransportSchema, StatementsUpgradeAsSkeinDoes)
{
    manual_database database(by_skein_);
    EXPECT_FALSE(database.run(database.database().transport().unpark("nobody")));
    migrate(schema::upgrade(owner_.handle(), tables::transport));
    expect_same({"SELECT * FROM harel_transport_messages", "SELECT * FROM harel_transport_groups",
                 "SELECT * FROM sqlite_sequence"});
    EXPECT_THAT(owner_.sql("SELECT group_id, blocked_until FROM harel_transport_groups"),
                ElementsAre("leased|110.0", "parked|120.0", "free|NULL"));
}

TEST_P(OlderTransportSchema, WorksWithoutCreateSchemaAfterStatements)
{
    migrate(schema::upgrade(owner_.handle(), tables::transport));
    const auto before = definitions(owner_);
    manual_database database(by_owner_, manual_database::leaving_schema());
    const auto transport = database.database().transport();
    EXPECT_EQ(database.run(transport.claim()).payload(), "f");
    database.run(transport.publish("new", "n", {.priority = 2, .routing_key = "key"}));
    auto claimed = database.run(transport.try_claim({.min_priority = 2}));
    ASSERT_TRUE(claimed);
    EXPECT_EQ(claimed->seq(), 5) << "no number is used again";
    EXPECT_TRUE(database.run(claimed->ack()));
    EXPECT_EQ(definitions(owner_), before);
}

TEST_P(OlderTransportSchema, ReadsChangeNothing)
{
    const auto before = definitions(skeins_);
    manual_database database(by_skein_);
    const transport_counts counts = database.run(database.database().transport().counts());
    EXPECT_EQ(counts.in_flight, 1U);
    EXPECT_EQ(counts.parked, 1U);
    EXPECT_EQ(definitions(skeins_), before);
}

INSTANTIATE_TEST_SUITE_P(EveryFormat, OlderTransportSchema,
                         ::testing::Values(sqlite::store::format_version::messages_only,
                                           sqlite::store::format_version::no_indexes,
                                           sqlite::store::format_version::no_keys,
                                           sqlite::store::format_version::keys),
                         support::named({"messages_only", "without_indexes", "without_routing_keys",
                                         "without_additions"}));

class HonkerSchema : public Schema,
                     public ::testing::WithParamInterface<sqlite::store::queue_format> {
protected:
    HonkerSchema()
    {
        create_filled(skeins_);
        create_filled(owner_);
    }

    static bool has_scheduled_state() { return GetParam() == sqlite::store::queue_format::newest; }

    static void create_filled(const plain_connection& file)
    {
        sqlite::store::create_queue_format(file, GetParam());
        file.sql(
            "INSERT INTO _honker_live (id, queue, payload, state, run_at, worker_id,"
            " claim_expires_at, attempts, max_attempts, created_at) VALUES"
            " (1, 'q', '1', 'pending', 0, NULL, NULL, 0, 3, 7),"
            " (2, 'q', '2', 'pending', 99999999999, NULL, NULL, 1, 3, 7),"
            " (3, 'q', '3', 'processing', 0, 'w', 99999999999, 1, 3, 7),"
            " (4, 'q', '4', 'processing', 0, 'w', 1, 3, 3, 7),"
            " (9, 'q', '9', 'pending', 0, NULL, NULL, 0, 3, 7);"
            "DELETE FROM _honker_live WHERE id = 9;"
            "INSERT INTO _honker_dead (id, queue, payload, created_at) VALUES (5, 'q', '5', 7);"
            "INSERT INTO _honker_results (job_id, value, created_at) VALUES (6, '6', 7)");
        if (!has_scheduled_state()) {
            file.sql("INSERT INTO _honker_live (id, queue, payload, attempts, max_attempts,"
                     " run_at, created_at) VALUES (8, 'q', '8', 3, 3, 0, 7)");
        }
    }

    /// Enqueues, claims, fails, and finishes with a result.
    static void use(manual_database& database)
    {
        const auto queue = database.database().queue("mine");
        const auto results = database.database().results();
        const std::int64_t id = database.run(queue.enqueue("1", {.due = std::chrono::hours{1}})).id;
        database.advance(std::chrono::hours{1});
        job claimed = database.run(queue.claim());
        EXPECT_EQ(claimed.id(), id);
        database.run(results.save(id, "2"));
        EXPECT_TRUE(database.run(claimed.fail("no")));
        EXPECT_EQ(database.run(results.wait(id)).result, "2");
        EXPECT_GE(database.run(results.prune({.keep = 0})), 1U);
    }
};

TEST_P(HonkerSchema, StatementsUpgradeAsSkeinDoes)
{
    manual_database database(by_skein_);
    EXPECT_FALSE(database.run(database.database().queue("unused").try_claim()));
    migrate(schema::upgrade(owner_.handle(), tables::main));
    // The times of death differ, because the library has its own clock.
    expect_same({"SELECT * FROM _honker_live ORDER BY id",
                 "SELECT id, payload, run_at, attempts, last_error FROM _honker_dead ORDER BY id",
                 "SELECT * FROM _honker_results", "SELECT * FROM sqlite_sequence"});
}

TEST_P(HonkerSchema, StatementsKeepAllRows)
{
    migrate(schema::upgrade(owner_.handle(), tables::main));
    EXPECT_THAT(owner_.sql("SELECT id, payload, state FROM _honker_live ORDER BY id"),
                ElementsAre("1|1|pending", has_scheduled_state() ? "2|2|pending" : "2|2|scheduled",
                            "3|3|processing", "4|4|processing"));
    EXPECT_THAT(owner_.sql("SELECT id, last_error FROM _honker_dead WHERE id <> 5"),
                has_scheduled_state() ? ::testing::Matcher<std::vector<std::string>>(IsEmpty())
                                      : ElementsAre("8|max attempts exceeded"));
    EXPECT_EQ(owner_.value("SELECT payload FROM _honker_dead WHERE id = 5"), "5");
    EXPECT_EQ(owner_.value("SELECT * FROM _honker_results"), "6|6|7|NULL");
}

TEST_P(HonkerSchema, WorksWithoutCreateSchemaOnlyAfterStatements)
{
    const auto honkers = definitions(owner_);
    manual_database database(by_owner_, manual_database::leaving_schema());
    expect_refused(errc::storage_failure, "skein --db FILE init", [&] { use(database); });
    EXPECT_EQ(definitions(owner_), honkers);

    migrate(schema::upgrade(owner_.handle(), tables::main));
    const auto upgraded = definitions(owner_);
    use(database);
    EXPECT_EQ(owner_.value("SELECT max(id) FROM _honker_dead"), "10") << "no number is used again";
    EXPECT_EQ(definitions(owner_), upgraded);
}

TEST_P(HonkerSchema, IsUpgradedInsideUsersTransaction)
{
    manual_database database(by_skein_);
    const auto work = [&](transaction& tx) { database.database().queue("q").enqueue(tx, "0"); };
    database.run(database.database().transaction(work));
    EXPECT_THAT(schema::upgrade(skeins_.handle(), tables::main), IsEmpty());
    EXPECT_EQ(skeins_.value("SELECT payload FROM _honker_live WHERE id = 10"), "0");
}

TEST_P(HonkerSchema, ReadsChangeNothing)
{
    for (const auto& options : {manual_database::quick(), manual_database::leaving_schema()}) {
        manual_database database(by_skein_, options);
        const std::string version = skeins_.value("PRAGMA data_version");
        const queue jobs = database.database().queue("q");
        EXPECT_EQ(database.run(jobs.counts()).dead, 1U);
        const auto found = database.run(jobs.find(1));
        ASSERT_TRUE(found);
        EXPECT_EQ(found->payload, "1");
        EXPECT_FALSE(database.run(jobs.is_paused()));
        EXPECT_EQ(database.run(database.database().results().wait(6)).result, "6");
        EXPECT_EQ(skeins_.value("PRAGMA data_version"), version);
    }
    EXPECT_EQ(definitions(skeins_), definitions(owner_));
}

INSTANTIATE_TEST_SUITE_P(EveryFormat, HonkerSchema,
                         ::testing::Values(sqlite::store::queue_format::without_claimed_at,
                                           sqlite::store::queue_format::without_scheduled,
                                           sqlite::store::queue_format::newest),
                         support::named({"without_claimed_at", "without_scheduled_state",
                                         "without_additions"}));

} // namespace
