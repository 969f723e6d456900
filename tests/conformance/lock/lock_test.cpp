#include "support/asio.hpp"
#include "support/manual_fixture.hpp"
#include "support/platform/process.hpp"
#include "support/refusal.hpp"

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <utility>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using support::manual_database;
using support::operation;
using ::testing::StartsWith;

class Locks : public support::manual_fixture {
protected:
    /// Takes the lock, which must be free.
    lock_guard acquire() { return db_.run(lock_.acquire()); }

    named_lock lock_ = db_.database().lock("l");
};

TEST_F(Locks, AreHeldByOneAtATime)
{
    EXPECT_FALSE(db_.run(lock_.holder()));
    const lock_guard guard = acquire();
    EXPECT_TRUE(guard.is_held());
    EXPECT_EQ(guard.name(), "l");
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 130s);
    EXPECT_FALSE(db_.run(lock_.try_acquire()));
    const std::optional<lock_holder> holder = db_.run(lock_.holder());
    ASSERT_TRUE(holder);
    EXPECT_EQ(holder->leased_until, guard.leased_until());
    EXPECT_EQ(holder->fence, guard.fence());
}

TEST_F(Locks, AreNotReentrantForTheSameOwner)
{
    const named_lock lock = db_.database().lock("l", 30s, "me");
    const std::optional<lock_guard> guard = db_.run(lock.try_acquire());
    ASSERT_TRUE(guard);
    EXPECT_FALSE(db_.run(lock.try_acquire()));
    EXPECT_THAT(db_.run(lock.holder())->owner, StartsWith("me#"));
}

TEST_F(Locks, GoToTheNextWaiterWhenTheGuardIsDropped)
{
    std::optional<lock_guard> guard = acquire();
    const lock_fence first = guard->fence().value();
    auto wait = db_.launch(lock_.acquire());
    auto next = db_.launch(lock_.acquire_within(5s));
    EXPECT_FALSE(wait.is_done());
    guard.reset();
    db_.settle();
    ASSERT_TRUE(wait.is_done());
    guard = wait.result();
    EXPECT_TRUE(guard->is_held());
    EXPECT_GT(guard->fence().value(), first);
    db_.advance(5s);
    EXPECT_FALSE(next.result());
}

TEST_F(Locks, GoToWaitersInTheOrderOfArrival)
{
    lock_guard guard = acquire();
    std::vector<support::operation<lock_guard>> waits;
    for (int count = 0; count != 5; ++count) {
        waits.push_back(db_.launch(lock_.acquire()));
    }
    for (support::operation<lock_guard>& wait : waits) {
        EXPECT_FALSE(wait.is_done());
        EXPECT_TRUE(db_.run(guard.release()));
        guard = wait.result();
    }
}

TEST_F(Locks, AreNotAcquiredByAWaiterThatGaveUp)
{
    lock_guard guard = acquire();
    auto wait = db_.launch(lock_.acquire());
    wait.cancel();
    db_.settle();
    EXPECT_EQ(wait.error(), support::operation_aborted);
    EXPECT_TRUE(db_.run(guard.release()));
    EXPECT_TRUE(db_.run(lock_.try_acquire()));
}

TEST_F(Locks, AreRenewedWhileTheGuardLives)
{
    const lock_guard guard = acquire();
    for (int iteration = 0; iteration != 20; ++iteration) {
        db_.advance(10s);
        ASSERT_TRUE(guard.is_held());
    }
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 330s);
}

TEST_F(Locks, AreLostWhenTheHolderIsStoppedForTooLong)
{
    lock_guard guard = acquire();
    db_.clock().advance(31s); // nothing runs meanwhile
    EXPECT_FALSE(guard.is_held());
    EXPECT_FALSE(db_.run(lock_.holder()));
    const lock_guard next = acquire();
    EXPECT_FALSE(db_.run(guard.renew()));
    EXPECT_FALSE(db_.run(guard.release()));
    EXPECT_FALSE(guard.is_held());
    EXPECT_TRUE(next.is_held());
    EXPECT_EQ(db_.run(lock_.holder())->fence, next.fence());
}

TEST_F(Locks, DifferentNamesAreIndependent)
{
    const lock_guard guard = acquire();
    for (const char* name : {"", "l2", "l@", "1:l@"}) {
        EXPECT_TRUE(db_.run(db_.database().lock(name).try_acquire())) << name;
    }
}

TEST_F(Locks, RefuseATimeToLiveThatIsNotPositive)
{
    for (const auto ttl : {0s, -1s, std::chrono::seconds::min()}) {
        expect_refused("ttl: ", [&] { return db_.database().lock("l", ttl); });
    }
}

TEST_F(Locks, MayBeHeldForever)
{
    const named_lock lock = db_.database().lock("l", std::chrono::seconds::max());
    const lock_guard guard = db_.run(lock.acquire());
    EXPECT_TRUE(guard.is_held());
    EXPECT_EQ(guard.leased_until(), clock::wall_time::max());
    db_.advance(1000h);
    EXPECT_TRUE(guard.is_held());
}

TEST_F(Locks, AreHeldForAtLeastTheirTimeToLive)
{
    db_.advance(900ms);
    const lock_guard guard = db_.run(db_.database().lock("l", 1s).acquire());
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 102s);
    for (int iteration = 0; iteration != 50; ++iteration) {
        db_.advance(100ms);
        ASSERT_TRUE(guard.is_held());
    }
}

TEST_F(Locks, AreNotHeldByAnEmptyGuard)
{
    lock_guard empty;
    EXPECT_FALSE(empty.is_held());
    lock_guard guard = acquire();
    empty = std::move(guard);
    EXPECT_TRUE(empty.is_held());
    EXPECT_FALSE(guard.is_held()); // NOLINT(bugprone-use-after-move): that is what is asked
    empty = db_.run(db_.database().lock("m").acquire());
    db_.settle();
    EXPECT_EQ(empty.name(), "m");
    EXPECT_TRUE(db_.run(lock_.try_acquire()));
}

TEST_F(Locks, AreReleasedOnce)
{
    lock_guard guard = acquire();
    EXPECT_TRUE(db_.run(guard.release()));
    EXPECT_FALSE(guard.is_held());
    EXPECT_FALSE(db_.run(guard.release()));
    EXPECT_FALSE(db_.run(lock_.holder()));
}

TEST_F(Locks, CanBeRenewedByHand)
{
    lock_guard guard = acquire();
    db_.advance(5s);
    auto first = db_.launch(guard.renew());
    EXPECT_TRUE(db_.run(guard.renew()));
    EXPECT_TRUE(first.result());
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 135s);
    EXPECT_EQ(db_.run(lock_.holder())->leased_until, guard.leased_until());
}

TEST_F(Locks, AreLostWhenTheWallClockJumpsPastTheirExpiry)
{
    const lock_guard guard = acquire();
    db_.clock().set_wall(db_.now() + 1h);
    EXPECT_FALSE(guard.is_held());
    db_.advance(10s); // its keeper notices
    db_.clock().set_wall(db_.now() - 1h);
    EXPECT_FALSE(guard.is_held());
}

TEST_F(Locks, AreRenewedWhenTheWallClockIsSetBack)
{
    db_.advance(10000s);
    const lock_guard guard = acquire();
    db_.clock().set_wall(db_.now() - 1h);
    for (int iteration = 0; iteration != 10; ++iteration) {
        db_.advance(10s);
        EXPECT_TRUE(guard.is_held());
    }
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 10100s - 1h + 100s + 30s);
}

TEST_F(Locks, StayHeldUntilExpiryAfterTheDatabaseCloses)
{
    lock_guard guard = acquire();
    db_.run(db_.database().close());
    EXPECT_TRUE(guard.is_held());
    auto renewal = db_.launch(guard.renew());
    EXPECT_EQ(renewal.error(), errc::closed);
    db_.clock().advance(30s);
    EXPECT_FALSE(guard.is_held());
}

TEST_F(Locks, LeaveNoRenewalTimerAfterRelease)
{
    lock_guard guard = acquire();
    EXPECT_GT(db_.clock().alarms(), 0u);
    EXPECT_TRUE(db_.run(guard.release()));
    EXPECT_EQ(db_.clock().alarms(), 0u);
    guard = acquire();
    const auto release = [&](transaction& tx) { guard.release(tx); };
    db_.run(db_.database().transaction(release));
    EXPECT_EQ(db_.clock().alarms(), 0u);
    guard = acquire();
    guard = lock_guard();
    db_.settle();
    EXPECT_EQ(db_.clock().alarms(), 0u);
}

TEST_F(Locks, KeepTheirOldExpiryWhenARenewalIsRolledBack)
{
    lock_guard guard = acquire();
    db_.advance(5s);
    const auto work = [&](transaction& tx) {
        guard.renew(tx);
        throw std::runtime_error("fails");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(work)), std::runtime_error);
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 130s);
    EXPECT_EQ(db_.run(lock_.holder())->leased_until, guard.leased_until());
}

TEST_F(Locks, AreNotHeldWhenTheTransactionThatTakesThemFails)
{
    std::optional<lock_guard> guard;
    const auto take = [&](transaction& tx) {
        guard = lock_.try_acquire(tx);
        throw std::runtime_error("fails");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(take)), std::runtime_error);
    EXPECT_FALSE(guard->is_held());
    EXPECT_FALSE(db_.run(guard->renew()));
    EXPECT_TRUE(db_.run(lock_.try_acquire()));
}

TEST_F(Locks, RefuseATransactionOfAnotherDatabase)
{
    lock_guard guard = acquire();
    manual_database other;
    const auto work = [&](transaction& tx) { guard.renew(tx); };
    auto refused = other.start(other.database().transaction(work));
    other.settle();
    EXPECT_EQ(refused.error(), errc::invalid_argument);
}

TEST_F(Locks, AreNotHeldByAChildProcess)
{
    const lock_guard guard = acquire();
    EXPECT_EQ(support::in_child([&] { return guard.is_held() ? 1 : 0; }), 0);
    EXPECT_TRUE(guard.is_held());
}

TEST_F(Locks, AreReleasedWhenTheirWaiterIsGone)
{
    {
        manual_database gone = db_.beside();
        auto wait = gone.start(gone.database().lock("l").acquire());
        gone.settle();
        EXPECT_TRUE(wait.is_done()); // and nobody takes what it returns
        gone.drop_database();
    }
    db_.advance(31s);
    EXPECT_TRUE(db_.run(lock_.try_acquire()));
}

/// Work under a lock: it waits for a job, and returns its id.
class GuardedRun : public Locks {
protected:
    static asio::awaitable<std::int64_t> work(queue from)
    {
        job claimed = co_await from.claim();
        co_return claimed.id();
    }

    lock_guard guard_ = acquire();
    queue queue_ = db_.database().queue("q");
    support::operation<std::int64_t> run_ = db_.launch(guard_.run(work(queue_)));
};

TEST_F(GuardedRun, ReturnsWhatTheWorkReturns)
{
    EXPECT_FALSE(run_.is_done());
    const enqueued_job job = db_.run(queue_.enqueue("1"));
    db_.settle();
    ASSERT_TRUE(run_.is_done());
    EXPECT_EQ(run_.result(), job.id);
    EXPECT_TRUE(guard_.is_held());
}

TEST_F(GuardedRun, ThrowsWhatTheWorkThrows)
{
    const auto fail = []() -> asio::awaitable<int> {
        co_await asio::this_coro::executor;
        throw std::runtime_error("spilt");
    };
    auto run = db_.launch(guard_.run(fail()));
    ASSERT_TRUE(run.is_done());
    EXPECT_THROW(run.result(), std::runtime_error);
}

TEST_F(GuardedRun, FailsWithLockLostWhenTheLeaseLapses)
{
    db_.advance(31s);
    ASSERT_TRUE(run_.is_done());
    EXPECT_EQ(run_.error(), errc::lock_lost);
}

TEST_F(GuardedRun, CancelsTheWorkWhenTheLockIsReleased)
{
    guard_ = lock_guard();
    db_.settle();
    ASSERT_TRUE(run_.is_done());
    EXPECT_EQ(run_.error(), errc::lock_lost);
}

TEST_F(GuardedRun, EndsWithTheDatabase)
{
    db_.run(db_.database().close());
    db_.settle();
    ASSERT_TRUE(run_.is_done());
    EXPECT_EQ(run_.error(), errc::closed);
}

TEST_F(GuardedRun, CanBeCancelled)
{
    run_.cancel();
    db_.settle();
    ASSERT_TRUE(run_.is_done());
    EXPECT_EQ(run_.error(), support::operation_aborted);
    EXPECT_TRUE(guard_.is_held());
}

TEST_F(GuardedRun, CancelsTheWorkAtLockExpiryWhileTheDatabaseIsStalled)
{
    asio::io_context elsewhere;
    bool was_cancelled = false;
    const auto wait = [&]() -> asio::awaitable<void> {
        asio::steady_timer never(elsewhere, asio::steady_timer::time_point::max());
        asio_error_code ended;
        co_await never.async_wait(asio::redirect_error(asio::use_awaitable, ended));
        was_cancelled = true;
    };
    const auto poll = [&] {
        elsewhere.restart();
        elsewhere.poll();
    };
    operation<void> run(elsewhere, guard_.run(wait()));
    poll();
    db_.settle();
    db_.advance(20s); // it is renewed
    db_.clock().advance(29s);
    poll();
    EXPECT_FALSE(was_cancelled);
    db_.clock().advance(1s);
    poll();
    EXPECT_TRUE(was_cancelled);
    db_.settle();
    poll();
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(run.error(), errc::lock_lost);
}

} // namespace
