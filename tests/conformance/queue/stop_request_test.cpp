#include "conformance/queue_fixture.hpp"
#include "support/run_together.hpp"

#include <skein/error.hpp>

#include <chrono>
#include <iterator>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class StopRequests : public conformance::queue_fixture {};

TEST_F(StopRequests, AreReportedByABatchHeartbeat)
{
    enqueue("1");
    const std::int64_t id = enqueue("2");
    std::vector<job> running = db_.run(queue_.claim_many_within(0s, 2));
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_THAT(support::run_together(db_, running, [](job& one) { return one.extend(30s); }),
                ::testing::ElementsAre(true, true));

    EXPECT_FALSE(running[0].stop_requested());
    EXPECT_TRUE(running[1].stop_requested());
}

TEST_F(StopRequests, AreReportedByAHeartbeatInATransaction)
{
    const std::int64_t id = enqueue("1");
    job running = claim();
    const auto request_and_extend = [&](transaction& tx) {
        EXPECT_TRUE(queue_.request_stop(tx, id));
        running.extend(tx, 30s);
    };
    db_.run(db_.database().transaction(request_and_extend));

    EXPECT_TRUE(running.stop_requested());
}

TEST_F(StopRequests, ApplyOnlyToTheCurrentClaim)
{
    const std::int64_t id = enqueue("1");
    job first = claim();
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_EQ(db_.run(first.retry(0s)), retry_outcome::waiting);

    job second = claim();
    EXPECT_TRUE(db_.run(second.extend(30s)));
    EXPECT_FALSE(second.stop_requested());
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_TRUE(db_.run(second.extend(30s)));
    EXPECT_TRUE(second.stop_requested());
}

TEST_F(StopRequests, DoNotReachAHolderThatHasLostTheJob)
{
    const std::int64_t id = enqueue("1");
    job first = claim({.visibility = 5min});
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    db_.advance(1h);
    const job second = claim();

    EXPECT_FALSE(db_.run(first.extend(30s)));
    EXPECT_FALSE(first.stop_requested());
}

TEST_F(StopRequests, ApplyOnlyToClaimedJobs)
{
    const std::int64_t id = enqueue("1");
    EXPECT_FALSE(db_.run(queue_.request_stop(id)));
    EXPECT_FALSE(db_.run(queue_.request_stop(99)));
    const job running = claim();
    EXPECT_FALSE(db_.run(db_.database().queue("other").request_stop(id)));
}

TEST_F(StopRequests, RolledBackFirstRequestHasNoEffect)
{
    const std::int64_t id = enqueue("1");
    job running = claim();
    const auto request_and_fail = [&](transaction& tx) {
        EXPECT_TRUE(queue_.request_stop(tx, id));
        running.extend(tx, 30s);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(request_and_fail)), std::runtime_error);
    EXPECT_FALSE(running.stop_requested());

    EXPECT_TRUE(db_.run(running.extend(30s)));
    EXPECT_FALSE(running.stop_requested());
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
}

TEST_F(StopRequests, ReachAWorkerByItsNextHeartbeat)
{
    const std::int64_t id = enqueue();
    EXPECT_FALSE(db_.run(queue_.request_stop(id)));
    job held = claim();
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_FALSE(held.stop_requested());
    EXPECT_TRUE(db_.run(held.extend(1min)));
    EXPECT_TRUE(held.stop_requested());
    EXPECT_EQ(db_.run(held.retry(0s)), retry_outcome::waiting);
    job next = claim();
    EXPECT_TRUE(db_.run(next.extend(1min)));
    EXPECT_FALSE(next.stop_requested()) << "it was for that claim alone";
}

} // namespace
