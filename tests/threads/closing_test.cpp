#include "conformance/transport_fixture.hpp"

#include <skein/transaction.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::support::operation;

class Closing : public conformance::transport_fixture {
protected:
    void reopen()
    {
        db_.reopen();
        transport_ = db_.database().transport();
    }

    operation<void> start_closing() { return db_.start(db_.database().close()); }
};

TEST_F(Closing, FinishesEarlierOperationsAndFailsWaitingClaims)
{
    publish("g", "first");
    message held = db_.run(transport_.claim());
    auto waiting = db_.start(transport_.claim());
    auto brief = db_.launch(transport_.claim_within(1h));
    auto before = db_.start(transport_.publish("other", "before"));
    auto closing = start_closing();
    auto ack = db_.start(held.ack());
    auto after = db_.launch(transport_.publish("g", "after"));
    EXPECT_FALSE(before.has_failed());
    EXPECT_TRUE(ack.result());
    EXPECT_EQ(waiting.error(), errc::closed);
    EXPECT_EQ(brief.error(), errc::closed);
    EXPECT_EQ(after.error(), errc::closed);
    EXPECT_TRUE(closing.is_done());
    EXPECT_FALSE(closing.has_failed());
    EXPECT_EQ(db_.clock().alarms(), 0U);
    reopen();
    EXPECT_EQ(serve(), std::vector<std::string>{"before"});
}

TEST_F(Closing, LeasesNothingThatCouldNoLongerBeAcknowledged)
{
    auto waiting = db_.launch(transport_.claim());
    auto published = db_.start(transport_.publish("g", "m"));
    auto now = db_.start(transport_.try_claim());
    auto closing = start_closing();
    db_.settle();
    EXPECT_FALSE(published.has_failed());
    EXPECT_EQ(waiting.error(), errc::closed);
    EXPECT_EQ(now.error(), errc::closed);
    reopen();
    EXPECT_EQ(serve(), std::vector<std::string>{"m"});
}

TEST_F(Closing, FinishesEarlierOperationsAcrossManyBatches)
{
    std::vector<operation<skein::published_message>> before;
    for (int iteration = 0; iteration < 3500; ++iteration) {
        before.push_back(db_.start(transport_.publish("g", "m")));
    }
    auto closing = start_closing();
    db_.settle();
    EXPECT_TRUE(closing.is_done());
    for (const auto& wait : before) {
        EXPECT_TRUE(wait.is_done());
        EXPECT_FALSE(wait.has_failed());
    }
}

TEST_F(Closing, RefusesEveryOperationThatComesLater)
{
    publish("g", "m");
    message held = db_.run(transport_.claim());
    const message_fence fence(1, "g", "token");
    db_.run(db_.database().close());
    const auto expect_closed = [this](auto awaited) {
        auto started = db_.launch(std::move(awaited));
        EXPECT_EQ(started.error(), errc::closed);
    };
    const auto work = [](transaction&) { return 7; };
    expect_closed(transport_.publish("g", "m"));
    expect_closed(transport_.claim());
    expect_closed(transport_.try_claim());
    expect_closed(transport_.claim_within(1s));
    expect_closed(transport_.attach(fence));
    expect_closed(held.extend(1s));
    EXPECT_TRUE(db_.run(held.nack())) << "what is held can still be settled";
    expect_closed(held.ack());
    expect_closed(db_.database().transaction(work));
    expect_closed(db_.database().transport().publish("g", "m"));
}

TEST_F(Closing, MayBeAskedForTwice)
{
    auto first = start_closing();
    auto second = start_closing();
    db_.settle();
    EXPECT_TRUE(first.is_done() && !first.has_failed());
    EXPECT_TRUE(second.is_done() && !second.has_failed());
    EXPECT_NO_THROW(db_.run(db_.database().close()));
}

TEST_F(Closing, CannotBeCancelled)
{
    auto closing = start_closing();
    db_.poll(1);
    closing.cancel();
    db_.settle();
    EXPECT_TRUE(closing.is_done());
    EXPECT_FALSE(closing.has_failed());
}

TEST_F(Closing, HappensWhenTheLastHandleIsDropped)
{
    auto waiting = db_.launch(transport_.claim());
    const skein::database copy = db_.database();
    db_.drop_database();
    EXPECT_FALSE(waiting.is_done()) << "there is another handle";
    {
        const skein::database last = copy;
    }
    EXPECT_FALSE(waiting.is_done());
}

TEST_F(Closing, IsNotPutOffByTransportsAndMessages)
{
    publish("g", "m");
    const message held = db_.run(transport_.claim());
    const skein::transport copy = transport_;
    auto waiting = db_.launch(transport_.claim());
    db_.drop_database();
    EXPECT_EQ(waiting.error(), errc::closed);
}

TEST_F(Closing, KeepsMessagesForTheReopenedDatabase)
{
    for (int index = 0; index < 3; ++index) {
        publish(std::to_string(index), "m");
        auto waiting = db_.launch(transport_.claim({.min_priority = 4}));
        reopen();
        EXPECT_EQ(waiting.error(), errc::closed);
    }
    EXPECT_EQ(stored(), 3U);
}

} // namespace
