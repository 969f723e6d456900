#include "conformance/channel/listener_fixtures.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Channels : public conformance::listeners_fixture {};

TEST_F(Channels, DeliverOnlyTheirOwnNotifications)
{
    listener orders = listen();
    listener mails = listen("mails");
    listener empty = listen("");
    notify("1");
    notify("2", "mails");
    notify("3");
    notify("4", "");
    notify("5", "ORDERS");
    EXPECT_THAT(drain(orders), ElementsAre("1", "3"));
    EXPECT_THAT(drain(mails), ElementsAre("2"));
    EXPECT_THAT(drain(empty), ElementsAre("4"));
}

TEST_F(Channels, NamesThatEndInDigitsAreNotConfused)
{
    notify_all(1, 10, "x");
    listener at_ten = listen("x");
    listener at_none = listen("x1"); // "x" and 10, "x1" and 0
    auto first = db_.launch(at_ten.next());
    auto second = db_.launch(at_none.next());
    notify("1", "x1");
    EXPECT_FALSE(first.is_done());
    ASSERT_TRUE(second.is_done());
    notify("2", "x");
    EXPECT_EQ(first.result().payload, "2");
}

TEST_F(Channels, AreEqualWhenTheyHaveOneNameInOneDatabase)
{
    support::manual_database other;
    EXPECT_EQ(orders_, db_.database().channel("orders"));
    EXPECT_NE(orders_, db_.database().channel("mails"));
    EXPECT_NE(orders_, other.database().channel("orders"));
    EXPECT_EQ(orders_.name(), "orders");
}

TEST_F(Channels, DeliverManyNotificationsOfOneCommitToEachListener)
{
    start_thousand();
    auto work = [&](transaction& tx) {
        for (int index = 0; index < 250; ++index) {
            orders_.notify(tx, std::to_string(index));
            db_.database().channel("mails").notify(tx, "null");
        }
    };
    db_.run(db_.database().transaction(work));
    for (std::size_t index = 0; index < inboxes_.size(); ++index) {
        ASSERT_TRUE(waits_[index].is_done());
        ASSERT_EQ(waits_[index].result().payload, "0");
    }
    for (const std::size_t position : {std::size_t{0}, std::size_t{999}}) {
        const std::vector<std::string> rest = drain(inboxes_[position]);
        ASSERT_EQ(rest.size(), 249U);
        EXPECT_EQ(rest.front(), "1");
        EXPECT_EQ(rest.back(), "249");
    }
}

TEST_F(Channels, NeedNoListener)
{
    EXPECT_EQ(notify("1"), 1);
    EXPECT_EQ(notify("2", "mails"), 2);
    EXPECT_EQ(db_.run(db_.database().inspect()).channels.size(), 2U);
    listener inbox = listen();
    EXPECT_THAT(drain(inbox), IsEmpty());
}

class Listening : public support::channel_fixture {};

TEST_F(Listening, DeliversOnlyNotificationsCommittedAfterListen)
{
    notify("0");
    listener inbox = listen();
    const std::int64_t id = notify(R"({"order": 7})");
    const notification note = db_.run(inbox.next());
    EXPECT_EQ(note.id, id);
    EXPECT_EQ(note.payload, R"({"order": 7})");
    EXPECT_EQ(note.created_at.time_since_epoch(), 100s);
    EXPECT_FALSE(db_.run(inbox.try_next()));
}

TEST_F(Listening, KeepsTheOrder)
{
    listener inbox = listen();
    for (int i = 0; i < 250; ++i) {
        notify(std::to_string(i));
    }
    const std::vector<std::string> all = drain(inbox);
    ASSERT_EQ(all.size(), 250U);
    for (std::size_t i = 0; i < all.size(); ++i) {
        EXPECT_EQ(all[i], std::to_string(i));
    }
}

TEST_F(Listening, NextNextWithinAndTryNextDeliverPendingNotifications)
{
    listener inbox = listen();
    notify_all(1, 3);
    EXPECT_EQ(db_.run(inbox.next()).payload, "1");
    EXPECT_EQ(db_.run(inbox.next_within(5s))->payload, "2");
    EXPECT_EQ(db_.run(inbox.try_next())->payload, "3");
    EXPECT_FALSE(db_.run(inbox.try_next()));
}

TEST_F(Listening, EachListenerReadsAtItsOwnPace)
{
    listener fast = listen();
    listener slow = listen();
    notify_all(1, 3);
    EXPECT_THAT(drain(fast), ElementsAre("1", "2", "3"));
    EXPECT_EQ(db_.run(slow.next()).payload, "1");
    notify_all(4, 5);
    listener late = listen();
    EXPECT_THAT(drain(fast), ElementsAre("4", "5"));
    EXPECT_THAT(drain(slow), ElementsAre("2", "3", "4", "5"));
    EXPECT_THAT(drain(late), IsEmpty());
}

TEST_F(Listening, RefusesASecondCallWithoutHarmingTheFirst)
{
    listener inbox = listen();
    auto first = db_.launch(inbox.next());
    auto second = db_.launch(inbox.next());
    auto third = db_.launch(inbox.try_next());
    EXPECT_EQ(second.error(), errc::invalid_argument);
    EXPECT_EQ(third.error(), errc::invalid_argument);
    EXPECT_FALSE(first.is_done());
    notify_all(1, 2);
    EXPECT_EQ(first.result().payload, "1");
    EXPECT_THAT(drain(inbox), ElementsAre("2"));
}

TEST_F(Listening, WaitSurvivesAMoveOfTheListener)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    listener moved = std::move(inbox);
    notify_all(1, 2);
    EXPECT_EQ(wait.result().payload, "1");
    EXPECT_THAT(drain(moved), ElementsAre("2"));
    inbox = listen("another");
    EXPECT_EQ(inbox.channel(), "another");
}

TEST_F(Listening, WaitSurvivesTheDestructionOfTheListener)
{
    std::optional<listener> inbox = listen();
    auto wait = db_.launch(inbox->next());
    inbox.reset();
    db_.advance(1s);
    notify("1");
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().payload, "1");
}

TEST_F(Listening, EndsWhenTheDatabaseIsClosed)
{
    listener inbox = listen();
    listener other = listen();
    auto wait = db_.launch(inbox.next());
    db_.run(db_.database().close());
    EXPECT_EQ(wait.error(), errc::closed);
    auto late = db_.launch(other.next());
    auto attempt = db_.launch(inbox.try_next());
    auto tell = db_.launch(orders_.notify("1"));
    auto listening = db_.launch(orders_.listen());
    auto prune = db_.launch(db_.database().prune_notifications({.keep = 1}));
    EXPECT_EQ(late.error(), errc::closed);
    EXPECT_EQ(attempt.error(), errc::closed);
    EXPECT_EQ(tell.error(), errc::closed);
    EXPECT_EQ(listening.error(), errc::closed);
    EXPECT_EQ(prune.error(), errc::closed);
}

TEST_F(Listening, DeliversWhatWasReadBeforeTheDatabaseWasClosed)
{
    listener inbox = listen();
    notify_all(1, 3);
    EXPECT_EQ(db_.run(inbox.next()).payload, "1");
    db_.run(db_.database().close());
    EXPECT_EQ(db_.run(inbox.next()).payload, "2");
    EXPECT_EQ(db_.run(inbox.next()).payload, "3");
    auto end = db_.launch(inbox.next());
    EXPECT_EQ(end.error(), errc::closed);
}

TEST_F(Listening, DeliversLongPayloadsInSeveralReads)
{
    listener inbox = listen();
    const std::string large = '"' + std::string(700'000, 'x') + '"';
    for (int iteration = 0; iteration < 5; ++iteration) {
        notify(large);
    }
    notify("1");
    EXPECT_THAT(drain(inbox), ElementsAre(large, large, large, large, large, "1"));
}

TEST_F(Listening, KnowsItsChannel)
{
    std::string name("or\0ders", 7);
    const listener inbox = listen(name);
    name = "other";
    EXPECT_EQ(inbox.channel(), std::string_view("or\0ders", 7));
}

class SharedChannel : public support::channel_fixture {};

TEST_F(SharedChannel, DeliversToListenersOfTwoDatabases)
{
    manual_database second = db_.beside();
    listener local_listener = listen();
    listener remote_listener = second.run(second.database().channel("orders").listen());
    auto waiting_here = db_.start(local_listener.next());
    auto waiting_there = second.start(remote_listener.next());
    db_.settle();
    second.settle();
    notify("1");
    second.await_foreign_commit(waiting_there);
    EXPECT_EQ(waiting_here.result().payload, "1");
    ASSERT_TRUE(waiting_there.is_done());
    EXPECT_EQ(waiting_there.result().payload, "1");
    second.run(second.database().channel("orders").notify("2"));
    db_.advance(1ms);
    EXPECT_THAT(drain(local_listener), ElementsAre("2"));
    EXPECT_THAT(drain(second, remote_listener), ElementsAre("2"));
}

TEST_F(SharedChannel, ReportsLagToListenersOfTwoDatabases)
{
    manual_database second = db_.beside();
    listener local_listener = listen();
    listener remote_listener = second.run(second.database().channel("orders").listen());
    notify_all(1, 3);
    second.run(second.database().prune_notifications({.keep = 1}));
    db_.clock().advance(1ms);
    EXPECT_THAT(drain(local_listener), ElementsAre("lagged 1-2", "3"));
    EXPECT_THAT(drain(second, remote_listener), ElementsAre("lagged 1-2", "3"));
}

} // namespace
