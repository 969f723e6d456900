#include "conformance/worker/handler_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/other_process.hpp"
#include "support/plain_connection.hpp"
#include "support/run_coroutine.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"

#include <skein/json.hpp>

#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::HasSubstr;

class WorkerLease : public on_file::with_job_counts<conformance::worker_lease_fixture> {
protected:
    /// The ends of the leases, in the order of the jobs.
    std::string ends()
    {
        return value("SELECT group_concat(claim_expires_at) FROM (SELECT claim_expires_at FROM"
                     " _honker_live WHERE state = 'processing' ORDER BY id)");
    }
};

TEST_F(WorkerLease, IsExtendedWithTheOthersByOneStatement)
{
    auto run = start_waiting(8, {.visibility = 30s});
    const support::statement_counter statements(db_.handle());
    db_.advance(10s);
    EXPECT_EQ(statements.count("SET claim_expires_at"), 1U);
    EXPECT_EQ(statements.count("COMMIT"), 1U);
    gate_.open();
}

TEST_F(WorkerLease, CostsNothingWhenNothingIsHeld)
{
    auto run = start_waiting(1, {.visibility = 30s, .report_status = false});
    gate_.open();
    db_.advance(10s);
    const std::size_t alarms = db_.clock().alarms();
    const support::statement_counter statements(db_.handle());
    for (int i = 0; i < 100; ++i) {
        db_.advance(10s);
    }
    EXPECT_EQ(statements.count("COMMIT"), 0U);
    EXPECT_LE(db_.clock().alarms(), alarms);
    stop(run);
}

TEST_F(WorkerLease, CostsOnlyAReportAMinuteWhenNothingIsHeld)
{
    auto run = start_waiting(0, {.visibility = 30s});
    const support::statement_counter statements(db_.handle());
    for (int second = 0; second < 300; ++second) {
        db_.advance(1s);
    }
    EXPECT_EQ(statements.count("COMMIT"), 5U);
    stop(run);
}

TEST_F(WorkerLease, LostLeaseCancelsOnlyItsOwnHandler)
{
    auto run = start_waiting(3, {.visibility = 30s});
    other_.sql("UPDATE _honker_live SET worker_id = 'another', attempts = 2 WHERE id = 2");
    db_.advance(999ms);
    EXPECT_EQ(cancelled_, 0);
    db_.advance(1ms);
    EXPECT_EQ(cancelled_, 1);
    EXPECT_EQ(gate_.waiting(), 2);
    EXPECT_EQ(value("SELECT worker_id FROM _honker_live WHERE id = 2"), "another");
    gate_.open();
    db_.settle();
    EXPECT_EQ(left(), "1") << "the other's";
    other_.sql("DELETE FROM _honker_live");
    stop(run);
}

TEST_F(WorkerLease, OutcomeHasNoEffectAfterTheLeaseIsLost)
{
    enqueue();
    const auto handler = [this](job&) -> asio::awaitable<int> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await gate_.pass();
        co_return 7;
    };
    auto run = start(handler, {.visibility = 30s});
    other_.sql("UPDATE _honker_live SET worker_id = 'another', attempts = 2");
    db_.advance(10s);
    gate_.open();
    db_.settle();
    EXPECT_EQ(value("SELECT worker_id FROM _honker_live"), "another");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_results"), "0");
    stop(run);
}

TEST_F(WorkerLease, IsReleasedIfItLapsesBeforeItsHandlerBegins)
{
    int calls = 0;
    const auto handler = [&calls](job&) -> asio::awaitable<void> {
        ++calls;
        co_return;
    };
    auto run = start(handler, {.visibility = 1s});
    auto enqueued = db_.start(queue_.enqueue("1"));
    while (value("SELECT count(*) FROM _honker_live WHERE state = 'processing'") == "0") {
        db_.context().restart();
        db_.context().run_one();
    }
    db_.clock().advance(5s); // another handler blocks the thread
    other_.sql("UPDATE _honker_live SET worker_id = 'another', attempts = 2,"
               " claim_expires_at = 1000");
    db_.settle();
    EXPECT_EQ(calls, 0);
    EXPECT_EQ(value("SELECT worker_id FROM _honker_live"), "another");
    stop(run);
}

TEST_F(WorkerLease, IsReleasedIfItLapsesBehindAHandlerOfTheSameClaim)
{
    for (int iteration = 0; iteration != 3; ++iteration) {
        enqueue();
    }
    std::string begun;
    const auto handler = [&](job& held) -> asio::awaitable<void> {
        const auto retries = held.max_attempts() - held.attempt();
        begun += std::to_string(held.id()) + " with " + std::to_string(retries) + " retries;";
        if (held.id() == 1) {
            db_.clock().advance(5s); // it blocks the thread
            other_.sql("UPDATE _honker_live SET worker_id = 'another', attempts = 2,"
                       " claim_expires_at = claim_expires_at + 1000 WHERE id = 2");
        }
        co_return;
    };
    auto run = start(handler, {.visibility = 1s});
    EXPECT_EQ(begun, "1 with 2 retries;3 with 2 retries;");
    EXPECT_EQ(value("SELECT id, worker_id FROM _honker_live"), "2|another");
    stop(run);
}

TEST_F(WorkerLease, IsExtendedAlthoughAnotherOneIsRefused)
{
    auto run = start_waiting(3, {.visibility = 30s});
    other_.sql("CREATE TRIGGER refusal BEFORE UPDATE ON _honker_live WHEN NEW.id = 2"
               " BEGIN SELECT RAISE(ABORT, 'not this one'); END");
    db_.advance(10s);
    EXPECT_EQ(ends(), "140,130,140");
    EXPECT_EQ(cancelled_, 0);
    other_.sql("DROP TRIGGER refusal");
    db_.advance(10s);
    EXPECT_EQ(ends(), "150,150,150");
    gate_.open();
}

TEST_F(WorkerLease, IsExtendedAgainAfterAFailure)
{
    auto run = start_waiting(1, {.visibility = 30s});
    other_.sql("BEGIN IMMEDIATE");
    for (int i = 0; i < 160; ++i) {
        db_.advance(100ms);
    }
    EXPECT_EQ(ends(), "130");
    ASSERT_FALSE(db_.warnings().empty());
    EXPECT_THAT(db_.warnings().front(), HasSubstr("the leases of a worker were not extended"));
    other_.sql("COMMIT");
    for (int i = 0; i < 20; ++i) {
        db_.advance(100ms);
    }
    EXPECT_EQ(cancelled_, 0);
    EXPECT_GE(std::stoi(ends()), 146);
    gate_.open();
}

/// A database on a thread of its own extends leases even if handlers block theirs.
TEST(WorkerLeaseOfABlockedThread, IsExtended)
{
    const support::temporary_directory directory;
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db(directory / "test.db", {.durability = durability::off, .clock = time});
    const skein::queue jobs = db.queue("q");
    asio::io_context context;
    support::run_coroutine(context, jobs.enqueue("1"));
    const support::plain_connection other(directory / "test.db");
    const auto handler = [&](job&) -> asio::awaitable<void> {
        for (int third = 1; third <= 5; ++third) {
            time->advance(10s); // this thread then does nothing until the extension is visible
            const std::string expected = std::to_string(130 + 10 * third);
            while (other.value("SELECT claim_expires_at FROM _honker_live") != expected) {
                std::this_thread::yield();
            }
        }
        co_return;
    };
    support::operation<void> run(context, skein::run(jobs, handler, {.visibility = 30s}));
    support::run_until(context,
                       [&] { return other.value("SELECT count(*) FROM _honker_live") == "0"; });
    run.cancel();
    support::run_until(context, [&] { return run.is_done(); });
    EXPECT_NO_THROW(run.result());
}

/// The forms that a handler can have, and its arguments.
class Handler : public on_file::worker_fixture {};

class TransportWorker : public on_file::worker_fixture {
protected:
    void publish(std::string_view group, std::string_view payload)
    {
        db_.run(mails_.publish(group, payload));
    }

    template <class Handler>
    support::operation<void> work(const Handler& handler,
                                  const message_worker_options& options = {})
    {
        auto started = db_.launch(skein::run(mails_, handler, options));
        return started;
    }

    skein::transport mails_ = db_.database().transport();
};

TEST_F(TransportWorker, CancelsTheHandlerOfALostLease)
{
    publish("a", "1");
    const auto handler = [this](message&) -> asio::awaitable<void> { co_await gate_.pass(); };
    auto run = work(handler);
    other_.sql("UPDATE harel_transport_messages SET locked_by = 'another'");
    db_.advance(10s);
    EXPECT_EQ(gate_.waiting(), 0);
    EXPECT_EQ(value("SELECT locked_by FROM harel_transport_messages"), "another");
    stop(run);
}

TEST_F(Handler, GetsJobsInBatchesAndNotOneByOne)
{
    std::vector<new_job> jobs(1000, new_job{"1"});
    db_.run(queue_.enqueue_many(jobs));
    int calls = 0;
    const auto handler = [&](job&) -> asio::awaitable<void> {
        ++calls;
        co_return;
    };
    const support::statement_counter statements(db_.handle());
    auto run = start(handler, {.concurrency = 100});
    EXPECT_EQ(calls, 1000);
    EXPECT_EQ(left(), "0");
    // The ends of one batch share a commit with the next claim. Asio 1.30 delivers them in two
    // parts.
    EXPECT_LE(statements.count("COMMIT"), 22U);
    stop(run);
}

/// Another process holds the write lock while a worker is stopped.
class WorkerOnALockedFile : public on_file::worker_fixture {
protected:
    static inline const worker_options deadlines{.soft_deadline = 10s, .hard_deadline = 20s};

    /// Lets time pass as a real clock does, in steps of the pauses between two tries.
    void pass(std::chrono::milliseconds time) { db_.pass(time, 5ms); }

    /// Expects that the run returns at its hard deadline, and not before.
    void expect_end_in(support::operation<void>& run, std::chrono::milliseconds time)
    {
        pass(time - 5ms);
        EXPECT_FALSE(run.is_done());
        db_.advance(5ms);
        ASSERT_TRUE(run.is_done());
        EXPECT_NO_THROW(run.result());
    }

    void unlock()
    {
        holder_.unlock();
        pass(50ms);
    }

    support::other_process holder_{db_.path()};
    skein::transport mails_ = db_.database().transport();
};

TEST_F(WorkerOnALockedFile, ReturnsByItsHardDeadlineThoughItCannotGiveTheJobsBack)
{
    enqueue();
    enqueue();
    const auto handler = [this](std::string_view) -> asio::awaitable<void> {
        co_await gate_.pass();
    };
    auto run = start(handler, deadlines);
    holder_.lock();
    run.cancel();
    db_.settle();
    expect_end_in(run, 20s);
    EXPECT_EQ(count("processing"), "2");
    unlock();
    EXPECT_EQ(count("pending"), "2") << "given back without the worker";
    EXPECT_EQ(value("SELECT DISTINCT max_attempts - attempts FROM _honker_live"), "3");
}

TEST_F(WorkerOnALockedFile, LeavesAHandlerBehindAtItsHardDeadline)
{
    enqueue();
    const auto deaf = [this](std::string_view) -> asio::awaitable<void> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await gate_.pass();
    };
    auto run = start(deaf, deadlines);
    run.cancel();
    db_.settle();
    pass(19s);
    holder_.lock();
    expect_end_in(run, 1s);
    unlock();
    EXPECT_EQ(count("processing"), "1");
    gate_.open();
    pass(1s);
    EXPECT_EQ(count("pending"), "1");
}

TEST_F(WorkerOnALockedFile, PendingAckIsWrittenOnceTheLockIsFree)
{
    enqueue();
    const auto handler = [this](std::string_view) -> asio::awaitable<void> {
        co_await gate_.pass();
    };
    auto run = start(handler, deadlines);
    run.cancel();
    db_.settle();
    pass(9s); // its soft deadline has not come
    holder_.lock();
    gate_.open();
    db_.settle();
    expect_end_in(run, 11s);
    EXPECT_EQ(left(), "1");
    unlock();
    EXPECT_EQ(left(), "0");
}

TEST_F(WorkerOnALockedFile, PendingAckIsWrittenEvenIfTheLeaseRunsOutDuringAStop)
{
    enqueue();
    const auto handler = [this](std::string_view) -> asio::awaitable<void> {
        co_await gate_.pass();
    };
    auto run = start(handler, {.visibility = 2s, .soft_deadline = 10s, .hard_deadline = 20s});
    run.cancel();
    db_.settle();
    holder_.lock();
    gate_.open();
    pass(7s);
    EXPECT_TRUE(run.is_done());
    unlock();
    EXPECT_EQ(left(), "0");
}

TEST_F(WorkerOnALockedFile, ReturnsByItsHardDeadlineWithMessagesToo)
{
    db_.run(mails_.publish("a", "1"));
    db_.run(mails_.publish("b", "2"));
    const auto handler = [this](std::string_view) -> asio::awaitable<void> {
        co_await gate_.pass();
    };
    auto run = db_.launch(skein::run(
        mails_, handler,
        {.soft_deadline = deadlines.soft_deadline, .hard_deadline = deadlines.hard_deadline}));
    EXPECT_EQ(gate_.waiting(), 2);
    holder_.lock();
    run.cancel();
    db_.settle();
    expect_end_in(run, 20s);
    unlock();
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_messages WHERE locked_by IS NULL"), "2");
}

TEST_F(WorkerOnALockedFile, ReturnsAtOnceWhenItHoldsNoJobs)
{
    const auto handler = [](std::string_view) -> asio::awaitable<void> { co_return; };
    auto run = start(handler, {.report_status = false});
    holder_.lock();
    stop(run);
}

TEST_F(WorkerOnALockedFile, GivesUpItsLastReportAfterASecond)
{
    const auto handler = [](std::string_view) -> asio::awaitable<void> { co_return; };
    auto run = start(handler, deadlines);
    holder_.lock();
    run.cancel();
    db_.settle();
    db_.advance(1s);
    ASSERT_TRUE(run.is_done());
    EXPECT_NO_THROW(run.result());
}

} // namespace
