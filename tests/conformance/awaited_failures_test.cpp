#include "conformance/queue_fixture.hpp"
#include "support/asio.hpp"

#include <skein/testing/drain.hpp>

#include <exception>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace {

/// A value whose codec throws an exception that is not skein's.
struct unencodable_value {};

} // namespace

template <>
struct skein::payload_codec<unencodable_value> {
    static constexpr payload_format format = payload_format::json;
    static std::string encode(const unencodable_value& /*value*/)
    {
        throw std::domain_error("no text");
    }
};

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// Captured by a callback, a handler or a sink, it throws when skein copies that.
struct uncopyable_capture {
    uncopyable_capture() = default;
    uncopyable_capture(const uncopyable_capture& /*other*/) { throw std::domain_error("no copy"); }
    uncopyable_capture& operator=(const uncopyable_capture&) = delete;
    ~uncopyable_capture() = default;
};

/// The calls in these tests are made outside any `try`, so one that throws fails its test.
class AwaitedFailure : public conformance::queue_fixture {
protected:
    /// An operation without its result, since `co_spawn` takes long to compile for each type.
    struct spawned_verb {
        template <class Result>
        spawned_verb(const char* verb, asio::awaitable<Result> operation)
            : name(verb), work(std::make_shared<asio::awaitable<void>>(
                              support::detail::drop_result(std::move(operation))))
        {
        }

        const char* name;
        std::shared_ptr<asio::awaitable<void>> work;
    };

    /// Spawns it with a callback, as a program without coroutines would.
    std::exception_ptr failure_of(const spawned_verb& verb)
    {
        std::exception_ptr received;
        asio::co_spawn(db_.context(), std::move(*verb.work),
                       [&received](std::exception_ptr failure) { received = std::move(failure); });
        db_.settle();
        return received;
    }

    void expect_code(errc code, const std::vector<spawned_verb>& verbs)
    {
        for (const spawned_verb& verb : verbs) {
            EXPECT_EQ(support::code_of(failure_of(verb)), code) << verb.name;
        }
    }

    void expect_domain_error(const std::vector<spawned_verb>& verbs)
    {
        for (const spawned_verb& verb : verbs) {
            const std::exception_ptr failure = failure_of(verb);
            ASSERT_TRUE(failure) << verb.name;
            EXPECT_THROW(std::rethrow_exception(failure), std::domain_error) << verb.name;
        }
    }

    job claim_new_job()
    {
        enqueue();
        return claim();
    }

    message claim_new_message()
    {
        db_.run(transport_.publish("g", "1"));
        return db_.run(transport_.claim());
    }

    static asio::awaitable<void> take_job(job& /*held*/) { co_return; }
    static asio::awaitable<void> take_message(message& /*held*/) { co_return; }
    static asio::awaitable<void> take_event(std::string_view /*id*/, const stream_event& /*event*/)
    {
        co_return;
    }

    static constexpr duration not_a_number{std::numeric_limits<double>::quiet_NaN()};

    const headers nameless_{{"", "value"}};
    skein::database& database_ = db_.database();
    const skein::transport transport_ = database_.transport();
    const skein::stream topic_ = database_.stream("t");
    const skein::channel channel_ = database_.channel("c");
    const skein::results results_ = database_.results();
    const skein::scheduler scheduler_ = database_.scheduler();
};

TEST_F(AwaitedFailure, InvalidQueueArgumentReachesTheCallback)
{
    job held = claim_new_job();
    const std::vector<job> empty(1);
    const std::vector<new_job> hopeless{{"1", {.max_attempts = 0}}};
    const std::vector<std::int64_t> ids{1};
    const queue_choice choice{queue_, database_.queue("other")};
    const skein::dead_letters dead = queue_.dead_letters();
    expect_code(errc::invalid_argument,
                {{"enqueue", queue_.enqueue("1", {.expires_in = not_a_number})},
                 {"enqueue_many", queue_.enqueue_many(hopeless)},
                 {"claim", queue_.claim({.visibility = not_a_number})},
                 {"try_claim", queue_.try_claim({.visibility = not_a_number})},
                 {"claim_within", queue_.claim_within(not_a_number)},
                 {"claim_many", queue_.claim_many(0)},
                 {"claim_many_within", queue_.claim_many_within(1s, 0)},
                 {"choice claim", choice.claim({.visibility = not_a_number})},
                 {"choice try_claim", choice.try_claim({.visibility = not_a_number})},
                 {"choice claim_within", choice.claim_within(not_a_number)},
                 {"choice claim_many", choice.claim_many(0)},
                 {"choice claim_many_within", choice.claim_many_within(1s, 0)},
                 {"ack_many", queue_.ack_many(empty)},
                 {"list", queue_.list({}, {.limit = 0})},
                 {"list_finished", queue_.list_finished({.limit = 0})},
                 {"cancel_many", queue_.cancel_many({})},
                 {"change_many", queue_.change_many({.all = true}, {})},
                 {"retry", held.retry(not_a_number)},
                 {"extend", held.extend(not_a_number)},
                 {"snooze", held.snooze(not_a_number)},
                 {"dead list", dead.list({}, {.limit = 0})},
                 {"redrive_many", dead.redrive_many({})},
                 {"purge_many", dead.purge_many({})},
                 {"dead prune", dead.prune({})},
                 {"save", results_.save(1, "1", 0s)},
                 {"wait_within", results_.wait_within(not_a_number, 1)},
                 {"wait_many_within", results_.wait_many_within(not_a_number, ids)},
                 {"results prune", results_.prune({.older_than = -1s})},
                 {"run", skein::run(queue_, take_job, {.concurrency = 0})},
                 {"drain", skein::testing::drain(queue_, take_job, {.time_limit = 0s})}});
    EXPECT_TRUE(db_.run(held.ack())) << "nothing has happened to it";
}

TEST_F(AwaitedFailure, InvalidTransportArgumentReachesTheCallback)
{
    message held = claim_new_message();
    const std::vector<message> empty(1);
    const std::vector<new_message> invalid{{"g", "1", {.headers = nameless_}}};
    expect_code(errc::invalid_argument,
                {{"publish", transport_.publish("g", "1", {.headers = nameless_})},
                 {"publish_many", transport_.publish_many(invalid)},
                 {"claim", transport_.claim({.visibility = not_a_number})},
                 {"try_claim", transport_.try_claim({.visibility = not_a_number})},
                 {"claim_within", transport_.claim_within(not_a_number)},
                 {"claim_many", transport_.claim_many(0)},
                 {"claim_many_within", transport_.claim_many_within(1s, 0)},
                 {"ack_many", transport_.ack_many(empty)},
                 {"groups", transport_.groups({}, {.limit = 0})},
                 {"nack", held.nack(not_a_number)},
                 {"snooze", held.snooze(not_a_number)},
                 {"extend", held.extend(not_a_number)},
                 {"run", skein::run(transport_, take_message, {.concurrency = 0})},
                 {"drain", skein::testing::drain(transport_, take_message, {.time_limit = 0s})}});
    EXPECT_TRUE(db_.run(held.ack())) << "nothing has happened to it";
}

TEST_F(AwaitedFailure, InvalidArgumentOfOtherHandlesReachesTheCallback)
{
    consumer reader = db_.run(topic_.consumer("c"));
    listener hearer = db_.run(channel_.listen());
    const skein::rate_limit limit = database_.rate_limit("r", fixed_window(1, 1s));
    expect_code(errc::invalid_argument,
                {{"publish", topic_.publish("1", {.headers = nameless_})},
                 {"read_since", topic_.read_since(0, 0)},
                 {"stream prune", topic_.prune({})},
                 {"relay", topic_.relay("r", take_event, {.backoff = {.initial = 0s}})},
                 {"consumer next_within", reader.next_within(not_a_number)},
                 {"next_many", reader.next_many(0)},
                 {"next_many_within", reader.next_many_within(1s, 0)},
                 {"notify", channel_.notify("1", {.headers = nameless_})},
                 {"listener next_within", hearer.next_within(not_a_number)},
                 {"acquire_within", database_.lock("l").acquire_within(not_a_number)},
                 {"take_within", limit.take_within(not_a_number)},
                 {"add", scheduler_.add("s", "q", "now and then", "1")},
                 {"change", scheduler_.change("s", {.expression = "now and then"})},
                 {"schedules list", scheduler_.list({}, {.limit = 0})},
                 {"prune_notifications", database_.prune_notifications({})},
                 {"maintain", database_.maintain({.rate_limits = -1s})},
                 {"maintain_once", database_.maintain_once({.rate_limits = -1s})},
                 {"backup", database_.backup(database_.path())},
                 {"ping", database_.ping(0s)}});
}

TEST_F(AwaitedFailure, PayloadErrorReachesTheCallback)
{
    job held = claim_new_job();
    const std::vector<new_job> jobs{{"{"}};
    const std::vector<new_event> events{{"{"}};
    expect_code(errc::invalid_payload,
                {{"enqueue", queue_.enqueue("{")},
                 {"enqueue_many", queue_.enqueue_many(jobs)},
                 {"change", queue_.change(1, {.payload = "{"})},
                 {"change_many", queue_.change_many({.all = true}, {.payload = "{"})},
                 {"save_checkpoint", held.save_checkpoint("{")},
                 {"signal", db_.database().signal("s", "{")},
                 {"save", results_.save(1, "{")},
                 {"publish", topic_.publish("{")},
                 {"publish_many", topic_.publish_many(events)},
                 {"notify", channel_.notify("{")},
                 {"add", scheduler_.add("s", "q", "@every 5s", "{")}});
}

TEST_F(AwaitedFailure, CodecErrorReachesTheCallback)
{
    job held = claim_new_job();
    const unencodable_value value;
    const std::vector<unencodable_value> values(2);
    expect_domain_error({{"enqueue", queue_.enqueue(value)},
                         {"enqueue_many", queue_.enqueue_many(values)},
                         {"change", queue_.change(1, {.payload = value})},
                         {"change_many", queue_.change_many({.all = true}, {.payload = value})},
                         {"save_checkpoint", held.save_checkpoint(value)},
                         {"save", results_.save(1, value)},
                         {"transport publish", transport_.publish("g", value)},
                         {"stream publish", topic_.publish(value)},
                         {"notify", channel_.notify(value)},
                         {"add", scheduler_.add("s", "q", "@every 5s", value)},
                         {"change", scheduler_.change("s", {.payload = value})}});
}

TEST_F(AwaitedFailure, ErrorInCopyingAFunctionReachesTheCallback)
{
    const auto write = [capture = uncopyable_capture()](transaction& /*tx*/) { return 1; };
    const auto look = [capture = uncopyable_capture()](read_transaction& /*tx*/) {};
    const auto handler = [capture = uncopyable_capture()](job& held) { return take_job(held); };
    const auto reader = [capture = uncopyable_capture()](message& held) {
        return take_message(held);
    };
    const auto sink = [capture = uncopyable_capture()](std::string_view id,
                                                       const stream_event& event) {
        return take_event(id, event);
    };
    expect_domain_error({{"transaction", database_.transaction(write)},
                         {"read", database_.read(look)},
                         {"read_long", database_.read_long(look)},
                         {"run jobs", skein::run(queue_, handler)},
                         {"run messages", skein::run(transport_, reader)},
                         {"drain jobs", skein::testing::drain(queue_, handler)},
                         {"drain messages", skein::testing::drain(transport_, reader)},
                         {"relay", topic_.relay("r", sink)}});
}

TEST_F(AwaitedFailure, ClosedDatabaseErrorReachesTheCallbackForAnyResultType)
{
    const std::vector<std::int64_t> ids{1};
    db_.run(database_.close());
    expect_code(errc::closed, {{"consumer", topic_.consumer("c")},
                               {"listen", channel_.listen()},
                               {"acquire", database_.lock("l").acquire()},
                               {"try_take", database_.rate_limit("r", paced(1, 1s)).try_take()},
                               {"wait_many", results_.wait_many(ids)},
                               {"inspect", database_.inspect()},
                               {"ping", database_.ping()}});
}

TEST_F(AwaitedFailure, ReachesAFuture)
{
    auto enqueued = asio::co_spawn(db_.context(), queue_.enqueue("{"), asio::use_future);
    db_.settle();
    EXPECT_THROW(enqueued.get(), error);
}

} // namespace
