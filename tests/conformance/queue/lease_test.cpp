#include "conformance/queue_fixture.hpp"
#include "support/asio.hpp"
#include "support/refusal.hpp"

#include <stdexcept>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;

static_assert(noexcept(job().payload()) && noexcept(job().checkpoint()), "texts are not decoded");

/// What happens to a job whose handle is dropped.
class JobLease : public conformance::queue_fixture {
protected:
    /// The state and the attempts of the first job.
    std::string attempts()
    {
        const job_info found = info_of(1);
        return state_of(1) + ' ' + std::to_string(found.attempts) + " of " +
               std::to_string(found.max_attempts);
    }
};

TEST_F(JobLease, DroppingAnUnreadJobUsesNoAttempt)
{
    enqueue("null", {.max_attempts = 1});
    {
        const job dropped = claim();
    }
    db_.settle();
    EXPECT_EQ(attempts(), "pending 0 of 1");
}

TEST_F(JobLease, DroppingAJobAfterReadingItUsesAnAttempt)
{
    enqueue("7", {.max_attempts = 2});
    EXPECT_EQ(claim().payload(), "7");
    db_.settle();
    EXPECT_EQ(attempts(), "scheduled 1 of 2");
}

TEST_F(JobLease, DroppingAJobInItsLastAttemptMakesADeadLetter)
{
    const std::int64_t id = enqueue("7", {.max_attempts = 1});
    EXPECT_EQ(claim().payload(), "7");
    db_.settle();
    EXPECT_EQ(state_of(id), "dead: it was dropped before it was settled");
}

asio::awaitable<void> handle_and_throw(skein::queue queue)
{
    const job claimed = co_await queue.claim();
    throw std::runtime_error(std::string(claimed.payload()));
}

TEST_F(JobLease, HandlerThatAlwaysThrowsMakesADeadLetter)
{
    const std::int64_t id = enqueue("7");
    for (int attempt = 1; attempt <= 3; ++attempt) {
        db_.advance(10s);
        EXPECT_THROW(db_.run(handle_and_throw(queue_)), std::runtime_error);
        db_.settle();
    }
    EXPECT_EQ(state_of(id), "dead: an exception has dropped it before it was settled");
}

TEST_F(JobLease, DroppingTheHandleWakesAWaiter)
{
    enqueue();
    job held = claim();
    auto waiting = db_.launch(queue_.claim());
    held = job();
    db_.settle();
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(JobLease, MovingTheHandleKeepsTheLease)
{
    enqueue();
    job first = claim();
    job moved(std::move(first));
    job& same = moved;
    moved = std::move(same);
    db_.settle();
    EXPECT_EQ(attempts(), "processing 1 of 3");
    EXPECT_FALSE(first); // NOLINT(bugprone-use-after-move)
    EXPECT_TRUE(db_.run(moved.ack()));
}

TEST_F(JobLease, DetachingKeepsTheLease)
{
    enqueue();
    job held = claim();
    static_cast<void>(held.detach());
    EXPECT_FALSE(held);
    held = job();
    db_.settle();
    EXPECT_EQ(attempts(), "processing 1 of 3");
}

TEST_F(JobLease, FenceKeepsEveryByteOfTheWorkerName)
{
    const std::int64_t id = enqueue();
    const job_fence fence = claim({.worker = std::string("a\0:b", 4)}).detach();
    EXPECT_EQ(fence.worker(), std::string("a\0:b", 4));
    EXPECT_EQ(db_.run(queue_.attach(fence)).value().id(), id);
}

TEST_F(JobLease, DetachedJobCanBeAttachedByAnotherProcess)
{
    const std::int64_t id = enqueue("7");
    const job_fence fence = claim().detach();
    manual_database elsewhere = db_.beside();
    job held = elsewhere.run(elsewhere.database().queue("q").attach(fence)).value();
    EXPECT_EQ(held.payload(), "7");
    EXPECT_TRUE(elsewhere.run(held.ack()));
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_FALSE(db_.run(queue_.attach(fence)));
}

asio::awaitable<void> claim_and_hold(skein::queue queue)
{
    const job claimed = co_await queue.claim();
    asio::steady_timer never(co_await asio::this_coro::executor, std::chrono::hours(1));
    co_await never.async_wait(asio::use_awaitable);
}

TEST_F(JobLease, IsReleasedWhenItsCoroutineIsDestroyed)
{
    enqueue();
    {
        asio::io_context context;
        asio::co_spawn(context, claim_and_hold(queue_), [](const std::exception_ptr&) {});
        context.poll();
        db_.settle();
        context.poll();
        EXPECT_EQ(attempts(), "processing 1 of 3");
    }
    db_.settle();
    EXPECT_EQ(attempts(), "pending 0 of 3");
}

TEST_F(JobLease, IsReleasedIfItNeverReachesTheCaller)
{
    enqueue();
    {
        asio::io_context context;
        asio::co_spawn(context, claim_and_hold(queue_), [](const std::exception_ptr&) {});
        context.poll();
        db_.settle();
        EXPECT_EQ(attempts(), "processing 1 of 3") << "the result is on its way";
    }
    db_.settle();
    EXPECT_EQ(attempts(), "pending 0 of 3");
}

TEST_F(JobLease, OutlivesTheDatabase)
{
    enqueue();
    job held = claim();
    db_.run(db_.database().close());
    EXPECT_EQ(held.payload(), "null");
    EXPECT_THROW(db_.run(held.extend(1s)), error);
    EXPECT_TRUE(db_.run(held.ack()));
    held = job();
    db_.settle();
}

class AttachedJob : public conformance::queue_fixture {
protected:
    std::optional<job> attach(const job_fence& fence) { return db_.run(queue_.attach(fence)); }
};

TEST_F(AttachedJob, HasTheFieldsOfTheOriginalClaim)
{
    const headers about{{"trace", "7"}};
    enqueue("1", {.headers = about});
    job first = claim();
    EXPECT_TRUE(db_.run(first.save_checkpoint("2")));
    EXPECT_EQ(db_.run(first.retry(0s)), retry_outcome::waiting);

    const clock::wall_time claimed_at = db_.now();
    const job_fence fence = claim({.worker = "w", .visibility = 10s}).detach();
    db_.advance(1s);
    const job held = attach(fence).value();
    EXPECT_EQ(held.queue(), "q");
    EXPECT_EQ(held.payload(), "1");
    EXPECT_EQ(held.headers(), about);
    EXPECT_EQ(held.checkpoint(), "2");
    EXPECT_EQ(held.attempt(), 2);
    EXPECT_EQ(held.max_attempts(), 3);
    EXPECT_EQ(held.claimed_at(), claimed_at);
    EXPECT_EQ(held.leased_until(), claimed_at + 10s);
}

TEST_F(AttachedJob, IsAbsentAfterTheClaimHasEnded)
{
    const std::int64_t id = enqueue();
    const job_fence lapsed = claim({.worker = "w", .visibility = 1s}).detach();
    EXPECT_FALSE(attach(job_fence(id, "another", 1)));
    EXPECT_FALSE(attach(job_fence(id, "w", 2)));
    EXPECT_FALSE(db_.run(db_.database().queue("other").attach(lapsed)));
    db_.advance(2s);
    const job_fence acked = claim({.worker = "w"}).detach();
    EXPECT_FALSE(attach(lapsed));
    EXPECT_TRUE(db_.run(attach(acked).value().ack()));
    EXPECT_FALSE(attach(acked));
    enqueue();
    const job_fence cancelled = claim().detach();
    EXPECT_TRUE(db_.run(queue_.cancel(cancelled.id())));
    EXPECT_FALSE(attach(cancelled));
}

TEST_F(AttachedJob, FenceStringEndsWithTheWorkerNameAndRoundTrips)
{
    const std::int64_t id = enqueue();
    const job_fence fence = claim({.worker = ":host:7%3A"}).detach();
    EXPECT_EQ(to_string(fence), std::to_string(id) + ":1::host:7%3A");
    EXPECT_EQ(attach(job_fence::parse(to_string(fence))).value().id(), id);
}

TEST_F(AttachedJob, NeedsAWellFormedFence)
{
    for (const std::string_view token_text :
         {"", "1", "1:1", ":1:w", "1::w", "9223372036854775808:1:w", "1:9223372036854775808:w",
          "+1:1:w", "1:+1:w", "-:1:w", " 1:1:w", "1x:1:w", "1:1.0:w", "w:1:1"}) {
        SCOPED_TRACE(token_text);
        support::expect_refused("fence: malformed; expected <id>:<attempt>:<worker>,",
                                [&] { return job_fence::parse(token_text); });
    }
    EXPECT_FALSE(attach(job_fence::parse("9223372036854775807:1:")));
    EXPECT_FALSE(attach(job_fence::parse("-1:1:w"))) << "another program may give a job such an id";
}

TEST_F(AttachedJob, IsGivenBackWhenItsHandleIsDropped)
{
    enqueue();
    const job_fence fence = claim().detach();
    db_.settle();
    EXPECT_TRUE(is_empty());
    static_cast<void>(attach(fence));
    db_.settle();
    db_.advance(5s);
    const job next = claim();
    EXPECT_EQ(next.attempt(), 2);
    EXPECT_EQ(next.max_attempts(), 3) << "the attempt counts";
}

TEST_F(AttachedJob, CanBeDetachedAgain)
{
    enqueue();
    const job_fence fence = attach(claim().detach()).value().detach();
    db_.settle();
    EXPECT_TRUE(is_empty());
    EXPECT_TRUE(db_.run(attach(fence).value().ack()));
}

TEST_F(AttachedJob, CanBeFinishedAfterItsLeaseHasLapsed)
{
    const std::int64_t id = enqueue();
    const job_fence fence = claim({.visibility = 1s}).detach();
    db_.advance(1h);
    EXPECT_TRUE(db_.run(attach(fence).value().ack()));
    EXPECT_EQ(db_.run(queue_.find(id)), std::nullopt);
}

} // namespace
