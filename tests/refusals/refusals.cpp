// What g++ 12 would destroy twice is refused at compile time; see CMakeLists.txt.

#include <skein/batch.hpp>
#include <skein/database.hpp>
#include <skein/handlers.hpp>
#include <skein/middleware.hpp>
#include <skein/postgres/open.hpp>
#include <skein/sync_wait.hpp>
#include <skein/task_group.hpp>
#include <skein/throttled.hpp>
#include <skein/worker.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace {

struct reading {
    std::string text;
};

struct measurement : reading {
#if defined(KIND_WITHOUT_NAME)
    static constexpr skein::job_kind kind{.max_attempts = 2};
#elif defined(KIND_OUT_OF_RANGE)
    static constexpr skein::job_kind kind{.name = "measurement",
                                          .max_attempts = 0,
                                          .backoff = skein::backoff{.max = skein::duration(1)},
                                          .time_limit = skein::duration(0)};
#elif defined(KIND_AS_TEXT)
    static constexpr auto kind = "measurement";
#elif defined(KIND_NOT_STATIC)
    skein::job_kind kind{.name = "measurement"};
#elif defined(KIND_NOT_CONSTANT)
    static inline skein::job_kind kind{.name = "measurement"};
#elif defined(KIND_BACKOFF)
    static std::chrono::seconds in_seconds(std::int64_t failures);
    static constexpr auto without_unit = [](std::int64_t failures) { return failures; };
    static constexpr std::chrono::seconds constant{5};
    static constexpr skein::job_kind kind{.name = "measurement", .backoff = KIND_BACKOFF};
#else
    static constexpr skein::job_kind kind{.name = "measurement"};
#endif
};

class mailer {
public:
    asio::awaitable<void> send(reading value);
};

} // namespace

template <>
struct skein::payload_codec<reading> {
    static constexpr payload_format format = payload_format::json;
    static std::string encode(const reading& value) { return value.text; }
    static reading decode(std::string_view text) { return {std::string(text)}; }
};

template <>
struct skein::payload_codec<measurement> {
#if !defined(CODEC_WITHOUT_FORMAT)
    static constexpr payload_format format = payload_format::bytes;
#endif
    static std::string encode(const measurement& value) { return value.text; }
    static measurement decode(std::string_view bytes) { return {{std::string(bytes)}}; }
};

asio::awaitable<void> record(measurement value);

asio::awaitable<void> use(skein::database database, std::string owned)
{
    const skein::transport queue = database.transport();
#if defined(TEMPORARY_TRANSACTION)
    co_await database.transaction([owned](skein::transaction&) {});
#elif defined(TEMPORARY_STEP)
    skein::job held;
    co_await held.step("charge", [owned] {});
#elif defined(STEP_OF_VIEW)
    skein::job held;
    co_await held.step("charge", [&] { return std::string_view(owned); });
#elif defined(STEP_WITH_EXCEPTION_TYPE)
    skein::job held;
    co_await held.step<std::exception>("charge", [] {});
#elif defined(AWAITABLE_TRANSACTION_STEP)
    skein::job held;
    co_await held.step("book", [&](skein::transaction&) { return database.close(); });
#elif defined(TEMPORARY_PROGRESS_CALLBACK)
    co_await database.queue("q").cancel_many({.all = true}, [owned](std::size_t) {});
#elif defined(BRACED_LIST)
    co_await queue.unpark(std::vector<std::string>{owned, "g"}.front());
#elif defined(TEMPORARY_READING)
    co_await database.read([owned](const SQLite::Database&) {});
#elif defined(TEMPORARY_PAYLOAD)
    co_await queue.publish("g", reading{owned});
#elif defined(TEMPORARY_IN_SYNC_WAIT)
    skein::sync_wait(queue.publish("g", reading{owned}));
#elif defined(TEMPORARY_JOB)
    co_await database.queue("q").enqueue(reading{owned});
#elif defined(TEMPORARY_CHANGE)
    co_await database.queue("q").change(7, {.payload = reading{owned}});
#elif defined(TEMPORARY_RESULT)
    co_await database.results().save(7, reading{owned});
#elif defined(TEMPORARY_EVENT)
    co_await database.stream("t").publish(reading{owned}, {.key = "key"});
#elif defined(TEMPORARY_HANDLER)
    co_await skein::run(database.queue("q"),
                        [owned](skein::job&) -> asio::awaitable<void> { co_return; });
#elif defined(GENERIC_HANDLER)
    const auto handler = [](auto) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), handler);
#elif defined(PLAIN_HANDLER)
    const auto handler = [](skein::job&) {};
    co_await skein::run(database.queue("q"), handler);
#elif defined(BLOCKING_COROUTINE)
    const auto handler = [](skein::job&) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), skein::blocking(asio::any_io_executor(), handler));
#elif defined(BLOCKING_OUTSIDE)
    const auto function = [](skein::job&) {};
    const auto handler =
        skein::blocking(asio::any_io_executor(), skein::handlers(skein::on("kind", function)));
#elif defined(THROTTLED_FAR_FROM_BLOCKING)
    const auto function = [](skein::job&) {};
    const auto middleware = [](skein::job&, const auto& next) { return next(); };
    const auto handler = skein::throttled(
        database.rate_limit("l", skein::paced(1, std::chrono::seconds{1})),
        skein::around(middleware, skein::blocking(asio::any_io_executor(), function)));
    co_await skein::run(database.queue("q"), handler);
#elif defined(TOKEN_FIRST)
    const auto handler = [](std::stop_token, skein::job&) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), handler);
#elif defined(HANDLER_OF_THREE)
    const auto handler = [](skein::job&, reading, int) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), handler);
#elif defined(HANDLER_OF_UNKNOWN)
    const auto handler = [](std::vector<reading>) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), handler);
#elif defined(HANDLER_RESULT)
    const auto handler = [](skein::job&) -> asio::awaitable<void*> { co_return nullptr; };
    co_await skein::run(database.queue("q"), handler);
#elif defined(MESSAGE_RESULT)
    const auto handler = [](skein::message&) -> asio::awaitable<reading> { co_return reading{}; };
    co_await skein::run(queue, handler);
#elif defined(MEMBER_HANDLER)
    co_await skein::run(database.queue("q"), &mailer::send);
#elif defined(MISBOUND_HANDLERS)
    mailer post;
    co_await skein::run(database.queue("q"), std::bind_front(&mailer::send));
    co_await skein::run(database.queue("q"),
                        std::bind(&mailer::send, &post, std::placeholders::_1));
#elif defined(HANDLER_OF_OTHER_ASIO)
    struct other_awaitable {
        using executor_type = void;
        bool await_ready() const { return false; }
    };
    co_await skein::run(database.queue("q"), [](reading) { return other_awaitable(); });
#elif defined(HANDLER_BY_VALUE)
    const auto handler = [](skein::job) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), handler);
#elif defined(COPIED_HANDLER)
    auto handler = [own = std::make_unique<int>(7)](reading) -> asio::awaitable<void> {
        co_return;
    };
    co_await skein::run(database.queue("q"), handler);
#elif defined(TEMPORARY_HANDLER_OF_KIND)
    co_await skein::run(database.queue("q"),
                        skein::handlers(skein::on<reading>(
                            "r", [owned](reading) -> asio::awaitable<void> { co_return; })));
#elif defined(PAYLOAD_OF_KIND)
    const auto handler = [](reading) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), skein::handlers(skein::on<int>("r", handler)));
#elif defined(HANDLER_WITHOUT_KIND)
    const auto handler = [](reading) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), skein::handlers(record, handler));
#elif defined(TWO_HANDLERS_OF_KIND)
    co_await skein::run(database.queue("q"), skein::handlers(record, record));
#elif defined(RENAMED_KIND)
    const measurement value;
    co_await database.queue("q").enqueue(skein::of_kind("other", value));
    const auto renamed = skein::on("other", record);
    const auto fallback = skein::otherwise(record);
#elif defined(PLAIN_MIDDLEWARE)
    const auto handler = [](reading) -> asio::awaitable<void> { co_return; };
    const auto middleware = [](skein::job&, const auto& next) { next(); };
    co_await skein::run(database.queue("q"), skein::around(middleware, handler));
#elif defined(TASK_WITHOUT_TOKEN)
    skein::task_group tasks;
    tasks.start([&] { return database.scheduler().run(); });
#elif defined(TEMPORARY_SINK)
    co_await database.stream("t").relay(
        "r", [owned](std::string_view, const skein::stream_event&) -> asio::awaitable<void> {
            co_return;
        });
#elif defined(AWAITABLE_TRANSACTION)
    const auto work = [](skein::transaction&) -> asio::awaitable<void> { co_return; };
    co_await database.transaction(work);
#elif defined(AWAITABLE_RESULT)
    co_await database.transaction([&](auto&) { return queue.publish("g", "1"); });
#elif defined(AWAITABLE_READING)
    const auto look = [](const SQLite::Database&) -> asio::awaitable<int> { co_return 7; };
    co_await database.read(look);
#elif defined(AWAITABLE_LOG)
    skein::database_options options;
    options.log = [](skein::log_level, std::string_view) -> asio::awaitable<void> { co_return; };
    co_await database.close();
#elif defined(VIEW_OF_TEMPORARY_KEY)
    const skein::new_job job("1");
    const std::string_view key = *job.options().unique.key;
#elif defined(VIEW_OF_TEMPORARY_OPTIONAL_KEY)
    const skein::new_job job("1");
    const std::optional<std::string_view> key = job.options().unique.key;
#elif defined(CHECKED_ACK_IN_TRANSACTION)
    const auto settle = [](skein::transaction& tx, skein::job& job) { return !job.ack(tx); };
#elif defined(DANGLING_OPTIONAL)
    const skein::list_options options{.after = std::optional(owned)};
#elif defined(DANGLING_DESTINATION)
    const skein::message_destination destination = skein::to_dead_letters{owned + "-dead"};
#elif defined(DANGLING_EXPRESSION)
    const skein::schedule_change change{.expression = "@every " + owned};
#elif defined(DANGLING_LIST)
    const skein::message_claim_options options{
        .routing = {.keys = std::vector<std::string_view>(1)}};
#elif defined(DANGLING_PAYLOAD)
    const skein::schedule_change change{.payload = '"' + owned + '"'};
#elif defined(TEMPORARY_ARRAY)
    co_await database.queue("q").enqueue_many(std::array{skein::new_job(owned)});
#elif defined(NUMBER_AS_LIMIT_KEY)
    const skein::rate_limit limit = database.rate_limit("r", skein::paced(1, skein::duration(1)));
    const auto id_of = [](skein::job& job) { return job.id(); };
    co_await skein::run(database.queue("q"), skein::throttled(limit, id_of, record));
#elif defined(BACKOFF_WITH_CAPTURE)
    const skein::kind_backoff pauses = [pause = std::chrono::seconds(1)](int) { return pause; };
#elif defined(VALUE_WITHOUT_CODEC)
    co_await database.queue("q").enqueue(mailer());
#elif defined(JOB_WITHOUT_CODEC)
    const mailer value;
    const skein::new_job job(value);
#elif defined(OUTCOME_WITHOUT_THROW)
    skein::snooze(std::chrono::seconds(5));
    skein::permanent_failure("text");
    skein::permanent_failure(owned + "text");
#elif defined(LIMIT_KEY_OF_OTHER_TYPE)
    const skein::rate_limit limit = database.rate_limit("r", skein::paced(1, skein::duration(1)));
    co_await skein::run(database.queue("q"), skein::throttled(limit, &skein::error::what, record));
#elif defined(LIMIT_KEY_OF_SEVERAL_KINDS)
    const skein::rate_limit limit = database.rate_limit("r", skein::paced(1, skein::duration(1)));
    co_await skein::run(database.queue("q"),
                        skein::throttled(limit, &reading::text, skein::handlers(record)));
#elif defined(FRACTION_OF_PERMIT)
    co_await database.rate_limit("r", skein::paced(2.5, skein::duration(1))).take();
#elif defined(FRACTION_IN_WINDOW)
    co_await database.rate_limit("r", skein::fixed_window(2.5, skein::duration(1))).take();
#elif defined(MISUSED_BATCHES)
    const auto upload = [](skein::batch<reading>&) -> asio::awaitable<void> { co_return; };
    const skein::rate_limit limit = database.rate_limit("r", skein::paced(1, skein::duration(1)));
    co_await skein::run(database.queue("q"), skein::batched(record));
    co_await skein::run(database.transport(), skein::batched(upload));
    co_await skein::run(database.queue("q"), skein::throttled(limit, skein::batched(upload)));
    co_await skein::run(database.queue("q"),
                        skein::batched(skein::throttled(limit, &reading::text, upload)));
#elif defined(PLAIN_SINK)
    const auto sink = [](std::string_view, const skein::stream_event&) {};
    co_await database.stream("t").relay("r", sink);
#else
    const auto handler = [owned](skein::job&, reading) -> asio::awaitable<reading> {
        co_return reading{owned};
    };
    co_await skein::run(database.queue("q"), handler, {.concurrency = 2});
    co_await skein::run(database.queue("q"), skein::handlers(record));
    const auto middleware = [owned](auto&, const auto& next) -> asio::awaitable<void> {
        co_await next();
    };
    co_await skein::run(database.queue("q"),
                        skein::around(middleware, skein::handlers(skein::on<reading>("r", handler),
                                                                  skein::on("s", handler))));
    auto unique = [own = std::make_unique<int>(7)](reading) -> asio::awaitable<void> { co_return; };
    co_await skein::run(database.queue("q"), skein::moved(unique));
    const auto work = [owned](skein::transaction&) {};
    co_await database.transaction(work);
    co_await database.transaction([&owned](skein::transaction&) { owned.clear(); });
    const auto look = [owned](const SQLite::Database&) {};
    co_await database.read(look);
    const reading value{owned};
    co_await queue.publish("g", value, {.priority = 1});
    co_await database.queue("q").enqueue(value, {.priority = 1});
    co_await database.queue("q").change(7, {.payload = value});
    co_await database.results().save(7, value, std::chrono::hours{1});
    co_await database.stream("t").publish(value, {.key = "key"});
    const auto sink = [owned](std::string_view,
                              const skein::stream_event&) -> asio::awaitable<void> { co_return; };
    co_await database.stream("t").relay("r", sink, {.lock_ttl = std::chrono::seconds{5}});
#endif
}
