#include "sqlite/store/store_client.hpp"
#include "sqlite/store/transport/lease_tokens.hpp"
#include "sqlite/store/transport/publish.hpp"
#include "support/older_program.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

std::vector<std::string> payloads(const std::vector<claimed_message>& claimed)
{
    std::vector<std::string> all;
    for (const claimed_message& leased : claimed) {
        all.push_back(leased.payload);
    }
    return all;
}

class TransportStore : public ::testing::Test {
protected:
    std::vector<std::string> messages() const
    {
        return client_.file().sql("SELECT group_id, event, locked_by, lock_expiry"
                                  " FROM harel_transport_messages ORDER BY seq");
    }

    std::vector<std::string> groups() const
    {
        return client_.file().sql("SELECT group_id FROM harel_transport_groups ORDER BY rowid");
    }

    /// Claims and acknowledges `count` messages, all at the same time by the clock.
    std::vector<std::string> serve(int count, double now, const claim_filter& filter = {})
    {
        std::vector<std::string> served;
        for (int iteration = 0; iteration < count; ++iteration) {
            const auto claimed = client_.claim(now, filter);
            served.push_back(claimed ? claimed->payload : "none");
            if (claimed) {
                EXPECT_TRUE(client_.ack(claimed->fence));
            }
        }
        return served;
    }

    skein::support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
    store_client client_{path_};
    store_client other_{path_, schema_owner::somebody_else};
};

TEST_F(TransportStore, ClaimStoresItsTokenAndExpiryInTheMessageRow)
{
    client_.publish("g", "m");
    const auto claimed = client_.claim(100.25, {}, 7.5).value();
    EXPECT_EQ(claimed.fence.seq, 1);
    EXPECT_EQ(claimed.fence.group_id, "g");
    EXPECT_EQ(claimed.expires_at, 107.75);
    EXPECT_THAT(messages(), ElementsAre("g|m|" + claimed.fence.locked_by + "|107.75"));
}

TEST_F(TransportStore, LastAckDeletesTheGroupRow)
{
    client_.publish("g", "1");
    client_.publish("g", "2");
    serve(1, 100);
    EXPECT_THAT(groups(), ElementsAre("g"));
    serve(1, 100);
    EXPECT_THAT(groups(), IsEmpty());
    EXPECT_THAT(messages(), IsEmpty());
}

TEST_F(TransportStore, ReleaseClearsTheLockColumns)
{
    client_.publish("g", "1");
    client_.publish("g", "2");
    const auto claimed = client_.claim(100).value();
    EXPECT_TRUE(client_.release(claimed.fence));
    EXPECT_THAT(messages(), ElementsAre("g|1|NULL|NULL", "g|2|NULL|NULL"));
    EXPECT_EQ(other_.claim_payload(100), "1");
}

TEST_F(TransportStore, ParkStoresTheSharedMarkerAndBlocksTheGroup)
{
    client_.publish("g", "1");
    client_.publish("h", "h1");
    const auto claimed = client_.claim(100).value();
    EXPECT_TRUE(client_.park(claimed.fence, 150));
    client_.publish("g", "2");
    EXPECT_EQ(messages().front(), "g|1|__parked__|150.0");
    EXPECT_EQ(other_.claim_payload(100, {}, 1000), "h1");
    EXPECT_EQ(other_.claim_payload(150), "none");
    EXPECT_EQ(other_.claim_payload(150.5), "1");
}

TEST_F(TransportStore, ExtendBlocksAGroupThatAnotherClaimHasFreed)
{
    client_.publish("g", "m");
    client_.publish("h", "h1");
    const auto claimed = client_.claim(100, {}, 10).value();
    EXPECT_EQ(other_.claim_payload(120), "h1") << "this claim has noted that g's lease lapsed";
    EXPECT_TRUE(client_.extend(claimed.fence, 130));
    EXPECT_EQ(other_.claim_payload(125), "none");
    EXPECT_EQ(other_.claim_payload(130.5), "m");
}

TEST_F(TransportStore, AckRefusesAWrongNumberGroupOrToken)
{
    client_.publish("g", "m");
    client_.publish("h", "m");
    const auto claimed = client_.claim(100).value();
    const auto before = messages();
    message_fence wrong = claimed.fence;
    wrong.seq = 2;
    EXPECT_FALSE(client_.ack(wrong));
    wrong = claimed.fence;
    wrong.group_id = "h";
    EXPECT_FALSE(client_.ack(wrong));
    wrong = claimed.fence;
    wrong.locked_by += "x";
    EXPECT_FALSE(client_.ack(wrong));
    EXPECT_EQ(messages(), before);
    EXPECT_THAT(groups(), ElementsAre("g", "h"));
}

TEST_F(TransportStore, ClaimStampsDoNotRunAheadOfTheClock)
{
    for (int iteration = 0; iteration < 50; ++iteration) {
        client_.publish("a", "a");
        client_.publish("b", "b");
    }
    serve(98, 100);
    const double stamp =
        std::stod(client_.file().value("SELECT max(last_claimed_at) FROM harel_transport_groups"));
    EXPECT_LT(stamp, 100.000001);
    EXPECT_EQ(client_.claim_payload(100.5), "a");
    EXPECT_EQ(client_.file().value("SELECT max(last_claimed_at) FROM harel_transport_groups"),
              "100.5");
}

TEST_F(TransportStore, LeaseExpiryFollowsTheClockNotTheClaimStamp)
{
    client_.publish("a", "a1");
    client_.publish("b", "b1");
    client_.claim(10'000);
    const auto claimed = client_.claim(6'400, {}, 10).value();
    EXPECT_EQ(claimed.expires_at, 6'410);
    EXPECT_EQ(other_.claim_payload(6'410.5), "b1");
}

TEST_F(TransportStore, ForeignPrioritiesAreClaimedUnlessNegative)
{
    older_program older(path_);
    older.publish("above", "above", 99);
    older.publish("below", "below", -1);
    EXPECT_FALSE(client_.has_work(100, of_keys({"a"})));
    EXPECT_EQ(client_.claim_payload(100, at_least(4)), "above");
    EXPECT_EQ(client_.claim_payload(100), "none");
    EXPECT_FALSE(client_.has_work(100));
    EXPECT_EQ(client_.claim_payload(131), "above");
}

TEST_F(TransportStore, EmptyListOfRoutingKeysMatchesNothing)
{
    client_.publish("g", "g1", 0, "a");
    client_.publish("h", "h1");
    EXPECT_FALSE(client_.has_work(100, of_keys({})));
    EXPECT_EQ(client_.claim_payload(100, of_keys({})), "none");
}

TEST_F(TransportStore, ClaimRemovesAGroupRowWithoutMessages)
{
    older_program older(path_);
    older.publish_group("ghost", 4);
    client_.publish("g", "m");
    EXPECT_EQ(client_.claim_payload(100), "m");
    EXPECT_THAT(groups(), ElementsAre("g"));
}

TEST_F(TransportStore, ClaimsRemoveAThousandGhosts)
{
    client_.file().sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1000)"
                       " INSERT INTO harel_transport_groups (group_id) SELECT 'ghost' || i FROM n");
    client_.publish("g", "m");
    EXPECT_EQ(client_.claim_payload(100), "m");
    EXPECT_FALSE(client_.claim(100));
    EXPECT_THAT(groups(), ElementsAre("g"));
}

TEST_F(TransportStore, GroupIsServedAgainAfterItsGhostWasRemoved)
{
    older_program older(path_);
    older.publish_group("g", 0);
    EXPECT_EQ(client_.claim_payload(100), "none");
    older.publish("g", "m", 3);
    EXPECT_EQ(client_.claim_payload(100, at_least(3)), "m");
}

TEST_F(TransportStore, OrphanIsClaimedOnlyOnceItsGroupRowExists)
{
    older_program older(path_);
    older.publish_message("g", "m");
    EXPECT_EQ(client_.claim_payload(100), "none");
    EXPECT_EQ(messages().size(), 1U);
    older.publish_group("g");
    EXPECT_EQ(client_.claim_payload(100), "m");
}

TEST_F(TransportStore, GroupsAndRoutingKeysMayBeAnyBytes)
{
    const std::vector<std::string> names{"",
                                         std::string("a\0b", 3),
                                         std::string("a\0c", 3),
                                         "a",
                                         "A",
                                         "gr\xc3\xbc\xc3\x9f",
                                         "'\"%_;",
                                         "\xff\xfe",
                                         std::string(10'000, 'x')};
    for (const std::string& name : names) {
        client_.publish(name, name, 0, name);
        client_.publish(name, "second", 0, name);
    }
    for (const std::string& name : names) {
        const auto claimed = client_.claim(100, of_keys({name}));
        ASSERT_TRUE(claimed);
        EXPECT_EQ(claimed->payload, name);
        EXPECT_EQ(claimed->fence.group_id, name);
        EXPECT_FALSE(client_.claim(100, of_keys({name})));
        EXPECT_TRUE(client_.ack(claimed->fence));
        EXPECT_EQ(client_.claim_payload(100, of_keys({name})), "second");
    }
}

TEST_F(TransportStore, LookingForWorkNeedsNoWrite)
{
    client_.publish("g", "m");
    client_.claim(100, {}, 10);
    client_.file().sql("PRAGMA query_only = on");
    EXPECT_FALSE(client_.has_work(105));
    EXPECT_TRUE(client_.has_work(111));
    EXPECT_EQ(client_.next_lapse(105), 110);
    EXPECT_ANY_THROW(client_.claim(111));
}

TEST_F(TransportStore, ClaimByKeyFindsItsGroupBehindManyLapsedLeases)
{
    constexpr int others = 500;
    for (int index = 0; index < others; ++index) {
        client_.publish("other" + std::to_string(index), "other", 0, "x");
        client_.claim(100, {}, 10);
    }
    client_.publish("mine", "mine", 3, "y");
    client_.claim(101, {}, 10);
    EXPECT_TRUE(client_.has_work(120, of_keys({"y"})));
    EXPECT_EQ(client_.claim_payload(120, of_keys({"y"})), "mine");
}

TEST_F(TransportStore, ClaimByPriorityFindsItsGroupBehindManyLapsedLeases)
{
    constexpr int others = 500;
    for (int index = 0; index < others; ++index) {
        client_.publish("other" + std::to_string(index), "other");
        client_.claim(100, {}, 10);
    }
    client_.publish("mine", "mine", 3);
    client_.claim(101, {}, 10);
    EXPECT_EQ(client_.claim_payload(120, at_least(3)), "mine");
}

TEST_F(TransportStore, BatchClaimRotatesGroupsLikeSingleClaims)
{
    for (const char* const group : {"a", "b", "c"}) {
        client_.publish(group, group + std::string("1"));
        client_.publish(group, group + std::string("2"));
    }
    for (const claimed_message& leased : client_.claim_many(3, 100)) {
        client_.release(leased.fence);
    }
    EXPECT_EQ(client_.claim_payload(100), "a1");
    EXPECT_THAT(payloads(client_.claim_many(2, 100)), ElementsAre("b1", "c1"));
}

TEST_F(TransportStore, BatchClaimGivesEachRequestItsOwnLease)
{
    client_.publish("a", "a");
    client_.publish("b", "b");
    const std::vector<claim_request> requests{{"w", 10}, {"v", 20}};
    client_.file().sql("BEGIN IMMEDIATE");
    const auto claimed = claim_messages(client_.db(), {}, requests, 100).messages;
    client_.file().sql("COMMIT");
    ASSERT_THAT(claimed, SizeIs(2));
    EXPECT_EQ(claimed[0].expires_at, 110);
    EXPECT_EQ(claimed[1].expires_at, 120);
    EXPECT_EQ(worker_of(claimed[0].fence.locked_by), "w");
    EXPECT_EQ(worker_of(claimed[1].fence.locked_by), "v");
    EXPECT_THAT(messages(), ElementsAre("a|a|" + claimed[0].fence.locked_by + "|110.0",
                                        "b|b|" + claimed[1].fence.locked_by + "|120.0"));
    EXPECT_TRUE(client_.ack(claimed[1].fence));
    EXPECT_TRUE(client_.ack(claimed[0].fence));
}

TEST_F(TransportStore, BatchClaimSkipsGhostsAndTakesLapsedLeases)
{
    client_.publish("ghost", "ghost");
    client_.file().sql("DELETE FROM harel_transport_messages");
    client_.publish("lapsed", "lapsed");
    client_.claim(100, {}, 10);
    client_.publish("new", "new");
    EXPECT_THAT(payloads(client_.claim_many(9, 111)), ElementsAre("new", "lapsed"));
    EXPECT_EQ(client_.file().value("SELECT count(*) FROM harel_transport_groups"), "2");
}

TEST_F(TransportStore, ClaimRemovesABoundedNumberOfGhostsAtATime)
{
    client_.file().sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2000)"
                       " INSERT INTO harel_transport_groups (group_id) SELECT 'ghost' || i FROM n");
    client_.publish("g", "m");
    const claim_request request{"w", 30};
    int calls = 0;
    claim_result result;
    do {
        const std::size_t before = groups().size();
        client_.file().sql("BEGIN IMMEDIATE");
        result = claim_messages(client_.db(), {}, {&request, 1}, 100);
        client_.file().sql("COMMIT");
        EXPECT_LT(before - groups().size(), 1'000U);
        EXPECT_EQ(result.messages.size(), calls == 0 ? 1U : 0U) << "the message does not wait";
        ++calls;
    } while (!result.messages.empty() || !result.is_finished);
    EXPECT_GT(calls, 2);
    EXPECT_THAT(groups(), ElementsAre("g"));
}

TEST_F(TransportStore, ClaimCombinesKeysKeylessGroupsAndMinimumPriority)
{
    client_.publish("plain", "plain");
    client_.publish("red", "red", 0, "red");
    client_.publish("blue", "blue", 0, "blue");
    client_.publish("urgent", "urgent", 3);
    claim_filter filter = of_keys({"blue"});
    filter.or_without_key = true;
    EXPECT_TRUE(client_.has_work(100, filter));
    EXPECT_EQ(client_.claim_payload(100, filter), "plain");
    EXPECT_EQ(client_.claim_payload(100, filter), "blue");
    filter.min_priority = 3;
    EXPECT_EQ(client_.claim_payload(100, filter), "urgent");
    EXPECT_FALSE(client_.has_work(100, filter));
}

TEST_F(TransportStore, FairTurnsGroupFollowsANewOneEvenBeforeAnyClaim)
{
    publish_message(client_.db(), {.group_id = "g", .payload = "m", .takes_last_turn = true}, 100);
    client_.publish("new", "first");
    EXPECT_EQ(client_.claim_payload(100), "first");
    EXPECT_EQ(client_.claim_payload(100), "m");
}

TEST_F(TransportStore, ClaimAndPublishRollBackWithTheirTransaction)
{
    client_.publish("g", "m");
    client_.file().sql("BEGIN IMMEDIATE");
    const claim_request request{"w", 30};
    EXPECT_THAT(claim_messages(client_.db(), {}, {&request, 1}, 100).messages, SizeIs(1));
    publish_message(client_.db(), {"h", "h"}, 100);
    client_.file().sql("ROLLBACK");
    EXPECT_THAT(messages(), ElementsAre("g|m|NULL|NULL"));
    EXPECT_EQ(client_.claim_payload(100), "m");
}

TEST(Priority, IsAcceptedFromZeroToFour)
{
    EXPECT_NO_THROW(require_priority("priority", 0));
    EXPECT_NO_THROW(require_priority("priority", 4));
    EXPECT_ANY_THROW(require_priority("priority", -1));
    EXPECT_ANY_THROW(require_priority("priority", 5));
}

} // namespace
