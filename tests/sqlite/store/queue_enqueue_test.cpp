#include "core/error.hpp"
#include "sqlite/store/queue/enqueue.hpp"
#include "sqlite/store/queue_client.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <limits>
#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr std::int64_t never = std::numeric_limits<std::int64_t>::min();

class QueueEnqueue : public ::testing::Test {
protected:
    /// State and due time of a job with these options.
    std::string due(std::optional<std::int64_t> run_at, std::optional<std::int64_t> delay)
    {
        return client_.live(
            client_.enqueue({.queue = "q", .payload = "1", .run_at = run_at, .delay = delay}, now),
            "state, run_at");
    }

    std::string expiry(std::optional<std::int64_t> expires_in)
    {
        return client_.live(
            client_.enqueue({.queue = "q", .payload = "1", .expires_in = expires_in}, now),
            "expires_at");
    }

    skein::support::temporary_directory directory_;
    queue_client client_{directory_ / "test.db"};
};

TEST_F(QueueEnqueue, WritesEveryColumn)
{
    const std::int64_t id = client_.enqueue({.queue = "mail",
                                             .payload = "{\"to\": \"alice\"}",
                                             .delay = 5,
                                             .priority = -7,
                                             .max_attempts = 9,
                                             .expires_in = 60},
                                            now);
    EXPECT_EQ(client_.live(id, "queue, payload, state, priority, run_at, worker_id,"
                               " claim_expires_at, attempts, max_attempts, created_at, expires_at,"
                               " claimed_at"),
              "mail|{\"to\": \"alice\"}|scheduled|-7|1005|NULL|NULL|0|9|1000|1060|NULL");
}

TEST_F(QueueEnqueue, WritesTheDefaultsOfTheSharedFormat)
{
    EXPECT_EQ(client_.live(client_.enqueue("null", now),
                           "state, priority, run_at, attempts, max_attempts, expires_at"),
              "pending|0|1000|0|3|NULL");
}

/// Jobs that differ in their payloads alone share the other values.
TEST_F(QueueEnqueue, BatchWritesTheSameRowsAsSingleCalls)
{
    const new_job usual{.queue = "q", .payload = "0"};
    std::vector<new_job> odd(6, usual);
    odd[0].queue = "other";
    odd[1].priority = 1;
    odd[2].delay = 1;
    odd[3].run_at = now - 1;
    odd[4].max_attempts = 1;
    odd[5].expires_in = 1;
    std::vector<new_job> jobs(64 * (odd.size() + 2) + 9, usual);
    for (std::size_t index = 0; index != odd.size(); ++index) {
        jobs[64 * (index + 1) + index * 63 / 5] =
            odd[index]; // the first of a statement, to its last
    }
    std::vector<std::string> payloads(jobs.size());
    std::vector<const new_job*> all;
    for (std::size_t index = 0; index != jobs.size(); ++index) {
        jobs[index].payload = payloads[index] = std::to_string(index);
        all.push_back(&jobs[index]);
    }

    const auto ids = client_.write([&] { return enqueue_jobs(client_.db(), all, now); });

    const std::string columns =
        "queue, payload, state, priority, run_at, max_attempts, created_at, expires_at";
    ASSERT_EQ(ids.size(), jobs.size());
    for (std::size_t index = 0; index != jobs.size(); ++index) {
        ASSERT_EQ(client_.live(ids[index], columns),
                  client_.live(client_.enqueue(jobs[index], now), columns));
    }
}

TEST_F(QueueEnqueue, IdsCountUpFromOne)
{
    EXPECT_EQ(client_.enqueue("1", now), 1);
    EXPECT_EQ(client_.enqueue("2", now), 2);
}

TEST_F(QueueEnqueue, ReturnsJobIdWhenATriggerInsertsAnotherRow)
{
    client_.file().sql("CREATE TABLE log (id INTEGER PRIMARY KEY);"
                       "CREATE TRIGGER t AFTER INSERT ON _honker_live"
                       " BEGIN INSERT INTO log VALUES (NEW.id + 1000); END");
    EXPECT_EQ(client_.enqueue("1", now), 1);
}

TEST_F(QueueEnqueue, DueTimeDecidesStateAndDelayOverridesRunAt)
{
    EXPECT_EQ(due({}, {}), "pending|1000");
    EXPECT_EQ(due(1001, {}), "scheduled|1001");
    EXPECT_EQ(due(1000, {}), "pending|1000");
    EXPECT_EQ(due(5, {}), "pending|5");
    EXPECT_EQ(due({}, 1), "scheduled|1001");
    EXPECT_EQ(due({}, 0), "pending|1000");
    EXPECT_EQ(due({}, -10), "pending|990");
    EXPECT_EQ(due(5000, 2), "scheduled|1002");
}

TEST_F(QueueEnqueue, DueTimeAndExpirySaturate)
{
    EXPECT_EQ(due({}, most_positive), "scheduled|9223372036854775807");
    EXPECT_EQ(due({}, never), "pending|-9223372036854774808");
    EXPECT_EQ(expiry(most_positive), "9223372036854775807");
}

TEST_F(QueueEnqueue, StoresExpiryRelativeToNow)
{
    EXPECT_EQ(expiry(60), "1060");
    EXPECT_EQ(expiry(0), "1000");
    EXPECT_EQ(expiry(-5), "995");
    EXPECT_EQ(expiry({}), "NULL");
}

TEST_F(QueueEnqueue, RefusesMaxAttemptsBelowOne)
{
    for (const std::int64_t bad_value : {std::int64_t{0}, std::int64_t{-1}, never}) {
        try {
            client_.enqueue({.queue = "q", .payload = "1", .max_attempts = bad_value}, now);
            FAIL() << bad_value;
        } catch (const invalid_argument& refusal) {
            EXPECT_THAT(refusal.what(), HasSubstr("max_attempts must be at least 1, got " +
                                                  std::to_string(bad_value)));
        }
    }
    EXPECT_EQ(client_.file().value("SELECT count(*) FROM _honker_live"), "0");
}

TEST_F(QueueEnqueue, RefusesPayloadThatIsNotJson)
{
    EXPECT_THROW(client_.enqueue("not json", now), invalid_payload);
    EXPECT_THROW(client_.enqueue("", now), invalid_payload);
    EXPECT_EQ(client_.file().value("SELECT count(*) FROM _honker_live"), "0");
}

} // namespace
