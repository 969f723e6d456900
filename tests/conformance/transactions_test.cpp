#include "support/manual_fixture.hpp"
#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"

#include <skein/transaction.hpp>

#include <gmock/gmock.h>

#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::expect_refused;
using ::testing::IsEmpty;

class Transactions : public support::manual_fixture {
protected:
    template <class Function>
    auto commit(const Function& work)
    {
        return db_.run(db_.database().transaction(work));
    }

    /// Does the same as `work`, and takes it back.
    template <class Function>
    void undo(const Function& work)
    {
        const auto failing = [&](transaction& tx) {
            work(tx);
            throw std::runtime_error("taken back");
        };
        EXPECT_THROW(commit(failing), std::runtime_error);
    }

    job claim_job(const enqueue_options& options = {})
    {
        db_.run(queue_.enqueue("1", options));
        return db_.run(queue_.claim());
    }

    message claim_message()
    {
        db_.run(transport_.publish("g", "1"));
        return db_.run(transport_.claim());
    }

    std::size_t pending() { return db_.run(queue_.counts()).pending; }

    queue queue_ = db_.database().queue("q");
    transport transport_ = db_.database().transport();
    stream stream_ = db_.database().stream("t");
    scheduler scheduler_ = db_.database().scheduler();
    results results_ = db_.database().results();
    named_lock lock_ = db_.database().lock("l");
};

TEST_F(Transactions, WritesOfEveryFeatureTakeEffectOnlyOnCommit)
{
    const channel news = db_.database().channel("c");
    listener notified = db_.run(news.listen());
    auto heard = db_.launch(notified.next());
    const auto work = [&](transaction& tx) {
        EXPECT_TRUE(queue_.enqueue(tx, "1").is_created());
        transport_.publish(tx, "g", "1");
        stream_.publish(tx, "1");
        news.notify(tx, "1");
        scheduler_.add(tx, "s", "q", "@every 1h", "1");
        results_.save(tx, 99, "1");
        EXPECT_TRUE(results_.get(tx, 99));
    };
    undo(work);
    EXPECT_EQ(pending(), 0U);
    EXPECT_EQ(db_.run(transport_.counts()).messages, 0U);
    EXPECT_THAT(db_.run(stream_.read_since(0)), IsEmpty());
    EXPECT_FALSE(heard.is_done());
    EXPECT_FALSE(db_.run(scheduler_.find("s")));
    EXPECT_FALSE(db_.run(results_.get(99)));

    commit(work);
    EXPECT_EQ(pending(), 1U);
    EXPECT_EQ(db_.run(transport_.counts()).messages, 1U);
    EXPECT_EQ(db_.run(stream_.read_since(0)).size(), 1U);
    EXPECT_TRUE(heard.is_done());
    EXPECT_TRUE(db_.run(scheduler_.find("s")));
    EXPECT_TRUE(db_.run(results_.get(99)));
}

TEST_F(Transactions, WakeWaitersOnlyByTheirCommit)
{
    auto next_job = db_.launch(queue_.claim());
    auto next_message = db_.launch(transport_.claim());
    const auto work = [&](transaction& tx) {
        queue_.enqueue(tx, "1");
        transport_.publish(tx, "g", "1");
    };
    undo(work);
    EXPECT_FALSE(next_job.is_done());
    EXPECT_FALSE(next_message.is_done());
    commit(work);
    EXPECT_TRUE(next_job.is_done());
    EXPECT_TRUE(next_message.is_done());
}

TEST_F(Transactions, AcknowledgeIfAndWhenTheyCommit)
{
    job work_item = claim_job();
    message letter = claim_message();
    const auto work = [&](transaction& tx) {
        work_item.ack(tx);
        letter.ack(tx);
    };
    undo(work);
    EXPECT_TRUE(db_.run(queue_.find(work_item.id())));
    commit(work);
    EXPECT_FALSE(db_.run(queue_.find(work_item.id())));
    EXPECT_EQ(db_.run(transport_.counts()).messages, 0U);
    EXPECT_FALSE(db_.run(work_item.ack()));
    EXPECT_FALSE(db_.run(letter.ack()));
}

TEST_F(Transactions, RollbackLeavesTheLeaseWithTheHandle)
{
    std::optional<job> work_item = claim_job();
    std::optional<message> letter = claim_message();
    undo([&](transaction& tx) {
        work_item->ack(tx);
        letter->ack(tx);
    });
    work_item.reset();
    letter.reset();
    db_.settle();
    db_.advance(6s); // the pause after a drop, which is shorter than either lease
    EXPECT_TRUE(db_.run(queue_.try_claim()));
    EXPECT_TRUE(db_.run(transport_.try_claim()));
}

TEST_F(Transactions, AckCommitsThoughItsHandleIsDroppedInTheCallback)
{
    std::optional<job> work_item = claim_job();
    std::optional<message> letter = claim_message();
    commit([&](transaction& tx) {
        work_item->ack(tx);
        letter->ack(tx);
        work_item.reset();
        letter.reset();
    });
    db_.advance(1h);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_FALSE(db_.run(transport_.try_claim()));
}

TEST_F(Transactions, ExtendIfAndWhenTheyCommit)
{
    job work_item = claim_job();
    message letter = claim_message();
    const clock::wall_time before = work_item.leased_until();
    const auto work = [&](transaction& tx) {
        work_item.extend(tx, 1000s);
        letter.extend(tx, 1000s);
    };
    undo(work);
    EXPECT_EQ(work_item.leased_until(), before);
    commit(work);
    EXPECT_EQ(work_item.leased_until(), db_.now() + 1000s);
    EXPECT_EQ(letter.leased_until(), db_.now() + 1000s);
}

TEST_F(Transactions, CanGiveBackFailAndRedriveJobsAndUnparkMessages)
{
    job retried = claim_job();
    job released = claim_job();
    job snoozed = claim_job();
    job failed = claim_job();
    message letter = claim_message();
    commit([&](transaction& tx) {
        EXPECT_EQ(retried.retry(tx, 5s, "busy"), retry_outcome::waiting);
        released.release(tx);
        snoozed.snooze(tx, 5s);
        failed.fail(tx, "no such address");
        letter.nack(tx, 5s);
    });
    const queue_counts counts = db_.run(queue_.counts());
    EXPECT_EQ(counts.pending, 1U);
    EXPECT_EQ(counts.scheduled, 2U);
    EXPECT_EQ(counts.dead, 1U);
    EXPECT_EQ(db_.run(transport_.counts()).parked, 1U);
    commit([&](transaction& tx) {
        EXPECT_TRUE(transport_.unpark(tx, "g"));
        EXPECT_TRUE(queue_.dead_letters().redrive(tx, failed.id()));
    });
    EXPECT_EQ(pending(), 2U);
    EXPECT_TRUE(db_.run(transport_.try_claim()));
}

TEST_F(Transactions, ControlJobs)
{
    const enqueued_job first = db_.run(queue_.enqueue("1", {.due = 1h}));
    const enqueued_job second = db_.run(queue_.enqueue("2", {.due = 1h}));
    const enqueued_job third = db_.run(queue_.enqueue("3", {.due = 1h}));
    commit([&](auto& tx) {
        EXPECT_TRUE(queue_.cancel(tx, first.id));
        EXPECT_TRUE(queue_.cancel(tx, second.id));
        EXPECT_FALSE(queue_.cancel(tx, second.id));
        EXPECT_TRUE(queue_.change(tx, third.id, {.payload = "5", .due = 0s}));
        EXPECT_FALSE(queue_.request_stop(tx, third.id));
    });
    job last = db_.run(queue_.claim());
    EXPECT_EQ(last.payload(), "5");
    commit([&](transaction& tx) {
        EXPECT_TRUE(queue_.request_stop(tx, last.id()));
        last.save_checkpoint(tx, "50");
    });
    EXPECT_TRUE(db_.run(last.release()));
    EXPECT_EQ(db_.run(queue_.claim()).checkpoint(), "50");
}

TEST_F(Transactions, ChangeSchedules)
{
    commit([&](transaction& tx) {
        scheduler_.add(tx, "s", "q", "@every 1h", "1");
        EXPECT_TRUE(scheduler_.change(tx, "s", {.runs = 5}));
        EXPECT_TRUE(scheduler_.pause(tx, "s"));
        EXPECT_TRUE(scheduler_.resume(tx, "s"));
        EXPECT_TRUE(scheduler_.run_now(tx, "s"));
    });
    EXPECT_EQ(pending(), 1U);
    EXPECT_EQ(db_.run(scheduler_.find("s"))->runs_left, 5);
    commit([&](transaction& tx) { EXPECT_TRUE(scheduler_.remove(tx, "s")); });
    EXPECT_FALSE(db_.run(scheduler_.find("s")));
}

TEST_F(Transactions, SaveOffsetsWithTheEffect)
{
    db_.run(stream_.publish("1"));
    consumer reader = db_.run(stream_.consumer("c"));
    const stream_event event = db_.run(reader.next());
    const auto work = [&](transaction& tx) {
        reader.save(tx, event.offset);
        EXPECT_EQ(stream_.read_since(tx, 0).size(), 1U);
    };
    undo(work);
    EXPECT_EQ(db_.run(stream_.backlog("c")).events, 1U);
    commit(work);
    EXPECT_EQ(db_.run(stream_.backlog("c")).events, 0U);
}

TEST_F(Transactions, AcquireAndReleaseLocksOnlyOnCommit)
{
    std::optional<lock_guard> guard;
    const auto take = [&](transaction& tx) {
        guard = lock_.try_acquire(tx);
        ASSERT_TRUE(guard);
        EXPECT_FALSE(guard->is_held());
        EXPECT_FALSE(lock_.try_acquire(tx));
    };
    undo(take);
    EXPECT_FALSE(guard->is_held());
    commit(take);
    for (int iteration = 0; iteration != 10; ++iteration) {
        EXPECT_TRUE(guard->is_held());
        db_.advance(10s);
    }
    const auto release = [&](transaction& tx) {
        guard->renew(tx);
        guard->release(tx);
    };
    undo(release);
    EXPECT_TRUE(guard->is_held());
    commit(release);
    EXPECT_FALSE(guard->is_held());
    EXPECT_TRUE(db_.run(lock_.try_acquire()));
}

TEST_F(Transactions, LockIsNotHeldIfItsGuardIsDroppedInTheCallback)
{
    commit([&](transaction& tx) { EXPECT_TRUE(lock_.try_acquire(tx)); });
    EXPECT_FALSE(db_.run(lock_.holder()));
}

TEST_F(Transactions, TakePermitsIfAndWhenTheyCommit)
{
    const rate_limit limit = db_.database().rate_limit("r", fixed_window(1, 1h));
    const auto work = [&](transaction& tx) {
        EXPECT_TRUE(limit.try_take(tx));
        EXPECT_FALSE(limit.try_take(tx));
    };
    undo(work);
    commit(work);
    EXPECT_FALSE(db_.run(limit.try_take()));
}

TEST_F(Transactions, RefuseNonTransactionalOperationsInTheCallback)
{
    commit([&](transaction&) {
        expect_refused("takes the transaction", [&] { return queue_.enqueue("1"); });
        expect_refused("await it after the callback", [&] { return queue_.claim(); });
    });
    db_.run(queue_.enqueue("1"));
}

TEST_F(Transactions, ReturnAndThrowWhatTheirCallbackDoes)
{
    const auto make = [](transaction&) { return std::make_unique<int>(7); };
    EXPECT_EQ(*commit(make), 7);
    struct my_failure {
        int number;
    };
    const auto fail = [](transaction&) -> int { throw my_failure{7}; };
    try {
        commit(fail);
        FAIL();
    } catch (const my_failure& failure) {
        EXPECT_EQ(failure.number, 7);
    }
}

TEST_F(Transactions, DoNothingUnlessAwaited)
{
    {
        const auto work = [](transaction&) { FAIL(); };
        const auto forgotten = db_.database().transaction(work);
    }
    db_.settle();
}

TEST_F(Transactions, TransactionOfAnotherDatabaseIsRefused)
{
    support::manual_database other;
    job work_item = claim_job();
    support::expect_refused_in(other, "tx:",
                               {
                                   [&](transaction& tx) { work_item.ack(tx); },
                                   [&](transaction& tx) { queue_.enqueue(tx, "1"); },
                               });
    EXPECT_TRUE(db_.run(work_item.ack()));
}

TEST_F(Transactions, GiveAMessageBackIfAndWhenTheyCommit)
{
    message claimed = claim_message();
    auto waiting = db_.launch(transport_.claim());
    const auto work = [&](transaction& tx) { claimed.nack(tx); };
    undo(work);
    EXPECT_FALSE(waiting.is_done());
    commit(work);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(Transactions, ParkAMessageBeyondTheLifeOfItsHandle)
{
    message claimed = claim_message();
    commit([&](transaction& tx) { claimed.nack(tx, 10s); });
    claimed = message();
    db_.settle();
    EXPECT_FALSE(db_.run(transport_.try_claim()));
    db_.advance(11s);
    EXPECT_TRUE(db_.run(transport_.try_claim()));
}

TEST_F(Transactions, AreRefusedByAnotherDatabaseOnTheSameStorage)
{
    message claimed = claim_message();
    support::manual_database second = db_.beside();
    support::expect_refused_in(second, "tx:",
                               {
                                   [&](transaction& tx) { transport_.publish(tx, "g", "m"); },
                                   [&](transaction& tx) { claimed.ack(tx); },
                                   [&](transaction& tx) { claimed.nack(tx); },
                                   [&](transaction& tx) { claimed.extend(tx, 1s); },
                               });
    EXPECT_EQ(db_.run(transport_.counts()).messages, 1U);
    EXPECT_TRUE(db_.run(claimed.ack()));
}

struct no_default {
    explicit no_default(int value_) : value(value_) {}
    int value;
};

asio::awaitable<int> unwrap(asio::awaitable<no_default> work)
{
    const no_default found = co_await std::move(work);
    co_return found.value;
}

TEST_F(Transactions, ReturnATypeThatHasNoDefault)
{
    const auto work = [](transaction&) { return no_default(42); };
    EXPECT_EQ(db_.run(unwrap(db_.database().transaction(work))), 42);
}

TEST_F(Transactions, OwnTheirCallback)
{
    auto owned = std::make_shared<std::string>("m");
    std::function<void(transaction&)> work = [this, owned](transaction& tx) {
        transport_.publish(tx, "g", *owned);
    };
    auto started = db_.database().transaction(work);
    work = nullptr;
    owned.reset();
    db_.run(std::move(started));
    EXPECT_EQ(db_.run(transport_.counts()).messages, 1U);
}

TEST_F(Transactions, AcceptAMutableCallback)
{
    auto counting = [calls = 0](transaction&) mutable { return ++calls; };
    EXPECT_EQ(db_.run(db_.database().transaction(counting)), 1);
    EXPECT_EQ(db_.run(db_.database().transaction(counting)), 1) << "the callback is copied";
}

TEST_F(Transactions, CannotCommitAfterAnyCallHasThrown)
{
    const queue full = db_.database().queue("full");
    db_.run(full.replace_settings({.max_jobs = 1}));
    db_.run(full.enqueue("1"));
    job work_item = claim_job();
    message letter = claim_message();
    const std::string too_long(3000, 'x');
    const std::vector<std::function<void(transaction&)>> refused_calls{
        [&](transaction& tx) { queue_.enqueue(tx, "no JSON"); },
        [&](transaction& tx) { queue_.enqueue(tx, "1", {.max_attempts = 0}); },
        [&](transaction& tx) { transport_.publish(tx, too_long, "1"); },
        [&](transaction& tx) { stream_.publish(tx, "no JSON"); },
        [&](transaction& tx) { scheduler_.add(tx, "s", "q", "no cron", "1"); },
        [&](transaction& tx) { db_.database().signal(tx, too_long); },
        [&](transaction& tx) { work_item.extend(tx, -1s); },
        [&](transaction& tx) { letter.extend(tx, -1s); },
        [](transaction& tx) { tx.execute("SELECT $1", "caf\xE9"); },
        [](transaction& tx) { tx.execute("SELECT $1", ~std::uint64_t{0}); },
        [](transaction& tx) { tx.execute("SELECT 1; SELECT 2"); },
    };
    for (const auto& call : refused_calls) {
        std::error_code caught;
        const auto work = [&](transaction& tx) {
            queue_.enqueue(tx, "1");
            caught = code_of([&] { call(tx); });
            EXPECT_EQ(code_of([&] { queue_.enqueue(tx, "2"); }), caught);
        };
        const std::error_code thrown = code_of([&] { commit(work); });
        EXPECT_TRUE(caught) << "call " << &call - refused_calls.data();
        EXPECT_EQ(thrown, caught);
        EXPECT_EQ(pending(), 0U);
    }
    // A file checks a capacity only at the end of the transaction.
    const auto overfill = [&](transaction& tx) {
        queue_.enqueue(tx, "1");
        static_cast<void>(code_of([&] { full.enqueue(tx, "2"); }));
    };
    EXPECT_EQ(code_of([&] { commit(overfill); }), errc::queue_full);
    EXPECT_EQ(pending(), 0U);
}

} // namespace
