// An operator lists and removes the messages of one group.

#include "conformance/transport_fixture.hpp"
#include "support/refusal.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class GroupMessages : public conformance::transport_fixture {
protected:
    /// Publishes the numbers from 1 to the group "g".
    void fill(int count)
    {
        std::vector<new_message> messages;
        for (int number = 1; number <= count; ++number) {
            const std::string payload = std::to_string(number);
            messages.emplace_back("g", payload);
        }
        db_.run(transport_.publish_many(messages));
    }

    list_page<message_info> listed(const list_options& options = {})
    {
        return db_.run(transport_.messages("g", options));
    }

    std::size_t purge(message_range range = {}) { return db_.run(transport_.purge("g", range)); }
};

TEST_F(GroupMessages, AMessageHasTheRoutingKeyOfItsGroup)
{
    publish("a", "1", {.routing_key = "gpu"});
    publish("b", "2");
    message routed = claim();
    EXPECT_EQ(routed.routing_key(), "gpu");
    EXPECT_EQ(claim().routing_key(), std::nullopt);
    EXPECT_EQ(db_.run(transport_.attach(routed.detach()))->routing_key(), "gpu");
}

TEST_F(GroupMessages, AreListedInTheirOrderPageByPage)
{
    EXPECT_THAT(listed(), IsEmpty());
    const headers trace{{"trace", "7"}};
    publish("g", "0", {.headers = trace});
    publish("other", "x");
    fill(2);
    const message in_flight = claim();

    const list_page<message_info> first = listed({.limit = 2});
    ASSERT_EQ(first.size(), 2U);
    EXPECT_EQ(first[0].headers, trace);
    EXPECT_EQ(first[1].payload, "1");
    EXPECT_EQ(first[1].published_at, db_.now());
    const list_page<message_info> second = listed({.limit = 2, .after = first.next});
    ASSERT_EQ(second.size(), 1U);
    EXPECT_EQ(second[0].payload, "2");
    EXPECT_FALSE(second.next);
    support::expect_refused("after", [&] { listed({.after = "nonsense"}); });
}

TEST_F(GroupMessages, APageEndsAfterAMegabyte)
{
    const std::string large(600'000, 'x');
    for (int count = 0; count != 3; ++count) {
        publish("g", large);
    }
    const list_page<message_info> page = listed();
    EXPECT_EQ(page.size(), 2U);
    EXPECT_EQ(listed({.after = page.next}).size(), 1U);
}

TEST_F(GroupMessages, APurgeLeavesTheMessageInFlightAndOtherGroups)
{
    fill(3);
    publish("other", "x");
    message in_flight = claim();
    EXPECT_EQ(purge(), 2U);
    EXPECT_TRUE(ack(std::move(in_flight)));
    EXPECT_EQ(purge(), 0U);
    EXPECT_THAT(serve(), ElementsAre("x"));
}

TEST_F(GroupMessages, APurgedGroupLeavesNothingBehind)
{
    fill(2);
    message lapsed = claim({.visibility = 1s});
    db_.advance(5s);
    EXPECT_EQ(purge(), 2U);
    EXPECT_FALSE(ack(std::move(lapsed)));
    EXPECT_THAT(db_.run(transport_.groups()), IsEmpty());
}

TEST_F(GroupMessages, AParkEndsOnlyWithItsMessage)
{
    fill(4);
    const list_page<message_info> messages = listed();
    db_.run(claim().nack(1h));
    auto waiting = db_.launch(transport_.claim());
    EXPECT_EQ(purge({.from_seq = messages[3].seq}), 1U);
    EXPECT_FALSE(waiting.is_done());
    EXPECT_EQ(purge({.through_seq = messages[1].seq}), 2U);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "3");
}

TEST_F(GroupMessages, AnInterruptedPurgeLeavesNoGap)
{
    fill(1200);
    const auto interrupt = [](std::size_t /*count*/) { throw std::runtime_error("enough"); };
    EXPECT_THROW(db_.run(transport_.purge("g", {}, interrupt)), std::runtime_error);
    const list_page<message_info> rest = listed({.limit = 1000});
    ASSERT_EQ(rest.size(), 700U);
    EXPECT_EQ(rest.back().payload, "700");
    EXPECT_EQ(purge(), 700U);
}

} // namespace
