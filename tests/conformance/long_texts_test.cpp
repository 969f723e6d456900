#include "support/manual_database.hpp"
#include "support/platform/system.hpp"
#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace {

using namespace skein;
using support::expect_refused;
using ::testing::StartsWith;

/// Two gigabytes of address space without memory behind them: reading one byte of the text would
/// end the test. A 32-bit process has room for only one gigabyte, which is still too long.
class LongTexts : public ::testing::Test {
protected:
    static constexpr std::size_t size = std::size_t{1} << (sizeof(void*) == 4 ? 30 : 31);

    static void expect_refused(const std::string& argument, const std::function<void()>& call)
    {
        try {
            call();
            ADD_FAILURE() << argument << ": accepted";
        } catch (const error& refused) {
            EXPECT_EQ(refused.code(),
                      argument == "payload" ? errc::payload_too_large : errc::invalid_argument);
            // The limits of texts (nearly 1e9), of names and of groups.
            const std::string start = argument + ": " + std::to_string(size) + " bytes; at most ";
            EXPECT_THAT(refused.what(), ::testing::AnyOf(StartsWith(start + "99999"),
                                                         StartsWith(start + "1000 are"),
                                                         StartsWith(start + "2684 are")));
        }
    }

    template <class Result>
    static void drop(Result&& /*unused*/)
    {
    }

    template <class Result>
    static void drop(asio::awaitable<Result> operation)
    {
        support::throw_if_refused(std::move(operation));
    }

    /// Options own their texts, so they get a string of that size, whose pages are never written.
    static std::string owned()
    {
        std::string text;
        text.resize_and_overwrite(size, [](char* /*bytes*/, std::size_t count) { return count; });
        return text;
    }

    const support::unbacked_text text_{size, support::unbacked_text::on_read::crash};
    const std::string_view long_ = text_.view();
    support::manual_database db_;
    database& database_ = db_.database();
};

TEST_F(LongTexts, AreRefusedByNameWhenHandlesAreCreated)
{
    expect_refused("name", [&] { drop(database_.queue(long_)); });
    expect_refused("name", [&] { drop(database_.lock(long_)); });
    expect_refused("owner", [&] { drop(database_.lock("l", std::chrono::seconds{30}, long_)); });
    expect_refused("topic", [&] { drop(database_.stream(long_)); });
    const auto sink = [](std::string_view, const stream_event&) -> asio::awaitable<void> {
        co_return;
    };
    expect_refused("name", [&] { drop(database_.stream("t").relay(long_, sink)); });
    expect_refused("name", [&] { drop(database_.stream("t").consumer(long_)); });
    expect_refused("name", [&] { drop(database_.stream("t").forget_consumer(long_)); });
    expect_refused("name",
                   [&] { drop(database_.rate_limit(long_, fixed_window(1, duration(1)))); });
    expect_refused("name", [&] { drop(database_.channel(long_)); });
}

TEST_F(LongTexts, AreRefusedByNameInQueues)
{
    const queue jobs = database_.queue("q");
    expect_refused("payload", [&] { drop(jobs.enqueue(long_)); });
    expect_refused("payload", [&] { drop(jobs.change(1, {.payload = owned()})); });
    expect_refused("unique.key", [&] { drop(jobs.enqueue("1", {.unique = {.key = owned()}})); });
    expect_refused("concurrency.key",
                   [&] { drop(jobs.enqueue("1", {.concurrency = {.key = owned()}})); });
    expect_refused("worker", [&] { drop(jobs.claim(long_)); });
    expect_refused("last_error", [&] { drop(jobs.dead_letters().list({.last_error = owned()})); });
    expect_refused("last_error",
                   [&] { drop(jobs.dead_letters().purge_many({.last_error = owned()})); });
    expect_refused("unique_key", [&] { drop(jobs.list({.unique_key = owned()})); });
    expect_refused("payload_contains", [&] { drop(jobs.list({.payload_contains = owned()})); });
    expect_refused("payload", [&] { drop(database_.results().save(1, long_)); });
}

TEST_F(LongTexts, AreRefusedByNameInTransports)
{
    const transport messages = database_.transport();
    expect_refused("payload", [&] { drop(messages.publish("g", long_)); });
    expect_refused("group", [&] { drop(messages.publish(long_, "1")); });
    expect_refused("routing_key",
                   [&] { drop(messages.publish("g", "1", {.routing_key = owned()})); });
    expect_refused("worker", [&] { drop(messages.claim(long_)); });
    message_claim_options routed;
    routed.routing.keys.emplace().push_back(owned());
    expect_refused("routing.keys", [&] { drop(messages.claim(routed)); });
    expect_refused("group", [&] { drop(messages.unpark(long_)); });
    expect_refused("after", [&] { drop(messages.groups({}, {.after = owned()})); });
    expect_refused("name_prefix", [&] { drop(messages.groups({.name_prefix = owned()})); });
    expect_refused("routing_key", [&] { drop(messages.groups({.routing_key = owned()})); });
}

TEST_F(LongTexts, AreRefusedByNameInStreamsAndChannels)
{
    const stream events = database_.stream("t");
    expect_refused("payload", [&] { drop(events.publish(long_)); });
    expect_refused("key", [&] { drop(events.publish("1", {.key = owned()})); });
    expect_refused("payload", [&] { drop(database_.channel("c").notify(long_)); });
}

TEST_F(LongTexts, AreRefusedByNameInSchedulers)
{
    const scheduler schedules = database_.scheduler();
    expect_refused("name", [&] { drop(schedules.add(long_, "q", "@daily", "1")); });
    expect_refused("queue", [&] { drop(schedules.add("s", long_, "@daily", "1")); });
    expect_refused("expression", [&] { drop(schedules.add("s", "q", long_, "1")); });
    expect_refused("payload", [&] { drop(schedules.add("s", "q", "@daily", long_)); });
    expect_refused("name", [&] { drop(schedules.change(long_, {.payload = "1"})); });
    expect_refused("expression", [&] { drop(schedules.change("s", {.expression = owned()})); });
    expect_refused("name", [&] { drop(schedules.remove(long_)); });
    expect_refused("name", [&] { drop(schedules.pause(long_)); });
    expect_refused("name", [&] { drop(schedules.resume(long_)); });
    expect_refused("name", [&] { drop(schedules.find(long_)); });
}

TEST_F(LongTexts, AreRefusedByNameInTransactions)
{
    support::expect_refused_in(
        db_, "group: " + std::to_string(size) + " bytes",
        {
            [&](transaction& tx) { database_.transport().publish(tx, long_, "1"); },
            [&](transaction& tx) { drop(database_.transport().unpark(tx, long_)); },
        });
    support::expect_refused_in(
        db_, "name: " + std::to_string(size) + " bytes",
        {
            [&](transaction& tx) { database_.scheduler().remove(tx, long_); },
        });
}

TEST_F(LongTexts, AreRefusedByNameInOutboxes)
{
    SQLite::Database own(":memory:", SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE);
    outbox box(own);
    expect_refused("queue", [&] { box.enqueue(long_, "1"); });
    expect_refused("group", [&] { box.publish(long_, "1"); });
    expect_refused("channel", [&] { box.notify(long_, "1"); });
    expect_refused("topic", [&] { box.publish_event(long_, "1"); });
    expect_refused("key", [&] { box.publish_event("t", "1", {.key = owned()}); });
    expect_refused("payload", [&] { box.publish("g", long_); });
}

} // namespace
