// What all three waits have in common, and sleeps.

#include "conformance/workflow/workflow_fixture.hpp"
#include "support/refusal.hpp"

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

#include <array>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Sleeps : public conformance::workflow_fixture {
protected:
    Sleeps()
    {
        workflow_ = [](job& held) { return held.sleep("cool off", 1h); };
    }
};

TEST_F(Sleeps, EndExactlyAtTheirTimeAndUseNoAttempt)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(state_of(id), "suspended");
    EXPECT_EQ(info_of(id).attempts, 0);
    EXPECT_EQ(info_of(id).run_at, db_.now() + 1h);
    EXPECT_EQ(reason_of(id, reason_kind::sleeping), "it sleeps in \"cool off\" for another 60 min");
    EXPECT_EQ(work_after(1h - 1ms), nothing);
    EXPECT_EQ(work_after(1ms), one_finished);
    EXPECT_EQ(entries_, 2);
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_F(Sleeps, ZeroDurationDoesNotSuspend)
{
    workflow_ = [](job& held) -> asio::awaitable<void> {
        co_await held.sleep("none", 0s);
        co_await held.sleep("negative", -1s);
    };
    enqueue();
    EXPECT_EQ(work(), one_finished);
}

TEST_F(Sleeps, WeeklyLoopRunsOnAManualClock)
{
    int reminders = 0;
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        for (int day = 0; day != 7; ++day) {
            co_await held.step("remind", [&] { ++reminders; });
            co_await held.sleep("next day", 24h);
        }
    };
    enqueue();
    for (int day = 1; day <= 7; ++day) {
        EXPECT_EQ(work(), one_suspended);
        EXPECT_EQ(reminders, day);
        db_.advance(24h);
    }
    EXPECT_EQ(work(), one_finished);
    EXPECT_EQ(reminders, 7);
}

TEST_F(Sleeps, KeepTheirEndWhenTheJobIsMadeDueOrTheLengthChanges)
{
    const std::int64_t id = enqueue();
    EXPECT_EQ(work(), one_suspended);
    db_.advance(40min);
    workflow_ = [](job& held) { return held.sleep("cool off", 5h); };
    wake_early(id);
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(work_after(20min), one_finished);
}

TEST_F(Sleeps, RestartWhenTheJobStartsOver)
{
    const std::int64_t id = enqueue("1");
    EXPECT_EQ(work(), one_suspended);
    db_.advance(40min);
    EXPECT_TRUE(db_.run(queue_.change(id, {.starts_over = true})));
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(info_of(id).run_at, db_.now() + 1h);
}

TEST_F(Sleeps, KeepTheirEndThroughABootIn1970)
{
    const clock::wall_time boot_time = db_.now();
    const clock::wall_time true_time = boot_time + std::chrono::years{60};
    db_.clock().set_wall(true_time);
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    db_.clock().set_wall(boot_time);
    EXPECT_EQ(work_after(2h), nothing);
    db_.clock().set_wall(true_time + 59min);
    EXPECT_EQ(work(), nothing);
    EXPECT_EQ(work_after(1min), one_finished);
}

TEST_F(Sleeps, AndOtherWaitsKeepTheirEndIfTheClockIsSetWhileTheHandlerUnwinds)
{
    const std::array awaited{enqueue_other()};
    const std::array<handler_type, 3> waits{
        [](job& held) { return held.sleep("cool off", 1h); },
        [](job& held) -> asio::awaitable<void> { co_await held.wait_for("approval", 1h); },
        [&awaited](job& held) -> asio::awaitable<void> { co_await held.wait_all(awaited, 1h); }};
    for (const handler_type& wait : waits) {
        const clock::wall_time true_time = db_.now() + std::chrono::years{60};
        db_.clock().set_wall(true_time);
        workflow_ = wait;
        const std::int64_t id = enqueue();
        EXPECT_EQ(work(), one_suspended);

        db_.clock().set_wall(true_time - 10s);
        wake_early(id);
        workflow_ = [&](job& held) -> asio::awaitable<void> {
            try {
                co_await wait(held);
            } catch (const suspension&) {
                db_.clock().set_wall(true_time);
                throw;
            }
        };
        EXPECT_EQ(work().finished, 0U);
        EXPECT_EQ(info_of(id).run_at, true_time + 1h);
        EXPECT_EQ(work_after(1h), one_finished);
    }
}

TEST_F(Sleeps, ThatBeganInTheFutureBeginAgainAfterARepair)
{
    const clock::wall_time true_time = db_.now() + std::chrono::years{60};
    db_.clock().set_wall(true_time);
    enqueue();
    db_.clock().set_wall(true_time + std::chrono::days{365});
    EXPECT_EQ(work(), one_suspended);
    db_.clock().set_wall(true_time);
    EXPECT_EQ(work_after(2h), nothing);
    EXPECT_EQ(db_.run(db_.database().repair_future_times()), 1U);
    EXPECT_EQ(work_after(59min), nothing);
    EXPECT_EQ(work_after(1min), one_finished);
}

TEST_F(Sleeps, ThatBeganIn1970EndWhenTheClockIsSet)
{
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    db_.clock().set_wall(db_.now() + std::chrono::years{60});
    EXPECT_EQ(work(), one_finished);
}

TEST_F(Sleeps, FreeThePlaceInAConcurrencyKeyButKeepAUniqueKeyThatHoldsWhileRunning)
{
    const enqueue_options options{.unique = {.key = "order", .holds_while_running = true},
                                  .concurrency = {.key = "tenant"}};
    const std::int64_t sleeper = enqueue("1", options);
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(enqueue("2", options), sleeper);
    enqueue("3", {.concurrency = {.key = "tenant"}});
    EXPECT_THAT(serve(), ElementsAre("3"));
}

TEST_F(Sleeps, GoOnThroughTheDeathAndRedriveOfTheirJob)
{
    const std::int64_t id = enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(work_after(20min), nothing);
    kill_suspended(id);
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(work_after(40min), one_finished);
}

TEST_F(Sleeps, DoNotCountTowardTheTimeLimitAndEndUnderARunningWorker)
{
    const std::int64_t id = enqueue();
    auto run = start(workflow_, {.concurrency = 1, .time_limit = 1s});
    EXPECT_EQ(state_of(id), "suspended");
    db_.advance(1h);
    EXPECT_EQ(state_of(id), "gone");
    stop(run);
}

TEST_F(Sleeps, LaterRetryDelayIsNotExplainedAsASleep)
{
    const std::int64_t id = enqueue();
    EXPECT_EQ(work(), one_suspended);
    wake_early(id);
    job held = claim();
    EXPECT_EQ(db_.run(held.retry(1min)), retry_outcome::waiting);
    EXPECT_EQ(reason_of(id, reason_kind::sleeping), "");
    EXPECT_THAT(reason_of(id, reason_kind::given_back), HasSubstr("60 s"));
}

class Suspensions : public conformance::workflow_fixture {};

TEST_F(Suspensions, RefuseAnotherDueTimeUntilTheWaitIsOver)
{
    const job_ids other{enqueue_other()};
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        if (held.payload() == "1") {
            co_await held.sleep("nap", 1h);
        } else if (held.payload() == "2") {
            co_await held.wait_for<int>("go", 1h);
        } else {
            co_await held.wait_all(other);
        }
    };
    const job_ids waiting{enqueue("1"), enqueue("2"), enqueue("3")};
    enqueue("4", {.due = 1h});
    EXPECT_EQ(work().suspended, 3U);
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.due = 2h})), 1U);
    for (const std::int64_t id : waiting) {
        EXPECT_FALSE(db_.run(queue_.change(id, {.priority = 5, .due = 0s})));
        EXPECT_EQ(db_.run(queue_.find(id))->priority, 0);
        EXPECT_TRUE(db_.run(queue_.change(id, {.priority = 5})));
    }
    EXPECT_EQ(work(), nothing);
    EXPECT_TRUE(db_.run(db_.database().end_wait(waiting[0])));
    EXPECT_TRUE(db_.run(queue_.change(waiting[0], {.due = 0s})));
    EXPECT_EQ(work(), one_finished);
    EXPECT_TRUE(db_.run(queue_.change(waiting[1], {.due = 0s, .starts_over = true})));
    EXPECT_EQ(work(), one_suspended);
}

TEST_F(Suspensions, AreNotCaughtAsStandardExceptions)
{
    workflow_ = [](job& held) -> asio::awaitable<void> {
        try {
            co_await held.sleep("nap", 1s);
        } catch (const std::exception&) {
            ADD_FAILURE();
        }
    };
    enqueue();
    EXPECT_EQ(work(), one_suspended);
}

TEST_F(Suspensions, CaughtSuspensionRunsNoStepAndIsNeverASuccess)
{
    int refunds = 0;
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        bool has_failed = false;
        try {
            co_await held.sleep("nap", 1s);
        } catch (...) {
            has_failed = true;
        }
        if (has_failed && held.payload() == "2") {
            co_await held.step("refund", [&] { ++refunds; });
        } else if (has_failed && held.payload() == "3") {
            throw permanent_failure("something went wrong");
        } else if (has_failed && held.payload() == "4") {
            co_await held.ack();
        } else if (has_failed && held.payload() == "5") {
            co_await held.retry(0s);
        } else if (has_failed && held.payload() == "6") {
            co_await held.fail("something went wrong");
        }
    };
    for (const char* reaction : {"1", "2", "3", "4", "5", "6"}) {
        enqueue(reaction, {.max_attempts = 1});
    }
    EXPECT_EQ(work(), (skein::testing::drain_counts{.suspended = 4, .settled = 2}));
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("has caught its suspension")));
    EXPECT_EQ(work_after(1s).finished, 6U);
    EXPECT_EQ(refunds, 0);
}

TEST_F(Suspensions, TwoConcurrentWaitsMakeADeadLetterThatSaysWhy)
{
    workflow_ = [](job& held) -> asio::awaitable<void> {
        using namespace asio::experimental::awaitable_operators;
        auto nap = held.sleep("nap", 1s);
        auto approval = held.wait_for("approval", 1h);
        try {
            if (held.payload() == "1") {
                co_await (std::move(nap) || std::move(approval));
            } else {
                co_await (std::move(nap) && std::move(approval));
            }
        } catch (...) { // NOLINT(bugprone-empty-catch): even this must not make it a success
        }
    };
    const job_ids ids{enqueue("1"), enqueue("2")};
    EXPECT_EQ(work(), (skein::testing::drain_counts{.dead = 2}));
    for (const std::int64_t id : ids) {
        EXPECT_THAT(state_of(id), HasSubstr("a job has one step or wait at a time"));
    }
}

TEST_F(Suspensions, WaitThatRacesATimerFreesItsSlotAndMakesADeadLetterThatSaysWhy)
{
    const job_ids ids{enqueue_other()};
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        using namespace asio::experimental::awaitable_operators;
        auto wait = support::detail::drop_result(held.wait_all(ids));
        auto timer = gate_.pass();
        co_await (std::move(wait) || std::move(timer));
    };
    const std::int64_t id = enqueue();
    auto run = start(workflow_);
    db_.pass(2s, 500ms);
    EXPECT_THAT(state_of(id), HasSubstr("pass a time limit to wait_for or wait_all"));
    stop(run);
}

TEST_F(Suspensions, ManuallyClaimedJobIsSuspendedWhenItIsDropped)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    std::vector<job> held;
    held.push_back(claim());
    EXPECT_THROW(db_.run(held[0].sleep("nap", 1min)), suspension);
    expect_refused("cannot be acknowledged", [&] { return held[0].ack(); });
    expect_refused("cannot be acknowledged", [&] { return queue_.ack_many(held); });
    EXPECT_EQ(state_of(id), "processing");
    held.clear();
    db_.settle();
    EXPECT_EQ(state_of(id), "suspended");
    EXPECT_EQ(info_of(id).run_at, db_.now() + 1min);
}

TEST_F(Suspensions, SuspensionThrownByTheHandlerIsAFailure)
{
    workflow_ = [](job&) -> asio::awaitable<void> {
        throw suspension();
        co_return;
    };
    enqueue();
    EXPECT_THAT(work().failures.at(0).error, HasSubstr("does not belong to its job"));
}

} // namespace
