#include "support/manual_database.hpp"
#include "support/transport_harness.hpp"

#include <skein/error.hpp>
#include <skein/transaction.hpp>

#include <stdexcept>
#include <string>

namespace {

using namespace skein;
using support::by_worker;
using support::for_seconds;

using ::testing::ElementsAre;

class TransportLease : public support::harness_fixture {
protected:
    /// A message whose first lease ended at 110, and which a second worker has held since 111.
    struct taken_over {
        support::held before;
        support::held now;
    };

    taken_over take_over(double visibility = 10, const std::string& second_worker = "w2")
    {
        harness_.publish("g", "e1");
        harness_.publish("g", "e2");
        const auto before = harness_.claim(by_worker("w1", 10));
        harness_.set_time(111);
        const auto now = other().claim(by_worker(second_worker, visibility));
        EXPECT_TRUE(before && now && now->payload == "e1");
        return {before.value(), now.value()};
    }

    message_fence claim_and_detach(std::string_view worker = "w1")
    {
        return db_.run(harness_.transport().try_claim({.worker = std::string(worker)}))
            .value()
            .detach();
    }

    std::optional<message> attach(const message_fence& fence)
    {
        return db_.run(harness_.transport().attach(fence));
    }

    bool ack(message held) { return db_.run(held.ack()); }
};

TEST_P(TransportLease, ReportsItsEnd)
{
    harness_.publish("a", "a");
    harness_.publish("b", "b");
    EXPECT_EQ(harness_.claim(for_seconds(12.5)).value().leased_until, 112.5);
    EXPECT_EQ(harness_.claim().value().leased_until, 130);
}

TEST_P(TransportLease, LeaseExpiryRedelivers)
{
    harness_.publish("g", "e1");
    harness_.claim(for_seconds(10));
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(111);
    EXPECT_EQ(harness_.claim_payload(), "e1");
}

TEST_P(TransportLease, StillHoldsAtItsExactExpiry)
{
    harness_.publish("g", "e1");
    harness_.claim(for_seconds(10));
    harness_.set_time(110);
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(110.000001);
    EXPECT_EQ(harness_.claim_payload(), "e1");
}

TEST_P(TransportLease, ZeroVisibilityLapsesAsSoonAsTimePasses)
{
    harness_.publish("g", "e1");
    harness_.claim(for_seconds(0));
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(100.001);
    EXPECT_EQ(harness_.claim_payload(), "e1");
}

TEST_P(TransportLease, StaleAckIsNoop)
{
    const auto lease = take_over();
    EXPECT_FALSE(harness_.ack(lease.before));
    EXPECT_EQ(harness_.claim_payload(), "none");
    EXPECT_TRUE(other().ack(lease.now));
    EXPECT_EQ(harness_.claim_payload(), "e2");
}

TEST_P(TransportLease, StaleNackIsNoop)
{
    const auto lease = take_over();
    EXPECT_FALSE(harness_.nack(lease.before));
    harness_.set_time(121);
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(121.001);
    EXPECT_EQ(harness_.claim_payload(), "e1");
}

TEST_P(TransportLease, StaleParkIsNoop)
{
    const auto lease = take_over(100);
    EXPECT_FALSE(harness_.nack(lease.before, 1));
    harness_.set_time(113);
    EXPECT_EQ(harness_.claim_payload(), "none");
    EXPECT_TRUE(other().ack(lease.now));
}

TEST_P(TransportLease, StaleExtendIsNoop)
{
    const auto lease = take_over();
    EXPECT_FALSE(harness_.extend(lease.before, 1000));
    harness_.set_time(121.001);
    EXPECT_EQ(harness_.claim_payload(), "e1");
}

TEST_P(TransportLease, OldClaimIsStaleEvenWithTheSameWorkerId)
{
    const auto lease = take_over(10, "w1");
    EXPECT_FALSE(harness_.ack(lease.before));
    EXPECT_FALSE(harness_.nack(lease.before));
    EXPECT_TRUE(other().ack(lease.now));
}

TEST_P(TransportLease, LateAckSucceedsUnlessReclaimed)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim(for_seconds(10)).value();
    harness_.set_time(500);
    EXPECT_TRUE(harness_.ack(claimed));
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportLease, LateNackSucceedsUnlessReclaimed)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim(for_seconds(10)).value();
    harness_.set_time(500);
    EXPECT_TRUE(harness_.nack(claimed, 5));
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(505.001);
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportLease, SecondAckHasNoEffect)
{
    harness_.publish("g", "e1");
    harness_.publish("g", "e2");
    const auto claimed = harness_.claim().value();
    EXPECT_TRUE(harness_.ack(claimed));
    EXPECT_FALSE(harness_.ack(claimed));
    EXPECT_THAT(harness_.serve(2), ElementsAre("e2", "none"));
}

TEST_P(TransportLease, AckAfterNackHasNoEffect)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim().value();
    EXPECT_TRUE(harness_.nack(claimed));
    EXPECT_FALSE(harness_.ack(claimed));
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportLease, AckAfterParkHasNoEffect)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim().value();
    EXPECT_TRUE(harness_.nack(claimed, 5));
    EXPECT_FALSE(harness_.ack(claimed));
    EXPECT_FALSE(harness_.extend(claimed, 1000));
    harness_.set_time(106);
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportLease, NackAfterAckHasNoEffect)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim().value();
    EXPECT_TRUE(harness_.ack(claimed));
    EXPECT_FALSE(harness_.nack(claimed));
    EXPECT_FALSE(harness_.nack(claimed, 5));
    harness_.set_time(1000);
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportLease, UnknownFenceCannotBeAttached)
{
    harness_.publish("g", "m");
    EXPECT_FALSE(attach(message_fence::parse("4711:w1#0:g")));
    EXPECT_FALSE(attach(message_fence::parse("0::")));
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportLease, UnclaimedMessageCannotBeAttached)
{
    harness_.publish("g", "m");
    EXPECT_FALSE(attach(message_fence::parse("1::g")));
    EXPECT_FALSE(attach(message_fence::parse("1:w1:g")));
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportLease, FenceWithTheWrongGroupCannotBeAttached)
{
    harness_.publish("g", "m");
    harness_.publish("h", "m");
    const message_fence right = claim_and_detach();
    EXPECT_FALSE(attach(message_fence(right.seq(), "h", right.token())));
    EXPECT_EQ(harness_.claim().value().group, "h");
    EXPECT_TRUE(ack(attach(right).value()));
}

TEST_P(TransportLease, ExtendMovesItsEnd)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim(for_seconds(10)).value();
    harness_.set_time(109);
    EXPECT_TRUE(harness_.extend(claimed, 10));
    harness_.set_time(119);
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(119.001);
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportLease, ExtendCanBringItsEndNearer)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim(for_seconds(1000)).value();
    EXPECT_TRUE(harness_.extend(claimed, 1));
    harness_.set_time(102);
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportLease, ExtendRevivesALapsedLeaseThatWasNotReclaimed)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim(for_seconds(10)).value();
    harness_.set_time(200);
    EXPECT_TRUE(harness_.extend(claimed, 10));
    EXPECT_EQ(harness_.claim_payload(), "none");
    EXPECT_TRUE(harness_.ack(claimed));
}

TEST_P(TransportLease, WallClockStepDoesNotFreeAHeldLeaseEarly)
{
    harness_.publish("g", "m");
    harness_.set_time(10'000);
    const auto claimed = harness_.claim(for_seconds(30)).value();
    harness_.set_wall(6'400);
    EXPECT_EQ(harness_.claim_payload(), "none");
    EXPECT_TRUE(harness_.ack(claimed));
}

TEST_P(TransportLease, MessagesSurviveReopening)
{
    harness_.publish("g", "e1");
    harness_.publish("g", "e2");
    harness_.reopen();
    EXPECT_THAT(harness_.serve(3), ElementsAre("e1", "e2", "none"));
}

TEST_P(TransportLease, LeaseSurvivesRestart)
{
    harness_.publish("g", "m");
    harness_.claim(for_seconds(10));
    harness_.reopen();
    EXPECT_EQ(harness_.claim_payload(), "none");
    harness_.set_time(110.001);
    EXPECT_EQ(harness_.claim_payload(), "m");
}

TEST_P(TransportLease, FenceSurvivesRestart)
{
    harness_.publish("g", "m");
    const message_fence fence = claim_and_detach();
    harness_.reopen();
    EXPECT_TRUE(ack(attach(fence).value()));
    harness_.set_time(1000);
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportLease, IsNewWithEveryClaim)
{
    harness_.publish("g", "m");
    const message_fence first = claim_and_detach("same worker");
    static_cast<void>(attach(first)); // given back
    db_.settle();
    db_.advance(std::chrono::seconds{6});
    const message_fence second = claim_and_detach("same worker");
    EXPECT_EQ(first.seq(), second.seq());
    EXPECT_NE(first.token(), second.token());
    EXPECT_TRUE(first.token().starts_with("same worker#"));
}

INSTANTIATE_TEST_SUITE_P(Used, TransportLease, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

class TransportUnpark : public support::harness_fixture {
protected:
    bool unpark(std::string_view group) { return db_.run(harness_.transport().unpark(group)); }

    /// Parks the oldest message of the group whose turn it is.
    void park(double delay) { EXPECT_TRUE(harness_.nack(harness_.claim().value(), delay)); }

    transport_group first_group() { return db_.run(harness_.transport().groups()).at(0); }
};

TEST_P(TransportUnpark, FreesAParkedGroupAtOnce)
{
    harness_.publish("g", "g1");
    harness_.publish("g", "g2");
    park(50);
    EXPECT_EQ(harness_.claim_payload(), "none");
    EXPECT_TRUE(unpark("g"));
    EXPECT_EQ(first_group().state, group_state::free);
    EXPECT_THAT(harness_.serve(3), ::testing::ElementsAre("g1", "g2", "none"));
}

TEST_P(TransportUnpark, FreesNoOtherGroup)
{
    harness_.publish("g", "g1");
    harness_.publish("h", "h1");
    park(50);
    park(50);
    EXPECT_TRUE(unpark("h"));
    EXPECT_EQ(harness_.claim_payload(), "h1");
    EXPECT_EQ(harness_.claim_payload(), "none");
}

TEST_P(TransportUnpark, WakesWaiters)
{
    harness_.publish("g", "g1");
    park(50);
    auto waiting = harness_.start_claim();
    EXPECT_FALSE(waiting.is_done());
    EXPECT_TRUE(unpark("g"));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "g1");
}

TEST_P(TransportUnpark, KeepsTheGroupsPlaceInTheRotation)
{
    harness_.publish("g", "g1");
    park(50);
    harness_.publish("h", "h1");
    EXPECT_TRUE(unpark("g"));
    EXPECT_THAT(harness_.serve(2), ::testing::ElementsAre("h1", "g1"));
}

TEST_P(TransportUnpark, LeavesALeaseAlone)
{
    harness_.publish("g", "g1");
    const auto claimed = harness_.claim().value();
    EXPECT_FALSE(unpark("g"));
    EXPECT_EQ(first_group().worker, "w1");
    EXPECT_EQ(first_group().until, support::at(130));
    EXPECT_TRUE(harness_.ack(claimed));
}

TEST_P(TransportUnpark, FindsNothingToDoInAFreeOrUnknownGroup)
{
    EXPECT_FALSE(unpark("g"));
    harness_.publish("g", "g1");
    EXPECT_FALSE(unpark("g"));
    EXPECT_FALSE(unpark("G"));
    EXPECT_EQ(harness_.claim_payload(), "g1");
}

TEST_P(TransportUnpark, FindsNothingToDoOnceTheDelayIsOver)
{
    harness_.publish("g", "g1");
    park(10);
    harness_.set_time(110);
    EXPECT_TRUE(unpark("g")) << "at its very end a park still holds";
    park(10);
    harness_.set_time(120.001);
    EXPECT_FALSE(unpark("g"));
    EXPECT_EQ(harness_.claim_payload(), "g1");
}

TEST_P(TransportUnpark, HappensWithItsTransactionOrNotAtAll)
{
    harness_.publish("g", "g1");
    park(50);
    const auto taken_back = [this](transaction& tx) {
        EXPECT_TRUE(harness_.transport().unpark(tx, "g"));
        throw std::runtime_error("taken back");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(taken_back)), std::runtime_error);
    EXPECT_EQ(harness_.claim_payload(), "none");

    auto waiting = harness_.start_claim();
    const auto work = [this](transaction& tx) { return harness_.transport().unpark(tx, "g"); };
    EXPECT_TRUE(db_.run(db_.database().transaction(work)));
    EXPECT_TRUE(waiting.is_done());
}

TEST_P(TransportUnpark, RefusesATransactionOfAnotherDatabase)
{
    support::manual_database elsewhere;
    const auto work = [this](transaction& tx) { return harness_.transport().unpark(tx, "g"); };
    auto refused = elsewhere.start(elsewhere.database().transaction(work));
    elsewhere.settle();
    EXPECT_EQ(refused.error(), make_error_code(errc::invalid_argument));
}

INSTANTIATE_TEST_SUITE_P(Used, TransportUnpark, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

} // namespace
