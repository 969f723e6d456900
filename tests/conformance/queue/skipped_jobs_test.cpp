// A transaction changes something and asks for a job, and a job that waits stands in for it. That
// job must see the change, so it must not begin before the commit.

#include "support/manual_fixture.hpp"
#include "support/test_name.hpp"

#include <chrono>
#include <functional>
#include <future>
#include <memory>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class SkippedJob : public support::manual_fixture {
protected:
    /// Runs a transaction, and lets a worker of another database try to claim before its commit.
    /// Returns whether the worker got a job. On a file, it does not even get the write lock.
    bool is_claimed_before_commit(const std::function<enqueued_job(transaction&)>& request,
                                  duration meanwhile = 0s)
    {
        database_options options = support::manual_database::quick();
        options.sqlite.busy_timeout = 0s;
        const auto later = std::make_shared<skein::testing::manual_clock>(
            db_.now() + std::chrono::ceil<std::chrono::seconds>(meanwhile));
        support::manual_database worker(db_.storage(), options, later);
        const auto try_claim = [&] {
            auto claim = worker.launch(worker.database().queue("q").try_claim());
            worker.advance(1s);
            return claim.error() != errc::busy && claim.result().has_value();
        };
        const auto write = [&](transaction& tx) {
            EXPECT_FALSE(request(tx).is_created());
            return std::async(std::launch::async, try_claim).get();
        };
        return db_.run(db_.database().transaction(write));
    }

    const queue queue_ = db_.database().queue("q");
};

class SkippedUniqueJob : public SkippedJob, public ::testing::WithParamInterface<unique_options> {};

INSTANTIATE_TEST_SUITE_P(, SkippedUniqueJob,
                         ::testing::Values(unique_options{.key = "k"},
                                           unique_options{.key = "k", .holds_while_running = true},
                                           unique_options{.key = "k", .period = 1h},
                                           unique_options{.key = "k", .replaces_payload = true},
                                           unique_options{.key = "k", .moves_due_time = true}),
                         support::named({"plain", "holds_while_running", "period",
                                         "replaces_payload", "moves_due_time"}));

TEST_P(SkippedUniqueJob, ExistingJobIsNotClaimedBeforeTheEnqueueCommits)
{
    db_.run(queue_.enqueue("1", {.unique = GetParam()}));
    EXPECT_FALSE(is_claimed_before_commit(
        [&](transaction& tx) { return queue_.enqueue(tx, "2", {.unique = GetParam()}); }));
    EXPECT_EQ(db_.run(queue_.claim()).payload(), GetParam().replaces_payload ? "2" : "1");
}

TEST_P(SkippedUniqueJob, ExistingJobThatFallsDueIsNotClaimedBeforeTheEnqueueCommits)
{
    const enqueue_options options{.due = 5s, .unique = GetParam()};
    db_.run(queue_.enqueue("1", options));
    EXPECT_FALSE(is_claimed_before_commit(
        [&](transaction& tx) { return queue_.enqueue(tx, "1", options); }, 5s));
    db_.advance(10s);
    EXPECT_TRUE(db_.run(queue_.try_claim()));
}

TEST_F(SkippedJob, JobOfAScheduleThatSkipsOverlapBeginsOnlyAfterTheCommit)
{
    const scheduler schedules = db_.database().scheduler();
    db_.run(
        schedules.add("s", "q", "CRON_TZ=UTC 0 0 1 1 *", "1", {.overlap = overlap_policy::skip}));
    db_.run(schedules.run_now("s"));
    EXPECT_FALSE(is_claimed_before_commit(
        [&](transaction& tx) { return schedules.run_now(tx, "s").value(); }));
    EXPECT_TRUE(db_.run(queue_.try_claim()));
}

} // namespace
