#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/refusal.hpp"
#include "support/statement_counter.hpp"

#include <skein/error.hpp>
#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace skein;
using namespace std::chrono_literals;
using support::expect_refused;
using support::manual_database;
using support::plain_connection;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr const char* has_table =
    "SELECT count(*) FROM sqlite_schema WHERE name LIKE '%message_notes'";

/// The headers that an observer gets.
struct watching : observer {
    void on_message(const item_event& event) override
    {
        if (event.what == item_event::failed) {
            seen.push_back("failed: " + std::string(event.error));
        } else if (event.what == item_event::published || event.what == item_event::claimed) {
            seen.push_back(event.headers != nullptr ? event.headers->at("tenant") : "none");
        }
    }

    std::vector<std::string> seen;
};

class MessageHeaders : public ::testing::Test {
protected:
    static database_options observed(std::shared_ptr<watching> watch)
    {
        database_options options = manual_database::quick();
        options.observer = std::move(watch);
        return options;
    }

    skein::headers claim_headers(const skein::transport& from)
    {
        message claimed = db_.run(from.claim());
        skein::headers found = claimed.headers();
        EXPECT_TRUE(db_.run(claimed.ack()));
        return found;
    }

    std::string value(const std::string& query)
    {
        return plain_connection(db_.path()).value(query);
    }

    std::shared_ptr<watching> watch_ = std::make_shared<watching>();
    manual_database db_{observed(watch_)};
    skein::transport transport_ = db_.database().transport();
    const skein::headers about_{{"tenant", "7"}, {"trace", "\"quoted\" ü"}};
};

TEST_F(MessageHeaders, ComeWithTheMessage)
{
    db_.run(transport_.publish("g", "with", {.headers = &about_}));
    db_.run(transport_.publish("g", "without"));
    EXPECT_EQ(claim_headers(transport_), about_);
    EXPECT_THAT(claim_headers(transport_), IsEmpty());
    EXPECT_THAT(watch_->seen, ElementsAre("7", "none", "7", "none"));
}

TEST_F(MessageHeaders, StayWithAMessageThatIsDeliveredAgain)
{
    db_.run(transport_.publish("g", "m", {.headers = &about_}));
    {
        message claimed = db_.run(transport_.claim());
        EXPECT_TRUE(db_.run(claimed.nack()));
    }
    EXPECT_EQ(claim_headers(transport_), about_);
}

TEST_F(MessageHeaders, GoWithAMessageThatMoves)
{
    db_.run(transport_.publish("g", "m", {.headers = &about_}));
    message failing = db_.run(transport_.claim());
    EXPECT_TRUE(db_.run(failing.fail("why", {.group = "failed"})));
    EXPECT_THAT(watch_->seen, ElementsAre("7", "7", "7", "failed: why"));
    const skein::headers found = claim_headers(transport_);
    EXPECT_EQ(found.at("trace"), about_.at("trace"));
    EXPECT_EQ(found.at("skein-group"), "g");
}

TEST_F(MessageHeaders, ArePublishedInBatchesAndTransactions)
{
    const skein::headers other{{"tenant", "8"}};
    const std::vector<publication> both{{"a", "1", {.headers = &about_}},
                                        {"b", "2", {.headers = &other}}};
    auto publish_both = [&](transaction& tx) { transport_.publish_many(tx, both); };
    db_.run(db_.database().transaction(publish_both));
    db_.run(transport_.publish_many(both));
    EXPECT_EQ(claim_headers(transport_), about_);
    EXPECT_EQ(claim_headers(transport_), other);
    EXPECT_EQ(claim_headers(transport_), about_);
    EXPECT_EQ(claim_headers(transport_), other);
}

TEST_F(MessageHeaders, ArePublishedByAnOutbox)
{
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    outbox box(own);
    box.publish("g", "m", {.headers = &about_});
    EXPECT_EQ(claim_headers(transport_), about_);
}

TEST_F(MessageHeaders, OfATransactionThatIsUndoneLeaveNothing)
{
    auto undone = [&](transaction& tx) {
        transport_.publish(tx, "g", "m", {.headers = &about_});
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    db_.run(transport_.publish("g", "m", {.headers = &about_}));
    EXPECT_EQ(claim_headers(transport_), about_);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_harel_message_notes"), "0");
}

TEST_F(MessageHeaders, GoWithTheMessageWhoeverRemovesIt)
{
    db_.run(transport_.publish("g", "m", {.headers = &about_}));
    const plain_connection older(db_.path());
    EXPECT_EQ(older.value("SELECT count(*) FROM _skein_harel_message_notes"), "1");
    older.sql("DELETE FROM harel_transport_messages; DELETE FROM harel_transport_groups");
    EXPECT_EQ(older.value("SELECT count(*) FROM _skein_harel_message_notes"), "0");
}

TEST_F(MessageHeaders, CostNothingWhereNobodyHasAny)
{
    const skein::headers empty;
    db_.run(transport_.publish("g", "m", {.headers = &empty}));
    EXPECT_THAT(claim_headers(transport_), IsEmpty());
    EXPECT_EQ(value(has_table), "0");
    support::statement_counter counter(db_.handle());
    db_.run(transport_.publish("g", "m"));
    EXPECT_THAT(claim_headers(transport_), IsEmpty());
    EXPECT_THAT(counter.statements(), Each(Not(HasSubstr("notes"))));
}

TEST_F(MessageHeaders, ThatAreNotAcceptedAreRefusedBeforeAnythingIsWritten)
{
    const skein::headers unnamed{{"", "x"}};
    const skein::headers endless{{"x", std::string(9000, 'x')}};
    for (const skein::headers* each : {&unnamed, &endless}) {
        const std::vector<publication> all{{"a", "1"}, {"b", "2", {.headers = each}}};
        expect_refused("headers", [&] { return transport_.publish_many(all); });
    }
    EXPECT_FALSE(db_.run(transport_.try_claim()));
}

TEST_F(MessageHeaders, NeedTheirTableWhereSomebodyElseOwnsTheSchema)
{
    const plain_connection owner(db_.path());
    for (const std::string& each : schema::create(schema::tables::transport, "own")) {
        owner.sql(each);
    }
    manual_database theirs(db_.path(), manual_database::leaving_schema());
    const auto own = theirs.database().transport({.prefix = "own"});
    auto publish = theirs.start(own.publish("g", "m", {.headers = &about_}));
    theirs.settle();
    EXPECT_EQ(publish.error(), make_error_code(errc::storage_failure));
    for (const std::string& each : schema::create(schema::tables::message_notes, "own")) {
        owner.sql(each);
    }
    theirs.run(own.publish("g", "m", {.headers = &about_}));
    EXPECT_EQ(theirs.run(own.claim()).headers(), about_);
}

TEST_F(MessageHeaders, AreNotThoseOfAnEarlierMessageOfThatNumber)
{
    db_.run(transport_.publish("g", "m", {.headers = &about_}));
    const plain_connection other(db_.path());
    other.sql("DROP TABLE harel_transport_messages; DROP TABLE harel_transport_groups");
    db_.reopen();
    const auto anew = db_.database().transport();
    db_.run(anew.publish("g", "m"));
    EXPECT_THAT(claim_headers(anew), IsEmpty());
    db_.run(anew.publish("g", "m", {.headers = &about_}));
    EXPECT_EQ(claim_headers(anew), about_);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_harel_message_notes"), "0");
}

} // namespace
