#include "support/manual_database.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string>
#include <type_traits>

namespace shop {

struct order {
    int id = 0;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order, id)

/// Counts how often it is encoded. Without a counter, it cannot be.
struct counted {
    std::string text = {};
    int* encodings = nullptr;
};

} // namespace shop

template <>
struct skein::payload_codec<shop::counted> {
    static constexpr payload_format format = payload_format::json;
    static std::string encode(const shop::counted& value)
    {
        if (value.encodings == nullptr) {
            throw std::domain_error("no counter");
        }
        ++*value.encodings;
        return value.text;
    }
};

/// Newer versions of nlohmann's library convert optional values.
template <>
struct skein::payload_codec<std::optional<shop::order>> {
    static constexpr payload_format format = payload_format::json;
    static std::string encode(const std::optional<shop::order>& /*value*/) { return "null"; }
};

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// Every verb that takes a payload takes a value.
class Values : public ::testing::Test {
protected:
    /// How many jobs, messages, events and notifications hold the order with this number.
    std::string count(int id)
    {
        const std::string text = R"({"id":)" + std::to_string(id) + '}';
        const auto holding = [&](const auto& items) {
            return std::to_string(std::ranges::count_if(
                items, [&](const auto& item) { return item.payload == text; }));
        };
        while (std::optional<notification> note = db_.run(inbox_.try_next())) {
            notifications_.push_back(*std::move(note));
        }
        const std::optional<message> first = db_.run(messages_.try_claim());
        return holding(db_.run(jobs_.list())) + " jobs, " +
               (first && first->payload() == text ? "1" : "0") + " messages, " +
               holding(db_.run(events_.read_since(0))) + " events, " + holding(notifications_) +
               " notifications";
    }

    support::manual_database db_;
    listener inbox_ = db_.run(db_.database().channel("c").listen());
    std::vector<notification> notifications_;
    const queue jobs_ = db_.database().queue("q");
    const transport messages_ = db_.database().transport();
    const stream events_ = db_.database().stream("t");
    const results results_ = db_.database().results();
    const scheduler schedules_ = db_.database().scheduler();
    const shop::order first_{1};
    const shop::order second_{2};
};

TEST_F(Values, AreAcceptedByAwaitedVerbs)
{
    const std::int64_t job = db_.run(jobs_.enqueue(first_, {.priority = 1})).id;
    db_.run(messages_.publish("g", first_, {.priority = 1}));
    db_.run(events_.publish(first_));
    db_.run(events_.publish(first_, {.key = "key"}));
    db_.run(db_.database().channel("c").notify(first_));
    EXPECT_EQ(count(1), "1 jobs, 1 messages, 2 events, 1 notifications");

    EXPECT_TRUE(db_.run(jobs_.change(job, {.payload = second_, .priority = 2})));
    EXPECT_EQ(count(2), "1 jobs, 0 messages, 0 events, 0 notifications");

    db_.run(results_.save(job, first_, 1h));
    EXPECT_EQ(db_.run(results_.get(job)), R"({"id":1})");

    db_.run(schedules_.add("s", "q", "@every 1d", first_));
    EXPECT_EQ(db_.run(schedules_.find("s")).value().payload, R"({"id":1})");
    EXPECT_TRUE(db_.run(schedules_.change("s", {.payload = second_, .priority = 2})));
    EXPECT_EQ(db_.run(schedules_.find("s")).value().payload, R"({"id":2})");
}

TEST_F(Values, AreEncodedOnceAndDuringTheCall)
{
    db_.run(schedules_.add("s", "q", "@every 1d", "0"));
    int encodings = 0;
    shop::counted value{"1", &encodings};
    auto enqueue = jobs_.enqueue(value);
    auto publish = events_.publish(value);
    value.text = "2";
    auto change = jobs_.change_many({.all = true}, {.payload = value});
    auto update = schedules_.change("s", {.payload = value});
    EXPECT_EQ(encodings, 4);
    value.text = "3";

    const std::int64_t job = db_.run(std::move(enqueue)).id;
    EXPECT_EQ(db_.run(jobs_.find(job)).value().payload, "1");
    db_.run(std::move(publish));
    EXPECT_EQ(db_.run(std::move(change)), 1U);
    EXPECT_EQ(db_.run(jobs_.find(job)).value().payload, "2");
    EXPECT_TRUE(db_.run(std::move(update)));
    EXPECT_EQ(db_.run(schedules_.find("s")).value().payload, "2");
    EXPECT_EQ(encodings, 4);
}

TEST_F(Values, EncodingErrorFailsTheOperation)
{
    const shop::counted bad;
    EXPECT_THROW(support::throw_if_refused(jobs_.enqueue(bad)), std::domain_error);
    EXPECT_THROW(support::throw_if_refused(jobs_.change(1, {.payload = bad})), std::domain_error);
    EXPECT_THROW(support::throw_if_refused(schedules_.change("s", {.payload = bad})),
                 std::domain_error);
    EXPECT_EQ(db_.run(jobs_.counts()).pending, 0U);
}

TEST_F(Values, ChangeAcceptsStringsValuesAndOptionals)
{
    const std::int64_t job = db_.run(jobs_.enqueue("0")).id;
    const auto after = [&](const job_change& change) {
        EXPECT_TRUE(db_.run(jobs_.change(job, change)));
        return db_.run(jobs_.find(job)).value().payload;
    };
    EXPECT_EQ(after({.payload = "1"}), "1");
    const std::string two = "2";
    EXPECT_EQ(after({.payload = two}), "2");
    EXPECT_EQ(after({.payload = std::string_view("3")}), "3");
    EXPECT_EQ(after({.payload = std::optional<std::string_view>("4")}), "4");
    const std::optional<std::string> five = "5";
    EXPECT_EQ(after({.payload = five}), "5");
    EXPECT_EQ(after({.payload = std::optional<std::string_view>()}), "5");
    EXPECT_EQ(after({.payload = std::nullopt}), "5");
    const nlohmann::json six = 6;
    EXPECT_EQ(after({.payload = six}), "6");
    std::optional<shop::order> order;
    EXPECT_EQ(after({.payload = order}), "6");
    order = shop::order{7};
    EXPECT_EQ(after({.payload = order}), R"({"id":7})");
}

TEST_F(Values, AreTakenInATransaction)
{
    const auto write = [&](transaction& tx) {
        const std::int64_t job = jobs_.enqueue(tx, shop::order{1}, {.priority = 1}).id;
        messages_.publish(tx, "g", shop::order{1}, {.priority = 1});
        events_.publish(tx, first_);
        events_.publish(tx, first_, {.key = "key"});
        db_.database().channel("c").notify(tx, first_);
        results_.save(tx, job, second_);
        schedules_.add(tx, "s", "q", "@every 1d", first_);
        return job;
    };
    const std::int64_t job = db_.run(db_.database().transaction(write));
    EXPECT_EQ(count(1), "1 jobs, 1 messages, 2 events, 1 notifications");
    EXPECT_EQ(db_.run(results_.get(job)), R"({"id":2})");

    const auto change = [&](transaction& tx) {
        return jobs_.change(tx, job, {.payload = second_}) &&
               schedules_.change(tx, "s", {.payload = second_});
    };
    EXPECT_TRUE(db_.run(db_.database().transaction(change)));
    EXPECT_EQ(count(2), "1 jobs, 0 messages, 0 events, 0 notifications");
    EXPECT_EQ(db_.run(schedules_.find("s")).value().payload, R"({"id":2})");
}

} // namespace
