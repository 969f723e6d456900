#include "conformance/transport/message_fixtures.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_counter.hpp"
#include "support/transport_harness.hpp"

#include <skein/error.hpp>
#include <skein/transaction.hpp>
#include <skein/transport.hpp>

#include <cstdlib>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace skein;
using support::at_least;
using support::by_worker;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

class TransportRepair : public support::harness_fixture {
protected:
    std::size_t repair() { return db_.run(harness_.transport().repair()); }

    std::pair<std::size_t, std::size_t> orphans_and_ghosts()
    {
        const transport_counts found = db_.run(harness_.transport().counts());
        return {found.orphans, found.ghosts};
    }

    std::vector<std::string> sql(std::string_view statements)
    {
        return support::plain_connection(db_.path()).sql(statements);
    }

    /// The state after the first of a publish's two commits.
    void orphan(const std::string& group, const std::string& event,
                const std::string& lock = "NULL, NULL")
    {
        sql("INSERT INTO harel_transport_messages (group_id, event, locked_by, lock_expiry)"
            " VALUES ('" +
            group + "', '" + event + "', " + lock + ")");
    }
};

TEST_P(TransportRepair, RestoresTheGroupsOfOrphanedMessages)
{
    harness_.publish("g", "g1");
    orphan("o", "o1");
    orphan("o", "o2");
    EXPECT_THAT(harness_.serve(2), ElementsAre("g1", "none"));
    EXPECT_THAT(orphans_and_ghosts(), Pair(1U, 0U));
    EXPECT_EQ(repair(), 1U);
    EXPECT_THAT(orphans_and_ghosts(), Pair(0U, 0U));
    EXPECT_THAT(harness_.serve(3), ElementsAre("o1", "o2", "none"));
}

TEST_P(TransportRepair, GivesOrphansNoPriorityAndNoKey)
{
    harness_.publish("g", "g1");
    orphan("o", "o1");
    repair();
    EXPECT_THAT(sql("SELECT last_claimed_at, priority, routing_key"
                    " FROM harel_transport_groups WHERE group_id = 'o'"),
                ElementsAre("0.0|0|NULL"));
}

TEST_P(TransportRepair, ServesOrphansInTheOrderOfTheirFirstMessages)
{
    harness_.publish("g", "g1");
    orphan("z", "z1");
    orphan("a", "a1");
    orphan("z", "z2");
    orphan("m", "m1");
    EXPECT_EQ(repair(), 3U);
    EXPECT_THAT(harness_.serve(5), ElementsAre("g1", "z1", "a1", "m1", "z2"));
}

TEST_P(TransportRepair, HonoursTheLeasesAndDelaysOfOrphans)
{
    harness_.publish("g", "g1");
    orphan("leased", "l", "'host', 110");
    orphan("parked", "p", "'__parked__', 120");
    orphan("lapsed", "e", "'host', 90");
    EXPECT_EQ(repair(), 3U);
    EXPECT_THAT(harness_.serve(3), ElementsAre("g1", "e", "none"));
    auto waiting = harness_.start_claim();
    harness_.set_time(110);
    EXPECT_FALSE(waiting.is_done());
    harness_.set_time(110.001);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "l");
    harness_.set_time(120.001);
    EXPECT_EQ(harness_.claim().value().group, "parked");
}

TEST_P(TransportRepair, RemovesGhosts)
{
    harness_.publish("g", "g1");
    sql("INSERT INTO harel_transport_groups (group_id, priority, routing_key)"
        " VALUES ('ghost', 4, 'old key'), ('other', 0, NULL)");
    EXPECT_THAT(orphans_and_ghosts(), Pair(0U, 2U));
    EXPECT_EQ(repair(), 2U);
    EXPECT_THAT(orphans_and_ghosts(), Pair(0U, 0U));
    EXPECT_THAT(sql("SELECT group_id FROM harel_transport_groups"), ElementsAre("g"));
    harness_.publish("ghost", "new", 1);
    EXPECT_EQ(harness_.claim_payload(at_least(2)), "none") << "the ghost had pinned a priority";
    EXPECT_EQ(harness_.claim_payload(at_least(1)), "new");
}

TEST_P(TransportRepair, FindsNothingToDoInAnEmptyOrSoundTransport)
{
    EXPECT_EQ(repair(), 0U);
    harness_.publish("g", "g1", 2, "key");
    const auto claimed = harness_.claim().value();
    const auto before = sql("SELECT * FROM harel_transport_groups");
    EXPECT_EQ(repair(), 0U);
    EXPECT_EQ(sql("SELECT * FROM harel_transport_groups"), before);
    EXPECT_TRUE(harness_.ack(claimed));
}

TEST_P(TransportRepair, WakesWaiters)
{
    harness_.publish("g", "g1");
    harness_.serve(1);
    auto waiting = harness_.start_claim();
    orphan("o", "o1");
    harness_.set_time(101);
    EXPECT_FALSE(waiting.is_done());
    repair();
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "o1");
}

TEST_P(TransportRepair, NeverRunsAutomatically)
{
    harness_.publish("g", "g1");
    orphan("o", "o1");
    harness_.serve(2);
    harness_.reopen();
    harness_.publish("g", "g2");
    EXPECT_THAT(harness_.serve(2), ElementsAre("g2", "none"));
    EXPECT_THAT(sql("SELECT group_id FROM harel_transport_groups"), IsEmpty());
}

TEST_P(TransportRepair, ChangesAtMost500GroupsInOneCommit)
{
    harness_.publish("g", "g1");
    const std::string numbers =
        "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1200) ";
    sql(numbers + "INSERT INTO harel_transport_messages (group_id, event)"
                  " SELECT 'orphan ' || i, i FROM n");
    sql(numbers + "INSERT INTO harel_transport_groups (group_id)"
                  " SELECT 'ghost ' || i FROM n");
    EXPECT_THAT(orphans_and_ghosts(), Pair(1200U, 1200U));
    const support::plain_connection other(db_.path());
    support::statement_counter statements(db_.handle());
    const std::string count = "SELECT count(*) FROM harel_transport_groups";
    std::vector<int> groups{std::stoi(other.value(count))};
    statements.when_finished("COMMIT", [&] { groups.push_back(std::stoi(other.value(count))); });
    EXPECT_EQ(repair(), 2400U);
    EXPECT_GE(groups.size(), 7U);
    for (std::size_t index = 1; index != groups.size(); ++index) {
        EXPECT_LE(std::abs(groups[index] - groups[index - 1]), 500);
    }
    EXPECT_EQ(groups.back(), 1201);
    EXPECT_THAT(orphans_and_ghosts(), Pair(0U, 0U));
    EXPECT_THAT(harness_.serve(3), ElementsAre("g1", "1", "2")) << "in their order";
}

INSTANTIATE_TEST_SUITE_P(Used, TransportRepair, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

class TransportInspection : public conformance::transport_inspection_fixture {
protected:
    void sql(std::string_view statements) { support::plain_connection(db_.path()).sql(statements); }
};

TEST_P(TransportInspection, CountsOrphansAndGhosts)
{
    fill();
    sql("INSERT INTO harel_transport_messages (group_id, event) VALUES ('o', '1'),"
        " ('o', '2'), ('q', '1');"
        "INSERT INTO harel_transport_groups (group_id) VALUES ('ghost')");
    const transport_counts counts = this->counts();
    EXPECT_EQ(counts.orphans, 2U);
    EXPECT_EQ(counts.ghosts, 1U);
    EXPECT_EQ(counts.groups, 5U);
    EXPECT_EQ(counts.messages, 10U);
    EXPECT_EQ(counts.waiting, 8U);
}

TEST_P(TransportInspection, ReportsAndServesGroupsThatWereNamedWithABlob)
{
    harness_.publish("a", "1");
    harness_.publish("d", "2");
    sql("INSERT INTO harel_transport_messages (group_id, event) VALUES"
        " (x'62', '3'), (x'62', '4'), (x'ff', '5');"
        "INSERT INTO harel_transport_groups (group_id) VALUES (x'62'), (x'ff')");
    for (const std::size_t page_size : {1U, 2U, 9U}) {
        EXPECT_THAT(names(page_size), ElementsAre("a", "b", "d", "\xff"));
    }
    EXPECT_THAT(harness_.serve(6), ElementsAre("1", "2", "3", "5", "4", "none"));
    EXPECT_THAT(groups(), IsEmpty());
}

TEST_P(TransportInspection, ReportsAGhostAsAGroupWithoutMessages)
{
    harness_.publish("g", "g1");
    sql("INSERT INTO harel_transport_groups (group_id) VALUES ('ghost')");
    const auto groups = this->groups();
    ASSERT_EQ(groups.size(), 2U);
    EXPECT_EQ(groups[1].name, "ghost");
    EXPECT_EQ(groups[1].messages, 0U);
    EXPECT_EQ(groups[1].state, group_state::free);
}

TEST_P(TransportInspection, ReportsAWorkerWhateverItIsCalled)
{
    const std::string other_token(32, '0');
    for (const std::string& name : {std::string("a#b"), std::string("#"), "w#" + other_token}) {
        harness_.publish("g", "m");
        const auto claimed = harness_.claim(by_worker(name)).value();
        EXPECT_EQ(groups()[0].worker, name);
        EXPECT_TRUE(harness_.ack(claimed));
    }
    harness_.publish("g", "m");
    for (const std::string& foreign_sql :
         {std::string("host-1"), std::string("host#7"), "w#" + std::string(32, 'x')}) {
        sql("UPDATE harel_transport_messages SET lock_expiry = 200, locked_by = '" + foreign_sql +
            "'");
        EXPECT_EQ(groups()[0].worker, foreign_sql);
    }
}

TEST_P(TransportInspection, EndsAPageThatLeavesOutManyGroups)
{
    harness_.publish("z", "m", 4);
    sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1500)"
        " INSERT INTO harel_transport_groups (group_id) SELECT printf('%06d', i) FROM n");
    const list_page<transport_group> first = run(harness_.transport().groups({.min_priority = 4}));
    EXPECT_THAT(first, IsEmpty());
    EXPECT_EQ(first.next, "001000");
    const list_page<transport_group> second =
        run(harness_.transport().groups({.min_priority = 4}, {.after = first.next}));
    ASSERT_EQ(second.size(), 1U);
    EXPECT_EQ(second[0].name, "z");
    EXPECT_FALSE(second.next);
}

TEST_P(TransportInspection, ReportsAHundredGroupsUnlessAskedForMore)
{
    harness_.publish("", "m");
    sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 150)"
        " INSERT INTO harel_transport_messages (group_id, event) SELECT i, 'm' FROM n;"
        "INSERT INTO harel_transport_groups (group_id) SELECT group_id FROM"
        " harel_transport_messages WHERE group_id <> ''");
    EXPECT_EQ(groups().size(), 100U);
    EXPECT_EQ(groups({}, {.limit = 1000}).size(), 151U);
}

TEST_P(TransportInspection, ChangesNothing)
{
    fill();
    const support::plain_connection file(db_.path());
    harness_.set_time(200);
    db_.settle(); // the claims are reported
    const std::string before = file.value("PRAGMA data_version");
    counts();
    groups();
    EXPECT_EQ(file.value("PRAGMA data_version"), before);
}

TEST_P(TransportInspection, KeepsNoWriterWaitingAndWaitsForNone)
{
    fill();
    const support::plain_connection writer(db_.path());
    writer.sql("BEGIN IMMEDIATE;"
               "INSERT INTO harel_transport_messages (group_id, event) VALUES ('free', 'f3')");
    EXPECT_EQ(counts().messages, 7U);
    writer.sql("COMMIT");
    EXPECT_EQ(counts().messages, 8U);
}

INSTANTIATE_TEST_SUITE_P(Used, TransportInspection, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

class TransportDelivery : public support::harness_fixture {};

TEST_P(TransportDelivery, AMessageIsFoundBehindAnyNumberOfGhosts)
{
    harness_.publish("first", "first");
    support::plain_connection(db_.path())
        .sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2000)"
             " INSERT INTO harel_transport_groups (group_id) SELECT 'ghost' || i FROM n");
    harness_.publish("last", "last");
    EXPECT_THAT(harness_.serve(3), ElementsAre("first", "last", "none"));
    auto waiting = harness_.start_claim();
    harness_.publish("later", "later");
    EXPECT_TRUE(waiting.is_done());
}

INSTANTIATE_TEST_SUITE_P(Used, TransportDelivery, ::testing::ValuesIn(support::usages()),
                         support::usage_name);

} // namespace
