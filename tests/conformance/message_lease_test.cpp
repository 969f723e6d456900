#include "conformance/transport_suite.hpp"

#include <skein/dead_letters.hpp>
#include <skein/error.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Pair;

template <class Engine>
class MessageLease : public conformance::transport_suite<Engine> {
protected:
    MessageLease() { this->publish("a", "1"); }
};

TYPED_TEST_SUITE(MessageLease, conformance::engines, conformance::engine_names);

TYPED_TEST(MessageLease, HoldsToItsVeryEnd)
{
    const message held = this->claim({.visibility = 10s});
    this->advance(10s);
    EXPECT_TRUE(this->is_empty());
    this->advance(1ms);
    EXPECT_FALSE(this->is_empty());
}

TYPED_TEST(MessageLease, IsStillOursWhenItHasLapsedAndNobodyCame)
{
    message held = this->claim();
    this->advance(1h);
    EXPECT_TRUE(this->run(held.ack()));
    EXPECT_TRUE(this->is_empty());
}

TYPED_TEST(MessageLease, IsStaleOnceSomebodyElseHasTheMessage)
{
    message late = this->claim();
    this->advance(31s);
    message next = this->claim();
    EXPECT_FALSE(this->run(late.ack()));
    EXPECT_FALSE(this->run(late.nack()));
    EXPECT_FALSE(this->run(late.extend(1h)));
    EXPECT_TRUE(this->run(next.ack()));
    EXPECT_FALSE(this->run(next.ack()));
}

TYPED_TEST(MessageLease, CanBeExtendedAndShortened)
{
    message held = this->claim();
    EXPECT_TRUE(this->run(held.extend(1min)));
    EXPECT_EQ(held.leased_until(), this->now() + 1min);
    this->advance(59s);
    EXPECT_TRUE(this->is_empty());
    EXPECT_TRUE(this->run(held.extend(0s)));
    this->advance(1ms);
    EXPECT_FALSE(this->is_empty());
}

TYPED_TEST(MessageLease, EndsWhenTheMessageIsGivenBack)
{
    message held = this->claim();
    EXPECT_TRUE(this->run(held.nack()));
    EXPECT_FALSE(this->run(held.ack()));
    EXPECT_THAT(this->serve(), ElementsAre("1"));
}

TYPED_TEST(MessageLease, EndsWhenTheHandleIsDropped)
{
    {
        const message held = this->claim();
    }
    this->settle();
    EXPECT_THAT(this->serve(), ElementsAre("1"));
}

TYPED_TEST(MessageLease, WithADelayParksTheWholeGroup)
{
    this->publish("a", "2");
    this->publish("b", "3");
    EXPECT_TRUE(this->run(this->claim().nack(500ms)));
    EXPECT_THAT(this->serve(), ElementsAre("3"));
    this->advance(501ms);
    EXPECT_THAT(this->serve(), ElementsAre("1", "2"));
}

TYPED_TEST(MessageLease, OfAParkedGroupCanBeHadSooner)
{
    EXPECT_FALSE(this->run(this->transport_.unpark("a")));
    EXPECT_TRUE(this->run(this->claim().nack(1h)));
    EXPECT_TRUE(this->run(this->transport_.unpark("a")));
    EXPECT_FALSE(this->run(this->transport_.unpark("a")));
    EXPECT_FALSE(this->run(this->transport_.unpark("b")));
    EXPECT_THAT(this->serve(), ElementsAre("1"));
}

TYPED_TEST(MessageLease, CountsAttemptsWhereThatIsWanted)
{
    const claim_options counting{.counts_attempt = true};
    message first = this->claim(counting);
    EXPECT_EQ(first.attempt(), 1);
    EXPECT_TRUE(this->run(first.nack()));
    message second = this->claim(counting);
    EXPECT_EQ(second.attempt(), 2);
    EXPECT_TRUE(this->run(second.snooze()));
    EXPECT_EQ(this->claim(counting).attempt(), 2) << "the one before does not count";
    this->settle();
    EXPECT_EQ(this->claim(counting).attempt(), 2) << "nobody has read it";
}

TYPED_TEST(MessageLease, OfSeveralIsGivenBackAndExtendedTogether)
{
    this->publish("b", "2");
    const std::vector<message> held = this->run(this->transport_.claim_many(2));
    EXPECT_THAT(this->run(this->transport_.extend_many(held, 1h)), ElementsAre(true, true));
    EXPECT_EQ(held[1].leased_until(), this->now() + 1h);
    EXPECT_THAT(this->run(this->transport_.nack_many(held, 1s)), ElementsAre(true, true));
    EXPECT_EQ(this->run(this->transport_.counts()).parked, 2U);
    const std::vector<message> empty(1);
    EXPECT_THROW(static_cast<void>(this->transport_.ack_many(empty)), error);
}

TYPED_TEST(MessageLease, OfAFailedMessageEndsInTheDeadLetters)
{
    this->publish("a", "2");
    EXPECT_TRUE(this->run(this->claim().fail("no such address", {.dead_letters_of = "mail"})));
    EXPECT_THAT(this->serve(), ElementsAre("2")) << "the group goes on";
    const queue mail = this->engine().queue("mail");
    const list_page<job_info> letters = this->run(mail.dead_letters().list());
    ASSERT_EQ(letters.size(), 1U);
    EXPECT_EQ(letters[0].payload, "1");
    EXPECT_EQ(letters[0].last_error, "no such address");
    EXPECT_THAT(letters[0].headers, Contains(Pair("skein-group", "a")));
}

TYPED_TEST(MessageLease, OfAFailedMessageEndsInAnotherGroup)
{
    message held = this->claim();
    EXPECT_THROW(static_cast<void>(held.fail("why", {.group = "a"})), error);
    EXPECT_TRUE(this->run(held.fail("why", {.group = "failed", .routing_key = "x"})));
    EXPECT_FALSE(this->run(held.fail("why", {.group = "failed"})));
    const std::vector<std::string_view> keys{"x"};
    const message moved = this->claim({.routing_keys = keys});
    EXPECT_EQ(moved.group(), "failed");
    EXPECT_EQ(moved.payload(), "1");
    EXPECT_THAT(moved.headers(), Contains(Pair("skein-error", "why")));
    EXPECT_THAT(moved.headers(), Contains(Pair("skein-seq", "1")));
}

TYPED_TEST(MessageLease, OfAFailedTextThatIsNoJsonCanBeRedriven)
{
    EXPECT_TRUE(this->ack(this->claim()));
    this->publish("a", "no json");
    EXPECT_TRUE(this->run(this->claim().fail("why", {.dead_letters_of = "mail"})));
    const queue mail = this->engine().queue("mail");
    EXPECT_EQ(this->run(mail.dead_letters().redrive_many({.all = true})).size(), 1U);
    const std::optional<job> redriven = this->run(mail.try_claim());
    ASSERT_TRUE(redriven);
    EXPECT_EQ(redriven->payload(), R"("no json")");
    EXPECT_THAT(redriven->headers(), Contains(Pair("skein-encoding", "text")));
}

TYPED_TEST(MessageLease, ThatHasLapsedGetsItsTurnBesideBusyGroups)
{
    this->publish("second", "parked");
    for (int each = 0; each != 3; ++each) {
        this->publish("third", "busy");
    }
    static_cast<void>(this->claim({.visibility = 2s}).detach());
    EXPECT_TRUE(this->run(this->claim().nack(1s)));
    EXPECT_TRUE(this->ack(this->claim()));
    this->advance(3s);
    EXPECT_THAT(this->serve(), ElementsAre("1", "parked", "busy", "busy"));
}

TYPED_TEST(MessageLease, EndsOnceBesideAHeartbeatAndAnotherEnding)
{
    this->publish("a", "2");
    message held = this->claim();
    support::operation beat(this->context_, held.extend(1h));
    support::operation first(this->context_, held.ack());
    support::operation second(this->context_, held.nack(1h));
    this->settle();
    EXPECT_TRUE(beat.result());
    EXPECT_TRUE(first.result());
    EXPECT_FALSE(second.result());
    EXPECT_THAT(this->serve(), ::testing::ElementsAre("2"));
}

TYPED_TEST(MessageLease, EndsInItsOwnWayBesideOthers)
{
    this->serve();
    std::vector<message> held;
    for (const char* group : {"acked", "parked", "released"}) {
        this->publish(group, group);
        held.push_back(this->claim());
    }
    this->publish("acked", "next");
    support::operation acked(this->context_, held[0].ack());
    support::operation parked(this->context_, held[1].nack(1h));
    support::operation released(this->context_, held[2].nack());
    this->settle();
    EXPECT_TRUE(acked.result() && parked.result() && released.result());
    EXPECT_THAT(this->serve(), ::testing::ElementsAre("next", "released"));
    this->advance(1h + 1s);
    EXPECT_THAT(this->serve(), ::testing::ElementsAre("parked"));
}

} // namespace
