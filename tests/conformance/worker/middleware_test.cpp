#include "conformance/worker/worker_fixture.hpp"

#include <skein/json.hpp>

#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class Middleware : public conformance::worker_fixture {
protected:
    /// Enqueues one job and runs the handler on it.
    template <class Handler>
    std::int64_t work(const Handler& handler, std::string_view payload = "7")
    {
        const std::int64_t id = enqueue(payload, {.max_attempts = 1});
        auto run = start(handler);
        stop(run);
        return id;
    }

    std::optional<std::string> result_of(std::int64_t id)
    {
        return db_.run(db_.database().results().get(id));
    }

    /// Records when it begins and ends.
    auto noting(std::string name)
    {
        return [this, name](job&, const auto& next) -> asio::awaitable<void> {
            seen_.push_back("before " + name);
            co_await next();
            seen_.push_back("after " + name);
        };
    }

    std::vector<std::string> seen_;
};

TEST_F(Middleware, ActsBeforeAndAfterTheHandlerAndKeepsItsResult)
{
    const auto handler = [this](int number) -> asio::awaitable<int> {
        co_await db_.database().channel("c").notify("1");
        seen_.push_back("handler");
        co_return number + 1;
    };
    const auto outer = noting("outer");
    const auto inner = noting("inner");
    const std::int64_t id = work(around(outer, around(inner, handler)));
    EXPECT_THAT(seen_, ElementsAre("before outer", "before inner", "handler", "after inner",
                                   "after outer"));
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(result_of(id), "8");
}

TEST_F(Middleware, CanWrapAHandlerSetAndASingleHandlerInTheSet)
{
    const auto handler = [this](std::string_view payload) -> asio::awaitable<void> {
        seen_.emplace_back(payload);
        co_return;
    };
    const auto every = noting("every");
    const auto one = noting("one");
    const auto noted = around(one, handler);
    const auto all = handlers(on<std::string_view>("a", noted), on("b", handler));
    work(around(every, all), of_kind("a", "1"));
    work(around(every, all), of_kind("b", "2"));
    EXPECT_THAT(seen_, ElementsAre("before every", "before one", "1", "after one", "after every",
                                   "before every", "2", "after every"));
}

TEST_F(Middleware, CanPropagateSwallowOrReplaceAHandlersException)
{
    const auto failing = [](int number) -> asio::awaitable<int> {
        if (number == 7) {
            throw std::runtime_error("no");
        }
        co_return number;
    };
    const auto catching = [this](job&, const auto& next) -> asio::awaitable<void> {
        try {
            co_await next();
        } catch (const std::exception& failure) {
            seen_.emplace_back(failure.what());
        }
    };
    const auto renaming = [](job&, const auto& next) -> asio::awaitable<void> {
        try {
            co_await next();
        } catch (const std::exception& failure) {
            throw permanent_failure("again " + std::string(failure.what()));
        }
    };
    const auto seeing = noting("it");
    EXPECT_EQ(state_of(work(around(seeing, failing))), "dead: no");
    EXPECT_THAT(seen_, ElementsAre("before it"));
    seen_.clear();
    const std::int64_t caught = work(around(catching, failing));
    EXPECT_EQ(state_of(caught), "gone");
    EXPECT_EQ(result_of(caught), std::nullopt);
    EXPECT_THAT(seen_, ElementsAre("no"));
    EXPECT_EQ(state_of(work(around(renaming, failing))), "dead: again no");
    work(around(catching, failing), R"("no number")");
    EXPECT_THAT(seen_.back(), ::testing::HasSubstr("the payload cannot be decoded"));
}

TEST_F(Middleware, MayFailAfterTheHandlerHasReturned)
{
    const auto handler = [](int number) -> asio::awaitable<int> { co_return number; };
    const auto late = [](job&, const auto& next) -> asio::awaitable<void> {
        co_await next();
        throw std::runtime_error("late");
    };
    const std::int64_t id = work(around(late, handler));
    EXPECT_EQ(state_of(id), "dead: late");
    EXPECT_EQ(result_of(id), std::nullopt);
}

TEST_F(Middleware, NeedNotCallTheHandlerOrMayCallItAgain)
{
    int calls = 0;
    const auto handler = [&](int) -> asio::awaitable<int> {
        if (++calls == 1) {
            throw std::runtime_error("the first time");
        }
        co_return calls;
    };
    const auto skipping = [](job&, const auto&) -> asio::awaitable<void> { co_return; };
    const auto twice =
        [](job&, const std::function<asio::awaitable<void>()>& next) -> asio::awaitable<void> {
        bool has_failed = false;
        try {
            co_await next();
        } catch (const std::runtime_error&) {
            has_failed = true;
        }
        if (has_failed) {
            co_await next();
        }
    };
    EXPECT_EQ(state_of(work(around(skipping, handler))), "gone");
    EXPECT_EQ(calls, 0);
    const std::int64_t id = work(around(twice, handler));
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(result_of(id), "2");
}

TEST_F(Middleware, MaySettleTheJobAndPutItOff)
{
    const auto handler = [](int) -> asio::awaitable<void> { co_return; };
    const auto settling = [this](job& held, const auto& next) -> asio::awaitable<void> {
        co_await next();
        const auto done = [&](transaction& tx) {
            queue_.enqueue(tx, "8", {.due = 10s});
            held.ack(tx);
        };
        co_await db_.database().transaction(done);
    };
    const auto later = [](job&, const auto&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw snooze(10s);
    };
    EXPECT_EQ(state_of(work(around(settling, handler))), "gone");
    EXPECT_EQ(counts().scheduled, 1U);
    EXPECT_EQ(state_of(work(around(later, handler))), "scheduled");
}

TEST_F(Middleware, IsCancelledWithItsHandler)
{
    const auto handler = [this](int) -> asio::awaitable<void> { co_await gate_.pass(); };
    const auto watching = [this](job&, const auto& next) -> asio::awaitable<void> {
        try {
            co_await next();
        } catch (const skein::asio_system_error& failure) {
            EXPECT_EQ(failure.code(), support::operation_aborted);
            seen_.emplace_back("cancelled");
            throw;
        }
    };
    const std::int64_t id = enqueue("7");
    auto run = start(around(watching, handler), {.time_limit = 5s});
    EXPECT_EQ(gate_.waiting(), 1);
    db_.advance(5s);
    EXPECT_THAT(seen_, ElementsAre("cancelled"));
    EXPECT_EQ(state_of(id), "scheduled");
    stop(run);
}

TEST_F(Middleware, ServesTransportsToo)
{
    const skein::transport mails = db_.database().transport();
    db_.run(mails.publish("a", "7"));
    const auto handler = [this](int number) -> asio::awaitable<void> {
        seen_.push_back(std::to_string(number));
        co_return;
    };
    const auto naming = [this](message& held, const auto& next) -> asio::awaitable<void> {
        seen_.emplace_back(held.group());
        co_await next();
    };
    auto run = db_.launch(skein::run(mails, around(naming, handler)));
    EXPECT_THAT(seen_, ElementsAre("a", "7"));
    EXPECT_EQ(db_.run(mails.counts()).messages, 0U);
    stop(run);
}

} // namespace
