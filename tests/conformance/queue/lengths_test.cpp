#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <cmath>
#include <iterator>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

using support::expect_refused;

/// Extremely long and short durations.
const std::chrono::seconds long_lengths[] = {
    std::chrono::years{200}, std::chrono::seconds{INT64_MAX - 100}, std::chrono::seconds::max()};

class QueueLengths : public conformance::queue_fixture {
protected:
    void expect_waiting_ends()
    {
        auto waiting = db_.launch(queue_.claim_within(5s));
        db_.advance(5s);
        EXPECT_TRUE(waiting.is_done());
        EXPECT_FALSE(waiting.result());
    }
};

TEST_F(QueueLengths, ADelayMayBeArbitrarilyLong)
{
    for (const std::chrono::seconds delay : long_lengths) {
        const std::int64_t id = enqueue("null", {.due = delay});
        EXPECT_EQ(state_of(id), "scheduled") << delay.count();
        expect_waiting_ends();
    }
    enqueue("null", {.due = clock::wall_time::max()});
    expect_waiting_ends();
}

const std::chrono::seconds short_lengths[] = {0s, -1s, -std::chrono::years{200},
                                              std::chrono::seconds::min()};

TEST_F(QueueLengths, ADelayThatIsNotPositiveMeansAtOnce)
{
    for (const std::chrono::seconds delay : short_lengths) {
        enqueue("null", {.due = delay});
        job claimed = claim();
        EXPECT_TRUE(db_.run(claimed.ack())) << delay.count();
    }
    enqueue("null", {.due = clock::wall_time::min()});
    EXPECT_TRUE(claim());
}

TEST_F(QueueLengths, AnExpiryMayBeArbitrarilyFar)
{
    for (const std::chrono::seconds length : long_lengths) {
        enqueue("null", {.expires_in = length});
        job claimed = claim();
        EXPECT_TRUE(db_.run(claimed.ack())) << length.count();
    }
}

TEST_F(QueueLengths, AJobThatExpiresAtOnceIsDeadLetteredUnclaimed)
{
    for (const std::chrono::seconds length : short_lengths) {
        const std::int64_t id = enqueue("null", {.expires_in = length});
        EXPECT_FALSE(db_.run(queue_.try_claim()));
        EXPECT_EQ(db_.run(db_.database().results().wait(id)).last_error, "expired")
            << length.count();
    }
}

TEST_F(QueueLengths, ALeaseMayBeArbitrarilyLong)
{
    for (const std::chrono::seconds length : long_lengths) {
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

TEST_F(QueueLengths, ZeroLeaseLastsUntilTheEndOfItsSecond)
{
    enqueue();
    job first = claim({.visibility = 0s});
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    db_.advance(1s);
    job second = claim();
    EXPECT_FALSE(db_.run(first.ack()));
    EXPECT_TRUE(db_.run(second.ack()));
}

TEST_F(QueueLengths, ANegativeLeaseIsRefused)
{
    enqueue();
    job claimed = claim();
    for (const std::chrono::seconds length :
         {-1s, std::chrono::seconds(-std::chrono::years{200}), std::chrono::seconds::min()}) {
        expect_refused("visibility",
                       [&] { return db_.database().queue("x", {.visibility = length}); });
        expect_refused("visibility", [&] { return queue_.claim({.visibility = length}); });
        expect_refused("visibility", [&] { return queue_.claim_many(3, {.visibility = length}); });
        expect_refused("visibility", [&] { return claimed.extend(length); });
    }
    EXPECT_EQ(claimed.leased_until(), db_.now() + 5min) << "the lease is as it was";
}

TEST_F(QueueLengths, ARetryOrSnoozeMayBeArbitrarilyLong)
{
    for (const std::chrono::seconds length : long_lengths) {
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
    for (const std::chrono::seconds length : short_lengths) {
        enqueue();
        job claimed = claim();
        EXPECT_EQ(db_.run(claimed.retry(length)), retry_outcome::waiting);
        claimed = claim();
        EXPECT_TRUE(db_.run(claimed.snooze(length)));
        claimed = claim();
        EXPECT_TRUE(db_.run(claimed.ack())) << length.count();
    }
}

TEST_F(QueueLengths, LeasesAndLifetimesAreRoundedUpToWholeSeconds)
{
    const std::int64_t id = enqueue("null", {.expires_in = 1001ms});
    EXPECT_EQ(info_of(id).expires_at, support::at(102));

    job claimed = claim({.visibility = 100ms});
    const clock::wall_time now = db_.now();
    EXPECT_EQ(claimed.leased_until(), now + 1s);
    EXPECT_TRUE(db_.run(claimed.extend(1500ms)));
    EXPECT_EQ(claimed.leased_until(), now + 2s);

    db_.advance(700ms);
    EXPECT_EQ(info_of(enqueue("null", {.expires_in = 1s})).expires_at, support::at(102));
}

TEST_F(QueueLengths, NanIsRefused)
{
    const duration none(std::nan(""));
    enqueue();
    job claimed = claim();
    expect_refused("visibility", [&] { return claimed.extend(none); });
    expect_refused("visibility", [&] { return queue_.claim({.visibility = none}); });
    EXPECT_THROW(support::throw_if_refused(claimed.retry(none)), error);
    EXPECT_THROW(support::throw_if_refused(claimed.snooze(none)), error);
    EXPECT_THROW(support::throw_if_refused(queue_.enqueue("1", {.due = none})), error);
    EXPECT_THROW(support::throw_if_refused(queue_.enqueue("1", {.expires_in = none})), error);
}

TEST_F(QueueLengths, ClaimCountMustBeOneToAThousand)
{
    for (const std::size_t max_count : {std::size_t{0}, std::size_t{1001}, SIZE_MAX}) {
        EXPECT_THROW(support::throw_if_refused(queue_.claim_many(max_count)), error);
        EXPECT_THROW(support::throw_if_refused(queue_.claim_many_within(0s, max_count)), error);
        EXPECT_THROW(support::throw_if_refused(queue_.claim_many_within(1s, max_count)), error);
    }
    const std::vector<new_job> jobs(1500, new_job{"null"});
    db_.run(queue_.enqueue_many(jobs));
    EXPECT_EQ(db_.run(queue_.claim_many(1000)).size(), 1000U);
}

TEST_F(QueueLengths, PrioritiesHaveSixtyFourBits)
{
    enqueue("1", {.priority = INT64_MIN});
    enqueue("2", {.priority = INT64_MAX});
    EXPECT_EQ(claim().payload(), "2");
}

} // namespace
