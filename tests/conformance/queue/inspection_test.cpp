#include "conformance/queue_fixture.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <limits>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class QueueInspection : public conformance::queue_fixture {
protected:
    std::optional<job_info> find(std::int64_t id) { return db_.run(queue_.find(id)); }

    std::optional<clock::wall_time> next_due() { return db_.run(queue_.next_due()); }

    /// Claims a job and keeps it.
    std::int64_t lease(std::chrono::seconds visibility)
    {
        const std::int64_t id = enqueue("null", {.priority = 100});
        EXPECT_EQ(claim({.visibility = visibility}).detach().id(), id);
        return id;
    }

    std::int64_t die()
    {
        const std::int64_t id = enqueue("[1]", {.priority = 100});
        EXPECT_TRUE(db_.run(claim().fail("rejected")));
        return id;
    }
};

TEST_F(QueueInspection, FindsAJobThatCanBeClaimed)
{
    const std::int64_t id =
        enqueue(R"({"n":1})", {.priority = 4, .expires_in = 1min, .max_attempts = 7});
    const job_info job = find(id).value();
    EXPECT_EQ(job.id, id);
    EXPECT_EQ(job.queue, "q");
    EXPECT_EQ(job.payload, R"({"n":1})");
    EXPECT_EQ(job.state, job_state::pending);
    EXPECT_EQ(job.priority, 4);
    EXPECT_EQ(job.run_at, at(100));
    EXPECT_EQ(job.worker, std::nullopt);
    EXPECT_EQ(job.leased_until, std::nullopt);
    EXPECT_EQ(job.claimed_at, std::nullopt);
    EXPECT_EQ(job.attempts, 0);
    EXPECT_EQ(job.max_attempts, 7);
    EXPECT_EQ(job.created_at, at(100));
    EXPECT_EQ(job.expires_at, at(160));
    EXPECT_EQ(job.last_error, std::nullopt);
    EXPECT_EQ(job.died_at, std::nullopt);
}

TEST_F(QueueInspection, FindsAJobThatWaitsUntilItIsDue)
{
    const std::int64_t id = enqueue("null", {.due = 10s});
    const job_info job = find(id).value();
    EXPECT_EQ(job.state, job_state::scheduled);
    EXPECT_EQ(job.run_at, at(110));
    EXPECT_EQ(job.expires_at, std::nullopt);
    db_.advance(20s);
    EXPECT_EQ(find(id)->state, job_state::pending) << "although no claim has come";
}

TEST_F(QueueInspection, ReportsSinceWhenAJobHasBeenRunningWhileItsLeaseHolds)
{
    const std::int64_t id = enqueue();
    db_.advance(5s);
    const job claimed = claim({.worker = "me", .visibility = 30s});
    db_.advance(30s);
    job_info job = find(id).value();
    EXPECT_EQ(job.state, job_state::processing);
    EXPECT_EQ(job.worker, "me");
    EXPECT_EQ(job.leased_until, at(135)) << "now: it holds at its very end";
    EXPECT_EQ(job.claimed_at, at(105));
    EXPECT_EQ(job.attempts, 1);

    db_.advance(1s);
    job = find(id).value();
    EXPECT_EQ(job.state, job_state::processing);
    EXPECT_EQ(job.worker, "me");
    EXPECT_EQ(job.leased_until, at(135));
    EXPECT_EQ(job.claimed_at, std::nullopt) << "nobody knows whether it is running";
}

TEST_F(QueueInspection, ReportsNoWorkerOnceTheJobWasGivenBack)
{
    const std::int64_t id = enqueue();
    EXPECT_EQ(db_.run(claim().retry(0s)), retry_outcome::waiting);
    const job_info job = find(id).value();
    EXPECT_EQ(job.state, job_state::pending);
    EXPECT_EQ(job.worker, std::nullopt);
    EXPECT_EQ(job.leased_until, std::nullopt);
    EXPECT_EQ(job.claimed_at, std::nullopt);
    EXPECT_EQ(job.attempts, 1);
}

TEST_F(QueueInspection, FindsADeadLetter)
{
    const std::int64_t id = die();
    const job_info job = find(id).value();
    EXPECT_EQ(job.id, id);
    EXPECT_EQ(job.queue, "q");
    EXPECT_EQ(job.payload, "[1]");
    EXPECT_EQ(job.state, job_state::dead);
    EXPECT_EQ(job.priority, 100);
    EXPECT_EQ(job.attempts, 1);
    EXPECT_EQ(job.max_attempts, 3);
    EXPECT_EQ(job.created_at, at(100));
    EXPECT_EQ(job.last_error, "rejected");
    EXPECT_EQ(job.died_at, at(100));
    EXPECT_EQ(job.worker, std::nullopt);
    EXPECT_EQ(job.expires_at, std::nullopt);
}

TEST_F(QueueInspection, FindsNothingThatIsGoneOrNeverWas)
{
    const std::int64_t id = enqueue();
    EXPECT_TRUE(db_.run(claim().ack()));
    using limits = std::numeric_limits<std::int64_t>;
    for (const std::int64_t job_id :
         {id, id + 1, std::int64_t{0}, std::int64_t{-1}, limits::min(), limits::max()}) {
        EXPECT_FALSE(find(job_id)) << job_id;
        EXPECT_FALSE(db_.run(db_.database().find_job(job_id))) << job_id;
    }
}

TEST_F(QueueInspection, FindsJobsOfItsOwnQueueOnly)
{
    const skein::queue another = db_.database().queue("another");
    const std::int64_t live = db_.run(another.enqueue("1")).id;
    EXPECT_FALSE(find(live));
    EXPECT_EQ(db_.run(another.find(live))->id, live);
    EXPECT_EQ(db_.run(db_.database().find_job(live))->queue, "another");

    EXPECT_TRUE(db_.run(db_.run(another.claim()).fail("e")));
    EXPECT_FALSE(find(live));
    EXPECT_EQ(db_.run(another.find(live))->state, job_state::dead);
    EXPECT_EQ(db_.run(db_.database().find_job(live))->state, job_state::dead);
}

TEST_F(QueueInspection, CountsNothingInAnEmptyQueue)
{
    db_.run(db_.database().queue("another").enqueue("1"));
    const queue_counts all = counts();
    EXPECT_EQ(all.live() + all.lapsed + all.dead, 0U);
    EXPECT_EQ(all.oldest_ready, std::nullopt);
    EXPECT_EQ(all.next_due, std::nullopt);
}

TEST_F(QueueInspection, CountsJobsByTheirState)
{
    die();
    lease(5s);
    lease(50s);
    enqueue();
    enqueue("null", {.due = at(42), .priority = -1});
    enqueue("null", {.due = 10s});
    enqueue("null", {.due = 7s, .priority = -1});
    queue_counts all = counts();
    EXPECT_EQ(all.pending, 2U);
    EXPECT_EQ(all.scheduled, 2U);
    EXPECT_EQ(all.processing, 2U);
    EXPECT_EQ(all.lapsed, 0U);
    EXPECT_EQ(all.dead, 1U);
    EXPECT_EQ(all.oldest_ready, at(42));
    EXPECT_EQ(all.next_due, at(107));
    db_.advance(8s);
    all = counts();
    EXPECT_EQ(all.pending, 3U) << "although no claim has come";
    EXPECT_EQ(all.scheduled, 1U);
    EXPECT_EQ(all.next_due, at(110));
    EXPECT_EQ(all.processing, 2U);
    EXPECT_EQ(all.lapsed, 1U);
}

TEST_F(QueueInspection, ReportsWhenAClaimWillFindSomething)
{
    EXPECT_EQ(next_due(), std::nullopt);
    enqueue("null", {.due = std::chrono::seconds::max()});
    EXPECT_EQ(next_due(), clock::wall_time::max());
    enqueue("null", {.due = 20s});
    EXPECT_EQ(next_due(), at(120));
    lease(9s);
    EXPECT_EQ(next_due(), at(110)) << "the first second without the lease";
    db_.advance(9s);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(next_due(), at(110));
    db_.advance(1s);
    EXPECT_EQ(next_due(), at(110));
    db_.advance(500ms);
    EXPECT_EQ(next_due(), at(110)) << "the second that it is";
    EXPECT_TRUE(db_.run(queue_.try_claim()));
}

TEST_F(QueueInspection, PredictsNoLaterTimeBehindManyUnclaimableJobs)
{
    const clock::wall_time start = db_.clock().wall_now();
    const auto add_many = [&](const enqueue_options& options) {
        db_.run(queue_.enqueue_many(std::vector<new_job>(100, new_job("1", options))));
    };
    add_many({.max_attempts = 1});
    for (job& last_attempt : db_.run(queue_.claim_many(100, {.visibility = 1h}))) {
        static_cast<void>(last_attempt.detach());
    }
    lease(2h);
    EXPECT_LE(next_due().value(), start + 2h + 1s);

    add_many({.due = 1min, .expires_in = 1s});
    enqueue("1", {.due = 2min});
    db_.advance(2s);
    EXPECT_LE(next_due().value(), start + 2min);

    add_many({.expires_in = 1s});
    enqueue();
    db_.advance(2s);
    EXPECT_EQ(next_due(), start + 4s);
}

TEST_F(QueueInspection, ReportsNoDueTimeForUnclaimableJobs)
{
    enqueue("null", {.expires_in = 5s});
    const std::int64_t last = enqueue("null", {.priority = 1, .max_attempts = 1});
    EXPECT_EQ(claim().detach().id(), last);
    EXPECT_EQ(next_due(), at(100));
    db_.advance(5s);
    EXPECT_EQ(next_due(), std::nullopt);
}

TEST_F(QueueInspection, ReportsEveryQueueByName)
{
    EXPECT_THAT(db_.run(db_.database().queues()), IsEmpty());
    for (const char* name : {"b", "", "C", "\xc3\xa4", "a"}) {
        db_.run(db_.database().queue(name).enqueue("1"));
    }
    db_.run(db_.database().queue("b").enqueue("1", {.due = 7s}));
    die();
    lease(1min);
    enqueue("null", {.due = 9s});
    EXPECT_TRUE(db_.run(db_.run(db_.database().queue("a").claim()).ack()));

    auto queues = db_.run(db_.database().queues());
    std::vector<std::string> names;
    for (const auto& [name, counts] : queues) {
        names.push_back(name);
    }
    EXPECT_THAT(names, ElementsAre("", "C", "b", "q", "\xc3\xa4"));
    EXPECT_EQ(queues["b"].pending, 1U);
    EXPECT_EQ(queues["b"].scheduled, 1U);
    EXPECT_EQ(queues["q"].pending, 0U);
    EXPECT_EQ(queues["q"].processing, 1U);
    EXPECT_EQ(queues["q"].dead, 1U);
    EXPECT_EQ(queues["q"].scheduled, 1U);
    EXPECT_EQ(queues["q"].lapsed, 0U);
    EXPECT_EQ(queues["b"].next_due, at(107));
    for (const char* name : {"", "C", "b", "\xc3\xa4"}) {
        const queue_counts& counts = queues[name];
        EXPECT_EQ(counts.pending, 1U) << name;
        EXPECT_EQ(counts.scheduled, name[0] == 'b' ? 1U : 0U) << name;
        EXPECT_EQ(counts.processing + counts.lapsed + counts.dead, 0U) << name;
        EXPECT_EQ(counts.oldest_ready, at(100)) << name;
    }
}

TEST_F(QueueInspection, ReportsAQueueThatHasDeadLettersOnly)
{
    die();
    const auto queues = db_.run(db_.database().queues());
    ASSERT_EQ(queues.size(), 1U);
    EXPECT_EQ(queues.at("q").dead, 1U);
}

TEST_F(QueueInspection, EndsWhenItIsCancelledOrTheDatabaseIsClosed)
{
    auto cancelled = db_.start(queue_.counts());
    cancelled.cancel();
    db_.settle();
    EXPECT_EQ(cancelled.error(), support::operation_aborted);
    db_.run(db_.database().close());
    auto late = db_.launch(queue_.find(1));
    EXPECT_EQ(late.error(), errc::closed);
}

TEST_F(QueueInspection, ShowsAJobThatIsDueAsPendingWithoutAnyClaim)
{
    const std::int64_t due = enqueue("1", {.due = 1s});
    const std::int64_t later = enqueue("2", {.due = 1h});
    const std::int64_t waiting = enqueue("3");
    db_.advance(2s);
    const queue_counts counts = db_.run(queue_.counts());
    EXPECT_EQ(counts.pending, 2U);
    EXPECT_EQ(counts.scheduled, 1U);
    EXPECT_EQ(counts.next_due, clock::wall_time(100s + 1h));
    EXPECT_EQ(info_of(due).state, job_state::pending);
    const auto ids = [this](live_state state) {
        std::vector<std::int64_t> all;
        std::optional<std::string> next;
        do {
            const auto page = db_.run(queue_.list({.state = state}, {1, next}));
            std::ranges::copy(conformance::ids_of(page), std::back_inserter(all));
            next = page.next;
        } while (next);
        return all;
    };
    EXPECT_THAT(ids(live_state::pending), ::testing::UnorderedElementsAre(due, waiting));
    EXPECT_THAT(ids(live_state::scheduled), ::testing::ElementsAre(later));
    EXPECT_EQ(db_.run(queue_.cancel_many({.state = live_state::scheduled})), 1U);
    EXPECT_EQ(serve().size(), 2U);
}

} // namespace
