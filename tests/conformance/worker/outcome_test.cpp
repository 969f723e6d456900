#include "conformance/worker/worker_fixture.hpp"

#include <skein/json.hpp>

#include <algorithm>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// How a job ends, depending on how its handler ends.
class Outcome : public conformance::worker_fixture {
protected:
    /// Runs the handler on one job; the run goes on.
    template <class Handler>
    std::int64_t work(const Handler& handler, const enqueue_options& job_options = {},
                      const worker_options& options = {})
    {
        const std::int64_t id = enqueue("7", job_options);
        run_ = start(handler, options);
        return id;
    }

    std::optional<std::string> result_of(std::int64_t id)
    {
        return db_.run(db_.database().results().get(id));
    }

    /// In steps, so that one thing follows the other.
    void pass(duration time)
    {
        for (duration passed = 0s; passed < time; passed += 500ms) {
            db_.advance(500ms);
        }
    }

    /// Waits at the gate, whatever cancels it.
    asio::awaitable<void> wait_deaf()
    {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await gate_.pass();
    }

    std::optional<support::operation<void>> run_;
    std::vector<std::string> seen_;
};

TEST_F(Outcome, ReturningFinishesTheJob)
{
    const auto handler = [](job&) -> asio::awaitable<void> { co_return; };
    const std::int64_t id = work(handler);
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(result_of(id), std::nullopt);
}

TEST_F(Outcome, ReturnedValueIsStoredAsTheResult)
{
    const auto handler = [](int number) -> asio::awaitable<std::vector<int>> {
        co_return std::vector<int>{number, number + 1};
    };
    const std::int64_t id = work(handler, {}, {.result_ttl = 10s});
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(result_of(id), "[7,8]");
    db_.advance(10s);
    EXPECT_EQ(result_of(id), std::nullopt);
}

TEST_F(Outcome, ReachesAWaitForTheResult)
{
    const auto handler = [](int number) -> asio::awaitable<int> { co_return number * 2; };
    const std::int64_t id = enqueue("21");
    auto waiting = db_.start(db_.database().results().wait(id));
    run_ = start(handler);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().result, "42");
}

TEST_F(Outcome, ExceptionRetriesTheJobAfterTheBackoff)
{
    const auto handler = [](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw std::runtime_error("the server is down");
    };
    const std::int64_t id =
        work(handler, {.max_attempts = 5}, {.backoff = {.initial = 1s, .max = 1s}});
    EXPECT_EQ(state_of(id), "scheduled");
    const clock::wall_time due = info_of(id).run_at;
    EXPECT_GT(due, support::at(100));
    EXPECT_LE(due, support::at(101));
    EXPECT_EQ(info_of(id).attempts, 1);
    db_.advance(due - db_.now());
    EXPECT_EQ(info_of(id).attempts, 2);
}

TEST_F(Outcome, RetryDelayStaysWithinTheGrowingBackoff)
{
    const auto handler = [](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw std::runtime_error("no");
    };
    const std::int64_t id =
        work(handler, {.max_attempts = 20}, {.backoff = {.initial = 2s, .max = 60s}});
    for (std::chrono::seconds cap = 2s; cap <= 64s; cap *= 2) {
        const clock::wall_time due = info_of(id).run_at;
        EXPECT_GT(due, db_.now());
        EXPECT_LE(due, db_.now() + std::min(cap, 60s));
        db_.advance(due - db_.now());
    }
    EXPECT_EQ(info_of(id).attempts, 7);
}

TEST_F(Outcome, JitterIsSeededByTheClock)
{
    const auto handler = [](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw std::runtime_error("no");
    };
    const auto first_pause = [&] {
        const std::int64_t id = work(handler, {}, {.backoff = {.initial = 1h, .max = 1h}});
        stop(*run_);
        return info_of(id).run_at - db_.now();
    };
    const auto pause = first_pause();
    EXPECT_EQ(first_pause(), pause) << "so a test with a manual clock can be repeated";
    db_.advance(1us);
    EXPECT_NE(first_pause(), pause) << "so workers do not retry in step";
}

TEST_F(Outcome, ExceptionInTheLastAttemptMakesADeadLetterWithItsMessage)
{
    const auto handler = [](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw std::runtime_error("the server is \xff down");
    };
    const std::int64_t id = work(handler, {.max_attempts = 1});
    EXPECT_EQ(state_of(id), "dead: the server is \uFFFD down");
}

TEST_F(Outcome, ThrowingANonStandardTypeIsAFailure)
{
    const auto handler = [](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw 7;
    };
    const std::int64_t id = work(handler, {.max_attempts = 1});
    EXPECT_EQ(state_of(id), "dead: unknown exception");
}

/// An exception without a message of its own.
struct silent : std::exception {
    explicit silent(const char* said) : text(said) {}
    const char* what() const noexcept override { return text; }

    const char* text;
};

TEST_F(Outcome, ExceptionWithoutAMessageStillRecordsAnError)
{
    for (const char* text : {static_cast<const char*>(nullptr), ""}) {
        const auto handler = [text](job&) -> asio::awaitable<void> {
            co_await asio::this_coro::executor;
            throw silent(text);
        };
        const std::int64_t id = work(handler, {.max_attempts = 1});
        EXPECT_EQ(state_of(id), "dead: an exception without a message");
        stop(*run_);
    }
}

TEST_F(Outcome, HugeExceptionMessageIsTruncated)
{
    const auto handler = [](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw std::runtime_error(std::string(10'000'000, 'x'));
    };
    const std::int64_t id = work(handler, {.max_attempts = 1});
    EXPECT_EQ(state_of(id), "dead: " + std::string(4096, 'x'));
}

TEST_F(Outcome, PermanentFailureMakesADeadLetterAtOnce)
{
    const auto handler = [](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw permanent_failure("there is no such customer");
    };
    const std::int64_t id = work(handler, {.max_attempts = 5});
    EXPECT_EQ(state_of(id), "dead: there is no such customer");
}

TEST_F(Outcome, SnoozeDelaysTheJobAndUsesNoAttempt)
{
    int calls = 0;
    const auto handler = [&](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        if (++calls < 100) {
            throw snooze(1500ms);
        }
    };
    const std::int64_t id = work(handler, {.max_attempts = 1});
    EXPECT_EQ(state_of(id), "scheduled");
    EXPECT_EQ(info_of(id).run_at, db_.now() + 1500ms);
    for (int i = 1; i < 100; ++i) {
        db_.advance(2s);
    }
    EXPECT_EQ(calls, 100);
    EXPECT_EQ(state_of(id), "gone");
}

TEST_F(Outcome, UndecodablePayloadIsADeadLetterAndTheOthersGoOn)
{
    std::vector<std::int64_t> ids;
    for (const char* payload : {"1", "2", R"("three")", "4", "5"}) {
        ids.push_back(enqueue(payload));
    }
    int sum = 0;
    const auto handler = [&](int number) -> asio::awaitable<void> {
        sum += number;
        co_return;
    };
    run_ = start(handler, {.concurrency = 5});
    EXPECT_EQ(sum, 12);
    EXPECT_THAT(state_of(ids[2]), HasSubstr("dead: the payload cannot be decoded: "));
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(Outcome, IsLeftToAHandlerThatMovesTheJobAway)
{
    job kept;
    const auto handler = [&](job& held) -> asio::awaitable<void> {
        kept = std::move(held);
        co_return;
    };
    const std::int64_t id = work(handler);
    EXPECT_EQ(state_of(id), "processing");
    stop(*run_);
    EXPECT_EQ(state_of(id), "processing");
    EXPECT_TRUE(db_.run(kept.ack()));
    EXPECT_EQ(state_of(id), "gone");
}

TEST_F(Outcome, IsLeftToAHandlerThatDetachesTheJob)
{
    job_fence fence;
    const auto handler = [&](job& held) -> asio::awaitable<void> {
        fence = held.detach();
        co_return;
    };
    const std::int64_t id = work(handler);
    EXPECT_EQ(state_of(id), "processing");
    stop(*run_);
    EXPECT_TRUE(db_.run(db_.run(queue_.attach(fence)).value().ack()));
}

TEST_F(Outcome, FailureAfterTheHandlersOwnEndChangesNothing)
{
    const auto handler = [](job& held) -> asio::awaitable<void> {
        const bool is_ours = co_await held.ack();
        throw std::runtime_error(is_ours ? "too late" : "not ours");
    };
    const std::int64_t id = work(handler);
    EXPECT_EQ(state_of(id), "gone");
    stop(*run_);
}

TEST_F(Outcome, ExceededTimeLimitIsAFailure)
{
    const auto handler = [this](job&) -> asio::awaitable<void> { co_await gate_.pass(); };
    const std::int64_t id = work(handler, {.max_attempts = 1}, {.time_limit = 30s});
    db_.advance(29s);
    EXPECT_EQ(gate_.waiting(), 1);
    db_.advance(1s);
    EXPECT_EQ(gate_.waiting(), 0);
    EXPECT_EQ(state_of(id), "dead: the time limit has passed");
}

TEST_F(Outcome, TimeLimitCountsFromTheStartOfTheHandler)
{
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        if (held.payload() == "1") {
            db_.clock().advance(40s); // blocks the thread
            co_return;
        }
        co_await gate_.pass();
    };
    enqueue("1");
    enqueue("2");
    auto run = start(handler, {.concurrency = 2, .visibility = 5min, .time_limit = 30s});
    EXPECT_EQ(gate_.waiting(), 1);
    db_.advance(29s);
    EXPECT_EQ(gate_.waiting(), 1);
    db_.advance(1s);
    EXPECT_EQ(gate_.waiting(), 0);
    stop(run);
}

TEST_F(Outcome, HandlerThatIgnoresItsTimeLimitCanStillAcknowledge)
{
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await gate_.pass();
        co_await held.ack();
    };
    const std::int64_t id = work(handler, {.max_attempts = 1}, {.time_limit = 30s});
    db_.advance(60s);
    EXPECT_EQ(gate_.waiting(), 1);
    gate_.open();
    db_.settle();
    EXPECT_EQ(state_of(id), "gone");
}

TEST_F(Outcome, HandlerCanEnqueueFurtherJobs)
{
    const auto handler = [this](int number) -> asio::awaitable<void> {
        if (number > 0) {
            co_await queue_.enqueue(std::to_string(number - 1));
        }
    };
    work(handler);
    EXPECT_EQ(live_jobs(), 0U);
    EXPECT_EQ(db_.run(db_.database().inspect()).last_job, 8);
}

TEST_F(Outcome, EachFailedAttemptIsRecorded)
{
    const std::int64_t id = enqueue();
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        seen_.push_back(std::to_string(held.attempt()));
        if (held.attempt() < 3) {
            throw std::runtime_error("no " + seen_.back());
        }
        co_return;
    };
    auto run = start_retrying(handler);
    EXPECT_THAT(seen_, ElementsAre("1"));
    EXPECT_EQ(info_of(id).errors.at(0).text, "no 1");
    pass(5s);
    EXPECT_THAT(seen_, ElementsAre("1", "2", "3"));
    EXPECT_EQ(db_.run(queue_.find(id)), std::nullopt);
    stop(run);
}

TEST_F(Outcome, HandlerThatOutlastsItsTimeLimitIsRecordedWhenItEnds)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    enqueue("2");
    const auto handler = [this](job& held) {
        seen_.emplace_back(held.payload());
        return wait_deaf();
    };
    auto run = start_retrying(handler, {.concurrency = 1, .time_limit = 1s});
    db_.pass(5s, 1s);
    EXPECT_THAT(db_.warnings(), ::testing::IsEmpty());
    db_.advance(1s);
    EXPECT_THAT(db_.warnings(),
                ElementsAre(HasSubstr(
                    "the handler of job 1 of 'q' has not ended after its cancellation; it "
                    "keeps its lease and its slot until it does")));
    db_.pass(60s, 1s);
    EXPECT_THAT(seen_, ElementsAre("1")) << "it keeps its slot";
    EXPECT_GT(info_of(id).leased_until, db_.now()) << "it keeps its lease";
    gate_.open();
    db_.settle();
    EXPECT_THAT(seen_, ElementsAre("1", "2"));
    EXPECT_EQ(state_of(id), "dead: the time limit has passed");
    stop(run);
}

TEST_F(Outcome, HandlerThatOutlastsItsCancelledJobFreesItsSlotOnlyWhenItEnds)
{
    const std::int64_t id = enqueue("1");
    const std::int64_t next = enqueue("2");
    const auto handler = [this](job& /*held*/) { return wait_deaf(); };
    auto run = start_retrying(handler, {.concurrency = 1, .visibility = 30s});
    EXPECT_TRUE(db_.run(queue_.cancel(id)));
    db_.pass(15s, 1s);
    EXPECT_EQ(state_of(next), "pending");
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("job 1 of 'q' has not ended after its")));
    gate_.open();
    db_.settle();
    EXPECT_EQ(state_of(next), "gone");
    stop(run);
}

} // namespace
