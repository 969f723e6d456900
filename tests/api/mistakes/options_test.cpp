// Options that mean nothing for a call, or contradict each other, do not compile.

#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

// Whether a braced list, or another expression, initializes these options. The lambda makes the
// type dependent, so that a wrong initializer gives false instead of an error.
#define INITIALIZES(Type, ...)                                                                     \
    ([]<class Options>(std::type_identity<Options>) {                                              \
        return requires(void (*take)(Options)) { take(__VA_ARGS__); };                             \
    }(std::type_identity<Type>()))

namespace skein::wrong_options {

using namespace std::chrono_literals;

const std::vector<std::string> keys{"gpu"};
constexpr clock::wall_time moment{100s};

// Queues do not take what only transports have, and the other way round.
static_assert(INITIALIZES(claim_options, {.worker = "w", .visibility = 1s}));
static_assert(!INITIALIZES(claim_options, {.min_priority = 1}));
static_assert(!INITIALIZES(claim_options, {.routing = {.keys = keys}}));
static_assert(!INITIALIZES(claim_options, {.min_priority = 1}));
static_assert(INITIALIZES(message_claim_options, {.min_priority = 1}));
static_assert(INITIALIZES(worker_options, {.concurrency = 2, .result_ttl = 1h}));
static_assert(!INITIALIZES(worker_options, {.max_attempts = 5}));
static_assert(!INITIALIZES(worker_options, {.min_priority = 1}));
static_assert(!INITIALIZES(worker_options, {.routing = {.keys = keys}}));
static_assert(!INITIALIZES(worker_options, {.failures = {.destination = to_group{"g"}}}));
static_assert(!INITIALIZES(message_worker_options, {.result_ttl = 1h}));

template <class Source, class Options>
concept claims_with = requires(const Source& source, Options options) { source.claim(options); };
static_assert(claims_with<queue, claim_options> && !claims_with<queue, message_claim_options>);
static_assert(!claims_with<queue_choice, message_claim_options>);
static_assert(claims_with<transport, message_claim_options>);

using text_handler = asio::awaitable<void> (*)(std::string_view);
template <class Source, class Options>
concept runs_with = requires(const Source& source, text_handler handler, Options options) {
    skein::run(source, handler, options);
};
template <class Source, class Options>
concept drains_with = requires(const Source& source, text_handler handler, Options options) {
    testing::drain(source, handler, options);
};
static_assert(runs_with<queue, worker_options> && !runs_with<queue, message_worker_options>);
static_assert(runs_with<queue_choice, worker_options>);
static_assert(runs_with<transport, message_worker_options>);
static_assert(!runs_with<transport, worker_options>);
static_assert(drains_with<queue, worker_options> && !drains_with<queue, message_worker_options>);
static_assert(drains_with<transport, message_worker_options>);
static_assert(!drains_with<transport, worker_options>);

// An option that depends on another one cannot be given without it.
static_assert(INITIALIZES(enqueue_options, {.unique = {.key = "k", .period = 1h}}));
static_assert(!INITIALIZES(enqueue_options, {.unique = {.period = 1h}}));
static_assert(INITIALIZES(enqueue_options, {.concurrency = {.key = "k", .limit = 2}}));
static_assert(!INITIALIZES(enqueue_options, {.concurrency = {.limit = 2}}));
static_assert(!INITIALIZES(schedule_options, {.concurrency = {.limit = 2}}));
static_assert(INITIALIZES(routing_options, {.keys = keys, .or_without_key = true}));
static_assert(!INITIALIZES(routing_options, {.or_without_key = true}));
static_assert(INITIALIZES(message_worker_options,
                          {.failures = {.destination = to_dead_letters{"q"}, .max_attempts = 5}}));
static_assert(!INITIALIZES(message_worker_options, {.failures = {.max_attempts = 5}}));
static_assert(!INITIALIZES(message_failure_options,
                           {.destination = std::nullopt, .max_attempts = 5}));
static_assert(!INITIALIZES(unique_options, {.key = std::nullopt, .holds_while_running = true}));
static_assert(!INITIALIZES(concurrency_options, {.key = std::nullopt, .limit = 2}));
static_assert(!INITIALIZES(routing_options, {.keys = std::nullopt, .or_without_key = true}));

// A destination is a queue or a group, and has a name.
static_assert(INITIALIZES(to_group, {.group = "g", .routing_key = "k"}));
static_assert(!INITIALIZES(to_group, {.routing_key = "k"}));
static_assert(!INITIALIZES(to_dead_letters, {.queue = "q", .group = "g"}));
static_assert(!INITIALIZES(to_dead_letters, {.queue = "q", .routing_key = "k"}));
static_assert(!std::default_initializable<message_destination>);

// A job is due after a delay or at a moment.
static_assert(INITIALIZES(enqueue_options, {.due = 5s}) && INITIALIZES(job_change, {.due = 5s}));
static_assert(INITIALIZES(enqueue_options, {.due = moment}));
static_assert(!INITIALIZES(enqueue_options, {.due = 5}));
static_assert(!INITIALIZES(enqueue_options, {.due = std::chrono::steady_clock::time_point()}));
static_assert(!INITIALIZES(enqueue_options, {.delay = 5s, .run_at = moment}));
static_assert(!INITIALIZES(job_change, {.delay = 5s, .run_at = moment}));

// Filters hold conditions, and only those that can be met.
static_assert(INITIALIZES(job_filter, {.state = live_state::scheduled}));
static_assert(!INITIALIZES(job_filter, {.state = job_state::finished}));
static_assert(!INITIALIZES(job_filter, {.state = job_state::dead}));
static_assert(!INITIALIZES(job_filter, {.state = job_outcome::cancelled}));
static_assert(!INITIALIZES(dead_letter_filter, {.all = true, .newest_first = true}));
static_assert(!std::equality_comparable_with<decltype(job_end::outcome), job_state>);

// Only streams have consumers and keys.
static_assert(INITIALIZES(event_retention, {.passed_by_all = true}));
static_assert(!INITIALIZES(retention, {.passed_by_all = true}));
static_assert(INITIALIZES(maintenance_options, {.events = {.passed_by_all = true}}));
static_assert(!INITIALIZES(maintenance_options, {.dead_letters = {.passed_by_all = true}}));
static_assert(!INITIALIZES(maintenance_options, {.results = {.passed_by_all = true}}));
static_assert(!INITIALIZES(maintenance_options, {.notifications = {.passed_by_all = true}}));
static_assert(INITIALIZES(event_options, {.key = "k"}));
static_assert(!INITIALIZES(notification_options, {.key = "k"}));

template <class Options>
concept notifies_with =
    requires(const channel& news, Options options) { news.notify("1", options); };
static_assert(notifies_with<notification_options> && !notifies_with<event_options>);

// A consumer has one start.
static_assert(INITIALIZES(consumer_options, {.start = consumer_start::end}));
static_assert(INITIALIZES(consumer_options, {.start = after_offset{7}}));
static_assert(!INITIALIZES(consumer_options, {.start = consumer_start::end, .after = 7}));

// A schedule has one rule for missed moments, and one for overlaps.
static_assert(INITIALIZES(schedule_options, {.missed = skip_after{90s}}));
static_assert(!INITIALIZES(schedule_options, {.missed = missed_occurrences::once, .grace = 1s}));
static_assert(!INITIALIZES(schedule_change, {.grace = 1s}));
static_assert(INITIALIZES(schedule_options, {.overlap = unique_options{.key = "k"}}));
static_assert(!INITIALIZES(schedule_options,
                           {.overlap = overlap_policy::skip, .unique = {.key = "k"}}));
static_assert(INITIALIZES(schedule_change, {.expression = match_both_days{"0 0 13 * 5"}}));
static_assert(!INITIALIZES(schedule_change, {.match_both_days = true}));
static_assert(!INITIALIZES(schedule_change, {.removes_concurrency_key = true}));

// What would only refer to a variable is not an option's value.
const headers about;
static_assert(INITIALIZES(enqueue_options, {.headers = about}));
static_assert(!INITIALIZES(enqueue_options, {.headers = &about}));
static_assert(!INITIALIZES(schedule_change, {.headers = &about}));

TEST(RequiredOption, IsUsedLikeItsValue)
{
    enqueue_options options;
    EXPECT_FALSE(options.concurrency.key);
    options.concurrency.key = "tenant";
    const enqueue_options copy = options;
    options.concurrency.key.reset();
    EXPECT_EQ(copy.concurrency.key.value_or(""), "tenant");
    EXPECT_FALSE(options.concurrency.key);
}

} // namespace skein::wrong_options

#undef INITIALIZES
