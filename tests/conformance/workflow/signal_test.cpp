#include "conformance/workflow/workflow_fixture.hpp"
#include "support/refusal.hpp"

#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// Each job waits an hour for the signal "approval", and notes its value; -1 if there is none.
class Signals : public conformance::workflow_fixture {
protected:
    Signals()
    {
        workflow_ = [this](job& held) -> asio::awaitable<void> {
            const std::optional<int> value = co_await held.wait_for<int>("approval", 1h);
            received_.push_back(value.value_or(-1));
        };
    }

    std::vector<int> received_;
};

TEST_F(Signals, EarlierSignalEndsTheWaitAtOnce)
{
    EXPECT_TRUE(signal("approval", "7"));
    enqueue();
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(received_, ElementsAre(7));
}

TEST_F(Signals, OperatorEndsAWaitThatBeganBeforeTheClockWasSet)
{
    db_.clock().set_wall(clock::wall_time(1000s));
    const std::int64_t id = enqueue();
    EXPECT_EQ(work(), one_suspended);
    db_.clock().set_wall(clock::wall_time(1'800'000'000s));
    EXPECT_TRUE(db_.run(db_.database().end_wait(id)));
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(received_, ElementsAre(-1));
}

TEST_F(Signals, EndAWaitThatBeganBeforeTheClockWasSetBack)
{
    const clock::wall_time true_time = db_.now();
    db_.clock().set_wall(true_time + 24h * 365);
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    db_.clock().set_wall(true_time);
    EXPECT_EQ(work_after(1s), nothing);
    EXPECT_TRUE(signal("approval", "7"));
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(received_, ElementsAre(7));
}

TEST_F(Signals, WakeAllWhoWaitForThemInAnyQueueAndNobodyElse)
{
    enqueue();
    enqueue("1", {.concurrency = {.key = "tenant"}});
    enqueue("2", {.concurrency = {.key = "tenant"}});
    EXPECT_EQ(work().suspended, 3U);
    enqueue_other();
    EXPECT_EQ(db_.run(skein::testing::drain(others_, workflow_)), one_suspended);
    EXPECT_TRUE(signal("another"));
    EXPECT_EQ(work(), nothing);
    EXPECT_TRUE(signal("approval", "7"));
    EXPECT_EQ(work().finished, 3U);
    EXPECT_EQ(db_.run(skein::testing::drain(others_, workflow_)), one_finished);
    EXPECT_THAT(received_, ElementsAre(7, 7, 7, 7));
}

TEST_F(Signals, AreNotLostWhileTheHandlerUnwinds)
{
    enqueue();
    job held = claim();
    EXPECT_THROW(db_.run(held.wait_for("approval", 1h)), suspension);
    EXPECT_TRUE(signal("approval", "7"));
    EXPECT_TRUE(is_empty());
    held = job();
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(received_, ElementsAre(7));
}

TEST_F(Signals, SignalFromAnotherProcessWakesAWaitingClaim)
{
    const std::int64_t id = enqueue();
    EXPECT_EQ(work(), one_suspended);
    auto waiting = db_.launch(queue_.claim());
    support::manual_database other = db_.beside();
    EXPECT_TRUE(other.run(other.database().signal("approval", 7)));
    db_.await_foreign_commit(waiting);
    EXPECT_EQ(waiting.result().id(), id);
}

TEST_F(Signals, WakeARunningWorkerWithoutAnyTimePassing)
{
    enqueue();
    auto run = start(workflow_);
    EXPECT_TRUE(signal("approval", "7"));
    db_.settle();
    EXPECT_THAT(received_, ElementsAre(7));
    stop(run);
}

TEST_F(Signals, AreSentWithTheirTransactionOrNotAtAll)
{
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    const auto approve = [&](transaction& tx) { return db_.database().signal(tx, "approval", 7); };
    const auto approve_and_fail = [&](transaction& tx) {
        approve(tx);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(approve_and_fail)), std::runtime_error);
    EXPECT_EQ(work(), nothing);
    EXPECT_TRUE(db_.run(db_.database().transaction(approve)));
    EXPECT_EQ(work(), one_finished);
}

TEST_F(Signals, LateSignalIsIgnoredEvenIfNoWorkerHasSeenTheTimeout)
{
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(work_after(1h - 1ms), nothing);
    db_.advance(2ms);
    EXPECT_TRUE(signal("approval", "7"));
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(received_, ElementsAre(-1));
}

TEST_F(Signals, TimelySignalCountsEvenIfItExpiresDuringAPause)
{
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    db_.run(queue_.pause());
    EXPECT_TRUE(signal("approval", "7", 1s));
    db_.advance(2h);
    db_.run(db_.database().maintain_once());
    EXPECT_TRUE(signal("approval", "8"));
    EXPECT_EQ(work(), nothing);
    db_.run(queue_.resume());
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(received_, ElementsAre(7));
}

TEST_F(Signals, LaterAttemptsReplayTheStoredOutcomeOfAWait)
{
    enqueue();
    job held = claim();
    EXPECT_TRUE(signal("first", "1", 1s));
    EXPECT_EQ(db_.run(held.wait_for("first", 0s)), "1");
    EXPECT_EQ(db_.run(held.wait_for("second", 0s)), std::nullopt);
    EXPECT_EQ(db_.run(held.retry(1min)), retry_outcome::waiting);
    EXPECT_TRUE(signal("second", "2"));
    EXPECT_TRUE(is_empty()) << "a wait that has ended wakes nothing";
    db_.advance(1min);
    held = claim();
    EXPECT_EQ(db_.run(held.wait_for("first", 0s)), "1");
    EXPECT_EQ(db_.run(held.wait_for("second", 0s)), std::nullopt);
    EXPECT_EQ(db_.run(held.wait_for("second", 0s)), "2") << "this is another wait";
}

TEST_F(Signals, KeepTheirFirstValueUntilTheyExpire)
{
    EXPECT_TRUE(signal("approval", "7", 1min));
    EXPECT_FALSE(signal("approval", "8"));
    enqueue();
    EXPECT_EQ(work(), one_finished);
    db_.advance(1min);
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_TRUE(signal("approval", "9"));
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(received_, ElementsAre(7, 9));
}

TEST_F(Signals, AreRemovedByMaintenanceAfter400DaysUnlessTheyAreKeptForever)
{
    EXPECT_TRUE(signal("usual"));
    EXPECT_TRUE(signal("lasting", "1", forever));
    db_.advance(24h * 400 - 1s);
    EXPECT_EQ(db_.run(db_.database().maintain_once()).signals, 0U);
    db_.advance(1s);
    EXPECT_EQ(db_.run(db_.database().maintain_once()).signals, 1U);
    EXPECT_FALSE(signal("lasting"));
}

TEST_F(Signals, WaitsWithoutATimeoutAppearInExplanationsAndFindings)
{
    workflow_ = [](job& held) -> asio::awaitable<void> {
        co_await held.wait_for("approval-" + std::to_string(held.id()), forever);
    };
    const std::int64_t id = enqueue();
    const std::string name = "approval-" + std::to_string(id);
    EXPECT_EQ(work(), one_suspended);
    enqueue("1", {.due = 1h});
    EXPECT_EQ(work_after(24h * 400), one_suspended);
    EXPECT_EQ(reason_of(id, reason_kind::awaits_signal),
              "it waits for the signal \"" + name + "\" without a time limit");
    EXPECT_THAT(findings(), HasSubstr("in the queue \"q\", 2 jobs wait for a signal: job " +
                                      std::to_string(id) + " has waited for the signal \"" + name));
    EXPECT_TRUE(signal(name));
    EXPECT_EQ(work(), one_finished);
}

TEST_F(Signals, DoNotReviveACancelledJobAndReachARedrivenOne)
{
    const std::int64_t cancelled = enqueue();
    const std::int64_t dead = enqueue();
    EXPECT_EQ(work().suspended, 2U);
    EXPECT_TRUE(db_.run(queue_.cancel(cancelled)));
    kill_suspended(dead);
    EXPECT_TRUE(signal("approval", "7"));
    EXPECT_EQ(work(), nothing);
    EXPECT_EQ(findings(), "1 dead letter in the queue \"q\"\n");
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(dead)));
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(received_, ElementsAre(7));
}

TEST_F(Signals, WrongTypeFailsTheAttemptAndNamesTheSignal)
{
    EXPECT_TRUE(signal("approval", R"("yes")"));
    enqueue();
    EXPECT_THAT(work().failures.at(0).error,
                HasSubstr("the value of the signal 'approval' cannot be decoded"));
}

TEST_F(Signals, SecondWaitForAReceivedSignalMakesADeadLetterThatSaysWhy)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        for (int round = 1; round <= 5; ++round) {
            co_await held.step("ask", [&] { received_.push_back(round); });
            co_await held.wait_for("review", 1h);
        }
    };
    const std::int64_t id = enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(work_after(1h), one_suspended) << "a wait may be repeated after its limit";
    EXPECT_TRUE(signal("review"));
    EXPECT_EQ(work().dead, 1U);
    EXPECT_THAT(state_of(id), HasSubstr("'review', which it has already received"));
    EXPECT_THAT(received_, ElementsAre(1, 2, 3));
}

TEST_F(Signals, JobWithACorrectedPayloadWaitsForTheCorrectedName)
{
    workflow_ = [](job& held) -> asio::awaitable<void> {
        co_await held.wait_for(held.payload(), forever);
    };
    const std::int64_t id = enqueue("1");
    EXPECT_EQ(work(), one_suspended);
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2"})));
    EXPECT_TRUE(signal("2"));
    EXPECT_EQ(work(), one_finished);
}

TEST_F(Signals, InvalidArgumentsAreRefused)
{
    const database& db = db_.database();
    expect_refused("name: empty", [&] { return db.signal(""); });
    expect_refused("ttl", [&] { return db.signal("approval", "1", 0s); });
    expect_refused(errc::invalid_payload, "", [&] { return db.signal("approval", "{"); });
    EXPECT_TRUE(signal("approval"));
}

} // namespace
