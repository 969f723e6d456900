#include "conformance/transport_suite.hpp"

#include <skein/error.hpp>

#include <asio/error.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

template <class Engine>
class MessageWaiting : public conformance::transport_suite<Engine> {
protected:
    support::operation<message> start_claim(const claim_options& options = {})
    {
        return this->start(this->transport_.claim(options));
    }
};

TYPED_TEST_SUITE(MessageWaiting, conformance::engines, conformance::engine_names);

TYPED_TEST(MessageWaiting, EndsWithAMessage)
{
    auto waiting = this->start_claim();
    EXPECT_FALSE(waiting.is_done());
    this->publish("a", "1");
    EXPECT_EQ(waiting.result().payload(), "1");
}

TYPED_TEST(MessageWaiting, IsServedInTheOrderOfArrival)
{
    auto first = this->start_claim();
    auto second = this->start_claim();
    this->publish("a", "1");
    EXPECT_TRUE(first.is_done());
    EXPECT_FALSE(second.is_done());
    this->publish("b", "2");
    EXPECT_EQ(second.result().payload(), "2");
}

TYPED_TEST(MessageWaiting, LeavesWhatItDoesNotAcceptToOthers)
{
    auto high = this->start_claim({.min_priority = 4});
    auto any = this->start_claim();
    this->publish("a", "1");
    EXPECT_FALSE(high.is_done());
    EXPECT_TRUE(any.is_done());
}

TYPED_TEST(MessageWaiting, EndsAtItsLimit)
{
    auto waiting = this->start(this->transport_.claim_within(2s));
    this->advance(1999ms);
    EXPECT_FALSE(waiting.is_done());
    this->advance(1ms);
    EXPECT_EQ(waiting.result(), std::nullopt);
}

TYPED_TEST(MessageWaiting, NotAtAllFindsWhatIsThere)
{
    EXPECT_FALSE(this->run(this->transport_.claim_within(-1s)));
    EXPECT_TRUE(this->run(this->transport_.claim_many_within(0s, 3)).empty());
    this->publish("a", "1");
    EXPECT_TRUE(this->run(this->transport_.claim_within(0s)));
}

TYPED_TEST(MessageWaiting, EndsWhenALeaseLapses)
{
    this->publish("a", "1");
    const message late = this->claim({.visibility = 10s});
    auto waiting = this->start_claim();
    this->advance(10s);
    EXPECT_FALSE(waiting.is_done());
    this->advance(1s);
    EXPECT_EQ(waiting.result().payload(), "1");
}

TYPED_TEST(MessageWaiting, EndsWhenADelayIsOver)
{
    this->publish("a", "1");
    EXPECT_TRUE(this->run(this->claim().nack(2min)));
    auto waiting = this->start_claim();
    this->advance(1min);
    this->advance(1min);
    EXPECT_FALSE(waiting.is_done());
    this->advance(1s);
    EXPECT_TRUE(waiting.is_done());
}

TYPED_TEST(MessageWaiting, EndsWhenTheOneBeforeIsDone)
{
    this->publish("a", "1");
    this->publish("a", "2");
    message first = this->claim();
    auto waiting = this->start_claim();
    EXPECT_FALSE(waiting.is_done());
    EXPECT_TRUE(this->ack(std::move(first)));
    EXPECT_EQ(waiting.result().payload(), "2");
}

TYPED_TEST(MessageWaiting, CanBeCancelledAndTakesNothing)
{
    auto unwanted = this->start_claim();
    auto other = this->start_claim();
    unwanted.cancel();
    this->publish("a", "1");
    EXPECT_EQ(unwanted.error(), asio::error::operation_aborted);
    EXPECT_TRUE(other.is_done());
}

TYPED_TEST(MessageWaiting, GivesBackWhatComesTooLateForItsCaller)
{
    {
        auto dropped = this->start_claim();
        this->publish("a", "1");
        EXPECT_TRUE(dropped.is_done()); // the result goes with the operation
    }
    this->settle();
    EXPECT_THAT(this->serve(), ElementsAre("1"));
}

TYPED_TEST(MessageWaiting, EndsWhenTheContextOfItsCallerEnds)
{
    {
        asio::io_context short_lived;
        const support::operation<message> waiting(short_lived, this->transport_.claim());
        short_lived.poll();
        this->settle();
    }
    this->publish("a", "1");
    EXPECT_THAT(this->serve(), ElementsAre("1"));
}

TYPED_TEST(MessageWaiting, EndsWhenTheEngineIsClosed)
{
    this->publish("a", "1");
    message held = this->claim();
    auto waiting = this->start_claim();
    this->run(this->engine().close());
    this->run(this->engine().close());
    EXPECT_EQ(waiting.error(), errc::closed);
    EXPECT_EQ(this->start(held.ack()).error(), errc::closed);
    EXPECT_EQ(this->start(this->transport_.publish("a", "2")).error(), errc::closed);
}

TYPED_TEST(MessageWaiting, EndsWhenTheEngineIsDropped)
{
    auto waiting = this->start_claim();
    this->drop_engine();
    EXPECT_EQ(waiting.error(), errc::closed);
    EXPECT_EQ(this->start(this->transport_.counts()).error(), errc::closed);
}

} // namespace
