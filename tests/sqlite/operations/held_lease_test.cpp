// What the renewal of a claim loop's leases costs, and what a locked file does to it.

#include "sqlite/operations/fixtures.hpp"
#include "support/other_process.hpp"
#include "support/statement_counter.hpp"
#include "support/stepped_clock.hpp"

#include <skein/batch.hpp>
#include <skein/sync_wait.hpp>

#include <SQLiteCpp/SQLiteCpp.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class HeldLeaseOnAFile : public on_file::queue_fixture {
protected:
    /// Returns the statements of ten jobs that each take 4 s, without reports.
    std::vector<std::string> statements_of_short_jobs(const claim_options& options)
    {
        support::manual_database quiet = db_.beside({.report_status = false});
        const queue jobs = quiet.database().queue("q");
        for (int count = 0; count != 10; ++count) {
            quiet.run(jobs.enqueue("1"));
        }
        const support::statement_counter statements(quiet.handle());
        for (int count = 0; count != 10; ++count) {
            job held = quiet.run(jobs.claim(options));
            quiet.pass(4s, 1s);
            EXPECT_TRUE(quiet.run(held.ack()));
        }
        return statements.statements();
    }
};

TEST_F(HeldLeaseOnAFile, CostsNoStatementIfItIsDecidedWithinFiveSeconds)
{
    statements_of_short_jobs({.visibility = 300s}); // prepares the file
    const std::size_t with_fixed_leases = statements_of_short_jobs({.visibility = 300s}).size();
    EXPECT_EQ(statements_of_short_jobs({}).size(), with_fixed_leases);
}

/// Moves the clock by a second for each row, from inside the statement.
std::function<void(const SQLite::Database&)> read_of(int seconds,
                                                     skein::testing::manual_clock& time)
{
    return [seconds, &time](const SQLite::Database& file) {
        SQLite::Statement rows(file, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM "
                                     "n LIMIT ? * 1000) SELECT i FROM n WHERE i % 1000 = 0");
        rows.bind(1, seconds);
        while (rows.executeStep()) {
            time.advance(1s);
        }
    };
}

TEST_F(HeldLeaseOnAFile, InterruptsAReadThatHoldsUpItsRenewal)
{
    db_.run(db_.database().read(read_of(40, db_.clock())));
    const transport groups = db_.database().transport();
    db_.run(groups.publish("g", "1"));
    const message held = db_.run(groups.claim());
    db_.run(db_.database().read(read_of(15, db_.clock())));
    try {
        db_.run(db_.database().read(read_of(40, db_.clock())));
        ADD_FAILURE() << "the read has ended";
    } catch (const error& failure) {
        EXPECT_THAT(failure.what(), ::testing::HasSubstr("use read_long"));
    }
    EXPECT_GT(held.leased_until(), db_.now() + 20s);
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
    EXPECT_EQ(statements.count("COMMIT") - statements.count("INSERT INTO _skein_workers"), 1U);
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

class ManyLeasesOnAFile : public on_file::worker_fixture {};

TEST_F(ManyLeasesOnAFile, OfAWorkerOutlastALockOfSevenSeconds)
{
    db_.run(queue_.enqueue_many(std::vector<std::string>(2500, "1")));
    const auto wait = [&](batch<std::string_view>& /*jobs*/) { return gate_.pass(); };
    auto run = start(batched(wait), {.concurrency = 25});
    db_.pass(9s, 1s);
    support::other_process holder(db_.path());
    holder.lock();
    db_.pass(7s, 250ms);
    holder.unlock();
    db_.pass(2s, 50ms);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live WHERE claim_expires_at > 140"), "2500");

    gate_.open();
    db_.pass(2s, 50ms);
    EXPECT_EQ(left(), "0");
    stop(run);
}

// Only on the machine's steady clock can a batch use up its time while it prepares the heartbeats.
TEST(ManyLeasesInLoops, AreRenewedAlthoughPreparingThatOutlastsABatch)
{
    std::atomic<std::chrono::seconds> stall{0s};
    const auto time = std::make_shared<support::stepped_clock>(
        [&stall] { return std::chrono::system_clock::now() + stall.load(); });
    const database db(":memory:", {.clock = time});
    const queue jobs = db.queue("q");
    sync_wait(jobs.enqueue_many(std::vector<std::string>(20'000, "1")));
    std::vector<job> held;
    while (held.size() != 20'000) {
        std::ranges::move(sync_wait(jobs.claim_many(1000)), std::back_inserter(held));
    }
    const clock::wall_time last_end = held.back().leased_until();

    stall = 210s;
    sync_wait(db.queue("other").enqueue("1"));
    EXPECT_GT(std::ranges::min_element(held, {}, &job::leased_until)->leased_until(), last_end);
    EXPECT_EQ(std::ranges::count(sync_wait(jobs.ack_many(held)), true), 20'000);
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
