#include "support/manual_database.hpp"
#include "support/older_queue_program.hpp"
#include "support/plain_connection.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sqlite3.h>

#include <fstream>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::log_level;
using skein::support::manual_database;
using skein::support::plain_connection;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

auto found(log_level how_bad, const std::string& what)
{
    return AllOf(Field(&skein::finding::level, how_bad),
                 Field(&skein::finding::what, HasSubstr(what)));
}

class Check : public ::testing::Test {
protected:
    std::vector<skein::finding> check()
    {
        std::vector<skein::finding> all = db_.run(db_.database().check());
        // Depends on the machine's SQLite.
        std::erase_if(
            all, [](const auto& each) { return each.what.find("WAL-reset") != each.what.npos; });
        return all;
    }

    manual_database db_;
    const skein::queue mails_ = db_.database().queue("mails");
};

TEST_F(Check, FindsNothingInAFileThatIsFine)
{
    EXPECT_THAT(check(), IsEmpty());
    db_.run(mails_.enqueue("1"));
    EXPECT_THAT(check(), IsEmpty());
}

TEST_F(Check, FindsAQueueThatNobodyWorksOn)
{
    db_.run(mails_.enqueue("1"));
    db_.advance(61s);
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "nobody works on the queue \"mails\""
                                                               ": a job has waited for 61 s")));
    db_.run(mails_.pause());
    EXPECT_THAT(check(),
                ElementsAre(found(log_level::info, "\"mails\" is paused, and 1 job in it")));
}

TEST_F(Check, FindsAJobThatHasWaitedLongerThanNanosecondsCanSay)
{
    db_.run(mails_.enqueue("1", {.run_at = skein::clock::wall_time::min()}));
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "has waited for 106751 days")));
}

TEST_F(Check, FindsLeasesThatHaveLapsed)
{
    plain_connection other(db_.path());
    db_.run(mails_.enqueue("1"));
    other.sql("UPDATE _honker_live SET state = 'processing', worker_id = 'dead',"
              " claim_expires_at = 99, attempts = 1");
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "the lease of 1 job has lapsed")));
}

TEST_F(Check, FindsDeadLetters)
{
    db_.run(mails_.enqueue("1"));
    skein::job job = *db_.run(mails_.try_claim());
    db_.run(job.fail("no such address"));
    EXPECT_THAT(check(),
                ElementsAre(found(log_level::info, "1 dead letter in the queue \"mails\"")));
}

TEST_F(Check, FindsGroupsThatClaimsCannotFind)
{
    const skein::transport orders = db_.database().transport();
    db_.run(orders.publish("a", "1"));
    plain_connection other(db_.path());
    other.sql("DELETE FROM harel_transport_groups");
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "claims cannot find 1 group")));
    db_.run(orders.repair());
    EXPECT_THAT(check(), IsEmpty());
}

TEST_F(Check, FindsAClockThatIsBehind)
{
    db_.run(db_.database().stream("s").publish("1"));
    plain_connection(db_.path()).sql("UPDATE _honker_stream SET created_at = 1000");
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "the clock is 15 min behind")));
}

TEST_F(Check, FindsDamage)
{
    for (int each = 0; each < 50; ++each) {
        db_.run(mails_.enqueue('"' + std::string(1000, 'x') + '"'));
    }
    const std::filesystem::path path = db_.path();
    db_.run(db_.database().close());
    {
        std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
        file.seekp(-5 * 4096, std::ios::end); // the last jobs
        file << std::string(5 * 4096, '\x55');
    }
    manual_database damaged(path);
    const std::vector<skein::finding> all = damaged.run(damaged.database().check());
    EXPECT_THAT(all, Contains(found(log_level::error, "the file is damaged")));
}

TEST_F(Check, FindsDelayedJobsThatHaveFallenDueAndThatNobodyWorksOn)
{
    db_.run(mails_.enqueue("1", {.delay = 1s}));
    db_.advance(72h);
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "nobody works on the queue")));
}

TEST_F(Check, FindsAnIndexWithAnotherDefinitionWhichTheNextStartRebuilds)
{
    db_.run(mails_.enqueue("1"));
    const plain_connection other(db_.path());
    const std::string query = "SELECT sql FROM sqlite_schema WHERE name = '_honker_live_ready'";
    const std::string ours = other.value(query);
    other.sql("DROP INDEX _honker_live_ready; CREATE INDEX \"_honker_live_ready\" ON"
              " \"_honker_live\" (\"queue\", \"priority\" DESC, \"run_at\" ASC, \"id\")"
              " WHERE (state='pending')");
    EXPECT_THAT(check(), IsEmpty()) << "it is only written differently";

    other.sql("DROP INDEX _honker_live_ready; CREATE INDEX _honker_live_ready ON"
              " _honker_live (queue, priority, run_at, id) WHERE state = 'pending'");
    EXPECT_THAT(check(), ElementsAre(found(log_level::warning, "index _honker_live_ready")));
    manual_database restarted(db_.path());
    restarted.run(restarted.database().queue("mails").try_claim());
    EXPECT_EQ(other.value(query), ours);
}

TEST_F(Check, FindsTheSignsOfAnOlderHonkerWhoseUpgradeIsLogged)
{
    const plain_connection other(db_.path());
    skein::store::create_queue_format(other, skein::store::queue_format::without_scheduled);
    const auto older = found(log_level::warning, "without the state 'scheduled'");
    EXPECT_THAT(check(), ElementsAre(older));

    db_.run(mails_.enqueue("1"));
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("upgraded to the state 'scheduled'")));
    EXPECT_THAT(check(), IsEmpty());

    other.sql("INSERT INTO _honker_live (queue, payload, state, run_at, created_at)"
              " VALUES ('mails', '2', 'pending', 500, 100)");
    EXPECT_THAT(check(), Contains(older)) << "it still enqueues";
}

TEST_F(Check, PassesOverATableThatNeedsACollationOfTheApplication)
{
    const plain_connection application(db_.path());
    const auto compare = [](void*, int, const void*, int, const void*) { return 0; };
    sqlite3_create_collation(application.handle(), "german", SQLITE_UTF8, nullptr, compare);
    application.sql("CREATE TABLE names (name TEXT COLLATE german);"
                    "CREATE INDEX by_name ON names (name); INSERT INTO names VALUES ('a')");
    db_.run(mails_.enqueue("1"));
    EXPECT_THAT(check(), ::testing::Each(Field(&skein::finding::level, log_level::info)));
}

} // namespace
