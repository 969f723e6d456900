#include "conformance/transport_fixture.hpp"
#include "support/refusal.hpp"
#include "support/run_together.hpp"

#include <skein/dead_letters.hpp>
#include <skein/error.hpp>
#include <skein/transaction.hpp>

#include <gmock/gmock.h>

#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

static_assert(noexcept(message().payload()), "a text is not decoded");

class MessageLease : public conformance::transport_fixture {
protected:
    MessageLease() { publish("a", "1"); }
};

TEST_F(MessageLease, EndsWhenTheHandleIsDropped)
{
    {
        const message held = claim();
    }
    db_.settle();
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(MessageLease, SeveralAreReleasedAndExtendedTogether)
{
    publish("b", "2");
    std::vector<message> held = db_.run(transport_.claim_many(2));
    EXPECT_THAT(support::run_together(db_, held, [](message& one) { return one.extend(1h); }),
                ElementsAre(true, true));
    EXPECT_EQ(held[1].leased_until(), db_.now() + 1h);
    EXPECT_THAT(support::run_together(db_, held, [](message& one) { return one.nack(1s); }),
                ElementsAre(true, true));
    EXPECT_EQ(db_.run(transport_.counts()).parked, 2U);
    const std::vector<message> empty(1);
    EXPECT_THROW(support::throw_if_refused(transport_.ack_many(empty)), error);
}

TEST_F(MessageLease, LapsedMessageGetsItsTurnBesideBusyGroups)
{
    publish("second", "parked");
    for (int iteration = 0; iteration != 3; ++iteration) {
        publish("third", "busy");
    }
    static_cast<void>(claim({.visibility = 2s}).detach());
    EXPECT_TRUE(db_.run(claim().nack(1s)));
    EXPECT_TRUE(ack(claim()));
    db_.advance(3s);
    EXPECT_THAT(serve(), ElementsAre("1", "parked", "busy", "busy"));
}

TEST_F(MessageLease, ConcurrentExtendAckAndNackSettleTheMessageOnce)
{
    publish("a", "2");
    message held = claim();
    support::operation beat(db_.context(), held.extend(1h));
    db_.poll(1); // submits the heartbeat
    support::operation first(db_.context(), held.ack());
    support::operation second(db_.context(), held.nack(1h));
    db_.settle();
    EXPECT_TRUE(beat.result());
    EXPECT_TRUE(first.result());
    EXPECT_FALSE(second.result());
    EXPECT_THAT(serve(), ::testing::ElementsAre("2"));
}

TEST_F(MessageLease, ConcurrentAckParkAndNackEachSettleTheirOwnMessage)
{
    serve();
    std::vector<message> held;
    for (const char* group : {"acked", "parked", "released"}) {
        publish(group, group);
        held.push_back(claim());
    }
    publish("acked", "next");
    support::operation acked(db_.context(), held[0].ack());
    support::operation parked(db_.context(), held[1].nack(1h));
    support::operation released(db_.context(), held[2].nack());
    db_.settle();
    EXPECT_TRUE(acked.result() && parked.result() && released.result());
    EXPECT_THAT(serve(), ::testing::ElementsAre("next", "released"));
    db_.advance(1h + 1s);
    EXPECT_THAT(serve(), ::testing::ElementsAre("parked"));
}

class MessageHandle : public conformance::transport_fixture {
protected:
    MessageHandle()
    {
        publish("g", "m");
        message_ = claim();
    }

    message message_;
};

TEST_F(MessageHandle, DroppingTheHandleWakesAWaiter)
{
    auto waiting = db_.launch(transport_.claim());
    message_ = message();
    db_.settle();
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(MessageHandle, MovingTheHandleKeepsTheLease)
{
    message moved(std::move(message_));
    db_.settle();
    EXPECT_EQ(leased(), 1U);
    EXPECT_FALSE(message_); // NOLINT(bugprone-use-after-move)
    EXPECT_TRUE(db_.run(moved.ack()));
}

TEST_F(MessageHandle, SelfMoveKeepsTheLease)
{
    message& same = message_;
    message_ = std::move(same);
    db_.settle();
    EXPECT_TRUE(message_);
    EXPECT_EQ(leased(), 1U);
}

TEST_F(MessageHandle, IsReleasedWhenOverwritten)
{
    publish("other", "other");
    message_ = db_.run(transport_.claim());
    db_.settle();
    EXPECT_EQ(leased(), 1U);
    EXPECT_EQ(peek(), "m");
}

asio::awaitable<void> claim_and_throw(skein::transport queue)
{
    const message claimed = co_await queue.claim();
    throw std::runtime_error(std::string(claimed.payload()));
}

TEST_F(MessageHandle, IsReleasedWhenItsCoroutineThrows)
{
    publish("other", "thrown");
    EXPECT_THROW(db_.run(claim_and_throw(transport_)), std::runtime_error);
    db_.settle();
    db_.advance(6s);
    EXPECT_EQ(peek(), "thrown");
}

asio::awaitable<void> hold_a_message(skein::transport queue)
{
    const message claimed = co_await queue.claim();
    asio::steady_timer never(co_await asio::this_coro::executor, std::chrono::hours(1));
    co_await never.async_wait(asio::use_awaitable);
}

TEST_F(MessageHandle, IsReleasedWhenItsCoroutineIsDestroyed)
{
    publish("other", "held");
    {
        asio::io_context context;
        asio::co_spawn(context, hold_a_message(transport_), [](const std::exception_ptr&) {});
        context.poll();
        db_.settle();
        context.poll();
        EXPECT_EQ(leased(), 2U);
    }
    db_.settle();
    EXPECT_EQ(leased(), 1U);
    EXPECT_EQ(peek(), "held");
}

TEST_F(MessageHandle, IsReleasedIfItNeverReachesTheCaller)
{
    publish("other", "undelivered");
    {
        asio::io_context context;
        asio::co_spawn(context, hold_a_message(transport_), [](const std::exception_ptr&) {});
        context.poll();
        db_.settle();
        EXPECT_EQ(leased(), 2U); // the result is on its way
    }
    db_.settle();
    EXPECT_EQ(leased(), 1U);
    EXPECT_EQ(peek(), "undelivered");
}

TEST_F(MessageHandle, HasAFenceWithAnyBytesOfItsGroup)
{
    const std::string group("a\0:b", 4);
    db_.run(transport_.publish(group, "1"));
    const message_fence fence = db_.run(transport_.claim()).detach();
    EXPECT_TRUE(to_string(fence).ends_with(':' + group));
    EXPECT_EQ(db_.run(transport_.attach(fence)).value().group(), group);
}

TEST_F(MessageHandle, DetachingKeepsTheLease)
{
    const message_fence fence = message_.detach();
    EXPECT_FALSE(message_);
    message_ = message();
    db_.settle();
    EXPECT_EQ(leased(), 1U);
    message_ = db_.run(transport_.attach(fence)).value();
    EXPECT_TRUE(db_.run(message_.extend(60s)));
    EXPECT_TRUE(db_.run(message_.ack()));
    EXPECT_FALSE(db_.run(transport_.attach(fence)));
    EXPECT_EQ(stored(), 0U);
}

TEST_F(MessageHandle, CancelledAckIsStillCommitted)
{
    auto ack = db_.start(message_.ack());
    ack.cancel();
    db_.settle();
    EXPECT_EQ(ack.error(), support::operation_aborted);
    EXPECT_TRUE(message_);
    message_ = message();
    db_.settle();
    EXPECT_EQ(stored(), 0U);
}

TEST_F(MessageHandle, DroppingItLeavesAParkedMessageParked)
{
    EXPECT_TRUE(db_.run(message_.nack(10s)));
    message_ = message();
    db_.settle();
    EXPECT_FALSE(db_.run(transport_.try_claim()));
    db_.advance(11s);
    EXPECT_EQ(peek(), "m");
}

TEST_F(MessageHandle, NamedLeaseCanBeShortenedOrMadeUnlimited)
{
    message_ = message();
    message_ = claim({.visibility = 30s});
    EXPECT_TRUE(db_.run(message_.extend(std::chrono::hours::max())));
    EXPECT_EQ(message_.leased_until(), skein::clock::wall_time::max());
    EXPECT_TRUE(db_.run(message_.extend(0s)));
    db_.advance(1ms);
    EXPECT_EQ(peek(), "m");
}

TEST_F(MessageHandle, OutlivesItsDatabase)
{
    db_.drop_database();
    EXPECT_EQ(message_.payload(), "m");
    auto ack = db_.launch(message_.ack());
    EXPECT_TRUE(ack.result());
    message_ = message();
    db_.reopen();
    transport_ = db_.database().transport();
    EXPECT_EQ(stored(), 0U);
}

class AttachedMessage : public conformance::transport_fixture {
protected:
    std::optional<message> attach(const message_fence& fence)
    {
        return db_.run(transport_.attach(fence));
    }
};

TEST_F(AttachedMessage, HasTheFieldsOfTheOriginalClaim)
{
    const headers about{{"trace", "7"}};
    publish("a", "1", {.headers = about});
    const clock::wall_time end = db_.now() + 10s;
    const message_fence fence = claim({.visibility = 10s}).detach();
    db_.advance(1s);
    const message held = attach(fence).value();
    EXPECT_EQ(held.group(), "a");
    EXPECT_EQ(held.seq(), 1);
    EXPECT_EQ(held.payload(), "1");
    EXPECT_EQ(held.headers(), about);
    EXPECT_EQ(held.attempt(), 1);
    EXPECT_EQ(held.leased_until(), end);
}

TEST_F(AttachedMessage, IsAbsentAfterTheClaimHasEnded)
{
    publish("a", "1");
    const message_fence lapsed = claim({.visibility = 1s}).detach();
    EXPECT_FALSE(attach(message_fence(lapsed.seq(), "a", "another")));
    db_.advance(2s);
    const message_fence acked = claim().detach();
    EXPECT_FALSE(attach(lapsed));
    EXPECT_TRUE(ack(attach(acked).value()));
    EXPECT_FALSE(attach(acked));
}

TEST_F(AttachedMessage, FenceEscapesItsTokenButNotItsGroup)
{
    publish(":a:%25", "1");
    const message_fence fence = claim({.worker = "host:7%3A"}).detach();
    EXPECT_TRUE(to_string(fence).starts_with("1:host%3A7%253A#")) << to_string(fence);
    EXPECT_EQ(fence.group(), ":a:%25");
    EXPECT_EQ(attach(message_fence::parse(to_string(fence))).value().group(), ":a:%25");
}

TEST_F(AttachedMessage, NeedsAWellFormedFence)
{
    for (const std::string_view token_text :
         {"", "1", "1:t", ":t:g", "9223372036854775808:t:g", "+1:t:g", "-:t:g", "1x:t:g", "1:%:g",
          "1:t%3:g", "1:%41:g"}) {
        SCOPED_TRACE(token_text);
        support::expect_refused("fence: malformed; expected <seq>:<token>:<group>,",
                                [&] { return message_fence::parse(token_text); });
    }
}

TEST_F(AttachedMessage, IsGivenBackWhenItsHandleIsDropped)
{
    publish("a", "1");
    const message_fence fence = claim().detach();
    db_.settle();
    EXPECT_TRUE(is_empty());
    static_cast<void>(attach(fence));
    db_.settle();
    db_.advance(6s);
    EXPECT_EQ(claim().attempt(), 2) << "the attempt counts";
}

TEST_F(AttachedMessage, CanBeFinishedAfterItsLeaseHasLapsed)
{
    publish("a", "1");
    const message_fence fence = claim().detach();
    db_.advance(1h);
    EXPECT_TRUE(ack(attach(fence).value()));
    EXPECT_TRUE(is_empty());
}

} // namespace
