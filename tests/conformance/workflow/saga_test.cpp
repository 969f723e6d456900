// A handler takes the same path in every call, also if it catches the failure of a step.

#include "conformance/workflow/workflow_fixture.hpp"

#include <sqlite3.h>

#include <exception>
#include <stdexcept>
#include <system_error>
#include <utility>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct sold_out : std::runtime_error {
    explicit sold_out(const std::string& item) : runtime_error("no " + item) {}
};

struct card_declined : std::exception {
    int reason = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(card_declined, reason)

/// Returns which clause catches a failure, and what that clause sees.
std::string clause_for(const std::exception_ptr& failure)
{
    try {
        std::rethrow_exception(failure);
    } catch (const card_declined& declined) {
        return "declined " + std::to_string(declined.reason);
    } catch (const sold_out& thrown) {
        return std::string("sold out ") + thrown.what();
    } catch (const error& thrown) {
        return thrown.code().message() + std::string(thrown.sqlstate()) + thrown.what();
    } catch (const std::system_error& thrown) {
        return thrown.code().category().name() + thrown.code().message() + thrown.what();
    } catch (const permanent_failure& thrown) {
        return std::string("permanent ") + thrown.what();
    } catch (const std::out_of_range& thrown) {
        return std::string("range ") + thrown.what();
    } catch (const std::exception& thrown) {
        return std::string("other ") + thrown.what();
    } catch (...) {
        return "foreign";
    }
}

/// Shipping fails once with `failure_`. The handler then compensates, and sleeps.
class Sagas : public conformance::workflow_fixture {
protected:
    Sagas()
    {
        workflow_ = [this](job& held) -> asio::awaitable<void> {
            std::string clause;
            try {
                co_await ship_(held);
            } catch (...) {
                clause = clause_for(std::current_exception());
            }
            if (!clause.empty()) {
                co_await held.step(clause, [&] { effects_.push_back(clause); });
            }
            co_await held.sleep("survey", 1h);
        };
    }

    void ship()
    {
        if (failure_) {
            std::rethrow_exception(std::exchange(failure_, nullptr));
        }
        effects_.emplace_back("ship");
    }

    std::exception_ptr failure_ = std::make_exception_ptr(sold_out("wool"));
    handler_type ship_ = [this](job& held) {
        return held.step<sold_out, card_declined>("ship", [this] { ship(); });
    };
    std::vector<std::string> effects_;
};

TEST_F(Sagas, TheSameClauseCatchesAStoredFailure)
{
    card_declined declined;
    declined.reason = 51;
    for (const std::exception_ptr& failure :
         {failure_, std::make_exception_ptr(declined),
          std::make_exception_ptr(std::runtime_error("a")),
          std::make_exception_ptr(std::out_of_range("b")),
          std::make_exception_ptr(permanent_failure("c")),
          std::make_exception_ptr(error(errc::storage_failure, "d", "23505")),
          std::make_exception_ptr(
              std::system_error(std::make_error_code(std::errc::timed_out), "e")),
          std::make_exception_ptr(asio_system_error(asio::error::eof)),
          std::make_exception_ptr(asio_system_error(asio::error::operation_aborted)),
          std::make_exception_ptr(error(errc::queue_full, "f")),
          std::make_exception_ptr(std::bad_cast()), std::make_exception_ptr(7)}) {
        SCOPED_TRACE(clause_for(failure));
        failure_ = failure;
        effects_.clear();
        enqueue("1", {.max_attempts = 1});
        EXPECT_EQ(work(), one_suspended);
        EXPECT_EQ(work_after(1h), one_finished);
        EXPECT_THAT(effects_, ElementsAre(clause_for(failure)));
    }
    EXPECT_THAT(db_.warnings(),
                ElementsAre(HasSubstr("bad_cast from a step that does not declare it"),
                            HasSubstr("does not derive")));
}

TEST_F(Sagas, DerivedTypeComesBackAsItsFirstDeclaredBaseWithoutAWarning)
{
    struct discontinued : sold_out {
        using sold_out::sold_out;
    };
    ship_ = [this](job& held) {
        return held.step<sold_out, std::exception>("ship", [this] { ship(); });
    };
    for (const std::exception_ptr& failure : {std::make_exception_ptr(discontinued("silk")),
                                              std::make_exception_ptr(std::bad_cast())}) {
        failure_ = failure;
        effects_.clear();
        enqueue();
        EXPECT_EQ(work(), one_suspended);
        EXPECT_THAT(effects_, ElementsAre(clause_for(failure)));
    }
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_F(Sagas, FailureOfATransactionIsStoredWithoutItsWrites)
{
    ship_ = [this](job& held) {
        return held.step<sold_out>("ship", [this](transaction& tx) {
            others_.enqueue(tx, "1");
            ship();
        });
    };
    const std::int64_t id = enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(workflow_of(id).steps.at(0).error, "no wool");
    EXPECT_EQ(work_after(1h), one_finished);
    EXPECT_THAT(effects_, ElementsAre("sold out no wool"));
    EXPECT_EQ(db_.run(others_.counts()).pending, 0U);
}

TEST_F(Sagas, CatchingAnUndeclaredTypeFailsBeforeAnyEffectUntilTheTypeIsDeclared)
{
    const handler_type corrected =
        std::exchange(ship_, [this](job& held) { return held.step("ship", [this] { ship(); }); });
    enqueue();
    EXPECT_THAT(work().failures.at(0).error, HasSubstr("sold_out from the step 'ship'"));
    EXPECT_THAT(effects_, IsEmpty());
    ship_ = corrected;
    EXPECT_EQ(work_after(1s), one_suspended);
    EXPECT_THAT(effects_, ElementsAre("sold out no wool"));
}

TEST_F(Sagas, HandlerThatCatchesOnlyAnUndeclaredTypeFailsWithAdvice)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        try {
            co_await held.step("ship", [this] { ship(); });
        } catch (const sold_out&) { // NOLINT(bugprone-empty-catch): it goes on to the refund
        }
        co_await held.step("refund", [this] { effects_.emplace_back("refund"); });
    };
    enqueue();
    EXPECT_THAT(work().failures.at(0).error, HasSubstr("sold_out from the step 'ship'"));
    EXPECT_THAT(effects_, IsEmpty());
}

TEST_F(Sagas, DoNotCompensateForInfrastructureErrors)
{
    for (const std::exception_ptr& trouble :
         {std::make_exception_ptr(error(errc::unavailable, "down")),
          std::make_exception_ptr(error(errc::disk_full, "full")),
          std::make_exception_ptr(unavailable("offline")), std::make_exception_ptr(snooze(1s))}) {
        failure_ = trouble;
        effects_.clear();
        enqueue();
        work();
        work_after(1s);
        EXPECT_EQ(work_after(1h), one_finished);
        EXPECT_THAT(effects_, ElementsAre("ship"));
    }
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
    EXPECT_THAT(steps_of(id), IsEmpty());
}

TEST_F(Sagas, MiddlewareWithAStepOfItsOwnCanRepeatAFailedStep)
{
    const auto patient = [&](job& held, const auto& next) -> asio::awaitable<void> {
        for (int round = 1; round <= 3; ++round) {
            try {
                co_await next();
                co_return;
            } catch (const sold_out&) {
                failure_ = round == 1 ? std::current_exception() : nullptr;
            }
            co_await held.step("alert", [&] { effects_.emplace_back("alert"); });
        }
    };
    enqueue();
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, around(patient, ship_))), one_finished);
    EXPECT_THAT(effects_, ElementsAre("alert", "alert", "ship"));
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
    enqueue();
    EXPECT_EQ(work(), one_suspended);
    EXPECT_THAT(effects_,
                ElementsAre(HasSubstr(db_.storage().is_on_server() ? "23503" : "FOREIGN KEY")));
}

TEST_F(Sagas, LoopTriesFiveTimesAndThenCompensates)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        for (int round = 1; round <= 5; ++round) {
            try {
                co_await held.step("ship", [&] {
                    effects_.push_back(std::to_string(round));
                    throw std::runtime_error("no truck");
                });
                co_return;
            } catch (const std::runtime_error&) { // NOLINT(bugprone-empty-catch): tries again
            }
            co_await held.sleep("pause", 1min);
        }
        co_await held.step("refund", [&] { effects_.emplace_back("refund"); });
    };
    enqueue();
    while (work_after(1min) == one_suspended) {
    }
    EXPECT_THAT(effects_, ElementsAre("1", "2", "3", "4", "5", "refund"));
}

TEST_F(Sagas, CompensationInTheLastAttemptResumesAfterASuspension)
{
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        try {
            co_await held.step("ship", [] { throw std::runtime_error("no truck"); });
        } catch (const std::exception&) {
            if (held.attempt() < held.max_attempts()) {
                throw;
            }
        }
        co_await held.step("refund", [&] { effects_.push_back(std::to_string(held.attempt())); });
        co_await held.sleep("survey", 1h);
    };
    enqueue();
    EXPECT_EQ(work().retried, 1U);
    EXPECT_EQ(work_after(1s).retried, 1U);
    EXPECT_EQ(work_after(1s), one_suspended);
    EXPECT_EQ(work_after(1h), one_finished);
    EXPECT_THAT(effects_, ElementsAre("1")) << "the refund has attempts of its own";
}

} // namespace
