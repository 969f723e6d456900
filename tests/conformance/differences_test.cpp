// What differs between the engines. Each test is one line of the table in
// examples/reference/postgresql.md.

#include "support/manual_fixture.hpp"
#include "support/odd_names.hpp"
#include "support/recording_observer.hpp"
#include "support/refusal.hpp"
#include "support/temporary_directory.hpp"

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;

class Differences : public support::manual_fixture {
protected:
    /// Expects that the call works on SQLite, and that PostgreSQL refuses it.
    template <class Call>
    void expect_only_on_file(const Call& call) const
    {
        EXPECT_EQ(code_of(call), is_file_ ? std::error_code() : errc::invalid_argument);
    }

    const database& database_ = db_.database();
    const bool is_file_ = database_.engine() == engine_kind::sqlite;
    const queue queue_ = database_.queue("q");
};

TEST_F(Differences, OnlyAFileHasAConnectionForSQLiteCpp)
{
    const auto read = [](const SQLite::Database& file) { return file.tableExists("orders"); };
    const auto for_file = [](transaction& tx) { tx.sqlite().exec("SELECT 1"); };
    expect_only_on_file([&] { db_.run(database_.read(read)); });
    expect_only_on_file([&] { db_.run(database_.read_long(read)); });
    expect_only_on_file([&] { db_.run(database_.transaction(for_file)); });
}

TEST_F(Differences, OnlyAFileTakesTheTypeOfAPlaceholderFromItsValue)
{
    const auto look = [](read_transaction& tx) {
        return tx.execute("SELECT $1, CAST($2 AS BIGINT)", 7, 8);
    };
    const sql_row found = db_.run(database_.read(look)).one();
    expect_only_on_file([&] { return found.get<int>(0); });
    EXPECT_EQ(found.get<int>(1), 8);
}

TEST_F(Differences, OnlyAFileHasAPathAndABackup)
{
    const support::temporary_directory directory;
    EXPECT_EQ(database_.path().empty(), !is_file_);
    expect_only_on_file([&] { db_.run(database_.backup(directory / "copy.db")); });
}

TEST_F(Differences, OnlyAFileHasOneWriterAtATime)
{
    db_.run(queue_.enqueue("1"));
    database_options impatient = support::manual_database::quick();
    impatient.sqlite.busy_timeout = 0s;
    support::manual_database other(db_.storage(), impatient);
    const queue same = other.database().queue("q");
    const auto write_beside = [&] {
        EXPECT_EQ(other.run(same.counts()).pending, 1U);
        const auto writing = other.launch(same.enqueue("3"));
        other.advance(1s);
        EXPECT_EQ(writing.error(), is_file_ ? errc::busy : std::error_code());
    };
    const auto write = [&](transaction& tx) {
        queue_.enqueue(tx, "2");
        std::async(std::launch::async, write_beside).get();
    };
    db_.run(database_.transaction(write));
}

TEST_F(Differences, OnlyAFileLetsAClaimWaitForAnOpenTransaction)
{
    const std::int64_t id = db_.run(queue_.enqueue("1")).id;
    support::manual_database other(db_.storage());
    auto claim = other.start(other.database().queue("q").try_claim());
    const auto write = [&](transaction& tx) {
        EXPECT_TRUE(queue_.change(tx, id, {.priority = 1}));
        std::async(std::launch::async, [&] { other.settle(); }).get();
    };
    db_.run(database_.transaction(write));
    other.advance(1s);
    EXPECT_EQ(claim.result().has_value(), is_file_);
}

TEST_F(Differences, OnlyAFileOrdersTheEventsOfAllTopics)
{
    db_.run(database_.stream("a").publish("0"));
    support::manual_database other(db_.storage());
    auto later = other.start(other.database().stream("b").publish("2"));
    const auto write = [&](transaction& tx) {
        const std::int64_t offset = database_.stream("a").publish(tx, "1");
        std::async(std::launch::async, [&] { other.settle(); }).get();
        EXPECT_EQ(later.is_done(), !is_file_) << "the higher offset is committed first";
        return offset;
    };
    const std::int64_t earlier = db_.run(database_.transaction(write));
    other.advance(1s);
    EXPECT_GT(later.result(), earlier);
}

TEST_F(Differences, OnlyAFileUsesTheIdOfARolledBackJobAgain)
{
    db_.run(queue_.enqueue("1"));
    const auto write = [&](transaction& tx) {
        EXPECT_EQ(queue_.enqueue(tx, "2").id, 2);
        throw std::runtime_error("rolled back");
    };
    EXPECT_THROW(db_.run(database_.transaction(write)), std::runtime_error);
    EXPECT_EQ(db_.run(database_.results().wait(2)).outcome,
              is_file_ ? job_outcome::unknown : job_outcome::finished);
    EXPECT_EQ(db_.run(queue_.enqueue("3")).id, is_file_ ? 2 : 3);
}

TEST_F(Differences, OnlyAFileUsesTheOffsetOfARolledBackEventAgain)
{
    const stream orders = database_.stream("orders");
    EXPECT_EQ(db_.run(orders.publish("1")), 1);
    const auto undone = [&](transaction& tx) {
        orders.publish(tx, "2");
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(database_.transaction(undone)), std::runtime_error);
    EXPECT_EQ(db_.run(orders.publish("3")), is_file_ ? 2 : 3);
}

TEST_F(Differences, OnlyAFileDeadLettersAJobThatIsEnqueuedExpiredInTheNextClaim)
{
    const queue swept = database_.queue("swept");
    EXPECT_FALSE(db_.run(swept.try_claim()));
    db_.run(swept.enqueue("1", {.expires_in = -1h}));
    EXPECT_FALSE(db_.run(swept.try_claim()));
    EXPECT_EQ(db_.run(swept.counts()).dead, is_file_ ? 1U : 0U);
    db_.advance(10s);
    EXPECT_FALSE(db_.run(swept.try_claim()));
    EXPECT_EQ(db_.run(swept.counts()).dead, 1U);
}

TEST_F(Differences, OnlyAFileLetsAJobDieWhoseDependencyIsRedrivenBeforeTheNextClaim)
{
    const queue causes = database_.queue("causes");
    const std::vector<std::int64_t> cause{db_.run(causes.enqueue("1")).id};
    db_.run(queue_.enqueue("2", {.after = cause}));
    job failing = db_.run(causes.claim());
    EXPECT_TRUE(db_.run(failing.fail("broken")));
    EXPECT_TRUE(db_.run(causes.dead_letters().redrive(cause[0])));
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(db_.run(queue_.counts()).dead, is_file_ ? 1U : 0U);
}

TEST_F(Differences, OnlyAFileLetsItsContextRunOutOfWorkRightAfterAWait)
{
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_TRUE(db_.context().stopped());
    auto waiting = db_.launch(queue_.claim());
    waiting.cancel();
    db_.settle();
    EXPECT_EQ(db_.context().stopped(), is_file_);
    db_.run(database_.close());
    EXPECT_TRUE(db_.context().stopped());
}

TEST_F(Differences, OnlyAFileSortsEveryNameByItsBytes)
{
    const std::string start = support::incompressible_text(300);
    const std::vector<std::string> by_bytes{std::string(1, '\0'), "A", start + 'a', start + 'b',
                                            start + 'c'};
    for (const std::string& name : by_bytes) {
        db_.run(database_.transport().publish(name, "1"));
        db_.run(database_.scheduler().add(name, "q", "* * * * *", "1"));
    }
    const auto order_of = [&](const auto& entries) {
        std::string order;
        for (const auto& entry : entries) {
            order += std::to_string(std::ranges::find(by_bytes, entry.name) - by_bytes.begin());
        }
        return order;
    };
    const std::string expected = is_file_ ? "01234" : "12340";
    EXPECT_EQ(order_of(db_.run(database_.transport().groups())), expected);
    EXPECT_EQ(order_of(db_.run(database_.scheduler().list())), expected);
}

TEST_F(Differences, OnlyAServerCountsSomeBytesOfAPayloadFourTimes)
{
    const std::string payload(250'000'001, '\0');
    // `code_of` abandons an operation that is accepted, so nothing is written.
    EXPECT_EQ(code_of([&] { return database_.transport().publish("g", payload); }),
              is_file_ ? std::error_code() : errc::payload_too_large);
}

TEST_F(Differences, OnlyAFileTellsTheObserverOfAnExpiryFoundByAResultWait)
{
    const auto events = std::make_shared<support::recording_observer>();
    database_options options = support::manual_database::quick();
    options.observer = events;
    support::manual_database observed = db_.beside(options);
    db_.run(queue_.enqueue("1", {.expires_in = 10s}));
    db_.advance(11s);
    EXPECT_EQ(observed.run(observed.database().results().wait(1)).outcome, job_outcome::dead);
    EXPECT_EQ(events->take_deeds().size(), is_file_ ? 1U : 0U);
}

TEST_F(Differences, OnlyAFileHasALogSizeAndANewestTime)
{
    db_.run(queue_.enqueue("1"));
    const inventory found = db_.run(database_.inspect());
    EXPECT_EQ(found.log_size != 0, is_file_);
    EXPECT_EQ(found.newest, is_file_ ? std::optional(db_.now()) : std::nullopt);
}

TEST_F(Differences, OnlyAFileGivesThePlaceOfALapsedJobToAMoreUrgentOne)
{
    db_.run(queue_.replace_settings({.concurrency = 1}));
    db_.run(queue_.enqueue("0"));
    const job lapsing = db_.run(queue_.claim({.visibility = 1s}));
    db_.run(queue_.enqueue("9", {.priority = 9}));
    db_.advance(3s);
    const job next = db_.run(queue_.claim());
    EXPECT_EQ(next.payload(), is_file_ ? "9" : "0");
    EXPECT_FALSE(db_.run(queue_.try_claim()));
}

TEST_F(Differences, OnlyAFileTakesHoursAndDaysWithoutATimeZone)
{
    const scheduler schedules = database_.scheduler();
    for (const char* const local :
         {"0 3 * * *", "0 */2 * * *", "@weekly", "0 * 1 * *", "0 * * JAN *", "0 * * * MON-FRI"}) {
        expect_only_on_file([&] { db_.run(schedules.add("local", "q", local, "1")); });
        db_.run(schedules.add("s", "q", std::string("CRON_TZ=Europe/Berlin ") + local, "1"));
        expect_only_on_file([&] { db_.run(schedules.change("s", {.expression = local})); });
    }
    for (const char* const anywhere : {"@every 24h", "@hourly", "*/5 0-23 * * *"}) {
        db_.run(schedules.add("s", "q", anywhere, "1"));
    }
    db_.run(schedules.add("s", "q", "0 0 13 * 5", "1", {.match_both_days = true}));
}

} // namespace
