#include "conformance/channel/listener_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/statement_counter.hpp"
#include "support/tables.hpp"

#include <skein/json.hpp>
#include <skein/outbox.hpp>
#include <skein/schema.hpp>

#include <SQLiteCpp/SQLiteCpp.h>
#include <sqlite3.h>

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::operation;
using support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Channels : public on_file::with_connection<conformance::listeners_fixture> {};

TEST_F(Channels, ConcurrentNotificationsGetDistinctIds)
{
    notify("null");
    other_.sql("CREATE TRIGGER refuse BEFORE INSERT ON _honker_notifications"
               " WHEN new.payload = '7' BEGIN SELECT RAISE(ABORT, 'no'); END");
    const channel second = db_.database().channel("second");
    std::vector<support::operation<std::int64_t>> started;
    for (int index = 0; index < 70; ++index) {
        const std::string text = std::to_string(index);
        started.push_back(db_.start((index % 2 == 0 ? orders_ : second).notify(text)));
    }
    db_.settle();
    EXPECT_EQ(started[7].error(), errc::storage_failure);
    for (std::size_t index = 0; index < started.size(); ++index) {
        if (index != 7) {
            EXPECT_EQ(other_.value("SELECT channel || payload FROM _honker_notifications"
                                   " WHERE id = " +
                                   std::to_string(started[index].result())),
                      (index % 2 == 0 ? "orders" : "second") + std::to_string(index));
        }
    }
}

TEST_F(Channels, NamesWithACommonPrefixAreIndependent)
{
    // Names that would collide if the keys of the waiting lines were built carelessly.
    const std::vector<std::string> names{"a", "a@", "a@0", "1:a", "1:a@", "a@0/0/100", "ab"};
    std::vector<listener> inboxes;
    for (const std::string& name : names) {
        inboxes.push_back(listen(name));
        waits_.push_back(db_.start(inboxes.back().next()));
    }
    db_.settle();
    statement_counter statements(db_.handle());
    for (std::size_t index = 0; index < names.size(); ++index) {
        EXPECT_FALSE(waits_[index].is_done());
        statements.reset();
        notify(std::to_string(index), names[index]);
        EXPECT_EQ(statements.count("FROM _honker_notifications"), 1U) << "others have looked";
        ASSERT_TRUE(waits_[index].is_done());
        EXPECT_EQ(waits_[index].result().payload, std::to_string(index));
    }
}

TEST_F(Channels, AreNotAffectedByAFloodInAnother)
{
    start_thousand();
    listener flooded = listen("flood");
    auto next = db_.launch(flooded.next());
    const statement_counter statements(db_.handle());
    notify_all(1, 300, "flood");
    EXPECT_EQ(statements.count("FROM _honker_notifications") -
                  statements.count("DELETE FROM _honker_notifications"),
              1U)
        << "the one who waits there";
    EXPECT_EQ(next.result().payload, "1");
    EXPECT_EQ(drain(flooded).size(), 299U);
    for (const auto& wait : waits_) {
        ASSERT_FALSE(wait.is_done());
    }
}

TEST_F(Channels, ThousandWaitersCostNoStatementWhenOtherChannelsAreNotified)
{
    start_thousand();
    notify_all(1, 10, "another");
    const statement_counter statements(db_.handle());
    for (int iteration = 0; iteration < 100; ++iteration) {
        db_.advance(1ms);
    }
    EXPECT_EQ(statements.count(), statements.count("PRAGMA data_version"));
}

TEST_F(Channels, ForeignCommitCostsOneQueryPerListenerPosition)
{
    start_thousand();
    start_thousand("mails");
    other_.sql("CREATE TABLE t (v)");
    const statement_counter statements(db_.handle());
    db_.advance(1ms);
    EXPECT_EQ(statements.count("FROM _honker_notifications"), 2U);
    EXPECT_EQ(statements.count("BEGIN"), 0U);
}

TEST_F(Channels, CostNoQueryForOtherKindsOfWork)
{
    const skein::queue queue = db_.database().queue("q");
    db_.run(queue.enqueue("1"));
    start_thousand();
    const statement_counter statements(db_.handle());
    db_.run(queue.enqueue("2"));
    auto claimed = db_.run(queue.claim());
    EXPECT_TRUE(db_.run(claimed.ack()));
    EXPECT_EQ(statements.count("_honker_notifications"), 0U);
}

class Listening : public on_file::notification_fixture {};

TEST_F(Listening, OneQueryServesAThousandListeners)
{
    std::vector<listener> inboxes;
    std::vector<operation<notification>> waits;
    for (int i = 0; i < 1000; ++i) {
        inboxes.push_back(listen());
        waits.push_back(db_.start(inboxes.back().next()));
    }
    db_.settle();
    const statement_counter counter(db_.handle());
    db_.advance(10s);
    notify("1");
    for (auto& wait : waits) {
        ASSERT_TRUE(wait.is_done());
        EXPECT_EQ(wait.result().payload, "1");
    }
    EXPECT_EQ(counter.count("FROM _honker_notifications"), 1U);
}

class NotificationHeaders
    : public on_file::with_connection<conformance::notification_headers_fixture> {};

TEST_F(NotificationHeaders, AreAlsoWrittenByAnOutbox)
{
    listener inbox = listen();
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    outbox(own).notify("orders", "1", {.headers = about_});
    EXPECT_EQ(next(inbox), about_);
}

TEST_F(NotificationHeaders, AreRemovedWithTheNotificationWhoeverRemovesIt)
{
    for (int iteration = 0; iteration < 3; ++iteration) {
        db_.run(orders_.notify("1", {.headers = about_}));
    }
    prune({.keep = 2});
    EXPECT_EQ(other_.value("SELECT count(*) FROM _skein_entry_headers"), "2");
    other_.sql("DELETE FROM _honker_notifications");
    EXPECT_EQ(other_.value("SELECT count(*) FROM _skein_entry_headers"), "0");
}

TEST_F(NotificationHeaders, AreRefusedUntilTheOwnerCreatesTheirTable)
{
    support::create(other_, {schema::tables::main});
    other_.sql("DROP TABLE _skein_entry_headers");
    support::manual_database user_managed(db_.path(), support::manual_database::leaving_schema());
    const channel orders = user_managed.database().channel("orders");
    auto refused = user_managed.start(orders.notify("1", {.headers = about_}));
    user_managed.settle();
    EXPECT_EQ(refused.error(), errc::storage_failure);
    EXPECT_EQ(other_.value("SELECT count(*) FROM _honker_notifications"), "0");
    support::create(other_, {schema::tables::main});
    EXPECT_EQ(user_managed.run(orders.notify("1", {.headers = about_})), 1);
}

class NotificationPayload : public on_file::notification_fixture {};

TEST_F(NotificationPayload, PayloadThatSqliteFindsTooLargeIsNotWritten)
{
    listener inbox = listen();
    sqlite3_limit(db_.handle(), SQLITE_LIMIT_LENGTH, 10'000);
    const std::string large = '"' + std::string(20'000, 'x') + '"';
    auto tell = db_.start(orders_.notify(large));
    auto neighbour = db_.launch(orders_.notify("1"));
    EXPECT_EQ(tell.error(), errc::payload_too_large);
    EXPECT_FALSE(neighbour.has_failed());
    EXPECT_THAT(drain(inbox), ::testing::ElementsAre("1"));
}

TEST_F(NotificationPayload, PayloadOfAnotherProgramComesAsItIs)
{
    listener inbox = listen();
    other_.sql("INSERT INTO _honker_notifications (channel, payload) VALUES ('orders', 'no json')");
    db_.advance(1ms);
    const notification note = db_.run(inbox.next());
    EXPECT_EQ(note.payload, "no json");
    EXPECT_THROW(static_cast<void>(note.value<nlohmann::json>()), error);
}

TEST_F(NotificationPayload, NotifyFailsIfATriggerIgnoresTheInsert)
{
    notify("1");
    other_.sql("CREATE TRIGGER t BEFORE INSERT ON _honker_notifications"
               " BEGIN SELECT RAISE(IGNORE); END");
    auto tell = db_.launch(orders_.notify("2"));
    EXPECT_EQ(tell.error(), errc::storage_failure);
}

class NotificationInATransaction : public on_file::notification_fixture {
protected:
    void tell(transaction& tx, std::string_view payload)
    {
        numbers_.push_back(orders_.notify(tx, payload));
    }

    std::vector<std::int64_t> numbers_;
};

TEST_F(NotificationInATransaction, ComesWithItsCommit)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    auto work = [&](transaction& tx) {
        tx.sqlite().exec("CREATE TABLE mine (v)");
        tell(tx, "1");
        tell(tx, "2");
    };
    db_.run(db_.database().transaction(work));
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().id, numbers_[0]);
    EXPECT_THAT(drain(inbox), ElementsAre("2"));
}

TEST_F(NotificationInATransaction, IsNotDeliveredIfItsSavepointIsRolledBack)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    auto work = [&](transaction& tx) {
        tell(tx, "1");
        tx.sqlite().exec("SAVEPOINT mine");
        tell(tx, "2");
        tx.sqlite().exec("ROLLBACK TO mine");
        tx.sqlite().exec("RELEASE mine");
        tell(tx, "3");
    };
    db_.run(db_.database().transaction(work));
    EXPECT_EQ(wait.result().payload, "1");
    EXPECT_THAT(drain(inbox), ElementsAre("3"));
}

TEST_F(NotificationInATransaction, RolledBackSavepointWakesNoListener)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    auto work = [&](transaction& tx) {
        tx.sqlite().exec("SAVEPOINT mine");
        tell(tx, "1");
        tx.sqlite().exec("ROLLBACK TO mine");
        tx.sqlite().exec("RELEASE mine");
    };
    db_.run(db_.database().transaction(work));
    EXPECT_FALSE(wait.is_done());
    notify("2");
    EXPECT_EQ(wait.result().payload, "2");
}

TEST_F(NotificationInATransaction, IsRolledBackWithTheTablesThatItCreated)
{
    auto work = [&](transaction& tx) {
        tell(tx, "1");
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(work)), std::runtime_error);
    EXPECT_EQ(other_.value("SELECT count(*) FROM sqlite_schema WHERE name LIKE '%notif%'"), "0");
    listener inbox = listen();
    notify("2");
    EXPECT_THAT(drain(inbox), ElementsAre("2"));
}

TEST_F(NotificationInATransaction, RollingBackNewTablesToASavepointIsHarmless)
{
    auto work = [&](transaction& tx) {
        tx.sqlite().exec("SAVEPOINT mine");
        tell(tx, "1");
        tx.sqlite().exec("ROLLBACK TO mine");
        tx.sqlite().exec("RELEASE mine");
    };
    db_.run(db_.database().transaction(work));
    listener inbox = listen();
    EXPECT_THAT(drain(inbox), IsEmpty());
    notify("2");
    EXPECT_THAT(drain(inbox), ElementsAre("2"));
}

TEST_F(NotificationInATransaction, RowInsertedByUserSqlIsDelivered)
{
    listener inbox = listen();
    auto wait = db_.launch(inbox.next());
    auto work = [&](transaction& tx) {
        tx.sqlite().exec("INSERT INTO _honker_notifications (channel, payload)"
                         " VALUES ('orders', '7')");
    };
    db_.run(db_.database().transaction(work));
    EXPECT_EQ(wait.result().payload, "7");
}

TEST_F(NotificationInATransaction, ComesInTheOrderOfTheCommits)
{
    listener inbox = listen();
    auto first = [&](transaction& tx) {
        tell(tx, "1");
        tell(tx, "2");
    };
    auto in_a_transaction = db_.start(db_.database().transaction(first));
    auto alone = db_.start(orders_.notify("3"));
    auto second = db_.launch(db_.database().transaction(first));
    EXPECT_THAT(drain(inbox), ElementsAre("1", "2", "3", "1", "2"));
    EXPECT_TRUE(std::is_sorted(numbers_.begin(), numbers_.end()));
}

} // namespace
