#include "sqlite/operations/fixtures.hpp"
#include "support/other_process.hpp"
#include "support/statement_counter.hpp"
#include "support/tables.hpp"

#include <skein/schema.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;
using support::other_process;
using support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SharedChannel : public on_file::notification_fixture {
protected:
    /// The tables as a program creates them that knows only the format.
    void bootstrap()
    {
        other_.sql("CREATE TABLE _honker_notifications (id INTEGER PRIMARY KEY AUTOINCREMENT,"
                   " channel TEXT NOT NULL, payload TEXT NOT NULL,"
                   " created_at INTEGER NOT NULL DEFAULT (unixepoch()));"
                   "CREATE INDEX _honker_notifications_recent ON _honker_notifications"
                   " (channel, id)");
    }

    std::string additions()
    {
        return other_.value("SELECT count(*) FROM sqlite_schema WHERE name GLOB '_skein_*notif*'"
                            " OR name = '_skein_removed_entries'");
    }

    void tell_in_sql(std::string_view payload)
    {
        process_.sql("INSERT INTO _honker_notifications (channel, payload) VALUES ('orders', '" +
                     std::string(payload) + "')");
    }

    other_process process_{db_.path()};
};

TEST_F(SharedChannel, DeliversWhatAnotherProcessSendsInSql)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    tell_in_sql("1");
    db_.advance(1ms);
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().payload, "1");
    tell_in_sql("2");
    notify("3");
    EXPECT_THAT(drain(inbox), ElementsAre("2", "3"));
}

TEST_F(SharedChannel, DeliversNothingBeforeTheOtherProcessCommits)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    process_.sql("BEGIN");
    tell_in_sql("1");
    db_.advance(1ms);
    EXPECT_FALSE(wait.is_done());
    process_.sql("ROLLBACK");
    db_.advance(1ms);
    EXPECT_FALSE(wait.is_done());
    tell_in_sql("2");
    db_.advance(1ms);
    EXPECT_EQ(wait.result().payload, "2");
}

TEST_F(SharedChannel, IsReadByAnotherProcessInSql)
{
    const std::int64_t first = notify(R"({"a": 1})");
    notify("2", "mails");
    const std::int64_t third = notify("3");
    EXPECT_THAT(
        process_.sql("SELECT id, payload, created_at FROM _honker_notifications"
                     " WHERE channel = 'orders' AND id > 0 ORDER BY id"),
        ElementsAre(std::to_string(first) + "|{\"a\": 1}|100", std::to_string(third) + "|3|100"));
}

TEST_F(SharedChannel, IsHeardWhileAnotherProcessHoldsTheLock)
{
    listener inbox = listen();
    notify("1");
    process_.lock();
    EXPECT_THAT(drain(inbox), ElementsAre("1"));
    listener late = listen();
    EXPECT_THAT(drain(late), IsEmpty());
    auto tell = db_.launch(orders_.notify("2"));
    EXPECT_FALSE(tell.is_done());
    process_.unlock();
    db_.advance(10ms);
    EXPECT_TRUE(tell.is_done());
    EXPECT_THAT(drain(inbox), ElementsAre("2"));
}

TEST_F(SharedChannel, CreatesMissingTables)
{
    listener inbox = listen();
    EXPECT_EQ(additions(), "4");
    tell_in_sql("1");
    EXPECT_THAT(drain(inbox), ElementsAre("1"));
}

TEST_F(SharedChannel, CompletesTheSchemaOfAnotherProgram)
{
    bootstrap();
    tell_in_sql("1");
    EXPECT_EQ(additions(), "0");
    listener inbox = listen();
    EXPECT_EQ(additions(), "4");
    tell_in_sql("2");
    process_.sql("DELETE FROM _honker_notifications");
    tell_in_sql("3");
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 2-2", "3"));
}

TEST_F(SharedChannel, NotifyCompletesTheSchemaOfAnotherProgram)
{
    bootstrap();
    notify("1");
    EXPECT_EQ(additions(), "4");
}

TEST_F(SharedChannel, ListeningWritesNothingIfTheSchemaIsComplete)
{
    notify("1");
    db_.reopen();
    const statement_counter statements(db_.handle());
    listener inbox = listen();
    EXPECT_EQ(statements.count("BEGIN IMMEDIATE"), 0U);
    EXPECT_THAT(drain(inbox), IsEmpty());
}

class ChannelOfAForeignSchema : public SharedChannel {
protected:
    manual_database theirs_{db_.path(), manual_database::leaving_schema()};
    channel channel_ = theirs_.database().channel("orders");
};

TEST_F(ChannelOfAForeignSchema, MissingTablesRefuseWritesButNotListeners)
{
    listener inbox = theirs_.run(channel_.listen());
    auto telling = theirs_.start(channel_.notify("1"));
    auto pruning = theirs_.start(theirs_.database().prune_notifications({.keep = 1}));
    theirs_.settle();
    EXPECT_THAT(drain(theirs_, inbox), IsEmpty());
    EXPECT_EQ(telling.error(), errc::storage_failure);
    EXPECT_EQ(pruning.error(), errc::storage_failure);
    EXPECT_EQ(other_.value("SELECT count(*) FROM sqlite_schema"), "0");
}

TEST_F(ChannelOfAForeignSchema, SharedTablesAloneAllowListenButNotNotify)
{
    bootstrap();
    listener inbox = theirs_.run(channel_.listen());
    auto wait = theirs_.start(inbox.next());
    auto refused = theirs_.start(channel_.notify("0"));
    theirs_.settle();
    EXPECT_EQ(refused.error(), errc::storage_failure);
    tell_in_sql("1");
    theirs_.advance(1ms);
    EXPECT_EQ(wait.result().payload, "1");
    tell_in_sql("2");
    tell_in_sql("3");
    process_.sql("DELETE FROM _honker_notifications WHERE id < 3");
    EXPECT_THAT(drain(theirs_, inbox), ElementsAre("3")) << "nobody is told of 2";
    EXPECT_EQ(additions(), "0");
}

TEST_F(ChannelOfAForeignSchema, ReportsLagOnceTheOwnerHasCreatedSkeinsTables)
{
    support::create(other_, {schema::tables::main});
    listener inbox = theirs_.run(channel_.listen());
    tell_in_sql("1");
    process_.sql("DELETE FROM _honker_notifications");
    theirs_.advance(1ms);
    EXPECT_THAT(drain(theirs_, inbox), ElementsAre("lagged 1-1"));
}

TEST_F(ChannelOfAForeignSchema, ListenersFromBeforeAndAfterAnUpgradeBothWork)
{
    bootstrap();
    listener old = theirs_.run(channel_.listen());
    auto wait = theirs_.start(old.next());
    theirs_.settle();
    listener inbox = listen();
    EXPECT_EQ(additions(), "4");
    notify("1");
    theirs_.advance(1ms);
    EXPECT_EQ(wait.result().payload, "1");
    notify_all(2, 3);
    prune({.keep = 1});
    EXPECT_THAT(drain(theirs_, old), ElementsAre("lagged 2-2", "3"));
    EXPECT_THAT(drain(inbox), ElementsAre("lagged 1-2", "3"));
}

} // namespace
