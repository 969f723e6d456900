#include "conformance/transport/message_fixtures.hpp"
#include "support/manual_database.hpp"
#include "support/refusal.hpp"

#include <skein/error.hpp>
#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace {

using namespace skein;
using support::expect_refused;
using support::manual_database;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class MessageHeaders : public conformance::message_headers_fixture {};

TEST_F(MessageHeaders, ComeWithTheMessage)
{
    db_.run(transport_.publish("g", "with", {.headers = about_}));
    db_.run(transport_.publish("g", "without"));
    EXPECT_EQ(claim_headers(transport_), about_);
    EXPECT_THAT(claim_headers(transport_), IsEmpty());
    EXPECT_THAT(watch_->seen, ElementsAre("7", "none", "7", "none"));
}

TEST_F(MessageHeaders, StayWithAMessageThatIsDeliveredAgain)
{
    db_.run(transport_.publish("g", "m", {.headers = about_}));
    {
        message claimed = db_.run(transport_.claim());
        EXPECT_TRUE(db_.run(claimed.nack()));
    }
    EXPECT_EQ(claim_headers(transport_), about_);
}

TEST_F(MessageHeaders, GoWithAMessageThatMoves)
{
    db_.run(transport_.publish("g", "m", {.headers = about_}));
    message failing = db_.run(transport_.claim());
    EXPECT_TRUE(db_.run(failing.fail("why", to_group{"failed"})));
    EXPECT_THAT(watch_->seen, ElementsAre("7", "7", "7", "failed: why"));
    const skein::headers found = claim_headers(transport_);
    EXPECT_EQ(found.at("trace"), about_.at("trace"));
    EXPECT_EQ(found.at("skein-group"), "g");
}

TEST_F(MessageHeaders, ArePublishedInBatchesAndTransactions)
{
    const skein::headers other{{"tenant", "8"}};
    const std::vector<new_message> both{{"a", "1", {.headers = about_}},
                                        {"b", "2", {.headers = other}}};
    auto publish_both = [&](transaction& tx) { transport_.publish_many(tx, both); };
    db_.run(db_.database().transaction(publish_both));
    db_.run(transport_.publish_many(both));
    EXPECT_EQ(claim_headers(transport_), about_);
    EXPECT_EQ(claim_headers(transport_), other);
    EXPECT_EQ(claim_headers(transport_), about_);
    EXPECT_EQ(claim_headers(transport_), other);
}

TEST_F(MessageHeaders, InvalidHeadersAreRefusedBeforeAnythingIsWritten)
{
    const skein::headers unnamed{{"", "x"}};
    const skein::headers endless{{"x", std::string(9000, 'x')}};
    for (const skein::headers* bad_headers : {&unnamed, &endless}) {
        const std::vector<new_message> all{{"a", "1"}, {"b", "2", {.headers = *bad_headers}}};
        expect_refused("headers", [&] { return transport_.publish_many(all); });
    }
    EXPECT_FALSE(db_.run(transport_.try_claim()));
}

} // namespace
