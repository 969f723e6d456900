#include "support/running_queue.hpp"

#include <skein/transaction.hpp>

#include <SQLiteCpp/SQLiteCpp.h>

#include <gmock/gmock.h>

namespace {

using skein::message;
using skein::transaction;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Transaction : public skein::support::running_queue {
protected:
    template <class Function>
    auto run(const Function& work)
    {
        return db_.run(db_.database().transaction(work));
    }

    /// Does the same as `work`, and rolls it back.
    template <class Function>
    void run_and_throw(const Function& work)
    {
        const auto failing = [&](transaction& tx) {
            work(tx);
            throw std::runtime_error("taken back");
        };
        EXPECT_THROW(run(failing), std::runtime_error);
    }

    message claim() { return db_.run(queue_.claim()); }
};

TEST_F(Transaction, CommitsOrRollsBackAPublishWithTheUsersRows)
{
    const auto work = [this](transaction& tx) {
        tx.sqlite().exec("INSERT INTO t VALUES (7)");
        queue_.publish(tx, "g", "m");
    };
    run_and_throw(work);
    EXPECT_THAT(payloads(), IsEmpty());
    EXPECT_THAT(other_.sql("SELECT v FROM t"), IsEmpty());
    run(work);
    EXPECT_THAT(payloads(), ElementsAre("m"));
    EXPECT_THAT(other_.sql("SELECT v FROM t"), ElementsAre("7"));
}

TEST_F(Transaction, MakesTheTablesOfATransport)
{
    skein::transport_options fresh;
    fresh.prefix = "fresh";
    const skein::transport queue = db_.database().transport(fresh);
    const auto work = [&](transaction& tx) { queue.publish(tx, "g", "m"); };
    run_and_throw(work);
    EXPECT_THAT(other_.sql("SELECT name FROM sqlite_schema WHERE name LIKE 'fresh%'"), IsEmpty());
    run(work);
    EXPECT_EQ(db_.run(queue.claim()).payload(), "m");
}

TEST_F(Transaction, MessageInsertedInPlainSqlWakesAWaitingClaim)
{
    auto waiting = start_claim();
    db_.settle();
    const auto work = [](transaction& tx) {
        tx.sqlite().exec("INSERT INTO harel_transport_groups (group_id) VALUES ('g');"
                         "INSERT INTO harel_transport_messages (group_id, event)"
                         " VALUES ('g', 'm')");
    };
    run(work);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(Transaction, AcknowledgesIfAndWhenItCommits)
{
    publish("m");
    message claimed = claim();
    const auto work = [&](transaction& tx) {
        claimed.ack(tx);
        tx.sqlite().exec("INSERT INTO t VALUES ('done')");
    };
    run_and_throw(work);
    EXPECT_EQ(leased(), "1");
    run(work);
    EXPECT_THAT(payloads(), IsEmpty());
    claimed = message();
    db_.settle();
    EXPECT_THAT(payloads(), IsEmpty());
}

TEST_F(Transaction, SavepointCanRollBackNewTables)
{
    const skein::queue jobs = db_.database().queue("jobs");
    const skein::transport fresh = db_.database().transport({.prefix = "fresh"});
    const auto work = [&](transaction& tx) {
        tx.sqlite().exec("SAVEPOINT part");
        jobs.enqueue(tx, "1");
        fresh.publish(tx, "g", "1");
        tx.sqlite().exec("ROLLBACK TO part; RELEASE part");
    };
    run(work);
    EXPECT_THAT(other_.sql("SELECT name FROM sqlite_schema WHERE name LIKE 'fresh%'"), IsEmpty());
    db_.run(jobs.enqueue("2"));
    EXPECT_EQ(db_.run(jobs.claim()).payload(), "2");
    db_.run(fresh.publish("g", "2"));
    EXPECT_EQ(db_.run(fresh.claim()).payload(), "2");
}

} // namespace
