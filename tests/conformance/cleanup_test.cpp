// More expired jobs, or groups without messages, than one transaction removes.

#include "conformance/queue_fixture.hpp"

#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class Cleanup : public conformance::queue_fixture {
protected:
    static constexpr std::size_t backlog = 6000;

    Cleanup() { db_.run(messages_.try_claim()); } // makes the tables

    void enqueue_expiring()
    {
        db_.run(queue_.enqueue_many(std::vector<new_job>(backlog, {"0", {.expires_in = 5s}})));
    }

    /// Inserts a row for each `i` from 1 to `backlog`, as another program does.
    void insert(const std::string& target, const std::string& values)
    {
        const std::string sql = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n"
                                " WHERE i < " +
                                std::to_string(backlog) + ") INSERT INTO " + target + " SELECT " +
                                values + " FROM n";
        const auto write = [&](transaction& tx) { tx.execute(sql); };
        db_.run(db_.database().transaction(write));
    }

    void add_ghosts() { insert("harel_transport_groups (group_id)", "'ghost ' || i"); }
    std::size_t ghosts() { return db_.run(messages_.counts()).ghosts; }

    const transport messages_ = db_.database().transport();
};

TEST_F(Cleanup, ExpiredJobsDoNotBlockOrReorderFreshOnes)
{
    enqueue_expiring();
    enqueue("2");
    enqueue("4", {.priority = -1});
    db_.advance(5s);
    enqueue("3");
    enqueue("1", {.priority = 1});
    std::string payloads;
    for (const job& claimed : db_.run(queue_.claim_many(4))) {
        payloads += claimed.payload();
    }
    EXPECT_EQ(payloads, "1234");
    EXPECT_LE(counts().dead, 1000U);
}

TEST_F(Cleanup, SweepsAllExpiredJobsBeforeAClaimFindsNothing)
{
    enqueue_expiring();
    enqueue("1");
    enqueue_expiring();
    db_.advance(5s);
    const job amid = claim();
    EXPECT_EQ(amid.payload(), "1");
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(counts().dead, 2 * backlog);
}

/// The clock stands still, so a claim that paused would never go on.
TEST_F(Cleanup, SweepsExpiredJobsWithoutAPauseWhileAClaimWaits)
{
    enqueue_expiring();
    db_.advance(5s);
    const auto waiting = db_.launch(queue_.claim());
    EXPECT_EQ(counts().dead, backlog);
}

TEST_F(Cleanup, GhostGroupsDoNotBlockMessages)
{
    add_ghosts();
    db_.run(messages_.publish("z", "first"));
    db_.run(messages_.publish("y", "keyed", {.routing_key = "k"}));
    db_.run(messages_.publish("x", "last"));
    const message first = db_.run(messages_.claim());
    EXPECT_EQ(first.payload(), "first");
    const message second = db_.run(messages_.claim());
    EXPECT_EQ(second.payload(), "keyed");
    EXPECT_GT(ghosts(), backlog / 2);
}

TEST_F(Cleanup, RemovesGhostGroupsWithoutAPauseWhileAClaimWaits)
{
    add_ghosts();
    const auto waiting = db_.launch(messages_.claim());
    EXPECT_EQ(ghosts(), 0U);
}

TEST_F(Cleanup, RepairReachesEveryGhostAndOrphan)
{
    add_ghosts();
    insert("harel_transport_messages (group_id, event)", "'orphan ' || (i / 2), 'm'");
    EXPECT_EQ(db_.run(messages_.repair()), backlog + backlog / 2 + 1);
    EXPECT_EQ(ghosts(), 0U);
    EXPECT_EQ(db_.run(messages_.counts()).orphans, 0U);
    EXPECT_EQ(db_.run(messages_.claim()).group(), "orphan 0");
}

class WithoutMaintenance : public support::manual_fixture {
protected:
    /// Sends notifications, and takes a permit of new limits of both kinds.
    void work(const std::string& tenant)
    {
        db_.run(db_.database().transaction([&](transaction& tx) {
            for (int number = 0; number != 16; ++number) {
                const std::string name = tenant + std::to_string(number);
                db_.database().channel(tenant).notify(tx, "1");
                EXPECT_TRUE(db_.database().rate_limit(name, fixed_window(1, 1s)).try_take(tx));
                EXPECT_TRUE(db_.database().rate_limit(name, paced(1, 1s)).try_take(tx));
            }
        }));
    }

    /// How many notifications and rate limits a default pass still has to remove.
    std::pair<std::size_t, std::size_t> leftovers()
    {
        const maintenance_report report = db_.run(db_.database().maintain_once());
        return {report.notifications, report.rate_limits};
    }
};

TEST_F(WithoutMaintenance, WritesRemoveOldNotificationsAndRateLimits)
{
    work("ann");
    db_.advance(24h * 33);
    work("ben");
    EXPECT_EQ(leftovers(), std::pair(0UZ, 0UZ));
    db_.advance(24h * 6);
    work("cleo");
    db_.advance(24h * 33);
    EXPECT_EQ(leftovers(), std::pair(32UZ, 64UZ)) << "young ones stay";
}

TEST_F(WithoutMaintenance, WritesRespectALongerRetention)
{
    work("ann");
    db_.run(db_.database().maintain_once(
        {.notifications = {.older_than = forever}, .rate_limits = forever}));
    db_.advance(24h * 33);
    work("ben");
    EXPECT_EQ(leftovers(), std::pair(16UZ, 32UZ));
}

} // namespace
