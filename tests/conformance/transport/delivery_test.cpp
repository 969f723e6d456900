#include "conformance/transport_fixture.hpp"
#include "support/transport_harness.hpp"

#include <skein/error.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class TransportDelivery : public support::harness_fixture {};

TEST_P(TransportDelivery, EmptyTransportReturnsNothing)
{
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportDelivery, FifoWithinGroup)
{
    harness_.publish("g", "e1");
    harness_.publish("g", "e2");
    EXPECT_THAT(harness_.serve(3), ElementsAre("e1", "e2", "none"));
}

TEST_P(TransportDelivery, OneInFlightPerGroup)
{
    harness_.publish("g", "g1");
    harness_.publish("g", "g2");
    harness_.publish("h", "h1");
    const auto first = harness_.claim().value();
    EXPECT_EQ(first.payload, "g1");
    EXPECT_EQ(first.group, "g");
    EXPECT_EQ(harness_.claim_payload(), "h1");
    EXPECT_EQ(harness_.claim_payload(), "none");
    EXPECT_TRUE(harness_.ack(first));
    EXPECT_EQ(harness_.claim_payload(), "g2");
}

TEST_P(TransportDelivery, AckRemoves)
{
    harness_.publish("g", "m");
    EXPECT_THAT(harness_.serve(1), ElementsAre("m"));
    harness_.set_time(10'000);
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportDelivery, NackReturnsAtOnce)
{
    harness_.publish("g", "e1");
    harness_.publish("g", "e2");
    EXPECT_TRUE(harness_.nack(harness_.claim().value()));
    EXPECT_EQ(harness_.claim_payload(), "e1");
}

TEST_P(TransportDelivery, NackDelayParks)
{
    harness_.publish("g", "m");
    EXPECT_TRUE(harness_.nack(harness_.claim().value(), 5));
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(105);
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(106);
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportDelivery, ParkBlocksWholeGroup)
{
    harness_.publish("g", "e1");
    EXPECT_TRUE(harness_.nack(harness_.claim().value(), 50));
    harness_.publish("g", "e2");
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(151);
    EXPECT_THAT(harness_.serve(2), ElementsAre("e1", "e2"));
}

TEST_P(TransportDelivery, ParkDoesNotBlockOthers)
{
    harness_.publish("g", "g1");
    EXPECT_TRUE(harness_.nack(harness_.claim().value(), 50));
    harness_.publish("h", "h1");
    EXPECT_EQ(harness_.claim_payload(), "h1");
}

TEST_P(TransportDelivery, NegativeDelayIsZero)
{
    harness_.publish("g", "m");
    EXPECT_TRUE(harness_.nack(harness_.claim().value(), -3));
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportDelivery, GroupsAreServedRoundRobin)
{
    for (int iteration = 0; iteration < 5; ++iteration) {
        harness_.publish("a", "a");
    }
    harness_.publish("b", "b");
    harness_.set_time(101);
    const auto first = harness_.claim().value();
    EXPECT_EQ(first.group, "a");
    harness_.set_time(102);
    EXPECT_TRUE(harness_.ack(first));
    harness_.set_time(103);
    EXPECT_EQ(harness_.claim_payload(), "b");
}

TEST_P(TransportDelivery, NewGroupsPrecedeGroupsThatWereJustServed)
{
    for (int iteration = 0; iteration < 5; ++iteration) {
        harness_.publish("a", "a");
    }
    harness_.set_time(200);
    harness_.serve(1);
    harness_.set_time(200.5);
    harness_.publish("b", "b");
    EXPECT_EQ(harness_.claim_payload(), "b");
}

TEST_P(TransportDelivery, TiesAreBrokenByArrival)
{
    for (const char* character : {"c", "a", "b"}) {
        harness_.publish(character, character);
    }
    EXPECT_EQ(harness_.claim_payload(), "c");
    EXPECT_EQ(harness_.claim_payload(), "a");
    EXPECT_EQ(harness_.claim_payload(), "b");
}

TEST_P(TransportDelivery, ManyGroupsAllServed)
{
    std::vector<std::string> all;
    for (int index = 0; index < 13; ++index) {
        all.push_back("g" + std::to_string(index));
        harness_.publish(all.back(), all.back());
    }
    EXPECT_THAT(harness_.serve(13), ::testing::UnorderedElementsAreArray(all));
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportDelivery, NackKeepsTheGroupsPlaceInTheRotation)
{
    harness_.publish("g", "g1");
    const auto claimed = harness_.claim().value();
    harness_.publish("h", "h1");
    EXPECT_TRUE(harness_.nack(claimed));
    EXPECT_EQ(harness_.claim_payload(), "h1");
}

TEST_P(TransportDelivery, GroupsRotateWhileTheClockStandsStill)
{
    for (const char* character : {"0", "1", "2", "3"}) {
        harness_.publish("a", std::string("a") + character);
        harness_.publish("b", std::string("b") + character);
    }
    EXPECT_THAT(harness_.serve(8), ElementsAre("a0", "b0", "a1", "b1", "a2", "b2", "a3", "b3"));
}

TEST_P(TransportDelivery, GroupsRotateAfterTheClockIsSetBack)
{
    for (const char* character : {"0", "1", "2"}) {
        harness_.publish("a", std::string("a") + character);
        harness_.publish("b", std::string("b") + character);
    }
    harness_.set_time(10'000);
    EXPECT_THAT(harness_.serve(1), ElementsAre("a0"));
    harness_.set_wall(6'400);
    EXPECT_THAT(harness_.serve(5), ElementsAre("b0", "a1", "b1", "a2", "b2"));
}

TEST_P(TransportDelivery, EqualPayloadsAreTwoMessages)
{
    harness_.publish("g", "same");
    harness_.publish("g", "same");
    EXPECT_THAT(harness_.serve(3), ElementsAre("same", "same", "none"));
}

TEST_P(TransportDelivery, CommittedMessageIsVisibleToOtherConnections)
{
    harness_.publish("g", "e1");
    other().publish("g", "e2");
    EXPECT_THAT(other().serve(1), ElementsAre("e1"));
    EXPECT_THAT(harness_.serve(2), ElementsAre("e2", "none"));
}

TEST_P(TransportDelivery, ClaimsAndAcksMayInterleaveOnOneConnection)
{
    for (const char* character : {"a", "b", "c"}) {
        harness_.publish(character, character);
    }
    const auto first = harness_.claim().value();
    const auto& transport = harness_.transport();
    auto one = db_.start(transport.try_claim());
    auto ack = db_.start(first.message->ack());
    auto two = db_.launch(transport.try_claim());
    EXPECT_TRUE(ack.result());
    const auto second = one.result();
    const auto third = two.result();
    EXPECT_EQ(second->payload(), "b");
    EXPECT_EQ(third->payload(), "c");
    EXPECT_THAT(other().serve(1), ElementsAre("none"));
    other().publish("d", "d");
}

TEST_P(TransportDelivery, PublishThatRacesWithTheLastAckIsNotLost)
{
    // Every interleaving that one batch, or two connections, can produce.
    for (int round = 0; round < 4; ++round) {
        const std::string group = "g" + std::to_string(round);
        harness_.publish(group, "first");
        const auto first = harness_.claim().value();
        auto& publisher = round % 2 == 0 ? harness_ : other();
        const auto acked = [&] { return db_.start(first.message->ack()); };
        auto publish = [&] {
            return publisher.database().start(publisher.transport().publish(group, "second"));
        };
        if (round < 2) {
            auto published = publish();
            auto ack = acked();
            publisher.database().settle();
            db_.settle();
            EXPECT_TRUE(ack.result());
            published.result();
        } else {
            auto ack = acked();
            auto published = publish();
            db_.settle();
            publisher.database().settle();
            EXPECT_TRUE(ack.result());
            published.result();
        }
        EXPECT_THAT(harness_.serve(2), ElementsAre("second", "none"));
    }
}

TEST_P(TransportDelivery, DeliversBytesAsTheyWerePublished)
{
    const std::vector<std::string> payloads{
        "",
        std::string("a\0b\0", 4),
        "gr\xc3\xbc\xc3\x9f \xf0\x9f\xaa\xbf",
        "not UTF-8: \xff\xfe\xc3",
        std::string(1'000'000, 'x'),
    };
    const auto group_of = [](const std::string& payload) {
        constexpr std::size_t max_group_bytes = 2684;
        return payload.substr(0, max_group_bytes);
    };
    for (const std::string& payload : payloads) {
        harness_.publish(group_of(payload), payload);
    }
    for (const std::string& payload : payloads) {
        const auto claimed = harness_.claim();
        ASSERT_TRUE(claimed);
        EXPECT_EQ(claimed->payload, payload);
        EXPECT_EQ(claimed->group, group_of(payload));
    }
}

INSTANTIATE_TEST_SUITE_P(Used, TransportDelivery, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

class Delivery : public conformance::transport_fixture {};

TEST_F(Delivery, ReturnsTheFieldsOfTheMessage)
{
    const headers about{{"tenant", "7"}};
    publish("a", "some text", {.headers = about});
    const message claimed = claim({.visibility = 7s});
    EXPECT_EQ(claimed.payload(), "some text");
    EXPECT_EQ(claimed.group(), "a");
    EXPECT_EQ(claimed.seq(), 1);
    EXPECT_EQ(claimed.headers(), about);
    EXPECT_EQ(claimed.attempt(), 1);
    EXPECT_EQ(claimed.leased_until(), db_.now() + 7s);
}

TEST_F(Delivery, BeginsWithNewGroupsUnlessTurnsAreFair)
{
    publish("a", "a1");
    publish("a", "a2");
    publish("a", "a3");
    EXPECT_TRUE(ack(claim()));
    publish("b", "b1");
    EXPECT_EQ(claim().payload(), "b1");
    const transport fair = db_.database().transport({.fair_turns = true});
    db_.run(fair.publish("c", "c1"));
    EXPECT_EQ(claim().payload(), "a2");
}

TEST_F(Delivery, TransportsAreIndependent)
{
    publish("a", "1");
    const transport other = db_.database().transport({.prefix = "other"});
    EXPECT_FALSE(db_.run(other.try_claim()));
    EXPECT_FALSE(other == transport_);
    EXPECT_TRUE(db_.database().transport({.prefix = "HAREL"}) == transport_);
    EXPECT_THROW(static_cast<void>(db_.database().transport({.prefix = "7"})), error);
}

TEST_F(Delivery, LeavesNothingToRepair)
{
    publish("a", "1");
    EXPECT_EQ(db_.run(transport_.repair()), 0U);
    EXPECT_THAT(serve(), ElementsAre("1"));
}

} // namespace
