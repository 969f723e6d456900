// What becomes of a job under way when a deploy changes the steps of its handler.

#include "conformance/workflow/workflow_fixture.hpp"

#include <skein/middleware.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class StepOrder : public conformance::workflow_fixture {
protected:
    using names = std::vector<std::string>;

    /// Passes these steps. The name "nap" stands for a sleep of an hour.
    asio::awaitable<void> pass_steps(job* held, names steps)
    {
        for (const std::string& name : steps) {
            if (name == "nap") {
                co_await held->sleep(name, 1h);
            } else {
                co_await held->step(name, [&] { effects_.push_back(name); });
            }
        }
    }

    void deploy(names steps)
    {
        workflow_ = [this, steps = std::move(steps)](job& held) {
            return pass_steps(&held, steps);
        };
    }

    /// Lets a job run into its first sleep under this version of the handler.
    void begin_under(names steps)
    {
        deploy(std::move(steps));
        ASSERT_EQ(work(), one_suspended);
        effects_.clear();
    }

    /// Expects that nothing runs, that no attempt is used, and that both steps are named.
    void expect_given_back(const std::string& reached, const std::string& stored)
    {
        EXPECT_EQ(work_after(1h).snoozed, 1U);
        EXPECT_THAT(effects_, IsEmpty());
        EXPECT_EQ(state_of(id_), "scheduled");
        const auto names_both = AllOf(HasSubstr(reached + " where"), HasSubstr(stored));
        EXPECT_THAT(db_.warnings(), Contains(names_both));
        EXPECT_THAT(reason_of(id_, reason_kind::out_of_order), names_both);
    }

    const std::int64_t id_ = enqueue("null", {.max_attempts = 1});
    names effects_;
};

TEST_F(StepOrder, RenamedStepDoesNotRunASecondTime)
{
    begin_under({"charge", "nap", "ship"});
    deploy({"charge card", "nap", "ship"});
    expect_given_back("'charge card'", "'charge'");
}

TEST_F(StepOrder, RemovedStepDoesNotLendItsRecordToAnotherOfItsName)
{
    begin_under({"mail", "nap", "mail"});
    deploy({"nap", "mail"});
    expect_given_back("'nap'", "'mail'");
}

TEST_F(StepOrder, StepThatIsAddedToALoopDoesNotRunForPastRounds)
{
    begin_under({"bill", "bill", "nap"});
    deploy({"bill", "receipt", "bill", "receipt", "nap"});
    expect_given_back("'receipt'", "'bill'");
}

TEST_F(StepOrder, SwappedStepsAreRefused)
{
    begin_under({"a", "b", "nap"});
    deploy({"b", "a", "nap"});
    expect_given_back("'b'", "'a'");
}

TEST_F(StepOrder, StepOfAnotherKindIsAnotherStep)
{
    begin_under({"charge", "nap"});
    workflow_ = [](job& held) { return held.sleep("charge", 1s); };
    expect_given_back("the sleep 'charge'", "the step 'charge'");
}

TEST_F(StepOrder, IsCuredByARollbackAndUsesNoAttemptMeanwhile)
{
    begin_under({"charge", "nap", "ship"});
    deploy({"pay", "nap", "ship"});
    for (int round = 0; round != 3; ++round) {
        expect_given_back("'pay'", "'charge'");
    }
    deploy({"charge", "nap", "nap", "ship"});
    EXPECT_EQ(work_after(1h), one_suspended);
    EXPECT_EQ(reason_of(id_, reason_kind::out_of_order), "");
    EXPECT_EQ(work_after(1h), one_finished);
    EXPECT_THAT(effects_, ElementsAre("ship"));
}

TEST_F(StepOrder, IsNoStepFailureAndCannotBeCaught)
{
    begin_under({"charge", "nap"});
    workflow_ = [this](job& held) -> asio::awaitable<void> {
        try {
            co_await held.step("pay", [this] { effects_.emplace_back("pay"); });
        } catch (const step_failure&) {
            ADD_FAILURE() << "a saga would undo its steps";
        } catch (...) {
            ++entries_;
        }
    };
    expect_given_back("'pay'", "'charge'");
}

TEST_F(StepOrder, LetsADeployChangeWhatTheJobHasNotReached)
{
    begin_under({"charge", "nap", "ship"});
    deploy({"charge", "nap", "pack", "send"});
    EXPECT_EQ(work_after(1h), one_finished);
    EXPECT_THAT(effects_, ElementsAre("pack", "send"));
}

TEST_F(StepOrder, LetsAHandlerReturnEarly)
{
    begin_under({"a", "b", "nap"});
    deploy({"a"});
    EXPECT_EQ(work_after(1h), one_finished);
}

TEST_F(StepOrder, IgnoresAWaitThatHasNotEndedAndKeepsItsDeadline)
{
    begin_under({"charge", "nap"});
    deploy({"charge", "confirm", "nap", "ship"});
    db_.advance(30min);
    wake_early(id_);
    EXPECT_EQ(work(), one_suspended);
    EXPECT_EQ(work_after(30min), one_finished);
    EXPECT_THAT(effects_, ElementsAre("confirm", "ship"));
}

TEST_F(StepOrder, BeginsAgainForAHandlerThatAMiddlewareRepeats)
{
    begin_under({"a", "nap", "b", "nap", "c"});
    const auto twice = [this](job& held, const auto& next) -> asio::awaitable<void> {
        co_await next();
        co_await held.step("between", [this] { effects_.emplace_back("between"); });
        co_await next();
    };
    const auto repeated = around(twice, workflow_);
    for (const auto expected : {one_suspended, one_finished}) {
        db_.advance(1h);
        EXPECT_EQ(db_.run(skein::testing::drain(queue_, repeated)), expected);
    }
    EXPECT_THAT(effects_, ElementsAre("b", "c", "between"));
}

TEST_F(StepOrder, HoldsInAClaimLoop)
{
    begin_under({"charge", "nap"});
    db_.advance(1h);
    {
        job held = claim();
        EXPECT_THROW(db_.run(pass_steps(&held, {"pay"})), suspension);
    }
    EXPECT_THAT(effects_, IsEmpty());
    EXPECT_EQ(state_of(id_), "scheduled");
    EXPECT_THAT(db_.warnings(), ElementsAre(AllOf(HasSubstr("'pay'"), HasSubstr("'charge'"))));
}

TEST_F(StepOrder, DoesNotHoldUpTheOtherJobsOfABatch)
{
    begin_under({"charge", "nap"});
    db_.advance(1h);
    const std::int64_t fresh = enqueue();
    const auto handler = [this](batch<std::string_view>& jobs) -> asio::awaitable<void> {
        for (auto& item : jobs) {
            const names steps(1, "pay");
            co_await pass_steps(&item.job(), steps);
        }
    };
    db_.run(skein::testing::drain(queue_, batched(handler)));
    EXPECT_EQ(state_of(id_), "scheduled");
    EXPECT_EQ(state_of(fresh), "gone");
    EXPECT_THAT(effects_, ElementsAre("pay"));
}

} // namespace
