#include "support/manual_database.hpp"
#include "support/operation.hpp"
#include "support/refusal.hpp"
#include "support/transport_harness.hpp"

#include <skein/error.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace {

using namespace skein;
using support::at_least;
using support::expect_refused;
using support::for_seconds;
using support::manual_database;
using support::of_keys;
using support::operation;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class TransportBatches : public support::harness_fixture {
protected:
    void publish_three_groups()
    {
        const std::vector<new_message> all{
            {"a", "a1"}, {"b", "b1"}, {"a", "a2"}, {"c", "c1"}, {"b", "b2"}};
        db_.run(harness_.transport().publish_many(all));
    }

    std::vector<message> claim_many(std::size_t max_count)
    {
        return db_.run(harness_.transport().claim_many_within(duration::zero(), max_count));
    }
};

TEST_P(TransportBatches, ArePublishedInTheirOrder)
{
    publish_three_groups();
    EXPECT_THAT(harness_.serve(6), ElementsAre("a1", "b1", "c1", "a2", "b2", "none"));
}

TEST_P(TransportBatches, CarryPrioritiesAndKeys)
{
    const std::vector<new_message> all{{"low", "low", {.priority = 1}},
                                       {"high", "high", {.priority = 3, .routing_key = "x"}}};
    db_.run(harness_.transport().publish_many(all));
    EXPECT_EQ(harness_.claim_payload(at_least(2)), "high");
    EXPECT_EQ(harness_.claim_payload(of_keys({"x"})), "none");
    EXPECT_EQ(harness_.claim_payload(), "low");
}

TEST_P(TransportBatches, AreOwnedFromTheCallOn)
{
    asio::awaitable<std::vector<skein::published_message>> publishing;
    {
        const std::string group(100, 'g');
        const std::string payload(100, 'p');
        const new_message one{group, payload};
        publishing = harness_.transport().publish_many(std::span(&one, 1));
    }
    db_.run(std::move(publishing));
    EXPECT_EQ(harness_.claim_payload(), std::string(100, 'p'));
}

TEST_P(TransportBatches, MayBeEmpty)
{
    db_.run(harness_.transport().publish_many({}));
    EXPECT_THAT(db_.run(harness_.transport().ack_many({})), IsEmpty());
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportBatches, AreRefusedWhole)
{
    const std::vector<new_message> all{{"a", "a"}, {"b", "b", {.priority = 5}}};
    expect_refused("priority: 5", [&] { return harness_.transport().publish_many(all); });
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportBatches, ClaimTakesTheFirstMessageOfEachGroup)
{
    publish_three_groups();
    EXPECT_THAT(harness_.claim_payloads(2), ElementsAre("a1", "b1"));
    EXPECT_THAT(harness_.claim_payloads(1000), ElementsAre("c1"));
    EXPECT_THAT(harness_.claim_payloads(1000), IsEmpty());
}

TEST_P(TransportBatches, ClaimObeysFiltersAndRotation)
{
    harness_.publish("a", "a", 0, "x");
    harness_.publish("b", "b", 2, "x");
    harness_.publish("c", "c", 3, "y");
    harness_.publish("d", "d", 4, "x");
    EXPECT_THAT(harness_.claim_payloads(9, of_keys({"x"}, 1)), ElementsAre("b", "d"));
    EXPECT_THAT(harness_.claim_payloads(9), ElementsAre("a", "c"));
}

TEST_P(TransportBatches, AreRedeliveredAfterTheirLeasesLapse)
{
    publish_three_groups();
    harness_.claim_payloads(3, for_seconds(10));
    harness_.set_time(110.5);
    EXPECT_THAT(harness_.claim_payloads(9), ElementsAre("a1", "b1", "c1"));
}

TEST_P(TransportBatches, WaitingClaimReturnsTheFirstAvailableMessages)
{
    auto waiting = db_.launch(harness_.transport().claim_many(10));
    EXPECT_FALSE(waiting.is_done());
    publish_three_groups();
    EXPECT_THAT(waiting.result(), SizeIs(3));
}

TEST_P(TransportBatches, ClaimReturnsNothingAfterItsTimeout)
{
    auto waiting = db_.launch(harness_.transport().claim_many_within(std::chrono::seconds{5}, 10));
    harness_.set_time(105);
    EXPECT_THAT(waiting.result(), IsEmpty());
}

TEST_P(TransportBatches, AreSharedByTheClaimsThatWaitTogether)
{
    auto first = db_.start(harness_.transport().claim_many(2));
    auto second = harness_.start_claim();
    auto third = db_.start(harness_.transport().claim_many(2));
    publish_three_groups();
    const std::vector<message> of_first = first.result();
    EXPECT_THAT(of_first, SizeIs(2));
    EXPECT_TRUE(second.is_done());
    EXPECT_FALSE(third.is_done());
    harness_.publish("d", "d1");
    EXPECT_THAT(third.result(), SizeIs(1));
}

TEST_P(TransportBatches, ClaimCountMustBeOneToAThousand)
{
    for (const std::size_t max_count : {std::size_t{0}, std::size_t{1001}}) {
        expect_refused("max_count: ", [&] {
            return harness_.transport().claim_many_within(duration::zero(), max_count);
        });
    }
}

TEST_P(TransportBatches, AreAcknowledgedTogether)
{
    publish_three_groups();
    const std::vector<message> claimed = claim_many(3);
    EXPECT_THAT(db_.run(harness_.transport().ack_many(claimed)), ElementsAre(true, true, true));
    EXPECT_THAT(db_.run(harness_.transport().ack_many(claimed)), ElementsAre(false, false, false));
    EXPECT_THAT(harness_.serve(3), ElementsAre("a2", "b2", "none"));
}

TEST_P(TransportBatches, ReportWhichLeasesWereStale)
{
    publish_three_groups();
    std::vector<message> claimed = claim_many(3);
    EXPECT_TRUE(db_.run(claimed[1].nack(std::chrono::seconds{50})));
    EXPECT_THAT(db_.run(harness_.transport().ack_many(claimed)), ElementsAre(true, false, true));
}

TEST_P(TransportBatches, AcknowledgedMessagesAreNotReleased)
{
    publish_three_groups();
    {
        const std::vector<message> claimed = claim_many(3);
        db_.run(harness_.transport().ack_many(claimed));
    }
    db_.settle();
    EXPECT_THAT(harness_.claim_payloads(9), ElementsAre("a2", "b2"));
}

TEST_P(TransportBatches, DroppedMessagesAreReleased)
{
    publish_three_groups();
    claim_many(3);
    db_.settle();
    EXPECT_THAT(harness_.claim_payloads(9), ElementsAre("a1", "b1", "c1"));
}

TEST_P(TransportBatches, AckRequiresMessagesOfOneDatabase)
{
    publish_three_groups();
    std::vector<message> claimed = claim_many(2);
    expect_refused("element 0 belongs to another database",
                   [&] { return other().transport().ack_many(claimed); });
    const message taken = std::move(claimed[1]);
    expect_refused("element 1 is empty", [&] { return harness_.transport().ack_many(claimed); });
}

TEST_P(TransportBatches, TakePartInATransaction)
{
    publish_three_groups();
    const std::vector<message> claimed = claim_many(2);
    const std::vector<new_message> more{{"d", "d1"}, {"e", "e1"}};
    auto work = [&](transaction& tx) {
        harness_.transport().publish_many(tx, more);
        harness_.transport().ack_many(tx, claimed);
    };
    db_.run(db_.database().transaction(work));
    EXPECT_THAT(harness_.serve(6), ElementsAre("c1", "d1", "e1", "a2", "b2", "none"));
}

TEST_P(TransportBatches, AreUndoneWithTheirTransaction)
{
    publish_three_groups();
    {
        const std::vector<message> claimed = claim_many(2);
        auto work = [&](transaction& tx) {
            harness_.transport().ack_many(tx, claimed);
            throw std::runtime_error("undo");
        };
        EXPECT_THROW(db_.run(db_.database().transaction(work)), std::runtime_error);
    }
    db_.settle();
    EXPECT_THAT(harness_.claim_payloads(9), ElementsAre("c1", "a1", "b1"));
}

TEST_P(TransportBatches, FairTurnsKeepARefilledGroupFromStarvingOthers)
{
    for (const bool is_fair : {false, true}) {
        harness_.publish("old", "old");
        harness_.publish("old", "old");
        harness_.publish("chat", "chat");
        if (is_fair) {
            harness_.take_fair_turns();
        }
        std::vector<std::string> order;
        for (int turn = 0; turn < 4; ++turn) {
            const std::string served = harness_.serve(1).front();
            order.push_back(served);
            harness_.publish(served, served);
        }
        EXPECT_THAT(order, is_fair ? ElementsAre("old", "chat", "old", "chat")
                                   : ElementsAre("old", "chat", "chat", "chat"));
        harness_.serve(4);
    }
}

INSTANTIATE_TEST_SUITE_P(Used, TransportBatches, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

constexpr int group_count = 300;

/// Operations of one kind that are under way together run by few statements.
class TransportOperationsTogether : public ::testing::Test {
protected:
    /// Publishes "0", "1", …, each to a group of its own. Each call is awaited, since a server may
    /// commit overlapping calls in any order.
    TransportOperationsTogether()
    {
        for (int index = 0; index < group_count; ++index) {
            const std::string name = std::to_string(index);
            db_.run(transport_.publish(name, name));
        }
    }

    manual_database db_;
    skein::transport transport_ = db_.database().transport();
};

TEST_F(TransportOperationsTogether, MixedAcksAndNacksEachTakeEffect)
{
    std::vector<message> claimed = db_.run(transport_.claim_many(group_count));
    std::vector<operation<bool>> ends;
    for (std::size_t index = 0; index < claimed.size(); ++index) {
        ends.push_back(db_.start(index % 50 == 49 ? claimed[index].nack() : claimed[index].ack()));
    }
    db_.settle();
    for (operation<bool>& end : ends) {
        EXPECT_TRUE(end.result());
    }
    EXPECT_EQ(db_.run(transport_.counts()).messages, 6U);
    std::vector<std::string> payloads;
    for (const message& returned : db_.run(transport_.claim_many(group_count))) {
        payloads.emplace_back(returned.payload());
    }
    EXPECT_THAT(payloads, ElementsAre("49", "99", "149", "199", "249", "299"));
}

} // namespace
