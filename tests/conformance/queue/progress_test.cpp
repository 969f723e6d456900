#include "conformance/queue/job_fixtures.hpp"
#include "support/asio.hpp"
#include "support/refusal.hpp"
#include "support/run_together.hpp"

#include <skein/error.hpp>

#include <chrono>
#include <limits>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;

class Progress : public conformance::progress_fixture {};

TEST_F(Progress, IsWrittenWithACheckpointToo)
{
    enqueue();
    job held = claim();
    held.set_progress(0.5);
    EXPECT_TRUE(db_.run(held.save_checkpoint("1")));
    EXPECT_EQ(found(), job_progress(0.5));
}

TEST_F(Progress, IsWrittenForManyJobsTogether)
{
    enqueue();
    enqueue();
    std::vector<job> both = db_.run(queue_.claim_many_within(0s, 2));
    both.at(0).set_progress(0.1);
    both.at(1).set_progress(0.2);
    support::run_together(db_, both, [](job& one) { return one.extend(30s); });
    EXPECT_EQ(found(1), job_progress(0.1));
    EXPECT_EQ(found(2), job_progress(0.2));
}

TEST_F(Progress, IsWrittenByTheNextHeartbeatAfterARollback)
{
    enqueue();
    job held = claim();
    held.set_progress(0.1);
    const auto extend_and_fail = [&](transaction& tx) {
        held.extend(tx, 30s);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(extend_and_fail)), std::runtime_error);
    EXPECT_EQ(found(), std::nullopt);
    EXPECT_TRUE(db_.run(held.extend(30s)));
    EXPECT_EQ(found(), job_progress(0.1));
}

TEST_F(Progress, IsNotWrittenByAStaleWorker)
{
    enqueue();
    job late = claim({.visibility = 1s});
    db_.advance(3s);
    job held = claim();
    write(held, 0.2);
    late.set_progress(0.9);
    EXPECT_FALSE(db_.run(late.extend(30s)));
    EXPECT_EQ(found(), job_progress(0.2));
}

TEST_F(Progress, IsWrittenByTheHeartbeatsOfRun)
{
    enqueue();
    const auto handler = [](job& held) -> asio::awaitable<void> {
        held.set_progress(0.3, "half of it");
        asio::steady_timer never(co_await asio::this_coro::executor, 24h);
        co_await never.async_wait(asio::use_awaitable);
    };
    auto running = db_.launch(skein::run(queue_, handler, {.visibility = 30s}));
    auto waiting = wait();
    EXPECT_FALSE(waiting.is_done());
    db_.advance(10s);
    EXPECT_EQ(found(), job_progress(0.3, "half of it"));
    EXPECT_EQ(waiting.result(), job_progress(0.3, "half of it"));
    running.cancel();
    db_.settle();
}

TEST_F(Progress, IsAFractionWithAShortText)
{
    enqueue();
    job held = claim();
    for (const double wrong : {-0.1, 1.1, std::numeric_limits<double>::quiet_NaN()}) {
        expect_refused("", [&] { held.set_progress(wrong); });
    }
    write(held, 0);
    EXPECT_EQ(found(), job_progress(0));
    write(held, 1, std::string(2000, 'x') + "\xFF");
    EXPECT_EQ(found(), job_progress(1, std::string(1024, 'x')));
}

TEST_F(Progress, WaitEndsWhenItChanges)
{
    enqueue();
    job held = claim();
    auto first = wait();
    EXPECT_FALSE(first.is_done());
    write(held, 0.1);
    const progress seen = first.result();
    EXPECT_EQ(seen, job_progress(0.1));

    auto second = wait(seen);
    EXPECT_FALSE(second.is_done());
    EXPECT_EQ(wait().result(), seen) << "who knows nothing gets what there is";
    write(held, 0.1);
    EXPECT_FALSE(second.is_done());
    write(held, 0.1, "a text");
    EXPECT_EQ(second.result(), job_progress(0.1, "a text"));
}

TEST_F(Progress, EndsWithTheJob)
{
    enqueue();
    job held = claim();
    auto waiting = wait();
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(waiting.result(), std::nullopt);
    EXPECT_EQ(wait().result(), std::nullopt);
    EXPECT_EQ(wait({}, 99).result(), std::nullopt) << "there has never been such a job";
}

/// Its worker was killed in the last attempt, and nobody claims.
TEST_F(Progress, WaitEndsWhenTheLeaseOfTheLastAttemptLapses)
{
    enqueue("1", {.max_attempts = 1});
    job held = claim({.visibility = 30s});
    write(held, 0.1);
    auto waiting = wait(job_progress(0.1));
    static_cast<void>(held.detach());
    db_.advance(29s);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(3s);
    EXPECT_EQ(waiting.result(), std::nullopt);
    EXPECT_EQ(state_of(1), "dead: max attempts exceeded: its worker died, or lost its lease");
}

TEST_F(Progress, WaitEndsOnCancellationOrClose)
{
    enqueue();
    auto cancelled = wait();
    cancelled.cancel();
    db_.settle();
    EXPECT_EQ(cancelled.error(), support::operation_aborted);
    auto closed = wait();
    db_.run(db_.database().close());
    EXPECT_EQ(closed.error(), make_error_code(errc::closed));
}

TEST_F(Progress, IsFollowedInALoop)
{
    enqueue();
    job held = claim();
    std::vector<double> shown;
    const auto follow = [&]() -> asio::awaitable<void> {
        progress latest;
        while ((latest = co_await results_.next_progress(1, latest))) {
            shown.push_back(latest->fraction);
        }
    };
    auto following = db_.launch(follow());
    write(held, 0.25);
    write(held, 0.5);
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_TRUE(following.is_done());
    EXPECT_THAT(shown, ::testing::ElementsAre(0.25, 0.5));
}

TEST_F(Progress, ReachesAWaiterWithTheNextHeartbeat)
{
    const std::int64_t id = enqueue();
    job held = claim();
    auto waiting = db_.launch(results_.next_progress(id));
    held.set_progress(0.5, "page 7");
    db_.settle();
    EXPECT_FALSE(waiting.is_done()) << "it is written by a heartbeat";
    EXPECT_TRUE(db_.run(held.extend(1min)));
    const std::optional<job_progress> half = waiting.result();
    EXPECT_EQ(half, job_progress(0.5, "page 7"));
    EXPECT_EQ(info_of(id).progress, half);
    auto next = db_.launch(results_.next_progress(id, half));
    EXPECT_FALSE(next.is_done());
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(next.result(), std::nullopt);
}

} // namespace
