// Many claims wait, each for a routing key of its own.

#include "support/manual_fixture.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

constexpr std::size_t device_count = 40;

class ManyKeys : public support::manual_fixture {
protected:
    ManyKeys()
    {
        for (std::size_t device = 0; device != device_count; ++device) {
            claims_.push_back(db_.start(groups_.claim(for_key(std::to_string(device)))));
        }
        db_.settle();
    }

    static message_claim_options for_key(const std::string& key)
    {
        return {.routing = {.keys = {key}}};
    }

    void publish(const std::string& key)
    {
        db_.run(groups_.publish("group " + key, "1", {.routing_key = key}));
    }

    const transport groups_ = db_.database().transport();
    std::vector<support::operation<message>> claims_;
};

TEST_F(ManyKeys, EachGetsTheMessageOfItsKey)
{
    for (std::size_t device = device_count; device-- != 0;) {
        EXPECT_FALSE(claims_[device].is_done());
        publish(std::to_string(device));
        message held = claims_[device].result();
        EXPECT_EQ(held.routing_key(), std::to_string(device));
        EXPECT_TRUE(db_.run(held.ack()));
    }
}

TEST_F(ManyKeys, FindWorkAmongMoreKeysThatNobodyWaitsFor)
{
    for (std::size_t offline = 0; offline != 2 * device_count; ++offline) {
        publish("!" + std::to_string(offline));
    }
    publish("39");
    EXPECT_EQ(claims_[39].result().group(), "group 39");
    EXPECT_FALSE(claims_[38].is_done());
}

TEST_F(ManyKeys, HearOfAnotherProcess)
{
    support::manual_database other = db_.beside();
    other.run(other.database().transport().publish("g", "1", {.routing_key = "39"}));
    db_.await_foreign_commit(claims_[39]);
    EXPECT_EQ(claims_[39].result().group(), "g");
}

TEST_F(ManyKeys, GetAMessageAfterItsDelayAndAfterALapse)
{
    publish("39");
    db_.run(claims_[39].result().nack(5s));
    auto delayed = db_.launch(groups_.claim({.routing = {.keys = {"39"}}, .visibility = 10s}));
    db_.advance(4s);
    EXPECT_FALSE(delayed.is_done());
    db_.advance(1100ms);
    ASSERT_TRUE(delayed.is_done());
    const message lapsing = delayed.result();

    auto next = db_.launch(groups_.claim_batch(5, {.routing = {.keys = {"other", "39"}}}));
    db_.advance(9s);
    EXPECT_FALSE(next.is_done());
    db_.advance(1100ms);
    ASSERT_TRUE(next.is_done());
    EXPECT_EQ(next.result().attempt(), 3);
}

TEST(TwoKeys, AClaimNoticesTheEndOfALeaseThatBeganBesideTheOther)
{
    support::manual_database db;
    const transport groups = db.database().transport();
    const auto other = db.launch(groups.claim({.routing = {.keys = {"other"}}}));
    db.run(groups.publish("g", "1", {.routing_key = "ours"}));
    const message_claim_options ours{.routing = {.keys = {"ours"}}, .visibility = 10s};
    const message lapsing = db.run(groups.claim(ours));
    const auto next = db.launch(groups.claim(ours));
    db.advance(10'100ms);
    EXPECT_TRUE(next.is_done());
}

TEST_F(ManyKeys, KeepWaitingIfAnotherClaimOfTheKeyWasFirst)
{
    auto second = db_.launch(groups_.claim(for_key("39")));
    publish("39");
    db_.run(claims_[39].result().ack());
    db_.advance(1s);
    EXPECT_FALSE(second.is_done());
    publish("39");
    EXPECT_TRUE(second.result());
}

TEST_F(ManyKeys, EndAtTheirLimitAtACancellationAndAtClosing)
{
    auto limited = db_.launch(groups_.claim_within(2s, for_key("limited")));
    db_.advance(1900ms);
    EXPECT_FALSE(limited.is_done());
    db_.advance(100ms);
    EXPECT_FALSE(limited.result().has_value());

    claims_[39].cancel();
    db_.settle();
    EXPECT_EQ(claims_[39].error(), support::operation_aborted);
    publish("39");
    EXPECT_EQ(db_.run(groups_.counts()).waiting, 1U);

    db_.run(db_.database().close());
    EXPECT_EQ(claims_[38].error(), errc::closed);
}

} // namespace
