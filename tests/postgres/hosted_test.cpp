// What hosted servers have, lack or do: few rights, few connections, publications, copies.

#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/temporary_directory.hpp"

#include <skein/postgres/outbox.hpp>

#include <future>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::HasSubstr;

class PostgresHosted : protected support::own_server, public support::postgres_fixture {
protected:
    PostgresHosted() : postgres_fixture(connection())
    {
        other_.sql("CREATE ROLE app LOGIN; CREATE SCHEMA work AUTHORIZATION app");
    }

    [[nodiscard]] database open_as_app(const std::string& schema = "work") const
    {
        return postgres::open(server_ + " user=app",
                              {.postgres = {.schema = schema, .timeout = 1min}});
    }

    static void use_every_feature(const database& db)
    {
        const queue jobs = db.queue(std::string(1000, 'q'));
        sync_wait(jobs.enqueue("1", {.unique = {.key = "u"}, .concurrency = {.key = "c"}}));
        EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).release()));
        EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
        sync_wait(db.transport().publish("g", "1"));
        EXPECT_TRUE(sync_wait(sync_wait(db.transport().claim()).ack()));
        sync_wait(db.stream("t").publish("1"));
        sync_wait(db.stream("t").prune({.keep = 0}));
        sync_wait(db.channel("c").notify("1"));
        sync_wait(db.scheduler().add("n", "q", "@every 24h", "1"));
        EXPECT_TRUE(sync_wait(db.lock("l").try_acquire()));
        sync_wait(db.rate_limit("r", fixed_window(1, 1s)).try_take());
        sync_wait(db.check());
    }

    void dump(const std::string& options = "") const
    {
        run_tool("pg_dump -n work -f " + dump_file_ + ' ' + options + " '" + server_ + "'");
    }

    void restore() const
    {
        run_tool("psql -X -q -o /dev/null -v ON_ERROR_STOP=1 -f " + dump_file_ + " '" + server_ +
                 "'");
    }

    const support::temporary_directory dumps_;
    const std::string dump_file_ = (dumps_ / "dump.sql").string();
};

TEST_F(PostgresHosted, WorksWithAPublicationOfAllTables)
{
    other_.sql("CREATE PUBLICATION everything FOR ALL TABLES");
    use_every_feature(open_as_app());
    EXPECT_EQ(other_.sql("SELECT string_agg(relname, ' ') FROM pg_class c WHERE relkind = 'r'"
                         " AND relnamespace = 'work'::regnamespace AND NOT EXISTS ("
                         " SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary)"),
              "");
}

TEST_F(PostgresHosted, WorksWithoutTheFunctionsThatAServiceMayWithhold)
{
    other_.sql("REVOKE ALL ON FUNCTION pg_current_wal_lsn, pg_walfile_name, pg_control_system,"
               " pg_lock_status, pg_stat_get_activity, pg_database_size(name) FROM PUBLIC");
    const database db = open_as_app();
    use_every_feature(db);
    const std::int64_t id = sync_wait(db.queue("q").enqueue("1")).id;
    crash();
    EXPECT_GT(sync_wait(db.queue("q").enqueue("1")).id, id + 1'000'000) << "it may have moved";
}

TEST_F(PostgresHosted, JobIdsDoNotJumpAfterACrashRestart)
{
    const database db = open_as_app();
    sync_wait(db.queue("q").enqueue("1"));
    crash();
    EXPECT_LT(sync_wait(db.queue("q").enqueue("1")).id, 100);
}

/// The server cannot tell a restart from the restore of a copy of its folder.
TEST_F(PostgresHosted, OffsetsAndFencesJumpAtEachStartOfTheServer)
{
    const database db = open_as_app();
    const std::int64_t finished = sync_wait(db.queue("q").enqueue("1")).id;
    EXPECT_TRUE(sync_wait(sync_wait(db.queue("q").claim()).ack()));
    EXPECT_EQ(sync_wait(db.stream("t").publish("1")), 1);
    sync_wait(db.channel("c").notify("1"));
    EXPECT_TRUE(sync_wait(db.lock("l").try_acquire()));
    crash();
    constexpr std::int64_t far_ahead = 1'000'000'000'000;
    const std::int64_t offset = sync_wait(db.stream("t").publish("2"));
    EXPECT_GT(offset, far_ahead);
    EXPECT_EQ(sync_wait(db.stream("t").publish("3")), offset + 1);
    EXPECT_GT(sync_wait(db.channel("c").notify("2")), far_ahead);
    EXPECT_GT(sync_wait(db.lock("m").try_acquire()).value().fence(), lock_fence(far_ahead));
    EXPECT_EQ(sync_wait(db.results().wait(finished)).outcome, job_outcome::finished);
}

TEST_F(PostgresHosted, WorksUnderALowConnectionLimit)
{
    sync_wait(db_.ping());
    sync_wait(open_as_app().stream("t").publish("1"));
    sync_wait(open_as_app().queue("q").try_claim());
    other_.sql("ALTER ROLE app CONNECTION LIMIT 2");
    const database db = open_as_app();
    const queue jobs = db.queue("q");
    const auto enqueue = [&](transaction& tx) { jobs.enqueue(tx, "1"); };
    std::vector<std::future<void>> callers;
    for (int caller = 0; caller != 16; ++caller) {
        callers.push_back(std::async(std::launch::async, [&, topic = std::to_string(caller)] {
            sync_wait(db.stream(topic).publish("1"));
            sync_wait(db.transaction(enqueue));
            EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
        }));
    }
    for (std::future<void>& caller : callers) {
        caller.get();
    }
}

TEST_F(PostgresHosted, RefusesAnEncodingThatLacksCharacters)
{
    for (const std::string encoding : {"LATIN1", "SQL_ASCII"}) {
        other_.sql("CREATE DATABASE \"" + encoding + "\" TEMPLATE template0 LOCALE 'C' ENCODING '" +
                   encoding + "'");
    }
    const error refusal =
        support::error_of(postgres::open(server_ + " dbname=LATIN1").queue("q").enqueue("1"));
    EXPECT_EQ(refusal.code(), errc::storage_failure);
    EXPECT_THAT(refusal.what(), HasSubstr("LATIN1"));

    const database bytes = postgres::open(server_ + " dbname=SQL_ASCII");
    const std::int64_t id = sync_wait(bytes.queue("q").enqueue("1")).id;
    const std::string reason = std::string(1023, 'x') + "\xE2\x80\x9C"; // cut within the quote
    EXPECT_EQ(sync_wait(sync_wait(bytes.queue("q").claim()).retry(0s, reason)),
              retry_outcome::waiting);
    EXPECT_TRUE(sync_wait(bytes.find_job(id)));
}

TEST_F(PostgresHosted, UsesARenamedSchemaBesideANewOneOfItsOldName)
{
    use_every_feature(open_as_app());
    dump();
    other_.sql("ALTER SCHEMA work RENAME TO staging");
    restore();
    const auto contents_of_work = [&] {
        return other_.sql("SELECT md5(schema_to_xml('work', true, false, '')::text)");
    };
    const std::string before = contents_of_work();

    const database staging = open_as_app("staging");
    use_every_feature(staging);
    const postgres::outbox outbox(other_.handle(), {.schema = "staging"});
    outbox.enqueue(std::string(1000, 'r'), "1",
                   {.due = clock::wall_time(), .concurrency = {.key = "c"}});
    outbox.publish("g", "1");
    outbox.publish_event("t", "1");
    outbox.notify("c", "1");
    EXPECT_TRUE(sync_wait(staging.queue(std::string(1000, 'r')).try_claim()));
    EXPECT_TRUE(sync_wait(staging.transport().try_claim()));
    EXPECT_EQ(contents_of_work(), before);
}

TEST_F(PostgresHosted, KnowsNothingOfAJobThatARestoreHasLost)
{
    const database db = open_as_app();
    const queue jobs = db.queue("q");
    const std::int64_t kept = sync_wait(jobs.enqueue("1")).id;
    dump();
    const std::int64_t lost = sync_wait(jobs.enqueue("2")).id;
    other_.sql("DROP SCHEMA work CASCADE");
    restore();

    const database restored = open_as_app();
    other_.sql("BEGIN");
    postgres::outbox(other_.handle(), {.schema = "work"}).enqueue("q", "0");
    other_.sql("ROLLBACK");
    const std::int64_t next = sync_wait(restored.queue("q").enqueue("3")).id;
    sync_wait(restored.queue("q").ack_many(sync_wait(restored.queue("q").claim_many(9))));
    const auto outcome_of = [&](std::int64_t id) {
        return sync_wait(restored.results().wait(id)).outcome;
    };
    EXPECT_EQ(outcome_of(kept), job_outcome::finished);
    EXPECT_EQ(outcome_of(lost), job_outcome::unknown);
    EXPECT_EQ(outcome_of(next - 1), job_outcome::unknown);
    EXPECT_EQ(outcome_of(next), job_outcome::finished);
}

/// Logical replication copies the rows, and no sequence.
TEST_F(PostgresHosted, HealsACopyWithoutSequences)
{
    {
        const database db = open_as_app();
        const transport messages = db.transport();
        for (int round = 0; round != 1000; ++round) { // raises the watermarks
            sync_wait(messages.publish("g", "0"));
            EXPECT_TRUE(sync_wait(sync_wait(messages.claim()).ack()));
        }
        sync_wait(messages.publish("g", "1"));
        EXPECT_TRUE(sync_wait(db.queue("q").cancel(sync_wait(db.queue("q").enqueue("1")).id)));
    }
    dump("--exclude-table-data='*_seq' --exclude-table-data='*_turns'");
    other_.sql("DROP SCHEMA work CASCADE");
    restore();

    const database copy = open_as_app();
    const transport messages = copy.transport();
    sync_wait(messages.publish("g", "2"));
    sync_wait(messages.publish("new", "3"));
    std::string order;
    while (std::optional<message> next = sync_wait(messages.try_claim())) {
        order += next->payload();
        EXPECT_TRUE(sync_wait(next->ack()));
    }
    EXPECT_EQ(order, "132");
    EXPECT_TRUE(sync_wait(copy.queue("q").cancel(sync_wait(copy.queue("q").enqueue("1")).id)));
}

TEST_F(PostgresHosted, IsVacuumedEarly)
{
    use_every_feature(open_as_app());
    for (const std::string table :
         {"skein_jobs", "harel_transport_messages", "harel_transport_groups"}) {
        EXPECT_THAT(other_.sql("SELECT reloptions FROM pg_class WHERE relname = '" + table + "'"),
                    HasSubstr("autovacuum_vacuum_scale_factor"));
    }
}

class PostgresLargeCalls : public support::postgres_fixture {};

TEST_F(PostgresLargeCalls, AreSentOneByOneBesideSmallOnes)
{
    const queue jobs = db_.queue("q");
    sync_wait(jobs.try_claim());
    const std::string large = '"' + std::string(9'000'000, 'x') + '"';
    asio::io_context context;
    std::vector<support::operation<enqueued_job>> enqueues;
    for (int pair = 0; pair != 8; ++pair) {
        enqueues.emplace_back(context, jobs.enqueue(large));
        enqueues.emplace_back(context, jobs.enqueue("1"));
    }
    context.run();
    EXPECT_EQ(sync_wait(jobs.find(enqueues.front().result().id))->payload, large);
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT xmin::text) FROM \"" + schema_ +
                         "\".skein_jobs WHERE payload <> '1'"),
              "8");
}

} // namespace
