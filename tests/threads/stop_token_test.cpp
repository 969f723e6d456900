#include "conformance/worker/worker_fixture.hpp"
#include "support/asio.hpp"

#include <skein/json.hpp>

#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;

enum class handler_style { coroutine, plain_function };

/// Each occasion is tried with a coroutine, and with a plain function.
class StopToken : public conformance::worker_fixture,
                  public ::testing::WithParamInterface<handler_style> {
protected:
    /// Calls `occasion` while a handler works on a job, and expects that this fires the handler's
    /// token. The handler then throws.
    void interrupt(const worker_options& options, const std::function<void()>& occasion)
    {
        id_ = enqueue("1", {.max_attempts = 1});
        const auto provoke = [&] {
            EXPECT_FALSE(token_.stop_requested());
            occasion();
            EXPECT_TRUE(token_.stop_requested());
        };
        const auto coroutine = [this](int, std::stop_token token) -> asio::awaitable<void> {
            token_ = token;
            co_await gate_.pass();
        };
        const auto function = [&](int, std::stop_token token) {
            token_ = std::move(token);
            provoke();
            throw std::runtime_error("interrupted");
        };
        if (GetParam() == handler_style::coroutine) {
            run_ = start(coroutine, options);
            provoke();
        } else {
            run_ = start(blocking(pool_.get_executor(), function), options);
            EXPECT_EQ(pool_.poll(), 1U);
        }
        db_.settle();
    }

    asio::io_context pool_;
    std::optional<support::operation<void>> run_;
    std::stop_token token_;
    std::int64_t id_ = 0;
};

INSTANTIATE_TEST_SUITE_P(, StopToken,
                         ::testing::Values(handler_style::coroutine, handler_style::plain_function),
                         [](const auto& test) {
                             return test.param == handler_style::coroutine ? "OfACoroutine"
                                                                           : "OfAPlainFunction";
                         });

TEST_P(StopToken, FiresAtTheTimeLimit)
{
    interrupt({.time_limit = 5s}, [this] { db_.advance(5s); });
    EXPECT_EQ(state_of(id_), "dead: the time limit has passed");
    stop(*run_);
}

TEST_P(StopToken, FiresWhenTheJobIsAskedToStop)
{
    interrupt({}, [this] {
        EXPECT_TRUE(db_.run(queue_.request_stop(id_)));
        db_.advance(1s);
    });
    EXPECT_EQ(state_of(id_), "dead: the job was asked to stop");
    stop(*run_);
}

TEST_P(StopToken, FiresWhenTheLeaseIsLost)
{
    interrupt({}, [this] {
        EXPECT_TRUE(db_.run(queue_.cancel(id_)));
        db_.advance(1s);
    });
    EXPECT_EQ(live_jobs(), 0U);
    stop(*run_);
}

TEST_P(StopToken, FiresAtTheSoftDeadlineOfAShutdown)
{
    interrupt({.soft_deadline = 3s}, [this] {
        run_->cancel();
        db_.settle();
        db_.advance(2s);
        EXPECT_FALSE(token_.stop_requested());
        db_.advance(1s);
    });
    EXPECT_TRUE(run_->is_done());
    EXPECT_EQ(state_of(id_), "pending");
}

class StopTokenOfAHandler : public conformance::worker_fixture {};

TEST_F(StopTokenOfAHandler, BelongsToOneCall)
{
    const std::int64_t first = enqueue();
    enqueue();
    std::map<std::int64_t, std::stop_token> tokens;
    const auto handler = [&](job& held, std::stop_token token) -> asio::awaitable<void> {
        tokens[held.id()] = token;
        co_await gate_.pass();
    };
    auto run = start(handler);
    ASSERT_TRUE(db_.run(queue_.request_stop(first)));
    db_.advance(1s);
    gate_.open();
    db_.settle();
    stop(run);
    ASSERT_EQ(tokens.size(), 2U);
    for (const auto& [id, token] : tokens) {
        EXPECT_EQ(token.stop_requested(), id == first);
    }
}

TEST_F(StopTokenOfAHandler, FiresForAMessage)
{
    const skein::transport mails = db_.database().transport();
    db_.run(mails.publish("g", "1"));
    std::stop_token kept;
    const auto handler = [&](message&, int, std::stop_token token) -> asio::awaitable<void> {
        kept = token;
        co_await gate_.pass();
    };
    auto run = db_.launch(skein::run(mails, handler, {.soft_deadline = 0s}));
    EXPECT_FALSE(kept.stop_requested());
    stop(run);
    EXPECT_TRUE(kept.stop_requested());
}

} // namespace
