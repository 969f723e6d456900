// Options own their strings, lists, headers and payloads.

#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>
#include <skein/schedule.hpp>
#include <skein/worker_options.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace skein;
using support::expect_refused;
using ::testing::ElementsAre;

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

class OwnedOptions : public conformance::queue_fixture {
protected:
    /// Returns the ids of the jobs whose unique key and concurrency key are both `key`.
    std::vector<std::int64_t> jobs_with(const std::string& key)
    {
        const job_filter filter{.unique_key = key, .concurrency_key = key};
        return conformance::ids_of(db_.run(queue_.list(filter)));
    }
};

TEST_F(OwnedOptions, OutliveTheFunctionThatReturnsTheOptions)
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

TEST_F(OwnedOptions, AreKeptByANewJob)
{
    const std::vector<new_job> jobs(1, new_job("1", once_for_customer(7)));
    const enqueue_options options = jobs.front().options();
    EXPECT_EQ(options.unique.key, name_of_customer(7));
    db_.run(queue_.enqueue_many(jobs));
    EXPECT_THAT(jobs_with(name_of_customer(7)), ElementsAre(1));
}

TEST_F(OwnedOptions, IncludeTheNameOfAWorkerAndARoutingKey)
{
    const std::int64_t id = enqueue();
    const claim_options by_name{.worker = name_of_customer(1)};
    const publish_options routed{.routing_key = name_of_customer(2)};
    const job held = claim(by_name);
    EXPECT_EQ(info_of(id).worker, name_of_customer(1));

    const transport groups = db_.database().transport();
    db_.run(groups.publish("g", "1", routed));
    const message_claim_options by_key{.routing = {.keys = std::vector{name_of_customer(2)}}};
    EXPECT_TRUE(db_.run(groups.try_claim(by_key)));
}

TEST_F(OwnedOptions, IncludeHeadersAndIds)
{
    const auto behind = [](std::int64_t id) -> enqueue_options {
        const headers about{{"customer", name_of_customer(1)}};
        const std::vector<std::int64_t> ids{id};
        return {.headers = about, .after = ids};
    };
    const enqueue_options options = behind(enqueue("1"));
    const std::int64_t id = enqueue("2", options);
    EXPECT_EQ(state_of(id), "suspended");
    EXPECT_EQ(info_of(id).headers, (headers{{"customer", name_of_customer(1)}}));
}

TEST_F(OwnedOptions, IncludeThePayloadAndTheQueueOfAChange)
{
    const auto for_customer = [](int number) -> job_change {
        const std::vector<int> value(8, number);
        const std::string name = name_of_customer(number);
        return {.payload = value, .queue = name};
    };
    const job_change first = for_customer(1);
    const job_change second = for_customer(2);
    const std::int64_t one = enqueue();
    const std::int64_t two = enqueue();
    EXPECT_TRUE(db_.run(queue_.change(one, first)));
    EXPECT_TRUE(db_.run(queue_.change(two, second)));
    EXPECT_EQ(info_of(one).queue, name_of_customer(1));
    EXPECT_EQ(info_of(one).payload, "[1,1,1,1,1,1,1,1]");
    EXPECT_EQ(info_of(two).queue, name_of_customer(2));
}

TEST_F(OwnedOptions, IncludeTheConditionsOfAFilter)
{
    const auto naming = [](int number, std::int64_t id) -> job_filter {
        const std::string part = name_of_customer(number);
        const std::vector<std::int64_t> ids{id};
        return {.payload_contains = part, .ids = ids};
    };
    const std::int64_t id = enqueue('"' + name_of_customer(1) + '"');
    const job_filter matching = naming(1, id);
    const job_filter other = naming(2, id);
    EXPECT_EQ(db_.run(queue_.cancel_many(other)), 0U);
    EXPECT_EQ(db_.run(queue_.cancel_many(matching)), 1U);
}

TEST_F(OwnedOptions, IncludeADestination)
{
    const auto letters_of = [](int number) -> message_destination {
        const std::string name = name_of_customer(number);
        return to_dead_letters{name};
    };
    const std::vector destinations{letters_of(1), letters_of(2)};
    const transport groups = db_.database().transport();
    db_.run(groups.publish("g", "1"));
    message held = db_.run(groups.claim());
    EXPECT_TRUE(db_.run(held.fail("no such address", destinations.front())));
    EXPECT_EQ(db_.run(db_.database().queue(name_of_customer(1)).counts()).dead, 1U);
}

TEST_F(OwnedOptions, IncludeTheChangeOfASchedule)
{
    const auto in_month = [](int month) -> schedule_change {
        return {.expression = "CRON_TZ=UTC 0 0 1 " + std::to_string(month) + " *",
                .payload = '"' + name_of_customer(month) + '"',
                .headers = headers{{"customer", name_of_customer(month)}}};
    };
    const std::vector changes{in_month(1), in_month(2)};
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("s", "q", "@every 1h", "null"));
    EXPECT_TRUE(db_.run(schedules.change("s", changes.front())));
    EXPECT_TRUE(db_.run(schedules.change("s", {.priority = 1})));

    const schedule stored = db_.run(schedules.list({})).at(0);
    EXPECT_EQ(stored.expression, "CRON_TZ=UTC 0 0 1 1 *");
    EXPECT_EQ(stored.payload, '"' + name_of_customer(1) + '"');
    EXPECT_EQ(stored.headers, (headers{{"customer", name_of_customer(1)}}));
}

TEST_F(OwnedOptions, MayBeWrittenInsideAnAwaitedCall)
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

TEST_F(OwnedOptions, AreRefusedAndNeverCutIfTheyAreTooLong)
{
    const std::string longest(1000, 'k');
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
