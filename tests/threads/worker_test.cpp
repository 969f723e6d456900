#include "support/asio.hpp"
#include "support/rendezvous.hpp"
#include "support/test_storage.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <exception>
#include <random>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include SKEIN_ASIO_HEADER(signal_set.hpp)

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// Workers whose executor has four threads, and a database on a thread of its own.
class WorkerThreads : public ::testing::Test {
protected:
    ~WorkerThreads() override { pool_.join(); }

    template <class Result>
    auto await(asio::awaitable<Result> work)
    {
        return asio::co_spawn(pool_, std::move(work), asio::use_future).get();
    }

    std::vector<enqueued_job> enqueue(std::size_t count)
    {
        const std::vector<new_job> jobs(count, new_job{"1"});
        return await(queue_.enqueue_many(jobs));
    }

    /// As another process sees them.
    [[nodiscard]] queue_counts counts() const { return sync_wait(other_.queue("q").counts()); }

    [[nodiscard]] std::size_t left() const
    {
        const queue_counts jobs = counts();
        return jobs.live();
    }

    const support::test_storage storage_;
    asio::thread_pool pool_{4};
    database db_ = storage_.open({.durability = durability::off});
    skein::queue queue_ = db_.queue("q");
    const database other_ = storage_.open({.durability = durability::off});
};

TEST_F(WorkerThreads, CallHandlersAtTheSameTime)
{
    enqueue(2);
    support::rendezvous both(2);
    const auto handler = [&](job&) -> asio::awaitable<void> {
        both.arrive_and_wait(); // it blocks its thread until another one arrives
        co_return;
    };
    auto run = asio::co_spawn(pool_, skein::run(queue_, handler), asio::use_future);
    while (left() != 0) {
        std::this_thread::yield();
    }
    await(db_.close());
    EXPECT_THROW(run.get(), error);
}

TEST_F(WorkerThreads, LoseNothingWhileJobsAreCancelled)
{
    constexpr std::size_t jobs = 2000;
    std::atomic<std::size_t> ends = 0;
    const auto handler = [&](job&) -> asio::awaitable<int> {
        co_await db_.channel("c").notify("1");
        ++ends;
        co_return 7;
    };
    auto run =
        asio::co_spawn(pool_, skein::run(queue_, handler, {.concurrency = 16}), asio::use_future);
    const std::vector<enqueued_job> ids = enqueue(jobs);
    std::size_t cancelled = 0;
    for (std::size_t index = 0; index < jobs; index += 7) {
        cancelled += await(queue_.cancel(ids[index].id)) ? 1U : 0U;
    }
    while (left() != 0) {
        std::this_thread::yield();
    }
    await(db_.close());
    EXPECT_THROW(run.get(), error);
    const std::size_t results = sync_wait(other_.results().prune({.keep = 0}));
    EXPECT_EQ(results + cancelled, jobs) << "a job that was cancelled has no result";
    EXPECT_GE(ends, results);
}

TEST_F(WorkerThreads, AreStoppedByATokenAtAnyMoment)
{
    enqueue(3000);
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    const auto handler = [&](std::string_view) -> asio::awaitable<void> {
        co_await db_.channel("c").notify("1");
    };
    for (int round = 0; round < 100; ++round) {
        std::stop_source stopper;
        const duration patience = round % 2 == 0 ? 0s : 20s;
        auto run = asio::co_spawn(pool_,
                                  skein::run(queue_, handler,
                                             {.concurrency = 8, .soft_deadline = patience},
                                             stopper.get_token()),
                                  asio::use_future);
        for (auto spins = chance() % 3000; spins > 0; --spins) {
            std::this_thread::yield();
        }
        stopper.request_stop();
        EXPECT_NO_THROW(run.get());
        EXPECT_EQ(counts().pending, left()) << round;
    }
}

TEST_F(WorkerThreads, MayBeStoppedWhileTheirContextEnds)
{
    enqueue(1);
    const auto handler = [&](std::string_view) -> asio::awaitable<void> {
        asio::steady_timer never(co_await asio::this_coro::executor,
                                 asio::steady_timer::time_point::max());
        co_await never.async_wait(asio::use_awaitable);
    };
    for (int round = 0; round < 100; ++round) {
        std::stop_source stopper;
        std::jthread other;
        asio::io_context context;
        asio::co_spawn(context, skein::run(queue_, handler, {}, stopper.get_token()),
                       asio::detached);
        context.run_for(std::chrono::milliseconds{round % 3});
        other = std::jthread([&] { stopper.request_stop(); });
    }
}

/// Several parts of a run notice the closing, each by itself. A run that lost one of them would
/// wait forever.
TEST_F(WorkerThreads, EndWithTheDatabase)
{
    constexpr duration for_ever = duration::max();
    const auto handler = [](job&) -> asio::awaitable<void> { co_return; };
    for (int round = 0; round < 50; ++round) {
        enqueue(1);
        const database own = storage_.open({.durability = durability::off});
        auto run =
            asio::co_spawn(pool_,
                           skein::run(own.queue("q"), handler,
                                      {.soft_deadline = for_ever, .hard_deadline = for_ever}),
                           asio::use_future);
        while (left() != 0) {
            std::this_thread::yield();
        }
        await(own.close());
        EXPECT_THROW(run.get(), error);
    }
}

/// A signal stops workers whose context has four threads.
TEST_F(WorkerThreads, AreStoppedByASignal)
{
    enqueue(4);
    asio::io_context io;
    support::rendezvous all(4);
    std::atomic<int> ends = 0;
    const auto deliver = [&](int) -> asio::awaitable<void> {
        all.arrive_and_wait(); // each blocks its thread until all have arrived
        co_await db_.channel("c").notify("1");
        if (++ends == 4) {
            std::raise(SIGTERM);
        }
    };
    const auto rethrow = [](const std::exception_ptr& failure) {
        if (failure) {
            std::rethrow_exception(failure);
        }
    };

    std::stop_source stopper;
    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio_error_code, int) { stopper.request_stop(); });
    asio::co_spawn(
        io,
        skein::run(queue_, deliver, {.concurrency = 20, .time_limit = 30s}, stopper.get_token()),
        rethrow);
    {
        std::vector<std::jthread> threads;
        for (int i = 0; i < 4; ++i) {
            threads.emplace_back([&] { io.run(); });
        }
    }
    EXPECT_EQ(left(), 0U);
}

TEST_F(WorkerThreads, AreStoppedByACancellationAtAnyMoment)
{
    enqueue(3000);
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    const auto handler = [&](std::string_view) -> asio::awaitable<void> {
        co_await db_.channel("c").notify("1");
    };
    for (int round = 0; round < 100; ++round) {
        // A signal must be emitted where the coroutine runs.
        const auto strand = asio::make_strand(pool_);
        asio::cancellation_signal stop;
        const duration patience = round % 2 == 0 ? 0s : 20s;
        auto run = asio::co_spawn(
            strand, skein::run(queue_, handler, {.concurrency = 8, .soft_deadline = patience}),
            asio::bind_cancellation_slot(stop.slot(), asio::use_future));
        for (auto spins = chance() % 3000; spins > 0; --spins) {
            std::this_thread::yield();
        }
        asio::post(strand, [&] { stop.emit(asio::cancellation_type::terminal); });
        try {
            run.get();
        } catch (const skein::asio_system_error& early) {
            EXPECT_EQ(early.code(), support::operation_aborted) << "it had not begun";
        }
        EXPECT_EQ(counts().pending, left()) << round;
    }
}

} // namespace
