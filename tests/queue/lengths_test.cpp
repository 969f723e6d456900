#include "queue/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <asio/steady_timer.hpp>

#include <cmath>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using std::chrono::seconds;
using support::expect_refused;

/// Extremely long and short durations.
const seconds long_lengths[] = {std::chrono::years{200}, seconds{INT64_MAX - 100}, seconds::max()};
const seconds short_lengths[] = {0s, -1s, -std::chrono::years{200}, seconds::min()};

class QueueLengths : public support::queue_fixture {
protected:
    void expect_waiting_ends()
    {
        auto waiting = db_.start(queue_.claim_within(5s));
        db_.settle();
        db_.advance(5s);
        EXPECT_TRUE(waiting.is_done());
        EXPECT_FALSE(waiting.result());
    }
};

TEST_F(QueueLengths, ADelayMayBeAsLongAsOneLikes)
{
    for (const seconds delay : long_lengths) {
        const std::int64_t id = enqueue("null", {.delay = delay});
        EXPECT_EQ(state_of(id), "scheduled") << delay.count();
        expect_waiting_ends();
    }
    enqueue("null", {.run_at = clock::wall_time::max()});
    expect_waiting_ends();
}

TEST_F(QueueLengths, ADelayThatIsNotPositiveMeansAtOnce)
{
    for (const seconds delay : short_lengths) {
        enqueue("null", {.delay = delay});
        job claimed = claim();
        EXPECT_TRUE(db_.run(claimed.ack())) << delay.count();
    }
    enqueue("null", {.run_at = clock::wall_time::min()});
    EXPECT_TRUE(claim());
}

TEST_F(QueueLengths, AnExpiryMayBeAsFarAsOneLikes)
{
    for (const seconds length : long_lengths) {
        enqueue("null", {.expires_in = length});
        job claimed = claim();
        EXPECT_TRUE(db_.run(claimed.ack())) << length.count();
    }
}

TEST_F(QueueLengths, WhatExpiresAtOnceIsDeadAtOnce)
{
    for (const seconds length : short_lengths) {
        const std::int64_t id = enqueue("null", {.expires_in = length});
        EXPECT_FALSE(db_.run(queue_.try_claim()));
        EXPECT_EQ(state_of(id), "dead: expired") << length.count();
    }
}

TEST_F(QueueLengths, ALeaseMayBeAsLongAsOneLikes)
{
    for (const seconds length : long_lengths) {
        enqueue();
        job claimed = claim({.visibility = length});
        EXPECT_GT(claimed.leased_until(), clock::wall_time(std::chrono::years{100}));
        expect_waiting_ends();
        EXPECT_TRUE(db_.run(claimed.extend(length)));
        EXPECT_GT(claimed.leased_until(), clock::wall_time(std::chrono::years{100}));
        expect_waiting_ends();
        EXPECT_TRUE(db_.run(claimed.ack())) << length.count();
    }
}

TEST_F(QueueLengths, ALeaseOfNoLengthHoldsInItsSecond)
{
    enqueue();
    job first = claim({.visibility = 0s});
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    db_.advance(1s);
    job second = claim();
    EXPECT_FALSE(db_.run(first.ack()));
    EXPECT_TRUE(db_.run(second.ack()));
}

TEST_F(QueueLengths, ANegativeLeaseIsToldAtTheCall)
{
    enqueue();
    job claimed = claim();
    const std::vector<job> none;
    for (const seconds length : {-1s, seconds(-std::chrono::years{200}), seconds::min()}) {
        expect_refused("visibility",
                       [&] { return db_.database().queue("x", {.visibility = length}); });
        expect_refused("visibility", [&] { return queue_.claim({.visibility = length}); });
        expect_refused("visibility", [&] { return queue_.claim_many(3, {.visibility = length}); });
        expect_refused("visibility", [&] { return claimed.extend(length); });
        expect_refused("visibility", [&] { return queue_.extend_many(none, length); });
    }
    EXPECT_EQ(claimed.leased_until(), db_.clock().wall_now() + 5min) << "the lease is as it was";
}

TEST_F(QueueLengths, ARetryOrSnoozeMayBeAsLongAsOneLikes)
{
    for (const seconds length : long_lengths) {
        const std::int64_t id = enqueue();
        job claimed = claim();
        EXPECT_EQ(db_.run(claimed.retry(length)), retry_outcome::waiting);
        EXPECT_EQ(state_of(id), "scheduled");
        enqueue();
        claimed = claim();
        EXPECT_TRUE(db_.run(claimed.snooze(length)));
        expect_waiting_ends();
    }
}

TEST_F(QueueLengths, ARetryOrSnoozeThatIsNotPositiveIsAtOnce)
{
    for (const seconds length : short_lengths) {
        enqueue();
        job claimed = claim();
        EXPECT_EQ(db_.run(claimed.retry(length)), retry_outcome::waiting);
        claimed = claim();
        EXPECT_TRUE(db_.run(claimed.snooze(length)));
        claimed = claim();
        EXPECT_TRUE(db_.run(claimed.ack())) << length.count();
    }
}

TEST_F(QueueLengths, OfFractionsAreRoundedUpToWholeSeconds)
{
    const std::int64_t id = enqueue("null", {.delay = 500ms, .expires_in = 1001ms});
    const auto times = [&] {
        return value("SELECT run_at || ' ' || expires_at FROM _honker_live WHERE id = " +
                     std::to_string(id));
    };
    EXPECT_EQ(times(), "101 102");
    EXPECT_TRUE(db_.run(queue_.change(id, {.delay = 1500ms})));
    EXPECT_EQ(times(), "102 102");
    EXPECT_TRUE(db_.run(queue_.cancel(id)));

    enqueue();
    job claimed = claim({.visibility = 100ms});
    const clock::wall_time now = db_.clock().wall_now();
    EXPECT_EQ(claimed.leased_until(), now + 1s);
    EXPECT_TRUE(db_.run(claimed.extend(1500ms)));
    EXPECT_EQ(claimed.leased_until(), now + 2s);
    EXPECT_EQ(db_.run(claimed.retry(500ms)), retry_outcome::waiting);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    db_.advance(1s);
    claimed = claim();
    EXPECT_TRUE(db_.run(claimed.snooze(0.5min + 1us)));
    EXPECT_EQ(value("SELECT run_at FROM _honker_live"), "132");
}

TEST_F(QueueLengths, ThatAreNoNumberAreRefused)
{
    const duration none(std::nan(""));
    enqueue();
    job claimed = claim();
    expect_refused("visibility", [&] { return claimed.extend(none); });
    expect_refused("visibility", [&] { return queue_.claim({.visibility = none}); });
    EXPECT_THROW(static_cast<void>(claimed.retry(none)), error);
    EXPECT_THROW(static_cast<void>(claimed.snooze(none)), error);
    EXPECT_THROW(static_cast<void>(queue_.enqueue("1", {.delay = none})), error);
    EXPECT_THROW(static_cast<void>(queue_.enqueue("1", {.expires_in = none})), error);
}

TEST_F(QueueLengths, MostIsOneToAThousand)
{
    for (const std::size_t most : {std::size_t{0}, std::size_t{1001}, SIZE_MAX}) {
        EXPECT_THROW(static_cast<void>(queue_.claim_many(most)), error);
        EXPECT_THROW(static_cast<void>(queue_.claim_many_within(0s, most)), error);
        EXPECT_THROW(static_cast<void>(queue_.claim_many_within(1s, most)), error);
    }
    const std::vector<new_job> jobs(1500, new_job{"null"});
    db_.run(queue_.enqueue_many(jobs));
    EXPECT_EQ(db_.run(queue_.claim_many(1000)).size(), 1000U);
}

TEST_F(QueueLengths, PrioritiesAreOfSixtyFourBits)
{
    enqueue("1", {.priority = INT64_MIN});
    enqueue("2", {.priority = INT64_MAX});
    EXPECT_EQ(claim().payload(), "2");
}

} // namespace
