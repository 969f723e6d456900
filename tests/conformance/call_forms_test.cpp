// Arguments may be written in the call, as temporaries, braced lists and move-only lambdas.

#include "conformance/queue_fixture.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <expected>
#include <format>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace {

using namespace skein;
using namespace std::chrono_literals;
using ::testing::ElementsAre;

struct order_line {
    std::string item;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order_line, item)

class CallForms : public conformance::queue_fixture {
protected:
    /// A lambda that owns this cannot be copied, although every trait says that it can.
    static std::vector<std::unique_ptr<int>> owned(int number)
    {
        std::vector<std::unique_ptr<int>> numbers;
        numbers.push_back(std::make_unique<int>(number));
        return numbers;
    }

    const database handles_ = db_.database();
    const transport chat_ = handles_.transport("chat");
};

TEST_F(CallForms, IncludeHeadersIdsAndPayloadsInOptions)
{
    const std::int64_t first = enqueue();
    const std::int64_t second = enqueue();
    const auto produce = [&]() -> asio::awaitable<std::int64_t> {
        const auto added = co_await queue_.enqueue(order_line{"wool"},
                                                   {.unique = {.key = std::format("{}", first)},
                                                    .headers = {{"trace", "a long trace id"}},
                                                    .after = {first, second}});
        EXPECT_TRUE(co_await queue_.change(added.id, {.payload = order_line{"a spinning wheel"}}));
        co_return added.id;
    };
    const job_info info = info_of(db_.run(produce()));
    EXPECT_EQ(info.state, job_state::suspended);
    EXPECT_EQ(info.payload, R"({"item":"a spinning wheel"})");
    EXPECT_EQ(info.headers, (headers{{"trace", "a long trace id"}}));
}

TEST_F(CallForms, IncludeRoutingKeysAndDestinations)
{
    const auto work = [&]() -> asio::awaitable<void> {
        co_await chat_.publish_many({{"a", "1"}});
        co_await chat_.publish_many(
            {{"b", "2", {.routing_key = "gpu"}}, {"c", "3", {.routing_key = "tpu"}}});
        message held = co_await chat_.claim({.routing = {.keys = {"gpu"}}});
        EXPECT_TRUE(co_await held.fail("no card", to_dead_letters{std::format("{}-dead", "chat")}));
        held = co_await chat_.claim({.routing = {.keys = {"gpu", "tpu"}}});
        EXPECT_EQ(held.payload(), "3");
        EXPECT_TRUE(co_await held.ack());
    };
    db_.run(work());
    EXPECT_EQ(db_.run(handles_.queue("chat-dead").dead_letters().list()).at(0).payload, "2");
    EXPECT_EQ(db_.run(handles_.transport({.prefix = "chat"}).counts()).messages, 1U);
    EXPECT_EQ(db_.run(handles_.transport({}).counts()).messages, 0U);
}

TEST_F(CallForms, IncludeListsOfPayloads)
{
    const auto produce = [&]() -> asio::awaitable<void> {
        co_await queue_.enqueue_many({});
        co_await queue_.enqueue_many({"1", "2"});
        co_await queue_.enqueue_many({order_line{"wool"}});
        co_await queue_.enqueue_many({{"3"}, {"0", {.priority = 1}}});
    };
    db_.run(produce());
    EXPECT_THAT(serve(), ElementsAre("0", "1", "2", R"({"item":"wool"})", "3"));
}

TEST_F(CallForms, IncludeListsOfIds)
{
    const std::int64_t done = enqueue();
    const std::int64_t cancelled = enqueue();
    EXPECT_TRUE(db_.run(queue_.cancel(cancelled)));
    serve();
    std::vector<job_outcome> outcomes;
    enqueue();
    db_.run(skein::testing::drain(queue_, [&](job& parent) -> asio::awaitable<void> {
        for (const job_end& end : co_await parent.wait_all({cancelled, done})) {
            outcomes.push_back(end.outcome);
        }
        outcomes.push_back(
            (co_await parent.wait_all({done}, 1h)).at(0).value_or(job_end()).outcome);
    }));
    EXPECT_THAT(outcomes,
                ElementsAre(job_outcome::cancelled, job_outcome::finished, job_outcome::finished));
    EXPECT_EQ(db_.run(handles_.results().wait_many({done, cancelled})).size(), 2U);
    EXPECT_EQ(db_.run(handles_.results().wait_many_within(0s, {done})).size(), 1U);
}

TEST_F(CallForms, IncludeMoveOnlyCallbacks)
{
    std::vector<int> seen;
    const auto work = [&]() -> asio::awaitable<void> {
        co_await handles_.transaction(
            [&, own = owned(1)](transaction& tx) { queue_.enqueue(tx, *own[0]); });
        seen.push_back(
            co_await handles_.transaction([own = owned(2)](transaction&) { return *own[0]; }));
        seen.push_back(
            co_await handles_.read([own = owned(3)](read_transaction&) { return *own[0]; }));
        co_await queue_.cancel_many({.all = true}, [&, own = owned(4)](std::size_t count) {
            seen.resize(3);
            seen[2] = *own[0] * static_cast<int>(count);
        });
        co_await queue_.enqueue("1");
        co_await queue_.cancel_many({.all = true}, std::function<void(std::size_t)>());
    };
    db_.run(work());
    EXPECT_THAT(seen, ElementsAre(2, 3, 4));
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(CallForms, IncludeMoveOnlySteps)
{
    std::vector<int> seen;
    enqueue();
    db_.run(skein::testing::drain(queue_, [&](job& held) -> asio::awaitable<void> {
        seen.push_back(co_await held.step("plain", [own = owned(1)] { return *own[0]; }));
        seen.push_back(
            co_await held.step("in tx", [own = owned(2)](transaction&) { return *own[0]; }));
        seen.push_back(co_await held.step(
            "awaited", [own = owned(3)]() -> asio::awaitable<int> { co_return *own[0]; }));
    }));
    EXPECT_THAT(seen, ElementsAre(1, 2, 3));
}

TEST_F(CallForms, IncludeAStopWithoutOptions)
{
    enqueue();
    db_.run(chat_.publish("g", "1"));
    db_.run(handles_.stream("t").publish("1"));
    int calls = 0;
    const auto count = [&](std::string_view /*payload*/) -> asio::awaitable<void> {
        ++calls;
        co_return;
    };
    auto sink = [&, own = owned(1)](std::string_view, const stream_event&) { return count(""); };
    std::stop_source stopper;
    const std::stop_token stop = stopper.get_token();
    auto jobs = db_.launch(run(queue_, count, stop));
    auto messages = db_.launch(run(chat_, count, stop));
    auto events = db_.launch(handles_.stream("t").relay("r", std::move(sink), stop));
    auto upkeep = db_.launch(handles_.maintain(stop));
    EXPECT_EQ(calls, 3);
    EXPECT_FALSE(jobs.is_done() || messages.is_done() || events.is_done() || upkeep.is_done());
    stopper.request_stop();
    db_.settle();
    EXPECT_TRUE(jobs.is_done() && messages.is_done() && events.is_done() && upkeep.is_done());
}

TEST_F(CallForms, IncludeAnExpectedResultAsACondition)
{
    const auto id_of = [&](const char* payload) -> asio::awaitable<std::int64_t> {
        if (auto added = co_await as_expected(queue_.enqueue(payload))) {
            co_return added->id;
        }
        co_return -1;
    };
    EXPECT_EQ(db_.run(id_of("1")), 1);
    EXPECT_EQ(db_.run(id_of("not JSON")), -1);
    EXPECT_THROW(*db_.run(as_expected(queue_.enqueue("not JSON"))), error);
}

TEST_F(CallForms, IncludeAStandardExpected)
{
    enqueue();
    std::expected<job, std::exception_ptr> claimed = db_.run(as_expected(queue_.claim()));
    EXPECT_EQ(claimed.value().id(), 1);

    const auto missed = db_.run(as_expected(queue_.cancel(7)));
    const std::expected<bool, std::exception_ptr> cancelled{missed};
    EXPECT_EQ(cancelled, false);

    const std::expected<void, std::error_code> pinged = db_.run(as_expected(db_.database().ping()));
    EXPECT_TRUE(pinged.has_value());

    const auto failed = db_.run(as_expected(queue_.enqueue("not JSON")));
    const std::expected<enqueued_job, std::error_code> by_code = failed;
    EXPECT_EQ(by_code.error(), errc::invalid_payload);
    const std::expected<enqueued_job, std::exception_ptr> by_exception = failed;
    EXPECT_THROW(std::rethrow_exception(by_exception.error()), error);
}

} // namespace
