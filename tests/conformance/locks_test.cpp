#include "conformance/engines.hpp"
#include "support/refusal.hpp"

#include <asio/error.hpp>
#include <asio/this_coro.hpp>

#include <cstdint>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::StartsWith;

template <class Engine>
class Locks : public conformance::engine_suite<Engine> {
protected:
    /// Takes the lock, which must be free.
    lock_guard acquire() { return this->run(lock_.acquire()); }

    named_lock lock_ = this->engine().lock("l");
};

TYPED_TEST_SUITE(Locks, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(Locks, AreHeldByOneAtATime)
{
    EXPECT_FALSE(this->run(this->lock_.holder()));
    const lock_guard guard = this->acquire();
    EXPECT_TRUE(guard.is_held());
    EXPECT_EQ(guard.name(), "l");
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 130s);
    EXPECT_FALSE(this->run(this->lock_.try_acquire()));
    const std::optional<lock_holder> holder = this->run(this->lock_.holder());
    ASSERT_TRUE(holder);
    EXPECT_EQ(holder->leased_until, guard.leased_until());
    EXPECT_EQ(holder->fence, guard.fence());
}

TYPED_TEST(Locks, AreRefusedToOthersOfTheSameOwner)
{
    const named_lock lock = this->engine().lock("l", 30s, "me");
    const std::optional<lock_guard> guard = this->run(lock.try_acquire());
    ASSERT_TRUE(guard);
    EXPECT_FALSE(this->run(lock.try_acquire()));
    EXPECT_THAT(this->run(lock.holder())->owner, StartsWith("me#"));
}

TYPED_TEST(Locks, GoToTheNextWaiterWhenTheGuardIsDropped)
{
    std::optional<lock_guard> guard = this->acquire();
    const std::int64_t first = guard->fence().value();
    auto wait = this->start(this->lock_.acquire());
    auto next = this->start(this->lock_.acquire_within(5s));
    EXPECT_FALSE(wait.is_done());
    guard.reset();
    this->settle();
    ASSERT_TRUE(wait.is_done());
    guard = wait.result();
    EXPECT_TRUE(guard->is_held());
    EXPECT_GT(guard->fence().value(), first);
    this->advance(5s);
    EXPECT_FALSE(next.result());
}

TYPED_TEST(Locks, AreNotTakenByWhoHasGivenUp)
{
    lock_guard guard = this->acquire();
    auto wait = this->start(this->lock_.acquire());
    wait.cancel();
    this->settle();
    EXPECT_EQ(wait.error(), asio::error::operation_aborted);
    EXPECT_TRUE(this->run(guard.release()));
    EXPECT_TRUE(this->run(this->lock_.try_acquire()));
}

TYPED_TEST(Locks, AreRenewedWhileTheGuardLives)
{
    const lock_guard guard = this->acquire();
    for (int each = 0; each != 20; ++each) {
        this->advance(10s);
        ASSERT_TRUE(guard.is_held());
    }
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 330s);
}

TYPED_TEST(Locks, AreLostWhenTheHolderIsStoppedForTooLong)
{
    lock_guard guard = this->acquire();
    this->clock_->advance(31s); // nothing runs meanwhile
    EXPECT_FALSE(guard.is_held());
    EXPECT_FALSE(this->run(this->lock_.holder()));
    const lock_guard next = this->acquire();
    EXPECT_FALSE(this->run(guard.renew()));
    EXPECT_FALSE(this->run(guard.release()));
    EXPECT_FALSE(guard.is_held());
    EXPECT_TRUE(next.is_held());
    EXPECT_EQ(this->run(this->lock_.holder())->fence, next.fence());
}

TYPED_TEST(Locks, OfDifferentNamesAreDifferent)
{
    const lock_guard guard = this->acquire();
    for (const char* name : {"", "l2", "l@", "1:l@"}) {
        EXPECT_TRUE(this->run(this->engine().lock(name).try_acquire())) << name;
    }
}

TYPED_TEST(Locks, RefuseATimeToLiveThatIsNotPositive)
{
    for (const auto ttl : {0s, -1s, std::chrono::seconds::min()}) {
        expect_refused("ttl: ", [&] { return this->engine().lock("l", ttl); });
    }
}

TYPED_TEST(Locks, MayBeHeldForever)
{
    const named_lock lock = this->engine().lock("l", std::chrono::seconds::max());
    const lock_guard guard = this->run(lock.acquire());
    EXPECT_TRUE(guard.is_held());
    EXPECT_EQ(guard.leased_until(), clock::wall_time::max());
    this->advance(1000h);
    EXPECT_TRUE(guard.is_held());
}

TYPED_TEST(Locks, AreHeldForTheirTimeAtLeast)
{
    this->advance(900ms);
    const lock_guard guard = this->run(this->engine().lock("l", 1s).acquire());
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 102s);
    for (int each = 0; each != 50; ++each) {
        this->advance(100ms);
        ASSERT_TRUE(guard.is_held());
    }
}

TYPED_TEST(Locks, AreNotHeldByAnEmptyGuard)
{
    lock_guard empty;
    EXPECT_FALSE(empty.is_held());
    lock_guard guard = this->acquire();
    empty = std::move(guard);
    EXPECT_TRUE(empty.is_held());
    EXPECT_FALSE(guard.is_held()); // NOLINT(bugprone-use-after-move): that is what is asked
    empty = this->run(this->engine().lock("m").acquire());
    this->settle();
    EXPECT_EQ(empty.name(), "m");
    EXPECT_TRUE(this->run(this->lock_.try_acquire()));
}

TYPED_TEST(Locks, AreReleasedOnce)
{
    lock_guard guard = this->acquire();
    EXPECT_TRUE(this->run(guard.release()));
    EXPECT_FALSE(guard.is_held());
    EXPECT_FALSE(this->run(guard.release()));
    EXPECT_FALSE(this->run(this->lock_.holder()));
}

TYPED_TEST(Locks, CanBeRenewedByHand)
{
    lock_guard guard = this->acquire();
    this->advance(5s);
    auto first = this->start(guard.renew());
    EXPECT_TRUE(this->run(guard.renew()));
    EXPECT_TRUE(first.result());
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 135s);
    EXPECT_EQ(this->run(this->lock_.holder())->leased_until, guard.leased_until());
}

TYPED_TEST(Locks, AreLostWhenTheWallClockLeapsBeyondTheirTime)
{
    const lock_guard guard = this->acquire();
    this->clock_->set_wall(this->now() + 1h);
    EXPECT_FALSE(guard.is_held());
    this->advance(10s); // its keeper notices
    this->clock_->set_wall(this->now() - 1h);
    EXPECT_FALSE(guard.is_held());
}

TYPED_TEST(Locks, AreRenewedWhenTheWallClockIsSetBack)
{
    this->advance(10000s);
    const lock_guard guard = this->acquire();
    this->clock_->set_wall(this->now() - 1h);
    for (int each = 0; each != 10; ++each) {
        this->advance(10s);
        EXPECT_TRUE(guard.is_held());
    }
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 10100s - 1h + 100s + 30s);
}

TYPED_TEST(Locks, OfAClosedDatabaseAreHeldUntilTheirTime)
{
    lock_guard guard = this->acquire();
    this->run(this->engine().close());
    EXPECT_TRUE(guard.is_held());
    auto renewal = this->start(guard.renew());
    EXPECT_EQ(renewal.error(), errc::closed);
    this->clock_->advance(30s);
    EXPECT_FALSE(guard.is_held());
}

/// Work under a lock: it waits for a job, and returns its id.
template <class Engine>
class GuardedRun : public Locks<Engine> {
protected:
    static asio::awaitable<std::int64_t> work(queue from)
    {
        job claimed = co_await from.claim();
        co_return claimed.id();
    }

    lock_guard guard_ = this->acquire();
    queue queue_ = this->engine().queue("q");
    support::operation<std::int64_t> run_ = this->start(guard_.run(work(queue_)));
};

TYPED_TEST_SUITE(GuardedRun, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(GuardedRun, ReturnsWhatTheWorkReturns)
{
    EXPECT_FALSE(this->run_.is_done());
    const enqueued_job job = this->run(this->queue_.enqueue("1"));
    this->settle();
    ASSERT_TRUE(this->run_.is_done());
    EXPECT_EQ(this->run_.result(), job.id);
    EXPECT_TRUE(this->guard_.is_held());
}

TYPED_TEST(GuardedRun, ThrowsWhatTheWorkThrows)
{
    const auto fail = []() -> asio::awaitable<int> {
        co_await asio::this_coro::executor;
        throw std::runtime_error("spilt");
    };
    auto run = this->start(this->guard_.run(fail()));
    ASSERT_TRUE(run.is_done());
    EXPECT_THROW(run.result(), std::runtime_error);
}

TYPED_TEST(GuardedRun, CancelsTheWorkWhenItWasStoppedForTooLong)
{
    this->advance(31s);
    ASSERT_TRUE(this->run_.is_done());
    EXPECT_EQ(this->run_.error(), errc::lock_lost);
}

TYPED_TEST(GuardedRun, CancelsTheWorkWhenTheLockIsReleased)
{
    this->guard_ = lock_guard();
    this->settle();
    ASSERT_TRUE(this->run_.is_done());
    EXPECT_EQ(this->run_.error(), errc::lock_lost);
}

TYPED_TEST(GuardedRun, EndsWithTheDatabase)
{
    this->run(this->engine().close());
    this->settle();
    ASSERT_TRUE(this->run_.is_done());
    EXPECT_EQ(this->run_.error(), errc::closed);
}

TYPED_TEST(GuardedRun, CanBeCancelled)
{
    this->run_.cancel();
    this->settle();
    ASSERT_TRUE(this->run_.is_done());
    EXPECT_EQ(this->run_.error(), asio::error::operation_aborted);
    EXPECT_TRUE(this->guard_.is_held());
}

} // namespace
