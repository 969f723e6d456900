#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/run_coroutine.hpp"

#include <skein/json.hpp>
#include <skein/postgres/schema_text.hpp>

#include <atomic>
#include <functional>
#include <future>
#include <system_error>
#include <thread>

#include SKEIN_ASIO_HEADER(ip/tcp.hpp)

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::HasSubstr;
using ::testing::Not;

/// The error that ends a call.
template <class Call>
error refusal_of(Call call)
{
    try {
        call();
    } catch (const error& refusal) {
        return refusal;
    }
    ADD_FAILURE() << "it was not refused";
    return error(errc::closed, "");
}

TEST(PostgresFaults, NameAnUnreachableServerWithoutShowingThePassword)
{
    const database db =
        postgres::open("host=/nowhere user=ann password=secret", {.postgres = {.timeout = 100ms}});
    const error refusal = refusal_of([&] { sync_wait(db.queue("q").enqueue("1")); });
    EXPECT_EQ(refusal.code(), errc::unavailable);
    EXPECT_TRUE(refusal.is_retryable());
    EXPECT_THAT(refusal.what(), HasSubstr("/nowhere"));
    EXPECT_THAT(refusal.what(), Not(HasSubstr("secret")));
}

class PostgresMigrationTool : public support::postgres_fixture {};

TEST_F(PostgresMigrationTool, MayDropTheSchemaBesideALiveProcess)
{
    const queue jobs = db_.queue("q");
    sync_wait(jobs.enqueue("1"));
    sync_wait(db_.transport().publish("g", "1"));
    other_.sql("DROP SCHEMA \"" + schema_ + "\" CASCADE");
    EXPECT_EQ(sync_wait(jobs.counts()).pending, 0U);
    EXPECT_FALSE(sync_wait(db_.transport().try_claim()));
    sync_wait(jobs.enqueue("2"));

    other_.sql("DROP SCHEMA \"" + schema_ + "\" CASCADE");
    EXPECT_FALSE(sync_wait(jobs.claim_within(10ms)));
    sync_wait(jobs.enqueue("3"));
    EXPECT_EQ(sync_wait(jobs.claim()).payload(), "3");
}

/// The worker warns that it cannot keep the result, perhaps once the database's thread is gone.
TEST(PostgresFaults, WorkerWarningIsSafeWheneverTheDatabaseHandleIsDropped)
{
    const database_options own{.postgres = {.schema = support::new_schema_name()}};
    const auto no_json = [](job&) -> asio::awaitable<std::vector<std::string>> {
        co_return std::vector<std::string>(1, "\xff");
    };
    bool has_warned = false;
    for (int handlers = 0; !has_warned; ++handlers) {
        std::atomic<bool> is_told = false;
        database_options options = own;
        options.log = [&](log_level, std::string_view line) {
            is_told = is_told || line.find("is a dead letter") != std::string_view::npos;
        };
        asio::io_context context;
        std::optional<database> db = postgres::open(support::postgres_connection(), options);
        const queue jobs = db->queue(std::to_string(handlers));
        sync_wait(jobs.enqueue("1"));
        support::operation working(context, run(jobs, no_json));
        for (int left = handlers; left != 0 && !is_told; --left) {
            context.run_one_for(1s);
        }
        db.reset();
        has_warned = is_told;
        support::run_until(context, [&] { return working.is_done(); });
        EXPECT_EQ(working.error(), errc::closed);
    }
}

/// Accepts connections and never answers.
class silent_host {
public:
    [[nodiscard]] std::string port() const
    {
        return std::to_string(socket_.local_endpoint().port());
    }

private:
    asio::io_context context_;
    asio::ip::tcp::acceptor socket_{context_, {asio::ip::address_v4::loopback(), 0}};
};

TEST(PostgresFaults, ReportAServerThatNeverAnswers)
{
    const silent_host silent;
    const database db =
        postgres::open("host=127.0.0.1 port=" + silent.port(), {.postgres = {.timeout = 100ms}});
    const error refusal = refusal_of([&] { sync_wait(db.queue("q").enqueue("1")); });
    EXPECT_EQ(refusal.code(), errc::unavailable);
    EXPECT_THAT(refusal.what(), HasSubstr("port " + silent.port() + ", has not answered"));
}

TEST(PostgresFaults, PassOverAHostThatNeverAnswers)
{
    const silent_host silent;
    std::string both =
        support::postgres_connection() + " connect_timeout=1 port=" + silent.port() + ",5432";
    both.insert(both.find("host=") + 5, "127.0.0.1,");
    const database db =
        postgres::open(both, {.postgres = {.schema = support::new_schema_name(), .timeout = 1min}});
    EXPECT_TRUE(sync_wait(db.queue("q").enqueue("1")).is_created());
}

TEST(PostgresFaults, ZeroConnectionsAreRefused)
{
    EXPECT_EQ(
        refusal_of([] { return postgres::open("", {.postgres = {.connections = 0}}); }).code(),
        errc::invalid_argument);
}

class PostgresContext : public support::postgres_fixture {};

/// Only AddressSanitizer can tell whether its sockets and strands have gone with the context.
TEST_F(PostgresContext, MayEndBeforeItsDatabase)
{
    auto context = std::make_unique<asio::io_context>();
    const database db =
        postgres::open(asio::make_strand(*context), server_, {.postgres = {.schema = schema_}});
    support::run_coroutine(*context, db.queue("q").enqueue("1"));
    context.reset();
    EXPECT_THROW(sync_wait(db.queue("q").counts()), error);
}

class PostgresSchema : public support::postgres_fixture {};

TEST_F(PostgresSchema, IsLeftAloneWhereTheUserOwnsIt)
{
    const database own = open({.create_schema = false});
    const error refusal = refusal_of([&] { sync_wait(own.queue("q").enqueue("1")); });
    EXPECT_EQ(refusal.code(), errc::storage_failure);
    EXPECT_THAT(refusal.what(), HasSubstr("create_schema"));
    sync_wait(db_.queue("q").enqueue("1"));
    EXPECT_TRUE(sync_wait(own.queue("q").try_claim()));
}

TEST_F(PostgresSchema, CanBeCreatedByTheMigrationsOfTheUser)
{
    const std::string text = postgres::schema_text({"harel", "billing"});
    const std::string migration = "BEGIN; CREATE SCHEMA IF NOT EXISTS \"" + schema_ +
                                  "\"; SET search_path = \"" + schema_ + "\"; " + text + "COMMIT";
    other_.sql(migration);
    other_.sql(migration); // it can be run again
    const database own = open({.create_schema = false});
    sync_wait(own.queue("q").enqueue("1"));
    EXPECT_TRUE(sync_wait(own.queue("q").try_claim()));
    const transport billing = own.transport({.prefix = "billing"});
    sync_wait(billing.publish("g", "1"));
    EXPECT_TRUE(sync_wait(billing.try_claim()));
    EXPECT_THROW(static_cast<void>(postgres::schema_text({"no prefix"})), error);
}

TEST_F(PostgresSchema, SchemaOfANewerSkeinIsRefused)
{
    sync_wait(db_.queue("q").enqueue("1"));
    other_.sql("UPDATE \"" + schema_ +
               "\".skein_parts SET version = 1000000, min_version = 1000000");
    const database later = open();
    const error refusal = refusal_of([&] { sync_wait(later.queue("q").enqueue("1")); });
    EXPECT_EQ(refusal.code(), errc::schema_too_new);
}

TEST_F(PostgresSchema, MissingPrivilegeErrorSaysWhatToDo)
{
    sync_wait(db_.queue("q").enqueue("1"));
    other_.sql("DROP ROLE IF EXISTS guest; CREATE ROLE guest LOGIN");
    std::string connection = support::postgres_connection();
    connection.replace(connection.find("user=skein"), 10, "user=guest");
    const database guest = postgres::open(connection, {.postgres = {.schema = schema_}});
    const error refusal = refusal_of([&] { sync_wait(guest.queue("q").enqueue("1")); });
    EXPECT_EQ(refusal.code(), errc::storage_failure);
    EXPECT_THAT(refusal.what(), HasSubstr("42501"));
    EXPECT_THAT(refusal.what(), HasSubstr("grant"));
}

TEST_F(PostgresSchema, NeedsOnlyTheRightToCreateTablesInIt)
{
    const std::string name = '"' + schema_ + '"';
    other_.sql("CREATE ROLE " + name + " LOGIN; CREATE SCHEMA " + name +
               "; GRANT USAGE, CREATE ON SCHEMA " + name + " TO " + name);
    std::string connection = support::postgres_connection();
    connection.replace(connection.find("user=skein"), 10, "user='" + schema_ + "'");
    const database tenant = postgres::open(connection, {.postgres = {.schema = schema_}});
    EXPECT_TRUE(sync_wait(tenant.queue("q").enqueue("1")).is_created());
}

/// A database whose server has gone, and an asynchronous standby has taken its place.
class PostgresFailover : public support::postgres_fixture {
protected:
    /// `lost`: undoes what the standby has missed.
    [[nodiscard]] database fail_over(const std::string& lost) const
    {
        other_.sql("SET search_path TO \"" + schema_ + '"');
        other_.sql(lost);
        other_.sql("UPDATE skein_home SET place = 'the old server', started_at = '2020-01-01';"
                   "DELETE FROM skein_starts");
        return open();
    }
};

TEST_F(PostgresFailover, RunningConsumerReceivesNewEventsAfterOffsetsWereLost)
{
    const stream events = db_.stream("s");
    sync_wait(events.publish_many(std::vector<new_event>(3, new_event{"1"})));
    consumer reader = sync_wait(events.consumer("r"));
    ASSERT_EQ(sync_wait(reader.next_many(10)).size(), 3U);
    const database standby =
        fail_over("SET session_replication_role = replica; DELETE FROM skein_events WHERE id > 1;"
                  "SELECT setval('skein_event_ids', 1)");
    const std::int64_t offset = sync_wait(standby.stream("s").publish("2"));
    ASSERT_GT(offset, 3);
    EXPECT_EQ(sync_wait(reader.next()).offset, offset);
    EXPECT_EQ(sync_wait(standby.stream("s").publish("2")), offset + 1) << "once is enough";
}

TEST_F(PostgresFailover, ReusesNoJobIdOrLockFence)
{
    const std::int64_t id = sync_wait(db_.queue("q").enqueue("1")).id;
    const std::optional<lock_fence> fence = sync_wait(db_.lock("l").try_acquire())->fence();
    const database standby =
        fail_over("DELETE FROM skein_jobs; DELETE FROM skein_locks;"
                  "ALTER SEQUENCE skein_jobs_id_seq RESTART; ALTER SEQUENCE skein_fences RESTART");
    EXPECT_GT(sync_wait(standby.lock("l").try_acquire())->fence(), fence);
    EXPECT_GT(sync_wait(standby.queue("q").enqueue("1")).id, id);
}

TEST_F(PostgresFailover, KnowsHowOldJobsEndAfterAQueueHasDroppedOneMore)
{
    const std::int64_t old_id = sync_wait(db_.queue("q").enqueue("1")).id;
    const queue bounded = db_.queue("bounded");
    sync_wait(bounded.replace_settings({.max_jobs = 1, .when_full = overflow_policy::drop_oldest}));
    sync_wait(bounded.enqueue_many(std::vector<new_job>(2, new_job{"1"})));
    const database standby = fail_over("SELECT");
    sync_wait(standby.queue("bounded").enqueue_many(std::vector<new_job>(2, new_job{"1"})));
    sync_wait(sync_wait(standby.queue("q").claim()).ack());
    EXPECT_EQ(sync_wait(standby.results().wait(old_id)).outcome, job_outcome::finished);
}

class PostgresCrash : public ::testing::Test, protected support::own_server {};

/// What is asked at once shares a call and its commit.
TEST_F(PostgresCrash, CancelledWaitForTheStandbyReportsAnUnknownOutcome)
{
    asio::io_context context;
    // The server reports that only with a warning, which this setting would hide.
    const database db = postgres::open(context.get_executor(),
                                       connection() + " options=-cclient_min_messages=error");
    const queue jobs = db.queue("q");
    const auto add_two = [&](const std::function<void()>& meanwhile) {
        auto first = asio::co_spawn(context, jobs.enqueue("1"), asio::use_future);
        auto second = asio::co_spawn(context, jobs.enqueue("1"), asio::use_future);
        std::thread running([&] {
            context.restart();
            context.run();
        });
        while (second.wait_for(0s) != std::future_status::ready) {
            meanwhile();
        }
        running.join();
        const auto code_of = [](auto& added) {
            try {
                added.get();
            } catch (const error& failure) {
                return failure.code();
            }
            return std::error_code();
        };
        const std::error_code code = code_of(first);
        EXPECT_EQ(code_of(second), code);
        return code;
    };
    EXPECT_EQ(add_two([] {}), std::error_code());

    const support::plain_server_connection other(connection());
    other.sql("SET synchronous_commit = local");
    other.sql("ALTER SYSTEM SET synchronous_standby_names = 'nobody'");
    other.sql("SELECT pg_reload_conf()");
    std::size_t added = 2;
    std::error_code code;
    while (!code) { // the server may not know yet that it has to wait
        code = add_two([&] {
            other.sql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity"
                      " WHERE wait_event = 'SyncRep'");
        });
        added += 2;
    }
    EXPECT_EQ(code, errc::outcome_unknown);
    EXPECT_EQ(other.sql("SELECT count(*) FROM skein_jobs"), std::to_string(added));
}

TEST_F(PostgresCrash, LosesNothingThatWasAcknowledgedAndEndsNoWait)
{
    const database db = postgres::open(connection(), {.postgres = {.timeout = 1min}});
    const queue jobs = db.queue("q");
    std::atomic<int> added = 0;
    std::atomic<int> unknown = 0;
    std::atomic<bool> is_over = false;
    std::thread adding([&] {
        while (!is_over) {
            try {
                sync_wait(jobs.enqueue("1"));
                ++added;
            } catch (const error& failure) {
                EXPECT_EQ(failure.code(), errc::outcome_unknown) << failure.what();
                ++unknown;
            }
        }
    });
    const database waiting = postgres::open(connection(), {.postgres = {.timeout = 1min}});
    std::optional<job> late;
    std::thread claiming([&] { late = sync_wait(waiting.queue("late").claim_within(5min)); });
    while (added < 100) {
        std::this_thread::yield();
    }
    crash();
    const int before = added;
    while (added < before + 100) {
        std::this_thread::yield();
    }
    is_over = true;
    adding.join();
    const auto found = static_cast<int>(sync_wait(jobs.counts()).pending);
    EXPECT_GE(found, added);
    EXPECT_LE(found, added + unknown);

    sync_wait(db.queue("late").enqueue("1"));
    claiming.join();
    EXPECT_TRUE(late);
}

TEST(PostgresRecovery, RepeatsNoOffsetThoughTheServerKeepsItsStartTime)
{
    const support::own_server server;
    const auto publish = [&] {
        const database db = postgres::open(server.connection(), {.postgres = {.timeout = 1min}});
        return sync_wait(db.stream("t").publish("1"));
    };
    const std::int64_t before = publish();
    const support::plain_server_connection victim(server.connection());
    PQclear(PQexec(victim.handle(), "COPY (SELECT) TO PROGRAM 'kill -9 $PPID'"));
    EXPECT_GT(publish(), before + 1'000'000);
}

} // namespace
