// A database object that has seen a reason why holders may be late gives them a moment.

#include "conformance/queue_fixture.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class LateHolder : public conformance::queue_fixture {
protected:
    void step_clock() { db_.clock().set_wall(db_.now() + 1h); }

    /// On a file, no heartbeat gets through meanwhile.
    void run_long_transaction()
    {
        db_.run(db_.database().transaction([this](transaction&) { db_.clock().advance(10s); }));
    }

    job claim_in_other_process()
    {
        return other_.run(other_.database().queue("q").try_claim({.visibility = 5s})).value();
    }

    /// Tries to claim a job and a message.
    static int take_leases(support::manual_database& taker)
    {
        const bool has_job = taker.run(taker.database().queue("q").try_claim()).has_value();
        const bool has_message = taker.run(taker.database().transport().try_claim()).has_value();
        return (has_job ? 1 : 0) + (has_message ? 1 : 0);
    }

    support::manual_database other_ = db_.beside();
};

TEST_F(LateHolder, KeepsItsJobAfterAStepOfTheClockWhileFreshJobsAreClaimed)
{
    enqueue();
    job held = claim_in_other_process();
    step_clock();
    const std::int64_t fresh = enqueue();
    const job taken = claim();
    EXPECT_EQ(taken.id(), fresh);
    db_.advance(2s);
    EXPECT_TRUE(is_empty());
    EXPECT_TRUE(other_.run(held.ack()));
}

TEST_F(LateHolder, LosesItsJobThreeSecondsAfterAStepOfTheClock)
{
    const std::int64_t id = enqueue();
    const job held = claim_in_other_process();
    step_clock();
    EXPECT_TRUE(is_empty());
    db_.advance(3s);
    EXPECT_EQ(claim().id(), id);
}

TEST_F(LateHolder, KeepsAJobInItsLastAttemptFromASweep)
{
    enqueue("null", {.max_attempts = 1});
    const job held = claim_in_other_process();
    step_clock();
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 0U);
}

TEST_F(LateHolder, GetsNoGraceIfItsLeaseLapsedBeforeTheClockStep)
{
    const std::int64_t id = enqueue();
    const job held = claim_in_other_process();
    db_.advance(6s);
    step_clock();
    EXPECT_EQ(claim().id(), id);
}

TEST_F(LateHolder, GetsGraceInATransportFirstClaimedFromAfterTheClockStep)
{
    const transport of_holder = other_.database().transport();
    other_.run(of_holder.publish("g", "1"));
    const message held = other_.run(of_holder.try_claim()).value();
    step_clock();
    enqueue();
    const transport of_taker = db_.database().transport();
    EXPECT_FALSE(db_.run(of_taker.try_claim()));
    db_.advance(3s);
    EXPECT_TRUE(db_.run(of_taker.try_claim()));
}

TEST_F(LateHolder, GetsOneGracePeriodAfterAJumpThatAStepBackHides)
{
    db_.clock().set_wall(support::at(1'800'000'000));
    enqueue();
    db_.run(db_.database().transport().publish("g", "1"));
    const named_lock of_taker = db_.database().lock("l");
    EXPECT_TRUE(db_.run(of_taker.try_acquire()));
    db_.advance(3s);

    db_.clock().set_wall(db_.now() - 61min);
    const job held_job = claim_in_other_process();
    const message held_message =
        other_.run(other_.database().transport().claim({.visibility = 5s}));
    const lock_guard guard = other_.run(other_.database().lock("l").acquire());
    step_clock();
    EXPECT_EQ(take_leases(db_), 0);
    EXPECT_FALSE(db_.run(of_taker.try_acquire()));

    db_.advance(5s);
    db_.clock().set_wall(db_.now() - 1s);
    EXPECT_EQ(take_leases(db_), 2);
    EXPECT_TRUE(db_.run(of_taker.try_acquire()));
}

TEST_F(LateHolder, GetsGraceFromAWaitingProcessIfTheClockGoesBackAndReturns)
{
    db_.clock().set_wall(support::at(1'800'000'000));
    enqueue();
    const auto waiting = db_.launch(db_.database().queue("idle").claim());
    db_.advance(3s);

    db_.clock().set_wall(db_.now() - 1h);
    job held = other_.run(other_.database().queue("q").claim({.visibility = 30s}));
    db_.pass(10s, 1s);
    step_clock();
    EXPECT_TRUE(is_empty());
    EXPECT_TRUE(other_.run(held.ack()));
}

TEST_F(LateHolder, KeepsAShortLeaseAfterAStepOfMoreThanACentury)
{
    db_.run(db_.database().transport().publish("g", "1"));
    const message held = other_.run(other_.database().transport().claim({.visibility = 500ms}));
    db_.clock().set_wall(db_.now() + std::chrono::years{120} + 900ms);
    EXPECT_EQ(take_leases(db_), 0);
}

TEST_F(LateHolder, ParkedMessageGetsNoGrace)
{
    const transport orders = db_.database().transport();
    db_.run(orders.publish("g", "1"));
    message parked = db_.run(orders.try_claim()).value();
    db_.run(parked.nack(10s));
    step_clock();
    EXPECT_TRUE(db_.run(orders.try_claim()));
}

TEST_F(LateHolder, GetsOneGracePeriodFromLongTransactionsEvenIfTheTakerRestarts)
{
    const std::int64_t id = enqueue();
    const job held = claim_in_other_process();
    if (db_.database().engine() == engine_kind::sqlite) {
        run_long_transaction();
        EXPECT_TRUE(is_empty());
    }
    db_.reopen();
    queue_ = db_.database().queue("q");
    run_long_transaction();
    EXPECT_EQ(claim().id(), id);
}

TEST_F(LateHolder, GetsAnotherGracePeriodAfterEachRenewal)
{
    enqueue();
    db_.run(db_.database().transport().publish("g", "1"));
    job held_job = claim_in_other_process();
    message held_message = other_.run(other_.database().transport().claim({.visibility = 2s}));
    for (int round = 0; round != 6; ++round) {
        const bool is_file = db_.database().engine() == engine_kind::sqlite;
        is_file ? run_long_transaction() : step_clock();
        if (round < 3) { // otherwise the holder comes first, and its new lease is about to lapse
            EXPECT_EQ(take_leases(db_), 0);
        }
        const auto length = round < 3 ? 2s : 1s;
        EXPECT_TRUE(other_.run(held_job.extend(length)));
        EXPECT_TRUE(other_.run(held_message.extend(length)));
        EXPECT_EQ(take_leases(db_), 0);
    }
}

TEST_F(LateHolder, GetsOneGracePeriodFromManyStepsAndTakers)
{
    enqueue();
    db_.run(db_.database().transport().publish("g", "1"));
    support::manual_database dead(db_.storage(), support::manual_database::quick(),
                                  std::make_shared<skein::testing::manual_clock>(db_.now()));
    const job held_job = dead.run(dead.database().queue("q").claim());
    const message held_message = dead.run(dead.database().transport().claim());
    const lock_guard guard = dead.run(dead.database().lock("l").acquire());
    for (int round = 0; round != 2; ++round) {
        step_clock();
        EXPECT_EQ(take_leases(db_), 0);
        EXPECT_FALSE(db_.run(db_.database().lock("l").try_acquire()));
        db_.advance(1500ms);
    }
    EXPECT_EQ(take_leases(other_), 2);
    EXPECT_TRUE(other_.run(other_.database().lock("l").try_acquire()));
}

TEST_F(LateHolder, LockHolderGetsTimeToNoticeAClockStep)
{
    const lock_guard guard = other_.run(other_.database().lock("l").try_acquire()).value();
    step_clock();
    const named_lock of_taker = db_.database().lock("l");
    EXPECT_FALSE(db_.run(of_taker.try_acquire()));
    db_.advance(3s);
    EXPECT_TRUE(db_.run(of_taker.try_acquire()));
}

} // namespace
