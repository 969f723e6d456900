// A job or a message stays with its handle, unless the user has named the length of its lease.

#include "conformance/queue_fixture.hpp"
#include "support/gate.hpp"

#include <skein/testing/drain.hpp>
#include <skein/worker.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// One job and one message, and a rival process that would like to have them.
class HeldLease : public conformance::queue_fixture {
protected:
    HeldLease() { db_.run(groups_.publish("g", "1")); }

    /// Returns how many of the two the rival gets. It keeps them.
    int rival_takes()
    {
        std::optional<job> one = rival_.run(rival_.database().queue("q").try_claim());
        std::optional<message> other = rival_.run(rival_.database().transport().try_claim());
        const int count = (one ? 1 : 0) + (other ? 1 : 0);
        if (one) {
            std::ignore = one->detach();
        }
        if (other) {
            std::ignore = other->detach();
        }
        return count;
    }

    /// Lets more time pass than the default lease of either, while the rival keeps trying.
    void expect_kept_for_long()
    {
        for (int minute = 0; minute != 7; ++minute) {
            db_.pass(1min, 5s);
            ASSERT_EQ(rival_takes(), 0) << "in minute " << minute;
        }
    }

    /// Expects that both leases have run out after the longer of the default lengths.
    void expect_lapse()
    {
        db_.pass(310s, 5s);
        EXPECT_EQ(rival_takes(), 2);
    }

    const transport groups_ = db_.database().transport();
    const std::int64_t id_ = enqueue("1", {.max_attempts = 2});
    support::manual_database rival_ = db_.beside();
};

TEST_F(HeldLease, OutlastsWorkThatTakesLongerThanItsLength)
{
    job held_job = db_.run(queue_.claim());
    message held_message = db_.run(groups_.claim());
    expect_kept_for_long();
    EXPECT_GT(held_job.leased_until(), db_.now());
    EXPECT_GT(held_message.leased_until(), db_.now());
    EXPECT_TRUE(db_.run(held_job.ack()));
    EXPECT_TRUE(db_.run(held_message.ack()));
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_F(HeldLease, IsRenewedForEachItemOfABulkClaim)
{
    enqueue();
    db_.run(groups_.publish("h", "2"));
    const std::vector<job> jobs = db_.run(queue_.claim_many(2));
    const std::vector<message> messages = db_.run(groups_.claim_many(2));
    ASSERT_EQ(jobs.size() + messages.size(), 4U);
    expect_kept_for_long();
}

TEST_F(HeldLease, IsNotRenewedBeforeAThirdOfItIsOver)
{
    const job first = claim();
    db_.pass(50s, 5s);
    const std::int64_t later = enqueue();
    const job second = claim();
    db_.pass(45s, 5s);
    EXPECT_EQ(info_of(id_).leased_until, support::at(400));
    db_.advance(5s);
    EXPECT_EQ(info_of(id_).leased_until, support::at(500));
    EXPECT_EQ(info_of(later).leased_until, support::at(450));
}

TEST_F(HeldLease, IsFixedIfTheClaimNamesIt)
{
    const job held_job = claim({.visibility = 300s});
    const message held_message = db_.run(groups_.claim({.visibility = 30s}));
    expect_lapse();
}

TEST_F(HeldLease, IsFixedIfTheQueueOrTransportNamesIt)
{
    const job held_job = db_.run(db_.database().queue("q", {.visibility = 300s}).claim());
    const message held_message = db_.run(db_.database().transport({.visibility = 30s}).claim());
    expect_lapse();
}

TEST_F(HeldLease, IsFixedAfterDetachAndAttach)
{
    const job_fence of_job = claim().detach();
    const message_fence of_message = db_.run(groups_.claim()).detach();
    const std::optional<job> held_job = db_.run(queue_.attach(of_job));
    const std::optional<message> held_message = db_.run(groups_.attach(of_message));
    ASSERT_TRUE(held_job && held_message);
    expect_lapse();
}

TEST_F(HeldLease, LapsesWhenItsProcessIsDead)
{
    support::manual_database dead = db_.beside(); // its context never runs again
    const job held_job = dead.run(dead.database().queue("q").claim());
    const message held_message = dead.run(dead.database().transport().claim());
    expect_lapse();
}

TEST_F(HeldLease, CannotBeShortenedWhileItIsRenewed)
{
    job held_job = claim();
    message held_message = db_.run(groups_.claim());
    EXPECT_TRUE(db_.run(held_job.extend(1s)));
    EXPECT_TRUE(db_.run(held_message.extend(1s)));
    EXPECT_EQ(held_job.leased_until(), support::at(400));
    EXPECT_EQ(held_message.leased_until(), support::at(130));
}

TEST_F(HeldLease, IsNotShortenedByARenewalOrASecondExtend)
{
    job held_job = claim();
    message held_message = db_.run(groups_.claim());
    EXPECT_TRUE(db_.run(held_job.extend(1h)));
    EXPECT_TRUE(db_.run(held_message.extend(1h)));
    db_.pass(200s, 5s);
    EXPECT_TRUE(db_.run(held_job.extend(1s)));
    EXPECT_TRUE(db_.run(held_message.extend(1s)));
    EXPECT_GE(info_of(id_).leased_until, support::at(3700));
    EXPECT_GE(held_message.leased_until(), support::at(3700));
}

TEST_F(HeldLease, IsRenewedAfterAStepOfTheClock)
{
    const job held_job = claim();
    const message held_message = db_.run(groups_.claim());
    db_.clock().set_wall(db_.now() + 1h);
    EXPECT_EQ(rival_takes(), 0) << "it grants a grace period";
    db_.pass(4s, 1s);
    EXPECT_EQ(rival_takes(), 0);
    expect_kept_for_long();
}

TEST_F(HeldLease, IsRenewedAfterTheDatabaseIsClosed)
{
    job held_job = claim();
    message held_message = db_.run(groups_.claim());
    db_.run(db_.database().close());
    expect_kept_for_long();
    EXPECT_TRUE(db_.run(held_job.ack()));
    EXPECT_TRUE(db_.run(held_message.ack()));
}

TEST_F(HeldLease, IsRenewedForAHandleThatWasMovedOutOfItsHandler)
{
    job kept_job;
    message kept_message;
    const auto keep_job = [&](job& held) -> asio::awaitable<void> {
        kept_job = std::move(held);
        co_return;
    };
    const auto keep_message = [&](message& held) -> asio::awaitable<void> {
        kept_message = std::move(held);
        co_return;
    };
    db_.run(skein::testing::drain(queue_, keep_job));
    db_.run(skein::testing::drain(groups_, keep_message));
    expect_kept_for_long();
    EXPECT_TRUE(db_.run(kept_job.ack()));
    EXPECT_TRUE(db_.run(kept_message.ack()));
}

TEST_F(HeldLease, CarriesProgressAndAStopRequestWithItsRenewals)
{
    job held = claim();
    held.set_progress(0.5, "half");
    EXPECT_TRUE(rival_.run(rival_.database().queue("q").request_stop(id_)));
    db_.pass(100s, 5s);
    EXPECT_TRUE(held.stop_requested());
    EXPECT_EQ(info_of(id_).progress, job_progress(0.5, "half"));
}

TEST_F(HeldLease, LeavesNoAlarmOnceNothingIsHeld)
{
    const std::size_t before = db_.clock().alarms();
    job held = claim();
    EXPECT_TRUE(db_.run(held.ack()));
    db_.pass(4s, 1s); // the ack is reported meanwhile
    EXPECT_EQ(db_.clock().alarms(), before);
}

TEST_F(HeldLease, RefusedDecisionWarnsIfTheLeaseHadRunOut)
{
    job held_job = claim({.visibility = 300s});
    message held_message = db_.run(groups_.claim({.visibility = 30s}));
    expect_lapse();
    EXPECT_FALSE(db_.run(held_job.ack()));
    EXPECT_FALSE(db_.run(held_message.nack()));
    const auto says_how_long = HasSubstr("its lease had run out; it was held for 310 s");
    EXPECT_THAT(db_.warnings(), ElementsAre(AllOf(HasSubstr("job 1 of 'q'"), says_how_long),
                                            AllOf(HasSubstr("message 1"), says_how_long)));
}

TEST_F(HeldLease, RefusedDecisionIsSilentIfTheJobWasCancelled)
{
    job held = claim();
    EXPECT_TRUE(rival_.run(rival_.database().queue("q").cancel(id_)));
    db_.pass(10min, 5s);
    EXPECT_FALSE(db_.run(held.ack()));
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

} // namespace
