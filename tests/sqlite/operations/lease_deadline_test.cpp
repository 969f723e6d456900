// What a worker does when it cannot extend a lease. The simulation checks the same on a server.

#include "conformance/worker/handler_fixtures.hpp"
#include "support/plain_connection.hpp"

#include <chrono>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// One job with a single attempt runs on a lease of three seconds.
class LeaseThatRunsOut : public conformance::worker_lease_fixture {
protected:
    LeaseThatRunsOut() { other_program_.sql("UPDATE _honker_live SET max_attempts = 1"); }

    ~LeaseThatRunsOut() override
    {
        gate_.open();
        run_.cancel();
        db_.settle();
    }

    void refuse_extensions() const
    {
        other_program_.sql("CREATE TRIGGER refuse BEFORE UPDATE ON _honker_live"
                           " WHEN NEW.state = 'processing' BEGIN SELECT RAISE(ABORT, 'no'); END");
    }

    support::operation<void> run_ = start_waiting(1, {.concurrency = 1, .visibility = 3s});
    support::plain_connection other_program_{db_.path()};
};

TEST_F(LeaseThatRunsOut, CancelsItsHandlerAndCostsNoAttempt)
{
    refuse_extensions();
    db_.pass(2900ms, 100ms);
    EXPECT_EQ(cancelled_, 0);
    db_.advance(100ms);
    EXPECT_EQ(cancelled_, 1);
    EXPECT_EQ(other_program_.value("SELECT state, max_attempts - attempts FROM _honker_live"),
              "pending|1");
}

TEST_F(LeaseThatRunsOut, SparesAHandlerDuringAShortOutage)
{
    refuse_extensions();
    db_.pass(1900ms, 100ms);
    other_program_.sql("DROP TRIGGER refuse");
    db_.pass(10s, 100ms);
    EXPECT_EQ(cancelled_, 0);
}

TEST_F(LeaseThatRunsOut, SparesAHandlerWhileTheFileIsLocked)
{
    other_program_.sql("BEGIN IMMEDIATE");
    db_.pass(20s, 100ms);
    other_program_.sql("COMMIT");
    db_.pass(10s, 100ms);
    EXPECT_EQ(cancelled_, 0);
    EXPECT_EQ(info_of(1).attempts, 1);
}

class LeaseBetweenClockSteps : public conformance::worker_lease_fixture {};

TEST_F(LeaseBetweenClockSteps, SparesItsHandlerIfTheClockGoesBackAndForth)
{
    auto run = start_waiting(1, {.concurrency = 1, .visibility = 4s});
    db_.pass(1200ms, 50ms);
    db_.clock().set_wall(db_.now() - 1min);
    db_.pass(250ms, 50ms); // the heartbeat comes now
    db_.clock().set_wall(db_.now() + 1min);
    db_.pass(5s, 50ms);
    EXPECT_EQ(cancelled_, 0);
    gate_.open();
    stop(run);
}

TEST_F(LeaseThatRunsOut, CancelsItsHandlerAfterTheDatabaseIsClosed)
{
    db_.run(db_.database().close());
    db_.pass(3s, 100ms);
    EXPECT_EQ(cancelled_, 1);
}

} // namespace
