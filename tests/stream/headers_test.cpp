#include "stream/stream_fixture.hpp"
#include "support/tables.hpp"

#include <skein/outbox.hpp>
#include <skein/schema.hpp>

#include <SQLiteCpp/SQLiteCpp.h>

#include <array>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::manual_database;
using ::testing::IsEmpty;

class StreamHeaders : public support::stream_fixture {
protected:
    std::vector<stream_event> read() { return db_.run(stream_.read_since(0)); }

    [[nodiscard]] std::string value(const std::string& sql) const
    {
        return support::plain_connection(db_.path()).value(sql);
    }

    [[nodiscard]] std::string kept() const
    {
        return value("SELECT count(*) FROM _skein_event_headers");
    }

    const headers about_{{"traceparent", "00-1"}, {"tenant", "7"}};
    const headers other_{{"tenant", "8"}};
};

TEST_F(StreamHeaders, ReachAnotherDatabaseThatHasSeenTheFileWithoutTheirTable)
{
    support::manual_database second(db_.path(), support::manual_database::quick(),
                                    db_.clock_to_share());
    publish();
    consumer who = second.run(second.database().stream("orders").consumer("c"));
    EXPECT_TRUE(second.run(who.try_next()));
    db_.run(stream_.publish("1", {.headers = &about_}));
    const std::optional<stream_event> event = second.run(who.try_next());
    ASSERT_TRUE(event);
    EXPECT_EQ(event->headers, about_);
}

TEST_F(StreamHeaders, ArePartOfATransaction)
{
    const auto undone = [&](transaction& tx) {
        stream_.publish(tx, "1", {.headers = &about_});
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    publish();
    EXPECT_THAT(read().at(0).headers, IsEmpty()) << "the offset is given again";
    const auto done = [&](transaction& tx) {
        stream_.publish(tx, "2", {.headers = &about_, .key = "key"});
        return stream_.read_since(tx, 1).at(0).headers;
    };
    EXPECT_EQ(db_.run(db_.database().transaction(done)), about_);
    EXPECT_EQ(read().at(1).headers, about_);
}

TEST_F(StreamHeaders, GoWithTheEventWhoeverRemovesIt)
{
    db_.run(stream_.publish("1", {.headers = &about_}));
    db_.run(stream_.publish("2", {.headers = &about_}));
    db_.run(stream_.publish("3", {.headers = &about_}));
    db_.run(stream_.prune({.keep = 2}));
    EXPECT_EQ(kept(), "2");
    support::plain_connection(db_.path()).sql("DELETE FROM _honker_stream WHERE offset = 2");
    EXPECT_EQ(kept(), "1");
    EXPECT_EQ(read().at(0).headers, about_);
}

TEST_F(StreamHeaders, OfAnOutboxAreTheSame)
{
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    outbox box(own);
    own.exec("BEGIN IMMEDIATE");
    box.publish_event("orders", "1", {.headers = &about_});
    own.exec("ROLLBACK");
    own.exec("BEGIN IMMEDIATE");
    box.publish_event("orders", "2", {.headers = &other_, .key = "key"});
    own.exec("COMMIT");
    outbox(own).publish_event("orders", "3", {.headers = &about_});
    const std::vector<stream_event> got = read();
    ASSERT_EQ(got.size(), 2U);
    EXPECT_EQ(got[0].headers, other_);
    EXPECT_EQ(got[1].headers, about_);
}

TEST_F(StreamHeaders, AreRefusedWhereTheyAreNotAccepted)
{
    const headers nameless{{"", "x"}};
    const headers endless{{"x", std::string(9000, 'x')}};
    const headers bytes{{"x", "\xff"}};
    for (const headers* each : {&nameless, &endless, &bytes}) {
        EXPECT_EQ(code_of([&] { static_cast<void>(stream_.publish("1", {.headers = each})); }),
                  errc::invalid_argument);
    }
    const headers none;
    db_.run(stream_.publish("1", {.headers = &none}));
    EXPECT_EQ(value("SELECT count(*) FROM sqlite_schema WHERE name LIKE '%headers%'"), "0");
}

TEST_F(StreamHeaders, OfAnyProgramAreReadAsWellAsTheyCanBe)
{
    db_.run(stream_.publish("1", {.headers = &about_}));
    const support::plain_connection other(db_.path());
    other.sql("UPDATE _skein_event_headers SET headers = '{\"a\":\"b\",\"n\":1}'");
    EXPECT_EQ(read().at(0).headers, (headers{{"a", "b"}}));
    other.sql("UPDATE _skein_event_headers SET headers = 'nonsense'");
    EXPECT_THAT(read().at(0).headers, IsEmpty());
}

TEST_F(StreamHeaders, NeedATableOfTheOwnerWhereHeMakesThem)
{
    const support::plain_connection file(db_.path());
    support::create(file, {schema::tables::streams});
    manual_database owned(db_.path(), manual_database::leaving_schema());
    const skein::stream theirs = owned.database().stream("orders");
    auto refused = owned.start(theirs.publish("1", {.headers = &about_}));
    owned.settle();
    EXPECT_EQ(refused.error(), errc::storage_failure);
    EXPECT_THAT(left(), IsEmpty()) << "nothing is half done";
    support::create(file, {schema::tables::event_headers});
    owned.run(theirs.publish("1", {.headers = &about_}));
    EXPECT_EQ(read().at(0).headers, about_);
}

TEST_F(StreamHeaders, CostNoStatementWithoutTheirTable)
{
    publish_many(3);
    consumer who = consume();
    const support::statement_counter statements(db_.handle());
    EXPECT_TRUE(db_.run(who.try_next()));
    publish();
    EXPECT_EQ(statements.count("headers"), 0U);
}

} // namespace
