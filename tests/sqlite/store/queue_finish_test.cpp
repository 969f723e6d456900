#include "core/error.hpp"
#include "sqlite/store/queue_client.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
using skein::retry_outcome;

const std::string columns_seen =
    "state, run_at, worker_id, claim_expires_at, attempts, max_attempts,"
    " claimed_at";

class QueueFinish : public ::testing::Test {
protected:
    /// A job that `w` has claimed, for 30 seconds from now.
    job_fence claimed(std::int64_t max_attempts = 3)
    {
        client_.enqueue({.queue = "q", .payload = "[1]", .max_attempts = max_attempts}, 900);
        return client_.claim(now).value().fence;
    }

    skein::support::temporary_directory directory_;
    queue_client client_{directory_ / "test.db"};
};

TEST_F(QueueFinish, DelayedRetryWritesAScheduledRow)
{
    const job_fence fence = claimed();
    EXPECT_EQ(client_.retry(fence, 5, "timeout", now), retry_outcome::waiting);
    EXPECT_EQ(client_.live(fence.id, columns_seen), "scheduled|1005|NULL|NULL|1|3|NULL");
    EXPECT_EQ(client_.claim_payload(now + 4), "none");
    EXPECT_EQ(client_.claim(now + 5).value().fence.attempts, 2);
}

TEST_F(QueueFinish, RetryWithoutDelayWritesAPendingRow)
{
    const job_fence first = claimed();
    EXPECT_EQ(client_.retry(first, 0, "", now), retry_outcome::waiting);
    EXPECT_EQ(client_.live(first.id, columns_seen), "pending|1000|NULL|NULL|1|3|NULL");
    const job_fence second = client_.claim(now).value().fence;
    EXPECT_EQ(client_.retry(second, -10, "", now), retry_outcome::waiting);
    EXPECT_EQ(client_.live(first.id, columns_seen), "pending|990|NULL|NULL|2|3|NULL");
}

TEST_F(QueueFinish, LastRetryCopiesEveryColumnToTheDeadLetter)
{
    const job_fence fence = claimed(1);
    EXPECT_EQ(client_.retry(fence, 5, "timeout", now + 1), retry_outcome::dead);
    EXPECT_EQ(client_.live(fence.id, "id"), "");
    EXPECT_EQ(client_.dead(fence.id, "queue, payload, priority, run_at, attempts, max_attempts,"
                                     " last_error, created_at, died_at"),
              "q|[1]|0|900|1|1|timeout|900|1001");
    EXPECT_EQ(client_.retry(fence, 5, "timeout", now + 1), retry_outcome::stale);
}

TEST_F(QueueFinish, FailWritesADeadLetterWithAttemptsLeft)
{
    const job_fence fence = claimed();
    EXPECT_TRUE(client_.fail(fence, "rejected", now + 1));
    EXPECT_EQ(client_.live(fence.id, "id"), "");
    EXPECT_EQ(client_.dead(fence.id, "attempts, max_attempts, last_error, died_at"),
              "1|3|rejected|1001");
    EXPECT_FALSE(client_.fail(fence, "rejected", now + 1));
}

TEST_F(QueueFinish, ErrorTextIsTruncatedAndMadeValidUtf8)
{
    const job_fence failed = claimed();
    EXPECT_TRUE(client_.fail(failed, std::string(50'000'000, '\xFF'), now));
    EXPECT_EQ(client_.dead(failed.id, "length(CAST(last_error AS BLOB)) <= 4096"), "1");
    const job_fence exhausted = claimed(1);
    EXPECT_EQ(client_.retry(exhausted, 0, "caf\xE9", now), retry_outcome::dead);
    EXPECT_EQ(client_.dead(exhausted.id, "last_error"), storable_error_text("caf\xE9"));
}

TEST_F(QueueFinish, ExtendWritesOnlyTheLeaseEnd)
{
    const job_fence fence = claimed();
    EXPECT_TRUE(client_.extend(fence, 100, now + 10));
    EXPECT_EQ(client_.live(fence.id, columns_seen), "processing|900|w|1110|1|3|1000");
    EXPECT_TRUE(client_.extend(fence, 5, now + 10));
    EXPECT_EQ(client_.live(fence.id, "claim_expires_at"), "1015");
    EXPECT_TRUE(client_.extend(fence, -5, now + 10));
    EXPECT_EQ(client_.live(fence.id, "claim_expires_at"), "1005");
    EXPECT_TRUE(client_.extend(fence, most_positive, now + 10));
    EXPECT_EQ(client_.live(fence.id, "claim_expires_at"), std::to_string(most_positive));
}

TEST_F(QueueFinish, ReleaseRaisesMaxAttemptsAndKeepsTheDueTime)
{
    const job_fence fence = claimed(1);
    client_.enqueue("[2]", 950);
    EXPECT_TRUE(client_.release(fence, now));
    EXPECT_EQ(client_.live(fence.id, columns_seen), "pending|900|NULL|NULL|1|2|NULL");
    const claimed_job again = client_.claim(now).value();
    EXPECT_EQ(again.payload, "[1]");
    EXPECT_EQ(again.fence.attempts, 2);
    EXPECT_FALSE(client_.release(fence, now));
}

TEST_F(QueueFinish, DueTimeAndMaxAttemptsSaturate)
{
    const job_fence retried = claimed();
    client_.retry(retried, most_positive, "", now);
    EXPECT_EQ(client_.live(retried.id, "state, run_at"), "scheduled|9223372036854775807");
    const job_fence snoozed = claimed(most_positive);
    EXPECT_TRUE(client_.snooze(snoozed, most_positive, now));
    EXPECT_EQ(client_.live(snoozed.id, "state, run_at, max_attempts, typeof(max_attempts)"),
              "scheduled|9223372036854775807|9223372036854775807|integer");
}

/// One way to finish a job; `act` returns whether it had an effect.
struct finish {
    std::string name;
    std::function<bool(queue_client&, const job_fence&, std::int64_t)> act;
};

class EveryFinish : public ::testing::TestWithParam<finish> {
protected:
    bool act(const job_fence& fence, std::int64_t time)
    {
        return GetParam().act(client_, fence, time);
    }

    [[nodiscard]] std::vector<std::string> rows() const
    {
        return client_.file().sql("SELECT id, state, run_at, worker_id, claim_expires_at,"
                                  " attempts, claimed_at FROM _honker_live UNION ALL"
                                  " SELECT id, 'dead', died_at, NULL, NULL, attempts, NULL"
                                  " FROM _honker_dead");
    }

    void expect_stale(const job_fence& fence, std::int64_t time)
    {
        const auto before = rows();
        EXPECT_FALSE(act(fence, time));
        EXPECT_EQ(rows(), before);
    }

    skein::support::temporary_directory directory_;
    queue_client client_{directory_ / "test.db"};
    std::int64_t id_ = client_.enqueue("1", now);
    job_fence fence_ = client_.claim(now).value().fence;
};

TEST_P(EveryFinish, AcceptsFenceWithoutAttemptUntilTheLeaseEnds)
{
    EXPECT_TRUE(act(unfenced(fence_), now + 30));
}

TEST_P(EveryFinish, RefusesFenceWithoutAttemptAfterTheLease)
{
    expect_stale(unfenced(fence_), now + 31);
}

TEST_P(EveryFinish, RefusesAnotherWorker)
{
    expect_stale({id_, "another", 1}, now);
    expect_stale({id_, "another"}, now);
}

TEST_P(EveryFinish, RefusesAJobThatIsNotClaimed)
{
    client_.release(fence_, now);
    expect_stale(fence_, now);
    expect_stale(unfenced(fence_), now);
}

TEST_P(EveryFinish, RefusesAJobThatIsGone)
{
    client_.cancel(id_);
    expect_stale(fence_, now);
    expect_stale(unfenced(fence_), now);
    expect_stale({id_ + 1, "w", 1}, now);
}

INSTANTIATE_TEST_SUITE_P(
    Of, EveryFinish,
    ::testing::Values(finish{"Ack", [](auto& client, const auto& fence,
                                       auto time) { return client.ack(fence, time); }},
                      finish{"Retry",
                             [](auto& client, const auto& fence, auto time) {
                                 return client.retry(fence, 5, "", time) != retry_outcome::stale;
                             }},
                      finish{"LastRetry",
                             [](auto& client, const auto& fence, auto time) {
                                 client.file().sql("UPDATE _honker_live SET max_attempts = 1");
                                 return client.retry(fence, 5, "", time) == retry_outcome::dead;
                             }},
                      finish{"Fail", [](auto& client, const auto& fence,
                                        auto time) { return client.fail(fence, "e", time); }},
                      finish{"Extend", [](auto& client, const auto& fence,
                                          auto time) { return client.extend(fence, 60, time); }},
                      finish{"Release", [](auto& client, const auto& fence,
                                           auto time) { return client.release(fence, time); }},
                      finish{"Snooze", [](auto& client, const auto& fence,
                                          auto time) { return client.snooze(fence, 5, time); }}),
    [](const auto& test_info) { return test_info.param.name; });

} // namespace
