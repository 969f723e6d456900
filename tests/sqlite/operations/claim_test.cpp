#include "sqlite/operations/fixtures.hpp"
#include "support/statement_counter.hpp"

#include <SQLiteCpp/Database.h>

#include <chrono>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class QueueClaim : public on_file::queue_fixture {
protected:
    support::operation<job> start_claim(const claim_options& options = {})
    {
        return db_.start(queue_.claim(options));
    }
};

TEST_F(QueueClaim, StoresTheWorkerAndLeaseEnd)
{
    enqueue();
    const job claimed = claim({.worker = "w1", .visibility = 7s});
    EXPECT_EQ(value("SELECT state || worker_id || ' ' || claim_expires_at || ' ' || claimed_at"
                    " || ' ' || attempts FROM _honker_live"),
              "processingw1 107 100 1");
    EXPECT_EQ(claimed.leased_until(), db_.clock().wall_now() + 7s);
}

TEST_F(QueueClaim, ServesAllWaitersWithOneStatement)
{
    std::vector<support::operation<job>> waiting;
    for (int iteration = 0; iteration < 50; ++iteration) {
        waiting.push_back(start_claim());
    }
    db_.settle();
    const std::vector<new_job> jobs(50, new_job{"null"});
    const support::statement_counter counter(db_.handle());
    EXPECT_EQ(db_.run(queue_.enqueue_many(jobs)).size(), 50U);
    EXPECT_EQ(counter.count("SET state = 'processing'"), 1U);
    EXPECT_EQ(counter.count("COMMIT"), 1U);
    for (auto& wait : waiting) {
        EXPECT_TRUE(wait.is_done());
    }
}

TEST_F(QueueClaim, WritesNothingWhenItFindsNothing)
{
    const support::statement_counter counter(db_.handle());
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(counter.count("BEGIN"), 0U);
}

TEST_F(QueueClaim, FindsAJobBehindThousandsThatHaveExpired)
{
    other_.sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 5000)"
               " INSERT INTO _honker_live (queue, payload, run_at, expires_at)"
               " SELECT 'q', 'null', 1, 50 FROM n");
    const std::int64_t id = enqueue("7");
    const support::statement_counter counter(db_.handle());
    const job fresh = claim();
    EXPECT_EQ(fresh.id(), id);
    EXPECT_FALSE(db_.run(queue_.try_claim())); // removes the rest
    EXPECT_GE(counter.count("COMMIT"), 3U) << "a few at a time, so that others can write, too";
    EXPECT_GE(std::stoi(value("SELECT count(*) FROM _honker_dead")), 3000);
}

TEST_F(QueueClaim, IsNotWokenByAnEnqueueToAnotherQueue)
{
    const auto other = db_.database().queue("other");
    auto waiting = db_.launch(other.claim());
    const support::statement_counter counter(db_.handle());
    enqueue();
    // The enqueue itself looks for the end of its queue.
    EXPECT_EQ(counter.count("SELECT"), counter.count("SELECT max(run_at)"))
        << ::testing::PrintToString(counter.statements());
    EXPECT_FALSE(waiting.is_done());
}

TEST_F(QueueClaim, FailsWhereATriggerIgnoresIt)
{
    enqueue();
    other_.sql("CREATE TRIGGER refuse BEFORE UPDATE ON _honker_live WHEN new.state = 'processing'"
               " BEGIN SELECT RAISE(IGNORE); END");
    auto waiting = start_claim();
    db_.settle();
    EXPECT_EQ(waiting.error(), errc::storage_failure);
}

class QueueFinish : public on_file::queue_fixture {
protected:
    std::vector<job> claim_many(int count, const enqueue_options& options = {})
    {
        const std::vector<new_job> jobs(static_cast<std::size_t>(count), {"null", options});
        db_.run(queue_.enqueue_many(jobs));
        return db_.run(queue_.claim_many(static_cast<std::size_t>(count)));
    }
};

TEST_F(QueueFinish, BatchReportsAnOutcomeForEachJob)
{
    std::vector<job> jobs = claim_many(3);
    other_.sql("DELETE FROM _honker_live WHERE id = 2");
    const support::statement_counter counter(db_.handle());
    EXPECT_THAT(db_.run(queue_.ack_many(jobs)), ElementsAre(true, false, true));
    EXPECT_EQ(counter.count("COMMIT"), 1U);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

TEST_F(QueueFinish, AckOfAJobWithProgressWakesNoWaiter)
{
    std::vector<job> jobs = claim_many(2);
    const auto selects_of_ack = [&](job& held) {
        held.set_progress(0.5);
        EXPECT_TRUE(db_.run(held.extend(30s)));
        const support::statement_counter counter(db_.handle());
        EXPECT_TRUE(db_.run(held.ack()));
        return counter.count("SELECT");
    };
    const std::size_t without_waiter = selects_of_ack(jobs.at(0));
    const auto other = db_.database().queue("other");
    auto waiting = db_.launch(other.claim());
    EXPECT_EQ(selects_of_ack(jobs.at(1)), without_waiter);
    EXPECT_FALSE(waiting.is_done());
}

TEST_F(QueueFinish, FailureInsideATransactionLeavesNoPartialWrite)
{
    const std::int64_t id = enqueue();
    job claimed = claim();
    other_.sql("CREATE TRIGGER refuse BEFORE DELETE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'no'); END");
    const auto go_on = [&](transaction& tx) { EXPECT_ANY_THROW(claimed.fail(tx, "x")); };
    EXPECT_THROW(db_.run(db_.database().transaction(go_on)), error);
    EXPECT_EQ(state_of(id), "processing");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_dead"), "0");
}

TEST_F(QueueFinish, JobCancelledByAnotherProgramIsStale)
{
    enqueue();
    job claimed = claim();
    other_.sql("DELETE FROM _honker_live");
    EXPECT_FALSE(db_.run(claimed.ack()));
}

/// What happens to a job whose handle is dropped.
class JobLease : public on_file::queue_fixture {
protected:
    std::string attempts()
    {
        return value("SELECT state || ' ' || attempts || ' of ' || max_attempts FROM _honker_live");
    }
};

TEST_F(JobLease, IsKeptAfterAFailedAck)
{
    enqueue();
    other_.sql("CREATE TRIGGER refuse BEFORE DELETE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'no'); END");
    {
        job claimed = claim();
        EXPECT_THROW(db_.run(claimed.ack()), error);
    }
    db_.settle();
    EXPECT_EQ(attempts(), "processing 1 of 3") << "the work may have been done";
}

TEST_F(JobLease, RepeatsAFailedRetryWhenItIsDropped)
{
    enqueue();
    other_.sql("CREATE TRIGGER refuse BEFORE UPDATE ON _honker_live WHEN new.state = 'scheduled'"
               " BEGIN SELECT RAISE(ABORT, 'no'); END");
    {
        job claimed = claim();
        EXPECT_THROW(static_cast<void>(db_.run(claimed.retry(10s))), error);
        EXPECT_EQ(attempts(), "processing 1 of 3");
        other_.sql("DROP TRIGGER refuse");
    }
    db_.settle();
    EXPECT_EQ(attempts(), "scheduled 1 of 3");
}

TEST_F(JobLease, IsUnchangedWhenASavepointRollsBackExtendAndAck)
{
    const std::int64_t id = enqueue("7");
    job held = claim();
    const clock::wall_time end = held.leased_until();
    db_.run(db_.database().transaction([&](transaction& tx) {
        tx.sqlite().exec("SAVEPOINT mine");
        held.extend(tx, 1h);
        held.ack(tx);
        tx.sqlite().exec("ROLLBACK TO mine; RELEASE mine");
    }));
    EXPECT_EQ(state_of(id), "processing");
    EXPECT_EQ(held.leased_until(), end);
    held = job();
    db_.settle();
    EXPECT_EQ(attempts(), "scheduled 1 of 3");
}

TEST_F(JobLease, IsExtendedInsideATransaction)
{
    enqueue("7");
    job held = claim({.visibility = 30s});
    db_.run(db_.database().transaction([&](transaction& tx) {
        tx.sqlite().exec("SAVEPOINT mine");
        held.ack(tx);
        tx.sqlite().exec("ROLLBACK TO mine; RELEASE mine");
        held.extend(tx, 1h);
    }));
    EXPECT_EQ(held.leased_until(), db_.clock().wall_now() + 1h);
}

TEST_F(JobLease, EndsWithARetryThatFollowsASavepointRollback)
{
    enqueue("7");
    job held = claim();
    db_.run(db_.database().transaction([&](transaction& tx) {
        tx.sqlite().exec("SAVEPOINT mine; ROLLBACK TO mine; RELEASE mine");
        EXPECT_EQ(held.retry(tx, 5s), retry_outcome::waiting);
    }));
    held = job();
    db_.settle();
    EXPECT_EQ(attempts(), "scheduled 1 of 3");
}

constexpr std::string_view worker_died =
    "max attempts exceeded: its worker died, or lost its lease";

class DeadHolder : public on_file::queue_fixture {
protected:
    /// Enqueues a job and lets a worker take it that never answers.
    std::int64_t lose(const enqueue_options& options, std::chrono::seconds visibility = 30s)
    {
        const std::int64_t id = enqueue("\"lost\"", options);
        EXPECT_EQ(claim({.visibility = visibility}).detach().id(), id);
        return id;
    }

    support::operation<job_end> start_wait(std::int64_t id)
    {
        auto wait = db_.launch(db_.database().results().wait(id));
        return wait;
    }

    /// The error of a dead job, as the wait for it returns it.
    static std::string error_of(support::operation<job_end>& wait)
    {
        const job_end end = wait.result();
        return end.died_at ? end.last_error.value_or("NULL") : "it is not dead";
    }
};

TEST_F(DeadHolder, EndsAResultWaitOnceTheDeadLetterCanBeWritten)
{
    auto waiting = start_wait(lose({.max_attempts = 1}));
    other_.sql("BEGIN IMMEDIATE");
    db_.advance(31s);
    EXPECT_FALSE(waiting.is_done());
    other_.sql("COMMIT");
    db_.advance(1s);
    EXPECT_FALSE(waiting.is_done()) << "the lock may have kept a living holder from its heartbeat";
    db_.pass(4s, 1s);
    EXPECT_EQ(error_of(waiting), worker_died);
}

TEST_F(DeadHolder, ResultWaitWritesNothingWhileTheLeaseIsExtended)
{
    enqueue("1", {.max_attempts = 1});
    job running = claim({.visibility = 30s});
    auto waiting = start_wait(running.id());
    db_.advance(20s);
    EXPECT_TRUE(db_.run(running.extend(30s)));
    support::statement_counter statements(db_.handle());
    db_.advance(30s);
    EXPECT_EQ(statements.count("BEGIN"), 0U);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(1s);
    EXPECT_EQ(error_of(waiting), worker_died);
    static_cast<void>(running.detach());
}

TEST_F(DeadHolder, ResultWaitRunsNoQueryUntilTheLastLeaseLapses)
{
    auto lost = start_wait(lose({.max_attempts = 1}));
    auto awaited = start_wait(lose({.max_attempts = 2}));
    support::statement_counter statements(db_.handle());
    db_.advance(30s);
    EXPECT_EQ(statements.count("_honker"), 0U);
    db_.advance(1s);
    EXPECT_TRUE(lost.is_done());
    statements.reset();
    db_.advance(24h);
    EXPECT_EQ(statements.count("_honker"), 0U) << "time does not end what can be tried again";
    EXPECT_FALSE(awaited.is_done());
}

TEST_F(DeadHolder, ResultWaitToleratesMalformedLeaseAndExpiryTimes)
{
    auto text = start_wait(lose({.max_attempts = 1}));
    auto none = start_wait(lose({.max_attempts = 1}));
    auto blob = start_wait(enqueue("1", {.expires_in = 10s}));
    auto fraction = start_wait(enqueue("1", {.expires_in = 10s}));
    other_.sql("UPDATE _honker_live SET claim_expires_at = 'soon' WHERE id = 1;"
               "UPDATE _honker_live SET claim_expires_at = NULL WHERE id = 2;"
               "UPDATE _honker_live SET expires_at = x'01' WHERE id = 3;"
               "UPDATE _honker_live SET expires_at = 110.5 WHERE id = 4");
    db_.advance(10s);
    EXPECT_FALSE(fraction.is_done());
    db_.advance(1s);
    EXPECT_EQ(error_of(fraction), "expired");
    db_.advance(24h);
    EXPECT_FALSE(text.is_done() || none.is_done() || blob.is_done()) << "it never comes";
}

} // namespace
