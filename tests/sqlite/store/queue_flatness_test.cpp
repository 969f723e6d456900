#include "sqlite/sql/queue/search.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/list.hpp"
#include "sqlite/store/queue/results.hpp"
#include "sqlite/store/queue_client.hpp"
#include "support/common_values.hpp"
#include "support/statement_cost.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace {

namespace results_sql = skein::sqlite::sql::queue::results;

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
using skein::live_state;
using skein::support::steps_of;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Not;

/// Rows that may exist in large numbers, written for `i` in 1…n.
struct job_crowd {
    std::string_view name;
    std::string_view table;
    std::string_view columns;
    std::string_view values;
};

constexpr std::string_view live = "_honker_live (queue, payload, run_at, created_at";
constexpr std::string_view dead = "_honker_dead (id, queue, payload, created_at";
constexpr std::string_view results = "_honker_results (job_id, value";

// Jobs that claims may not take, and jobs that they may.
constexpr job_crowd job_crowds[] = {
    {"Ready", live, "", "'q', '0', 1, 0"},
    {"ReadyOfManyPriorities", live, ", priority", "'q', '0', i % 7, 0, i % 100"},
    {"ReadyThatWillExpire", live, ", expires_at", "'q', '0', 1, 0, 100000 + i"},
    {"ReadyInAnotherQueue", live, ", priority", "'another', '0', 1, 0, 9"},
    {"ReadyInManyQueues", live, ", priority", "'another' || i, '0', 1, 0, 9"},
    {"Delayed", live, ", state, priority", "'q', '0', 100000 + i, 0, 'scheduled', 9"},
    {"DelayedToOneMoment", live, ", state, priority", "'q', '0', 100000, 0, 'scheduled', 9"},
    {"DelayedAndWillExpire", live, ", state, expires_at",
     "'q', '0', 100000 + i, 0, 'scheduled', 90000 + i"},
    {"InFlight", live, ", state, worker_id, claim_expires_at, attempts",
     "'q', '0', 1, 0, 'processing', 'w' || i, 100000 + i, 1"},
    {"InFlightToOneMoment", live, ", state, worker_id, claim_expires_at, attempts",
     "'q', '0', 1, 0, 'processing', 'w', 100000, 1"},
    {"InFlightForTheLastTime", live, ", state, worker_id, claim_expires_at, attempts",
     "'q', '0', 1, 0, 'processing', 'w', 100000 + i, 3"},
    {"InFlightAndExpired", live, ", state, worker_id, claim_expires_at, attempts, expires_at",
     "'q', '0', 1, 0, 'processing', 'w', 100000 + i, 1, 500 + i % 100"},
    {"Dead", dead, ", last_error, died_at", "1000000 + i, 'q', '0', 0, 'e' || (i % 3), i"},
    {"DeadAtOnce", dead, ", last_error, died_at", "1000000 + i, 'q', '0', 0, 'e', 900"},
    {"DeadInAnotherQueue", dead, ", died_at", "1000000 + i, 'another', '0', 0, 1"},
    {"Results", results, ", created_at", "1000000 + i, '0', 900 + i % 50"},
    {"ResultsForATime", results, ", created_at, expires_at", "1000000 + i, '0', 900, 100000 + i"},
};

void insert(const skein::support::plain_connection& file, const job_crowd& backlog, int count)
{
    file.sql("BEGIN; WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
             std::to_string(count) + ") INSERT INTO " + std::string(backlog.table) +
             std::string(backlog.columns) + ") SELECT " + std::string(backlog.values) +
             " FROM n; COMMIT");
}

/// Runs every operation of a queue on jobs of its own, and counts the cost.
class job_measurement {
public:
    job_measurement(const std::filesystem::path& path, const job_crowd& backlog, int count)
        : client_(path), half_(" LIMIT 1 OFFSET " + std::to_string(count / 2))
    {
        insert(client_.file(), backlog, count);
        // The second time all statements are prepared, and both runs see the same jobs.
        for (const char* const prefix : {"first ", "second "}) {
            turn_ = prefix;
            measure_waiting();
            measure_finishing();
            measure_inspection();
            measure_dead_letters();
            measure_results();
        }
    }

    /// Steps of SQLite's virtual machine, by operation.
    [[nodiscard]] const std::map<std::string, long>& costs() const noexcept { return costs_; }

    /// SQLite's query plans.
    [[nodiscard]] std::vector<std::string> plans() const
    {
        return skein::support::query_plans(client_.file().handle());
    }

private:
    template <class Work>
    auto count(const std::string& name, Work&& work)
    {
        decltype(work()) result;
        costs_[turn_ + name] = steps_of(client_.file().handle(), [&] { result = work(); });
        return result;
    }

    job_fence claim(const std::string& name)
    {
        client_.enqueue({.queue = "q", .payload = "1", .priority = 1000}, now);
        const auto claimed = count("claim, " + name, [&] { return client_.claim(now); });
        EXPECT_TRUE(claimed) << turn_ << name;
        return claimed.value().fence;
    }

    void measure_waiting()
    {
        count("has_work", [&] { return client_.has_work(now); });
        count("next_claim_at", [&] { return client_.next_claim_at(now); });
        count("next_change_at", [&] { return client_.next_change_at(now); });
        if (!client_.has_work(now)) {
            count("empty claim", [&] { return client_.claim(now); });
            count("empty claim of many", [&] { return client_.claim_many(16, now); });
        }
    }

    void measure_finishing()
    {
        count("enqueue", [&] { return client_.enqueue("1", now); });
        count("enqueue delayed",
              [&] { return client_.enqueue({.queue = "q", .payload = "1", .delay = 10}, now); });
        count("ack", [&, fence = claim("ack")] { return client_.ack(fence, now); });
        count("ack unfenced",
              [&, fence = unfenced(claim("ack unfenced"))] { return client_.ack(fence, now); });
        count("retry", [&, fence = claim("retry")] { return client_.retry(fence, 5, "e", now); });
        count("fail", [&, fence = claim("fail")] { return client_.fail(fence, "e", now); });
        count("extend", [&, fence = claim("extend")] { return client_.extend(fence, 99, now); });
        count("snooze", [&, fence = claim("snooze")] { return client_.snooze(fence, 5, now); });
        const job_fence released = claim("release");
        count("release", [&] { return client_.release(released, now); });
        count("cancel", [&] { return client_.cancel(released.id); });
        for (int iteration = 0; iteration < 16; ++iteration) {
            client_.enqueue({.queue = "q", .payload = "1", .priority = 1000}, now);
        }
        const auto many = count("claim of many", [&] { return client_.claim_many(16, now); });
        EXPECT_EQ(many.size(), 16U);
    }

    void measure_inspection()
    {
        for (const auto& [name, state] : {std::pair("pending", live_state::pending),
                                          std::pair("scheduled", live_state::scheduled),
                                          std::pair("processing", live_state::processing)}) {
            const job_filter filter{.state = state};
            count(std::string("first page of ") + name,
                  [&] { return list_jobs(client_.db(), "q", filter, {}, 10, now); });
            const auto middle =
                client_.file().sql("SELECT id FROM _honker_live WHERE queue = 'q' AND state = '" +
                                   std::string(name) + "'" + half_);
            // Only a crowd has such a job, in both sizes.
            if (!middle.empty()) {
                const live_job job = find_live_job(client_.db(), std::stoll(middle[0])).value();
                const job_position after{
                    state, job.priority, {job.claim_expires_at.value_or(job.run_at), 0, job.id}};
                count(std::string("page of ") + name,
                      [&] { return list_jobs(client_.db(), "q", filter, after, 10, now); });
            }
        }
        count("first page of suspended", [&] {
            return list_jobs(client_.db(), "q", {.state = live_state::suspended}, {}, 10, now);
        });
        const std::int64_t id = client_.enqueue("1", now);
        count("find", [&] { return find_job(client_.db(), id).index(); });
        count("step of a search", [&] {
            return skein::sqlite::sql::queue::search::read_texts(client_.db(),
                                                                 {.highest_id = id, .limit = 1});
        });
        count("next name", [&] { return next_queue_name(client_.db(), "another"); });
    }

    void measure_dead_letters()
    {
        for (int iteration = 0; iteration < 3; ++iteration) {
            client_.fail(claim("to die"), "mine", 5);
        }
        const auto list = [&](time_direction direction, const std::optional<time_cursor>& after) {
            return list_dead_jobs(client_.db(), {.queue = "q"}, direction, after, 10);
        };
        count("first page of dead", [&] { return list(time_direction::ascending, {}); });
        count("last page of dead", [&] { return list(time_direction::descending, {}); });
        const auto middle =
            client_.file().sql("SELECT died_at, id FROM _honker_dead WHERE queue = 'q'"
                               " ORDER BY died_at, id" +
                               half_);
        if (!middle.empty()) {
            const auto bar = middle[0].find('|');
            const time_cursor after{std::stoll(middle[0].substr(0, bar)), 0,
                                    std::stoll(middle[0].substr(bar + 1))};
            count("page of dead", [&] { return list(time_direction::ascending, after); });
            count("page of dead, backward",
                  [&] { return list(time_direction::descending, after); });
        }
        const auto oldest = list(time_direction::ascending, {}).jobs;
        count("redrive", [&] {
            return client_.write(
                [&] { return redrive_letter(client_.db(), {}, "q", oldest.at(0).id, now); });
        });
        const time_cursor last = newest_dead_job_but(client_.db(), "q", 0).value();
        count("slice of dead",
              [&] { return next_dead_job_slice(client_.db(), {{"q"}, {}, last}, 10); });
        count("slice of dead with another error", [&] {
            return next_dead_job_slice(client_.db(),
                                       {{.queue = "q", .last_error = "none"}, {}, last}, 10);
        });
        count("slice of no dead",
              [&] { return next_dead_job_slice(client_.db(), {{"q"}, {}, {}}, 10); });
        count("newest dead", [&] { return newest_dead_job_but(client_.db(), "q", 2); });
        const job_fence removed = claim("to be removed");
        client_.fail(removed, "mine", now);
        count("remove dead", [&] {
            return client_.write([&] { return remove_dead_job(client_.db(), "q", removed.id); });
        });
    }

    void measure_results()
    {
        const auto save = [&](std::int64_t id, std::int64_t ttl) {
            return client_.write([&] {
                save_job_result(client_.db(), id, "1", ttl, 800);
                return true;
            });
        };
        count("save", [&] { return save(1, 60); });
        count("save again", [&] { return save(1, 60); });
        count("get", [&] { return find_job_result(client_.db(), 1, 800); });
        count("sweep", [&] {
            return client_.write([&] {
                return results_sql::prune_expired_results(client_.db(), {.now = now, .limit = 100});
            });
        });
        save(2, 0);
        count("purge results", [&] {
            return client_.write([&] {
                return results_sql::prune_results_before(
                    client_.db(), {.saved_before = 801, .now = 801, .limit = 100});
            });
        });
        save(3, 0);
        save(4, 0);
        count("keep newest results", [&] {
            return client_.write([&] {
                return results_sql::prune_results_beyond(client_.db(),
                                                         {.keep = 1, .now = 1'000'000, .limit = 1});
            });
        });
    }

    queue_client client_;
    std::string half_;
    std::string turn_;
    std::map<std::string, long> costs_;
};

class QueueFlatness : public ::testing::TestWithParam<job_crowd> {};

TEST_P(QueueFlatness, CostDoesNotGrowWithTheNumberOfJobs)
{
    const skein::support::temporary_directory directory;
    const auto few = job_measurement(directory / "few.db", GetParam(), 1'000).costs();
    const auto many = job_measurement(directory / "many.db", GetParam(), 100'000).costs();
    ASSERT_EQ(few.size(), many.size());
    for (const auto& [name, cost] : few) {
        EXPECT_GT(cost, 0) << name;
        EXPECT_LE(many.at(name), cost + cost / 10) << name;
    }
}

INSTANTIATE_TEST_SUITE_P(HoweverMany, QueueFlatness, ::testing::ValuesIn(job_crowds),
                         [](const auto& test_info) { return std::string(test_info.param.name); });

/// Jobs that a claim must move before it takes another.
constexpr job_crowd chores[] = {
    {"Due", live, ", state", "'q', '0', 1, 0, 'scheduled'"},
    {"ExpiredWhileDelayed", live, ", state, expires_at",
     "'q', '0', 100000 + i, 0, 'scheduled', 500 + i % 100"},
    {"ExpiredWhileReady", live, ", expires_at", "'q', '0', 1, 0, 500 + i % 100"},
};

class HousekeepingFlatness : public ::testing::TestWithParam<job_crowd> {};

TEST_P(HousekeepingFlatness, ClaimCostDoesNotGrowWithPendingCleanup)
{
    const auto cost = [](int count) {
        const skein::support::temporary_directory directory;
        queue_client client(directory / "test.db");
        client.enqueue({.queue = "q", .payload = "1", .priority = 1000}, now);
        client.claim(now);
        insert(client.file(), GetParam(), count);
        client.enqueue({.queue = "q", .payload = "1", .priority = 1000}, now);
        long steps = steps_of(client.file().handle(), [&] { client.has_work(now); });
        steps += steps_of(client.file().handle(), [&] { client.claim(now); });
        return steps;
    };
    const long few = cost(1'000);
    EXPECT_GT(few, 0);
    EXPECT_LE(cost(100'000), few + few / 5) << "of many, those that are moved have gaps";
}

INSTANTIATE_TEST_SUITE_P(HoweverMuch, HousekeepingFlatness, ::testing::ValuesIn(chores),
                         [](const auto& test_info) { return std::string(test_info.param.name); });

TEST(QueueCost, EmptyClaimTakesFewSteps)
{
    const skein::support::temporary_directory directory;
    queue_client client(directory / "test.db");
    client.has_work(now);
    const long cost = steps_of(client.file().handle(), [&] { client.has_work(now); });
    EXPECT_GT(cost, 0);
    EXPECT_LT(cost, 200);
}

TEST(QueueCost, JobsThatExpiredWhileLeasedDoNotSlowLaterClaims)
{
    const auto cost = [](int count) {
        const skein::support::temporary_directory directory;
        queue_client client(directory / "test.db");
        insert(client.file(),
               {"", live, ", state, worker_id, claim_expires_at, attempts, expires_at",
                "'q', '0', 1, 0, 'processing', 'w', 100000, 1, 500 + i % 10"},
               count);
        const std::int64_t behind =
            client.enqueue({.queue = "q", .payload = "1", .expires_in = -1}, now);
        client.enqueue("1", now);
        long steps = steps_of(client.file().handle(), [&] { client.has_work(now); });
        steps += steps_of(client.file().handle(), [&] { EXPECT_TRUE(client.claim(now)); });
        steps += steps_of(client.file().handle(), [&] { client.claim(now); });
        EXPECT_EQ(client.dead(behind, "last_error"), "expired") << count;
        return steps;
    };
    const long few = cost(100);
    EXPECT_GT(few, 0);
    EXPECT_LE(cost(10'000), few + few / 10);
}

TEST(QueueCost, ListingNamesGrowsOnlyWithTheNumberOfQueues)
{
    const auto cost = [](int jobs) {
        const skein::support::temporary_directory directory;
        queue_client client(directory / "test.db");
        const std::string queue = "'queue ' || (i % 50)";
        insert(client.file(), {"", live, "", queue + ", '0', 1, 0"}, jobs);
        insert(client.file(), {"", live, ", state", queue + ", '0', 1, 0, 'scheduled'"}, jobs);
        insert(client.file(), {"", dead, "", "i, " + queue + ", '0', 0"}, jobs);
        std::size_t queues = 0;
        const auto count = [&] {
            for (auto name = first_queue_name(client.db()); name;
                 name = next_queue_name(client.db(), *name)) {
                ++queues;
            }
        };
        count();
        const long steps = steps_of(client.file().handle(), count);
        EXPECT_EQ(queues, 100U);
        return steps;
    };
    const long few = cost(1'000);
    EXPECT_GT(few, 0);
    EXPECT_LT(few, 50 * 200);
    EXPECT_LE(cost(100'000), few + few / 10);
}

TEST(QueueCost, EachClaimBehindExpiredJobsIsCheaperThanTheLast)
{
    const skein::support::temporary_directory directory;
    queue_client client(directory / "test.db");
    insert(client.file(), {"", live, ", expires_at", "'q', '0', 1, 0, 500"}, 10'000);
    for (int iteration = 0; iteration < 20; ++iteration) {
        client.enqueue("1", now);
    }
    client.next_claim_at(now);
    for (int iteration = 0; iteration < 10; ++iteration) {
        ASSERT_TRUE(client.claim(now));
    }
    EXPECT_EQ(client.file().value("SELECT count(*) FROM _honker_dead"), "10000");
    const long cost = steps_of(client.file().handle(), [&] { client.claim(now); });
    EXPECT_LT(cost, 500);
}

TEST(QueueCost, BoundedClaimDoesNotSlowDownWithExpiredJobs)
{
    const auto cost = [](int count) {
        const skein::support::temporary_directory directory;
        queue_client client(directory / "test.db");
        insert(client.file(), {"", live, ", expires_at", "'q', '0', 1, 0, 500"}, count);
        client.enqueue("1", now);
        client.enqueue("1", now);
        client.claim_some(1, now);
        long steps = steps_of(client.file().handle(), [&] { client.has_work(now); });
        steps += steps_of(client.file().handle(),
                          [&] { EXPECT_EQ(client.claim_some(1, now).jobs.size(), 1U); });
        steps += steps_of(client.file().handle(), [&] {
            const auto claim = client.claim_some(1, now);
            EXPECT_TRUE(claim.jobs.empty());
            EXPECT_FALSE(claim.is_finished);
            EXPECT_EQ(client.next_change_at(now), now); // as a waiting claim asks after each slice
        });
        return steps;
    };
    const long few = cost(10'000);
    EXPECT_LE(cost(100'000), few + few / 10);
}

TEST(QueueCost, BoundedClaimDoesNotSlowDownWithLapsedLastAttempts)
{
    const auto cost = [](int count) {
        const skein::support::temporary_directory directory;
        queue_client client(directory / "test.db");
        insert(client.file(),
               {"", live, ", state, worker_id, claim_expires_at, attempts",
                "'q', '0', 1, 0, 'processing', 'w', 500, 3"},
               count);
        client.enqueue("1", now);
        client.enqueue("1", now);
        EXPECT_EQ(client.claim_some(1, now).jobs.size(), 1U);
        long steps = steps_of(client.file().handle(), [&] { client.has_work(now); });
        steps += steps_of(client.file().handle(),
                          [&] { EXPECT_EQ(client.claim_some(1, now).jobs.size(), 1U); });
        return steps;
    };
    const long few = cost(10'000);
    EXPECT_LE(cost(100'000), few + few / 10);
}

TEST(QueueCost, BoundedClaimsReachTheJobBehindExpiredJobs)
{
    const skein::support::temporary_directory directory;
    queue_client client(directory / "test.db");
    insert(client.file(), {"", live, ", expires_at", "'q', '0', 1, 0, 500"}, 10'000);
    const std::int64_t id = client.enqueue("1", now);
    int claims = 1;
    auto claim = client.claim_some(2, now);
    for (; claim.jobs.empty() && !claim.is_finished; ++claims) {
        claim = client.claim_some(2, now);
    }
    ASSERT_EQ(claim.jobs.size(), 1U);
    EXPECT_EQ(claim.jobs[0].fence.id, id);
    EXPECT_LE(claims, 10);
}

TEST(QueuePlans, NeitherScanTheJobsNorSortWhereNoLeaseHasLapsed)
{
    const skein::support::temporary_directory directory;
    const job_measurement all(directory / "test.db", job_crowds[0], 1'000);
    const auto plans = all.plans();
    EXPECT_GE(plans.size(), 40U);
    EXPECT_THAT(skein::support::scans_among(plans), ::testing::IsEmpty());
    // Lists sort jobs whose moment never comes by their ids, and jobs whose priority is not a whole
    // number by their moments.
    EXPECT_THAT(plans, Each(::testing::AnyOf(Not(HasSubstr("TEMP B-TREE")),
                                             HasSubstr(" <= -9223372036854775808 AND id "),
                                             HasSubstr(" > 9223372036854775807 AND id "),
                                             HasSubstr(" AND priority < ?2 + 1"))));
}

} // namespace
