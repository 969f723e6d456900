// Mistakes that are refused at compile time; see refusals.cmake.

#include <skein/batch.hpp>
#include <skein/database.hpp>
#include <skein/expected.hpp>
#include <skein/handlers.hpp>
#include <skein/middleware.hpp>
#include <skein/postgres/open.hpp>
#include <skein/sync_wait.hpp>
#include <skein/task_group.hpp>
#include <skein/throttled.hpp>
#include <skein/worker.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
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
#if defined(STEP_OF_VIEW)
    skein::job held;
    co_await held.step("charge", [&] { return std::string_view(owned); });
#elif defined(STEP_WITH_EXCEPTION_TYPE)
    skein::job held;
    co_await held.step<std::exception>("charge", [] {});
#elif defined(AWAITABLE_TRANSACTION_STEP)
    skein::job held;
    co_await held.step("book", [&](skein::transaction&) { return database.close(); });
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
#elif defined(COPIED_CALLBACK)
    auto work = [own = std::make_unique<int>(7)](skein::transaction&) {};
    co_await database.transaction(work);
#elif defined(EXPECTED_BOOL_AS_CONDITION)
    if (co_await skein::as_expected(database.queue("q").cancel(7))) {
    }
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
#elif defined(AWAITABLE_TRANSACTION)
    const auto work = [](skein::transaction&) -> asio::awaitable<void> { co_return; };
    co_await database.transaction(work);
#elif defined(AWAITABLE_RESULT)
    co_await database.transaction([&](auto&) { return queue.publish("g", "1"); });
#elif defined(DECISION_AS_RESULT)
    skein::job held;
    co_await database.transaction([&](auto&) { return held.ack(); });
#elif defined(EXPECTED_AS_RESULT)
    co_await database.transaction([](auto&) { return skein::expected<int>(); });
#elif defined(AWAITABLE_READING)
    const auto look = [](const SQLite::Database&) -> asio::awaitable<int> { co_return 7; };
    co_await database.read(look);
#elif defined(AWAITABLE_LOG)
    skein::database_options options;
    options.log = [](skein::log_level, std::string_view) -> asio::awaitable<void> { co_return; };
    co_await database.close();
#elif defined(CHECKED_ACK_IN_TRANSACTION)
    const auto settle = [](skein::transaction& tx, skein::job& job) { return !job.ack(tx); };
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
    co_await skein::run(database.queue("q"), std::move(unique));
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
