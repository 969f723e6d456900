#include "conformance/schedule/schedule_fixture.hpp"
#include "support/asio.hpp"
#include "support/pass_turns.hpp"
#include "support/statement_cost.hpp"

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

namespace {

using namespace std::chrono_literals;
using namespace skein;
using namespace asio::experimental::awaitable_operators;
using support::pass_turns;

class SchedulerCancellation : public conformance::scheduler_cancellation_fixture {};

TEST_F(SchedulerCancellation, StopsTheSchedulerAtEveryStep)
{
    cancel_at_every_step([&] { return scheduler_.run(); });
}

TEST_F(SchedulerCancellation, StopsTheSchedulerAtEveryStepEvenIfAwaitsDoNotThrow)
{
    cancel_at_every_step([&] { return run_unthrown(scheduler_); });
}

/// Runs for this many turns.
asio::awaitable<std::size_t> run_for(scheduler running, int turns)
{
    const auto first = co_await (running.run() || pass_turns(turns));
    co_return first.index();
}

TEST_F(SchedulerCancellation, StopsTheSchedulerAfterATimeLimit)
{
    // The turns do not wait for a server, so a slow one needs more of them to get a tick done.
    constexpr int max_turns = 1'000'000;
    for (int turns = 0; turns < steps_of_a_tick || (jobs() == 0 && turns < max_turns);
         turns += 1 + turns / steps_of_a_tick) {
        const std::size_t before = jobs();
        const clock::wall_time occurrence = find("s").next_at.value();
        db_.clock().advance(10s);
        ASSERT_EQ(db_.run(run_for(scheduler_, turns)), 1U);
        ASSERT_EQ(jobs() > before, find("s").next_at != occurrence) << turns;
    }
    EXPECT_GT(jobs(), 0U);
}

} // namespace
