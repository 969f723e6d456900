#include "sqlite/store/queue/results.hpp"
#include "sqlite/store/queue_client.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace {

using namespace skein::sqlite::store;
using namespace skein::store_values;
using skein::job_outcome;

class JobEnds : public ::testing::Test {
protected:
    std::string find(std::int64_t id, std::int64_t time = now)
    {
        const std::optional<stored_job_end> end = find_job_end(client_.db(), id, time);
        if (!end) {
            return "live";
        }
        if (end->result) {
            return *end->result;
        }
        switch (end->state) {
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

    void save(std::int64_t id, std::string_view value, std::int64_t ttl)
    {
        client_.write([&] {
            save_job_result(client_.db(), id, value, ttl, now);
            return true;
        });
    }

    skein::support::temporary_directory directory_;
    queue_client client_{directory_ / "test.db"};
};

TEST_F(JobEnds, AreNotThereWhileTheJobIsLiveInWhateverState)
{
    const std::int64_t id = client_.enqueue("1", now);
    EXPECT_EQ(find(id), "live");
    for (const char* state : {"scheduled", "processing", "unknown to us"}) {
        client_.file().sql("UPDATE _honker_live SET state = '" + std::string(state) + "'");
        EXPECT_EQ(find(id), "live") << state;
    }
}

TEST_F(JobEnds, AreResultsWhereverTheJobIs)
{
    const std::int64_t id = client_.enqueue("1", now);
    save(id, "2", 60);
    EXPECT_EQ(find(id), "2");
    const auto claimed = client_.claim(now);
    EXPECT_TRUE(client_.fail(claimed->fence, "no", now));
    EXPECT_EQ(find(id), "2");
    EXPECT_EQ(find(id, now + 60), "dead: no") << "its time is over";
}

TEST_F(JobEnds, AreDoneWithoutAResultForAJobThatWasAcknowledged)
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

TEST_F(RemovedJobs, AreTheCancelledAndThoseWhoseDeadLetterWasRemoved)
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

TEST_F(RemovedJobs, AreNotThoseThatAnotherProgramHasPutBackUnderTheirNumbers)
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

TEST_F(RemovedJobs, AreRememberedInABoundedNumber)
{
    client_.file().sql("WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 2 FROM n"
                       " WHERE i < 50000) INSERT INTO _honker_dead (id, queue, payload)"
                       " SELECT i, 'q', '1' FROM n UNION ALL SELECT 50000, 'q', '1'");
    finish_jobs(60'000);
    client_.file().sql("DELETE FROM _honker_dead");
    EXPECT_LE(std::stoi(client_.file().value("SELECT count(*) FROM _skein_removed_jobs")), 11'000);
    EXPECT_THAT(find(49'999), ::testing::StartsWith("dead"));
    EXPECT_EQ(find(49'998), "done");
    EXPECT_EQ(find(2), "gone") << "nobody knows any longer";
}

TEST_F(RemovedJobs, MayBeAllOfThoseFromBeforeTheTable)
{
    client_.file().sql("DROP TABLE _skein_removed_jobs");
    const std::int64_t id = client_.enqueue("1", now);
    EXPECT_TRUE(client_.ack(client_.claim(now)->fence, now));
    create_queue_tables(client_.file());
    EXPECT_EQ(find(id), "gone");
    const std::int64_t later = client_.enqueue("1", now);
    EXPECT_TRUE(client_.ack(client_.claim(now)->fence, now));
    EXPECT_EQ(find(later), "done");
}

} // namespace
