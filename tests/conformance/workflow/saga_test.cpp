// A step succeeds, is tried again, or has failed for good. Unless a test says otherwise, a handler
// catches one type by its name, and has no other clause.

#include "conformance/workflow/workflow_fixture.hpp"
#include "support/refusal.hpp"

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)
#include <sqlite3.h>

#include <deque>
#include <exception>
#include <stdexcept>
#include <utility>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct service_down : std::runtime_error {
    service_down() : runtime_error("HTTP 503") {}
};

/// An order is charged and shipped. If shipping fails for good, it is refunded. A sleep follows, so
/// that each handler is called once more. Jobs have three attempts.
class Sagas : public conformance::workflow_fixture {
protected:
    Sagas()
    {
        workflow_ = [this](job& held) -> asio::awaitable<void> {
            co_await note(held, "charge");
            bool is_shipped = true;
            try {
                co_await ship_(held);
            } catch (const step_failure& failure) {
                caught_.push_back(failure.step() + ": " + failure.message());
                is_shipped = false;
            }
            if (!is_shipped) {
                co_await note(held, "refund");
            }
            co_await held.sleep("survey", 1h);
        };
    }

    asio::awaitable<void> note(job& held, const char* effect)
    {
        return held.step(effect, [this, effect] { effects_.emplace_back(effect); });
    }

    /// Lets the next calls of `ship` throw.
    template <class Exception>
    void fail_with(const Exception& failure, std::size_t count = 1)
    {
        failures_.insert(failures_.end(), count, std::make_exception_ptr(failure));
    }

    void ship()
    {
        if (!failures_.empty()) {
            const std::exception_ptr failure = failures_.front();
            failures_.pop_front();
            std::rethrow_exception(failure);
        }
        effects_.emplace_back("ship");
    }

    void redrive(std::int64_t id) { EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id))); }

    std::deque<std::exception_ptr> failures_;
    handler_type ship_ = [this](job& held) { return held.step("ship", [this] { ship(); }); };
    std::vector<std::string> effects_;
    std::vector<std::string> caught_;
};

// ---- A step is tried again ----------------------------------------------------------------------

TEST_F(Sagas, PassingFailureIsTriedAgainWithoutCompensation)
{
    fail_with(service_down(), 2);
    const std::int64_t id = enqueue();
    EXPECT_EQ(work().failures.at(0).error, "HTTP 503");
    EXPECT_EQ(work(), nothing) << "it backs off";
    EXPECT_EQ(work_after(1s).failures.at(0).attempt, 2);
    EXPECT_THAT(steps_of(id), ElementsAre("function charge"));
    EXPECT_EQ(work_after(1s), one_suspended);
    EXPECT_THAT(effects_, ElementsAre("charge", "ship"));
    EXPECT_THAT(caught_, IsEmpty());
}

TEST_F(Sagas, HandlerNeverSeesTheExceptionOfItsStep)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        try {
            co_await ship_(held);
        } catch (const service_down&) {
            caught_.emplace_back("its own type");
        }
        co_await note(held, "mark as delayed");
    };
    fail_with(service_down(), 3);
    const std::int64_t id = enqueue();
    auto run = start(workflow_);
    db_.pass(1min, 1s);
    EXPECT_EQ(state_of(id), "dead: the step 'ship' has failed: HTTP 503");
    EXPECT_THAT(effects_, IsEmpty());
    redrive(id);
    db_.settle();
    stop(run);
    EXPECT_THAT(effects_, ElementsAre("ship", "mark as delayed"));
    EXPECT_THAT(caught_, IsEmpty());
}

TEST_F(Sagas, CatchingEverythingDoesNotGetAroundAPassingFailure)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        try {
            co_await ship_(held);
        } catch (...) { // NOLINT(bugprone-empty-catch): the payload says how it goes on
        }
        if (held.payload() == "2") {
            co_await note(held, "refund");
        } else if (held.payload() == "3") {
            throw permanent_failure("something went wrong");
        } else if (held.payload() == "4") {
            co_await held.ack();
        } else if (held.payload() == "5") {
            co_await held.fail("something went wrong");
        } else if (held.payload() == "6") {
            co_await held.release();
        } else if (held.payload() == "7") {
            co_await held.retry(1h, "something went wrong");
        }
    };
    for (const char* reaction : {"1", "2", "3", "4", "5", "6", "7"}) {
        SCOPED_TRACE(reaction);
        fail_with(service_down());
        const std::int64_t id = enqueue(reaction);
        work();
        EXPECT_EQ(state_of(id), "scheduled");
        EXPECT_EQ(info_of(id).attempts, 1);
        EXPECT_EQ(info_of(id).errors.at(0).text, "HTTP 503");
    }
    EXPECT_THAT(effects_, IsEmpty());
}

TEST_F(Sagas, FailureOfOneJobOfABatchCostsTheOthersNothing)
{
    const auto ship_all = [this](batch<>& jobs) -> asio::awaitable<void> {
        for (batch_item<>& item : jobs) {
            co_await ship_(item.job());
        }
    };
    fail_with(service_down());
    const std::int64_t first = enqueue();
    enqueue();
    const auto report = db_.run(skein::testing::drain(queue_, batched(ship_all)));
    EXPECT_EQ(report, (skein::testing::drain_counts{.finished = 1, .retried = 1}));
    EXPECT_EQ(info_of(first).errors.at(0).text, "HTTP 503");

    fail_with(permanent_failure("no such street"));
    const std::int64_t hopeless = enqueue();
    enqueue();
    const auto next_report = db_.run(skein::testing::drain(queue_, batched(ship_all)));
    EXPECT_EQ(next_report, (skein::testing::drain_counts{.finished = 1, .dead = 1}));
    EXPECT_EQ(state_of(hopeless), "dead: the step 'ship' has failed: no such street");
}

// ---- A step has failed for good -----------------------------------------------------------------

TEST_F(Sagas, FailureInTheLastAttemptIsCompensatedAndIsTheSameInEveryCall)
{
    fail_with(service_down(), 3);
    enqueue();
    EXPECT_EQ(work().retried, 1U);
    EXPECT_EQ(work_after(1s).retried, 1U);
    EXPECT_EQ(work_after(1s), one_suspended);
    EXPECT_EQ(work_after(1h), one_finished);
    EXPECT_THAT(effects_, ElementsAre("charge", "refund"));
    EXPECT_THAT(caught_, ElementsAre("ship: HTTP 503", "ship: HTTP 503"));
}

TEST_F(Sagas, PermanentFailureIsCompensatedAtOnce)
{
    fail_with(permanent_failure(std::string(2000, 'x') + "\xff"));
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(work_after(1h), one_finished);
    EXPECT_THAT(effects_, ElementsAre("charge", "refund"));
    ASSERT_EQ(caught_.size(), 2U);
    EXPECT_EQ(caught_[0], caught_[1]) << "even the first call gets the message as it is stored";
}

TEST_F(Sagas, AnyTypeOfExceptionBecomesAStepFailure)
{
    fail_with(7);
    fail_with(std::bad_alloc());
    fail_with(error(errc::storage_failure, "duplicate key", "23505"));
    fail_with(asio_system_error(asio::error::operation_aborted)); // a time limit inside the step
    while (!failures_.empty()) {
        effects_.clear();
        enqueue("1", {.max_attempts = 1});
        EXPECT_EQ(work(), one_suspended);
        EXPECT_THAT(effects_, ElementsAre("charge", "refund"));
    }
}

TEST_F(Sagas, CompensationHasAttemptsOfItsOwn)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        try {
            co_await ship_(held);
        } catch (const step_failure&) { // NOLINT(bugprone-empty-catch): it tries another courier
        }
        co_await held.step("ship by air", [this] { ship(); });
    };
    fail_with(service_down(), 5);
    const std::int64_t id = enqueue();
    for (const std::int64_t attempt : {1, 2, 1, 2}) {
        EXPECT_EQ(work_after(1s).failures.at(0).attempt, attempt);
    }
    EXPECT_EQ(workflow_of(id).steps.at(0).error, "HTTP 503");
    EXPECT_EQ(work_after(1s), one_finished);
}

TEST_F(Sagas, FailureThatEscapesMakesADeadLetterWhoseRedriveRunsTheStepAgain)
{
    workflow_ = ship_;
    fail_with(permanent_failure("no such street"));
    const std::int64_t id = enqueue();
    EXPECT_EQ(work().dead, 1U);
    EXPECT_EQ(state_of(id), "dead: the step 'ship' has failed: no such street");
    redrive(id);
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(effects_, ElementsAre("ship"));
}

TEST_F(Sagas, StoredFailureRunsAgainOnlyAfterAStartOverFromItsStep)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        co_await note(held, "charge");
        std::exception_ptr failure;
        try {
            co_await ship_(held);
            co_return;
        } catch (const step_failure&) {
            failure = std::current_exception();
        }
        co_await note(held, "mark as delayed");
        std::rethrow_exception(failure);
    };
    fail_with(service_down());
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(work().dead, 1U);
    redrive(id);
    EXPECT_EQ(work().dead, 1U);
    EXPECT_THAT(db_.run(db_.database().explain_job(id)).reasons.at(0).advice,
                HasSubstr("only starting over from that step runs it again"));
    db_.run(db_.database().transaction([&](transaction& tx) {
        EXPECT_TRUE(queue_.dead_letters().redrive(tx, id));
        EXPECT_TRUE(queue_.change(tx, id, {.starts_over_from = "ship"}));
    }));
    EXPECT_EQ(work(), one_finished);
    EXPECT_THAT(effects_, ElementsAre("charge", "mark as delayed", "ship"));
}

TEST_F(Sagas, TransactionIsRolledBackWithEachFailure)
{
    ship_ = [this](job& held) {
        return held.step("ship", [this](transaction& tx) {
            others_.enqueue(tx, "1");
            ship();
        });
    };
    fail_with(service_down(), 2);
    enqueue("1", {.max_attempts = 2});
    EXPECT_EQ(work().failures.at(0).error, "HTTP 503");
    EXPECT_EQ(work_after(1s), one_suspended);
    EXPECT_THAT(effects_, ElementsAre("charge", "refund"));
    EXPECT_EQ(db_.run(others_.counts()).pending, 0U);
}

TEST_F(Sagas, CompensateForAConstraintThatFailsAtTheCommit)
{
    if (!db_.storage().is_on_server()) {
        ASSERT_EQ(sqlite3_exec(db_.handle(), "PRAGMA foreign_keys = ON", nullptr, nullptr, nullptr),
                  SQLITE_OK);
    }
    ship_ = [](job& held) {
        return held.step("ship", [](transaction& tx) {
            tx.execute("CREATE TEMP TABLE parcels (id INT PRIMARY KEY,"
                       " box INT REFERENCES parcels DEFERRABLE INITIALLY DEFERRED)");
            tx.execute("INSERT INTO parcels VALUES (1, 2)");
        });
    };
    enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(work(), one_suspended);
    EXPECT_THAT(caught_,
                ElementsAre(HasSubstr(db_.storage().is_on_server() ? "23503" : "FOREIGN KEY")));
}

TEST_F(Sagas, MiddlewareThatCompensatesStoresTheFailureOfItsHandler)
{
    const auto careful = [&](job& held, const auto& next) -> asio::awaitable<void> {
        try {
            co_await next();
            co_return;
        } catch (const step_failure& failure) {
            caught_.push_back(failure.message());
        }
        co_await note(held, "refund");
        co_await held.sleep("survey", 1h);
    };
    fail_with(permanent_failure("too heavy"));
    enqueue();
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, around(careful, ship_))), one_suspended);
    db_.advance(1h);
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, around(careful, ship_))), one_finished);
    EXPECT_THAT(effects_, ElementsAre("refund"));
    EXPECT_THAT(caught_, ElementsAre("too heavy", "too heavy"));
}

TEST_F(Sagas, MiddlewareThatOnlyRepeatsItsHandlerStoresNoFailure)
{
    const auto twice = [&](job& /*held*/, const auto& next) -> asio::awaitable<void> {
        try {
            co_await next();
            co_return;
        } catch (const step_failure&) { // NOLINT(bugprone-empty-catch): it tries once more
        }
        co_await next();
    };
    const handler_type order = [&](job& held) -> asio::awaitable<void> {
        co_await note(held, "charge");
        co_await ship_(held);
    };
    fail_with(service_down(), 2);
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, around(twice, order))).dead, 1U);
    redrive(id);
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, around(twice, order))), one_finished);
    EXPECT_THAT(effects_, ElementsAre("charge", "ship"));
}

TEST_F(Sagas, ChildThatIsRedrivenDuringTheCompensationStaysFailed)
{
    const job_ids ids{enqueue_other()};
    fail_other();
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        const std::vector<job_end> ends = co_await held.wait_all(ids);
        effects_.push_back(to_string(ends[0].outcome));
        co_await held.step("refund", [] { throw std::runtime_error("no reply"); });
    };
    enqueue();
    work();
    EXPECT_TRUE(db_.run(others_.dead_letters().redrive(ids[0])));
    finish_other();
    work_after(1s);
    EXPECT_THAT(effects_, ElementsAre("dead", "dead"));
}

// ---- What is not the failure of a step ----------------------------------------------------------

TEST_F(Sagas, DoNotCompensateForInfrastructureErrorsInTheLastAttempt)
{
    fail_with(error(errc::unavailable, "down"));
    fail_with(error(errc::busy, "locked"));
    fail_with(error(errc::disk_full, "full"));
    fail_with(unavailable("offline"));
    fail_with(snooze(1s));
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    for (int round = 0; round != 6; ++round) {
        work_after(1min);
    }
    EXPECT_EQ(state_of(id), "suspended");
    EXPECT_THAT(effects_, ElementsAre("charge", "ship"));
}

TEST_F(Sagas, SeeThroughTheExceptionOfTwoParallelBranches)
{
    ship_ = [this](job& held) {
        return held.step("ship", [this]() -> asio::awaitable<void> {
            using namespace asio::experimental::awaitable_operators;
            const auto book = [this]() -> asio::awaitable<void> {
                ship();
                co_return;
            };
            auto booking = book();
            auto label = gate_.pass();
            co_await (std::move(booking) && std::move(label));
        });
    };
    fail_with(snooze(1s));
    fail_with(service_down());
    enqueue("1", {.max_attempts = 1});
    EXPECT_EQ(work().snoozed, 1U);
    EXPECT_EQ(work_after(1s), one_suspended);
    EXPECT_THAT(caught_, ElementsAre("ship: HTTP 503"));
}

TEST_F(Sagas, FullQueueUsesTheAttemptsOfAPlainFunctionButIsNotCompensated)
{
    fail_with(error(errc::queue_full, "no room"), 2);
    const std::int64_t id = enqueue("1", {.max_attempts = 2});
    EXPECT_EQ(work().retried, 1U);
    EXPECT_EQ(work_after(1s).dead, 1U);
    EXPECT_THAT(state_of(id), HasSubstr("no room"));
    EXPECT_THAT(caught_, IsEmpty());
}

TEST_F(Sagas, DoNotCompensateForTheCancellationOfADeploy)
{
    ship_ = [this](job& held) { return held.step("ship", [this] { return gate_.pass(); }); };
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    auto run = start(workflow_);
    run.cancel();
    db_.pass(22s, 1s);
    EXPECT_TRUE(run.is_done());
    EXPECT_EQ(state_of(id), "pending");
    EXPECT_THAT(caught_, IsEmpty());
}

TEST_F(Sagas, TimeLimitInTheLastAttemptMakesADeadLetterWithoutCompensation)
{
    ship_ = [this](job& held) { return held.step("ship", [this] { return gate_.pass(); }); };
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    auto run = start(workflow_, {.time_limit = 2s});
    db_.pass(4s, 1s);
    stop(run);
    EXPECT_EQ(state_of(id), "dead: the time limit has passed");
    EXPECT_THAT(caught_, IsEmpty());
}

TEST_F(Sagas, HolderThatHasLostItsLeaseDoesNotCompensate)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    job held = claim();
    ship_ = [&](job& own) {
        return own.step("ship", [&]() -> asio::awaitable<void> {
            co_await queue_.cancel(id);
            throw service_down();
        });
    };
    expect_refused(errc::lease_lost, "no longer holds", [&] { db_.run(workflow_(held)); });
    EXPECT_THAT(effects_, ElementsAre("charge"));
}

// ---- A plain claim loop -------------------------------------------------------------------------

TEST_F(Sagas, ClaimLoopGetsASuspensionAndThenAStepFailure)
{
    fail_with(service_down(), 2);
    const std::int64_t id = enqueue("1", {.max_attempts = 2});
    job held = claim();
    EXPECT_THROW(db_.run(workflow_(held)), suspension);
    EXPECT_THROW(db_.run(note(held, "refund")), suspension);
    expect_refused("cannot be acknowledged", [&] { return held.ack(); });
    held = job();
    db_.settle();
    EXPECT_EQ(info_of(id).errors.at(0).text, "HTTP 503");
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("has failed in attempt 1 of 2: HTTP 503")));

    db_.advance(backoff().initial);
    held = claim();
    EXPECT_THROW(db_.run(workflow_(held)), suspension);
    EXPECT_THAT(effects_, ElementsAre("charge", "refund"));
    EXPECT_THAT(caught_, ElementsAre("ship: HTTP 503"));
}

TEST_F(Sagas, ClaimLoopMayChooseTheDelayOfTheNextAttempt)
{
    fail_with(service_down());
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_THROW(db_.run(ship_(held)), suspension);
    EXPECT_EQ(db_.run(held.retry(1h)), retry_outcome::waiting);
    EXPECT_EQ(info_of(id).run_at, db_.now() + 1h);
    EXPECT_EQ(info_of(id).errors.at(0).text, "HTTP 503");
}

TEST_F(Sagas, FailureThatEscapesFromAClaimLoopMakesADeadLetter)
{
    const auto loop = [this]() -> asio::awaitable<void> {
        job held = co_await queue_.claim();
        co_await ship_(held);
        co_await held.ack();
    };
    fail_with(permanent_failure("no such street"));
    const std::int64_t id = enqueue();
    EXPECT_THROW(db_.run(loop()), step_failure);
    db_.settle();
    EXPECT_EQ(state_of(id), "dead: the step 'ship' has failed: no such street");
    redrive(id);
    db_.run(loop());
    EXPECT_THAT(effects_, ElementsAre("ship"));
}

} // namespace
