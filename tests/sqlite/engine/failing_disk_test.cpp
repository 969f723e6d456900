#include "support/failing_disk.hpp"

#include "support/asio.hpp"
#include "support/gate.hpp"
#include "support/manual_database.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <ostream>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::errc;
using skein::support::operation;

struct refusal {
    const char* name;
    void (skein::support::failing_disk::*refuse)(int code) noexcept;
    int code;
    errc told;
};

void PrintTo(const refusal& shown, std::ostream* out)
{
    *out << shown.name;
}

using disk = skein::support::failing_disk;

const refusal refusals[] = {
    {"FullDisk", &disk::refuse_writes, SQLITE_FULL, errc::disk_full},
    {"FailingWrite", &disk::refuse_writes, SQLITE_IOERR_WRITE, errc::storage_failure},
    {"NoMemory", &disk::refuse_writes, SQLITE_IOERR_NOMEM, errc::storage_failure},
    {"FailingSync", &disk::refuse_syncs, SQLITE_IOERR_FSYNC, errc::storage_failure},
};

/// Operations that must write to a disk that refuses it.
class FailingDisk : public ::testing::TestWithParam<refusal> {
protected:
    FailingDisk() { settle(); }
    ~FailingDisk() override { disk_.recover(); }

    void fail() { (disk_.*GetParam().refuse)(GetParam().code); }

    /// Runs what is ready, until nothing is. Fails and ends if something retries without a pause.
    void settle()
    {
        const int before = disk_.refusals();
        db_.context().restart();
        while (db_.context().poll_one() != 0) {
            if (disk_.refusals() - before > most_in_a_moment) {
                ADD_FAILURE() << "it goes on and on";
                disk_.recover();
            }
            db_.context().restart();
        }
    }

    void advance(std::chrono::seconds time)
    {
        for (; time > 0s; time -= 1s) {
            db_.clock().advance(1s);
            settle();
        }
    }

    template <class Result>
    operation<Result> start(asio::awaitable<Result> work)
    {
        operation<Result> started = db_.start(std::move(work));
        settle();
        return started;
    }

    template <class Result>
    void expect_told(const operation<Result>& waiting)
    {
        EXPECT_TRUE(waiting.is_done());
        EXPECT_EQ(waiting.error(), GetParam().told);
    }

    /// Expects the disk's error from an operation that may have to wait for its next try.
    template <class Result>
    void expect_told(asio::awaitable<Result> work)
    {
        const operation<Result> started = start(std::move(work));
        advance(1s);
        expect_told(started);
    }

    /// Expects a wait to go on, and the log to say why.
    template <class Result>
    void expect_retried(const operation<Result>& waiting)
    {
        advance(2s);
        EXPECT_FALSE(waiting.is_done());
        EXPECT_THAT(db_.warnings(), ::testing::Contains(::testing::HasSubstr("is trying again")));
    }

    void recover()
    {
        disk_.recover();
        advance(10s);
    }

    static constexpr int most_in_a_moment = 10;

    disk disk_;
    skein::support::manual_database db_{skein::database_options()}; // it syncs
    skein::queue queue_ = db_.database().queue("q");
};

INSTANTIATE_TEST_SUITE_P(, FailingDisk, ::testing::ValuesIn(refusals),
                         [](const auto& test_info) { return std::string(test_info.param.name); });

/// All refusals except a lack of memory, which fails a wait like any other call.
class TransientDiskFailure : public FailingDisk {};

INSTANTIATE_TEST_SUITE_P(, TransientDiskFailure,
                         ::testing::Values(refusals[0], refusals[1], refusals[3]),
                         [](const auto& test_info) { return std::string(test_info.param.name); });

TEST_P(TransientDiskFailure, IsOutlastedByAClaimThatMustMakeTheTables)
{
    fail();
    auto next_job = start(queue_.claim());
    auto next_message = start(db_.database().transport().claim());
    expect_retried(next_job);
    expect_retried(next_message);
    expect_told(queue_.try_claim());
    recover();
    db_.run(queue_.enqueue("1"));
    db_.run(db_.database().transport().publish("g", "2"));
    EXPECT_EQ(next_job.result().payload(), "1");
    EXPECT_EQ(next_message.result().payload(), "2");
}

TEST_P(TransientDiskFailure, IsOutlastedByWaitsForLocksAndPermits)
{
    fail();
    auto locking = start(db_.database().lock("l").acquire());
    auto taking = start(db_.database().rate_limit("r", skein::fixed_window(1, 1s)).take());
    expect_retried(locking);
    expect_retried(taking);
    recover();
    EXPECT_TRUE(locking.result().is_held());
    EXPECT_NO_THROW(taking.result());
}

TEST_P(FailingDisk, IsReportedToCallsThatDoNotWait)
{
    fail();
    expect_told(db_.database().lock("l").try_acquire());
    expect_told(db_.database().rate_limit("r", skein::fixed_window(1, 1s)).try_take());
    expect_told(db_.database().channel("c").listen());
    expect_told(db_.database().stream("s").consumer("c"));
}

TEST_P(FailingDisk, IsReportedToAClaimThatOnlyDeadLettersAnExpiredJob)
{
    db_.run(queue_.enqueue("1", {.due = 60s, .expires_in = 5s}));
    const auto other = start(db_.database().queue("other").claim());
    advance(6s);
    fail();
    expect_told(start(queue_.try_claim()));
    EXPECT_FALSE(other.is_done()) << "it has nothing to write";
}

TEST_P(FailingDisk, IsReportedToAClaimThatOnlyDeadLettersAJobWhoseLastLeaseHasLapsed)
{
    db_.run(queue_.enqueue("1", {.max_attempts = 1}));
    static_cast<void>(db_.run(queue_.claim({.visibility = 5s})).detach());
    advance(6s);
    fail();
    expect_told(start(queue_.try_claim()));
}

TEST_P(TransientDiskFailure, IsOutlastedByAllWhoWaitForOneJob)
{
    std::vector<operation<skein::job>> claims;
    for (int iteration = 0; iteration < 100; ++iteration) {
        claims.push_back(start(queue_.claim()));
    }
    db_.run(queue_.enqueue("1", {.due = 5s}));
    fail();
    advance(6s);
    expect_retried(claims.front());
    recover();
    EXPECT_EQ(std::ranges::count_if(claims, [](const auto& claim) { return claim.is_done(); }), 1);
}

TEST_P(FailingDisk, DoesNotFailAWaitingClaimThatHasNothingToWrite)
{
    db_.run(queue_.enqueue("1"));
    auto first = db_.run(queue_.claim());
    auto waiting = start(queue_.claim());
    fail();
    expect_told(start(queue_.enqueue("2", {.due = 60s})));
    EXPECT_FALSE(waiting.is_done());
    disk_.recover();
    db_.run(queue_.enqueue("3"));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "3");
}

TEST_P(TransientDiskFailure, WaitingClaimBacksOffWithFewWarnings)
{
    fail();
    auto waiting = start(queue_.claim());
    advance(10s);
    EXPECT_GT(disk_.refusals(), 5);
    EXPECT_LT(disk_.refusals(), 60);
    EXPECT_LT(db_.warnings().size(), 10u);
    auto brief = start(queue_.claim_within(100ms));
    db_.clock().advance(100ms);
    settle();
    EXPECT_TRUE(brief.is_done()) << "a limit holds meanwhile";
    recover();
    db_.run(queue_.enqueue("1"));
    EXPECT_EQ(waiting.result().payload(), "1");
}

TEST_P(FailingDisk, WorkerBacksOffWithFewWarningsAndRecovers)
{
    std::string handled;
    const auto handler = [&handled](std::string_view payload) -> asio::awaitable<void> {
        handled += payload;
        co_return;
    };
    fail();
    auto run = start(skein::run(queue_, handler, {}));
    advance(600s);
    EXPECT_FALSE(run.is_done());
    EXPECT_GT(disk_.refusals(), 5);
    EXPECT_LT(db_.warnings().size(), 60u);
    EXPECT_GT(db_.warnings().size(), 5u);
    disk_.recover();
    db_.run(queue_.enqueue("1"));
    advance(31s);
    EXPECT_EQ(handled, "1");
    run.cancel();
    settle();
    EXPECT_TRUE(run.is_done());
}

TEST_P(FailingDisk, IsLoggedOnceForAllJobsOfAWorkerThatEndTogether)
{
    skein::support::gate gate(db_.context());
    const auto handler = [&gate](std::string_view) -> asio::awaitable<void> {
        co_await gate.pass();
    };
    const std::vector<skein::new_job> jobs(50, skein::new_job{"1"});
    db_.run(queue_.enqueue_many(jobs));
    auto run = start(skein::run(queue_, handler, {.concurrency = jobs.size()}));
    fail();
    gate.open();
    advance(30s);
    std::vector<std::string> told = db_.warnings();
    std::erase_if(told, [](const std::string& line) {
        return line.find("not recorded") == std::string::npos;
    });
    EXPECT_GT(told.size(), 3u);
    EXPECT_LT(told.size(), 15u);
    EXPECT_THAT(told.back(), ::testing::HasSubstr("of 50 jobs"));
    disk_.recover();
    advance(31s);
    EXPECT_EQ(db_.run(queue_.counts()).processing, 0u);
    run.cancel();
    settle();
    EXPECT_TRUE(run.is_done());
}

TEST_P(TransientDiskFailure, OutcomeThatAWorkerHasGivenUpIsNotRetriedAsADrop)
{
    skein::support::gate gate(db_.context());
    const auto handler = [&gate](std::string_view) { return gate.pass(); };
    db_.run(queue_.enqueue("1"));
    auto run = start(skein::run(queue_, handler, {.visibility = 5s}));
    fail();
    advance(30s); // the lease runs out, so the handler is cancelled
    gate.open();
    recover();
    advance(31s);
    EXPECT_EQ(db_.run(queue_.counts()).live(), 0u);
    EXPECT_THAT(db_.warnings(),
                ::testing::Each(::testing::Not(::testing::HasSubstr("is not recorded yet"))));
    run.cancel();
    settle();
}

TEST_P(FailingDisk, SchedulerBacksOffWithFewWarnings)
{
    fail();
    auto run = start(db_.database().scheduler().run());
    advance(600s);
    EXPECT_FALSE(run.is_done());
    EXPECT_LT(db_.warnings().size(), 20u);
    EXPECT_GT(db_.warnings().size(), 5u);
    disk_.recover();
    run.cancel();
    settle();
    EXPECT_TRUE(run.is_done());
}

TEST_P(FailingDisk, LeavesALockToItsHolderWhenItRecoversInTime)
{
    const skein::lock_guard guard = db_.run(db_.database().lock("l", 30s).acquire());
    const int before = disk_.refusals();
    fail();
    advance(25s); // the renewal was due after 10 s
    EXPECT_GT(disk_.refusals(), before + 5);
    disk_.recover();
    advance(25s);
    EXPECT_TRUE(guard.is_held());
}

} // namespace
