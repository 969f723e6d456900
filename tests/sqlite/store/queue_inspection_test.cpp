#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/list.hpp"
#include "sqlite/store/queue_client.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
using skein::live_state;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class QueueInspection : public ::testing::Test {
protected:
    /// The payloads of all jobs that a filter selects, read in pages of this size.
    std::vector<std::string> listed(const job_filter& filter, std::int64_t page_size = 2)
    {
        std::vector<std::string> payloads;
        std::optional<job_position> next = job_position();
        while (next) {
            const job_positions page = list_jobs(client_.db(), "q", filter, *next, page_size, now);
            EXPECT_LE(page.jobs.size(), static_cast<std::size_t>(page_size));
            for (const job_position& job : page.jobs) {
                payloads.push_back(find_live_job(client_.db(), job.at.id).value().payload);
            }
            next = page.next;
        }
        return payloads;
    }
    std::vector<std::string> listed(live_state state, std::int64_t page_size = 2)
    {
        return listed(job_filter{.state = state}, page_size);
    }

    skein::support::temporary_directory directory_;
    queue_client client_{directory_ / "test.db"};
};

TEST_F(QueueInspection, ListsScheduledThenPendingThenProcessingJobs)
{
    client_.enqueue("30", now);
    client_.claim(now);
    for (const std::string number : {"1", "2", "3"}) {
        client_.enqueue("2" + number, now);
        client_.enqueue({.queue = "q", .payload = "1" + number, .delay = 5}, now);
    }
    for (const std::int64_t page_size : {1, 2, 7, 8}) {
        EXPECT_THAT(listed(job_filter(), page_size),
                    ElementsAre("11", "12", "13", "21", "22", "23", "30"));
    }
}

/// Times that other programs may have written, in the order of the list.
TEST_F(QueueInspection, ListsJobsWithIrregularTimesOnceEach)
{
    client_.file().sql(
        "INSERT INTO _honker_live (queue, payload, state, run_at) VALUES"
        " ('q', 'h', 'scheduled', 'soon'), ('q', 'g', 'scheduled', 7.5),"
        " ('q', 'd', 'scheduled', 6.25), ('q', 'e', 'scheduled', 6.25),"
        " ('q', 'f', 'scheduled', 6.5), ('q', 'c', 'scheduled', 6), ('q', 'b', 'scheduled', -5.5),"
        " ('q', 'a', 'scheduled', -9e999), ('q', 'i', 'scheduled', 9e999),"
        " ('q', 'j', 'scheduled', 9223372036854775807), ('q', 'k', 'scheduled', x'01')");
    for (const std::int64_t page_size : {1, 2, 3, 100}) {
        EXPECT_THAT(listed(job_filter(), page_size),
                    ElementsAre("a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k"));
    }
    client_.file().sql("UPDATE _honker_live SET state = 'pending'");
    EXPECT_THAT(listed(live_state::pending, 1),
                ElementsAre("a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k"));
}

TEST_F(QueueInspection, PageEndsAfterAThousandSkippedJobs)
{
    client_.file().sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2500)"
                       " INSERT INTO _honker_live (queue, payload, run_at)"
                       " SELECT 'q', iif(i = 2200, 'rare', 'often'), 1 FROM n");
    const job_filter rare{.payload_part = "rare"};
    const job_positions first = list_jobs(client_.db(), "q", rare, {}, 10, now);
    EXPECT_TRUE(first.jobs.empty());
    EXPECT_EQ(first.next.value().at.id, 1000);
    const job_positions third =
        list_jobs(client_.db(), "q", rare,
                  {.state = live_state::pending, .priority = 0, .at = {1, 0, 2000}}, 10, now);
    ASSERT_EQ(third.jobs.size(), 1U);
    EXPECT_EQ(third.jobs[0].at.id, 2200);
    EXPECT_FALSE(third.next);
    EXPECT_THAT(listed(rare), ElementsAre("rare"));
}

TEST_F(QueueInspection, CountsByStoredStateIncludingForeignPendingJobs)
{
    client_.enqueue("1", now - 20);
    client_.claim(now - 20, 10);
    client_.enqueue("1", now - 5);
    client_.claim(now - 5, 10);
    client_.fail(client_.claim(now - 5).value().fence, "e", now - 5);
    client_.enqueue({.queue = "q", .payload = "1", .run_at = now - 3, .priority = -1}, now - 3);
    client_.enqueue({.queue = "q", .payload = "1", .run_at = now - 2}, now - 2);
    client_.enqueue({.queue = "q", .payload = "1", .delay = 20}, now);
    client_.enqueue({.queue = "q", .payload = "1", .delay = 10}, now);
    client_.file().sql("INSERT INTO _honker_live (queue, payload, run_at, priority)"
                       " VALUES ('q', '1', 2000, 9)");
    const stored_counts counts = count_jobs(client_.db(), "q", now);
    EXPECT_EQ(counts.pending, 3);
    EXPECT_EQ(counts.scheduled, 2);
    EXPECT_EQ(counts.processing, 1);
    EXPECT_EQ(counts.lapsed, 0);
    EXPECT_EQ(counts.dead, 1);
    EXPECT_EQ(counts.oldest_ready, now - 3);
    EXPECT_EQ(counts.next_due, now + 10);
    EXPECT_EQ(count_jobs(client_.db(), "q", now + 6).lapsed, 1);
}

TEST_F(QueueInspection, QueueNamesOmitBlobsAndUnknownStates)
{
    const auto names = [&] {
        std::vector<std::string> all;
        for (auto name = first_queue_name(client_.db()); name && all.size() < 100;
             name = next_queue_name(client_.db(), *name)) {
            all.push_back(*name);
        }
        return all;
    };
    EXPECT_THAT(names(), IsEmpty());
    using namespace std::string_literals;
    client_.enqueue({.queue = "ready", .payload = "1"}, now);
    client_.enqueue({.queue = "ready", .payload = "1"}, now);
    client_.enqueue({.queue = "a\0b"s, .payload = "1"}, now);
    client_.enqueue({.queue = "", .payload = "1", .delay = 9}, now);
    client_.enqueue({.queue = "later", .payload = "1", .delay = 9}, now);
    client_.enqueue("1", now);
    client_.claim(now);
    client_.file().sql("INSERT INTO _honker_dead (queue, payload) VALUES ('dead', '1');"
                       "INSERT INTO _honker_live (queue, payload, state) VALUES"
                       " ('odd', '1', 'waiting'), (x'71', '1', 'pending'), (5, '1', 'pending')");
    EXPECT_THAT(names(), ElementsAre("", "5", "a\0b"s, "dead", "later", "q", "ready"));
}

} // namespace
