#include "support/asio.hpp"
#include "support/plain_connection.hpp"
#include "support/refusal.hpp"
#include "support/run_coroutine.hpp"
#include "support/statement_counter.hpp"
#include "support/tables.hpp"
#include "support/topic_fixture.hpp"

#include <skein/json.hpp>
#include <skein/outbox.hpp>
#include <skein/schema.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/SQLiteCpp.h>

#include <algorithm>
#include <variant>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using support::manual_database;
using support::offsets_of;
using support::operation;
using support::plain_connection;
using support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class StreamPublishing : public support::publishing_fixture {};

TEST_F(StreamPublishing, ConcurrentPublishersGetDistinctOffsets)
{
    publish();
    plain_connection other(db_.path());
    other.sql("CREATE TRIGGER refuse BEFORE INSERT ON _honker_stream WHEN new.payload = '7'"
              " BEGIN SELECT RAISE(ABORT, 'no'); END;"
              "CREATE TRIGGER more AFTER INSERT ON _honker_stream WHEN new.payload = '290'"
              " BEGIN INSERT INTO _honker_stream (topic, payload) VALUES ('more', '0'); END");
    const skein::stream second = db_.database().stream("second");
    std::vector<support::operation<std::int64_t>> started;
    for (int index = 0; index < 300; ++index) {
        const std::string text = std::to_string(index);
        const headers about{{"number", text}};
        started.push_back(
            db_.start((index % 2 == 0 ? stream_ : second)
                          .publish(text, {.headers = index == 9 ? about : headers()})));
    }
    db_.settle();
    EXPECT_EQ(started[7].error(), errc::storage_failure);
    for (std::size_t index = 0; index < started.size(); ++index) {
        if (index != 7) {
            EXPECT_EQ(other.value("SELECT topic || payload FROM _honker_stream WHERE offset = " +
                                  std::to_string(started[index].result())),
                      (index % 2 == 0 ? "orders" : "second") + std::to_string(index));
        }
    }
    EXPECT_EQ(db_.run(second.read_since(0, 1000)).at(3).headers, (headers{{"number", "9"}}));
}

TEST_F(StreamPublishing, BatchUsesOneCommit)
{
    const std::vector<new_event> events = {{"1", {.key = "a"}}, {"2"}, {"3", {.key = "c"}}};
    publish();
    const support::statement_counter statements(db_.handle());
    EXPECT_THAT(db_.run(stream_.publish_many(events)), ElementsAre(2, 3, 4));
    EXPECT_EQ(statements.count("COMMIT"), 1U);
    EXPECT_EQ(read(1)[2].key, "c");
    EXPECT_EQ(read(1)[1].key, std::nullopt);
    EXPECT_THAT(db_.run(stream_.publish_many({})), IsEmpty());
}

TEST_F(StreamPublishing, ReadsBeforeTheFirstPublishCreateNoTables)
{
    EXPECT_THAT(read(), IsEmpty());
    EXPECT_EQ(db_.run(stream_.first_offset()), 0);
    EXPECT_EQ(db_.run(stream_.last_offset()), 0);
    EXPECT_THAT(db_.run(stream_.consumers()), IsEmpty());
    EXPECT_EQ(db_.run(stream_.backlog("c")), stream_backlog());
    EXPECT_THAT(plain_connection(db_.path()).sql("SELECT name FROM sqlite_schema"), IsEmpty());
}

TEST_F(StreamPublishing, MissingTablesReadAsEmptyAndRefuseWritesWithoutCreateSchema)
{
    manual_database user_managed(db_.path(), manual_database::leaving_schema());
    const stream owned = user_managed.database().stream("orders");
    const auto expect_missing_table = [&](const auto& start) {
        expect_refused(errc::storage_failure, "no such table",
                       [&] { static_cast<void>(user_managed.run(start())); });
    };
    expect_missing_table([&] { return owned.publish("1"); });
    expect_missing_table([&] { return owned.consumer("c"); });
    expect_missing_table([&] { return owned.prune({.keep = 1}); });
    EXPECT_EQ(user_managed.run(owned.read_since(0)).size(), 0U);
    EXPECT_THAT(plain_connection(db_.path()).sql("SELECT name FROM sqlite_schema"), IsEmpty());
}

/// Creates the tables of streams as a program does that knows only the shared format.
void create_shared_stream_tables(const plain_connection& file)
{
    for (const std::string& statement_text : schema::create(schema::tables::main)) {
        if (statement_text.starts_with("CREATE") &&
            statement_text.find("_honker_stream") != std::string::npos &&
            statement_text.find("_skein_") == std::string::npos) {
            file.sql(statement_text);
        }
    }
}

TEST_F(StreamPublishing, SharedTablesAloneAreReadButNotWrittenWithoutCreateSchema)
{
    const plain_connection other(db_.path());
    create_shared_stream_tables(other);
    other.sql("INSERT INTO _honker_stream (topic, payload) VALUES ('orders', '1')");
    const auto before = other.sql("SELECT name FROM sqlite_schema");
    manual_database user_managed(db_.path(), manual_database::leaving_schema());
    const stream owned = user_managed.database().stream("orders");
    EXPECT_EQ(user_managed.run(owned.read_since(0)).size(), 1U);
    EXPECT_EQ(user_managed.run(owned.last_offset()), 1);
    expect_refused(errc::storage_failure, "upgrade",
                   [&] { static_cast<void>(user_managed.run(owned.publish("2"))); });
    EXPECT_EQ(other.sql("SELECT name FROM sqlite_schema"), before);
    consumer another = consume("another");
    EXPECT_GT(other.sql("SELECT name FROM sqlite_schema").size(), before.size());
    EXPECT_THAT(drain(another), ElementsAre(1));
}

class StreamHeaders : public support::topic_fixture {
protected:
    std::vector<stream_event> read() { return db_.run(stream_.read_since(0)); }

    [[nodiscard]] std::string value(const std::string& sql) const
    {
        return support::plain_connection(db_.path()).value(sql);
    }

    [[nodiscard]] std::string kept() const
    {
        return value("SELECT count(*) FROM _skein_entry_headers");
    }

    const headers about_{{"traceparent", "00-1"}, {"tenant", "7"}};
    const headers other_{{"tenant", "8"}};
};

TEST_F(StreamHeaders, AreRemovedWithTheEventWhoeverRemovesIt)
{
    db_.run(stream_.publish("1", {.headers = about_}));
    db_.run(stream_.publish("2", {.headers = about_}));
    db_.run(stream_.publish("3", {.headers = about_}));
    db_.run(stream_.prune({.keep = 2}));
    EXPECT_EQ(kept(), "2");
    support::plain_connection(db_.path()).sql("DELETE FROM _honker_stream WHERE offset = 2");
    EXPECT_EQ(kept(), "1");
    EXPECT_EQ(read().at(0).headers, about_);
}

TEST_F(StreamHeaders, AreAlsoWrittenByAnOutbox)
{
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    outbox box(own);
    own.exec("BEGIN IMMEDIATE");
    box.publish_event("orders", "1", {.headers = about_});
    own.exec("ROLLBACK");
    own.exec("BEGIN IMMEDIATE");
    box.publish_event("orders", "2", {.headers = other_, .key = "key"});
    own.exec("COMMIT");
    outbox(own).publish_event("orders", "3", {.headers = about_});
    const std::vector<stream_event> got = read();
    ASSERT_EQ(got.size(), 2U);
    EXPECT_EQ(got[0].headers, other_);
    EXPECT_EQ(got[1].headers, about_);
}

TEST_F(StreamHeaders, ForeignHeadersAreReadAsFarAsTheyAreValid)
{
    db_.run(stream_.publish("1", {.headers = about_}));
    const support::plain_connection other(db_.path());
    other.sql("UPDATE _skein_entry_headers SET headers = '{\"a\":\"b\",\"n\":1}'");
    EXPECT_EQ(read().at(0).headers, (headers{{"a", "b"}}));
    other.sql("UPDATE _skein_entry_headers SET headers = 'nonsense'");
    EXPECT_THAT(read().at(0).headers, IsEmpty());
}

TEST_F(StreamHeaders, AreRefusedUntilTheOwnerCreatesTheirTable)
{
    const support::plain_connection file(db_.path());
    support::create(file, {schema::tables::main});
    file.sql("DROP TABLE _skein_entry_headers");
    manual_database owned(db_.path(), manual_database::leaving_schema());
    const skein::stream other_stream = owned.database().stream("orders");
    auto refused = owned.start(other_stream.publish("1", {.headers = about_}));
    owned.settle();
    EXPECT_EQ(refused.error(), errc::storage_failure);
    EXPECT_THAT(left(), IsEmpty()) << "nothing is half done";
    support::create(file, {schema::tables::main});
    owned.run(other_stream.publish("1", {.headers = about_}));
    EXPECT_EQ(read().at(0).headers, about_);
}

TEST_F(StreamHeaders, CostNoRowAndNoStatementUntilTheyAreUsed)
{
    const headers none;
    db_.run(stream_.publish("1", {.headers = none}));
    EXPECT_EQ(value("SELECT count(*) FROM _skein_entry_headers"), "0");
    publish_many(3);
    consumer who = consume();
    const support::statement_counter statements(db_.handle());
    EXPECT_TRUE(db_.run(who.try_next()));
    publish();
    EXPECT_EQ(statements.count("headers"), statements.count("FROM _honker_stream entry"))
        << "only the query that reads the events looks for headers";
    const auto of_reads = statements.count("headers");
    db_.run(stream_.publish("1", {.headers = about_}));
    EXPECT_GT(statements.count("headers"), of_reads);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_entry_headers"), "1");
}

class StreamConsumer : public support::topic_fixture {};

TEST_F(StreamConsumer, NewConsumerMissesNothingAfterAForeignDeleteInTheMiddle)
{
    publish_many(3);
    support::plain_connection(db_.path()).sql("DELETE FROM _honker_stream WHERE offset = 2");
    consumer who = consume();
    EXPECT_THAT(drain(who), ElementsAre(1, 3));
}

TEST_F(StreamConsumer, StartAtEndKeepsTheSavedOffsetWhileUpgradingTheTables)
{
    const support::plain_connection other(db_.path());
    create_shared_stream_tables(other);
    other.sql("INSERT INTO _honker_stream (topic, payload) VALUES ('orders', '1'), ('orders', '2');"
              "INSERT INTO _honker_stream_consumers VALUES ('c', 'orders', 1)");
    consumer end = consume("c", {.start = consumer_start::end});
    EXPECT_EQ(saved(), 1);
    EXPECT_FALSE(db_.run(end.try_next()));
    consumer resumed = consume();
    EXPECT_THAT(drain(resumed), ElementsAre(2));
}

TEST_F(StreamConsumer, OnlyReadsWhenItResumes)
{
    consume();
    const support::statement_counter statements(db_.handle());
    consumer who = consume();
    EXPECT_EQ(statements.count("BEGIN IMMEDIATE"), 0U);
}

class StreamSaving : public support::topic_fixture {
protected:
    static constexpr consumer_options automatic{.auto_save = true};

    consumer consume_automatically() { return consume("c", automatic); }
};

TEST_F(StreamSaving, AutomaticSaveIsCommittedBeforeTheNextIsReadAndOnlyOnce)
{
    publish();
    consumer who = consume_automatically();
    db_.run(who.next());
    publish();
    const support::statement_counter statements(db_.handle());
    EXPECT_EQ(db_.run(who.next()).offset, 2);
    const std::vector<std::string> all = statements.statements();
    const auto place = [&](std::string_view part) {
        return std::ranges::find_if(
                   all,
                   [&](const std::string& warning) { return warning.find(part) != warning.npos; }) -
               all.begin();
    };
    EXPECT_LT(place("INSERT INTO _honker_stream_consumers"), place("COMMIT"));
    EXPECT_LT(place("COMMIT"), place("FROM _honker_stream "));
    EXPECT_FALSE(db_.run(who.try_next()));
    EXPECT_FALSE(db_.run(who.try_next()));
    EXPECT_EQ(statements.count("INSERT INTO _honker_stream_consumers"), 2U)
        << "what is saved is not saved again";
}

TEST_F(StreamSaving, FailedAutomaticSaveIsRetried)
{
    publish();
    consumer who = consume_automatically();
    db_.run(who.next());
    const support::plain_connection other(db_.path());
    other.sql("BEGIN IMMEDIATE");
    auto call = db_.start(who.try_next());
    for (int iteration = 0; iteration < 60 && !call.is_done(); ++iteration) {
        db_.advance(100ms);
    }
    other.sql("COMMIT");
    ASSERT_TRUE(call.is_done());
    EXPECT_EQ(call.error(), errc::busy);
    // After contention, a writer pauses to let others in.
    support::run_coroutine(db_.context(), db_.clock(), stream_.publish("1"));
    const auto next = support::run_coroutine(db_.context(), db_.clock(), who.next());
    EXPECT_EQ(next.offset, 2);
    EXPECT_EQ(saved(), 1);
}

TEST_F(StreamSaving, AutomaticSaveKeepsAHigherSavedOffset)
{
    publish_many(5);
    db_.run(consume().save(3));
    consumer who = consume("c", {.start = after_offset{0}, .auto_save = true});
    const support::statement_counter statements(db_.handle());
    EXPECT_THAT(offsets_of(db_.run(who.next_many(2))), ElementsAre(1, 2));
    drain(who);
    EXPECT_EQ(saved(), 5);
    EXPECT_EQ(statements.count("INSERT INTO _honker_stream_consumers"), 1U);
}

class StreamWaiting : public support::topic_fixture {};

TEST_F(StreamWaiting, CostsNoStatementHoweverManyWaitAndOneQueryWakesThem)
{
    publish();
    std::vector<consumer> all;
    std::vector<operation<stream_event>> waits;
    for (int index = 0; index < 1000; ++index) {
        all.push_back(consume("c" + std::to_string(index), {.start = consumer_start::end}));
        waits.push_back(db_.start(all.back().next()));
    }
    db_.settle();
    db_.advance(1ms);
    const statement_counter statements(db_.handle());
    for (int iteration = 0; iteration < 10; ++iteration) {
        db_.advance(6s);
    }
    EXPECT_EQ(statements.count("_honker_stream"), 0U);
    EXPECT_EQ(statements.count("BEGIN"), 0U);
    publish();
    for (auto& wait : waits) {
        ASSERT_TRUE(wait.is_done());
        EXPECT_EQ(wait.result().offset, 2);
    }
    EXPECT_EQ(statements.count("FROM _honker_stream "), 1U);
}

TEST_F(StreamWaiting, IsNotDisturbedByOtherTopics)
{
    consumer who = consume();
    auto wait = db_.launch(who.next());
    const stream other = db_.database().stream("payments");
    db_.run(other.publish("1"));
    const statement_counter statements(db_.handle());
    for (int iteration = 0; iteration < 10; ++iteration) {
        db_.run(other.publish("1"));
    }
    EXPECT_EQ(statements.count("FROM _honker_stream "), 0U);
    EXPECT_FALSE(wait.is_done());
}

class StreamPruning : public support::topic_fixture {
protected:
    void run_until_commits(const statement_counter& statements, std::size_t count)
    {
        support::run_until(db_.context(), [&] { return statements.count("COMMIT") == count; });
    }
};

TEST_F(StreamPruning, AgeLimitStopsAtTheFirstRecentEvent)
{
    publish_many(3);
    support::plain_connection(db_.path())
        .sql("UPDATE _honker_stream SET created_at = 50 WHERE offset IN (1, 3)");
    EXPECT_EQ(prune({.older_than = 10s}), 1U);
    EXPECT_THAT(left(), ElementsAre(2, 3));
}

TEST_F(StreamPruning, LetsOtherWritesRunBetweenSlices)
{
    publish_many(2300);
    const support::plain_connection between(db_.path());
    between.sql("PRAGMA busy_timeout = 0");
    statement_counter statements(db_.handle());
    int written = 0;
    statements.when_finished("COMMIT", [&] {
        between.sql("INSERT INTO _honker_stream (topic, payload) VALUES ('orders', '1')");
        ++written;
    });
    EXPECT_EQ(prune({.keep = 800}), 1500U);
    EXPECT_EQ(statements.count("COMMIT"), 5U)
        << "the bound, three slices, and one that finds nothing";
    EXPECT_EQ(statements.count("LIMIT 1 OFFSET"), 1U) << "it walks past those that stay once";
    EXPECT_EQ(written, 5);
    EXPECT_EQ(db_.run(stream_.first_offset()), 1501) << "what came meanwhile does not push";
}

TEST_F(StreamPruning, WorksInSlicesByEveryCriterion)
{
    publish_many(700);
    db_.advance(1min);
    const statement_counter statements(db_.handle());
    EXPECT_EQ(prune({.older_than = 30s}), 700U);
    EXPECT_EQ(statements.count("COMMIT"), 2U);
    publish_many(700);
    db_.run(consume().save(1300));
    const auto before = statements.count("COMMIT");
    EXPECT_EQ(prune({.passed_by_all = true}), 600U);
    EXPECT_EQ(statements.count("COMMIT"), before + 2);
}

TEST_F(StreamPruning, KeepsEventsForAConsumerThatAppearsBetweenSlices)
{
    publish_many(1200);
    db_.run(consume("fast").save(1200));
    const support::plain_connection between(db_.path());
    statement_counter statements(db_.handle());
    statements.when_finished("COMMIT", [&] {
        between.sql("INSERT OR IGNORE INTO _honker_stream_consumers VALUES"
                    " ('new', 'orders', 500)");
    });
    EXPECT_EQ(prune({.passed_by_all = true}), 500U);
    EXPECT_EQ(db_.run(stream_.first_offset()), 501);
}

TEST_F(StreamPruning, KeepsCommittedSlicesWhenCancelled)
{
    publish_many(1700);
    const statement_counter statements(db_.handle());
    auto pruning = db_.start(stream_.prune({.keep = 0}));
    run_until_commits(statements, 3); // the bound, and two slices
    pruning.cancel();
    db_.settle();
    EXPECT_EQ(pruning.error(), support::operation_aborted);
    EXPECT_EQ(db_.run(stream_.first_offset()), 1001);
    EXPECT_EQ(prune({.keep = 0}), 700U);
}

} // namespace
