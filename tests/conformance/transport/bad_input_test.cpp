#include "support/manual_database.hpp"
#include "support/operation.hpp"
#include "support/platform/system.hpp"
#include "support/refusal.hpp"

#include <skein/error.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <limits>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using support::manual_database;
using ::testing::IsEmpty;

class TransportBadInput : public ::testing::Test {
protected:
    void expect_untouched()
    {
        EXPECT_FALSE(db_.run(transport_.try_claim()));
        EXPECT_EQ(db_.run(transport_.counts()).messages, 0U);
        EXPECT_EQ(db_.run(transport_.counts()).groups, 0U);
    }

    message claim(const message_claim_options& options = {})
    {
        db_.run(transport_.publish("g", "m"));
        return db_.run(transport_.claim(options));
    }

    support::manual_database db_;
    skein::transport transport_ = db_.database().transport();
};

TEST_F(TransportBadInput, IsNotRetryable)
{
    try {
        support::throw_if_refused(transport_.publish("g", "m", {.priority = 5}));
        ADD_FAILURE() << "accepted";
    } catch (const error& refused) {
        EXPECT_FALSE(refused.is_retryable());
    }
}

TEST_F(TransportBadInput, PrioritiesOutOfRangeAreRefused)
{
    for (const int priority : {-1, 5, std::numeric_limits<int>::max()}) {
        expect_refused("priority",
                       [&] { return transport_.publish("g", "m", {.priority = priority}); });
        expect_refused("min_priority",
                       [&] { return transport_.try_claim({.min_priority = priority}); });
        expect_refused("min_priority",
                       [&] { return transport_.claim({.min_priority = priority}); });
        expect_refused("min_priority",
                       [&] { return transport_.claim_within(1s, {.min_priority = priority}); });
    }
    const auto publish = [&](transaction& tx) {
        transport_.publish(tx, "g", "m", {.priority = 5});
    };
    EXPECT_THROW(db_.run(db_.database().transaction(publish)), error);
    expect_untouched();
}

constexpr double not_a_number = std::numeric_limits<double>::quiet_NaN();

constexpr double infinite = std::numeric_limits<double>::infinity();

TEST_F(TransportBadInput, InvalidVisibilityIsRefused)
{
    for (const duration visibility : {duration(-0.001), duration(not_a_number), duration(-infinite),
                                      duration::min(), duration(-1h)}) {
        expect_refused("visibility",
                       [&] { return db_.database().transport({.visibility = visibility}); });
        expect_refused("visibility", [&] { return transport_.claim({.visibility = visibility}); });
        expect_refused("visibility",
                       [&] { return transport_.try_claim({.visibility = visibility}); });
    }
    expect_untouched();
    message claimed = claim();
    expect_refused("visibility", [&] { return claimed.extend(-1s); });
    EXPECT_EQ(claimed.leased_until(), clock::wall_time(130s)) << "the lease is as it was";
    EXPECT_TRUE(db_.run(claimed.ack()));
}

TEST_F(TransportBadInput, NanTimeoutIsRefused)
{
    expect_refused("limit", [&] { return transport_.claim_within(duration(not_a_number)); });
}

TEST_F(TransportBadInput, NanDelayIsRefusedAndTheLeaseContinues)
{
    message claimed = claim();
    expect_refused("delay", [&] { return claimed.nack(duration(not_a_number)); });
    EXPECT_FALSE(db_.run(transport_.try_claim()));
    EXPECT_TRUE(db_.run(claimed.ack()));
}

/// Extremely long durations.
const duration longest_leases[] = {
    std::chrono::years{200},
    duration(std::chrono::nanoseconds::max()),
    duration(std::chrono::hours::max()),
    duration::max(),
    duration(infinite),
};

TEST_F(TransportBadInput, LeasesMayBeArbitrarilyLong)
{
    for (const duration length : longest_leases) {
        message claimed = claim({.visibility = length});
        EXPECT_GT(claimed.leased_until(), clock::wall_time(std::chrono::years{100}));
        EXPECT_FALSE(db_.run(transport_.try_claim()));
        auto waiting = db_.launch(transport_.claim_within(5s));
        db_.advance(5s);
        EXPECT_TRUE(waiting.is_done());
        EXPECT_FALSE(waiting.result());
        EXPECT_TRUE(db_.run(claimed.extend(length)));
        EXPECT_GT(claimed.leased_until(), clock::wall_time(std::chrono::years{100}));
        EXPECT_TRUE(db_.run(claimed.ack())) << length.count();
    }
}

TEST_F(TransportBadInput, DefaultLeaseMayBeArbitrarilyLong)
{
    for (const duration length : longest_leases) {
        const auto patient = db_.database().transport({.visibility = length});
        db_.run(patient.publish("g", "m"));
        message claimed = db_.run(patient.claim());
        EXPECT_FALSE(db_.run(patient.try_claim()));
        EXPECT_TRUE(db_.run(claimed.ack()));
    }
}

TEST_F(TransportBadInput, ParksMayBeArbitrarilyLong)
{
    int parked = 0;
    for (const duration length : longest_leases) {
        db_.run(transport_.publish("parked" + std::to_string(++parked), "parked"));
        message claimed = db_.run(transport_.claim());
        ASSERT_EQ(claimed.payload(), "parked");
        EXPECT_TRUE(db_.run(claimed.nack(length)));
        EXPECT_FALSE(db_.run(transport_.try_claim())) << length.count();
        auto waiting = db_.launch(transport_.claim_within(5s));
        db_.advance(std::chrono::years{50} / 10);
        EXPECT_TRUE(waiting.is_done());
        EXPECT_FALSE(waiting.result()) << length.count();
    }
    const auto groups = db_.run(transport_.groups({.state = group_state::parked}));
    EXPECT_EQ(groups.size(), std::size(longest_leases));
    for (const transport_group& group : groups) {
        EXPECT_GT(group.until, support::at(1'000'000'000));
    }
}

TEST_F(TransportBadInput, NackWithAZeroOrNegativeDelayRedeliversAtOnce)
{
    for (const duration delay :
         {duration(0), duration(-1e-300), duration(-1h), -duration::max(), duration(-infinite)}) {
        message claimed = claim();
        EXPECT_TRUE(db_.run(claimed.nack(delay)));
        message again = db_.run(transport_.claim());
        EXPECT_TRUE(db_.run(again.ack()));
    }
}

TEST_F(TransportBadInput, SmallestLeaseAndDelayAreNotRoundedToZero)
{
    message claimed = claim({.visibility = duration(std::numeric_limits<double>::denorm_min())});
    EXPECT_FALSE(db_.run(transport_.try_claim()));
    db_.advance(1ns * 1000);
    message again = db_.run(transport_.claim());
    EXPECT_FALSE(db_.run(claimed.ack()));
    EXPECT_TRUE(db_.run(again.nack(duration(std::numeric_limits<double>::denorm_min()))));
    EXPECT_FALSE(db_.run(transport_.try_claim()));
    db_.advance(1us);
    EXPECT_TRUE(db_.run(transport_.try_claim()));
}

TEST_F(TransportBadInput, APayloadOverTheDefaultLimitIsTooLarge)
{
    const support::unbacked_text large(1'000'000'001, support::unbacked_text::on_read::zeros);
    try {
        support::throw_if_refused(transport_.publish("g", large.view()));
        ADD_FAILURE() << "accepted";
    } catch (const error& refused) {
        EXPECT_EQ(refused.code(), make_error_code(errc::payload_too_large));
    }
    expect_untouched();
}

TEST_F(TransportBadInput, ArgumentsAreOwnedFromTheCallOn)
{
    std::optional<support::operation<skein::published_message>> publish;
    std::optional<support::operation<std::optional<message>>> claim;
    {
        std::string group = "a group whose name is not short at all";
        std::string payload = "a payload whose text is not short at all";
        std::string key = "a routing key whose text is not short at all";
        publish.emplace(db_.start(transport_.publish(group, payload, {.routing_key = key})));
        const std::string worker = "a worker whose name is not short at all";
        claim.emplace(
            db_.start(transport_.claim_within(1s, {.worker = worker, .routing = {.keys = {key}}})));
        group.assign(group.size(), '#');
        payload.assign(payload.size(), '#');
    }
    db_.settle();
    publish->result();
    const auto claimed = claim->result();
    ASSERT_TRUE(claimed);
    EXPECT_EQ(claimed->payload(), "a payload whose text is not short at all");
    EXPECT_EQ(claimed->group(), "a group whose name is not short at all");
    EXPECT_EQ(db_.run(transport_.groups()).at(0).worker, "a worker whose name is not short at all");
}

TEST_F(TransportBadInput, WallClockMayBeBeforeTheEpoch)
{
    db_.clock().set_wall(clock::wall_time(-1000s));
    message claimed = claim({.visibility = 10s});
    EXPECT_FALSE(db_.run(transport_.try_claim()));
    db_.advance(11s);
    message again = db_.run(transport_.claim());
    EXPECT_EQ(again.leased_until(), clock::wall_time(-959s));
    EXPECT_TRUE(db_.run(again.ack()));
}

class TransportPrefix : public ::testing::Test {
protected:
    static std::string claim(manual_database& database, const skein::transport& transport,
                             const message_claim_options& options = {})
    {
        const auto claimed = database.run(transport.try_claim(options));
        return claimed ? std::string(claimed->payload()) : "none";
    }
};

TEST_F(TransportPrefix, KeepsTransportsApart)
{
    manual_database database;
    const auto one = database.database().transport({.prefix = "one"});
    const auto two = database.database().transport({.prefix = "two"});
    EXPECT_NE(one, two);
    auto waiting = database.start(two.claim());
    database.run(one.publish("g", "m"));
    EXPECT_EQ(claim(database, two), "none");
    EXPECT_FALSE(waiting.is_done());
    EXPECT_EQ(claim(database, one), "m");
}

TEST_F(TransportPrefix, IsCaseInsensitive)
{
    manual_database database;
    const auto lower = database.database().transport({.prefix = "jobs"});
    const auto upper = database.database().transport({.prefix = "JOBS"});
    auto waiting = database.start(lower.claim());
    database.settle();
    database.run(upper.publish("g", "m"));
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(TransportPrefix, MustBeAShortIdentifier)
{
    manual_database database;
    const std::string too_long(31, 'x');
    for (const std::string_view prefix :
         {std::string_view(""), std::string_view("1abc"), std::string_view("has-dash"),
          std::string_view("has space"), std::string_view("a;drop"), std::string_view(too_long),
          std::string_view("a\0b", 3), std::string_view("SQLite_x")}) {
        expect_refused("prefix", [&] { return database.database().transport(prefix); });
    }
    EXPECT_THAT(database.run(database.database().inspect()).transports, IsEmpty());
}

TEST_F(TransportPrefix, MayBeAnyShortIdentifier)
{
    manual_database database;
    const std::string longest(30, 'x');
    for (const std::string_view prefix : {"a", "_", "_1", "Z9", longest.c_str(), "select"}) {
        const auto transport = database.database().transport(prefix);
        database.run(transport.publish("g", prefix));
        EXPECT_EQ(claim(database, transport), prefix);
    }
}

} // namespace
