#include "support/manual_database.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <list>
#include <ranges>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace {

using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// `new_job`, `new_message` and `new_event` own what they were given, and come in any range.
class OwnedItems : public ::testing::Test {
protected:
    /// Makes three items from texts that are overwritten and freed afterwards, and returns copies
    /// of them. The vector grows meanwhile, so that they are moved, too.
    template <class Item, class Make>
    static std::vector<Item> three_items(Make make)
    {
        std::vector<Item> items;
        for (int number = 0; number < 3; ++number) {
            std::string key = "key-" + std::to_string(number);
            headers about{{"number", std::to_string(number)}};
            items.push_back(make(number, key, about));
            key.assign(key.size(), 'x');
            about.clear();
        }
        return {items.begin(), items.end()};
    }

    std::vector<std::string> job_payloads()
    {
        std::vector<std::string> payloads;
        for (const job_info& info : db_.run(jobs_.list())) {
            payloads.push_back(info.payload);
        }
        return payloads;
    }

    support::manual_database db_;
    const queue jobs_ = db_.database().queue("q");
    const transport messages_ = db_.database().transport();
    const stream events_ = db_.database().stream("t");
};

TEST_F(OwnedItems, JobsKeepTheirPayloadKeysAndHeaders)
{
    const auto make = [](int number, const std::string& key, const headers& about) -> new_job {
        return {std::vector{number},
                {.unique = {.key = key}, .concurrency = {.key = key}, .headers = about}};
    };
    db_.run(jobs_.enqueue_many(three_items<new_job>(make)));

    const auto listed = db_.run(jobs_.list({.unique_key = "key-1", .concurrency_key = "key-1"}));
    ASSERT_EQ(listed.size(), 1U);
    EXPECT_EQ(listed[0].payload, "[1]");
    EXPECT_EQ(listed[0].headers, (headers{{"number", "1"}}));
}

TEST_F(OwnedItems, MessagesKeepTheirGroupPayloadKeyAndHeaders)
{
    const auto make = [](int number, const std::string& key, const headers& about) -> new_message {
        return {"of " + key, std::to_string(number), {.routing_key = key, .headers = about}};
    };
    db_.run(messages_.publish_many(three_items<new_message>(make)));

    const std::vector<std::string> keys{"key-1"};
    const message claimed = db_.run(messages_.try_claim({.routing = {.keys = keys}})).value();
    EXPECT_EQ(claimed.group(), "of key-1");
    EXPECT_EQ(claimed.payload(), "1");
    EXPECT_EQ(claimed.headers(), (headers{{"number", "1"}}));
}

TEST_F(OwnedItems, EventsKeepTheirPayloadKeyAndHeaders)
{
    const auto make = [](int number, const std::string& key, const headers& about) -> new_event {
        return {number, {.headers = about, .key = key}};
    };
    db_.run(events_.publish_many(three_items<new_event>(make)));

    const stream_event event = db_.run(events_.read_since(0)).at(1);
    EXPECT_EQ(event.payload, "1");
    EXPECT_EQ(event.key, "key-1");
    EXPECT_EQ(event.headers, (headers{{"number", "1"}}));
}

TEST_F(OwnedItems, DistinguishAnEmptyKeyFromNoKey)
{
    const std::vector<new_event> events{{"1", {.key = ""}}, {"2"}};
    db_.run(events_.publish_many(events));

    const auto page = db_.run(events_.read_since(0));
    EXPECT_EQ(page.at(0).key, "");
    EXPECT_FALSE(page.at(1).key);
}

TEST_F(OwnedItems, ComeAsValuesOrStringsInAnyRange)
{
    const std::vector<int> numbers{1, 2, 3};
    const std::list<std::string> texts{"[4]"};
    const std::deque<new_job> jobs{{5}, {"6"}};
    db_.run(jobs_.enqueue_many(numbers | std::views::filter([](int n) { return n != 2; })));
    db_.run(jobs_.enqueue_many(texts));
    db_.run(db_.database().transaction([&](transaction& tx) { jobs_.enqueue_many(tx, jobs); }));
    EXPECT_THAT(db_.run(jobs_.enqueue_many(std::vector<int>())), IsEmpty());
    EXPECT_THAT(job_payloads(), ElementsAre("1", "3", "[4]", "5", "6"));

    db_.run(events_.publish_many(numbers));
    EXPECT_EQ(db_.run(events_.read_since(0)).at(2).payload, "3");
}

TEST_F(OwnedItems, RangeIsReadDuringTheCall)
{
    auto enqueuing = jobs_.enqueue_many(std::vector<std::string>{"1", "2"});
    db_.run(std::move(enqueuing));
    EXPECT_THAT(job_payloads(), ElementsAre("1", "2"));
}

TEST_F(OwnedItems, RangeThatThrowsEnqueuesNothing)
{
    const auto refuse_second = [](int number) {
        return number == 2 ? throw std::domain_error("the second") : number;
    };
    const std::vector<int> numbers{1, 2, 3};
    auto enqueuing = jobs_.enqueue_many(numbers | std::views::transform(refuse_second));
    EXPECT_THROW(db_.run(std::move(enqueuing)), std::domain_error);
    EXPECT_THAT(job_payloads(), IsEmpty());
}

using DefaultFence = OwnedItems;

TEST_F(DefaultFence, MatchesNoClaim)
{
    db_.run(jobs_.enqueue("1"));
    db_.run(messages_.publish("", "1"));
    EXPECT_FALSE(db_.run(jobs_.attach(job_fence())));
    EXPECT_FALSE(db_.run(messages_.attach(message_fence())));
}

} // namespace
