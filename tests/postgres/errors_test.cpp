#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"

#include <chrono>
#include <string>

#include SKEIN_ASIO_HEADER(ip/tcp.hpp)

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresErrors : public support::postgres_fixture {
protected:
    template <class Result>
    static error failure_of(asio::awaitable<Result> work)
    {
        try {
            sync_wait(std::move(work));
        } catch (const error& failure) {
            return failure;
        }
        ADD_FAILURE() << "it has succeeded";
        return {errc::closed, ""};
    }

    /// Makes every insertion of a job run this statement.
    void run_on_enqueue(const std::string& statement) const
    {
        sync_wait(db_.queue("q").enqueue("1"));
        other_.sql("SET search_path = \"" + schema_ +
                   "\"; CREATE FUNCTION interfere() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " +
                   statement +
                   "; RETURN NEW; END $$; CREATE TRIGGER interfere BEFORE INSERT ON skein_jobs "
                   "FOR EACH ROW EXECUTE FUNCTION interfere()");
    }
};

TEST_F(PostgresErrors, HaveTheSqlstateOfAVerb)
{
    run_on_enqueue("RAISE 'no' USING ERRCODE = '23514'");
    const error failure = failure_of(db_.queue("q").enqueue("1"));
    EXPECT_EQ(failure.code(), errc::storage_failure);
    EXPECT_EQ(failure.sqlstate(), "23514");
    EXPECT_EQ(failure.sqlite_code(), 0);
    const auto enqueue = [&](transaction& tx) { db_.queue("q").enqueue(tx, "1"); };
    EXPECT_EQ(failure_of(db_.transaction(enqueue)).sqlstate(), "23514");
}

TEST_F(PostgresErrors, HaveTheSqlstateOfAStatementAndOfACommit)
{
    const auto divide = [](transaction& tx) { tx.execute("SELECT 1 / 0"); };
    EXPECT_EQ(failure_of(db_.transaction(divide)).sqlstate(), "22012");
    const auto repeat_key = [](transaction& tx) {
        tx.execute("CREATE TEMPORARY TABLE t (n INT UNIQUE INITIALLY DEFERRED)");
        tx.execute("INSERT INTO t VALUES (1), (1)");
    };
    EXPECT_EQ(failure_of(db_.transaction(repeat_key)).sqlstate(), "23505");
}

TEST_F(PostgresErrors, HaveTheSqlstateWithWhichTheServerEndsASession)
{
    run_on_enqueue("PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(10)");
    const error failure = failure_of(db_.queue("q").enqueue("1"));
    EXPECT_EQ(failure.code(), errc::outcome_unknown);
    EXPECT_EQ(failure.sqlstate(), "57P01");
}

TEST_F(PostgresErrors, HaveTheSqlstateWithWhichTheServerRefusesAConnection)
{
    const database db =
        postgres::open(server_ + " dbname=no_such_database", {.postgres = {.timeout = 5s}});
    const error failure = failure_of(db.ping(1min));
    EXPECT_EQ(failure.code(), errc::unavailable);
    EXPECT_EQ(failure.sqlstate(), "3D000");
    EXPECT_THAT(failure.what(), ::testing::EndsWith("does not exist"));
}

TEST_F(PostgresErrors, HaveNoSqlstateUnlessTheServerHasReportedThem)
{
    const database db = postgres::open("host=/nowhere", {.postgres = {.timeout = 100ms}});
    EXPECT_EQ(failure_of(db.ping()).sqlstate(), "");
    EXPECT_EQ(failure_of(db_.queue("q").enqueue("{")).sqlstate(), "");
}

TEST_F(PostgresErrors, TimedOutPingSaysWhyConnectingFailed)
{
    const database db =
        postgres::open(server_ + " dbname=no_such_database", {.postgres = {.timeout = 60s}});
    error failure = failure_of(db.ping(50ms));
    for (int round = 0; round != 400 && failure.sqlstate().empty(); ++round) {
        failure = failure_of(db.ping(50ms)); // a busy server has not refused yet
    }
    EXPECT_EQ(failure.code(), errc::unavailable);
    EXPECT_EQ(failure.sqlstate(), "3D000");
    EXPECT_THAT(failure.what(), ::testing::HasSubstr("no answer within 50 ms"));
    EXPECT_THAT(failure.what(), ::testing::EndsWith("does not exist"));
}

TEST_F(PostgresErrors, EndAPingOfASilentServerAtItsLimit)
{
    asio::io_context context;
    const asio::ip::tcp::acceptor silent(context, {asio::ip::address_v4::loopback(), 0});
    const database db =
        postgres::open("host=127.0.0.1 port=" + std::to_string(silent.local_endpoint().port()),
                       {.postgres = {.timeout = 3s}});
    const error failure = failure_of(db.ping(50ms));
    EXPECT_EQ(failure.code(), errc::unavailable);
    EXPECT_THAT(failure.what(), ::testing::HasSubstr("no answer within 50 ms"));
}

} // namespace
