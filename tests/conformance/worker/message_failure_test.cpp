#include "conformance/worker/worker_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>

#include <algorithm>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using support::manual_database;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class MessageFailure : public conformance::worker_fixture {
protected:
    void publish(std::string_view group, std::string_view payload,
                 const publish_options& options = {})
    {
        db_.run(mails_.publish(group, payload, options));
    }

    template <class Handler>
    support::operation<void> work(const Handler& handler, message_worker_options options)
    {
        options.backoff = {.initial = 1s, .max = 8s};
        auto started = db_.launch(skein::run(mails_, handler, options));
        return started;
    }

    void pass(duration time) { db_.pass(time, 100ms); }

    std::vector<std::string> letters()
    {
        std::vector<std::string> found;
        for (const job_info& info : db_.run(queue_.dead_letters().list())) {
            found.push_back(info.payload + ": " + info.last_error.value_or("none"));
        }
        return found;
    }

    std::size_t messages() { return db_.run(mails_.counts()).messages; }

    skein::transport mails_ = db_.database().transport();
    const message_worker_options twice_{
        .failures = {.destination = to_dead_letters{"q"}, .max_attempts = 2}};
    std::vector<std::string> seen_;
};

TEST_F(MessageFailure, EndsInTheDeadLettersAfterItsLastAttemptAndTheGroupGoesOn)
{
    publish("a", "1");
    publish("a", "2");
    const auto handler = [this](std::string_view payload) -> asio::awaitable<void> {
        seen_.emplace_back(payload);
        if (payload == "1") {
            throw std::runtime_error("no " + std::to_string(seen_.size()));
        }
        co_return;
    };
    auto run = work(handler, twice_);
    pass(2s);
    EXPECT_THAT(seen_, ElementsAre("1", "1", "2"));
    EXPECT_THAT(letters(), ElementsAre("1: no 2"));
    EXPECT_EQ(db_.run(queue_.dead_letters().list()).at(0).attempts, 2);
    EXPECT_EQ(messages(), 0U);
    EXPECT_THAT(db_.warnings(), SizeIs(2)) << "one for each attempt";
    stop(run);
}

TEST_F(MessageFailure, PermanentFailureMovesTheMessageEvenWithoutAnAttemptLimit)
{
    publish("a", "not a number");
    publish("a", "7");
    publish("a", "8");
    int sum = 0;
    const auto handler = [&](int number) -> asio::awaitable<void> {
        if (number == 7) {
            throw permanent_failure("seven");
        }
        sum += number;
        co_return;
    };
    auto run = work(handler, {.failures = {.destination = to_dead_letters{"q"}}});
    EXPECT_EQ(sum, 8);
    EXPECT_THAT(letters(), ElementsAre(HasSubstr(R"("not a number": )"), "7: seven"));
    stop(run);
}

TEST_F(MessageFailure, MessageThatAlwaysKillsItsWorkerBecomesADeadLetter)
{
    publish("a", "1");
    publish("a", "2");
    for (int attempt = 0; attempt < 2; ++attempt) {
        message lost = db_.run(mails_.claim({.visibility = 10s}));
        static_cast<void>(lost.detach()); // as when its process dies
        db_.advance(11s);
    }
    const auto handler = [this](std::string_view payload) -> asio::awaitable<void> {
        seen_.emplace_back(payload);
        co_return;
    };
    auto run = work(handler, twice_);
    EXPECT_THAT(seen_, ElementsAre("2"));
    EXPECT_THAT(letters(),
                ElementsAre("1: max attempts exceeded: its worker died, or lost its lease"));
    stop(run);
}

TEST_F(MessageFailure, StopsAndSnoozesUseNoAttempt)
{
    publish("a", "1");
    int calls = 0;
    const auto handler = [&](std::string_view) -> asio::awaitable<void> {
        if (++calls % 2 == 1) {
            throw snooze(1s);
        }
        co_await gate_.pass();
    };
    for (int iteration = 0; iteration < 3; ++iteration) {
        auto run = work(handler, twice_);
        pass(1100ms);
        EXPECT_EQ(gate_.waiting(), 1);
        run.cancel();
        db_.settle();
        stop(run);
    }
    EXPECT_EQ(calls, 6);
    EXPECT_THAT(letters(), IsEmpty());
    EXPECT_EQ(messages(), 1U);
    EXPECT_EQ(db_.run(mails_.claim()).attempt(), 1);
}

TEST_F(MessageFailure, MessageThatFailsInTheDestinationGroupStaysThere)
{
    publish("a", "1");
    const auto handler = [this](message& held) -> asio::awaitable<void> {
        seen_.emplace_back(held.group());
        throw permanent_failure("no");
        co_return;
    };
    auto run = work(handler, {.failures = {.destination = to_group{"failed"}, .max_attempts = 1}});
    EXPECT_THAT(seen_, ElementsAre("a", "failed"));
    EXPECT_EQ(messages(), 1U);
    ASSERT_THAT(db_.warnings(), SizeIs(2));
    EXPECT_THAT(db_.warnings().back(),
                HasSubstr("message 2 has failed permanently; it and its group"));
    db_.advance(9s);
    EXPECT_THAT(seen_, ElementsAre("a", "failed", "failed"));
    EXPECT_EQ(messages(), 1U);
    stop(run);
}

TEST_F(MessageFailure, KeepsTheOrderOfItsGroupWithTwoWorkers)
{
    manual_database beside = db_.beside();
    constexpr int groups = 3;
    constexpr int each_has = 30;
    for (int number = 0; number < each_has; ++number) {
        for (int group = 0; group < groups; ++group) {
            publish(std::to_string(group), std::to_string(number));
        }
    }
    std::map<std::string, std::vector<int>> order;
    std::map<std::string, int> inside;
    const auto handler = [&](message& held, int number) -> asio::awaitable<void> {
        const std::string group(held.group());
        EXPECT_EQ(++inside[group], 1);
        order[group].push_back(number);
        co_await asio::post(asio::use_awaitable);
        --inside[group];
        if (number % 3 == 0) {
            throw permanent_failure("a multiple of three");
        }
    };
    auto local_run = db_.start(skein::run(mails_, handler, twice_));
    auto remote_run = beside.start(skein::run(beside.database().transport(), handler, twice_));
    for (int turn = 0; turn < 1000 && messages() != 0; ++turn) {
        db_.advance(1ms);
        beside.settle();
    }
    for (const auto& [group, numbers] : order) {
        EXPECT_THAT(numbers, SizeIs(each_has)) << group;
        EXPECT_TRUE(std::ranges::is_sorted(numbers)) << group;
    }
    EXPECT_THAT(letters(), SizeIs(groups * each_has / 3));
    remote_run.cancel();
    beside.settle();
    EXPECT_TRUE(remote_run.is_done());
    stop(local_run);
}

TEST_F(MessageFailure, WorkerTakesOnlyMessagesThatMatchItsFilter)
{
    publish("low", "low", {.priority = 0, .routing_key = "a"});
    publish("high", "high", {.priority = 3, .routing_key = "a"});
    publish("other", "other", {.priority = 3, .routing_key = "b"});
    publish("none", "none", {.priority = 3});
    const auto handler = [this](std::string_view payload) -> asio::awaitable<void> {
        seen_.emplace_back(payload);
        co_return;
    };
    const auto taken = [&](const message_worker_options& options) {
        seen_.clear();
        auto run = work(handler, options);
        stop(run);
        return seen_;
    };
    support::operation<void> run = [&] {
        std::vector<std::string> keys{"a"}; // owned from the call on
        return db_.start(
            skein::run(mails_, handler, {.min_priority = 1, .routing = {.keys = keys}}));
    }();
    db_.settle();
    EXPECT_THAT(seen_, ElementsAre("high"));
    stop(run);
    const std::vector<std::string> nothing;
    EXPECT_THAT(taken({.routing = {.keys = nothing}}), IsEmpty());
    EXPECT_THAT(taken({.routing = {.keys = nothing, .or_without_key = true}}), ElementsAre("none"));
    EXPECT_THAT(taken({}), ElementsAre("low", "other"));
}

TEST_F(MessageFailure, InvalidOptionsAreRefused)
{
    const auto handler = [](std::string_view) -> asio::awaitable<void> { co_return; };
    const auto start_with = [&](const message_worker_options& options) {
        return skein::run(mails_, handler, options);
    };
    expect_refused("there is no destination", [&] {
        const std::optional<message_destination> none;
        return start_with({.failures = {.destination = none, .max_attempts = 3}});
    });
    expect_refused("max_attempts: 0", [&] {
        return start_with({.failures = {.destination = to_dead_letters{"q"}, .max_attempts = 0}});
    });
    expect_refused("min_priority: 5", [&] { return start_with({.min_priority = 5}); });
}

} // namespace
