#include "conformance/transport_fixture.hpp"
#include "support/refusal.hpp"
#include "support/transport_harness.hpp"

#include <skein/error.hpp>
#include <skein/transaction.hpp>

#include <gmock/gmock.h>

#include <algorithm>
#include <string>

namespace {

using namespace skein;
using skein::support::operation;
using support::at_least;
using support::for_seconds;
using support::of_keys;

class TransportWaiting : public support::harness_fixture {
protected:
    /// The outcome of a started claim: a payload, "none" or "waits".
    template <class Result>
    static std::string outcome(support::operation<Result>& claim)
    {
        if (!claim.is_done()) {
            return "waits";
        }
        Result result = claim.result();
        if constexpr (std::is_same_v<Result, message>) {
            return kept(std::move(result));
        } else {
            return result ? kept(*std::move(result)) : "none";
        }
    }

    /// Keeps the lease: dropping the message would give it back.
    static std::string kept(message claimed)
    {
        std::string payload(claimed.payload());
        static_cast<void>(claimed.detach());
        return payload;
    }

    /// Lets the database notice what others have committed.
    void watch() { db_.advance(std::chrono::milliseconds{1}); }
};

TEST_P(TransportWaiting, ClaimSeesTheNextMessageOnceTheOneBeforeIsAcknowledged)
{
    harness_.publish("g", "e1");
    harness_.publish("g", "e2");
    const auto first = harness_.claim().value();
    auto claim = harness_.start_claim();
    EXPECT_EQ(outcome(claim), "waits");
    EXPECT_TRUE(harness_.ack(first));
    EXPECT_EQ(outcome(claim), "e2");
}

TEST_P(TransportWaiting, ClaimWakesWhenAnotherConnectionAcks)
{
    harness_.publish("g", "e1");
    harness_.publish("g", "e2");
    const auto first = other().claim().value();
    auto claim = harness_.start_claim();
    EXPECT_EQ(outcome(claim), "waits");
    EXPECT_TRUE(other().ack(first));
    db_.await_foreign_commit(claim);
    EXPECT_EQ(outcome(claim), "e2");
}

TEST_P(TransportWaiting, ClaimWakesWhenAMessageIsNacked)
{
    harness_.publish("g", "m");
    const auto first = harness_.claim().value();
    auto claim = harness_.start_claim();
    EXPECT_TRUE(harness_.nack(first));
    EXPECT_EQ(outcome(claim), "m");
}

TEST_P(TransportWaiting, ClaimWakesWhenALeaseEnds)
{
    harness_.publish("g", "m");
    harness_.claim(for_seconds(10));
    auto claim = harness_.start_claim();
    harness_.set_time(110);
    EXPECT_EQ(outcome(claim), "waits");
    harness_.set_time(110.000002);
    EXPECT_EQ(outcome(claim), "m");
}

TEST_P(TransportWaiting, ClaimWakesWhenALeaseOfAnotherConnectionLapses)
{
    harness_.publish("g", "m");
    auto claim = harness_.start_claim_within(0);
    EXPECT_EQ(outcome(claim), "m");
    auto waiting = harness_.start_claim();
    harness_.set_time(110);
    other().publish("h", "h1");
    EXPECT_EQ(other().claim_payload(for_seconds(5)), "h1");
    watch();
    EXPECT_EQ(outcome(waiting), "waits");
    harness_.set_time(115.000002);
    EXPECT_EQ(outcome(waiting), "h1");
}

TEST_P(TransportWaiting, ClaimWakesWhenAParkEnds)
{
    harness_.publish("g", "m");
    EXPECT_TRUE(harness_.nack(harness_.claim().value(), 5));
    auto claim = harness_.start_claim();
    harness_.set_time(105);
    EXPECT_EQ(outcome(claim), "waits");
    harness_.set_time(105.000002);
    EXPECT_EQ(outcome(claim), "m");
}

TEST_P(TransportWaiting, ClaimWakesEarlierWhenALeaseIsShortened)
{
    harness_.publish("g", "m");
    const auto first = harness_.claim(for_seconds(1000)).value();
    auto claim = harness_.start_claim();
    EXPECT_TRUE(harness_.extend(first, 10));
    harness_.set_time(110.000002);
    EXPECT_EQ(outcome(claim), "m");
}

TEST_P(TransportWaiting, ClaimSleepsOnWhenALeaseIsExtended)
{
    harness_.publish("g", "m");
    const auto first = harness_.claim(for_seconds(10)).value();
    auto claim = harness_.start_claim();
    harness_.set_time(109);
    EXPECT_TRUE(harness_.extend(first, 10));
    harness_.set_time(119);
    EXPECT_EQ(outcome(claim), "waits");
    harness_.set_time(119.000002);
    EXPECT_EQ(outcome(claim), "m");
}

TEST_P(TransportWaiting, FilteredClaimsDoNotBlockOtherWaiters)
{
    auto high = harness_.start_claim(at_least(3));
    auto keyed = harness_.start_claim(of_keys({"a"}));
    auto nothing = harness_.start_claim(of_keys({}));
    auto any = harness_.start_claim();
    harness_.publish("g", "plain");
    EXPECT_EQ(outcome(any), "plain");
    EXPECT_EQ(outcome(high), "waits");
    harness_.publish("h", "keyed", 0, "a");
    EXPECT_EQ(outcome(keyed), "keyed");
    harness_.publish("i", "high", 3);
    EXPECT_EQ(outcome(high), "high");
    EXPECT_EQ(outcome(nothing), "waits");
}

TEST_P(TransportWaiting, EveryWaiterIsServedByOneBurst)
{
    std::vector<support::operation<message>> claims;
    for (int iteration = 0; iteration < 20; ++iteration) {
        claims.push_back(harness_.start_claim());
    }
    for (int index = 0; index < 20; ++index) {
        other().publish("g" + std::to_string(index), std::to_string(index));
    }
    db_.await_foreign_commit(claims.back());

    std::vector<std::string> served;
    for (auto& claim : claims) {
        served.push_back(outcome(claim));
    }
    std::vector<std::string> all;
    for (int index = 0; index < 20; ++index) {
        all.push_back(std::to_string(index));
    }
    EXPECT_THAT(served, ::testing::ElementsAreArray(all));
}

TEST_P(TransportWaiting, TimeoutIsMeasuredByTheSteadyClock)
{
    auto claim = harness_.start_claim_within(5);
    harness_.set_wall(10'000);
    EXPECT_EQ(outcome(claim), "waits");
    harness_.set_wall(10);
    db_.advance(std::chrono::seconds{5});
    EXPECT_EQ(outcome(claim), "none");
}

TEST_P(TransportWaiting, AStepOfTheWallClockIsSeenBeforeLong)
{
    harness_.publish("g", "m");
    harness_.claim(for_seconds(3'600));
    auto claim = harness_.start_claim();
    harness_.set_wall(10'000);
    // Nothing notifies a process that its wall clock has stepped: it checks from time to time.
    db_.advance(std::chrono::minutes{1});
    db_.advance(std::chrono::seconds{3}); // the moment that the holder gets
    EXPECT_EQ(outcome(claim), "m");
}

TEST_P(TransportWaiting, CloseIsIdempotent)
{
    harness_.publish("g", "m");
    const auto claimed = harness_.claim().value();
    db_.run(db_.database().close());
    db_.run(db_.database().close());
    EXPECT_EQ(support::code_of([&] { harness_.publish("g", "m"); }), make_error_code(errc::closed));
    EXPECT_EQ(support::code_of([&] { harness_.claim(); }), make_error_code(errc::closed));
    EXPECT_EQ(support::code_of([&] { harness_.extend(claimed, 10); }),
              make_error_code(errc::closed));
    EXPECT_EQ(other().claim_payload(), "none") << "the lease goes on";
    EXPECT_NO_THROW(harness_.ack(claimed)) << "what is held can still be settled";
    EXPECT_EQ(support::code_of([&] { harness_.nack(claimed); }), make_error_code(errc::closed));
}

INSTANTIATE_TEST_SUITE_P(Used, TransportWaiting, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

class MessageWaiting : public conformance::transport_fixture {
protected:
    std::vector<support::operation<message>> start_claims(int count)
    {
        std::vector<support::operation<message>> started;
        for (int iteration = 0; iteration < count; ++iteration) {
            started.push_back(db_.start(transport_.claim()));
        }
        db_.settle();
        return started;
    }
};

TEST_F(MessageWaiting, WaitForARoutingKeyEndsWhenAMessageOfThatKeyComes)
{
    const std::vector<std::string> keys{"red", "green"};
    message_claim_options choosy;
    choosy.routing.keys = keys;
    auto waiting = db_.launch(transport_.claim(choosy));
    publish_options options;
    options.routing_key = "blue";
    db_.run(transport_.publish("b", "blue", options));
    EXPECT_FALSE(waiting.is_done());
    options.routing_key = "green";
    db_.run(transport_.publish("g", "green", options));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "green");
}

std::size_t done(const std::vector<support::operation<message>>& started)
{
    return static_cast<std::size_t>(std::count_if(started.begin(), started.end(),
                                                  [](const auto& wait) { return wait.is_done(); }));
}

TEST_F(MessageWaiting, HundredMessagesWakeExactlyAHundredWaiters)
{
    std::vector<support::operation<message>> waiting = start_claims(150);
    std::vector<operation<skein::published_message>> publishers;
    for (int index = 0; index < 100; ++index) {
        publishers.push_back(db_.start(transport_.publish(std::to_string(index), "m")));
    }
    db_.settle();
    EXPECT_EQ(done(waiting), 100u);
    EXPECT_TRUE(std::all_of(waiting.begin(), waiting.begin() + 100,
                            [](const auto& wait) { return wait.is_done(); }));
}

TEST_F(MessageWaiting, WaitersWithDifferentFiltersKeepTheirOrder)
{
    message_claim_options medium;
    medium.min_priority = 2;
    auto first = db_.start(transport_.claim(medium));
    auto second = db_.start(transport_.claim());
    auto third = db_.launch(transport_.claim(medium));
    publish("low", "low");
    publish_options priority;
    priority.priority = 3;
    db_.run(transport_.publish("high", "high", priority));
    EXPECT_TRUE(first.is_done());
    EXPECT_TRUE(second.is_done());
    EXPECT_FALSE(third.is_done());
}

TEST_F(MessageWaiting, WaitsOnTwoTransportsAreIndependent)
{
    skein::transport_options elsewhere;
    elsewhere.prefix = "elsewhere";
    const skein::transport second = db_.database().transport(elsewhere);
    auto local_claim = db_.start(transport_.claim());
    auto remote_claim = db_.launch(second.claim());
    db_.run(second.publish("g", "there"));
    EXPECT_FALSE(local_claim.is_done());
    EXPECT_TRUE(remote_claim.is_done());
}

TEST_F(MessageWaiting, CancelledWaitDoesNotBlockOthers)
{
    std::vector<operation<message>> waiting;
    for (int iteration = 0; iteration < 100; ++iteration) {
        waiting.push_back(db_.start(transport_.claim()));
    }
    db_.settle();
    std::vector<operation<skein::published_message>> published;
    for (int index = 0; index < 50; ++index) {
        waiting[static_cast<std::size_t>(2 * index)].cancel();
        published.push_back(db_.start(transport_.publish(std::to_string(index), "m")));
    }
    db_.settle();
    for (std::size_t index = 0; index < waiting.size(); ++index) {
        EXPECT_TRUE(waiting[index].is_done());
        EXPECT_EQ(waiting[index].has_failed(), index % 2 == 0);
    }
    EXPECT_EQ(leased(), 50U);
}

} // namespace
