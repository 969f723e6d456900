// Verbs that act on all jobs that a filter selects.

#include "queue/queue_fixture.hpp"
#include "support/refusal.hpp"
#include "support/statement_counter.hpp"

#include <asio/error.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ManyJobs : public support::queue_fixture {
protected:
    /// This many jobs, enqueued by another program, numbered from 1.
    void write_jobs(int count)
    {
        other_.sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
                   std::to_string(count) +
                   ") INSERT INTO _honker_live (id, queue, payload, priority)"
                   " SELECT i, 'q', i, i % 2 FROM n");
    }

    std::vector<std::string> left() const
    {
        return other_.sql("SELECT id FROM _honker_live WHERE queue = 'q' ORDER BY id");
    }
};

TEST_F(ManyJobs, AreCancelledWhateverTheirState)
{
    enqueue("1");
    job running = claim();
    enqueue("2", {.delay = 5s});
    enqueue("3");
    const skein::queue another = db_.database().queue("another");
    const std::int64_t theirs = db_.run(another.enqueue("1")).id;
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 3U);
    EXPECT_FALSE(db_.run(running.ack()));
    EXPECT_THAT(left(), IsEmpty());
    EXPECT_EQ(state_of(theirs), "pending");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_dead"), "0");
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 0U);
}

TEST_F(ManyJobs, AreCancelledByTheirKey)
{
    const enqueue_options limited{.concurrency_key = "customer 7", .concurrency_limit = 1};
    for (int each = 0; each < 5; ++each) {
        enqueue("1", limited);
    }
    const std::int64_t other =
        enqueue("1", {.concurrency_key = "customer 8", .concurrency_limit = 1});
    const std::int64_t unique = enqueue("1", {.unique = {.key = "customer 7"}});
    static_cast<void>(claim().detach());
    EXPECT_EQ(db_.run(queue_.cancel_many({.concurrency_key = "customer 7"})), 5U);
    EXPECT_EQ(state_of(other), "pending");
    EXPECT_EQ(db_.run(queue_.cancel_many({.unique_key = "customer 8"})), 0U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.unique_key = "customer 7"})), 1U);
    EXPECT_EQ(state_of(unique), "gone");
}

TEST_F(ManyJobs, OfAFileWithoutKeysHaveNone)
{
    enqueue();
    EXPECT_EQ(db_.run(queue_.cancel_many({.unique_key = "k"})), 0U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.concurrency_key = "k"})), 0U);
    EXPECT_EQ(value("SELECT count(*) FROM sqlite_schema WHERE name LIKE '_skein_%_jobs%'"
                    " AND name NOT LIKE '%removed%'"),
              "0")
        << "and none of their tables are made";
}

TEST_F(ManyJobs, AreCancelledInSlicesThatLookAtNoMoreThan500)
{
    write_jobs(2300);
    support::statement_counter statements(db_.handle());
    std::vector<std::size_t> counts{2300};
    statements.when_finished("COMMIT", [&] {
        counts.push_back(left().size());
        // Jobs that arrive meanwhile are left alone.
        other_.sql(
            "INSERT INTO _honker_live (queue, payload, priority) VALUES ('another', '1', 1)");
    });
    EXPECT_EQ(db_.run(queue_.cancel_many({.min_priority = 1})), 1150U);
    EXPECT_THAT(counts, ElementsAre(2300, 2050, 1800, 1550, 1300, 1150));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live WHERE queue = 'another'"), "5");
}

TEST_F(ManyJobs, ThatMoveFromStateToStateMeanwhileAreNotMissed)
{
    write_jobs(1600);
    support::statement_counter statements(db_.handle());
    statements.when_finished("COMMIT", [&] {
        other_.sql("UPDATE _honker_live SET state = CASE state WHEN 'pending' THEN 'processing'"
                   " WHEN 'processing' THEN 'scheduled' ELSE 'pending' END, run_at = run_at + 100,"
                   " priority = -priority");
    });
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 1600U);
    EXPECT_THAT(left(), IsEmpty());
}

TEST_F(ManyJobs, WakeThoseWhoWaitForTheirEnds)
{
    const std::int64_t first = enqueue("[\"a\"]");
    const std::int64_t second = enqueue("[\"b\"]");
    auto first_end = db_.start(db_.database().results().wait(first));
    auto second_end = db_.start(db_.database().results().wait(second));
    db_.settle();
    EXPECT_EQ(db_.run(queue_.cancel_many({.payload_contains = "\"a\""})), 1U);
    ASSERT_TRUE(first_end.is_done());
    EXPECT_EQ(first_end.result().state, job_state::cancelled);
    EXPECT_FALSE(second_end.is_done());
}

TEST_F(ManyJobs, StayCancelledWhenTheRestIsCancelledBetweenTwoSlices)
{
    write_jobs(1700);
    const support::statement_counter statements(db_.handle());
    auto cancelling = db_.start(queue_.cancel_many({.all = true}));
    support::run_until(db_.context(), [&] { return statements.count("COMMIT") == 2; });
    cancelling.cancel();
    db_.settle();
    EXPECT_EQ(cancelling.error(), asio::error::operation_aborted);
    EXPECT_EQ(left().size(), 700U);
}

TEST_F(ManyJobs, AreChangedWhereTheyWait)
{
    const std::int64_t running = enqueue("1", {.priority = 9});
    job held = claim();
    const std::int64_t later = enqueue("2", {.delay = 1h, .priority = 3});
    const std::int64_t ready = enqueue("3", {.priority = 2});
    const std::int64_t low = enqueue("4", {.priority = 1});
    EXPECT_EQ(db_.run(queue_.change_many({.min_priority = 2}, {.priority = 5, .delay = 10s})), 2U);
    for (const std::int64_t each : {later, ready}) {
        const job_info job = db_.run(queue_.find(each)).value();
        EXPECT_EQ(job.priority, 5);
        EXPECT_EQ(job.run_at, at(110));
        EXPECT_EQ(job.state, job_state::scheduled);
    }
    EXPECT_EQ(db_.run(queue_.find(low))->priority, 1);
    EXPECT_EQ(db_.run(queue_.find(running))->priority, 9);
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.payload = "7"})), 3U);
    EXPECT_EQ(db_.run(queue_.find(low))->payload, "7");
}

TEST_F(ManyJobs, ThatBecomeDueWakeAClaimThatWaits)
{
    const std::int64_t later = enqueue("2", {.delay = 1h});
    auto waiting = db_.start(queue_.claim());
    db_.settle();
    EXPECT_FALSE(waiting.is_done());
    EXPECT_EQ(db_.run(queue_.change_many({.state = job_state::scheduled}, {.delay = 0s})), 1U);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().id(), later);
}

TEST_F(ManyJobs, AreNotAllMeantByAFilterThatWasForgotten)
{
    enqueue();
    expect_refused("{.all = true}", [&] { return queue_.cancel_many({}); });
    expect_refused("{.all = true}", [&] { return queue_.change_many({}, {.priority = 1}); });
    const job_filter both{.all = true, .min_priority = 0};
    expect_refused("all: ", [&] { return queue_.cancel_many(both); });
    expect_refused("all: ", [&] { return queue_.change_many(both, {.priority = 1}); });
    expect_refused("all: ", [&] { return queue_.list(both); });
    expect_refused("state alone",
                   [&] { return queue_.list({.all = true, .state = job_state::finished}); });
    EXPECT_EQ(db_.run(queue_.list({.all = true})).size(), 1U);
    expect_refused("payload_contains",
                   [&] { return queue_.cancel_many({.payload_contains = ""}); });
    expect_refused("dead_letters", [&] { return queue_.cancel_many({.state = job_state::dead}); });
    expect_refused("changes nothing", [&] { return queue_.change_many({.all = true}, {}); });
    expect_refused("run_at", [&] {
        return queue_.change_many({.all = true}, {.delay = 1s, .run_at = at(5)});
    });
    EXPECT_THROW(static_cast<void>(queue_.change_many({.all = true}, {.payload = "no json"})),
                 error);
    EXPECT_EQ(left().size(), 1U);
}

TEST_F(ManyJobs, OwnTheTextsOfTheirFilterAndTheirChange)
{
    enqueue("[\"text\"]");
    std::string part = "text";
    std::string payload = "[\"new\"]";
    auto change = queue_.change_many({.payload_contains = part}, {.payload = payload});
    part = "else";
    payload = "[\"old\"]";
    EXPECT_EQ(db_.run(std::move(change)), 1U);
    EXPECT_EQ(value("SELECT payload FROM _honker_live"), "[\"new\"]");
}

} // namespace
