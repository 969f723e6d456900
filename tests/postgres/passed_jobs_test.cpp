// Writers that enqueue one unique key, each as soon as the one before it has committed.

#include "postgres/postgres_fixture.hpp"

#include <skein/testing/manual_clock.hpp>

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresPassedJob : public support::postgres_fixture {
protected:
    /// Tries to claim while a transaction is open. Acknowledges the job, and returns its payload.
    std::string claim_beside(const std::function<void(transaction&)>& write) const
    {
        const auto try_claim = [&] {
            std::optional<job> claimed = sync_wait(jobs_.try_claim());
            std::string payload(claimed ? claimed->payload() : "none");
            EXPECT_TRUE(!claimed || sync_wait(claimed->ack()));
            return payload;
        };
        const auto stay_open = [&](transaction& tx) {
            write(tx);
            return std::async(std::launch::async, try_claim).get();
        };
        return sync_wait(timed_.transaction(stay_open));
    }

    std::string claim_beside_writer(const unique_options& unique) const
    {
        return claim_beside([&](transaction& tx) { jobs_.enqueue(tx, "1", {.unique = unique}); });
    }

    const std::shared_ptr<skein::testing::manual_clock> time_ =
        std::make_shared<skein::testing::manual_clock>();
    const database timed_ = open({.clock = time_});
    const queue jobs_ = timed_.queue("q");
};

TEST_F(PostgresPassedJob, IsClaimedDuringTheNextEnqueueOfItsUniqueKey)
{
    for (const unique_options& unique :
         {unique_options{.key = "a"}, unique_options{.key = "b", .replaces_payload = true},
          unique_options{.key = "c", .holds_while_running = true},
          unique_options{.key = "d", .holds_while_running = true, .replaces_payload = true},
          unique_options{.key = "e", .period = 1h}}) {
        sync_wait(jobs_.enqueue("1", {.unique = unique}));
        EXPECT_EQ(claim_beside_writer(unique), "none");
        EXPECT_EQ(claim_beside_writer(unique), "1");
        const bool is_still_held = unique.holds_while_running || unique.period;
        EXPECT_EQ(sync_wait(jobs_.cancel_many({.all = true})), is_still_held ? 0U : 1U)
            << "the second writer has its own job, as after any claim";
    }
}

TEST_F(PostgresPassedJob, IsClaimedInABusyQueue)
{
    sync_wait(jobs_.enqueue("1", {.unique = {.key = "k"}}));
    sync_wait(jobs_.enqueue_many(std::vector<new_job>(2, new_job("2"))));
    EXPECT_EQ(claim_beside_writer({.key = "k"}), "2");
    EXPECT_EQ(claim_beside_writer({.key = "k"}), "1");
}

TEST_F(PostgresPassedJob, JobOfAScheduleIsClaimedDuringTheNextRunNow)
{
    const scheduler schedules = timed_.scheduler();
    sync_wait(
        schedules.add("s", "q", "CRON_TZ=UTC 0 0 1 1 *", "1", {.overlap = overlap_policy::skip}));
    sync_wait(schedules.run_now("s"));
    const auto run_now = [&](transaction& tx) { schedules.run_now(tx, "s"); };
    EXPECT_EQ(claim_beside(run_now), "none");
    EXPECT_EQ(claim_beside(run_now), "1");
}

TEST_F(PostgresPassedJob, HoldsItsUniqueKeyAgainIfNoClaimFollows)
{
    sync_wait(jobs_.enqueue("1", {.unique = {.key = "k"}}));
    EXPECT_EQ(claim_beside_writer({.key = "k"}), "none");
    time_->advance(10s);
    EXPECT_FALSE(sync_wait(jobs_.enqueue("1", {.unique = {.key = "k"}})).is_created());
}

} // namespace
