// What remains of a job after it has ended: its result, or a record that it was removed.

#include "sqlite/store/queue/results.hpp"
#include "sqlite/store/queue_client.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace {

namespace results_sql = skein::sqlite::sql::queue::results;

using namespace skein::sqlite::store;
using namespace skein::store_values;
using skein::job_outcome;
using ::testing::ElementsAre;

class JobResults : public ::testing::Test {
protected:
    void save(std::int64_t job, std::string_view value, std::int64_t ttl, std::int64_t time = now)
    {
        client_.write([&] {
            save_job_result(client_.db(), job, value, ttl, time);
            return true;
        });
    }

    std::string get(std::int64_t job, std::int64_t time = now)
    {
        return find_job_result(client_.db(), job, time).value_or("none");
    }

    [[nodiscard]] std::vector<std::string> left() const
    {
        return client_.file().sql("SELECT job_id FROM _honker_results ORDER BY job_id");
    }

    skein::support::temporary_directory directory_;
    queue_client client_{directory_ / "test.db"};
};

TEST_F(JobResults, NonPositiveTtlStoresNoExpiry)
{
    save(1, "1", 0);
    save(2, "2", -5);
    save(3, "3", std::numeric_limits<std::int64_t>::max());
    constexpr std::int64_t late = 1'000'000'000'000;
    EXPECT_EQ(get(1, late) + get(2, late) + get(3, late), "123");
    EXPECT_THAT(client_.file().sql("SELECT expires_at FROM _honker_results ORDER BY job_id"),
                ElementsAre("NULL", "NULL", "9223372036854775807"));
}

TEST_F(JobResults, SecondSaveReplacesValueAndKeepsCreationTime)
{
    save(7, "1", 60);
    save(7, "2", 0, now + 10);
    EXPECT_EQ(client_.file().value("SELECT value, created_at, expires_at FROM _honker_results"),
              "2|1000|NULL");
}

TEST_F(JobResults, ForeignNullValueIsNoResult)
{
    client_.file().sql("INSERT INTO _honker_results (job_id) VALUES (7)");
    EXPECT_EQ(get(7), "none");
}

TEST_F(JobResults, PruningByCountKeepsTheLatestSaves)
{
    for (int index = 0; index < 10; ++index) {
        save(index, "1", 0, now - index / 2);
    }
    const auto keep = [&](std::int64_t kept, std::int64_t max_count) {
        return client_.write([&] {
            return results_sql::prune_results_beyond(
                client_.db(), {.keep = kept, .now = 1'000'000, .limit = max_count});
        });
    };
    EXPECT_EQ(keep(10, all), 0);
    EXPECT_EQ(keep(3, 5), 5);
    EXPECT_EQ(keep(3, 5), 2);
    EXPECT_THAT(left(), ElementsAre("0", "1", "3"));
    EXPECT_EQ(keep(0, all), 3);
}

class JobEnds : public ::testing::Test {
protected:
    std::string find(std::int64_t id)
    {
        const std::optional<stored_job_end> end = find_job_end(client_.db(), id, now);
        if (!end) {
            return "live";
        }
        switch (end->outcome) {
        case job_outcome::finished:
            return "done";
        case job_outcome::cancelled:
            return "cancelled";
        case job_outcome::dead:
            return "dead: " + end->death->last_error.value_or("");
        case job_outcome::gone:
            return "gone";
        default:
            return "unknown";
        }
    }

    skein::support::temporary_directory directory_;
    queue_client client_{directory_ / "test.db"};
};

TEST_F(JobEnds, JobInAnyStoredStateIsLive)
{
    const std::int64_t id = client_.enqueue("1", now);
    EXPECT_EQ(find(id), "live");
    for (const char* state : {"scheduled", "processing", "unknown to us"}) {
        client_.file().sql("UPDATE _honker_live SET state = '" + std::string(state) + "'");
        EXPECT_EQ(find(id), "live") << state;
    }
}

TEST_F(JobEnds, AckedJobIsFinishedAndUnusedIdIsUnknown)
{
    const std::int64_t id = client_.enqueue("1", now);
    EXPECT_FALSE(client_.cancel("another queue", id));
    EXPECT_TRUE(client_.ack(client_.claim(now)->fence, now));
    EXPECT_EQ(find(id), "done");
    EXPECT_EQ(find(id + 1), "unknown");
    EXPECT_EQ(find(0), "unknown");
}

class RemovedJobs : public JobEnds {
protected:
    /// Finished jobs with the ids up to this one.
    void finish_jobs(std::int64_t last)
    {
        client_.file().sql("INSERT INTO sqlite_sequence (name, seq) VALUES ('_honker_live', " +
                           std::to_string(last) + ")");
    }
};

TEST_F(RemovedJobs, OutcomeSurvivesForeignDeletionOfTheDeadLetter)
{
    const std::int64_t cancelled = client_.enqueue("1", now);
    const std::int64_t buried = client_.enqueue("2", now);
    const std::int64_t done = client_.enqueue("3", now);
    EXPECT_TRUE(client_.cancel(cancelled));
    EXPECT_TRUE(client_.fail(client_.claim(now)->fence, "no", now));
    EXPECT_TRUE(client_.ack(client_.claim(now)->fence, now));
    EXPECT_EQ(find(buried), "dead: no");
    client_.file().sql("DELETE FROM _honker_dead"); // by any program
    EXPECT_EQ(find(cancelled), "cancelled");
    EXPECT_EQ(find(buried), "dead: ") << "the text is removed with the letter";
    EXPECT_EQ(find_job_end(client_.db(), buried, now)->death->died_at.second, now);
    EXPECT_EQ(find(done), "done");
}

TEST_F(RemovedJobs, JobRequeuedUnderItsOldIdIsNotRecordedAsDead)
{
    client_.enqueue("0", now);
    const std::int64_t id = client_.enqueue("1", now);
    EXPECT_TRUE(client_.ack(client_.claim(now)->fence, now));
    EXPECT_TRUE(client_.fail(client_.claim(now)->fence, "no", now));
    client_.file().sql("INSERT INTO _honker_live (id, queue, payload, run_at) SELECT id, queue,"
                       " payload, run_at FROM _honker_dead; DELETE FROM _honker_dead");
    EXPECT_EQ(find(id), "live");
    EXPECT_TRUE(client_.ack(client_.claim(now)->fence, now));
    EXPECT_EQ(find(id), "done");
}

TEST_F(RemovedJobs, RecordKeepsOnlyTheNewestJobs)
{
    client_.file().sql("WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 2 FROM n"
                       " WHERE i < 50000) INSERT INTO _honker_dead (id, queue, payload)"
                       " SELECT i, 'q', '1' FROM n UNION ALL SELECT 50000, 'q', '1'");
    finish_jobs(60'000);
    client_.file().sql("DELETE FROM _honker_dead");
    EXPECT_LE(std::stoi(client_.file().value("SELECT count(*) FROM _skein_job_ends")), 11'000);
    EXPECT_THAT(find(49'999), ::testing::StartsWith("dead"));
    EXPECT_EQ(find(49'998), "done");
    EXPECT_EQ(find(2), "done");
    EXPECT_EQ(find(3), "gone") << "nobody knows any longer";
}

TEST_F(RemovedJobs, JobThatEndedBeforeTheRecordBeganIsGone)
{
    client_.file().sql("DROP TABLE _skein_job_ends");
    const std::int64_t id = client_.enqueue("1", now);
    EXPECT_TRUE(client_.ack(client_.claim(now)->fence, now));
    create_queue_tables(client_.file());
    EXPECT_EQ(find(id), "gone");
    const std::int64_t later = client_.enqueue("1", now);
    EXPECT_TRUE(client_.ack(client_.claim(now)->fence, now));
    EXPECT_EQ(find(later), "done");
}

} // namespace
