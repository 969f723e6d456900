#include "conformance/worker/worker_fixture.hpp"
#include "support/asio.hpp"
#include "support/rendezvous.hpp"
#include "support/test_storage.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <atomic>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// The test runs the plain functions itself, with `run_functions`. A function lets the worker go on
/// while it blocks by moving the clock, so these tests need no threads.
class BlockingHandler : public conformance::worker_fixture {
protected:
    template <class Function>
    auto on_pool(const Function& function)
    {
        return blocking(*pool_, function);
    }

    /// Runs the functions that wait for a thread now.
    void run_functions()
    {
        pool_->restart();
        pool_->poll();
        db_.settle();
    }

    std::optional<std::string> result_of(std::int64_t id)
    {
        return db_.run(db_.database().results().get(id));
    }

    std::unique_ptr<asio::io_context> pool_ = std::make_unique<asio::io_context>();
    int calls_ = 0;
};

int doubled(int number)
{
    return 2 * number;
}

TEST_F(BlockingHandler, RunsOnItsExecutorAndKeepsItsResult)
{
    const std::int64_t id = enqueue("21");
    const auto function = [this](job& held, int number) {
        EXPECT_TRUE(pool_->get_executor().running_in_this_thread());
        EXPECT_EQ(held.attempt(), 1);
        return 2 * number;
    };
    auto run = start(on_pool(function));
    EXPECT_EQ(state_of(id), "processing");
    run_functions();
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(result_of(id), "42");
    stop(run);
}

TEST_F(BlockingHandler, EndsItsJobLikeACoroutine)
{
    const std::int64_t failed = enqueue("1", {.max_attempts = 1});
    const std::int64_t refused = enqueue("2");
    const std::int64_t snoozed = enqueue("3", {.max_attempts = 1});
    const std::int64_t malformed = enqueue("\"x\"");
    const auto function = [](int number) {
        if (number == 1) {
            throw std::runtime_error("no");
        }
        if (number == 2) {
            throw permanent_failure("never");
        }
        throw snooze(1h);
    };
    auto run = start(on_pool(function));
    run_functions();
    EXPECT_EQ(state_of(failed), "dead: no");
    EXPECT_EQ(state_of(refused), "dead: never");
    EXPECT_EQ(state_of(snoozed), "scheduled");
    EXPECT_THAT(state_of(malformed), ::testing::StartsWith("dead: the payload cannot be decoded"));
    stop(run);
}

TEST_F(BlockingHandler, KeepsItsLeaseAndItsSlotWhileItBlocks)
{
    const std::int64_t first = enqueue();
    const std::int64_t second = enqueue();
    const auto function = [&](job& held) {
        if (held.id() == first) {
            db_.pass(10s, 500ms);
            EXPECT_GT(held.leased_until(), db_.now());
            EXPECT_EQ(state_of(second), "pending");
        }
    };
    auto run = start(on_pool(function), {.concurrency = 1, .visibility = 3s});
    run_functions();
    EXPECT_EQ(state_of(first), "gone");
    run_functions();
    EXPECT_EQ(state_of(second), "gone");
    stop(run);
}

TEST_F(BlockingHandler, ComposesWithKindsMiddlewareAndMoved)
{
    const int number = 4;
    const std::int64_t twice = enqueue(of_kind("twice", number));
    const std::int64_t sum = enqueue(of_kind("sum", number));
    auto add = [addend = std::make_unique<int>(3)](int value) { return value + *addend; };
    const auto count = [this](job&, const auto& next) -> asio::awaitable<void> {
        co_await next();
        ++calls_;
    };
    const asio::any_io_executor pool = pool_->get_executor();
    auto run = db_.launch(skein::run(
        queue_, around(count, handlers(on<int>("twice", blocking(pool, doubled)),
                                       on<int>("sum", blocking(pool, std::move(add)))))));
    run_functions();
    EXPECT_EQ(result_of(twice), "8");
    EXPECT_EQ(result_of(sum), "7");
    EXPECT_EQ(calls_, 2);
    stop(run);
}

struct render_job {
    static constexpr job_kind kind{.name = "render", .max_attempts = 1, .time_limit = 2s};
    int frames = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(render_job, frames)

TEST_F(BlockingHandler, TakesItsKindAndItsTimeLimitFromItsPayload)
{
    const render_job scene{.frames = 3};
    const std::int64_t id = db_.run(queue_.enqueue(scene)).id;
    const auto render = [this](const render_job& input, const std::stop_token& token) {
        calls_ = input.frames;
        db_.advance(2s);
        EXPECT_TRUE(token.stop_requested());
        throw std::runtime_error("interrupted");
    };
    auto run = start(handlers(on_pool(render)));
    run_functions();
    EXPECT_EQ(calls_, 3);
    EXPECT_EQ(state_of(id), "dead: the time limit has passed");
    stop(run);
}

TEST_F(BlockingHandler, HandlesMessages)
{
    const skein::transport mails = db_.database().transport();
    db_.run(mails.publish("g", "5"));
    const auto function = [this](message& held, int number, const std::stop_token& token) {
        EXPECT_EQ(held.group(), "g");
        EXPECT_TRUE(token.stop_possible());
        calls_ += number;
    };
    auto run = db_.launch(skein::run(mails, on_pool(function)));
    run_functions();
    stop(run);
    EXPECT_EQ(calls_, 5);
    EXPECT_FALSE(db_.run(mails.try_claim()));
}

TEST_F(BlockingHandler, UsesNoTimeLimitWhileItWaitsForAThread)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    const auto function = [this](job&, const std::stop_token& token) {
        ++calls_;
        db_.advance(9s);
        EXPECT_FALSE(token.stop_requested());
        db_.advance(1s);
        EXPECT_TRUE(token.stop_requested());
        throw std::runtime_error("interrupted");
    };
    auto run = start(on_pool(function), {.visibility = 5min, .time_limit = 10s});
    db_.pass(25s, 1s);
    db_.advance(42s);
    run_functions();
    EXPECT_EQ(calls_, 1);
    EXPECT_EQ(state_of(id), "dead: the time limit has passed");
    stop(run);
}

TEST_F(BlockingHandler, FinishesItsJobIfItReturnsAfterACancellation)
{
    const std::int64_t id = enqueue("1");
    const auto function = [this](int number) {
        db_.advance(2s);
        return number;
    };
    auto run = start(on_pool(function), {.time_limit = 1s});
    run_functions();
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(result_of(id), "1");
    stop(run);
}

TEST_F(BlockingHandler, StopReleasesAJobWhoseHandlerHasNotBegun)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    auto run = start(on_pool([this](job&) { ++calls_; }));
    stop(run);
    run_functions();
    EXPECT_EQ(calls_, 0);
    EXPECT_EQ(state_of(id), "pending");
}

TEST_F(BlockingHandler, DoesNotBeginAfterAStopThatTheWorkerHasYetToSee)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    std::stop_source stopper;
    auto run = db_.launch(
        skein::run(queue_, on_pool([this](job&) { ++calls_; }), {}, stopper.get_token()));
    stopper.request_stop();
    run_functions();
    EXPECT_TRUE(run.is_done());
    EXPECT_EQ(calls_, 0);
    EXPECT_EQ(state_of(id), "pending");
}

TEST_F(BlockingHandler, IsGivenBackWithAWarningAfterWaitingForAThreadForOneLease)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    const auto function = [this](job& held) {
        ++calls_;
        EXPECT_EQ(held.attempt(), 1);
        EXPECT_EQ(held.fence().claim_number(), 2);
    };
    auto run = start(blocking(*pool_, function), {.visibility = 6s});
    db_.pass(5s, 1s);
    EXPECT_THAT(db_.warnings(), ::testing::IsEmpty());
    db_.pass(2s, 1s);
    EXPECT_THAT(db_.warnings(),
                ::testing::ElementsAre(::testing::HasSubstr("waited for a thread")));
    run_functions();
    EXPECT_EQ(calls_, 1);
    EXPECT_EQ(state_of(id), "gone");
    stop(run);
}

TEST_F(BlockingHandler, AbandonedHandlerKeepsItsJobArgumentsAndCaptures)
{
    const std::string text = '"' + std::string(100, 'x') + '"';
    const std::int64_t id = enqueue(text);
    std::optional<support::operation<void>> run;
    auto capture = std::make_shared<int>(7);
    const std::weak_ptr<int> watched = capture;
    auto function = [&, owned = std::move(capture)](job& held, std::string_view payload) {
        run->cancel();
        db_.settle();
        db_.pass(30s, 1s);
        EXPECT_TRUE(run->is_done());
        EXPECT_EQ(state_of(id), "processing");
        EXPECT_EQ(held.id(), id);
        EXPECT_EQ(payload, text);
        calls_ += *owned;
    };
    run = db_.launch(skein::run(queue_, blocking(*pool_, std::move(function))));
    run_functions();
    EXPECT_EQ(calls_, 7);
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_TRUE(watched.expired());
}

TEST_F(BlockingHandler, FailsIfItsExecutorEndsBeforeItBegins)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    auto run = start(on_pool(doubled));
    pool_.reset();
    db_.settle();
    EXPECT_EQ(state_of(id), "dead: the executor ended before it ran the handler");
    stop(run);
}

TEST_F(BlockingHandler, RefusesAnEmptyExecutor)
{
    EXPECT_THAT(
        [] { static_cast<void>(blocking(asio::any_io_executor(), doubled)); },
        ::testing::ThrowsMessage<error>(::testing::HasSubstr("executor: must not be empty")));
}

/// Runs blocking handlers on real threads.
class BlockingThreads : public ::testing::Test {
protected:
    const support::test_storage storage_;
    const database db_ = storage_.open({.durability = durability::off});
    const skein::queue queue_ = db_.queue("q");
    asio::thread_pool pool_{2};
};

TEST_F(BlockingThreads, RunInParallelAndMayAwaitOperations)
{
    sync_wait(queue_.enqueue("1"));
    sync_wait(queue_.enqueue("2"));
    support::rendezvous both(2);
    std::stop_source stopper;
    const auto function = [&](job& held) {
        both.arrive_and_wait();
        EXPECT_TRUE(sync_wait(held.save_checkpoint("1")));
        stopper.request_stop();
    };
    sync_wait(skein::run(queue_, blocking(pool_, function), {}, stopper.get_token()));
    const queue_counts jobs = sync_wait(queue_.counts());
    EXPECT_EQ(jobs.live(), 0U);
}

TEST_F(BlockingThreads, RunStepsOnTheirThreadAndCanBeSuspended)
{
    sync_wait(queue_.enqueue("1"));
    int charges = 0;
    const auto function = [&](job& held) {
        const std::thread::id own_thread = std::this_thread::get_id();
        sync_wait(held.step("charge", [&] {
            EXPECT_EQ(std::this_thread::get_id(), own_thread);
            ++charges;
        }));
        EXPECT_EQ(sync_wait(held.wait_for<int>("approval", 1h)), 7);
    };
    EXPECT_EQ(sync_wait(skein::testing::drain(queue_, blocking(pool_, function))).suspended, 1U);
    sync_wait(db_.signal("approval", 7));
    EXPECT_EQ(sync_wait(skein::testing::drain(queue_, blocking(pool_, function))).finished, 1U);
    EXPECT_EQ(charges, 1);
}

TEST_F(BlockingThreads, TryAStepAgainAndCompensateAfterTheLastAttempt)
{
    sync_wait(queue_.enqueue("1", {.max_attempts = 2}));
    std::string effects;
    const auto function = [&](job& held) {
        try {
            sync_wait(held.step("ship", [&] {
                effects += "ship ";
                throw std::runtime_error("HTTP 503");
            }));
        } catch (const step_failure& failure) {
            sync_wait(held.step("refund", [&] { effects += "refund after " + failure.message(); }));
        }
    };
    const auto report = sync_wait(
        skein::testing::drain(queue_, blocking(pool_, function), {.backoff = {.initial = 0s}}));
    EXPECT_EQ(report, (skein::testing::drain_counts{.finished = 1, .retried = 1}));
    EXPECT_EQ(report.failures.at(0).error, "HTTP 503");
    EXPECT_EQ(effects, "ship ship refund after HTTP 503");
}

TEST_F(BlockingThreads, DoNotCompensateForATransactionThatTheirTimeLimitHasInterrupted)
{
    sync_wait(queue_.enqueue("1", {.max_attempts = 1}));
    const auto function = [&](job& held, const std::stop_token& stop) {
        const auto until_stopped = [&](transaction&) {
            std::promise<void> stopped;
            const std::stop_callback on_stop(stop, [&] { stopped.set_value(); });
            stopped.get_future().wait();
            throw std::runtime_error("interrupted");
        };
        try {
            sync_wait(held.step("book", until_stopped));
        } catch (const step_failure&) {
            ADD_FAILURE() << "the handler would compensate";
        }
    };
    const auto report =
        sync_wait(skein::testing::drain(queue_, blocking(pool_, function), {.time_limit = 50ms}));
    EXPECT_EQ(report.failures.at(0).error, "the time limit has passed");
}

TEST_F(BlockingThreads, TakeTheirPermitsOnlyOnceTheyHaveAThread)
{
    constexpr int jobs = 4;
    for (int number = 0; number != jobs; ++number) {
        sync_wait(queue_.enqueue("1", {.max_attempts = 1}));
    }
    const rate_limit hourly = db_.rate_limit("hourly", paced(1, 1h));
    const rate_limit loose = db_.rate_limit("loose", paced(100, 1s, 100));
    asio::io_context busy_pool;
    const auto keep_running = asio::make_work_guard(busy_pool);
    int calls = 0;
    const auto function = [&](job&) { ++calls; };
    std::stop_source stopper;
    auto run = asio::co_spawn(
        pool_,
        skein::run(queue_, throttled(hourly, throttled(loose, blocking(busy_pool, function))), {},
                   stopper.get_token()),
        asio::use_future);
    for (int number = 0; number != jobs; ++number) {
        busy_pool.run_one(); // no job is postponed, and no permit taken, without a thread
    }
    stopper.request_stop();
    run.get();
    EXPECT_EQ(calls, 1);
    EXPECT_EQ(sync_wait(queue_.counts()).held, 3U);
}

TEST_F(BlockingThreads, AreStoppedAndWaitedForWhenTheWorkersContextIsDestroyed)
{
    sync_wait(queue_.enqueue("[1,2,3]"));
    std::atomic<bool> has_ended = false;
    {
        asio::io_context context;
        const auto function = [&](job& held, const std::stop_token& token) {
            asio::post(context, [&] { context.stop(); });
            while (!token.stop_requested()) {
                std::this_thread::yield();
            }
            EXPECT_EQ(held.payload(), "[1,2,3]");
            has_ended = true;
        };
        asio::co_spawn(context, skein::run(queue_, blocking(pool_.get_executor(), function)),
                       asio::detached);
        context.run();
    }
    EXPECT_TRUE(has_ended);
}

TEST_F(BlockingThreads, LoseNoJobAtWhateverMomentTheWorkersContextEnds)
{
    constexpr std::size_t rounds = 50;
    const auto function = [](std::string_view /*payload*/) { throw snooze(0s); };
    for (std::size_t round = 0; round != rounds; ++round) {
        sync_wait(queue_.enqueue("1", {.max_attempts = 1000}));
        asio::io_context context;
        asio::co_spawn(context, skein::run(queue_, blocking(pool_.get_executor(), function)),
                       asio::detached);
        for (std::size_t step = 0; step != 3 * round; ++step) {
            context.run_one();
        }
    }
    const queue_counts jobs = sync_wait(queue_.counts());
    EXPECT_EQ(jobs.live(), rounds);
}

} // namespace
