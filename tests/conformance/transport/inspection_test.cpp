#include "conformance/transport/message_fixtures.hpp"
#include "support/refusal.hpp"
#include "support/transport_harness.hpp"

#include <skein/error.hpp>
#include <skein/transport.hpp>

namespace {

using namespace skein;
using support::at;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class TransportInspection : public conformance::transport_inspection_fixture {};

TEST_P(TransportInspection, CountsNothingInAnEmptyTransport)
{
    const transport_counts counts = this->counts();
    EXPECT_EQ(counts.messages + counts.groups + counts.waiting + counts.in_flight + counts.parked +
                  counts.orphans + counts.ghosts,
              0U);
    EXPECT_FALSE(counts.oldest_waiting_seq);
    EXPECT_EQ(counts.oldest_waiting_group, "");
    EXPECT_THAT(groups(), IsEmpty());
}

TEST_P(TransportInspection, CountsMessagesByTheirState)
{
    fill();
    const transport_counts counts = this->counts();
    EXPECT_EQ(counts.messages, 7U);
    EXPECT_EQ(counts.groups, 3U);
    EXPECT_EQ(counts.waiting, 5U);
    EXPECT_EQ(counts.in_flight, 1U);
    EXPECT_EQ(counts.parked, 1U);
    EXPECT_EQ(counts.orphans, 0U);
    EXPECT_EQ(counts.ghosts, 0U);
    EXPECT_EQ(counts.oldest_waiting_seq, 2) << "the one behind the first, which is leased";
    EXPECT_EQ(counts.oldest_waiting_group, "leased");
}

TEST_P(TransportInspection, CountsMessagesAsWaitingOnceTheirLeaseOrParkHasEnded)
{
    fill();
    harness_.set_time(130);
    EXPECT_EQ(counts().in_flight, 1U) << "at its very end a lease still holds";
    harness_.set_time(130.001);
    EXPECT_EQ(counts().in_flight, 0U);
    EXPECT_EQ(counts().waiting, 6U);
    EXPECT_EQ(counts().oldest_waiting_seq, 1);
    harness_.set_time(150);
    EXPECT_EQ(counts().parked, 1U);
    harness_.set_time(150.001);
    EXPECT_EQ(counts().parked, 0U);
    EXPECT_EQ(counts().waiting, 7U);
}

TEST_P(TransportInspection, ReportsEveryGroupByName)
{
    fill();
    const auto groups = this->groups();
    ASSERT_EQ(groups.size(), 3U);

    EXPECT_EQ(groups[0].name, "free");
    EXPECT_EQ(groups[0].messages, 2U);
    EXPECT_EQ(groups[0].priority, 0);
    EXPECT_FALSE(groups[0].routing_key);
    EXPECT_FALSE(groups[0].last_claimed_at);
    EXPECT_EQ(groups[0].state, group_state::free);
    EXPECT_FALSE(groups[0].until);
    EXPECT_EQ(groups[0].worker, "");

    EXPECT_EQ(groups[1].name, "leased");
    EXPECT_EQ(groups[1].messages, 2U);
    EXPECT_EQ(groups[1].priority, 3);
    EXPECT_EQ(groups[1].routing_key, "key");
    EXPECT_EQ(groups[1].last_claimed_at, at(100));
    EXPECT_EQ(groups[1].state, group_state::in_flight);
    EXPECT_EQ(groups[1].until, at(130));
    EXPECT_EQ(groups[1].worker, "me");

    EXPECT_EQ(groups[2].name, "parked");
    EXPECT_EQ(groups[2].messages, 3U);
    EXPECT_TRUE(groups[2].last_claimed_at);
    EXPECT_EQ(groups[2].state, group_state::parked);
    EXPECT_EQ(groups[2].until, at(150));
    EXPECT_EQ(groups[2].worker, "");
}

TEST_P(TransportInspection, ReportsAGroupAsFreeOnceItsLeaseHasEnded)
{
    fill();
    harness_.set_time(130);
    EXPECT_EQ(groups()[1].state, group_state::in_flight);
    harness_.set_time(130.001);
    EXPECT_EQ(groups()[1].state, group_state::free);
    EXPECT_FALSE(groups()[1].until);
    EXPECT_EQ(groups()[1].worker, "");
    EXPECT_EQ(groups()[1].last_claimed_at, at(100));
}

TEST_P(TransportInspection, ReportsGroupsInPages)
{
    for (const char* name : {"b", "", "d", "a", "C", "\xc3\xa4"}) {
        harness_.publish(name, "m");
    }
    const auto all = ElementsAre("", "C", "a", "b", "d", "\xc3\xa4");
    for (std::size_t page_size = 1; page_size < 8; ++page_size) {
        EXPECT_THAT(names(page_size), all) << page_size;
    }
    EXPECT_EQ(groups({}, {.after = "aa"}).front().name, "b") << "a name that is not there";
    EXPECT_EQ(groups({}, {.limit = static_cast<std::size_t>(-1)}).size(), 6U);
}

TEST_P(TransportInspection, ReportsOnlyGroupsThatMatchTheFilter)
{
    fill();
    harness_.publish("free 2", "m", 3);
    const auto names = [&](const skein::group_filter& filter, const list_options& options = {}) {
        std::vector<std::string> all;
        for (const transport_group& listed_group : groups(filter, options)) {
            all.push_back(listed_group.name);
        }
        return all;
    };
    EXPECT_THAT(names({.state = group_state::parked}), ElementsAre("parked"));
    EXPECT_THAT(names({.state = group_state::in_flight}), ElementsAre("leased"));
    EXPECT_THAT(names({.state = group_state::free}), ElementsAre("free", "free 2"));
    EXPECT_THAT(names({.min_priority = 3}), ElementsAre("free 2", "leased"));
    EXPECT_THAT(names({.routing_key = "key"}), ElementsAre("leased"));
    EXPECT_THAT(names({.name_prefix = "free"}), ElementsAre("free", "free 2"));
    EXPECT_THAT(names({.name_prefix = "free"}, {.after = "free"}), ElementsAre("free 2"));
    EXPECT_THAT(names({.name_prefix = "free "}, {.after = "a"}), ElementsAre("free 2"));
    EXPECT_THAT(names({.name_prefix = "free"}, {.after = "g"}), IsEmpty());
    EXPECT_THAT(names({.name_prefix = "l", .min_priority = 4}), IsEmpty());
}

TEST_P(TransportInspection, RefusesALimitOfZero)
{
    expect_refused("limit", [&] { return harness_.transport().groups({}, {.limit = 0}); });
}

INSTANTIATE_TEST_SUITE_P(Used, TransportInspection, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

} // namespace
