// Options have their own copies of keys and of the names of workers.

#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/text_copy.hpp>
#include <skein/worker_options.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace {

using namespace skein;
using support::expect_refused;
using ::testing::ElementsAre;

// g++ 12 destroys options twice inside a `co_await` expression.
static_assert(std::is_trivially_destructible_v<enqueue_options>);
static_assert(std::is_trivially_destructible_v<claim_options>);
static_assert(std::is_trivially_destructible_v<message_claim_options>);
static_assert(std::is_trivially_destructible_v<publish_options>);
static_assert(std::is_trivially_destructible_v<job_filter>);

static_assert(std::convertible_to<const text_copy&, std::string_view>);
static_assert(!std::is_convertible_v<text_copy, std::string_view>);
static_assert(!std::is_convertible_v<optional_key, std::optional<std::string_view>>);

// A list of a million jobs must not have room for two million keys.
static_assert(sizeof(new_job) < text_copy::max_size / 2);

/// Long enough to be on the heap, whose next allocation overwrites it.
std::string name_of_customer(int number)
{
    return "a customer with the number " + std::to_string(number);
}

enqueue_options once_for_customer(int number)
{
    const std::string key = name_of_customer(number);
    return {.unique = {.key = key}, .concurrency = {.key = key}};
}

class OwnedKeys : public conformance::queue_fixture {
protected:
    /// Returns the ids of the jobs whose unique key and concurrency key are both `key`.
    std::vector<std::int64_t> jobs_with(const std::string& key)
    {
        const job_filter filter{.unique_key = key, .concurrency_key = key};
        return conformance::ids_of(db_.run(queue_.list(filter)));
    }
};

TEST_F(OwnedKeys, OutliveTheFunctionThatReturnsTheOptions)
{
    std::vector<enqueue_options> all;
    for (int number = 0; number != 100; ++number) {
        all.push_back(once_for_customer(number)); // NOLINT(*-vector-operation): it must move them
    }
    for (const enqueue_options& options : all) {
        enqueue("1", options);
    }
    EXPECT_EQ(live_jobs(), 100U);
    EXPECT_THAT(jobs_with(name_of_customer(7)), ElementsAre(8));
}

TEST_F(OwnedKeys, AreKeptByANewJob)
{
    const std::vector<new_job> jobs(1, new_job("1", once_for_customer(7)));
    const enqueue_options options = jobs.front().options();
    EXPECT_EQ(options.unique.key, name_of_customer(7));
    db_.run(queue_.enqueue_many(jobs));
    EXPECT_THAT(jobs_with(name_of_customer(7)), ElementsAre(1));
}

TEST_F(OwnedKeys, IncludeTheNameOfAWorkerAndARoutingKey)
{
    const std::int64_t id = enqueue();
    const claim_options by_name{.worker = name_of_customer(1)};
    const publish_options routed{.routing_key = name_of_customer(2)};
    const job held = claim(by_name);
    EXPECT_EQ(info_of(id).worker, name_of_customer(1));

    const transport groups = db_.database().transport();
    db_.run(groups.publish("g", "1", routed));
    const std::string key = name_of_customer(2);
    const std::vector<std::string_view> keys{key};
    EXPECT_TRUE(db_.run(groups.try_claim({.routing = {.keys = keys}})));
}

TEST_F(OwnedKeys, MayBeWrittenInsideAnAwaitedCall)
{
    const auto produce = [this]() -> asio::awaitable<void> {
        const std::string key = name_of_customer(1);
        co_await queue_.enqueue("1", {.unique = {.key = key}});
        co_await queue_.enqueue("1", once_for_customer(1));
        co_await queue_.enqueue("2", once_for_customer(2));
    };
    db_.run(produce());
    EXPECT_THAT(serve(), ElementsAre("1", "2"));
}

TEST_F(OwnedKeys, AreRefusedAndNeverCutIfTheyAreTooLong)
{
    const std::string longest(text_copy::max_size, 'k');
    enqueue("1", {.unique = {.key = longest}, .concurrency = {.key = longest}});
    EXPECT_THAT(jobs_with(longest), ElementsAre(1));

    const std::string key = longest + 'k';
    const transport groups = db_.database().transport();
    expect_refused("1001", [&] { return queue_.enqueue("1", {.unique = {.key = key}}); });
    expect_refused("1001", [&] { return queue_.enqueue("1", {.concurrency = {.key = key}}); });
    const std::vector<new_job> jobs(1, new_job("1", {.unique = {.key = key}}));
    expect_refused("1001", [&] { return queue_.enqueue_many(jobs); });
    expect_refused("1001", [&] { return queue_.try_claim({.worker = key}); });
    expect_refused("1001", [&] { return groups.publish("g", "1", {.routing_key = key}); });
    EXPECT_EQ(live_jobs(), 1U);
}

} // namespace
