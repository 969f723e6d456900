// What operators see of a backlog that is too large to count.
// `sqlite/operations/inspection_cost_test.cpp` and `web/backlog_test.py` check what it costs.

#include "conformance/queue_fixture.hpp"

#include <set>

namespace {

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::Field;
using ::testing::HasSubstr;

class LargeBacklog : public skein::conformance::queue_fixture {
protected:
    /// Runs the tested engine's `INSERT … SELECT` for each `i` from 1 to `count`.
    void insert(int count, const std::string& in_file, const std::string& on_server)
    {
        const std::string statement =
            "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " +
            std::to_string(count) + ") INSERT INTO " +
            (db_.storage().is_on_server() ? on_server : in_file) + " FROM n";
        const auto work = [&](skein::transaction& tx) { tx.execute(statement); };
        db_.run(db_.database().transaction(work));
    }

    /// `names` is an expression of `i`. The ids leave a huge gap behind those of earlier jobs.
    void insert_pending(int count, const std::string& names)
    {
        const std::string columns = " (id, queue, payload, priority, run_at, created_at, "
                                    "max_attempts, state) SELECT 1000000000 + i, " +
                                    names + ", '0', 0, 101, 101, 3, ";
        insert(count, "_honker_live" + columns + "'pending'", "skein_jobs" + columns + "0");
    }

    skein::inventory inspect() { return db_.run(db_.database().inspect()); }

    std::vector<std::int64_t> list_in_pages(const skein::job_filter& filter, std::size_t limit)
    {
        std::vector<std::int64_t> ids;
        std::optional<std::string> next;
        do {
            const auto page = db_.run(queue_.list(filter, {.limit = limit, .after = next}));
            for (const skein::job_info& listed : page) {
                ids.push_back(listed.id);
            }
            next = page.next;
        } while (next);
        return ids;
    }
};

TEST_F(LargeBacklog, LargeCountsAreMarkedEstimatesAndSmallOnesStayExact)
{
    const std::int64_t starved = enqueue("1", {.priority = -1});
    enqueue("2", {.due = 48h});
    insert_pending(128'000, "CASE WHEN i % 64 = 0 THEN 'small' ELSE 'q' END");
    db_.advance(1h);

    const skein::inventory contents = inspect();
    const skein::queue_counts& large = contents.queues.at("q");
    EXPECT_TRUE(large.estimated.pending);
    EXPECT_NEAR(static_cast<double>(large.pending), 126'001, 2000);
    EXPECT_EQ(large.oldest_ready, skein::support::at(100));
    EXPECT_EQ(large.scheduled, 1U);
    EXPECT_FALSE(large.estimated.scheduled);
    EXPECT_EQ(contents.queues.at("small").pending, 2000U);
    EXPECT_FALSE(contents.queues.at("small").estimated.any());
    EXPECT_EQ(counts().pending, 126'001U);
    EXPECT_THAT(
        db_.run(db_.database().explain_job(starved)).reasons,
        Contains(Field(&skein::job_reason::what, HasSubstr("at least 10,000 jobs are ahead"))));
}

TEST_F(LargeBacklog, JobsOfKeysAreEstimatedAndTheLargestKeyComesFirst)
{
    const auto add = [&](std::string_view key, std::size_t count) {
        const skein::new_job job("0", {.due = 1h, .concurrency = {.key = std::string(key)}});
        db_.run(queue_.enqueue_many(std::vector<skein::new_job>(count, job)));
    };
    add("small", 21'000);
    add("large", 80'000);

    const std::vector<skein::key_count> keys = db_.run(queue_.key_counts());
    ASSERT_EQ(keys.size(), 2U);
    EXPECT_EQ(keys[0].key, "large");
    EXPECT_TRUE(keys[0].is_estimated);
    EXPECT_NEAR(static_cast<double>(keys[0].live), 80'000, 4000);
    EXPECT_NEAR(static_cast<double>(keys[1].live), 21'000, 2000);
}

TEST_F(LargeBacklog, LargeTransportIsEstimatedAndStillNamesItsOldestWaitingMessage)
{
    const skein::transport orders = db_.database().transport();
    db_.run(orders.publish("g", "1"));
    const auto claimed = db_.run(orders.try_claim());
    const std::string rows = "harel_transport_messages (group_id, event) SELECT CASE i WHEN 9 THEN "
                             "'lost' ELSE 'g' END, '0'";
    insert(21'000, rows, rows);

    const skein::transport_counts estimate = inspect().transports.at("harel");
    EXPECT_TRUE(estimate.is_estimated);
    EXPECT_NEAR(static_cast<double>(estimate.waiting), 21'000, 500);
    EXPECT_EQ(estimate.in_flight, 1U);
    EXPECT_EQ(estimate.parked, 0U);
    EXPECT_EQ(estimate.groups, 2U);
    EXPECT_EQ(estimate.orphans, 1U);
    EXPECT_EQ(estimate.oldest_waiting_seq, 2);
    const skein::transport_group capped = db_.run(orders.groups()).at(0);
    EXPECT_EQ(capped.messages, 1000U);
    EXPECT_TRUE(capped.has_more_messages);
    EXPECT_FALSE(db_.run(orders.groups({}, {.limit = 1})).at(0).has_more_messages);
}

TEST_F(LargeBacklog, ErrorGroupsCoverTheNewestDeadLettersAndSaySo)
{
    enqueue();
    const std::string columns =
        " (id, queue, payload, priority, run_at, created_at, max_attempts, last_error, ";
    const std::string values =
        ") SELECT 1 + i, 'q', '0', 0, 0, 0, 3, CASE i WHEN 1 THEN 'old' ELSE 'new' END, i";
    insert(5001, "_honker_dead" + columns + "died_at" + values,
           "skein_jobs" + columns + "ended_at, state" + values + ", _skein_dead()");

    const auto newest = db_.run(queue_.dead_letters().errors());
    ASSERT_EQ(newest.size(), 1U);
    EXPECT_EQ(newest[0].count, 5000U);
    EXPECT_TRUE(newest[0].is_partial);
    const auto older = db_.run(queue_.dead_letters().errors({.error_contains = "old"}));
    ASSERT_EQ(older.size(), 1U);
    EXPECT_FALSE(older[0].is_partial);
}

TEST_F(LargeBacklog, FilteredPageEndsEarlyAndTheNextOnesGoOn)
{
    const std::int64_t needle = enqueue("\"needle\"", {.priority = -1});
    insert_pending(2500, "'q'");

    const auto page = db_.run(queue_.list({.payload_contains = "needle"}));
    EXPECT_TRUE(page.empty());
    EXPECT_TRUE(page.next);
    EXPECT_EQ(list_in_pages({.payload_contains = "needle"}, 10), std::vector{needle});
}

TEST_F(LargeBacklog, PagesAndInventoryAgreeWithExactCountsInEveryState)
{
    for (int round = 0; round != 3; ++round) {
        enqueue("1", {.priority = round % 2});
        enqueue("2", {.due = 1h});
        enqueue("3", {.due = 1s});
        enqueue("4", {.concurrency = {.key = "k"}});
    }
    const skein::job running = claim();
    db_.advance(2s);

    for (const char* phase : {"running", "paused"}) {
        SCOPED_TRACE(phase);
        const std::vector<std::int64_t> all = list_in_pages({}, 100);
        EXPECT_EQ(std::set(all.begin(), all.end()).size(), 12U);
        EXPECT_EQ(list_in_pages({}, 1), all);
        EXPECT_EQ(list_in_pages({.concurrency_key = "k"}, 1).size(), 3U);
        const skein::queue_counts exact = counts();
        EXPECT_EQ(list_in_pages({.state = skein::live_state::pending}, 1).size(), exact.pending);
        EXPECT_EQ(list_in_pages({.state = skein::live_state::scheduled}, 1).size(),
                  exact.scheduled);
        const auto members = [](const skein::queue_counts& jobs) {
            return std::tuple(jobs.pending, jobs.scheduled, jobs.held, jobs.processing, jobs.lapsed,
                              jobs.oldest_ready, jobs.next_due);
        };
        EXPECT_EQ(members(inspect().queues.at("q")), members(exact));
        db_.run(queue_.pause());
    }
}

} // namespace
