#include "conformance/queue/job_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/asio.hpp"
#include "support/run_coroutine.hpp"
#include "support/statement_counter.hpp"

#include <chrono>
#include <limits>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class QueueCancel : public on_file::with_queue_tables<conformance::cancel_fixture> {};

TEST_F(QueueCancel, IgnoresDeadJobsOtherQueuesAndUnknownStatesOrIds)
{
    job failed = claim_new();
    EXPECT_TRUE(db_.run(failed.fail("e")));
    EXPECT_FALSE(cancel(failed.id())) << "dead";
    EXPECT_EQ(state_of(failed.id()), "dead: e");

    const std::int64_t other_id = db_.run(another_.enqueue("1")).id;
    EXPECT_FALSE(cancel(other_id)) << "of another queue";
    EXPECT_EQ(state_of(other_id), "pending");

    other_.sql("INSERT INTO _honker_live (id, queue, payload, state) VALUES"
               " (77, 'q', '1', 'paused')");
    EXPECT_FALSE(cancel(77)) << "in a state of another program's";
    EXPECT_EQ(state_of(77), "paused");

    using limits = std::numeric_limits<std::int64_t>;
    EXPECT_FALSE(cancel(limits::min()));
    EXPECT_FALSE(cancel(limits::max()));
    EXPECT_FALSE(cancel(0));
}

class ManyJobs : public on_file::queue_fixture {
protected:
    /// This many jobs, enqueued by another program, numbered from 1.
    void write_jobs(int count)
    {
        other_.sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
                   std::to_string(count) +
                   ") INSERT INTO _honker_live (id, queue, payload, priority)"
                   " SELECT i, 'q', i, i % 2 FROM n");
    }

    std::vector<std::string> left() const
    {
        return other_.sql("SELECT id FROM _honker_live WHERE queue = 'q' ORDER BY id");
    }
};

TEST_F(ManyJobs, KeyFiltersMatchNothingAndInstallNoTriggersInAFileWithoutKeys)
{
    enqueue();
    EXPECT_EQ(db_.run(queue_.cancel_many({.unique_key = "k"})), 0U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.concurrency_key = "k"})), 0U);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_meta WHERE name IN ('unique_jobs', 'held_jobs')"),
              "0")
        << "and none of their triggers are installed";
}

TEST_F(ManyJobs, AreCancelledInSlicesThatLookAtNoMoreThan500)
{
    write_jobs(2300);
    support::statement_counter statements(db_.handle());
    std::vector<std::size_t> counts;
    statements.when_finished("COMMIT", [&] {
        counts.push_back(left().size());
        // Jobs that arrive meanwhile are left alone.
        other_.sql(
            "INSERT INTO _honker_live (queue, payload, priority) VALUES ('another', '1', 1)");
    });
    EXPECT_EQ(db_.run(queue_.cancel_many({.min_priority = 1})), 1150U);
    EXPECT_THAT(counts, ElementsAre(2300, 2050, 1800, 1550, 1300, 1150));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live WHERE queue = 'another'"), "6");
}

TEST_F(ManyJobs, AreNotMissedIfTheyChangeStateMeanwhile)
{
    write_jobs(1600);
    support::statement_counter statements(db_.handle());
    statements.when_finished("COMMIT", [&] {
        other_.sql("UPDATE _honker_live SET state = CASE state WHEN 'pending' THEN 'processing'"
                   " WHEN 'processing' THEN 'scheduled' ELSE 'pending' END, run_at = run_at + 100,"
                   " priority = -priority");
    });
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 1600U);
    EXPECT_THAT(left(), IsEmpty());
}

TEST_F(ManyJobs, StayCancelledWhenTheRestIsCancelledBetweenTwoSlices)
{
    write_jobs(1700);
    const support::statement_counter statements(db_.handle());
    auto cancelling = db_.start(queue_.cancel_many({.all = true}));
    // The bound, and two slices.
    support::run_until(db_.context(), [&] { return statements.count("COMMIT") == 3; });
    cancelling.cancel();
    db_.settle();
    EXPECT_EQ(cancelling.error(), support::operation_aborted);
    EXPECT_EQ(left().size(), 700U);
}

class Pausing : public on_file::queue_fixture {
protected:
    void add(int count)
    {
        const std::vector<new_job> jobs(static_cast<std::size_t>(count), {"null"});
        static_cast<void>(db_.run(queue_.enqueue_many(jobs)));
    }

    std::size_t claimable() { return db_.run(queue_.claim_many_within(0s, 1000)).size(); }

    std::string held() { return value("SELECT count(*) FROM _skein_paused_jobs"); }
};

TEST_F(Pausing, CancelledPauseStillBlocksClaims)
{
    add(1300);
    auto pausing = db_.start(queue_.pause());
    while (held() == "0") {
        db_.context().restart();
        db_.context().run_one();
    }
    pausing.cancel();
    db_.settle();
    EXPECT_LT(std::stoi(held()), 1300);

    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(db_.run(queue_.claim_many_within(0s, 1000)).size(), 0U);

    EXPECT_FALSE(db_.run(queue_.pause())); // goes on
    EXPECT_EQ(held(), "1300");
}

TEST_F(Pausing, WaitingClaimTakesNoJobAfterAnInterruptedPause)
{
    add(700);
    EXPECT_TRUE(db_.run(queue_.pause()));
    // As after a kill: some jobs are not set aside.
    other_.sql(
        "UPDATE _skein_queues SET is_paused = 0; DELETE FROM _skein_paused_jobs WHERE id > 9;"
        " UPDATE _skein_queues SET is_paused = 1");
    const support::statement_counter statements(db_.handle());
    auto waiting = db_.launch(queue_.claim());
    db_.advance(1s);

    EXPECT_FALSE(waiting.is_done());
    EXPECT_EQ(held(), "700");
    EXPECT_LE(statements.count("COMMIT"), 4U) << "they went one by one";
}

TEST_F(Pausing, InterruptedResumeIsCompletedByClaims)
{
    add(700);
    EXPECT_TRUE(db_.run(queue_.pause()));
    other_.sql(
        "UPDATE _skein_queues SET is_paused = 0; DELETE FROM _skein_paused_jobs WHERE id = 5");
    EXPECT_EQ(held(), "699");

    std::size_t claimed = 0;
    for (std::size_t last = 1; last != 0;) {
        std::optional<job> next = db_.run(queue_.try_claim());
        last = next ? 1 : 0;
        claimed += last;
        if (next) {
            static_cast<void>(next->detach());
        }
    }
    EXPECT_EQ(claimed, 700U);
}

TEST_F(Pausing, InterruptedResumeContinuesWhenJobsEnd)
{
    add(10);
    EXPECT_TRUE(db_.run(queue_.pause()));
    other_.sql(
        "UPDATE _skein_queues SET is_paused = 0; DELETE FROM _skein_paused_jobs WHERE id = 5");

    EXPECT_TRUE(db_.run(queue_.cancel(5)));
    EXPECT_EQ(held(), "7");
    std::size_t claimed = 0;
    for (std::size_t last = claimable(); last != 0; last = claimable()) {
        claimed += last;
        other_.sql("DELETE FROM _honker_live WHERE attempts > 0");
    }
    EXPECT_EQ(claimed, 9U);
}

TEST_F(Pausing, BlocksClaimsOfOtherProgramsOnTheSharedTables)
{
    enqueue("1");
    EXPECT_TRUE(db_.run(queue_.pause()));
    other_.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', '2', 0)");
    other_.sql("UPDATE _honker_live SET state = 'pending' WHERE state = 'scheduled' AND run_at"
               " <= 5000");
    other_.sql("UPDATE _honker_live SET state = 'processing', worker_id = 'w',"
               " claim_expires_at = 1000, attempts = attempts + 1 WHERE state = 'pending'");

    EXPECT_EQ(value("SELECT count(*) FROM _honker_live WHERE state = 'scheduled'"), "2");
}

class QueueSweep : public on_file::queue_fixture {
protected:
    std::size_t sweep() { return db_.run(queue_.sweep_expired()); }
};

TEST_F(QueueSweep, MovesAtMost500JobsInOneCommit)
{
    other_.sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2300)"
               " INSERT INTO _honker_live (queue, payload, expires_at, state, claim_expires_at)"
               " SELECT 'q', '1', 50, iif(i % 2, 'pending', 'processing'), 60 FROM n");
    support::statement_counter statements(db_.handle());
    std::vector<int> dead{0};
    statements.when_finished(
        "COMMIT", [&] { dead.push_back(std::stoi(value("SELECT count(*) FROM _honker_dead"))); });
    EXPECT_EQ(sweep(), 2300U);
    EXPECT_EQ(statements.count("COMMIT"), 5U);
    for (std::size_t index = 1; index != dead.size(); ++index) {
        EXPECT_LE(dead[index] - dead[index - 1], 500);
    }
    EXPECT_EQ(dead.back(), 2300);
}

TEST_F(QueueSweep, KeepsCommittedSlicesWhenCancelled)
{
    other_.sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1200)"
               " INSERT INTO _honker_live (queue, payload, expires_at) SELECT 'q', '1', 50 FROM n");
    const support::statement_counter statements(db_.handle());
    auto sweeping = db_.start(queue_.sweep_expired());
    support::run_until(db_.context(), [&] { return statements.count("COMMIT") == 1; });
    sweeping.cancel();
    db_.settle();
    EXPECT_EQ(sweeping.error(), support::operation_aborted);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_dead"), "500");
    EXPECT_EQ(sweep(), 700U);
}

class StopRequests : public on_file::queue_fixture {};

TEST_F(StopRequests, AreReportedByAHeartbeat)
{
    const std::int64_t id = enqueue("1");
    job running = claim();
    EXPECT_TRUE(db_.run(running.extend(30s)));
    EXPECT_FALSE(running.stop_requested());

    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_FALSE(running.stop_requested());
    EXPECT_TRUE(db_.run(running.extend(30s)));

    EXPECT_TRUE(running.stop_requested());
    EXPECT_TRUE(db_.run(running.ack()));
    EXPECT_EQ(value("SELECT count(*) FROM _skein_jobs"), "0");
}

} // namespace
