#include "postgres/postgres_fixture.hpp"
#include "support/skein_process.hpp"

#include <vector>

namespace {

using namespace skein;
using support::child;

constexpr int kills = 20;
constexpr std::size_t processes = 4;

/// Workers in processes that are killed while they work. Before they acknowledge something they
/// write it into `begun`, and after that into `done`.
class PostgresUnderKills : public support::postgres_fixture {
protected:
    PostgresUnderKills()
    {
        other_.sql("CREATE SCHEMA \"" + schema_ + "\"; SET search_path TO \"" + schema_ +
                   "\"; CREATE TABLE begun (id BIGINT, attempt BIGINT, PRIMARY KEY (id, attempt));"
                   "CREATE TABLE done (id BIGINT PRIMARY KEY)");
    }

    /// Lets them work until nothing is left. A second claim of an acknowledged one, or two claims
    /// that count as the same attempt, end a process with an error.
    void work_on(const std::string& subject) const
    {
        const auto start = [&] {
            return support::start_process("postgres.work", support::postgres_connection(),
                                          {schema_, subject});
        };
        EXPECT_GT(support::kill_at_random(processes, kills, 50, start), kills / 2);
        rest_of(*start()); // the last process may have been killed
        EXPECT_EQ(other_.sql("SELECT max(attempt) > 1 FROM begun"), "t") << "nobody held anything";
    }

    [[nodiscard]] std::string count_begun() const
    {
        return other_.sql("SELECT count(DISTINCT id) FROM begun");
    }
};

TEST_F(PostgresUnderKills, EveryJobIsDoneAndNoneAgainOnceItIsAcknowledged)
{
    const queue jobs = db_.queue("q", {.max_attempts = 1'000'000});
    sync_wait(jobs.enqueue_many(std::vector<new_job>(3'000, new_job{"1"})));
    work_on("jobs");
    EXPECT_EQ(count_begun(), "3000");
    const queue_counts left = sync_wait(jobs.counts());
    EXPECT_EQ(left.pending + left.processing + left.dead, 0U);
}

TEST_F(PostgresUnderKills, EveryMessageIsDoneAndNoneAgainOnceItIsAcknowledged)
{
    std::vector<std::string> groups;
    for (int index = 0; index != 100; ++index) {
        groups.push_back("group " + std::to_string(index));
    }
    std::vector<new_message> all;
    for (std::size_t index = 0; index != 3'000; ++index) {
        all.push_back({groups[index % groups.size()], "1"});
    }
    sync_wait(db_.transport().publish_many(all));
    work_on("messages");
    EXPECT_EQ(count_begun(), "3000");
    EXPECT_EQ(sync_wait(db_.transport().counts()).messages, 0U);
}

TEST_F(PostgresUnderKills, ALockHasOneHolderAtATimeWithRisingFences)
{
    const auto start = [&] {
        return support::start_process("postgres.take_lock", support::postgres_connection(),
                                      {schema_, "40"});
    };
    EXPECT_GT(support::kill_at_random(processes, 8, 20, start), 4);
    EXPECT_TRUE(sync_wait(db_.lock("l").acquire()).is_held());
}

} // namespace
