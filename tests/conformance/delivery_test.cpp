#include "conformance/transport_suite.hpp"

#include <skein/error.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

template <class Engine>
class Delivery : public conformance::transport_suite<Engine> {};

TYPED_TEST_SUITE(Delivery, conformance::engines, conformance::engine_names);

TYPED_TEST(Delivery, IsInOrderWithinAGroup)
{
    this->publish("a", "1");
    this->publish("a", "2");
    this->publish("a", "3");
    EXPECT_THAT(this->serve(), ElementsAre("1", "2", "3"));
    EXPECT_TRUE(this->is_empty());
}

TYPED_TEST(Delivery, TellsWhatTheMessageIs)
{
    const headers about{{"tenant", "7"}};
    this->publish("a", "some text", {.headers = &about});
    const message claimed = this->claim({.visibility = 7s});
    EXPECT_EQ(claimed.payload(), "some text");
    EXPECT_EQ(claimed.group(), "a");
    EXPECT_EQ(claimed.seq(), 1);
    EXPECT_EQ(claimed.headers(), about);
    EXPECT_EQ(claimed.attempt(), std::nullopt);
    EXPECT_EQ(claimed.leased_until(), this->now() + 7s);
}

TYPED_TEST(Delivery, TakesAnyBytesOrRefusesThemAll)
{
    constexpr std::string_view bytes("\xff\0", 2);
    if (std::is_same_v<TypeParam, conformance::postgres_engine>) {
        EXPECT_THROW(this->publish("a", bytes), error);
        EXPECT_TRUE(this->is_empty());
        return;
    }
    this->publish("a", bytes);
    EXPECT_EQ(this->claim().payload(), bytes);
}

TYPED_TEST(Delivery, IsOfOneMessageOfAGroupAtATime)
{
    this->publish("a", "1");
    this->publish("a", "2");
    message first = this->claim();
    EXPECT_TRUE(this->is_empty());
    EXPECT_TRUE(this->ack(std::move(first)));
    EXPECT_EQ(this->claim().payload(), "2");
}

TYPED_TEST(Delivery, GivesGroupsTheirTurns)
{
    for (const char* payload : {"1", "2"}) {
        this->publish("a", "a" + std::string(payload));
        this->publish("b", "b" + std::string(payload));
    }
    EXPECT_THAT(this->serve(), ElementsAre("a1", "b1", "a2", "b2"));
}

TYPED_TEST(Delivery, GivesTurnsAlsoWhenTheClockStepsBack)
{
    this->publish("a", "a1");
    this->publish("b", "b1");
    this->publish("a", "a2");
    EXPECT_TRUE(this->ack(this->claim()));
    this->clock_->set_wall(clock::wall_time(50s));
    EXPECT_THAT(this->serve(), ElementsAre("b1", "a2"));
}

TYPED_TEST(Delivery, BeginsWithNewGroupsUnlessTurnsAreFair)
{
    this->publish("a", "a1");
    this->publish("a", "a2");
    this->publish("a", "a3");
    EXPECT_TRUE(this->ack(this->claim()));
    this->publish("b", "b1");
    EXPECT_EQ(this->claim().payload(), "b1");
    const transport fair = this->engine().transport({.fair_turns = true});
    this->run(fair.publish("c", "c1"));
    EXPECT_EQ(this->claim().payload(), "a2");
}

TYPED_TEST(Delivery, ChoosesByPriority)
{
    this->publish("low", "1", {.priority = 1});
    this->publish("high", "2", {.priority = 3});
    this->publish("low", "3", {.priority = 4});
    EXPECT_THAT(this->serve({.min_priority = 2}), ElementsAre("2"));
    EXPECT_THAT(this->serve(), ElementsAre("1", "3"));
}

TYPED_TEST(Delivery, ChoosesByRoutingKey)
{
    this->publish("a", "1", {.routing_key = "x"});
    this->publish("b", "2", {.routing_key = "y"});
    this->publish("c", "3");
    const std::vector<std::string_view> keys{"y", "z"};
    const std::vector<std::string_view> none;
    EXPECT_THAT(this->serve({.routing_keys = none}), IsEmpty());
    EXPECT_THAT(this->serve({.routing_keys = keys}), ElementsAre("2"));
    EXPECT_THAT(this->serve({.routing_keys = keys, .or_without_key = true}), ElementsAre("3"));
    EXPECT_THAT(this->serve(), ElementsAre("1"));
}

TYPED_TEST(Delivery, OfSeveralIsOneOfEachGroup)
{
    const std::vector<publication> all{{"a", "1"}, {"a", "2"}, {"b", "3"}, {"c", "4"}};
    this->run(this->transport_.publish_many(all));
    const std::vector<message> claimed = this->run(this->transport_.claim_many(10));
    ASSERT_EQ(claimed.size(), 3U);
    EXPECT_EQ(claimed[1].payload(), "3");
    EXPECT_THAT(this->run(this->transport_.ack_many(claimed)), ElementsAre(true, true, true));
    EXPECT_THAT(this->run(this->transport_.ack_many(claimed)), ElementsAre(false, false, false));
    EXPECT_THAT(this->serve(), ElementsAre("2"));
}

TYPED_TEST(Delivery, IsApartInAnotherTransport)
{
    this->publish("a", "1");
    const transport other = this->engine().transport({.prefix = "other"});
    EXPECT_FALSE(this->run(other.try_claim()));
    EXPECT_FALSE(other == this->transport_);
    EXPECT_TRUE(this->engine().transport({.prefix = "HAREL"}) == this->transport_);
    EXPECT_THROW(static_cast<void>(this->engine().transport({.prefix = "7"})), error);
}

TYPED_TEST(Delivery, CountsWhatThereIs)
{
    for (const char* group : {"a", "b", "c", "c"}) {
        this->publish(group, group);
    }
    const message held = this->claim({.worker = "w1"});
    EXPECT_TRUE(this->run(this->claim().nack(5s)));
    const transport_counts counts = this->run(this->transport_.counts());
    EXPECT_EQ(counts.messages, 4U);
    EXPECT_EQ(counts.groups, 3U);
    EXPECT_EQ(counts.waiting, 2U);
    EXPECT_EQ(counts.in_flight, 1U);
    EXPECT_EQ(counts.parked, 1U);
    EXPECT_EQ(counts.oldest_waiting_group, "c");
    EXPECT_EQ(counts.oldest_waiting_seq, 3);
}

TYPED_TEST(Delivery, ListsGroupsInPages)
{
    this->publish("b", "1", {.priority = 2, .routing_key = "x"});
    this->publish("a", "2");
    this->publish("c", "3");
    const message held = this->claim({.worker = "w1", .visibility = 9s});
    const list_page<transport_group> first = this->run(this->transport_.groups({}, {.limit = 2}));
    ASSERT_EQ(first.size(), 2U);
    EXPECT_EQ(first[0].name, "a");
    EXPECT_EQ(first[1].name, "b");
    EXPECT_EQ(first[1].state, group_state::in_flight);
    EXPECT_EQ(first[1].worker, "w1");
    EXPECT_EQ(first[1].until, this->now() + 9s);
    EXPECT_EQ(first[1].last_claimed_at, this->now());
    EXPECT_EQ(first[1].routing_key, "x");
    const list_page<transport_group> second =
        this->run(this->transport_.groups({}, {.after = first.next}));
    ASSERT_EQ(second.size(), 1U);
    EXPECT_EQ(second[0].name, "c");
    EXPECT_EQ(second.next, std::nullopt);
}

TYPED_TEST(Delivery, ListsGroupsThatMeetConditions)
{
    this->publish("mail 1", "1", {.priority = 2, .routing_key = "x"});
    this->publish("mail 2", "2");
    this->publish("news", "3");
    const auto count = [this](const skein::group_filter& filter) {
        return this->run(this->transport_.groups(filter)).size();
    };
    const message held = this->claim();
    EXPECT_EQ(count({.name_prefix = "mail"}), 2U);
    EXPECT_EQ(count({.state = group_state::free}), 2U);
    EXPECT_EQ(count({.min_priority = 1}), 1U);
    EXPECT_EQ(count({.routing_key = "x"}), 1U);
    EXPECT_EQ(count({.state = group_state::parked}), 0U);
}

TYPED_TEST(Delivery, HasNothingToRepairOfItsOwn)
{
    this->publish("a", "1");
    EXPECT_EQ(this->run(this->transport_.repair()), 0U);
    EXPECT_THAT(this->serve(), ElementsAre("1"));
}

} // namespace
