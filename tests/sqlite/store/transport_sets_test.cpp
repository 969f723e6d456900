#include "sqlite/store/store_client.hpp"
#include "sqlite/store/transport/publish.hpp"
#include "support/older_program.hpp"
#include "support/temporary_directory.hpp"
#include "support/write_transaction.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::IsEmpty;
using ::testing::SizeIs;

/// Many messages at once take few statements, whose sizes are fixed.
class TransportSets : public ::testing::Test {
protected:
    template <class Function>
    auto write(Function&& function)
    {
        return skein::support::in_write_transaction(client_.file(),
                                                    std::forward<Function>(function));
    }

    /// Publishes messages "0", "1", …, one after the other to each of so many groups.
    void publish(std::size_t messages, std::size_t groups)
    {
        std::vector<std::string> texts;
        for (std::size_t index = 0; index < messages; ++index) {
            texts.push_back(std::to_string(index));
        }
        std::vector<new_message> all;
        for (std::size_t index = 0; index < messages; ++index) {
            all.push_back({texts[index % groups], texts[index]});
        }
        write([&] {
            publish_messages(client_.db(), all, 100);
            return true;
        });
    }

    std::vector<bool> ack(const std::vector<message_fence>& fences)
    {
        std::vector<const message_fence*> all;
        std::ranges::transform(fences, std::back_inserter(all),
                               [](const message_fence& held_fence) { return &held_fence; });
        return write([&] { return ack_messages(client_.db(), all); });
    }

    std::vector<message_fence> claim(std::size_t max_count)
    {
        std::vector<message_fence> fences;
        for (const claimed_message& leased : client_.claim_many(max_count, 100)) {
            fences.push_back(leased.fence);
        }
        return fences;
    }

    std::vector<std::string> groups()
    {
        return client_.file().sql(
            "SELECT group_id, blocked_until FROM harel_transport_groups ORDER BY rowid");
    }

    skein::support::temporary_directory directory_;
    store_client client_{directory_ / "test.db"};
};

class TransportSetsOf : public TransportSets, public ::testing::WithParamInterface<std::size_t> {};

TEST_P(TransportSetsOf, AreServedInTheOrderOfPublishing)
{
    const std::size_t count = GetParam();
    const std::size_t groups = (count + 1) / 2;
    publish(count, groups);
    std::size_t served = 0;
    while (served < count) {
        const auto claimed = client_.claim_many(count, 100);
        ASSERT_THAT(claimed, SizeIs(std::min(groups, count - served)));
        std::set<std::string> tokens;
        std::vector<message_fence> fences;
        for (const claimed_message& leased : claimed) {
            EXPECT_EQ(leased.payload, std::to_string(served++));
            fences.push_back(leased.fence);
            tokens.insert(leased.fence.locked_by);
        }
        EXPECT_THAT(tokens, SizeIs(claimed.size())) << "each claim has its own token";
        EXPECT_THAT(ack(fences), Each(true));
    }
    EXPECT_THAT(client_.file().sql("SELECT * FROM harel_transport_messages"), IsEmpty());
    EXPECT_THAT(this->groups(), IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(OfEverySize, TransportSetsOf, ::testing::Values(1, 7, 8, 9, 64, 65, 300));

TEST_F(TransportSets, AcksUnblockGroupsThatHaveMoreMessages)
{
    publish(5, 3);
    EXPECT_THAT(ack(claim(3)), Each(true));
    EXPECT_THAT(groups(), ElementsAre("0|NULL", "1|NULL"));
    EXPECT_THAT(claim(3), SizeIs(2));
}

TEST_F(TransportSets, AcksWithGapsLeaveUnackedMessagesAlone)
{
    publish(5, 5);
    std::vector<message_fence> claimed = claim(5);
    claimed.erase(claimed.begin() + 2);
    EXPECT_THAT(ack(claimed), Each(true));
    EXPECT_THAT(groups(), ElementsAre("2|130.0"));
    EXPECT_EQ(client_.file().value("SELECT event FROM harel_transport_messages"), "2");
}

TEST_F(TransportSets, AcksDetectStaleAndRepeatedFences)
{
    publish(3, 3);
    std::vector<message_fence> claimed = claim(3);
    claimed.push_back(claimed[0]);
    claimed[1].locked_by = "an earlier token";
    EXPECT_THAT(ack(claimed), ElementsAre(true, false, true, false));
    EXPECT_THAT(groups(), ElementsAre("1|130.0"));
}

TEST_F(TransportSets, AcksDetectADeleteThatATriggerIgnores)
{
    publish(3, 3);
    client_.file().sql("CREATE TRIGGER keeper BEFORE DELETE ON harel_transport_messages"
                       " WHEN OLD.event = '1' BEGIN SELECT RAISE(IGNORE); END");
    EXPECT_THAT(ack(claim(3)), ElementsAre(true, false, true));
    EXPECT_EQ(client_.file().value("SELECT event FROM harel_transport_messages"), "1");
}

TEST_F(TransportSets, AcksFreeTheGroupOfAMessageThatATriggerDeletes)
{
    publish(80, 40);
    std::vector<message_fence> claimed = claim(40);
    claimed.pop_back();
    client_.file().sql("CREATE TABLE seen (event); CREATE TRIGGER purge AFTER DELETE ON"
                       " harel_transport_messages WHEN OLD.event = '7' BEGIN"
                       " DELETE FROM harel_transport_messages WHERE event = '39';"
                       " INSERT INTO seen VALUES (OLD.event); END");
    EXPECT_THAT(ack(claimed), Each(true));
    EXPECT_THAT(groups(), Each(EndsWith("|NULL")));
    EXPECT_THAT(client_.file().sql("SELECT * FROM seen"), ElementsAre("7"));
    EXPECT_THAT(claim(40), SizeIs(40));
}

TEST_F(TransportSets, ClaimsBlockTheGroupOfAMessageThatATriggerParks)
{
    publish(40, 40);
    client_.file().sql("CREATE TRIGGER parker AFTER UPDATE ON harel_transport_messages"
                       " WHEN OLD.event = '7' BEGIN UPDATE harel_transport_messages"
                       " SET locked_by = '__parked__', lock_expiry = 500 WHERE event = '39'; END");
    EXPECT_THAT(claim(39), SizeIs(39));
    EXPECT_EQ(groups().back(), "39|500.0");
}

TEST_F(TransportSets, ClaimsTakeTurnsInWhateverOrderTheirGroupsAreStored)
{
    publish(12, 4);
    for (const char* const order : {"3,1,0,2", "0,1,2,3", "2,3,0,1"}) {
        client_.file().sql("UPDATE harel_transport_groups SET last_claimed_at = instr('" +
                           std::string(order) + "', group_id)");
        std::string first;
        std::string again;
        for (const message_fence& held_fence : claim(4)) {
            first += (first.empty() ? "" : ",") + held_fence.group_id;
            client_.release(held_fence);
        }
        for (int turn = 0; turn < 4; ++turn) {
            const message_fence served = client_.claim(100).value().fence;
            again += (again.empty() ? "" : ",") + served.group_id;
            client_.release(served);
        }
        EXPECT_EQ(first, order);
        EXPECT_EQ(again, order);
    }
}

TEST_F(TransportSets, GroupKeepsThePriorityOfItsFirstMessage)
{
    const std::vector<new_message> all{{.group_id = "g", .payload = "1", .priority = 3},
                                       {.group_id = "g", .payload = "2", .priority = 1}};
    write([&] {
        publish_messages(client_.db(), all, 100);
        return true;
    });
    EXPECT_EQ(client_.claim_payload(100, at_least(2)), "1");
}

} // namespace
