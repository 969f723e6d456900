#include "conformance/channel/listener_fixtures.hpp"
#include "support/platform/system.hpp"
#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"

#include <skein/json.hpp>

#include <stdexcept>
#include <string>

namespace mailing {

struct mail {
    std::string to;
    int tries = 0;

    friend bool operator==(const mail&, const mail&) = default;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(mail, to, tries)

} // namespace mailing

namespace {

using namespace skein;

using support::expect_refused;
using ::testing::IsEmpty;

class NotificationPayload : public support::channel_fixture {
protected:
    std::size_t count() { return db_.run(db_.database().inspect()).channels["orders"]; }
};

TEST_F(NotificationPayload, CarriesAUserDefinedType)
{
    listener inbox = listen();
    const mailing::mail sent{"ann", 7};
    db_.run(orders_.notify(sent));
    const notification note = db_.run(inbox.next());
    EXPECT_EQ(note.value<mailing::mail>(), sent);
    EXPECT_EQ(note.payload, R"({"to":"ann","tries":7})");
}

TEST_F(NotificationPayload, CarriesADocument)
{
    listener inbox = listen();
    const nlohmann::json document = {{"to", "ann"}, {"lines", {1, 2.5, nullptr, true}}};
    db_.run(orders_.notify(document));
    EXPECT_EQ(db_.run(inbox.next()).value<nlohmann::json>(), document);
}

TEST_F(NotificationPayload, CarriesATypeInATransaction)
{
    listener inbox = listen();
    const mailing::mail sent{"ben", 1};
    const auto work = [&](transaction& tx) { orders_.notify(tx, sent); };
    db_.run(db_.database().transaction(work));
    EXPECT_EQ(db_.run(inbox.next()).value<mailing::mail>(), sent);
}

TEST_F(NotificationPayload, WrongShapeFailsToDecode)
{
    listener inbox = listen();
    notify(R"({"to":1})");
    const notification note = db_.run(inbox.next());
    expect_refused(errc::invalid_payload, "", [&] { return note.value<mailing::mail>(); });
}

TEST_F(NotificationPayload, IsKeptByteForByte)
{
    listener inbox = listen();
    for (const std::string_view text :
         {std::string_view("  { \"a\" : 1.0 , \"a\" : 2 }\n"), std::string_view("\"\\u00e9\""),
          std::string_view("\"\xC3\xA9\""), std::string_view("-0.0"), std::string_view("null"),
          std::string_view("\"\\ud83d\\ude00\""), std::string_view("12345678901234567890123")}) {
        notify(text);
        EXPECT_EQ(db_.run(inbox.next()).payload, text);
    }
}

TEST_F(NotificationPayload, InvalidJsonIsRefused)
{
    notify("1");
    for (const std::string_view text :
         {std::string_view(""), std::string_view(" "), std::string_view("hello"),
          std::string_view("{"), std::string_view("{\"a\":}"), std::string_view("[1,]"),
          std::string_view("1 2"), std::string_view("'a'"), std::string_view("NaN"),
          std::string_view("\"\xC3\""), std::string_view("\"a\0b\"", 5),
          std::string_view("\"\\ud800\""), std::string_view("\"\\udc00\\ud800\""),
          std::string_view("{\"\\ud800\":1}"), std::string_view("\"\xED\xA0\x80\"")}) {
        expect_refused(errc::invalid_payload, "", [&] { return orders_.notify(text); });
    }
    EXPECT_EQ(count(), 1U) << "something was written";
}

TEST_F(NotificationPayload, InvalidJsonIsRefusedInATransaction)
{
    support::expect_refused_in(db_, "surrogate",
                               {
                                   [&](transaction& tx) {
                                       orders_.notify(tx, "1");
                                       orders_.notify(tx, "\"\\ud800\"");
                                   },
                               },
                               errc::invalid_payload);
    EXPECT_EQ(count(), 0U);
}

TEST_F(NotificationPayload, UnencodableValueIsRefused)
{
    notify("1");
    const mailing::mail sent{"\xC3", 1};
    expect_refused(errc::invalid_payload, "", [&] { return orders_.notify(sent); });
    EXPECT_EQ(count(), 1U);
}

TEST_F(NotificationPayload, OversizedPayloadIsRefused)
{
    notify("1");
    const support::unbacked_text large(1'000'000'001, support::unbacked_text::on_read::zeros);
    expect_refused(errc::payload_too_large, "", [&] { return orders_.notify(large.view()); });
    EXPECT_EQ(count(), 1U);
}

class NotificationHeaders : public conformance::notification_headers_fixture {};

TEST_F(NotificationHeaders, TravelWithTheNotificationAndWithNoOther)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    db_.run(orders_.notify("1", {.headers = about_}));
    EXPECT_EQ(wait.result().headers, about_);
    notify("2");
    EXPECT_THAT(db_.run(inbox.next()).headers, IsEmpty());
}

TEST_F(NotificationHeaders, ArePartOfATransaction)
{
    listener inbox = listen();
    const auto undone = [&](transaction& tx) {
        orders_.notify(tx, "1", {.headers = about_});
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    const auto done = [&](transaction& tx) {
        orders_.notify(tx, "2");
        orders_.notify(tx, "3", {.headers = about_});
    };
    db_.run(db_.database().transaction(done));
    EXPECT_THAT(next(inbox), IsEmpty());
    EXPECT_EQ(next(inbox), about_);
}

TEST_F(NotificationHeaders, InvalidHeadersAreRefused)
{
    const headers nameless{{"", "x"}};
    EXPECT_THROW(support::throw_if_refused(orders_.notify("1", {.headers = nameless})), error);
}

class NotificationInATransaction : public support::channel_fixture {
protected:
    void tell(transaction& tx, std::string_view payload)
    {
        numbers_.push_back(orders_.notify(tx, payload));
    }

    std::vector<std::int64_t> numbers_;
};

TEST_F(NotificationInATransaction, IsNotDeliveredAfterARollback)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    auto work = [&](transaction& tx) {
        tell(tx, "1");
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(work)), std::runtime_error);
    EXPECT_FALSE(wait.is_done());
    EXPECT_EQ(prune({.keep = 0}), 0U);
    notify("2");
    EXPECT_EQ(wait.result().payload, "2");
}

TEST_F(NotificationInATransaction, TransactionOfAnotherDatabaseIsRefused)
{
    support::manual_database second;
    auto work = [&](transaction& tx) { tell(tx, "1"); };
    expect_refused("", [&] { second.run(second.database().transaction(work)); });
}

} // namespace
