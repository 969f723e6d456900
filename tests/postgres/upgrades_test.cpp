// Upgrades while others work: workers of the previous release, a dump, and other programs.

#include "postgres/postgres_fixture.hpp"
#include "support/operation.hpp"
#include "support/paths.hpp"
#include "support/platform/process.hpp"
#include "support/run_coroutine.hpp"

#include <skein/testing/manual_clock.hpp>

#include <atomic>
#include <filesystem>
#include <future>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresUpgrade : public support::postgres_fixture {
protected:
    PostgresUpgrade() { other_.sql("SET search_path TO " + name_); }

    /// Waits until a session has waited for a lock that `other_` holds.
    void wait_until_blocking() const
    {
        support::wait_until([&] {
            return other_.sql("SELECT count(*) FROM pg_locks WHERE NOT granted"
                              " AND pg_backend_pid() = ANY (pg_blocking_pids(pid))") != "0";
        });
    }

    static void pass_job(const database& db)
    {
        const queue jobs = db.queue("old");
        sync_wait(jobs.enqueue("1", {.concurrency = {.key = "k"}}));
        EXPECT_EQ(sync_wait(jobs.list()).size(), 1U);
        EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
    }

    /// Creates the tables of a transport as its other programs do, and a role for them.
    void create_foreign_transport() const
    {
        other_.sql("CREATE SCHEMA " + name_ + "; CREATE ROLE " + name_ +
                   " LOGIN;"
                   "CREATE TABLE harel_transport_messages (seq BIGSERIAL PRIMARY KEY,"
                   " group_id TEXT NOT NULL, event TEXT NOT NULL);"
                   "CREATE TABLE harel_transport_groups (group_id TEXT PRIMARY KEY, locked_by TEXT,"
                   " lock_expiry DOUBLE PRECISION, priority INT NOT NULL DEFAULT 0);"
                   "GRANT USAGE ON SCHEMA " +
                   name_ + " TO " + name_ + "; GRANT ALL ON ALL TABLES IN SCHEMA " + name_ +
                   " TO " + name_ + "; GRANT ALL ON ALL SEQUENCES IN SCHEMA " + name_ + " TO " +
                   name_);
    }

    /// Its search path begins with the schema of its own name.
    [[nodiscard]] std::string foreign_role() const { return server_ + " user='" + schema_ + "'"; }

    static constexpr const char* foreign_publish =
        "BEGIN; INSERT INTO harel_transport_messages (group_id, event) VALUES ('g', '1');"
        "INSERT INTO harel_transport_groups (group_id) VALUES ('g')"
        " ON CONFLICT (group_id) DO UPDATE SET priority = harel_transport_groups.priority; COMMIT";
    static constexpr const char* foreign_claim_and_nack =
        "BEGIN; UPDATE harel_transport_groups SET locked_by = 'w', lock_expiry = 1"
        " WHERE group_id = (SELECT group_id FROM harel_transport_groups FOR UPDATE SKIP LOCKED "
        "LIMIT 1);"
        "SELECT FROM harel_transport_messages LIMIT 1;"
        "UPDATE harel_transport_groups SET locked_by = NULL WHERE locked_by = 'w'; COMMIT";

    const std::string name_ = '"' + schema_ + '"';
};

TEST_F(PostgresUpgrade, FreezesNoWorkerDuringADumpAndThePreviousReleaseRunsOn)
{
    const std::filesystem::path next_release =
        std::filesystem::path(support::paths::postgres_process)
            .replace_filename("postgres_next_release");
    if (!std::filesystem::exists(next_release)) {
        GTEST_SKIP() << "only a static build has a second one";
    }
    pass_job(db_);
    other_.sql("BEGIN; LOCK skein_jobs IN ACCESS SHARE MODE"); // as pg_dump does
    support::native_process upgrade(next_release, {server_, schema_});
    for (int attempt = 0; attempt != 2; ++attempt) {
        wait_until_blocking();
        pass_job(db_);
    }
    other_.sql("COMMIT");
    ASSERT_EQ(upgrade.wait(), 0);

    pass_job(db_);
    const database rolled_back = open();
    pass_job(rolled_back);
    EXPECT_EQ(sync_wait(rolled_back.queue("q").claim()).payload(), "\"next\"");
    sync_wait(rolled_back.scheduler().add("n", "q", "@every 24h", "1")); // creates a module
    EXPECT_EQ(other_.sql("SELECT version FROM skein_parts WHERE name = 'queues'"), "1000");
}

TEST_F(PostgresUpgrade, DelaysNoOtherFeatureWhileItWaits)
{
    create_foreign_transport();
    other_.sql("BEGIN; LOCK harel_transport_groups IN ACCESS SHARE MODE");
    const database db = open({.postgres = {.connections = 1, .timeout = 10min}});
    asio::io_context context;
    support::operation publish(context, db.transport().publish("g", "1"));
    support::operation enqueue(context, db.queue("q").enqueue("1"));
    support::run_until(context, [&] { return enqueue.is_done(); });
    EXPECT_TRUE(enqueue.result().is_created());
    EXPECT_FALSE(publish.is_done());
    other_.sql("COMMIT");
    support::run_until(context, [&] { return publish.is_done(); });
    EXPECT_FALSE(publish.has_failed());
}

TEST_F(PostgresUpgrade, IsInvisibleToOtherProgramsThatShareTheTables)
{
    create_foreign_transport();
    std::atomic<bool> is_over = false;
    std::atomic<int> rounds = 0;
    std::vector<std::jthread> programs;
    for (const char* const work : {foreign_publish, foreign_publish, foreign_claim_and_nack}) {
        programs.emplace_back([&, work] {
            const support::plain_server_connection program(foreign_role());
            while (!is_over) {
                program.sql(work);
                ++rounds;
            }
        });
    }
    const auto await_rounds = [&] {
        support::wait_until([&, target = rounds + 50] { return rounds >= target; });
    };
    await_rounds();
    EXPECT_NO_THROW(sync_wait(open({.postgres = {.timeout = 2min}}).transport().publish("h", "1")));
    await_rounds();
    is_over = true;
}

/// They send no notifications, and the poll for lost ones comes only after 5 seconds.
TEST_F(PostgresUpgrade, WaitingClaimStillPollsForMessagesOfOtherPrograms)
{
    create_foreign_transport();
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const transport messages = db.transport();
    auto claimed = std::async(std::launch::async, [&] { return sync_wait(messages.claim()); });
    for (int poll = 0; poll != 20; ++poll) {
        EXPECT_FALSE(sync_wait(messages.try_claim()));
    }
    support::plain_server_connection(foreign_role()).sql(foreign_publish);
    for (int step = 0; step != 16 && claimed.wait_for(0s) != std::future_status::ready; ++step) {
        time->advance(250ms);
        claimed.wait_for(1s);
    }
    EXPECT_EQ(claimed.wait_for(0s), std::future_status::ready);
    time->advance(5s);
}

} // namespace
