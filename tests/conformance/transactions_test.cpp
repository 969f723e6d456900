#include "conformance/engines.hpp"
#include "support/refusal.hpp"

#include <stdexcept>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// The callbacks take a `skein::transaction`, so one callback fits all engines.
template <class Engine>
class Transactions : public conformance::engine_suite<Engine> {
protected:
    template <class Function>
    auto commit(const Function& work)
    {
        auto started = this->start(this->engine().transaction(work));
        support::run_until(this->context_, [&] { return started.is_done(); });
        this->settle();
        return started.result();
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
        this->run(queue_.enqueue("1", options));
        return this->run(queue_.claim());
    }

    message claim_message()
    {
        this->run(transport_.publish("g", "1"));
        return this->run(transport_.claim());
    }

    std::size_t pending() { return this->run(queue_.counts()).pending; }

    queue queue_ = this->engine().queue("q");
    transport transport_ = this->engine().transport();
    stream stream_ = this->engine().stream("t");
    scheduler scheduler_ = this->engine().scheduler();
    results results_ = this->engine().results();
    named_lock lock_ = this->engine().lock("l");
};

TYPED_TEST_SUITE(Transactions, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(Transactions, AddIfAndWhenTheyCommit)
{
    const channel news = this->engine().channel("c");
    listener notified = this->run(news.listen());
    auto heard = this->start(notified.next());
    const auto work = [&](transaction& tx) {
        EXPECT_TRUE(this->queue_.enqueue(tx, "1").is_created);
        this->transport_.publish(tx, "g", "1");
        this->stream_.publish(tx, "1");
        news.notify(tx, "1");
        this->scheduler_.add(tx, "s", "q", "@every 1h", "1");
        this->results_.save(tx, 99, "1");
        EXPECT_TRUE(this->results_.get(tx, 99));
    };
    this->undo(work);
    EXPECT_EQ(this->pending(), 0U);
    EXPECT_EQ(this->run(this->transport_.counts()).messages, 0U);
    EXPECT_THAT(this->run(this->stream_.read_since(0)), IsEmpty());
    EXPECT_FALSE(heard.is_done());
    EXPECT_FALSE(this->run(this->scheduler_.find("s")));
    EXPECT_FALSE(this->run(this->results_.get(99)));

    this->commit(work);
    EXPECT_EQ(this->pending(), 1U);
    EXPECT_EQ(this->run(this->transport_.counts()).messages, 1U);
    EXPECT_EQ(this->run(this->stream_.read_since(0)).size(), 1U);
    EXPECT_TRUE(heard.is_done());
    EXPECT_TRUE(this->run(this->scheduler_.find("s")));
    EXPECT_TRUE(this->run(this->results_.get(99)));
}

TYPED_TEST(Transactions, WakeWaitersOnlyByTheirCommit)
{
    auto next_job = this->start(this->queue_.claim());
    auto next_message = this->start(this->transport_.claim());
    const auto work = [&](transaction& tx) {
        this->queue_.enqueue(tx, "1");
        this->transport_.publish(tx, "g", "1");
    };
    this->undo(work);
    EXPECT_FALSE(next_job.is_done());
    EXPECT_FALSE(next_message.is_done());
    this->commit(work);
    EXPECT_TRUE(next_job.is_done());
    EXPECT_TRUE(next_message.is_done());
}

TYPED_TEST(Transactions, AcknowledgeIfAndWhenTheyCommit)
{
    job work_item = this->claim_job();
    message letter = this->claim_message();
    const auto work = [&](transaction& tx) {
        EXPECT_TRUE(work_item.ack(tx));
        EXPECT_TRUE(letter.ack(tx));
        EXPECT_FALSE(work_item.ack(tx));
    };
    this->undo(work);
    EXPECT_TRUE(this->run(this->queue_.find(work_item.id())));
    this->commit(work);
    EXPECT_FALSE(this->run(this->queue_.find(work_item.id())));
    EXPECT_EQ(this->run(this->transport_.counts()).messages, 0U);
    EXPECT_FALSE(this->run(work_item.ack()));
    EXPECT_FALSE(this->run(letter.ack()));
}

TYPED_TEST(Transactions, ThatFailLeaveTheLeaseToTheHandle)
{
    std::optional<job> work_item = this->claim_job();
    std::optional<message> letter = this->claim_message();
    this->undo([&](transaction& tx) {
        EXPECT_TRUE(work_item->ack(tx));
        EXPECT_TRUE(letter->ack(tx));
    });
    work_item.reset();
    letter.reset();
    this->settle();
    EXPECT_TRUE(this->run(this->queue_.try_claim()));
    EXPECT_TRUE(this->run(this->transport_.try_claim()));
}

TYPED_TEST(Transactions, AcknowledgeWithAHandleThatEndsInThem)
{
    std::optional<job> work_item = this->claim_job();
    std::optional<message> letter = this->claim_message();
    this->commit([&](transaction& tx) {
        EXPECT_TRUE(work_item->ack(tx));
        EXPECT_TRUE(letter->ack(tx));
        work_item.reset();
        letter.reset();
    });
    this->advance(1h);
    EXPECT_FALSE(this->run(this->queue_.try_claim()));
    EXPECT_FALSE(this->run(this->transport_.try_claim()));
}

TYPED_TEST(Transactions, ExtendIfAndWhenTheyCommit)
{
    job work_item = this->claim_job();
    message letter = this->claim_message();
    const clock::wall_time before = work_item.leased_until();
    const auto work = [&](transaction& tx) {
        EXPECT_TRUE(work_item.extend(tx, 1000s));
        EXPECT_TRUE(letter.extend(tx, 1000s));
    };
    this->undo(work);
    EXPECT_EQ(work_item.leased_until(), before);
    this->commit(work);
    EXPECT_EQ(work_item.leased_until(), this->now() + 1000s);
    EXPECT_EQ(letter.leased_until(), this->now() + 1000s);
}

TYPED_TEST(Transactions, GiveBackWhatIsHeld)
{
    job retried = this->claim_job();
    job released = this->claim_job();
    job snoozed = this->claim_job();
    job failed = this->claim_job();
    message letter = this->claim_message();
    this->commit([&](transaction& tx) {
        EXPECT_EQ(retried.retry(tx, 5s, "busy"), retry_outcome::waiting);
        EXPECT_TRUE(released.release(tx));
        EXPECT_TRUE(snoozed.snooze(tx, 5s));
        EXPECT_TRUE(failed.fail(tx, "no such address"));
        EXPECT_TRUE(letter.nack(tx, 5s));
    });
    const queue_counts counts = this->run(this->queue_.counts());
    EXPECT_EQ(counts.pending, 1U);
    EXPECT_EQ(counts.scheduled, 2U);
    EXPECT_EQ(counts.dead, 1U);
    EXPECT_EQ(this->run(this->transport_.counts()).parked, 1U);
    const auto repair = [&](transaction& tx) {
        EXPECT_TRUE(this->transport_.unpark(tx, "g"));
        EXPECT_TRUE(this->queue_.dead_letters().redrive(tx, failed.id()));
        return this->transport_.repair(tx);
    };
    EXPECT_EQ(this->commit(repair), 0U);
    EXPECT_EQ(this->pending(), 2U);
    EXPECT_TRUE(this->run(this->transport_.try_claim()));
}

TYPED_TEST(Transactions, ControlJobs)
{
    const enqueued_job first = this->run(this->queue_.enqueue("1", {.delay = 1h}));
    const enqueued_job second = this->run(this->queue_.enqueue("2", {.delay = 1h}));
    const enqueued_job third = this->run(this->queue_.enqueue("3", {.delay = 1h}));
    this->run(this->queue_.enqueue("4", {.expires_in = 5s}));
    this->advance(6s);
    this->commit([&](auto& tx) {
        EXPECT_TRUE(this->queue_.cancel(tx, first.id));
        EXPECT_TRUE(this->engine().cancel_job(tx, second.id));
        EXPECT_FALSE(this->engine().cancel_job(tx, second.id));
        EXPECT_TRUE(this->queue_.change(tx, third.id, {.payload = "5", .delay = 0s}));
        EXPECT_FALSE(this->queue_.request_stop(tx, third.id));
        EXPECT_EQ(this->queue_.sweep_expired(tx), 1U);
    });
    job last = this->run(this->queue_.claim());
    EXPECT_EQ(last.payload(), "5");
    this->commit([&](transaction& tx) {
        EXPECT_TRUE(this->queue_.request_stop(tx, last.id()));
        EXPECT_TRUE(last.save_checkpoint(tx, "50"));
    });
    EXPECT_TRUE(this->run(last.release()));
    EXPECT_EQ(this->run(this->queue_.claim()).checkpoint(), "50");
}

TYPED_TEST(Transactions, ChangeSchedules)
{
    this->commit([&](transaction& tx) {
        this->scheduler_.add(tx, "s", "q", "@every 1h", "1");
        EXPECT_TRUE(this->scheduler_.update(tx, "s", {.runs = 5}));
        EXPECT_TRUE(this->scheduler_.pause(tx, "s"));
        EXPECT_TRUE(this->scheduler_.resume(tx, "s"));
        EXPECT_TRUE(this->scheduler_.run_now(tx, "s"));
        expect_refused("", [&] { this->scheduler_.add(tx, "s", "q", "every full moon", "1"); });
    });
    EXPECT_EQ(this->pending(), 1U);
    EXPECT_EQ(this->run(this->scheduler_.find("s"))->runs_left, 5);
    this->commit([&](transaction& tx) { EXPECT_TRUE(this->scheduler_.remove(tx, "s")); });
    EXPECT_FALSE(this->run(this->scheduler_.find("s")));
}

TYPED_TEST(Transactions, SaveOffsetsWithTheEffect)
{
    this->run(this->stream_.publish("1"));
    consumer reader = this->run(this->stream_.consumer("c"));
    const stream_event event = this->run(reader.next());
    const auto work = [&](transaction& tx) {
        EXPECT_TRUE(reader.save(tx, event.offset));
        EXPECT_EQ(this->stream_.read_since(tx, 0).size(), 1U);
    };
    this->undo(work);
    EXPECT_EQ(this->run(this->stream_.backlog("c")).events, 1U);
    this->commit(work);
    EXPECT_EQ(this->run(this->stream_.backlog("c")).events, 0U);
}

TYPED_TEST(Transactions, HoldTheLocksThatTheyTakeFromTheirCommitOn)
{
    std::optional<lock_guard> guard;
    const auto take = [&](transaction& tx) {
        guard = this->lock_.try_acquire(tx);
        ASSERT_TRUE(guard);
        EXPECT_FALSE(guard->is_held());
        EXPECT_FALSE(this->lock_.try_acquire(tx));
    };
    this->undo(take);
    EXPECT_FALSE(guard->is_held());
    this->commit(take);
    for (int each = 0; each != 10; ++each) {
        EXPECT_TRUE(guard->is_held());
        this->advance(10s);
    }
    const auto release = [&](transaction& tx) {
        EXPECT_TRUE(guard->renew(tx));
        EXPECT_TRUE(guard->release(tx));
    };
    this->undo(release);
    EXPECT_TRUE(guard->is_held());
    this->commit(release);
    EXPECT_FALSE(guard->is_held());
    EXPECT_TRUE(this->run(this->lock_.try_acquire()));
}

TYPED_TEST(Transactions, LeaveNoLockWhoseGuardIsDroppedInThem)
{
    this->commit([&](transaction& tx) { EXPECT_TRUE(this->lock_.try_acquire(tx)); });
    EXPECT_FALSE(this->run(this->lock_.holder()));
}

TYPED_TEST(Transactions, TakePermitsIfAndWhenTheyCommit)
{
    const rate_limit limit = this->engine().rate_limit("r", {.permits = 1, .per = 1h});
    const auto work = [&](transaction& tx) {
        EXPECT_TRUE(limit.try_take(tx));
        EXPECT_FALSE(limit.try_take(tx));
    };
    this->undo(work);
    this->commit(work);
    EXPECT_FALSE(this->run(limit.try_take()));
}

TYPED_TEST(Transactions, GoOnAfterARefusedVerb)
{
    this->commit([&](transaction& tx) {
        EXPECT_EQ(code_of([&] { this->transport_.publish(tx, "g", "1", {.priority = 5}); }),
                  errc::invalid_argument);
        this->transport_.publish(tx, "g", "2");
    });
    EXPECT_EQ(this->run(this->transport_.claim()).payload(), "2");
}

TYPED_TEST(Transactions, RefuseToWaitForThemselves)
{
    this->commit([&](transaction&) {
        expect_refused("call enqueue(tx, payload)", [&] { return this->queue_.enqueue("1"); });
        expect_refused("await it after the callback", [&] { return this->queue_.claim(); });
    });
    this->run(this->queue_.enqueue("1"));
}

TYPED_TEST(Transactions, ReturnAndThrowWhatTheirCallbackDoes)
{
    const auto make = [](transaction&) { return std::make_unique<int>(7); };
    EXPECT_EQ(*this->commit(make), 7);
    struct my_failure {
        int number;
    };
    const auto fail = [](transaction&) -> int { throw my_failure{7}; };
    try {
        this->commit(fail);
        FAIL();
    } catch (const my_failure& failure) {
        EXPECT_EQ(failure.number, 7);
    }
}

TYPED_TEST(Transactions, ThatAreNotAwaitedDoNothing)
{
    {
        const auto work = [](transaction&) { FAIL(); };
        const auto forgotten = this->engine().transaction(work);
    }
    this->settle();
}

TYPED_TEST(Transactions, OfAnotherDatabaseAreRefused)
{
    const TypeParam other(this->context_, this->clock_);
    job work_item = this->claim_job();
    const auto work = [&](transaction& tx) {
        EXPECT_EQ(code_of([&] { return work_item.ack(tx); }), errc::invalid_argument);
        EXPECT_EQ(code_of([&] { return this->queue_.enqueue(tx, "1"); }), errc::invalid_argument);
    };
    auto started = this->start(other.made->transaction(work));
    support::run_until(this->context_, [&] { return started.is_done(); });
    started.result();
    EXPECT_TRUE(this->run(work_item.ack()));
}

} // namespace
