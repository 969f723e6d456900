// What the renewal of a claim loop's leases costs, and what a locked file does to it.

#include "sqlite/operations/fixtures.hpp"
#include "support/other_process.hpp"
#include "support/statement_counter.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class HeldLeaseOnAFile : public on_file::queue_fixture {
protected:
    /// Returns the statements of ten jobs that each take 20 s.
    std::vector<std::string> statements_of_short_jobs(const claim_options& options)
    {
        for (int count = 0; count != 10; ++count) {
            enqueue();
        }
        const support::statement_counter statements(db_.handle());
        for (int count = 0; count != 10; ++count) {
            job held = claim(options);
            db_.pass(20s, 1s);
            EXPECT_TRUE(db_.run(held.ack()));
        }
        return statements.statements();
    }
};

TEST_F(HeldLeaseOnAFile, CostsNoStatementIfItIsDecidedWithinAThird)
{
    statements_of_short_jobs({.visibility = 300s}); // prepares the file
    const std::size_t with_fixed_leases = statements_of_short_jobs({.visibility = 300s}).size();
    EXPECT_EQ(statements_of_short_jobs({}).size(), with_fixed_leases);
}

TEST_F(HeldLeaseOnAFile, SharesItsTimerAndItsCommitWithTheOthers)
{
    std::vector<job> jobs;
    enqueue();
    jobs.push_back(claim());
    const std::size_t alarms = db_.clock().alarms();
    while (jobs.size() != 20) {
        enqueue();
        jobs.push_back(claim());
    }
    EXPECT_EQ(db_.clock().alarms(), alarms);
    const support::statement_counter statements(db_.handle());
    db_.pass(100s, 1s);
    EXPECT_EQ(statements.count("COMMIT"), 1U);
    EXPECT_EQ(value("SELECT DISTINCT claim_expires_at FROM _honker_live"), "500");
}

TEST_F(HeldLeaseOnAFile, IsRenewedBeforeAnyClaimOnceTheFileIsUnlocked)
{
    const transport groups = db_.database().transport();
    db_.run(groups.publish("g", "1"));
    message held = db_.run(groups.claim());
    const auto second_loop = db_.launch(groups.claim());
    support::other_process holder(db_.path());
    holder.lock();
    db_.pass(40s, 50ms);
    holder.unlock();
    db_.pass(5s, 50ms);
    EXPECT_FALSE(second_loop.is_done());
    auto acking = db_.launch(held.ack());
    db_.pass(1s, 50ms); // the other process gets its turn first
    EXPECT_TRUE(acking.result());
}

/// A decision is the job's outcome, even if the file takes it only much later.
class DelayedDecision : public on_file::worker_fixture {
protected:
    using job_handler = std::function<asio::awaitable<void>(job&)>;

    /// Lets the handler decide while the file is locked, and closes the database meanwhile.
    void close_beside_locked_file(const job_handler& decide)
    {
        enqueue();
        const job_handler handler = [&](job& held) -> asio::awaitable<void> {
            co_await gate_.pass();
            co_await decide(held);
        };
        const auto run = start(handler);
        support::other_process holder(db_.path());
        holder.lock();
        gate_.open();
        db_.pass(1s, 50ms);
        const auto closing = db_.launch(db_.database().close());
        db_.pass(8s, 50ms);
        holder.unlock();
        db_.pass(30s, 50ms);
        EXPECT_TRUE(run.is_done() && closing.is_done());
    }
};

TEST_F(DelayedDecision, AckOfAHandlerDoesNotBecomeARelease)
{
    close_beside_locked_file([](job& held) { return support::detail::drop_result(held.ack()); });
    EXPECT_EQ(state_of(1), "gone");
}

TEST_F(DelayedDecision, FailOfAHandlerDoesNotBecomeARelease)
{
    close_beside_locked_file(
        [](job& held) { return support::detail::drop_result(held.fail("broken")); });
    EXPECT_EQ(state_of(1), "dead: broken");
}

TEST_F(DelayedDecision, SnoozeOfAHandlerDoesNotBecomeARelease)
{
    close_beside_locked_file(
        [](job& held) { return support::detail::drop_result(held.snooze(1h)); });
    EXPECT_EQ(value("SELECT run_at > 3600 FROM _honker_live"), "1");
}

TEST_F(DelayedDecision, ThatAStopGivesUpDoesNotBecomeARetry)
{
    enqueue();
    other_.sql("CREATE TRIGGER refusal BEFORE INSERT ON _honker_dead"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    const job_handler handler = [](job& held) -> asio::awaitable<void> {
        throw permanent_failure(std::string(held.payload()));
        co_return;
    };
    auto run = start(handler, {.visibility = 5min, .soft_deadline = 1s, .hard_deadline = 2s});
    run.cancel();
    db_.pass(3s, 50ms);
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(state_of(1), "processing") << "its lease is left to lapse";
}

} // namespace
