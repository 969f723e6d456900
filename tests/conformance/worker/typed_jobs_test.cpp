#include "conformance/worker/worker_fixture.hpp"
#include "support/refusal.hpp"
#include "support/typed_payloads.hpp"

#include <skein/json.hpp>

#include <chrono>
#include <cstdint>
#include <limits>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace typed {

using namespace std::chrono_literals;

/// `Kind` has the member `kind`; the payload is a number.
template <class Kind>
struct numbered : Kind {
    int number = 0;

    friend void to_json(nlohmann::json& json, const numbered& value) { json = value.number; }
    friend void from_json(const nlohmann::json& json, numbered& value)
    {
        json.get_to(value.number);
    }
};

struct hurried_kind {
    static constexpr skein::job_kind kind{.name = "hurried", .max_attempts = 1, .time_limit = 2s};
};
struct patient_kind {
    static constexpr skein::job_kind kind{.name = "patient", .time_limit = skein::duration::max()};
};
struct eager_kind {
    static constexpr skein::job_kind kind{.name = "eager", .backoff = skein::backoff{0s, 0s}};
};
struct linear_kind {
    static constexpr skein::job_kind kind{
        .name = "linear",
        .max_attempts = 9,
        .backoff = [](std::int64_t failures) { return failures * 10s; },
        .time_limit = 5s};
};

/// Is not a number after the first failure, and throws after the second.
inline skein::duration faulty_pause(std::int64_t failures)
{
    if (failures > 1) {
        throw std::logic_error("no pause");
    }
    return skein::duration(std::numeric_limits<double>::quiet_NaN());
}
struct faulty_kind {
    static constexpr skein::job_kind kind{.name = "faulty", .backoff = faulty_pause};
};

using hurried = numbered<hurried_kind>;
using patient = numbered<patient_kind>;
using eager = numbered<eager_kind>;
using linear = numbered<linear_kind>;
using faulty = numbered<faulty_kind>;

/// Its own JSON looks like an envelope.
struct forwarded {
    std::string kind;
    int payload = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(forwarded, kind, payload)

/// `support::resize` before it had a kind. It accepts any object, as the guide advises.
struct old_resize {
    int width = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(old_resize, width)

/// Has no kind, and looks like an envelope.
struct webhook {
    std::string kind;
    int payload = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(webhook, kind, payload)

} // namespace typed

template <>
inline constexpr skein::job_kind skein::job_kind_of<typed::forwarded>{.name = "forwarded"};

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// Jobs whose types declare their kind.
class TypedJobs : public conformance::worker_fixture {
protected:
    static constexpr std::string_view stored_resize = R"({"kind":"resize","payload":{"width":8}})";

    template <class Value>
    std::int64_t add(const Value& value, const enqueue_options& options = {})
    {
        return db_.run(queue_.enqueue(value, options)).id;
    }

    /// "<priority> <max_attempts>" of a job, which must hold `resize_`.
    std::string options_of(std::int64_t id)
    {
        const job_info info = info_of(id);
        EXPECT_EQ(info.payload, stored_resize);
        return std::to_string(info.priority) + " " + std::to_string(info.max_attempts);
    }

    /// How many seconds a job still has to wait, rounded up because of the jitter.
    std::int64_t pause_of(std::int64_t id)
    {
        return std::chrono::ceil<std::chrono::seconds>(info_of(id).run_at - db_.now()).count();
    }

    template <class Value>
    auto waiting()
    {
        return [this](Value /*value*/) -> asio::awaitable<void> { co_await gate_.pass(); };
    }

    template <class Value>
    auto failing()
    {
        return [this](Value /*value*/) -> asio::awaitable<void> {
            ++calls_;
            throw std::runtime_error("no");
            co_return;
        };
    }

    const support::resize resize_{8};
    std::vector<std::string> seen_;
    int calls_ = 0;
};

TEST_F(TypedJobs, TakeTheirKindAndDefaultsFromTheType)
{
    EXPECT_EQ(options_of(add(resize_)), "4 7");
    const job claimed = claim();
    EXPECT_EQ(claimed.kind(), "resize");
    EXPECT_EQ(claimed.payload<support::resize>().width, 8);
    EXPECT_EQ(claimed.payload<std::string>(), stored_resize);
}

TEST_F(TypedJobs, PreferTheCallToTheTypeAndTheTypeToTheQueue)
{
    queue_ = db_.database().queue("q", {.max_attempts = 20});
    EXPECT_EQ(options_of(add(resize_, {.priority = 0, .max_attempts = 3})), "0 3");
    EXPECT_EQ(options_of(add(resize_, {.priority = 1})), "1 7");
    const job_info without_defaults = info_of(add(typed::eager()));
    EXPECT_EQ(without_defaults.priority, 0);
    EXPECT_EQ(without_defaults.max_attempts, 20);
}

TEST_F(TypedJobs, HaveTheirDefaultsInBatchesAndTransactions)
{
    const std::vector<support::resize> values{resize_};
    const std::vector<new_job> jobs{{resize_}, {resize_, {.priority = 0}}};
    EXPECT_EQ(options_of(db_.run(queue_.enqueue_many(values)).at(0).id), "4 7");
    const std::vector<enqueued_job> batch = db_.run(queue_.enqueue_many(jobs));
    EXPECT_EQ(options_of(batch.at(0).id), "4 7");
    EXPECT_EQ(options_of(batch.at(1).id), "0 7");
    const auto one = [&](transaction& tx) { return queue_.enqueue(tx, resize_).id; };
    const auto many = [&](transaction& tx) { return queue_.enqueue_many(tx, values).at(0).id; };
    EXPECT_EQ(options_of(db_.run(db_.database().transaction(one))), "4 7");
    EXPECT_EQ(options_of(db_.run(db_.database().transaction(many))), "4 7");
}

TEST_F(TypedJobs, HaveTheirDefaultsInSchedules)
{
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("plain", "q", "@every 1d", resize_));
    const auto write = [&](transaction& tx) {
        schedules.add(tx, "own", "q", "@every 1d", resize_, {.max_attempts = 3});
    };
    db_.run(db_.database().transaction(write));
    EXPECT_EQ(options_of(db_.run(schedules.run_now("plain")).value().id), "4 7");
    EXPECT_EQ(options_of(db_.run(schedules.run_now("own")).value().id), "4 3");
}

TEST_F(TypedJobs, KeepTheirOptionsWhenOnlyThePayloadChanges)
{
    const std::int64_t id = enqueue("1");
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = resize_})));
    EXPECT_EQ(options_of(id), "0 3");
}

TEST_F(TypedJobs, AreNotDecodedAsAnotherKind)
{
    add(typed::eager());
    const job claimed = claim();
    support::expect_refused(errc::invalid_payload, R"(of the kind "eager"; expected "linear")",
                            [&] { return claimed.payload<typed::linear>(); });
}

TEST_F(TypedJobs, ReportTheirKind)
{
    add(typed::hurried());
    EXPECT_EQ(claim().kind(), "hurried");
    enqueue(R"({"kind":"no payload"})", {.priority = 1});
    EXPECT_EQ(claim().kind(), "");
}

TEST_F(TypedJobs, GoToTheHandlerOfTheirType)
{
    add(resize_);
    add(typed::forwarded{"resize", 5});
    enqueue(R"({"payload":6,"kind":"late"})");
    const auto scale = [this](const support::resize& work) -> asio::awaitable<void> {
        seen_.push_back(std::to_string(work.width));
        co_return;
    };
    const auto pass_on = [this](job&, typed::forwarded work) -> asio::awaitable<void> {
        seen_.push_back(work.kind + " " + std::to_string(work.payload));
        co_return;
    };
    const auto note = [this](std::string payload) -> asio::awaitable<void> {
        seen_.push_back(std::move(payload));
        co_return;
    };
    std::vector<std::string> kinds;
    const auto watch = [&](job& held, const auto& next) -> asio::awaitable<void> {
        kinds.push_back(held.kind());
        co_await next();
    };
    auto run = start(handlers(scale, around(watch, pass_on), on("late", note)), {.concurrency = 1});
    stop(run);
    EXPECT_THAT(seen_, ElementsAre("8", "resize 5", "6"));
    EXPECT_THAT(kinds, ElementsAre("forwarded"));
    support::expect_refused("the kind \"resize\" has two",
                            [&] { return handlers(scale, on("resize", note)); });
}

TEST_F(TypedJobs, SingleHandlerAcceptsBarePayloadsButNoOtherKind)
{
    add(resize_);
    enqueue(R"({"width":9})");
    const std::int64_t other = enqueue(R"({"kind":"crop","payload":{"width":1}})");
    const auto scale = [this](support::resize work) -> asio::awaitable<void> {
        seen_.push_back(std::to_string(work.width));
        co_return;
    };
    auto run = start_retrying(scale);
    stop(run);
    EXPECT_THAT(seen_, ElementsAre("8", "9"));
    EXPECT_EQ(state_of(other), "scheduled") << "a newer worker may know it";
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr(R"(no handler for the kind "crop")")));
}

TEST_F(TypedJobs, AreGivenBackByAHandlerWhoseTypeHasNoKind)
{
    const auto expect_given_back = [this](const auto& handler) {
        const std::int64_t id = add(resize_);
        auto run = start_retrying(handler);
        stop(run);
        ASSERT_EQ(state_of(id), "scheduled") << "a newer worker may know it";
        EXPECT_EQ(info_of(id).attempts, 0);
        EXPECT_THAT(db_.warnings().back(), HasSubstr(R"(of the kind "resize")"));
    };
    expect_given_back(failing<typed::old_resize>());
    expect_given_back(failing<int>());
    expect_given_back(failing<support::raw_bytes>());
    expect_given_back(handlers(failing<typed::eager>(), otherwise(failing<typed::old_resize>())));
    EXPECT_EQ(calls_, 0);
}

TEST_F(TypedJobs, AreNotDecodedAsATypeWithoutAKind)
{
    using typed::old_resize;
    const auto expect_refused = [](support::attempted_call call) {
        support::expect_refused(errc::invalid_payload, "declares no job_kind", call);
    };
    add(resize_);
    const job claimed = claim();
    expect_refused([&] { return claimed.payload<old_resize>(); });
    expect_refused([&] { return decode_payload<old_resize>(stored_resize); });

    const transport messages = db_.database().transport();
    db_.run(messages.publish("g", resize_));
    const message item = db_.run(messages.claim());
    expect_refused([&] { return item.payload<old_resize>(); });

    const stream events = db_.database().stream("t");
    db_.run(events.publish(resize_));
    const stream_event event = db_.run(events.read_since(0, 1)).at(0);
    expect_refused([&] { return event.value<old_resize>(); });
}

TEST_F(TypedJobs, TypeWithoutAKindCanDecodeTheEnvelopeFieldsItself)
{
    EXPECT_EQ(decode_payload<nlohmann::json>(stored_resize).dump(), stored_resize);
    EXPECT_EQ(decode_payload<typed::old_resize>(R"({"kind":"wide","width":3})").width, 3);
    add(typed::webhook{"push", 5});
    const auto note = [this](typed::webhook hook) -> asio::awaitable<void> {
        seen_.push_back(hook.kind + " " + std::to_string(hook.payload));
        co_return;
    };
    auto run = start(note);
    stop(run);
    EXPECT_THAT(seen_, ElementsAre("push 5"));
}

TEST_F(TypedJobs, HaveTheTimeLimitOfTheirKind)
{
    const std::int64_t hurried = add(typed::hurried());
    const std::int64_t ordinary = add(resize_, {.max_attempts = 1});
    const std::int64_t patient = add(typed::patient());
    const auto pass = [](job&, const auto& next) -> asio::awaitable<void> { co_await next(); };
    auto run = start(around(pass, handlers(waiting<typed::hurried>(), waiting<support::resize>(),
                                           waiting<typed::patient>())),
                     {.time_limit = 4s});
    db_.advance(1999ms);
    EXPECT_EQ(state_of(hurried), "processing");
    db_.advance(1ms);
    EXPECT_EQ(state_of(hurried), "dead: the time limit has passed");
    EXPECT_EQ(state_of(ordinary), "processing");
    db_.advance(2s);
    EXPECT_EQ(state_of(ordinary), "dead: the time limit has passed");
    db_.advance(60s);
    EXPECT_EQ(state_of(patient), "processing");
    gate_.open();
    stop(run);
}

TEST_F(TypedJobs, HaveTheBackoffOfTheirKind)
{
    const std::int64_t eager = add(typed::eager());
    const std::int64_t ordinary = add(resize_);
    auto run = start_retrying(handlers(failing<typed::eager>(), failing<support::resize>()));
    stop(run);
    EXPECT_EQ(state_of(eager), "dead: no");
    EXPECT_EQ(pause_of(ordinary), 1);
}

TEST_F(TypedJobs, BackoffFunctionSetsTheDelayAndCountsOnlyFailures)
{
    const std::int64_t id = add(typed::linear());
    EXPECT_TRUE(db_.run(claim().snooze(0s)));
    EXPECT_TRUE(db_.run(claim().release()));
    auto run = start(failing<typed::linear>());
    EXPECT_EQ(pause_of(id), 10);
    db_.advance(10s);
    EXPECT_EQ(pause_of(id), 20);
    stop(run);

    db_.advance(20s);
    auto slow_run = start(waiting<typed::linear>());
    db_.advance(5s);
    EXPECT_EQ(pause_of(id), 30) << "a time limit is a failure, too";
    stop(slow_run);
}

TEST_F(TypedJobs, FaultyBackoffFunctionFallsBackToTheBackoffOfTheWorker)
{
    const std::int64_t id = add(typed::faulty());
    auto run = start_retrying(failing<typed::faulty>());
    stop(run);
    EXPECT_EQ(calls_, 2);
    EXPECT_EQ(pause_of(id), 1) << "the worker's backoff";
}

TEST_F(TypedJobs, MayBeMessages)
{
    const transport messages = db_.database().transport();
    const typed::linear value;
    db_.run(messages.publish("g", value));
    message held = db_.run(messages.claim());
    EXPECT_EQ(held.kind(), "linear");
    db_.run(held.snooze());
    auto run = db_.launch(skein::run(messages, handlers(failing<typed::linear>())));
    for (const duration pause : {10s, 20s}) {
        const int earlier_calls = calls_;
        db_.advance(pause - 100ms);
        EXPECT_EQ(calls_, earlier_calls);
        db_.advance(200ms);
        EXPECT_EQ(calls_, earlier_calls + 1);
    }
    stop(run);
}

} // namespace
