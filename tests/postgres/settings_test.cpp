// Stored settings beside claims that run at the same time, or that have not committed yet.

#include "postgres/postgres_fixture.hpp"

#include <chrono>
#include <future>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresSettings : public support::postgres_fixture {
protected:
    PostgresSettings() { other_.sql("SET search_path TO \"" + schema_ + '"'); }

    void enqueue(std::size_t count, const enqueue_options& options = {}) const
    {
        sync_wait(jobs_.enqueue_many(std::vector<new_job>(count, new_job{"1", options})));
    }

    /// Claims from four connections at once, and then alone. Returns how many jobs run afterwards.
    [[nodiscard]] std::size_t claim_together() const
    {
        const auto claim_in_sql = [this] {
            const support::plain_server_connection own(server_);
            for (int round = 0; round != 5; ++round) {
                own.sql("SELECT \"" + schema_ + "\".skein_claim('q', 'w', 2)");
            }
        };
        std::vector<std::future<void>> workers;
        while (workers.size() != 4) {
            workers.push_back(std::async(std::launch::async, claim_in_sql));
        }
        workers.clear();
        claim_in_sql();
        return sync_wait(jobs_.counts()).processing;
    }

    /// The pause that a claim of the library gets if it finds no job.
    [[nodiscard]] double pause_of_claim() const
    {
        const support::plain_server_connection own(server_);
        return std::stod(own.sql("SET search_path TO \"" + schema_ +
                                 "\"; SET skein.commits_at_once = on; SELECT pause FROM"
                                 " _skein_claim_jobs(4e9, '{q}', '{300}', '{1}', '{1}', '{w}')"));
    }

    const queue jobs_ = db_.queue("q");
};

TEST_F(PostgresSettings, LimitAQueueExactlyUnderConcurrentClaims)
{
    enqueue(40);
    sync_wait(jobs_.replace_settings({.concurrency = 7}));
    EXPECT_EQ(claim_together(), 7U);
}

TEST_F(PostgresSettings, GiveEachPermitOnceUnderConcurrentClaims)
{
    enqueue(40, {.concurrency = {.key = "k", .limit = 40}});
    sync_wait(jobs_.replace_settings({.rate = paced(1, 1h, 7)}));
    EXPECT_EQ(claim_together(), 7U);
}

TEST_F(PostgresSettings, LetAnOpenTransactionKeepOnlyThePlacesOfItsJobs)
{
    enqueue(9);
    sync_wait(jobs_.replace_settings({.concurrency = 5}));
    other_.sql("BEGIN; SELECT skein_claim('q', 'w'); SELECT skein_claim('q', 'w')");
    enqueue(4, {.priority = 1});
    const std::vector<job> running = sync_wait(jobs_.claim_many_within(0s, 9));
    EXPECT_EQ(running.size(), 3U);
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_claim('q', 'w')"), "0");

    other_.sql("ROLLBACK");
    EXPECT_EQ(sync_wait(jobs_.claim_many_within(0s, 9)).size(), 2U);
}

TEST_F(PostgresSettings, CountAJobWhoseClaimWasOpenWhileManyOthersRan)
{
    enqueue(300);
    other_.sql("BEGIN; SELECT skein_claim('q', 'w')");
    sync_wait(jobs_.replace_settings({.concurrency = 60}));
    const job oldest = sync_wait(jobs_.claim());
    for (int round = 0; round != 3; ++round) {
        std::vector<job> passing = sync_wait(jobs_.claim_many(50));
        sync_wait(jobs_.ack_many(passing));
    }
    other_.sql("COMMIT");
    EXPECT_EQ(sync_wait(jobs_.claim_many(99)).size(), 58U);
}

TEST_F(PostgresSettings, ClaimBacksOffWhileAnOpenTransactionHasTakenPermitsOfItsQueue)
{
    enqueue(3);
    sync_wait(jobs_.replace_settings({.rate = paced(1, 1h, 2)}));
    other_.sql("BEGIN; SELECT skein_claim('q', 'w')");
    EXPECT_EQ(pause_of_claim(), 0.25);
    enqueue(1);

    other_.sql("ROLLBACK");
    EXPECT_EQ(sync_wait(jobs_.claim_many_within(0s, 9)).size(), 2U);
}

TEST_F(PostgresSettings, ApplyALowerLimitToTheJobsOfAClaimThatRollsBack)
{
    enqueue(3, {.concurrency = {.key = "k", .limit = 3}});
    other_.sql("BEGIN; SELECT skein_claim('q', 'w', 3)");
    sync_wait(jobs_.replace_settings("k", {.concurrency = 1}));
    EXPECT_FALSE(sync_wait(jobs_.try_claim()));

    other_.sql("ROLLBACK");
    EXPECT_EQ(claim_together(), 1U);
}

TEST_F(PostgresSettings, ClaimInSqlObeysAKeyLimitThatWasJustLowered)
{
    std::vector<new_job> others;
    for (int index = 0; index != 1'000; ++index) {
        const std::string key = 'a' + std::to_string(index);
        others.push_back({"1", {.due = 1h, .concurrency = {.key = key}}});
    }
    sync_wait(jobs_.enqueue_many(others));
    enqueue(3, {.concurrency = {.key = "z", .limit = 3}});
    sync_wait(jobs_.replace_settings({.key_concurrency = 1}));
    for (const char* const count : {"1", "0", "0"}) {
        EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_claim('q', 'w', 9)"), count);
    }
    EXPECT_EQ(sync_wait(jobs_.counts()).held, 2U);
}

TEST_F(PostgresSettings, ReachAKeyThatIsCreatedBeforeTheirCommit)
{
    sync_wait(jobs_.try_claim());
    other_.sql(R"(BEGIN; SELECT skein_replace_settings('q', '{"key_concurrency":1}'),
        skein_replace_key_settings('q', 'a', '{"concurrency":2}'), skein_claim('q', 'w'))");
    enqueue(5, {.concurrency = {.key = "a", .limit = 5}});
    enqueue(5, {.concurrency = {.key = "b", .limit = 5}});
    other_.sql("COMMIT");
    EXPECT_EQ(claim_together(), 2U + 1U);
}

TEST_F(PostgresSettings, ReachAKeyThatIsCommittedAfterThem)
{
    sync_wait(jobs_.try_claim());
    other_.sql(
        "BEGIN; SELECT skein_enqueue('q', '1', concurrency_key => key, concurrency_limit => 5)"
        " FROM unnest('{a,a,a,b,b,b}'::text[]) AS key; SET CONSTRAINTS ALL IMMEDIATE");
    sync_wait(jobs_.replace_settings({.key_concurrency = 1}));
    sync_wait(jobs_.replace_settings("a", {.concurrency = 2}));
    EXPECT_FALSE(sync_wait(jobs_.try_claim()));
    other_.sql("COMMIT");
    EXPECT_EQ(claim_together(), 2U + 1U);
}

TEST_F(PostgresSettings, ReleasingAHeldJobUsesUpAJobId)
{
    enqueue(2, {.concurrency = {.key = "k"}});
    job first = sync_wait(jobs_.claim());
    EXPECT_TRUE(sync_wait(first.ack()));
    EXPECT_EQ(sync_wait(jobs_.enqueue("2")).id, first.id() + 3);
}

} // namespace
