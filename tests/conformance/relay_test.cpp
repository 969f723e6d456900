#include "conformance/log_suites.hpp"
#include "support/refusal.hpp"
#include "worker/gate.hpp"

#include <asio/post.hpp>

#include <cmath>
#include <stop_token>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

template <class Engine>
class Relay : public conformance::relay_suite<Engine> {};

TYPED_TEST_SUITE(Relay, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(Relay, HandsOutWhatIsThereInOrderAndSavesHowFarItHasCome)
{
    this->publish_many(3);
    const auto relay = this->start_relay();
    EXPECT_THAT(this->calls_, ElementsAre("orders:1", "orders:2", "orders:3"));
    EXPECT_EQ(this->saved("r"), 3);
    EXPECT_FALSE(relay.is_done());
}

TYPED_TEST(Relay, GivesTheSinkAllOfTheEvent)
{
    this->run(this->stream_.publish(R"({"a": 1})", {.key = "ann"}));
    std::vector<std::string> ids;
    std::vector<stream_event> got;
    const auto take = [&](std::string_view id, const stream_event& event) -> asio::awaitable<void> {
        ids.push_back(std::string(id));
        got.push_back(event);
        co_return;
    };
    const auto relay = this->start(this->stream_.relay("r", take));
    ASSERT_EQ(got.size(), 1U);
    EXPECT_THAT(ids, ElementsAre("orders:1"));
    EXPECT_EQ(got[0].key, "ann");
    EXPECT_EQ(got[0].payload, R"({"a": 1})");
    EXPECT_EQ(got[0].created_at.time_since_epoch(), 100s);
}

TYPED_TEST(Relay, KeepsTheIdUntilTheSinkEnds)
{
    this->publish_many(2);
    std::vector<std::string> ids;
    const auto take = [&](const auto& id, const auto& /*event*/) -> asio::awaitable<void> {
        co_await asio::post(asio::use_awaitable);
        ids.emplace_back(id);
    };
    const auto relay = this->start(this->stream_.relay("r", take));
    EXPECT_THAT(ids, ElementsAre("orders:1", "orders:2"));
}

TYPED_TEST(Relay, GoesOnBehindWhatItHasHandedOut)
{
    this->publish_many(2);
    {
        auto relay = this->start_relay();
        relay.cancel();
        this->settle();
        EXPECT_NO_THROW(relay.result());
    }
    this->publish();
    const auto again = this->start_relay();
    EXPECT_THAT(this->taken_, ElementsAre(1, 2, 3));
}

TYPED_TEST(Relay, TriesAgainAfterPausesThatGrow)
{
    this->publish_many(2);
    this->failures_ = 5;
    const auto relay = this->start_relay("r", {.initial_pause = 100ms, .max_pause = 400ms});
    this->pass(2s);
    EXPECT_THAT(this->calls_, ElementsAre("orders:1", "orders:1", "orders:1", "orders:1",
                                          "orders:1", "orders:1", "orders:2"));
    std::vector<std::chrono::milliseconds> pauses;
    for (std::size_t each = 1; each < this->moments_.size(); ++each) {
        pauses.push_back(std::chrono::duration_cast<std::chrono::milliseconds>(
            this->moments_[each] - this->moments_[each - 1]));
    }
    EXPECT_THAT(pauses, ElementsAre(100ms, 200ms, 400ms, 400ms, 400ms, 0ms));
    EXPECT_EQ(this->saved("r"), 2);
}

TYPED_TEST(Relay, StartsWithTheFirstPauseAfterASuccess)
{
    this->publish();
    this->failures_ = 3;
    const auto relay = this->start_relay("r", {.initial_pause = 100ms});
    this->pass(1s);
    this->failures_ = 1;
    this->publish();
    EXPECT_EQ(this->calls_.size(), 5U);
    this->pass(100ms);
    EXPECT_EQ(this->calls_.size(), 6U);
    EXPECT_THAT(this->taken_, ElementsAre(1, 2));
}

TYPED_TEST(Relay, ThatIsCancelledWhileTheSinkWorksEndsWhenThatIsSaved)
{
    this->publish_many(2);
    this->is_held_ = true;
    auto relay = this->start_relay();
    relay.cancel();
    this->settle();
    EXPECT_FALSE(relay.is_done());
    this->open_gate();
    EXPECT_NO_THROW(relay.result());
    EXPECT_THAT(this->taken_, ElementsAre(1));
    EXPECT_EQ(this->saved("r"), 1);
}

TYPED_TEST(Relay, ThatIsCancelledInAPauseEndsAtOnce)
{
    this->publish();
    this->failures_ = 1;
    auto relay = this->start_relay();
    relay.cancel(asio::cancellation_type::total);
    this->settle();
    EXPECT_NO_THROW(relay.result());
    EXPECT_THAT(this->taken_, IsEmpty());
}

TYPED_TEST(Relay, ASinkMayEndWithACancellationOfItsOwn)
{
    this->publish();
    int calls = 0;
    const auto take = [&](std::string_view, const stream_event&) -> asio::awaitable<void> {
        if (++calls == 1) {
            throw std::system_error(asio::error::operation_aborted); // its own time limit
        }
        co_return;
    };
    const auto relay = this->start(this->stream_.relay("r", take));
    this->pass(200ms);
    EXPECT_EQ(calls, 2);
    EXPECT_FALSE(relay.is_done());
}

TYPED_TEST(Relay, ASinkMayThrowAnything)
{
    this->publish();
    int calls = 0;
    const auto take = [&](std::string_view, const stream_event&) -> asio::awaitable<void> {
        if (++calls == 1) {
            throw 7; // NOLINT(hicpp-exception-baseclass): as somebody might
        }
        co_return;
    };
    const auto relay = this->start(this->stream_.relay("r", take));
    this->pass(200ms);
    EXPECT_EQ(calls, 2);
}

TYPED_TEST(Relay, OfOneNameIsAloneAndTheNextFollows)
{
    this->publish();
    this->is_held_ = true;
    auto first = this->start_relay();
    auto second = this->start_relay();
    EXPECT_THAT(this->calls_, ElementsAre("orders:1"));
    first.cancel();
    this->open_gate();
    EXPECT_TRUE(first.is_done());
    this->publish();
    EXPECT_THAT(this->calls_, ElementsAre("orders:1", "orders:2"))
        << "the second one has taken over";
    EXPECT_FALSE(second.is_done());
}

TYPED_TEST(Relay, OfAnotherNameOrTopicWorksBesideIt)
{
    this->publish();
    const auto first = this->start_relay("a");
    const auto second = this->start_relay("b");
    const skein::stream other = this->engine().stream("other");
    this->run(other.publish("1"));
    const auto third = this->start_relay(other, "a");
    EXPECT_THAT(this->calls_, ElementsAre("orders:1", "orders:1", "other:2"));
}

TYPED_TEST(Relay, SavesWhatWasTakenBeforeItPauses)
{
    this->publish_many(5);
    const auto refuse_the_third = [this](std::string_view /*id*/,
                                         const stream_event& event) -> asio::awaitable<void> {
        if (event.offset == 3) {
            throw std::runtime_error("not this one");
        }
        this->taken_.push_back(event.offset);
        co_return;
    };
    auto relay = this->start(this->stream_.relay("r", refuse_the_third));
    EXPECT_EQ(this->saved("r"), 2);
    this->pass(1s);
    relay.cancel();
    this->settle();
    EXPECT_NO_THROW(relay.result());
    EXPECT_THAT(this->taken_, ElementsAre(1, 2)) << "nothing was repeated, and nothing left out";
}

TYPED_TEST(Relay, ThatIsStoppedInThePageSavesAtOnceAndRepeatsNothing)
{
    this->publish_many(5);
    std::stop_source stop;
    const auto stop_at_the_third = [&](std::string_view /*id*/,
                                       const stream_event& event) -> asio::awaitable<void> {
        this->taken_.push_back(event.offset);
        if (event.offset == 3) {
            stop.request_stop();
        }
        co_return;
    };
    auto relay = this->start(this->stream_.relay("r", stop_at_the_third, {}, stop.get_token()));
    EXPECT_NO_THROW(relay.result());
    EXPECT_EQ(this->saved("r"), 3);
    const auto next = this->start_relay();
    EXPECT_THAT(this->taken_, ElementsAre(1, 2, 3, 4, 5));
}

TYPED_TEST(Relay, SaysHowFarItIsBehind)
{
    EXPECT_EQ(this->run(this->stream_.backlog("r")), stream_backlog());
    this->publish_many(3);
    this->run(this->engine().stream("another").publish("1"));
    this->advance(7s);
    EXPECT_EQ(this->run(this->stream_.backlog("r")), (stream_backlog{3, 7s}));
    this->is_held_ = true;
    const auto running = this->start_relay();
    EXPECT_EQ(this->run(this->stream_.backlog("r")).events, 3U)
        << "the first one is in the sink's hands";
    this->open_gate();
    EXPECT_EQ(this->run(this->stream_.backlog("r")), stream_backlog());
    this->publish();
    EXPECT_EQ(this->run(this->stream_.backlog("r")), stream_backlog());
    EXPECT_EQ(this->run(this->stream_.backlog("unknown")).events, 4U);
}

TYPED_TEST(Relay, PassesHeadersOn)
{
    const headers about{{"traceparent", "00-1"}};
    this->run(this->stream_.publish("1", {.headers = &about}));
    headers got;
    const auto take = [&](std::string_view /*id*/,
                          const stream_event& event) -> asio::awaitable<void> {
        got = event.headers;
        co_return;
    };
    const auto relay = this->start(this->stream_.relay("r", take));
    EXPECT_EQ(got, about);
}

TYPED_TEST(Relay, EndsWhenTheDatabaseIsClosed)
{
    this->publish();
    auto waiting = this->start_relay();
    this->failures_ = 1;
    auto pausing = this->start_relay("another");
    auto standing_by = this->start_relay();
    this->run(this->engine().close());
    EXPECT_EQ(waiting.error(), errc::closed);
    EXPECT_EQ(pausing.error(), errc::closed);
    EXPECT_EQ(standing_by.error(), errc::closed);
}

TYPED_TEST(Relay, EndsWhenEventsWereRemovedBeforeTheyWereHandedOut)
{
    this->publish_many(3);
    this->run(this->consume("r").save(1));
    this->run(this->stream_.prune({.keep = 1}));
    auto relay = this->start_relay();
    ASSERT_TRUE(relay.is_done());
    EXPECT_THROW(relay.result(), lagged);
    EXPECT_THAT(this->calls_, IsEmpty());
    EXPECT_TRUE(this->run(this->stream_.forget_consumer("r")));
    const auto again = this->start_relay();
    EXPECT_THAT(this->taken_, ElementsAre(3));
}

TYPED_TEST(Relay, KeepsWhatItHasNotHandedOutFromBeingPruned)
{
    this->publish_many(2);
    this->is_held_ = true;
    const auto relay = this->start_relay();
    EXPECT_EQ(this->run(this->stream_.prune({.passed_by_all = true})), 0U);
    this->open_gate();
    EXPECT_EQ(this->run(this->stream_.prune({.passed_by_all = true})), 2U);
}

TYPED_TEST(Relay, RefusesPausesThatAreNone)
{
    const auto take = [](std::string_view, const stream_event&) -> asio::awaitable<void> {
        co_return;
    };
    const auto refused = [&](relay_options options) {
        return code_of([&] { static_cast<void>(this->stream_.relay("r", take, options)); });
    };
    EXPECT_EQ(refused({.initial_pause = 0s}), errc::invalid_argument);
    EXPECT_EQ(refused({.initial_pause = -1s}), errc::invalid_argument);
    EXPECT_EQ(refused({.initial_pause = duration(std::nan(""))}), errc::invalid_argument);
    EXPECT_EQ(refused({.initial_pause = 2s, .max_pause = 1s}), errc::invalid_argument);
    EXPECT_EQ(refused({.lock_ttl = 0s}), errc::invalid_argument);
    EXPECT_EQ(refused({.initial_pause = duration::max(), .max_pause = duration::max()}),
              std::error_code());
}

TYPED_TEST(Relay, SkipsAnEventThatFailsForGood)
{
    this->publish_many(3);
    const auto take = [this](std::string_view, const stream_event& event) -> asio::awaitable<void> {
        if (event.offset == 2) {
            throw permanent_failure("malformed");
        }
        this->taken_.push_back(event.offset);
        co_return;
    };
    const auto relay = this->start(this->stream_.relay("r", take));
    EXPECT_THAT(this->taken_, ElementsAre(1, 3));
    EXPECT_EQ(this->saved("r"), 3);
    EXPECT_THAT(this->warnings(), ElementsAre(HasSubstr("event 2 is skipped: malformed")));
}

TYPED_TEST(Relay, GoesOnAfterAnOffsetThatAnOperatorHasSaved)
{
    this->publish_many(3);
    this->failures_ = 1;
    const auto relay = this->start_relay("r", {.initial_pause = 1s, .max_pause = 1s});
    consumer by_hand = this->consume("r");
    this->run(by_hand.save(1));
    this->advance(1s);
    EXPECT_THAT(this->taken_, ElementsAre(2, 3));
}

TYPED_TEST(Relay, CancelsASinkAtItsTimeLimitAndTriesAgain)
{
    this->publish_many(1);
    support::gate broker(this->context_);
    const auto take = [&](std::string_view id, const stream_event&) {
        this->calls_.emplace_back(id);
        return broker.pass();
    };
    const auto relay = this->start(
        this->stream_.relay("r", take, {.initial_pause = 1s, .max_pause = 1s, .time_limit = 2s}));
    this->advance(2s);
    EXPECT_THAT(this->warnings(), Contains(HasSubstr("the time limit has passed")));
    broker.open();
    this->advance(1s);
    EXPECT_THAT(this->calls_, ElementsAre("orders:1", "orders:1"));
    EXPECT_EQ(this->saved("r"), 1);
}

TYPED_TEST(Relay, CancelsASinkAtTheSoftDeadlineOfAStop)
{
    this->publish_many(1);
    support::gate broker(this->context_);
    const auto take = [&](std::string_view, const stream_event&) { return broker.pass(); };
    auto relay = this->start(this->stream_.relay("r", take, {.soft_deadline = 2s}));
    relay.cancel();
    this->settle();
    this->advance(1s);
    EXPECT_FALSE(relay.is_done());
    this->advance(1s);
    ASSERT_TRUE(relay.is_done());
    EXPECT_NO_THROW(relay.result());
    EXPECT_EQ(this->saved("r"), 0);
}

TYPED_TEST(Relay, AbandonsASinkAtTheHardDeadlineOfAStop)
{
    this->publish_many(1);
    support::gate broker(this->context_);
    const auto take = [&](std::string_view, const stream_event&) -> asio::awaitable<void> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        co_await broker.pass();
    };
    auto relay =
        this->start(this->stream_.relay("r", take, {.soft_deadline = 2s, .hard_deadline = 3s}));
    relay.cancel();
    this->settle();
    this->advance(2s);
    EXPECT_FALSE(relay.is_done());
    this->advance(1s);
    EXPECT_TRUE(relay.is_done());
    EXPECT_THAT(this->warnings(), Contains(HasSubstr("is abandoned")));
    broker.open();
    this->settle();
    EXPECT_EQ(this->saved("r"), 0) << "the next relay delivers it again";
}

} // namespace
