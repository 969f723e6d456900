#include "conformance/worker/worker_fixture.hpp"
#include "support/gate.hpp"

#include <skein/json.hpp>

#include <map>
#include <random>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <tuple>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::operation;

class WorkerStop : public conformance::worker_fixture {
protected:
    /// Handlers that wait at the gate, one for each of some jobs.
    operation<void> start_waiting(int jobs, const worker_options& options = {})
    {
        for (int i = 0; i < jobs; ++i) {
            enqueue();
        }
        const auto handler = [this](std::string_view) -> asio::awaitable<void> {
            co_await gate_.pass();
        };
        return start(handler, options);
    }

    /// A handler that ignores every cancellation, and finishes its job.
    operation<void> start_deaf(const worker_options& options = {})
    {
        enqueue();
        const auto handler = [this](job& held) -> asio::awaitable<void> {
            co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
            co_await gate_.pass();
            co_await queue_.enqueue("8"); // the database is still open for it
            held.ack();
            ++deaf_ends_;
        };
        return start(handler, options);
    }

    int deaf_ends_ = 0;
    std::vector<std::string> seen_;
};

TEST_F(WorkerStop, IdleWorkerReturnsAtOnce)
{
    for (const auto type : {asio::cancellation_type::terminal, asio::cancellation_type::partial,
                            asio::cancellation_type::total}) {
        auto run = start_waiting(0);
        EXPECT_FALSE(run.is_done());
        run.cancel(type);
        db_.settle();
        ASSERT_TRUE(run.is_done());
        EXPECT_NO_THROW(run.result());
    }
    const std::int64_t id = enqueue();
    EXPECT_EQ(state_of(id), "pending") << "nobody claims any longer";
}

asio::awaitable<void> take(std::string_view /*payload*/)
{
    co_return;
}

/// Works until it is stopped, and then does something else.
asio::awaitable<enqueued_job> work_and_enqueue(skein::queue from, std::stop_source stopper)
{
    co_await skein::run(from, take, {.concurrency = 2}, stopper.get_token());
    co_return co_await from.enqueue("7");
}

TEST_F(WorkerStop, StopTokenLetsTheCallingCoroutineContinue)
{
    std::stop_source stopper;
    auto work = db_.launch(work_and_enqueue(queue_, stopper));
    EXPECT_FALSE(work.is_done());
    stopper.request_stop();
    db_.settle();
    ASSERT_TRUE(work.is_done());
    EXPECT_EQ(state_of(work.result().id), "pending");
}

TEST_F(WorkerStop, LeavesNoAlarmBehind)
{
    const std::size_t before = db_.clock().alarms();
    gate_.open();
    for (int i = 0; i < 10; ++i) {
        auto run = start_waiting(i % 3, {.time_limit = 10s});
        EXPECT_EQ(live_jobs(), 0U);
        stop(run);
        EXPECT_EQ(db_.clock().alarms(), before) << "a context would not end before it rings";
    }
}

TEST_F(WorkerStop, WaitsForAllHandlersOfWhateverLength)
{
    std::vector<std::unique_ptr<support::gate>> gates;
    for (int i = 0; i < 12; ++i) {
        gates.push_back(std::make_unique<support::gate>(db_.context()));
        enqueue(std::to_string(i));
    }
    int ends = 0;
    const auto handler = [&](std::string_view number) -> asio::awaitable<void> {
        co_await gates[std::stoul(std::string(number))]->pass();
        ++ends;
    };
    auto run = start(handler, {.concurrency = 12});
    run.cancel();
    for (int i = 0; i < 12; ++i) {
        db_.settle();
        ASSERT_FALSE(run.is_done());
        EXPECT_EQ(ends, i);
        gates[static_cast<std::size_t>(i * 5 % 12)]->open();
    }
    db_.settle();
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(ends, 12);
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(WorkerStop, ClaimsNoMoreJobs)
{
    auto run = start_waiting(1);
    run.cancel();
    const std::int64_t id = enqueue();
    db_.advance(1s);
    EXPECT_EQ(state_of(id), "pending");
    gate_.open();
    db_.settle();
    EXPECT_TRUE(run.is_done());
    EXPECT_EQ(state_of(id), "pending");
}

TEST_F(WorkerStop, CancelsTheHandlersAtItsSoftDeadline)
{
    auto run = start_waiting(3, {.soft_deadline = 10s, .hard_deadline = 20s});
    db_.advance(60s);
    run.cancel();
    db_.advance(9s);
    EXPECT_EQ(gate_.waiting(), 3);
    EXPECT_FALSE(run.is_done());
    db_.advance(1s);
    EXPECT_EQ(gate_.waiting(), 0);
    ASSERT_TRUE(run.is_done());
    EXPECT_NO_THROW(run.result());
    EXPECT_EQ(counts().pending, 3U) << "given back, and due at once";
    for (const job_info& returned : db_.run(queue_.list())) {
        EXPECT_EQ(returned.attempts, 0) << "the attempt does not count";
        EXPECT_EQ(returned.max_attempts, 3);
    }
}

TEST_F(WorkerStop, DoesNotUseUpTheLastAttempt)
{
    const std::int64_t id = enqueue("7", {.max_attempts = 1});
    auto run = start_waiting(0, {.soft_deadline = 0s});
    stop(run);
    EXPECT_EQ(state_of(id), "pending");
}

TEST_F(WorkerStop, GivesBackTheJobOfAHandlerThatThrowsAfterItWasLeftBehind)
{
    const std::int64_t id = enqueue("7", {.max_attempts = 1});
    const auto handler = [this](std::string_view) -> asio::awaitable<void> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await gate_.pass();
        throw std::runtime_error("interrupted");
    };
    auto run = start(handler, {.soft_deadline = 0s, .hard_deadline = 0s});
    stop(run);
    EXPECT_EQ(state_of(id), "processing");
    gate_.open();
    db_.settle();
    EXPECT_EQ(state_of(id), "pending");
}

TEST_F(WorkerStop, SecondRequestCancelsTheHandlersAtOnce)
{
    auto run = start_waiting(3);
    run.cancel();
    db_.settle();
    EXPECT_FALSE(run.is_done());
    stop(run);
    EXPECT_EQ(counts().pending, 3U);
}

TEST_F(WorkerStop, LeavesAHandlerBehindAtItsHardDeadline)
{
    auto run = start_deaf({.soft_deadline = 10s, .hard_deadline = 20s});
    run.cancel();
    db_.advance(10s);
    EXPECT_FALSE(run.is_done());
    EXPECT_EQ(counts().processing, 1U);
    db_.advance(10s);
    ASSERT_TRUE(run.is_done());
    EXPECT_NO_THROW(run.result());
    EXPECT_EQ(gate_.waiting(), 1);
    EXPECT_EQ(state_of(1), "processing");

    gate_.open();
    db_.settle();
    EXPECT_EQ(deaf_ends_, 1);
    EXPECT_EQ(state_of(1), "gone") << "its late outcome is recorded";
    EXPECT_EQ(state_of(2), "pending") << "nobody claims what it has enqueued";
}

TEST_F(WorkerStop, ExtendsTheLeaseOfAHandlerThatIsLeftBehindUntilItEnds)
{
    const std::size_t alarms = db_.clock().alarms();
    auto run = start_deaf({.visibility = 3s, .soft_deadline = 0s, .hard_deadline = 0s});
    stop(run);
    db_.pass(10s, 1s);
    EXPECT_EQ(info_of(1).leased_until, support::at(113));
    gate_.open();
    db_.settle();
    db_.advance(1s);
    EXPECT_EQ(state_of(1), "gone");
    EXPECT_EQ(db_.clock().alarms(), alarms);
}

TEST_F(WorkerStop, LetsAHandlerEnqueueAndAckUntilItReturns)
{
    enqueue("7");
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        co_await gate_.pass();
        co_await queue_.enqueue("8");
        EXPECT_TRUE(co_await held.ack());
    };
    auto run = start(handler);
    run.cancel();
    db_.settle();
    gate_.open();
    db_.settle();
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(live_jobs(), 1U);
    EXPECT_EQ(claim().payload(), "8");
}

TEST_F(WorkerStop, ReleasesJobsClaimedDuringTheStop)
{
    // Cancels after each number of steps, one of which is the claim.
    for (int steps = 0; steps < 40; ++steps) {
        const std::int64_t id = enqueue();
        int calls = 0;
        const auto handler = [&](job&) -> asio::awaitable<void> {
            ++calls;
            co_return;
        };
        auto run = db_.start(skein::run(queue_, handler));
        db_.poll(steps);
        run.cancel();
        db_.settle();
        ASSERT_TRUE(run.is_done());
        ASSERT_EQ(state_of(id), calls == 1 ? "gone" : "pending") << steps;
        if (calls == 0) {
            ASSERT_TRUE(db_.run(queue_.cancel(id)));
        }
    }
}

TEST_F(WorkerStop, LeavesNoOrphanedLeaseWheneverItHappens)
{
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    std::map<std::int64_t, int> ends;
    const auto handler = [&](job& held, std::string_view steps) -> asio::awaitable<void> {
        for (int step = 0; step < std::stoi(std::string(steps)); ++step) {
            co_await db_.database().channel("c").notify("1");
        }
        const asio::cancellation_state state = co_await asio::this_coro::cancellation_state;
        ends[held.id()] += state.cancelled() == asio::cancellation_type::none ? 1 : 0;
    };
    const std::size_t rounds = db_.storage().is_on_server() ? 100 : 1000;
    for (std::size_t round = 0; round < rounds; ++round) {
        for (int i = 0; i < 3; ++i) {
            enqueue(std::to_string(chance() % 4));
        }
        const bool is_rude = chance() % 4 == 0; // handlers are then cancelled at once
        auto run = db_.start(
            skein::run(queue_, handler,
                       {.concurrency = 1 + chance() % 4, .soft_deadline = is_rude ? 0s : 20s}));
        db_.poll(static_cast<int>(chance() % 150));
        run.cancel();
        db_.settle();
        ASSERT_TRUE(run.is_done()) << round;
        ASSERT_EQ(counts().processing, 0U) << round;
        ASSERT_EQ(counts().scheduled, 0U) << round;
    }
    auto last = start(handler);
    EXPECT_EQ(live_jobs(), 0U);
    stop(last);
    EXPECT_EQ(counts().dead, 0U) << "however often they were interrupted";
    EXPECT_EQ(ends.size(), 3 * rounds);
    for (const auto& [id, times] : ends) {
        EXPECT_EQ(times, 1) << id;
    }
}

TEST_F(WorkerStop, EndOfTheContextReleasesTheJobs)
{
    enqueue("1", {.max_attempts = 1});
    enqueue("2", {.max_attempts = 1});
    const auto handler = [](std::string_view) -> asio::awaitable<void> {
        asio::steady_timer never(co_await asio::this_coro::executor,
                                 asio::steady_timer::time_point::max());
        co_await never.async_wait(asio::use_awaitable);
    };
    {
        asio::io_context elsewhere;
        const operation<void> run(elsewhere, skein::run(queue_, handler, {.visibility = 3s}));
        for (int i = 0; i < 10; ++i) {
            elsewhere.restart();
            elsewhere.poll();
            db_.settle();
        }
        EXPECT_EQ(counts().processing, 2U);
    }
    db_.settle();
    EXPECT_EQ(counts().pending, 2U);
    for (int i = 0; i < 5; ++i) {
        db_.advance(1s);
    }
    EXPECT_EQ(counts().pending, 2U);
}

TEST_F(WorkerStop, OutcomeIsWrittenBeforeTheNextHandlerBlocksTheThread)
{
    for (int i = 0; i < 4; ++i) {
        enqueue();
    }
    support::manual_database other = db_.beside();
    std::vector<std::size_t> unfinished;
    const auto handler = [&](std::string_view) -> asio::awaitable<void> {
        unfinished.push_back(other.run(other.database().queue("q").counts()).processing);
        db_.clock().advance(1s); // as if it blocked the thread
        co_return;
    };
    auto run = start(handler);
    EXPECT_THAT(unfinished, ::testing::ElementsAre(4, 3, 2, 1));
    stop(run);
}

TEST_F(WorkerStop, BeginsNoHandlerAfterAStopWasRequested)
{
    for (int i = 0; i < 10; ++i) {
        enqueue("1", {.max_attempts = 1});
    }
    std::stop_source stopping;
    const auto handler = [&](job& /*held*/) -> asio::awaitable<void> {
        seen_.emplace_back("called");
        stopping.request_stop();
        co_return;
    };
    auto run = db_.launch(skein::run(queue_, handler, {}, stopping.get_token()));
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(seen_.size(), 1U);
    EXPECT_EQ(serve().size(), 9U) << "the others have lost no attempt";
}

class WorkerFailure : public conformance::worker_fixture {
protected:
    auto counting()
    {
        return [this](job&) -> asio::awaitable<void> {
            ++calls_;
            co_return;
        };
    }

    int calls_ = 0;
};

TEST_F(WorkerFailure, FatalErrorEndsTheWorkerAfterItsHandlers)
{
    enqueue();
    const auto handler = [this](job&) -> asio::awaitable<void> {
        ++calls_;
        co_await gate_.pass();
    };
    auto run = start(handler);
    db_.run(db_.database().close());
    EXPECT_FALSE(run.is_done());
    gate_.open();
    db_.settle();
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(run.error(), errc::closed);
}

TEST_F(WorkerFailure, FatalErrorEndsAnIdleWorkerAtOnce)
{
    auto run = start(counting());
    db_.run(db_.database().close());
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(run.error(), errc::closed);
    auto late = start(counting());
    ASSERT_TRUE(late.is_done());
    EXPECT_EQ(late.error(), errc::closed);
}

TEST_F(WorkerFailure, FatalErrorCancelsHandlersAtTheSoftDeadline)
{
    enqueue();
    const auto handler = [this](job&) -> asio::awaitable<void> { co_await gate_.pass(); };
    auto run = start(handler, {.soft_deadline = 10s, .hard_deadline = 20s});
    db_.run(db_.database().close());
    db_.advance(10s);
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(run.error(), errc::closed);
}

TEST_F(WorkerFailure, FatalErrorIsNoticedWhileAllSlotsAreBusy)
{
    enqueue();
    const auto handler = [this](job&) -> asio::awaitable<void> { co_await gate_.pass(); };
    auto run = start(handler, {.concurrency = 1, .soft_deadline = 10s, .hard_deadline = 20s});
    EXPECT_EQ(gate_.waiting(), 1);
    db_.run(db_.database().close());
    db_.advance(9s);
    EXPECT_FALSE(run.is_done());
    db_.advance(1s);
    ASSERT_TRUE(run.is_done());
    EXPECT_EQ(run.error(), errc::closed);
}

} // namespace
