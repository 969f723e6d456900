#include "sqlite/operations/fixtures.hpp"
#include "support/asio.hpp"
#include "support/statement_counter.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Savepoint.h>
#include <SQLiteCpp/Statement.h>

#include <optional>
#include <stdexcept>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::operation;
using support::statement_counter;

class Guard : public on_file::lock_fixture {};

TEST_F(Guard, DoesNotReleaseTheLockOfAnotherOwner)
{
    {
        const lock_guard guard = acquire();
        other_.sql("UPDATE _honker_locks SET owner = 'another'");
    }
    db_.settle();
    EXPECT_EQ(value("SELECT owner FROM _honker_locks"), "another");
}

TEST_F(Guard, IsLostWhenARenewalFindsAnotherHolder)
{
    lock_guard guard = acquire();
    other_.sql("UPDATE _honker_locks SET owner = 'another'");
    EXPECT_FALSE(db_.run(guard.renew()));
    EXPECT_FALSE(guard.is_held());
}

TEST_F(Guard, HasAFenceThatRisesWithEachHolderWhoeverItIs)
{
    std::optional<lock_guard> guard = acquire();
    const lock_fence first = guard->fence().value();
    EXPECT_TRUE(db_.run(guard->renew()));
    EXPECT_EQ(guard->fence(), first);
    guard.reset();
    db_.settle();
    other_.sql("INSERT INTO _honker_locks (name, owner, expires_at) VALUES ('l', 'other', 999)");
    const lock_fence second = db_.run(lock_.holder())->fence.value();
    EXPECT_GT(second, first);
    other_.sql("DELETE FROM _honker_locks");
    guard = acquire();
    EXPECT_GT(guard->fence().value(), second);
}

TEST_F(Guard, FailsATransactionOnceItHasLostTheLock)
{
    lock_guard guard = acquire();
    other_.sql("CREATE TABLE effects (n INTEGER)");
    const auto work = [&](transaction& tx) {
        guard.renew(tx);
        SQLite::Statement(tx.sqlite(), "INSERT INTO effects VALUES (1)").exec();
    };
    db_.run(db_.database().transaction(work));
    EXPECT_EQ(value("SELECT count(*) FROM effects"), "1");
    other_.sql("UPDATE _honker_locks SET owner = 'another'");
    EXPECT_EQ(db_.launch(db_.database().transaction(work)).error(), errc::lease_lost);
    EXPECT_EQ(value("SELECT count(*) FROM effects"), "1");
    EXPECT_FALSE(guard.is_held());
}

TEST_F(Guard, HoldsNothingThatARolledBackSavepointHasTaken)
{
    std::optional<lock_guard> guard;
    const auto take = [&](transaction& tx) {
        SQLite::Savepoint savepoint(tx.sqlite(), "mine");
        guard = lock_.try_acquire(tx);
        ASSERT_TRUE(guard);
        savepoint.rollback();
    };
    db_.run(db_.database().transaction(take));
    EXPECT_FALSE(guard->is_held());
    EXPECT_TRUE(db_.run(lock_.try_acquire()));
    EXPECT_FALSE(guard->is_held());
}

TEST_F(Guard, HoldsNoLockAfterASavepointRollsBackTheNewTables)
{
    support::manual_database fresh;
    const named_lock lock = fresh.database().lock("l");
    std::optional<lock_guard> guard;
    const auto take = [&](transaction& tx) {
        SQLite::Savepoint savepoint(tx.sqlite(), "mine");
        guard = lock.try_acquire(tx);
        ASSERT_TRUE(guard);
        savepoint.rollback();
        EXPECT_FALSE(tx.sqlite().tableExists("_honker_locks"));
    };
    fresh.run(fresh.database().transaction(take));
    EXPECT_FALSE(guard->is_held());
    EXPECT_TRUE(fresh.run(lock.try_acquire()));
}

TEST_F(Guard, KeepsItsOldTimeWhenTheSavepointThatRenewsItIsRolledBack)
{
    lock_guard guard = acquire();
    db_.advance(5s);
    const auto renew = [&](transaction& tx) {
        SQLite::Savepoint savepoint(tx.sqlite(), "mine");
        guard.renew(tx);
        savepoint.rollback();
    };
    db_.run(db_.database().transaction(renew));
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 130s);
    EXPECT_EQ(value("SELECT expires_at FROM _honker_locks"), "130");
}

TEST_F(Guard, IsHeldAndRenewedWhenTheSavepointThatReleasesItIsRolledBack)
{
    lock_guard guard = acquire();
    const auto release = [&](transaction& tx) {
        SQLite::Savepoint savepoint(tx.sqlite(), "mine");
        guard.release(tx);
        savepoint.rollback();
    };
    db_.run(db_.database().transaction(release));
    for (int i = 0; i < 10; ++i) {
        EXPECT_TRUE(guard.is_held());
        db_.advance(10s);
    }
    EXPECT_EQ(value("SELECT count(*) FROM _honker_locks"), "1");
}

TEST_F(Guard, RunsNoStatementBetweenRenewals)
{
    const lock_guard guard = acquire();
    const statement_counter counter(db_.handle());
    for (int i = 0; i < 9000; ++i) {
        db_.advance(1ms);
    }
    EXPECT_EQ(counter.count(), 0U);
    db_.advance(1s); // it is renewed
    EXPECT_EQ(counter.count("UPDATE _honker_locks"), 1U);
}

TEST_F(Guard, IsRenewedWhenItIsTimeAndNotWithEachTransaction)
{
    const lock_guard guard = acquire();
    const statement_counter counter(db_.handle());
    const auto nothing = [](transaction&) {};
    db_.run(db_.database().transaction(nothing));
    db_.advance(1s);
    db_.run(db_.database().transaction(nothing));
    EXPECT_EQ(counter.count("UPDATE _honker_locks"), 0U);
}

TEST_F(Guard, IsRenewedDespiteABriefWriteLockOfAnotherProcess)
{
    const lock_guard guard = acquire();
    db_.advance(9s);
    other_.sql("BEGIN IMMEDIATE");
    for (int i = 0; i < 120; ++i) {
        db_.advance(100ms); // longer than the busy timeout
    }
    other_.sql("COMMIT");
    for (int i = 0; i < 20; ++i) {
        db_.advance(100ms);
    }
    EXPECT_TRUE(guard.is_held());
    EXPECT_GT(guard.leased_until().time_since_epoch(), 150s);
}

TEST_F(Guard, IsLostAtExpiryIfRenewalFails)
{
    const lock_guard guard = acquire();
    other_.sql("BEGIN IMMEDIATE");
    for (int i = 0; i < 299; ++i) {
        db_.advance(100ms);
        ASSERT_TRUE(guard.is_held());
    }
    db_.advance(100ms);
    EXPECT_FALSE(guard.is_held());
    other_.sql("COMMIT");
    db_.advance(10s);
    EXPECT_FALSE(guard.is_held());
}

TEST_F(Guard, IsRenewedAfterATransientError)
{
    const lock_guard guard = acquire();
    other_.sql("CREATE TRIGGER refused BEFORE UPDATE ON _honker_locks"
               " BEGIN SELECT raise(ABORT, 'not now'); END");
    db_.advance(15s);
    other_.sql("DROP TRIGGER refused");
    db_.advance(1s);
    EXPECT_TRUE(guard.is_held());
    EXPECT_EQ(guard.leased_until().time_since_epoch(), 146s);
}

TEST_F(Guard, DoesNotKeepTheIoContextRunning)
{
    const lock_guard guard = acquire();
    EXPECT_EQ(value("SELECT count(*) FROM _honker_locks"), "1");
    db_.context().restart();
    db_.context().run(); // returns
    EXPECT_TRUE(guard.is_held());
}

/// Work under a lock: it waits for a notification that never comes.
class GuardedRun : public on_file::lock_fixture {
protected:
    static asio::awaitable<void> work(listener& inbox)
    {
        const notification note = co_await inbox.next();
        ADD_FAILURE() << note.payload;
    }

    lock_guard guard_ = acquire();
    listener inbox_ = db_.run(db_.database().channel("c").listen());
};

TEST_F(GuardedRun, CancelsTheWorkWhenTheLockIsLost)
{
    auto run = db_.launch(guard_.run(work(inbox_)));
    other_.sql("UPDATE _honker_locks SET owner = 'another' WHERE name = 'l'");
    db_.advance(5s);
    EXPECT_FALSE(run.is_done());
    db_.advance(5s); // it is renewed
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(run.error(), errc::lock_lost);
    EXPECT_FALSE(guard_.is_held());
}

TEST_F(GuardedRun, CancelsTheWorkAtLockExpiryWhileWritersAreBlocked)
{
    auto run = db_.launch(guard_.run(work(inbox_)));
    other_.sql("BEGIN IMMEDIATE");
    std::vector<operation<std::int64_t>> writers;
    for (int i = 0; i < 299; ++i) {
        writers.push_back(db_.start(db_.database().channel("another").notify("1")));
        db_.advance(100ms);
        ASSERT_FALSE(run.is_done());
    }
    db_.advance(200ms); // its time is over
    db_.advance(10ms);  // the next try
    EXPECT_TRUE(run.is_done());
    EXPECT_EQ(run.error(), errc::lock_lost);
    other_.sql("COMMIT");
}

class Locking : public on_file::lock_fixture {};

TEST_F(Locking, IsLostWhenItsHolderIsStoppedForTooLong)
{
    lock_guard guard = acquire();
    db_.clock().advance(31s); // nothing runs meanwhile
    EXPECT_FALSE(guard.is_held());
    other_.sql("UPDATE _honker_locks SET owner = 'another', expires_at = 200");
    db_.settle();
    EXPECT_FALSE(guard.is_held());
    EXPECT_FALSE(db_.run(guard.renew()));
    EXPECT_FALSE(db_.run(guard.release()));
    EXPECT_EQ(value("SELECT owner FROM _honker_locks"), "another");
}

TEST_F(Locking, IsWaitedForAsLongAsItIsRenewed)
{
    other_.sql("INSERT INTO _honker_locks (name, owner, expires_at) VALUES ('l', 'other', 107)");
    auto wait = db_.launch(lock_.acquire());
    other_.sql("UPDATE _honker_locks SET expires_at = 120");
    db_.advance(10s);
    EXPECT_FALSE(wait.is_done());
    db_.advance(10s);
    EXPECT_TRUE(wait.is_done());
}

TEST_F(Locking, ReportsNoHolderAfterExpiry)
{
    other_.sql("INSERT INTO _honker_locks (name, owner, expires_at) VALUES ('l', 'other', 100)");
    EXPECT_FALSE(db_.run(lock_.holder()));
}

TEST_F(Locking, IsNotTakenWhereATriggerForbidsIt)
{
    other_.sql("CREATE TRIGGER forbidden BEFORE INSERT ON _honker_locks"
               " BEGIN SELECT raise(IGNORE); END");
    auto wait = db_.launch(lock_.acquire());
    EXPECT_FALSE(wait.is_done());
    const support::statement_counter counter(db_.handle());
    db_.advance(10s);
    EXPECT_EQ(counter.count("_honker_locks"), 0U);
    other_.sql("DROP TRIGGER forbidden");
    db_.advance(1ms);
    EXPECT_TRUE(wait.is_done());
}

} // namespace
