#include "conformance/transport/message_fixtures.hpp"
#include "support/plain_connection.hpp"
#include "support/running_queue.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"

#include <skein/error.hpp>
#include <skein/skein.hpp>
#include <skein/transaction.hpp>

#include <SQLiteCpp/Database.h>
#include <sqlite3.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::errc;
using skein::message;
using support::manual_database;
using support::operation;
using support::plain_connection;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

class MessageHeaders : public conformance::message_headers_fixture {
protected:
    std::string value(const std::string& query)
    {
        return plain_connection(db_.path()).value(query);
    }
};

TEST_F(MessageHeaders, ArePublishedByAnOutbox)
{
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    outbox box(own);
    box.publish("g", "m", {.headers = about_});
    EXPECT_EQ(claim_headers(transport_), about_);
}

TEST_F(MessageHeaders, AreRolledBackWithTheirTransaction)
{
    auto undone = [&](transaction& tx) {
        transport_.publish(tx, "g", "m", {.headers = about_});
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    db_.run(transport_.publish("g", "m", {.headers = about_}));
    EXPECT_EQ(claim_headers(transport_), about_);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_harel_message_notes"), "0");
}

TEST_F(MessageHeaders, AreRemovedWithTheMessageWhoeverRemovesIt)
{
    db_.run(transport_.publish("g", "m", {.headers = about_}));
    const plain_connection older(db_.path());
    EXPECT_EQ(older.value("SELECT count(*) FROM _skein_harel_message_notes"), "1");
    older.sql("DELETE FROM harel_transport_messages; DELETE FROM harel_transport_groups");
    EXPECT_EQ(older.value("SELECT count(*) FROM _skein_harel_message_notes"), "0");
}

constexpr const char* count_triggers =
    "SELECT count(*) FROM sqlite_schema WHERE name LIKE '%forget_message_notes'";

TEST_F(MessageHeaders, NeedNoTriggerAndNoWriteUntilTheyAreUsed)
{
    const skein::headers empty;
    db_.run(transport_.publish("g", "m", {.headers = empty}));
    EXPECT_THAT(claim_headers(transport_), IsEmpty());
    EXPECT_EQ(value(count_triggers), "0");
    support::statement_counter counter(db_.handle());
    db_.run(transport_.publish("g", "m"));
    EXPECT_THAT(claim_headers(transport_), IsEmpty());
    EXPECT_THAT(counter.statements(), Each(Not(HasSubstr("INTO _skein_harel_message_notes"))));
}

TEST_F(MessageHeaders, WorkWhereTheUserHasCreatedTheSchema)
{
    const plain_connection owner(db_.path());
    for (const std::string& statement_text : schema::create(schema::tables::transport, "own")) {
        owner.sql(statement_text);
    }
    manual_database user_managed(db_.path(), manual_database::leaving_schema());
    const auto own = user_managed.database().transport({.prefix = "own"});
    user_managed.run(own.publish("g", "m", {.headers = about_}));
    EXPECT_EQ(user_managed.run(own.claim()).headers(), about_);
}

TEST_F(MessageHeaders, AreNotInheritedFromAnEarlierMessageWithTheSameId)
{
    db_.run(transport_.publish("g", "m", {.headers = about_}));
    const plain_connection other(db_.path());
    other.sql("DROP TABLE harel_transport_messages; DROP TABLE harel_transport_groups");
    db_.reopen();
    const auto anew = db_.database().transport();
    db_.run(anew.publish("g", "m"));
    EXPECT_THAT(claim_headers(anew), IsEmpty());
    db_.run(anew.publish("g", "m", {.headers = about_}));
    EXPECT_EQ(claim_headers(anew), about_);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_harel_message_notes"), "0");
}

class MessageAttempts : public conformance::message_attempts_fixture {
protected:
    std::string value(const std::string& query)
    {
        return plain_connection(db_.path()).value(query);
    }
};

TEST_F(MessageAttempts, AreForgottenWithTheMessage)
{
    publish("g", "m");
    EXPECT_EQ(next_attempt(), 1);
    plain_connection(db_.path()).sql("DELETE FROM harel_transport_messages");
    EXPECT_EQ(value("SELECT count(*) FROM _skein_harel_message_notes"), "0");
}

constexpr int group_count_at_once = 300;

/// Operations of one kind that are under way together run by few statements.
class TransportOperationsTogether : public ::testing::Test {
protected:
    TransportOperationsTogether() { EXPECT_FALSE(database_.run(transport_.try_claim())); }

    /// Publishes "0", "1", …, each by a call and to a group of its own.
    std::vector<operation<skein::published_message>> publish()
    {
        std::vector<operation<skein::published_message>> all;
        for (int index = 0; index < group_count_at_once; ++index) {
            const std::string name = std::to_string(index);
            all.push_back(database_.start(transport_.publish(name, name)));
        }
        database_.settle();
        return all;
    }

    std::vector<std::string> stored() const
    {
        return file_.sql("SELECT event FROM harel_transport_messages m WHERE EXISTS (SELECT 1"
                         " FROM harel_transport_groups g WHERE g.group_id = m.group_id)"
                         " ORDER BY seq");
    }

    manual_database database_;
    skein::transport transport_ = database_.database().transport();
    plain_connection file_{database_.path()};
};

TEST(MessageKeys, AreSharedWithAnOutbox)
{
    const skein::support::temporary_directory directory;
    const skein::database db(directory / "app.db");
    const skein::publish_options first{.unique = {.key = "first"}};
    const skein::publish_options second{.unique = {.key = "second"}};
    EXPECT_TRUE(skein::sync_wait(db.transport().publish("g", "1", first)).is_new);
    SQLite::Database own((directory / "app.db").string(), SQLite::OPEN_READWRITE, 5000);
    const auto sent = skein::outbox(own).publish_many({{"g", "2", first}, {"g", "3", second}});
    EXPECT_FALSE(sent.at(0).is_new);
    EXPECT_EQ(sent.at(0).seq, 1);
    EXPECT_TRUE(sent.at(1).is_new);
    EXPECT_FALSE(skein::sync_wait(db.transport().publish("g", "4", second)).is_new);
    EXPECT_EQ(skein::sync_wait(db.transport().counts()).messages, 2U);
}

TEST_F(TransportOperationsTogether, FailedPublishDoesNotFailTheRestOfTheBatch)
{
    file_.sql("CREATE TRIGGER fault BEFORE INSERT ON harel_transport_messages"
              " WHEN NEW.event = '77' BEGIN SELECT RAISE(FAIL, 'injected'); END");
    std::vector<operation<skein::published_message>> all = publish();
    for (int index = 0; index < group_count_at_once; ++index) {
        EXPECT_EQ(all[static_cast<std::size_t>(index)].has_failed(), index == 77) << index;
    }
    EXPECT_THAT(stored(), SizeIs(group_count_at_once - 1));
    EXPECT_EQ(file_.value("SELECT count(*) FROM harel_transport_groups"),
              std::to_string(group_count_at_once - 1));
}

TEST_F(TransportOperationsTogether, FailedAckDoesNotFailTheRestOfTheBatch)
{
    publish();
    std::vector<message> claimed = database_.run(transport_.claim_many(group_count_at_once));
    ASSERT_THAT(claimed, SizeIs(group_count_at_once));
    file_.sql("CREATE TRIGGER fault AFTER DELETE ON harel_transport_messages"
              " WHEN OLD.event = '77' BEGIN SELECT RAISE(FAIL, 'injected'); END");
    std::vector<operation<bool>> acks;
    for (message& claimed_message : claimed) {
        acks.push_back(database_.start(claimed_message.ack()));
    }
    database_.settle();
    for (int index = 0; index < group_count_at_once; ++index) {
        operation<bool>& ack = acks[static_cast<std::size_t>(index)];
        EXPECT_EQ(ack.has_failed(), index == 77) << index;
        EXPECT_TRUE(index == 77 || ack.result()) << index;
    }
    EXPECT_THAT(stored(), ElementsAre("77"));
}

TEST_F(TransportOperationsTogether, LetAUsersTriggerWriteElsewhere)
{
    file_.sql("CREATE TABLE copies (seq, event);"
              "CREATE TRIGGER copier AFTER INSERT ON harel_transport_messages"
              " BEGIN INSERT INTO copies VALUES (NEW.seq, NEW.event); END");
    publish();
    EXPECT_THAT(file_.sql("SELECT * FROM copies c JOIN harel_transport_messages m"
                          " ON m.seq = c.seq WHERE m.event <> c.event"),
                IsEmpty());
    EXPECT_EQ(file_.value("SELECT count(*) FROM copies"), std::to_string(group_count_at_once));
}

class TransportBadInput : public ::testing::Test {
protected:
    message claim(const message_claim_options& options = {})
    {
        database_.run(transport_.publish("g", "m"));
        return database_.run(transport_.claim(options));
    }

    support::manual_database database_;
    skein::transport transport_ = database_.database().transport();
    support::plain_connection file_{database_.path()};
};

TEST_F(TransportBadInput, APayloadLongerThanSqliteTakesIsRefused)
{
    sqlite3_limit(database_.handle(), SQLITE_LIMIT_LENGTH, 10'000);
    database_.run(transport_.publish("small", "m"));
    const std::string large(20'000, 'x');
    try {
        database_.run(transport_.publish("g", large));
        ADD_FAILURE() << "published";
    } catch (const error& refused) {
        EXPECT_TRUE(refused.code() == make_error_code(errc::payload_too_large) ||
                    refused.sqlite_code() == SQLITE_TOOBIG)
            << refused.what();
    }
    EXPECT_EQ(file_.value("SELECT count(*) FROM harel_transport_messages"), "1");
    EXPECT_EQ(file_.value("SELECT count(*) FROM harel_transport_groups"), "1");
}

class Lease : public skein::support::running_queue {
protected:
    Lease()
    {
        publish("m");
        message_ = finish(queue_.claim());
    }

    message message_;
};

TEST_F(Lease, IsKeptAfterAFailedAck)
{
    other_.sql("CREATE TRIGGER refuse BEFORE DELETE ON harel_transport_messages"
               " BEGIN SELECT RAISE(ABORT, 'no'); END");
    EXPECT_THROW(db_.run(message_.ack()), skein::error);
    message_ = message();
    db_.settle();
    EXPECT_EQ(leased(), "1");
    db_.advance(31s);
    EXPECT_EQ(peek(), "m");
}

TEST_F(Lease, IsReleasedWhenDroppedAfterAFailedNack)
{
    other_.sql("CREATE TRIGGER refuse BEFORE UPDATE ON harel_transport_messages"
               " BEGIN SELECT RAISE(ABORT, 'no'); END");
    EXPECT_THROW(db_.run(message_.nack()), skein::error);
    other_.sql("DROP TRIGGER refuse");
    message_ = message();
    db_.settle();
    EXPECT_EQ(leased(), "0");
}

TEST_F(Lease, IsUnchangedWhenASavepointRollsBackExtendAndAck)
{
    const skein::clock::wall_time end = message_.leased_until();
    db_.run(db_.database().transaction([&](skein::transaction& tx) {
        tx.sqlite().exec("SAVEPOINT mine");
        message_.extend(tx, 1h);
        message_.ack(tx);
        tx.sqlite().exec("ROLLBACK TO mine; RELEASE mine");
    }));
    EXPECT_EQ(message_.leased_until(), end);
    EXPECT_EQ(leased(), "1");
    message_ = message();
    db_.settle();
    EXPECT_EQ(db_.run(db_.database().transport().counts()).parked, 1U);
}

} // namespace
