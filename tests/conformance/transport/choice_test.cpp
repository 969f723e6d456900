#include "support/transport_harness.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <limits>

namespace {

using namespace skein;
using support::at_least;
using support::claim_request;
using support::of_keys;
using ::testing::ElementsAre;

class TransportPriority : public support::harness_fixture {};

TEST_P(TransportPriority, MinPriorityFilters)
{
    harness_.publish("lo", "lo", 0);
    harness_.publish("hi", "hi", 2);
    EXPECT_THAT(harness_.serve(2, at_least(2)), ElementsAre("hi", "none"));
    EXPECT_THAT(harness_.serve(1), ElementsAre("lo"));
}

TEST_P(TransportPriority, HighPriorityGroupIsFoundBehindABacklog)
{
    for (int index = 0; index < 96; ++index) {
        harness_.publish("g" + std::to_string(index), "low");
    }
    harness_.publish("zzz", "high", 3);
    EXPECT_THAT(harness_.serve(2, at_least(1)), ElementsAre("high", "none"));
}

TEST_P(TransportPriority, FiltersGroupsButDoesNotOrderThem)
{
    harness_.publish("lo", "lo", 0);
    harness_.publish("hi", "hi", 4);
    EXPECT_THAT(harness_.serve(2), ElementsAre("lo", "hi"));
}

TEST_P(TransportPriority, FirstPublishSetsThePriorityOfAGroup)
{
    harness_.publish("g", "e1", 0);
    harness_.publish("g", "e2", 4);
    EXPECT_EQ(harness_.claim_payload(at_least(1)), "none");
}

TEST_P(TransportPriority, PriorityResetsOnDrain)
{
    harness_.publish("g", "e1", 0);
    harness_.serve(1);
    harness_.publish("g", "e2", 2);
    EXPECT_EQ(harness_.claim_payload(at_least(2)), "e2");
}

TEST_P(TransportPriority, IsKeptWhileTheGroupHasMessages)
{
    harness_.publish("g", "e1");
    harness_.publish("g", "e2");
    harness_.serve(1);
    harness_.publish("g", "e3", 4);
    EXPECT_EQ(harness_.claim_payload(at_least(1)), "none");
    EXPECT_EQ(harness_.claim_payload(), "e2");
}

TEST_P(TransportPriority, EveryMinPriorityClaimsOnlyGroupsAtOrAboveIt)
{
    for (int floor = 0; floor <= 4; ++floor) {
        for (int priority = 0; priority <= 4; ++priority) {
            const std::string name = std::to_string(floor) + std::to_string(priority);
            harness_.publish(name, name, priority);
        }
        const auto served = harness_.serve(6, at_least(floor));
        EXPECT_EQ(std::count(served.begin(), served.end(), "none"), 1 + floor) << floor;
        harness_.serve(5);
    }
}

TEST_P(TransportPriority, PriorityOutOfRangeIsRefused)
{
    for (const int priority : {-1, 5, 99, std::numeric_limits<int>::min()}) {
        EXPECT_THROW(harness_.publish("g", "m", priority), error) << priority;
        EXPECT_THROW(harness_.claim(at_least(priority)), error) << priority;
    }
    EXPECT_EQ(harness_.claim_payload(), "none");
}

INSTANTIATE_TEST_SUITE_P(Used, TransportPriority, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

class TransportRouting : public support::harness_fixture {};

TEST_P(TransportRouting, RoutingKeyFilters)
{
    harness_.publish("g", "g1", 0, "a");
    harness_.publish("h", "h1", 0, "b");
    EXPECT_THAT(harness_.serve(2, of_keys({"b"})), ElementsAre("h1", "none"));
}

TEST_P(TransportRouting, ClaimWithoutKeysMatchesAllGroups)
{
    harness_.publish("g", "g1", 0, "a");
    harness_.publish("h", "h1", 0, "b");
    harness_.publish("i", "i1");
    EXPECT_THAT(harness_.serve(3), ElementsAre("g1", "h1", "i1"));
}

TEST_P(TransportRouting, RoutingEmptyListMatchesNothing)
{
    harness_.publish("g", "g1", 0, "a");
    harness_.publish("h", "h1");
    EXPECT_EQ(harness_.claim_payload(of_keys({})), "none");
}

TEST_P(TransportRouting, GroupsOfSeveralKeysTakeTurns)
{
    for (const char* character : {"1", "2", "3"}) {
        harness_.publish("a", std::string("a") + character, 0, "x");
        harness_.publish("b", std::string("b") + character, 0, "y");
        harness_.publish("c", std::string("c") + character, 0, "z");
    }
    EXPECT_THAT(harness_.serve(7, of_keys({"y", "x"})),
                ElementsAre("a1", "b1", "a2", "b2", "a3", "b3", "none"));
}

TEST_P(TransportRouting, ManyKeysMayBeAskedFor)
{
    std::vector<std::string> keys;
    for (int index = 0; index < 3'000; ++index) {
        keys.push_back("key" + std::to_string(index));
    }
    harness_.publish("g", "last", 0, "key2999");
    harness_.publish("h", "first", 0, "key0");
    harness_.publish("i", "other", 0, "key3000");
    EXPECT_THAT(harness_.serve(3, of_keys(keys)), ElementsAre("last", "first", "none"));
}

TEST_P(TransportRouting, AKeyMayBeAskedForTwice)
{
    harness_.publish("g", "e1", 0, "a");
    harness_.publish("g", "e2", 0, "a");
    EXPECT_THAT(harness_.serve(3, of_keys({"a", "a"})), ElementsAre("e1", "e2", "none"));
}

TEST_P(TransportRouting, GroupsWithoutKeyMatchNoKey)
{
    harness_.publish("g", "m");
    EXPECT_EQ(harness_.claim_payload(of_keys({"a"})), "none");
    EXPECT_EQ(harness_.claim_payload(of_keys({""})), "none");
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportRouting, ClaimCanIncludeGroupsWithoutAKey)
{
    harness_.publish("plain", "plain");
    harness_.publish("a", "a", 0, "a");
    harness_.publish("b", "b", 0, "b");
    claim_request request = of_keys({"a"});
    request.or_without_key = true;
    EXPECT_THAT(harness_.serve(3, request), ElementsAre("plain", "a", "none"));
    request.routing_keys->clear();
    harness_.publish("plain", "plain");
    EXPECT_THAT(harness_.serve(2, request), ElementsAre("plain", "none"));
    request.or_without_key = false;
    EXPECT_EQ(harness_.claim_payload(request), "none");
}

TEST_P(TransportRouting, WaiterThatAcceptsKeylessGroupsIsNotBlockedByOneThatDoesNot)
{
    claim_request request = of_keys({"a"});
    auto of_key = harness_.start_claim(request);
    request.or_without_key = true;
    auto or_without = harness_.start_claim(request);
    harness_.publish("g", "m");
    EXPECT_FALSE(of_key.is_done());
    EXPECT_TRUE(or_without.is_done());
}

TEST_P(TransportRouting, AnEmptyKeyIsAKey)
{
    harness_.publish("g", "m", 0, "");
    EXPECT_EQ(harness_.claim_payload(of_keys({"a"})), "none");
    EXPECT_EQ(harness_.claim_payload(of_keys({""})), "m");
}

TEST_P(TransportRouting, FirstPublishSetsTheKeyOfAGroup)
{
    harness_.publish("g", "e1", 0, "a");
    harness_.publish("g", "e2", 0, "b");
    EXPECT_EQ(harness_.claim_payload(of_keys({"b"})), "none");
    harness_.serve(2);
    harness_.publish("g", "e3", 0, "b");
    EXPECT_EQ(harness_.claim_payload(of_keys({"b"})), "e3");
}

TEST_P(TransportRouting, CombinesWithMinimumPriority)
{
    harness_.publish("a", "a", 0, "x");
    harness_.publish("b", "b", 3, "y");
    harness_.publish("c", "c", 1, "x");
    harness_.publish("d", "d", 3, "x");
    EXPECT_THAT(harness_.serve(3, of_keys({"x"}, 1)), ElementsAre("c", "d", "none"));
    EXPECT_THAT(harness_.serve(2, of_keys({"x", "y"}, 3)), ElementsAre("b", "none"));
}

INSTANTIATE_TEST_SUITE_P(Used, TransportRouting, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

} // namespace
