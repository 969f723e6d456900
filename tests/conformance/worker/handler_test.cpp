#include "conformance/worker/worker_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// The forms that a handler can have, and its arguments.
class Handler : public conformance::worker_fixture {
protected:
    /// Enqueues one job, runs the handler, and expects that the job is done.
    template <class Function>
    void expect_done(const Function& handler, std::string_view payload)
    {
        const std::int64_t id = enqueue(payload);
        auto run = start(handler);
        EXPECT_EQ(state_of(id), "gone");
        stop(run);
    }

    std::vector<std::string> seen_;
};

TEST_F(Handler, TakesThePayloadAsText)
{
    const auto view = [this](std::string_view payload) -> asio::awaitable<void> {
        seen_.emplace_back(payload);
        co_return;
    };
    const auto string = [this](const std::string& payload) -> asio::awaitable<void> {
        seen_.push_back(payload);
        co_return;
    };
    expect_done(view, R"({ "a":1})");
    expect_done(string, R"("b")");
    EXPECT_THAT(seen_, ElementsAre(R"({ "a":1})", R"("b")"));
}

struct order {
    int number = 0;
    std::string item;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order, number, item)

TEST_F(Handler, TakesThePayloadAsAValue)
{
    const auto by_value = [this](order parsed_order) -> asio::awaitable<void> {
        seen_.push_back(std::to_string(parsed_order.number) + parsed_order.item);
        co_return;
    };
    const auto by_reference = [this](const order& parsed_order) -> asio::awaitable<void> {
        co_await db_.database().channel("c").notify("1"); // the value lives until the handler ends
        seen_.push_back(std::to_string(parsed_order.number) + parsed_order.item);
    };
    const order tea{7, "tea"};
    const order cup{8, "cup"};
    expect_done(by_value, nlohmann::json(tea).dump());
    expect_done(by_reference, nlohmann::json(cup).dump());
    EXPECT_THAT(seen_, ElementsAre("7tea", "8cup"));
}

TEST_F(Handler, TakesTheJob)
{
    const auto handler = [this](job& held) -> asio::awaitable<void> {
        seen_.emplace_back(held.payload());
        seen_.push_back(std::to_string(held.attempt()));
        co_return;
    };
    expect_done(handler, "7");
    EXPECT_THAT(seen_, ElementsAre("7", "1"));
}

TEST_F(Handler, TakesTheJobAndItsPayload)
{
    const auto handler = [this](job& held, order parsed_order) -> asio::awaitable<void> {
        seen_.push_back(std::string(held.queue()) + parsed_order.item);
        co_return;
    };
    expect_done(handler, R"({"number":7,"item":"tea"})");
    EXPECT_THAT(seen_, ElementsAre("qtea"));
}

std::vector<std::string> seen_by_function;

asio::awaitable<void> plain_function(std::string payload)
{
    seen_by_function.push_back(std::move(payload));
    co_return;
}

TEST_F(Handler, IsAFunctionOrAnythingThatCanBeCalled)
{
    seen_by_function.clear();
    expect_done(plain_function, "1");
    const std::function<asio::awaitable<void>(std::string)> wrapped = plain_function;
    expect_done(wrapped, "2");
    int calls = 0;
    auto counting = [&calls, own = 0](std::string_view) mutable -> asio::awaitable<void> {
        calls = ++own;
        co_return;
    };
    expect_done(counting, "3");
    EXPECT_THAT(seen_by_function, ElementsAre("1", "2"));
    EXPECT_EQ(calls, 1);
}

TEST_F(Handler, MayBeMovedInWhenItCannotBeCopied)
{
    const auto life = std::make_shared<int>(0);
    const auto part = [&] { return std::make_unique<std::shared_ptr<int>>(life); };
    const auto work = [&]() -> asio::awaitable<void> {
        auto counting = [own = part(), calls = 0](int) mutable -> asio::awaitable<void> {
            **own = ++calls; // all calls share its state
            co_return;
        };
        co_await skein::testing::drain(queue_, std::move(counting));

        auto timed = [own = part()](job&, const auto& next) -> asio::awaitable<void> {
            co_await next();
            **own += 10;
        };
        auto other = [own = part()](int) -> asio::awaitable<void> { co_return; };
        auto another = [own = part()](int) -> asio::awaitable<void> { co_return; };
        auto all = handlers(on<int>("other", std::move(other)), on("another", std::move(another)));
        co_await queue_.enqueue(of_kind("other", "3"));
        co_await skein::testing::drain(queue_, around(std::move(timed), std::move(all)));
    };
    enqueue("1");
    enqueue("2");
    db_.run(work());
    EXPECT_EQ(*life, 12);
    EXPECT_EQ(live_jobs(), 0U);
    EXPECT_EQ(life.use_count(), 1) << "each handler is destroyed once";
}

TEST_F(Handler, LivesUntilItsLastCallHasEnded)
{
    enqueue("1");
    auto life = std::make_shared<int>(0);
    const std::weak_ptr<int> watched = life;
    std::optional<support::operation<void>> run;
    {
        const auto handler = [this, life](job&) -> asio::awaitable<void> {
            co_await gate_.pass();
            ++*life;
        };
        run = start(handler);
    }
    life.reset();
    EXPECT_FALSE(watched.expired());
    gate_.open();
    db_.settle();
    ASSERT_FALSE(watched.expired());
    EXPECT_EQ(*watched.lock(), 1);
    stop(*run);
    EXPECT_TRUE(watched.expired());
}

TEST_F(Handler, IsCalledForAsManyJobsAtOnceAsThereAreSlots)
{
    for (int i = 0; i < 10; ++i) {
        enqueue();
    }
    const auto handler = [this](job&) -> asio::awaitable<void> { co_await gate_.pass(); };
    auto run = start(handler, {.concurrency = 4});
    EXPECT_EQ(gate_.waiting(), 4);
    EXPECT_EQ(counts().processing, 4U) << "nothing is claimed in advance";
    EXPECT_EQ(counts().pending, 6U);
    gate_.open();
    db_.settle();
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(Handler, GetsTheJobsOfSeveralQueuesInTheOrderOfTheirPreference)
{
    const skein::queue urgent = db_.database().queue("urgent");
    enqueue("1");
    enqueue("2");
    db_.run(urgent.enqueue("3"));
    const auto handler = [this](std::string_view payload) -> asio::awaitable<void> {
        seen_.emplace_back(payload);
        co_return;
    };
    const queue_choice both{urgent, queue_};
    auto run = db_.launch(skein::run(both, handler, {.concurrency = 1}));
    EXPECT_THAT(seen_, ElementsAre("3", "1", "2"));
    stop(run);
}

TEST_F(Handler, IsWokenByWhatIsEnqueuedLater)
{
    const auto handler = [this](std::string_view payload) -> asio::awaitable<void> {
        seen_.emplace_back(payload);
        co_return;
    };
    auto run = start(handler);
    enqueue("1");
    enqueue("2", {.due = 10s});
    EXPECT_THAT(seen_, ElementsAre("1"));
    db_.advance(10s);
    EXPECT_THAT(seen_, ElementsAre("1", "2"));
    stop(run);
}

TEST_F(Handler, InvalidOptionsAreRefused)
{
    const auto handler = [](job&) -> asio::awaitable<void> { co_return; };
    const auto refusal = [&](const worker_options& options) -> std::string {
        try {
            std::stop_source stopper;
            stopper.request_stop();
            db_.run(skein::run(queue_, handler, options, stopper.get_token()));
            return "accepted";
        } catch (const error& refused) {
            EXPECT_EQ(refused.code(), errc::invalid_argument);
            return refused.what();
        }
    };
    const duration no_number(std::numeric_limits<double>::quiet_NaN());
    using ::testing::HasSubstr;
    EXPECT_THAT(refusal({.concurrency = 0}), HasSubstr("concurrency: 0"));
    EXPECT_THAT(refusal({.concurrency = 1001}), HasSubstr("1 to 1000"));
    EXPECT_THAT(refusal({.visibility = 0s}), HasSubstr("visibility: "));
    EXPECT_THAT(refusal({.backoff = {.initial = -1s}}), HasSubstr("backoff.initial: "));
    EXPECT_THAT(refusal({.backoff = {.initial = 2s, .max = 1s}}), HasSubstr("backoff.max: "));
    EXPECT_THAT(refusal({.backoff = {.max = no_number}}), HasSubstr("backoff.max: "));
    EXPECT_THAT(refusal({.time_limit = 0s}), HasSubstr("time_limit: "));
    EXPECT_THAT(refusal({.soft_deadline = -1s}), HasSubstr("soft_deadline: "));
    EXPECT_THAT(refusal({.soft_deadline = no_number}), HasSubstr("soft_deadline: "));
    EXPECT_THAT(refusal({.soft_deadline = 2s, .hard_deadline = 1s}), HasSubstr("hard_deadline: "));
    EXPECT_THAT(refusal({.result_ttl = 0s}), HasSubstr("result_ttl: "));
    EXPECT_EQ(refusal({.concurrency = 1000,
                       .visibility = std::chrono::seconds::max(),
                       .backoff = {.initial = 0s, .max = duration::max()},
                       .time_limit = duration::max(),
                       .soft_deadline = duration::max(),
                       .hard_deadline = duration::max(),
                       .result_ttl = std::chrono::seconds::max()}),
              "accepted");
    const skein::queue momentary = db_.database().queue("momentary", {.visibility = 0s});
    EXPECT_THROW(support::throw_if_refused(skein::run(momentary, handler)), error);
}

TEST_F(Handler, RunsWithMaximumOptionValues)
{
    constexpr duration for_ever = duration::max();
    const std::int64_t id = enqueue("1");
    int calls = 0;
    const auto handler = [&](job&) -> asio::awaitable<void> {
        co_await gate_.pass();
        ++calls;
    };
    auto run = start(handler, {.visibility = std::chrono::seconds::max(),
                               .backoff = {.initial = 0s, .max = for_ever},
                               .time_limit = for_ever,
                               .soft_deadline = for_ever,
                               .hard_deadline = for_ever,
                               .result_ttl = std::chrono::seconds::max()});
    run.cancel();
    db_.advance(24h * 365 * 10);
    EXPECT_FALSE(run.is_done());
    gate_.open();
    db_.settle();
    EXPECT_TRUE(run.is_done());
    EXPECT_EQ(calls, 1);
    EXPECT_EQ(state_of(id), "gone");
}

} // namespace
