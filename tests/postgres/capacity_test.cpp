// The capacity of a queue beside transactions that are open at the same time.

#include "postgres/page_counter.hpp"
#include "postgres/postgres_fixture.hpp"

#include <future>
#include <string>
#include <vector>

namespace {

using namespace skein;

class PostgresCapacity : public support::postgres_fixture {
protected:
    PostgresCapacity() { other_.sql("SET search_path TO \"" + schema_ + '"'); }

    void bound(std::int64_t max_jobs, overflow_policy policy) const
    {
        sync_wait(jobs_.replace_settings({.max_jobs = max_jobs, .when_full = policy}));
    }

    const queue jobs_ = db_.queue("q");
};

TEST_F(PostgresCapacity, IsExceededOnlyByAnOpenTransactionThatBlocksNoEnqueue)
{
    bound(2, overflow_policy::refuse);
    other_.sql("BEGIN; SELECT skein_enqueue('q', '1')");
    sync_wait(jobs_.enqueue("2"));
    sync_wait(jobs_.enqueue("3"));
    EXPECT_EQ(support::error_of(jobs_.enqueue("4")).code(), errc::queue_full);
    other_.sql("COMMIT");
    other_.sql(
        "DO $$ BEGIN PERFORM skein_enqueue('q', '5'); EXCEPTION WHEN SQLSTATE 'SK100' THEN END $$");
    EXPECT_EQ(sync_wait(jobs_.usage()), (queue_usage{3, 3}));
}

TEST_F(PostgresCapacity, CountsAndForgetsTheJobsOfAQueueInTheCommit)
{
    sync_wait(jobs_.enqueue("1"));
    other_.sql(R"(BEGIN; SELECT skein_replace_settings('q', '{"max_jobs":9}'))");
    sync_wait(jobs_.enqueue("2"));
    other_.sql("COMMIT");
    EXPECT_EQ(sync_wait(jobs_.usage()), (queue_usage{2, 2}));
    other_.sql("SELECT skein_replace_settings('q', '{}')");
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_bounded_jobs"), "0");
}

TEST_F(PostgresCapacity, CountsForATransactionWithAnOlderSnapshot)
{
    bound(5, overflow_policy::refuse);
    other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
    sync_wait(jobs_.enqueue("1"));
    other_.sql("SELECT skein_enqueue('q', '2'); COMMIT");
    sync_wait(jobs_.enqueue("3"));
    EXPECT_EQ(sync_wait(jobs_.usage()), (queue_usage{3, 3}));
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_usage"), "1");
}

TEST_F(PostgresCapacity, CountsTheDropsOfConcurrentWritersExactly)
{
    bound(10, overflow_policy::drop_oldest);
    const auto write = [this] {
        const support::plain_server_connection own(server_);
        for (int round = 0; round != 50; ++round) {
            own.sql("SELECT \"" + schema_ + "\".skein_enqueue('q', '1')");
        }
    };
    std::vector<std::future<void>> writers;
    while (writers.size() != 4) {
        writers.push_back(std::async(std::launch::async, write));
    }
    writers.clear();
    const queue_usage usage = sync_wait(jobs_.usage());
    EXPECT_EQ(usage.jobs + usage.dropped_jobs, 200);
    EXPECT_LE(usage.jobs, 10 + 3);
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_jobs"), std::to_string(usage.jobs));
}

TEST_F(PostgresCapacity, LetsOnlyOneOfTwoWritersDropTheExcessOverALoweredLimit)
{
    sync_wait(jobs_.enqueue_many(std::vector<new_job>(22, new_job{"1"})));
    for (job& claimed : sync_wait(jobs_.claim_many(10))) {
        sync_wait(claimed.fail("broken"));
    }
    other_.sql("SELECT skein_claim('q', 'w')");
    job doomed = sync_wait(jobs_.claim());
    sync_wait(jobs_.replace_settings(
        {.max_jobs = 8, .when_full = overflow_policy::drop_oldest, .max_dead_letters = 6}));
    other_.sql("BEGIN; SELECT skein_enqueue('q', '2'); SELECT skein_fail(11, 'w', 1, 'broken')");
    sync_wait(jobs_.enqueue("3"));
    sync_wait(doomed.fail("broken"));
    other_.sql("COMMIT");
    EXPECT_EQ(sync_wait(jobs_.usage()), (queue_usage{6, 6, 6, 5}));
}

TEST_F(PostgresCapacity, LetsATransactionReplaceItsJobInAnOverfilledQueue)
{
    bound(1, overflow_policy::wait);
    other_.sql("BEGIN; SELECT skein_enqueue('q', '1')");
    sync_wait(jobs_.enqueue("2"));
    other_.sql("COMMIT; SELECT skein_claim('q', 'w')");
    other_.sql("BEGIN; SELECT skein_ack(1, 'w', 1); SELECT skein_enqueue('q', '33'); COMMIT");
    EXPECT_EQ(sync_wait(jobs_.usage()), (queue_usage{2, 3}));
}

TEST_F(PostgresCapacity, MergesTheUsageRowsOfARepeatableReadTransaction)
{
    bound(500, overflow_policy::refuse);
    other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT skein_enqueue('q', '1') FROM "
               "generate_series(1, 200); COMMIT");
    EXPECT_EQ(other_.sql("SELECT count(*) <= 64 AND sum(jobs) = 200 FROM skein_usage"), "t");
}

TEST_F(PostgresCapacity, ForgetsOldDroppedJobsWithoutReportingThemAsFinished)
{
    bound(1, overflow_policy::drop_oldest);
    for (int round = 0; round != 6; ++round) {
        other_.sql("SELECT setval('skein_jobs_id_seq', skein_enqueue('q', '1') + 2000000)");
    }
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_dropped_jobs"), "3");
    EXPECT_EQ(other_.sql("SELECT outcome FROM skein_result(1)"), "gone");
}

using PostgresCapacityPages = support::page_count_fixture;

TEST_F(PostgresCapacityPages, DropsWithoutReadingTheBacklog)
{
    const queue jobs = db_.queue("q");
    const support::page_counter pages(server(), schema_);
    const auto cost_with = [&](std::size_t backlog) {
        sync_wait(jobs.replace_settings({.max_jobs = static_cast<std::int64_t>(backlog),
                                         .when_full = overflow_policy::drop_oldest}));
        sync_wait(jobs.enqueue_many(std::vector<new_job>(backlog, new_job{"1"})));
        return pages.of("skein_enqueue('q', '1')");
    };
    const int beside_few = cost_with(10);
    EXPECT_LT(cost_with(20'000), 2 * beside_few);
}

} // namespace
