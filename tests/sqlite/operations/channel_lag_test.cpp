#include "sqlite/operations/fixtures.hpp"
#include "support/asio.hpp"
#include "support/other_process.hpp"
#include "support/statement_counter.hpp"

#include <SQLiteCpp/Database.h>
#include <sqlite3.h>

#include <limits>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Lag : public on_file::notification_fixture {
protected:
    /// Deletes as another program would, and lets the database notice it.
    void remove(std::string_view which)
    {
        other_.sql("DELETE FROM _honker_notifications WHERE " + std::string(which));
        db_.advance(1ms);
    }
};

TEST_F(Lag, GapsInTheMiddleStillDeliverTheRemainingNotifications)
{
    listener inbox = listen();
    notify_all(1, 6);
    remove("id IN (3, 5)");
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-5", "1", "2", "4", "6"));
}

TEST_F(Lag, GapAfterTheFirstPageIsReportedOnceAndFirst)
{
    listener inbox = listen();
    notify_all(1, 250);
    remove("id = 150");
    const std::vector<std::string> all = drain(inbox);
    ASSERT_EQ(all.size(), 250U);
    EXPECT_EQ(all[0], "lagged 1-150");
    EXPECT_EQ(all[1], "1");
    EXPECT_EQ(all[149], "149");
    EXPECT_EQ(all[150], "151");
}

TEST_F(Lag, RemovalWhileTheFirstPageIsConsumedIsReported)
{
    listener inbox = listen();
    notify_all(1, 150);
    EXPECT_EQ(db_.run(inbox.next()).payload, "1");
    remove("id <= 120");
    const std::vector<std::string> all = drain(inbox);
    ASSERT_EQ(all.size(), 99U + 1U + 30U);
    EXPECT_EQ(all[98], "100");
    EXPECT_EQ(all[99], "lagged 101-120");
    EXPECT_EQ(all[100], "121");
}

TEST_F(Lag, WakesWaiters)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    // Inserted and deleted by another program between two checks.
    other_.sql("BEGIN; INSERT INTO _honker_notifications (channel, payload) VALUES ('orders', '1');"
               " DELETE FROM _honker_notifications; COMMIT");
    db_.advance(1ms);
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.error(), errc::lagged);
    EXPECT_THAT(drain(inbox), IsEmpty());
}

TEST_F(Lag, IsReportedToEveryListenerWaitingAtTheSamePosition)
{
    std::vector<listener> inboxes;
    std::vector<support::operation<notification>> waits;
    for (int iteration = 0; iteration < 10; ++iteration) {
        inboxes.push_back(listen());
        waits.push_back(db_.start(inboxes.back().next()));
    }
    db_.settle();
    auto work = [&](transaction& tx) {
        orders_.notify(tx, "1");
        orders_.notify(tx, "2");
        tx.sqlite().exec("DELETE FROM _honker_notifications WHERE id = 1");
    };
    db_.run(db_.database().transaction(work));
    for (std::size_t index = 0; index < waits.size(); ++index) {
        EXPECT_EQ(waits[index].error(), errc::lagged);
        EXPECT_THAT(drain(inboxes[index]), ElementsAre("2"));
    }
}

TEST_F(Lag, IsNotReportedWhenTheRemovalIsRolledBack)
{
    listener inbox = listen();
    notify_all(1, 2);
    other_.sql("BEGIN; DELETE FROM _honker_notifications; ROLLBACK");
    db_.advance(1ms);
    EXPECT_THAT(drain(inbox), ElementsAre("1", "2"));
}

TEST_F(Lag, IsReportedWhenAnotherProcessDeletesNotifications)
{
    support::other_process process(db_.path());
    listener inbox = listen();
    notify_all(1, 4);
    process.sql("DELETE FROM _honker_notifications WHERE id <= 3");
    db_.advance(1ms);
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-3", "4"));
}

TEST_F(Lag, IsReportedWhenANotificationIsMovedToAnotherChannel)
{
    listener inbox = listen();
    listener mails = listen("mails");
    notify_all(1, 2);
    other_.sql("UPDATE _honker_notifications SET channel = 'mails' WHERE id = 1");
    db_.advance(1ms);
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-1", "2"));
    EXPECT_THAT(drain(mails), ElementsAre("1"));
}

class NotificationPruning : public on_file::notification_fixture {
protected:
    /// Notifications of other programs, whose ids have gaps: 7, 14, and so on.
    void leave(int count, std::string_view created_at = "100")
    {
        notify("0"); // makes the tables
        other_.sql("DELETE FROM _honker_notifications;"
                   "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " +
                   std::to_string(count) +
                   ") INSERT INTO _honker_notifications (id, channel, payload, created_at)"
                   " SELECT 7 * i, 'orders', i, " +
                   std::string(created_at) + " FROM n");
        db_.advance(1ms);
    }

    std::vector<std::string> left()
    {
        return other_.sql("SELECT payload FROM _honker_notifications ORDER BY id");
    }
};

TEST_F(NotificationPruning, CountLimitCountsOnlyExistingRows)
{
    leave(10);
    EXPECT_EQ(prune({.keep = 3}), 7U);
    EXPECT_THAT(left(), ElementsAre("8", "9", "10"));
}

TEST_F(NotificationPruning, WorksInSlicesWhateverTheGaps)
{
    for (const retention& limits : {retention{.older_than = 10s}, retention{.keep = 0},
                                    retention{.older_than = 10s, .keep = 0}}) {
        leave(1200, "50");
        const statement_counter statements(db_.handle());
        EXPECT_EQ(prune(limits), 1200U);
        // `keep` looks for its bound in a transaction of its own. Without an age, another one
        // stops the cleanups of writes.
        EXPECT_EQ(statements.count("COMMIT"),
                  3U + (limits.keep ? 1 : 0) + (limits.older_than ? 0 : 1));
        EXPECT_THAT(left(), IsEmpty());
    }
}

TEST_F(NotificationPruning, ScansTheKeptNotificationsOnlyOnce)
{
    leave(1700);
    const statement_counter statements(db_.handle());
    EXPECT_EQ(prune({.keep = 200}), 1500U);
    EXPECT_EQ(statements.count("OFFSET"), 1U);
    EXPECT_EQ(left().size(), 200U);
}

TEST_F(NotificationPruning, CountLimitHoldsWhenItsBatchIsRolledBack)
{
    leave(10);
    sqlite3_limit(db_.handle(), SQLITE_LIMIT_LENGTH, 10'000);
    const std::string large = '"' + std::string(20'000, 'x') + '"';
    auto first = db_.start(orders_.notify("11"));
    auto pruning = db_.start(db_.database().prune_notifications({.keep = 3}));
    auto failing = db_.start(orders_.notify(large)); // undoes both once
    db_.settle();
    EXPECT_TRUE(failing.has_failed());
    EXPECT_EQ(pruning.result(), 8U);
    EXPECT_THAT(left(), ElementsAre("9", "10", "11"));
}

TEST_F(NotificationPruning, AcceptsArbitrarilyLargeAgesAndCounts)
{
    leave(3, "-1000000000");
    EXPECT_EQ(prune({.older_than = std::chrono::seconds::max()}), 0U);
    EXPECT_EQ(prune({.older_than = std::chrono::years{100}}), 0U);
    EXPECT_EQ(prune({.keep = std::numeric_limits<std::size_t>::max()}), 0U);
    EXPECT_EQ(prune({.older_than = std::chrono::years{10}}), 3U);
}

TEST_F(NotificationPruning, RemovesNothingIfCancelledBeforeItBegins)
{
    leave(1200);
    auto pruning = db_.start(db_.database().prune_notifications({.keep = 0}));
    pruning.cancel();
    db_.settle();
    EXPECT_EQ(pruning.error(), support::operation_aborted);
    EXPECT_EQ(left().size(), 1200U);
}

} // namespace
