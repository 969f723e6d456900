#include "conformance/worker/worker_fixture.hpp"
#include "support/asio.hpp"
#include "support/gate.hpp"
#include "support/rendezvous.hpp"
#include "support/test_storage.hpp"

#include <atomic>
#include <memory>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>

namespace {

using namespace skein;

/// Tasks that run in calls of `settle`.
class TaskGroup : public conformance::worker_fixture {
protected:
    /// A worker that only its token stops.
    void start_worker(task_group& tasks)
    {
        tasks.start([this](std::stop_token stop) {
            const auto handler = [this](std::string_view) -> asio::awaitable<void> {
                ++calls_;
                co_return;
            };
            return skein::run(queue_, handler, {}, std::move(stop));
        });
    }

    support::operation<void> join(task_group& tasks)
    {
        auto joining = db_.launch(tasks.join());
        return joining;
    }

    static std::string failure_of(support::operation<void>& joining)
    {
        try {
            joining.result();
        } catch (const std::exception& failure) {
            return failure.what();
        }
        return "none";
    }

    int calls_ = 0;
};

TEST_F(TaskGroup, RunsUntilAnotherThreadStopsIt)
{
    task_group tasks;
    start_worker(tasks);
    tasks.start([this](std::stop_token stop) { return db_.database().scheduler().run(stop); });
    auto joining = join(tasks);
    enqueue();
    EXPECT_EQ(calls_, 1);
    EXPECT_FALSE(joining.is_done());
    std::thread([&] { tasks.request_stop(); }).join();
    db_.settle();
    ASSERT_TRUE(joining.is_done());
    EXPECT_EQ(failure_of(joining), "none");
}

TEST_F(TaskGroup, BeginsWithJoinOrAtOnceOnAnExecutor)
{
    enqueue();
    task_group later;
    start_worker(later);
    db_.settle();
    EXPECT_EQ(calls_, 0);
    task_group now(db_.context().get_executor());
    start_worker(now);
    db_.settle();
    EXPECT_EQ(calls_, 1);
    now.request_stop();
    auto joining = join(now);
    EXPECT_TRUE(joining.is_done());
}

asio::awaitable<void> return_at_once(std::stop_token /*stop*/)
{
    co_return;
}

TEST_F(TaskGroup, GoesOnWhenOneTaskReturns)
{
    task_group tasks;
    tasks.start(return_at_once);
    start_worker(tasks);
    auto joining = join(tasks);
    enqueue();
    EXPECT_EQ(calls_, 1);
    EXPECT_FALSE(joining.is_done());
    tasks.request_stop();
    db_.settle();
    EXPECT_TRUE(joining.is_done());
}

asio::awaitable<void> fail(std::string text)
{
    co_await asio::this_coro::executor;
    throw std::runtime_error(text);
}

TEST_F(TaskGroup, StopsOtherTasksAfterAFailureAndThrowsTheFirstError)
{
    task_group tasks;
    start_worker(tasks);
    tasks.start([this](std::stop_token stop) -> asio::awaitable<void> {
        co_await gate_.pass(); // it stops slowly
        EXPECT_TRUE(stop.stop_requested());
        co_await fail("the second");
    });
    tasks.start([](std::stop_token) { return fail("the first"); });
    auto joining = join(tasks);
    EXPECT_FALSE(joining.is_done()) << "it waits for all";
    gate_.open();
    db_.settle();
    ASSERT_TRUE(joining.is_done());
    EXPECT_EQ(failure_of(joining), "the first");
}

TEST_F(TaskGroup, ExceptionBeforeATaskBeginsIsAFailure)
{
    task_group tasks;
    start_worker(tasks);
    tasks.start([this](std::stop_token stop) {
        const auto handler = [](job&) -> asio::awaitable<void> { co_return; };
        return skein::run(queue_, handler, {.concurrency = 0}, stop);
    });
    auto joining = join(tasks);
    ASSERT_TRUE(joining.is_done());
    EXPECT_EQ(joining.error(), errc::invalid_argument);
}

TEST_F(TaskGroup, CancelledJoinStopsItsTasksWaitsForThemAndThrows)
{
    for (const auto type : {asio::cancellation_type::terminal, asio::cancellation_type::partial,
                            asio::cancellation_type::total}) {
        task_group tasks;
        support::gate held(db_.context());
        start_worker(tasks);
        tasks.start([&](std::stop_token) { return held.pass(); });
        auto joining = join(tasks);
        joining.cancel(type);
        db_.settle();
        EXPECT_FALSE(joining.is_done());
        held.open();
        db_.settle();
        ASSERT_TRUE(joining.is_done());
        EXPECT_EQ(joining.error(), support::operation_aborted);
    }
}

TEST_F(TaskGroup, ReportsNoSuccessAfterAStopThatItsOwnerHasNotRequested)
{
    task_group tasks;
    tasks.start([](std::stop_token) { return fail("the first"); });
    auto failing = join(tasks);
    EXPECT_EQ(failure_of(failing), "the first");
    start_worker(tasks);
    EXPECT_EQ(join(tasks).error(), support::operation_aborted);
}

TEST_F(TaskGroup, StopEndsNoWaitThatIgnoresItsToken)
{
    task_group tasks;
    tasks.start([this](std::stop_token) { return support::detail::drop_result(queue_.claim()); });
    auto joining = join(tasks);
    tasks.request_stop();
    db_.settle();
    EXPECT_FALSE(joining.is_done());
    enqueue();
    EXPECT_EQ(failure_of(joining), "none");
}

TEST_F(TaskGroup, InterruptionAfterAStopIsNotAFailure)
{
    const auto wait = [this](std::stop_token stop) -> asio::awaitable<void> {
        asio::steady_timer never(db_.context(), asio::steady_timer::time_point::max());
        const std::stop_callback cancel(stop, [&] { never.cancel(); });
        co_await never.async_wait(asio::use_awaitable);
    };
    task_group tasks;
    tasks.start(wait);
    auto joining = join(tasks);
    EXPECT_FALSE(joining.is_done());
    tasks.request_stop();
    db_.settle();
    ASSERT_TRUE(joining.is_done());
    EXPECT_EQ(failure_of(joining), "none");

    task_group unstopped;
    unstopped.start([](std::stop_token) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw asio_system_error(asio::error::operation_aborted);
    });
    auto failing = join(unstopped);
    EXPECT_EQ(failing.error(), support::operation_aborted);
}

TEST_F(TaskGroup, TakesMoreTasksWhileItIsJoined)
{
    task_group tasks;
    tasks.start([&](std::stop_token) -> asio::awaitable<void> {
        start_worker(tasks);
        co_return;
    });
    auto joining = join(tasks);
    enqueue();
    EXPECT_EQ(calls_, 1);
    auto second = join(tasks);
    EXPECT_EQ(second.error(), errc::invalid_argument) << "one waits already";
    tasks.request_stop();
    db_.settle();
    ASSERT_TRUE(joining.is_done());
    EXPECT_EQ(failure_of(joining), "none");

    start_worker(tasks);
    auto again = join(tasks);
    EXPECT_TRUE(again.is_done()) << "once stopped, it stays so";
}

TEST_F(TaskGroup, EmptyGroupIsJoinedAtOnce)
{
    task_group tasks;
    EXPECT_TRUE(join(tasks).is_done());
}

TEST_F(TaskGroup, CallsNoTaskWhenItIsDroppedWithoutAJoin)
{
    const auto life = std::make_shared<int>(0);
    {
        task_group tasks;
        tasks.start([life](std::stop_token) -> asio::awaitable<void> {
            ++*life;
            co_return;
        });
        EXPECT_EQ(life.use_count(), 2);
    }
    db_.settle();
    EXPECT_EQ(*life, 0);
    EXPECT_EQ(life.use_count(), 1);
}

TEST_F(TaskGroup, StopsTasksThatRunWhenItIsDroppedWithoutAJoin)
{
    const auto life = std::make_shared<int>(0);
    {
        task_group tasks(db_.context().get_executor());
        start_worker(tasks);
        tasks.start([life, this](std::stop_token stop) -> asio::awaitable<void> {
            co_await gate_.pass();
            *life = stop.stop_requested() ? 7 : 1;
        });
        db_.settle();
    }
    db_.settle();
    enqueue();
    EXPECT_EQ(calls_, 0) << "the worker has stopped";
    gate_.open();
    db_.settle();
    EXPECT_EQ(*life, 7) << "its function lives until it has ended";
    EXPECT_EQ(life.use_count(), 1);
}

TEST_F(TaskGroup, MayOutliveTheContextThatEndsWhileItIsJoined)
{
    const auto life = std::make_shared<int>(0);
    task_group tasks;
    tasks.start([life](std::stop_token) -> asio::awaitable<void> {
        asio::steady_timer never(co_await asio::this_coro::executor,
                                 asio::steady_timer::time_point::max());
        co_await never.async_wait(asio::use_awaitable);
    });
    {
        asio::io_context context;
        asio::co_spawn(asio::make_strand(context), tasks.join(), asio::detached);
        context.poll();
        EXPECT_EQ(life.use_count(), 2);
    }
    EXPECT_EQ(life.use_count(), 1);
    tasks.request_stop();
}

/// Tasks on four threads that end, fail, start and are stopped at any moment.
TEST(TaskGroupThreads, JoinAllTasksWhateverHappens)
{
    const support::test_storage storage;
    asio::thread_pool pool(4);
    const database db = storage.open({.durability = durability::off});
    const skein::queue queue = db.queue("q");
    const auto handler = [](job&) -> asio::awaitable<void> { co_return; };
    for (int round = 0; round < 200; ++round) {
        std::atomic<int> running = 0;
        task_group tasks;
        const auto work = [&](std::stop_token stop) -> asio::awaitable<void> {
            ++running;
            co_await skein::run(queue, handler, {}, stop);
            --running;
        };
        for (int i = 0; i < 4; ++i) {
            tasks.start(work);
        }
        if (round % 3 == 0) {
            tasks.start([](std::stop_token) { return fail("one"); });
        }
        auto joining = asio::co_spawn(pool, tasks.join(), asio::use_future);
        std::jthread other([&] { tasks.start(work); });
        for (int i = 0; i < round; ++i) {
            std::this_thread::yield();
        }
        tasks.request_stop();
        if (round % 3 == 0) {
            EXPECT_THROW(joining.get(), std::runtime_error);
        } else {
            EXPECT_NO_THROW(joining.get());
        }
        EXPECT_EQ(running, 0) << round;
    }
    pool.join();
}

template <class Task>
void run_on_two_threads(Task task)
{
    asio::io_context io;
    task_group tasks;
    tasks.start(std::move(task));
    auto joining = asio::co_spawn(io, tasks.join(), asio::use_future);
    const std::jthread other([&] { io.run(); });
    io.run();
    joining.get();
}

/// The other thread runs its handlers in order, unless a strand holds the first one back.
TEST(TaskGroupThreads, TaskRunsOnAStrand)
{
    std::atomic<bool> has_first_run = false;
    support::rendezvous second_has_run(2);
    run_on_two_threads([&](std::stop_token) -> asio::awaitable<void> {
        const asio::any_io_executor executor = co_await asio::this_coro::executor;
        asio::post(executor, [&] { has_first_run = true; });
        asio::post(static_cast<asio::io_context&>(executor.context()),
                   [&] { second_has_run.arrive_and_wait(); });
        second_has_run.arrive_and_wait();
        EXPECT_FALSE(has_first_run);
    });
    EXPECT_TRUE(has_first_run);
}

/// Two handlers or tasks block their threads until both have begun.
TEST(TaskGroupThreads, HandlersAndInnerTasksOfATaskRunInParallel)
{
    const support::test_storage storage;
    const database db = storage.open({.durability = durability::off});
    sync_wait(db.queue("q").enqueue("1"));
    sync_wait(db.queue("q").enqueue("2"));
    support::rendezvous both_handlers(2);
    support::rendezvous both_tasks(2);
    std::stop_source stopper;
    const auto handler = [&](job&) -> asio::awaitable<void> {
        both_handlers.arrive_and_wait();
        stopper.request_stop();
        co_return;
    };
    const auto inner_task = [&](std::stop_token) -> asio::awaitable<void> {
        co_await asio::post(asio::use_awaitable); // until then, it runs inside `join`
        both_tasks.arrive_and_wait();
    };
    run_on_two_threads([&](std::stop_token stop) -> asio::awaitable<void> {
        co_await skein::run(db.queue("q"), handler, {.concurrency = 2}, stopper.get_token());
        task_group inner;
        inner.start(inner_task);
        inner.start(inner_task);
        co_await until(stop, inner.join());
    });
    EXPECT_EQ(sync_wait(db.queue("q").counts()).live(), 0U);
}

} // namespace
