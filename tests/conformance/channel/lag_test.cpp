#include "support/channel_fixture.hpp"
#include "support/refusal.hpp"

#include <type_traits>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Lag : public support::channel_fixture {};

TEST_F(Lag, ReportsTheMissingRangeAndContinues)
{
    listener inbox = listen();
    notify_all(1, 5);
    EXPECT_EQ(prune({.keep = 2}), 3U);
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-3", "4", "5"));
}

TEST_F(Lag, HasItsOwnKindOfError)
{
    listener inbox = listen();
    notify_all(1, 2);
    prune({.keep = 0});
    try {
        db_.run(inbox.next());
        ADD_FAILURE() << "not told";
    } catch (const lagged& told) {
        EXPECT_EQ(told.code(), errc::lagged);
        EXPECT_EQ(told.first(), 1);
        EXPECT_EQ(told.last(), 2);
        EXPECT_THAT(told.what(), ::testing::HasSubstr("orders"));
    }
}

TEST_F(Lag, CoversOnlyUnreadNotifications)
{
    listener inbox = listen();
    notify_all(1, 4);
    EXPECT_EQ(drain(inbox).size(), 4U);
    notify_all(5, 8);
    prune({.keep = 2});
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 5-6", "7", "8"));
}

TEST_F(Lag, IgnoresNotificationsThatWereRead)
{
    listener inbox = listen();
    notify_all(1, 4);
    EXPECT_EQ(drain(inbox).size(), 4U);
    prune({.keep = 0});
    EXPECT_THAT(drain(inbox), IsEmpty());
    notify("5");
    EXPECT_THAT(drain(inbox), ElementsAre("5"));
}

TEST_F(Lag, IgnoresBufferedNotifications)
{
    listener inbox = listen();
    notify_all(1, 3);
    EXPECT_EQ(db_.run(inbox.next()).payload, "1");
    prune({.keep = 0});
    EXPECT_THAT(drain(inbox), ElementsAre("2", "3"));
}

TEST_F(Lag, IgnoresRemovalsBeforeListening)
{
    notify_all(1, 4);
    listener before = listen();
    prune({.keep = 0});
    listener after = listen();
    EXPECT_THAT(drain(before), IsEmpty());
    EXPECT_THAT(drain(after), IsEmpty());
    notify("5");
    EXPECT_THAT(drain(before), ElementsAre("5"));
    EXPECT_THAT(drain(after), ElementsAre("5"));
}

TEST_F(Lag, IsReportedOnce)
{
    listener inbox = listen();
    notify_all(1, 3);
    prune({.keep = 0});
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-3"));
    EXPECT_THAT(drain(inbox), IsEmpty());
    notify("4");
    EXPECT_THAT(drain(inbox), ElementsAre("4"));
}

TEST_F(Lag, IsReportedAgainAfterAnotherRemoval)
{
    listener inbox = listen();
    notify_all(1, 3);
    prune({.keep = 0});
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-3"));
    notify_all(4, 6);
    prune({.keep = 1});
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 4-5", "6"));
}

TEST_F(Lag, IgnoresOtherChannels)
{
    listener inbox = listen();
    notify_all(1, 3, "mails");
    notify("4");
    prune({.keep = 1});
    EXPECT_THAT(drain(inbox), ElementsAre("4"));
}

TEST_F(Lag, RangeMayIncludeIdsOfOtherChannels)
{
    listener inbox = listen();
    notify("1");          // 1
    notify("2", "mails"); // 2
    notify("3");          // 3
    notify("4", "mails"); // 4
    notify("5");          // 5
    prune({.keep = 1});
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-3", "5"));
}

TEST_F(Lag, IsReportedToEachListener)
{
    listener first = listen();
    notify_all(1, 2);
    listener second = listen();
    notify_all(3, 4);
    listener third = listen();
    notify_all(5, 6);
    prune({.keep = 1});
    EXPECT_THAT(drain(first), ElementsAre("lagged 1-5", "6"));
    EXPECT_THAT(drain(second), ElementsAre("lagged 3-5", "6"));
    EXPECT_THAT(drain(third), ElementsAre("lagged 5-5", "6"));
}

TEST_F(Lag, IsReportedByTriesAndTimedWaits)
{
    listener first = listen();
    listener second = listen();
    notify("1");
    prune({.keep = 0});
    auto attempt = db_.launch(first.try_next());
    auto wait = db_.launch(second.next_within(5s));
    EXPECT_EQ(attempt.error(), errc::lagged);
    EXPECT_EQ(wait.error(), errc::lagged);
}

class NotificationPruning : public support::channel_fixture {};

TEST_F(NotificationPruning, AgeLimitKeepsNotificationsOfExactlyThatAge)
{
    listener inbox = listen();
    notify("1");
    db_.advance(10s);
    notify("2");
    EXPECT_EQ(prune({.older_than = 10s}), 0U);
    EXPECT_EQ(prune({.older_than = 9s}), 1U);
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-1", "2"));
    db_.advance(1s);
    EXPECT_EQ(prune({.older_than = 0s}), 1U);
}

TEST_F(NotificationPruning, CountLimitKeepsTheNewestAcrossAllChannels)
{
    listener odd = listen("odd");
    listener even = listen("even");
    for (int index = 1; index <= 6; ++index) {
        notify(std::to_string(index), index % 2 == 0 ? "even" : "odd");
    }
    EXPECT_EQ(prune({.keep = 4}), 2U);
    EXPECT_EQ(prune({.keep = 4}), 0U);
    EXPECT_THAT(drain(odd), ElementsAre("lagged 1-1", "3", "5"));
    EXPECT_THAT(drain(even), ElementsAre("lagged 1-2", "4", "6"));
    EXPECT_EQ(prune({.keep = 0}), 4U);
}

TEST_F(NotificationPruning, AgeAndCountLimitsBothApply)
{
    listener inbox = listen();
    notify_all(1, 3);
    db_.advance(10s);
    notify_all(4, 8);
    EXPECT_EQ(prune({.older_than = 5s, .keep = 4}), 4U);
    EXPECT_EQ(prune({.older_than = 5s, .keep = 100}), 0U);
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-4", "5", "6", "7", "8"));
}

TEST_F(NotificationPruning, RemovesNothingFromANewDatabase)
{
    EXPECT_EQ(prune({.keep = 0}), 0U);
    EXPECT_EQ(prune({.older_than = 0s}), 0U);
}

TEST_F(NotificationPruning, IsRefusedWithoutANumberOrAnAge)
{
    for (const retention& wrong :
         {retention{}, retention{.older_than = -1s},
          retention{.older_than = std::chrono::seconds::min(), .keep = 3}}) {
        expect_refused("", [&] { return db_.database().prune_notifications(wrong); });
    }
}

TEST_F(NotificationPruning, NeverCausesAnIdToBeReused)
{
    notify_all(1, 3);
    prune({.keep = 0});
    EXPECT_EQ(notify("4"), 4);
}

} // namespace
