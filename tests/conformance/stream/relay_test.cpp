#include "support/asio.hpp"
#include "support/gate.hpp"
#include "support/refusal.hpp"
#include "support/relay_fixture.hpp"

#include <cmath>
#include <cstdint>
#include <stop_token>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Relay : public support::relay_fixture {
protected:
    /// What another program reads while this one works.
    [[nodiscard]] std::int64_t saved_now()
    {
        support::manual_database other = db_.beside();
        return other.run(other.database().stream("orders").consumers()).at("r");
    }
};

TEST_F(Relay, DeliversEventsInOrderAndSavesItsOffset)
{
    publish_many(3);
    const auto relay = start_relay();
    EXPECT_THAT(calls_, ElementsAre("orders:1", "orders:2", "orders:3"));
    EXPECT_EQ(saved("r"), 3);
    EXPECT_FALSE(relay.is_done());
}

TEST_F(Relay, GivesTheSinkAllOfTheEvent)
{
    db_.run(stream_.publish(R"({"a": 1})", {.key = "ann"}));
    std::vector<std::string> ids;
    std::vector<stream_event> got;
    const auto take = [&](std::string_view id, const stream_event& event) -> asio::awaitable<void> {
        ids.push_back(std::string(id));
        got.push_back(event);
        co_return;
    };
    const auto relay = db_.launch(stream_.relay("r", take));
    ASSERT_EQ(got.size(), 1U);
    EXPECT_THAT(ids, ElementsAre("orders:1"));
    EXPECT_EQ(got[0].key, "ann");
    EXPECT_EQ(got[0].payload, R"({"a": 1})");
    EXPECT_EQ(got[0].created_at.time_since_epoch(), 100s);
}

TEST_F(Relay, EventIdStaysValidUntilTheSinkEnds)
{
    publish_many(2);
    std::vector<std::string> ids;
    const auto take = [&](const auto& id, const auto& /*event*/) -> asio::awaitable<void> {
        co_await asio::post(asio::use_awaitable);
        ids.emplace_back(id);
    };
    const auto relay = db_.launch(stream_.relay("r", take));
    EXPECT_THAT(ids, ElementsAre("orders:1", "orders:2"));
}

TEST_F(Relay, ResumesAfterTheLastDeliveredEvent)
{
    publish_many(2);
    {
        auto relay = start_relay();
        relay.cancel();
        db_.settle();
        EXPECT_NO_THROW(relay.result());
    }
    publish();
    const auto again = start_relay();
    EXPECT_THAT(taken_, ElementsAre(1, 2, 3));
}

TEST_F(Relay, TriesAgainAfterPausesThatGrow)
{
    publish_many(2);
    failures_ = 5;
    const auto relay = start_relay("r", {.backoff = {.initial = 100ms, .max = 400ms}});
    pass(2s);
    EXPECT_THAT(calls_, ElementsAre("orders:1", "orders:1", "orders:1", "orders:1", "orders:1",
                                    "orders:1", "orders:2"));
    std::vector<std::chrono::milliseconds> pauses;
    for (std::size_t index = 1; index < moments_.size(); ++index) {
        pauses.push_back(std::chrono::duration_cast<std::chrono::milliseconds>(
            moments_[index] - moments_[index - 1]));
    }
    EXPECT_THAT(pauses, ElementsAre(100ms, 200ms, 400ms, 400ms, 400ms, 0ms));
    EXPECT_EQ(saved("r"), 2);
}

TEST_F(Relay, StartsWithTheFirstPauseAfterASuccess)
{
    publish();
    failures_ = 3;
    const auto relay = start_relay("r", {.backoff = {.initial = 100ms}});
    pass(1s);
    failures_ = 1;
    publish();
    EXPECT_EQ(calls_.size(), 5U);
    pass(100ms);
    EXPECT_EQ(calls_.size(), 6U);
    EXPECT_THAT(taken_, ElementsAre(1, 2));
}

TEST_F(Relay, CancellationWaitsForTheSinkAndSavesItsOffset)
{
    publish_many(2);
    is_held_ = true;
    auto relay = start_relay();
    relay.cancel();
    db_.settle();
    EXPECT_FALSE(relay.is_done());
    open_gate();
    EXPECT_NO_THROW(relay.result());
    EXPECT_THAT(taken_, ElementsAre(1));
    EXPECT_EQ(saved("r"), 1);
}

TEST_F(Relay, CancellationDuringAPauseEndsItAtOnce)
{
    publish();
    failures_ = 1;
    auto relay = start_relay();
    relay.cancel(asio::cancellation_type::total);
    db_.settle();
    EXPECT_NO_THROW(relay.result());
    EXPECT_THAT(taken_, IsEmpty());
}

TEST_F(Relay, RetriesASinkThatCancelsItself)
{
    publish();
    int calls = 0;
    const auto take = [&](std::string_view, const stream_event&) -> asio::awaitable<void> {
        if (++calls == 1) {
            throw asio_system_error(asio::error::operation_aborted); // its own time limit
        }
        co_return;
    };
    const auto relay = db_.launch(stream_.relay("r", take));
    pass(200ms);
    EXPECT_EQ(calls, 2);
    EXPECT_FALSE(relay.is_done());
}

TEST_F(Relay, ASinkMayThrowAnything)
{
    publish();
    int calls = 0;
    const auto take = [&](std::string_view, const stream_event&) -> asio::awaitable<void> {
        if (++calls == 1) {
            throw 7; // NOLINT(hicpp-exception-baseclass): as somebody might
        }
        co_return;
    };
    const auto relay = db_.launch(stream_.relay("r", take));
    pass(200ms);
    EXPECT_EQ(calls, 2);
}

TEST_F(Relay, OnlyOneRelayPerNameRunsAndTheNextTakesOver)
{
    publish();
    is_held_ = true;
    auto first = start_relay();
    auto second = start_relay();
    EXPECT_THAT(calls_, ElementsAre("orders:1"));
    first.cancel();
    open_gate();
    EXPECT_TRUE(first.is_done());
    publish();
    EXPECT_THAT(calls_, ElementsAre("orders:1", "orders:2")) << "the second one has taken over";
    EXPECT_FALSE(second.is_done());
}

TEST_F(Relay, DifferentNamesOrTopicsRunConcurrently)
{
    publish();
    const auto first = start_relay("a");
    const auto second = start_relay("b");
    const skein::stream other = db_.database().stream("other");
    db_.run(other.publish("1"));
    const auto third = start_relay(other, "a");
    EXPECT_THAT(calls_, ElementsAre("orders:1", "orders:1", "other:2"));
}

TEST_F(Relay, SavesTheOffsetOfDeliveredEventsBeforeABackoff)
{
    publish_many(5);
    const auto refuse_the_third = [this](std::string_view /*id*/,
                                         const stream_event& event) -> asio::awaitable<void> {
        if (event.offset == 3) {
            throw std::runtime_error("not this one");
        }
        taken_.push_back(event.offset);
        co_return;
    };
    auto relay = db_.launch(stream_.relay("r", refuse_the_third));
    EXPECT_EQ(saved("r"), 2);
    pass(1s);
    relay.cancel();
    db_.settle();
    EXPECT_NO_THROW(relay.result());
    EXPECT_THAT(taken_, ElementsAre(1, 2)) << "nothing was repeated, and nothing left out";
}

TEST_F(Relay, StopWithinAPageSavesAtOnceAndRepeatsNothing)
{
    publish_many(5);
    std::stop_source stop;
    const auto stop_at_the_third = [&](std::string_view /*id*/,
                                       const stream_event& event) -> asio::awaitable<void> {
        taken_.push_back(event.offset);
        if (event.offset == 3) {
            stop.request_stop();
        }
        co_return;
    };
    auto relay = db_.launch(stream_.relay("r", stop_at_the_third, {}, stop.get_token()));
    EXPECT_NO_THROW(relay.result());
    EXPECT_EQ(saved("r"), 3);
    const auto next = start_relay();
    EXPECT_THAT(taken_, ElementsAre(1, 2, 3, 4, 5));
}

TEST_F(Relay, SaysHowFarItIsBehind)
{
    EXPECT_EQ(db_.run(stream_.backlog("r")), stream_backlog());
    publish_many(3);
    db_.run(db_.database().stream("another").publish("1"));
    db_.advance(7s);
    EXPECT_EQ(db_.run(stream_.backlog("r")), (stream_backlog{3, 7s}));
    is_held_ = true;
    const auto running = start_relay();
    EXPECT_EQ(db_.run(stream_.backlog("r")).events, 3U) << "the first one is in the sink's hands";
    open_gate();
    EXPECT_EQ(db_.run(stream_.backlog("r")), stream_backlog());
    publish();
    EXPECT_EQ(db_.run(stream_.backlog("r")), stream_backlog());
    EXPECT_EQ(db_.run(stream_.backlog("unknown")).events, 4U);
}

TEST_F(Relay, PassesHeadersOn)
{
    const headers about{{"traceparent", "00-1"}};
    db_.run(stream_.publish("1", {.headers = about}));
    headers got;
    const auto take = [&](std::string_view /*id*/,
                          const stream_event& event) -> asio::awaitable<void> {
        got = event.headers;
        co_return;
    };
    const auto relay = db_.launch(stream_.relay("r", take));
    EXPECT_EQ(got, about);
}

TEST_F(Relay, EndsWhenTheDatabaseIsClosed)
{
    publish();
    auto waiting = start_relay();
    failures_ = 1;
    auto pausing = start_relay("another");
    auto standing_by = start_relay();
    db_.run(db_.database().close());
    EXPECT_EQ(waiting.error(), errc::closed);
    EXPECT_EQ(pausing.error(), errc::closed);
    EXPECT_EQ(standing_by.error(), errc::closed);
}

TEST_F(Relay, GoesOnAfterAPauseInWhichAStandbyHasDeliveredAndPruned)
{
    auto relay = start_relay("r", {.lock_ttl = 10s});
    support::manual_database other = db_.beside();
    const stream same = other.database().stream("orders");
    other.advance(1min); // the first process does not run
    {
        const auto discard = [](std::string_view, const stream_event&) -> asio::awaitable<void> {
            co_return;
        };
        other.run(same.publish("1"));
        other.run(same.publish("2"));
        auto standby = other.launch(same.relay("r", discard));
        standby.cancel();
        other.settle();
    }
    EXPECT_EQ(other.run(same.prune({.passed_by_all = true})), 2U);
    other.run(same.publish("3"));
    pass(6s);
    EXPECT_FALSE(relay.is_done());
    EXPECT_THAT(taken_, ElementsAre(3));
}

TEST_F(Relay, EndsWhenEventsWereRemovedBeforeTheyWereHandedOut)
{
    publish_many(3);
    db_.run(consume("r").save(1));
    db_.run(stream_.prune({.keep = 1}));
    auto relay = start_relay();
    ASSERT_TRUE(relay.is_done());
    EXPECT_THAT([&] { relay.result(); },
                ::testing::ThrowsMessage<lagged>(HasSubstr("offset 2 for the consumer 'r'")));
    EXPECT_THAT(calls_, IsEmpty());
    EXPECT_TRUE(db_.run(stream_.forget_consumer("r")));
    const auto again = start_relay();
    EXPECT_THAT(taken_, ElementsAre(3));
}

TEST_F(Relay, KeepsUndeliveredEventsFromBeingPruned)
{
    publish_many(2);
    is_held_ = true;
    const auto relay = start_relay();
    EXPECT_EQ(db_.run(stream_.prune({.passed_by_all = true})), 0U);
    open_gate();
    EXPECT_EQ(db_.run(stream_.prune({.passed_by_all = true})), 2U);
}

TEST_F(Relay, RefusesAnInvalidBackoff)
{
    const auto take = [](std::string_view, const stream_event&) -> asio::awaitable<void> {
        co_return;
    };
    const auto refused = [&](relay_options options) {
        return code_of([&] { return stream_.relay("r", take, options); });
    };
    EXPECT_EQ(refused({.backoff = {.initial = 0s}}), errc::invalid_argument);
    EXPECT_EQ(refused({.backoff = {.initial = -1s}}), errc::invalid_argument);
    EXPECT_EQ(refused({.backoff = {.initial = duration(std::nan(""))}}), errc::invalid_argument);
    EXPECT_EQ(refused({.backoff = {.initial = 2s, .max = 1s}}), errc::invalid_argument);
    EXPECT_EQ(refused({.lock_ttl = 0s}), errc::invalid_argument);
    EXPECT_EQ(refused({.backoff = {.initial = duration::max(), .max = duration::max()}}),
              std::error_code());
}

TEST_F(Relay, SkipsAnEventThatFailsPermanently)
{
    publish_many(3);
    const auto take = [this](std::string_view, const stream_event& event) -> asio::awaitable<void> {
        if (event.offset == 2) {
            throw permanent_failure("malformed");
        }
        taken_.push_back(event.offset);
        co_return;
    };
    const auto relay = db_.launch(stream_.relay("r", take));
    EXPECT_THAT(taken_, ElementsAre(1, 3));
    EXPECT_EQ(saved("r"), 3);
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("event 2 is skipped: malformed")));
}

TEST_F(Relay, GoesOnAfterAnOffsetThatAnOperatorHasSaved)
{
    publish_many(3);
    failures_ = 1;
    const auto relay = start_relay("r", {.backoff = {.initial = 1s, .max = 1s}});
    consumer by_hand = consume("r");
    db_.run(by_hand.save(1));
    db_.advance(1s);
    EXPECT_THAT(taken_, ElementsAre(2, 3));
}

TEST_F(Relay, CancelsASinkAtItsTimeLimitAndTriesAgain)
{
    publish_many(1);
    support::gate broker(db_.context());
    const auto take = [&](std::string_view id, const stream_event&) {
        calls_.emplace_back(id);
        return broker.pass();
    };
    const auto relay = db_.launch(
        stream_.relay("r", take, {.backoff = {.initial = 1s, .max = 1s}, .time_limit = 2s}));
    db_.advance(2s);
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("the time limit has passed")));
    broker.open();
    db_.advance(1s);
    EXPECT_THAT(calls_, ElementsAre("orders:1", "orders:1"));
    EXPECT_EQ(saved("r"), 1);
}

TEST_F(Relay, CancelsItsSinkWhenItsLockHasRunOut)
{
    publish_many(1);
    support::gate broker(db_.context());
    const auto take = [&](std::string_view, const stream_event&) { return broker.pass(); };
    const auto relay = db_.launch(stream_.relay("r", take, {.lock_ttl = 3s}));
    db_.run(db_.database().close());
    ASSERT_EQ(broker.waiting(), 1);
    db_.pass(5s, 500ms);
    EXPECT_EQ(broker.waiting(), 0);
}

TEST_F(Relay, CancelsASinkAtTheSoftDeadlineOfAStop)
{
    publish_many(1);
    support::gate broker(db_.context());
    const auto take = [&](std::string_view, const stream_event&) { return broker.pass(); };
    auto relay = db_.launch(stream_.relay("r", take, {.soft_deadline = 2s}));
    relay.cancel();
    db_.settle();
    db_.advance(1s);
    EXPECT_FALSE(relay.is_done());
    db_.advance(1s);
    ASSERT_TRUE(relay.is_done());
    EXPECT_NO_THROW(relay.result());
    EXPECT_EQ(saved("r"), 0);
}

TEST_F(Relay, DeliversNothingWhileASinkOutlastsItsTimeLimit)
{
    publish_many(2);
    support::gate broker(db_.context());
    const auto take = [&](std::string_view id, const stream_event&) -> asio::awaitable<void> {
        calls_.emplace_back(id);
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await broker.pass();
    };
    const auto relay = db_.launch(stream_.relay("r", take, {.time_limit = 1s}));
    const auto rival = start_relay("r");
    db_.pass(60s, 1s);
    EXPECT_THAT(calls_, ElementsAre("orders:1"));
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("has not ended after its cancellation")));
    broker.open();
    db_.settle();
    db_.advance(1s);
    EXPECT_THAT(calls_, ElementsAre("orders:1", "orders:1", "orders:2"));
    EXPECT_EQ(saved("r"), 2);
}

TEST_F(Relay, LeavesItsLockWithASinkThatOutlastsTheHardDeadlineOfAStop)
{
    publish_many(1);
    support::gate broker(db_.context());
    const auto take = [&](std::string_view, const stream_event&) -> asio::awaitable<void> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await broker.pass();
    };
    auto relay = db_.launch(stream_.relay("r", take, {.soft_deadline = 2s, .hard_deadline = 3s}));
    relay.cancel();
    db_.settle();
    db_.advance(2s);
    EXPECT_FALSE(relay.is_done());
    db_.advance(1s);
    EXPECT_TRUE(relay.is_done());
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("has not ended after its cancellation")));

    const auto successor = start_relay("r");
    db_.pass(60s, 1s);
    EXPECT_THAT(calls_, IsEmpty());
    broker.open();
    db_.settle();
    db_.advance(1s);
    EXPECT_THAT(calls_, ElementsAre("orders:1")) << "the next relay delivers it again";
}

TEST_F(Relay, DeliversNothingIfCancelledBeforeItStarts)
{
    publish();
    const auto take = [this](std::string_view id, const stream_event& event) {
        return take_note(id, event);
    };
    auto relay = db_.start(stream_.relay("r", take));
    db_.poll(1);
    relay.cancel();
    db_.settle();
    EXPECT_NO_THROW(relay.result());
    EXPECT_THAT(calls_, IsEmpty());
}

TEST_F(Relay, SavesOnceASecondWhereTheSinkIsSlow)
{
    publish_many(10);
    const auto take_long = [this](std::string_view, const stream_event&) -> asio::awaitable<void> {
        db_.clock().advance(400ms);
        taken_.push_back(saved_now());
        co_return;
    };
    const auto relay = db_.launch(stream_.relay("r", take_long));
    EXPECT_THAT(taken_, ElementsAre(0, 0, 0, 3, 3, 3, 6, 6, 6, 9));
    EXPECT_EQ(saved("r"), 10);
}

TEST(RelayLog, RecordsFailures)
{
    support::manual_database db;
    const skein::stream topic = db.database().stream("t");
    db.run(topic.publish("1"));
    const auto refuse = [](std::string_view, const stream_event&) -> asio::awaitable<void> {
        throw std::runtime_error("the broker\nis away");
        co_return;
    };
    const auto relay = db.start(topic.relay("r", refuse));
    db.settle();
    ASSERT_EQ(db.warnings().size(), 1U);
    EXPECT_THAT(db.warnings()[0],
                HasSubstr("relay 'r' of 't': event 1 was not delivered: the broker is away; "
                          "the next try is in 0.1"));
}

} // namespace
