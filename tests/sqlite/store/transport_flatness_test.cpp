#include "sqlite/sql/transport/groups.hpp"
#include "sqlite/store/store_client.hpp"
#include "sqlite/store/transport/groups.hpp"
#include "sqlite/store/transport/publish.hpp"
#include "support/statement_cost.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using skein::support::steps_of;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr double moment = 100;

/// Rows that may exist in large numbers, written for `i` in 1…n: a group and its message.
struct group_crowd {
    std::string_view name;
    std::string_view group = "'crowd' || i";
    std::string_view locked_by = "NULL";
    std::string_view blocked_until = "NULL";
    std::string_view priority = "0";
    std::string_view routing_key = "NULL";
};

constexpr group_crowd group_crowds[] = {
    {.name = "MessagesInOneGroup", .group = "'deep'"},
    {.name = "Groups"},
    {.name = "ParkedGroups", .locked_by = "'__parked__'", .blocked_until = "1000.0 + i"},
    {.name = "GroupsParkedToOneMoment", .locked_by = "'__parked__'", .blocked_until = "1000.0"},
    {.name = "GroupsInFlight", .locked_by = "'w#' || i", .blocked_until = "130.0"},
    {.name = "GroupsUnderTheFloor", .priority = "i % 2"},
    {.name = "GroupsOfAnotherKey", .routing_key = "'another'"},
    {.name = "GroupsOfManyOtherKeys", .routing_key = "'another' || i"},
    {.name = "GroupsWithoutKey"},
    {.name = "GroupsOfTheKeysAskedFor", .priority = "i % 5", .routing_key = "'key' || (i % 8)"},
};

void insert_groups(const skein::support::plain_connection& file, const group_crowd& backlog,
                   int count)
{
    const std::string numbers = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n"
                                " LIMIT " +
                                std::to_string(count) + ") ";
    const std::string group(backlog.group);
    file.sql("PRAGMA synchronous = off; BEGIN");
    file.sql(numbers +
             "INSERT OR IGNORE INTO harel_transport_groups"
             " (group_id, priority, routing_key, blocked_until) SELECT " +
             group + ", " + std::string(backlog.priority) + ", " +
             std::string(backlog.routing_key) + ", " + std::string(backlog.blocked_until) +
             " FROM n");
    file.sql(numbers +
             "INSERT INTO harel_transport_messages"
             " (group_id, event, locked_by, lock_expiry) SELECT " +
             group + ", 'm', " + std::string(backlog.locked_by) + ", " +
             std::string(backlog.blocked_until) + " FROM n");
    file.sql("COMMIT");
}

claim_filter eight_keys(int min_priority)
{
    return of_keys({"key0", "key1", "key2", "key3", "key4", "key5", "key6", "key7"}, min_priority);
}

/// The filters of the measured claims.
const std::map<std::string, claim_filter>& filters()
{
    static const std::map<std::string, claim_filter> all{
        {"no filter", {}},
        {"a floor", at_least(2)},
        {"one key", of_keys({"key7"})},
        {"eight keys", eight_keys(0)},
        {"eight keys and a floor", eight_keys(2)},
        {"eight keys or none", {0, eight_keys(0).routing_keys, true}},
    };
    return all;
}

class TransportFlatness : public ::testing::TestWithParam<group_crowd> {
protected:
    /// Steps of SQLite's virtual machine, by operation, with this many rows in the crowd.
    using costs = std::map<std::string, long>;

    static costs measure(int count)
    {
        const skein::support::temporary_directory directory;
        store_client client(directory / "test.db");
        insert_groups(client.file(), GetParam(), count);
        costs result;
        for (const auto& [name, filter] : filters()) {
            measure_empty_claim(client, name, filter, result);
            measure_full_claim(client, name, filter, result);
        }
        return result;
    }

    /// Measures a filter whose every match is leased: nothing can be claimed, and every group that
    /// matches is in flight.
    static void measure_empty_claim(store_client& client, const std::string& name,
                                    const claim_filter& filter, costs& result)
    {
        if (client.has_work(moment, filter)) {
            return;
        }
        // Prepares the statements that are measured.
        client.claim(moment, filter);
        sqlite3* const file = client.file().handle();
        result["has_work, " + name] = steps_of(file, [&] { client.has_work(moment, filter); });
        result["empty claim, " + name] = steps_of(file, [&] { client.claim(moment, filter); });
        result["next_lapse, " + name] = steps_of(file, [&] { client.next_lapse(moment); });
    }

    static void measure_full_claim(store_client& client, const std::string& name,
                                   const claim_filter& filter, costs& result)
    {
        sqlite3* const file = client.file().handle();
        for (const char* const which : {"first ", "second "}) {
            const std::string turn = which + name;
            client.publish("mine" + turn, "m", 2, "key7");
            client.publish("mine" + turn, "m", 2, "key7");
            std::optional<claimed_message> claimed;
            result["has_work, " + turn] = steps_of(file, [&] { client.has_work(moment, filter); });
            result["claim, " + turn] =
                steps_of(file, [&] { claimed = client.claim(moment, filter); });
            ASSERT_TRUE(claimed) << turn;
            result["extend, " + turn] =
                steps_of(file, [&] { client.extend(claimed->fence, moment + 31); });
            result["ack, " + turn] = steps_of(file, [&] { client.ack(claimed->fence); });
            settle(client, filter, turn, result);
        }
    }

    /// Measures a release, a second claim that is parked, and publishing to old and new groups.
    static void settle(store_client& client, const claim_filter& filter, const std::string& turn,
                       costs& result)
    {
        sqlite3* const file = client.file().handle();
        const auto released = client.claim(moment, filter);
        ASSERT_TRUE(released) << turn;
        result["release, " + turn] = steps_of(file, [&] { client.release(released->fence); });
        const auto parked = client.claim(moment, filter);
        ASSERT_TRUE(parked) << turn;
        result["park, " + turn] = steps_of(file, [&] { client.park(parked->fence, moment + 50); });
        result["publish, " + turn] = steps_of(file, [&] { client.publish("fresh" + turn, "m"); });
        result["publish again, " + turn] =
            steps_of(file, [&] { client.publish("fresh" + turn, "m"); });
        result["publish last, " + turn] = steps_of(file, [&] {
            publish_message(client.db(),
                            {.group_id = "last" + turn, .payload = "m", .takes_last_turn = true},
                            100);
        });
    }
};

TEST_P(TransportFlatness, OperationCostDoesNotGrowWithTheBacklog)
{
    const costs few = measure(1'000);
    const costs many = measure(100'000);
    ASSERT_EQ(few.size(), many.size());
    for (const auto& [name, cost] : few) {
        EXPECT_GT(cost, 0) << name;
        EXPECT_LE(many.at(name), cost + cost / 10) << name;
    }
}

INSTANTIATE_TEST_SUITE_P(HoweverMany, TransportFlatness, ::testing::ValuesIn(group_crowds),
                         [](const auto& test_info) { return std::string(test_info.param.name); });

TEST(TransportCost, ClaimCostDoesNotGrowWithLapsedLeases)
{
    const auto cost = [](int count) {
        const skein::support::temporary_directory directory;
        store_client client(directory / "test.db");
        insert_groups(client.file(), {.name = "", .locked_by = "'w'", .blocked_until = "90.0"},
                      count);
        client.publish("prepares", "m");
        client.claim(80);
        return steps_of(client.file().handle(), [&] { client.claim(moment); });
    };
    const long few = cost(1'000);
    EXPECT_LE(cost(100'000), few + few / 10);
}

TEST(TransportCost, ClaimCostDoesNotGrowWithRemovedGhosts)
{
    const auto cost = [](int count) {
        const skein::support::temporary_directory directory;
        store_client client(directory / "test.db");
        insert_groups(client.file(), {.name = ""}, count);
        client.file().sql("DELETE FROM harel_transport_messages");
        client.publish("first", "m");
        client.claim(moment);
        client.claim(moment); // finds nothing, and so meets all ghosts
        client.publish("second", "m");
        return steps_of(client.file().handle(), [&] { client.claim(moment); });
    };
    const long few = cost(1'000);
    EXPECT_GT(few, 0);
    EXPECT_LE(cost(100'000), few + few / 10);
}

TEST(TransportCost, ClaimOfTwoKeysCostsLessThanTwoClaimsOfOne)
{
    const skein::support::temporary_directory directory;
    store_client client(directory / "test.db");
    insert_groups(client.file(), {.name = "", .routing_key = "'key' || (i % 2)"}, 20'000);
    client.claim(moment, of_keys({"key0", "key1"}));
    sqlite3* const file = client.file().handle();
    const long one = steps_of(file, [&] { client.claim(moment, of_keys({"key0"})); });
    const long two = steps_of(file, [&] { client.claim(moment, of_keys({"key0", "key1"})); });
    EXPECT_LT(two, 2 * one);
}

TEST(TransportCost, LookingAtAnEmptyTransportTakesFewSteps)
{
    const skein::support::temporary_directory directory;
    store_client client(directory / "test.db");
    EXPECT_FALSE(client.has_work(moment));
    const long cost = steps_of(client.file().handle(), [&] { client.has_work(moment); });
    EXPECT_GT(cost, 0);
    EXPECT_LT(cost, 200);
}

/// Meets a ghost and a lapsed lease, and ends a claim in each way. Leaves the transport empty.
void publish_claim_and_finish(skein::sqlite::session& db,
                              const skein::support::plain_connection& file,
                              const claim_filter& filter)
{
    const auto publish = [&](std::string_view group) {
        publish_message(
            db, {.group_id = group, .payload = "m", .priority = 4, .routing_key = "key7"}, 100);
    };
    const auto claim = [&](double now, double visibility = 30) {
        const claim_request request{"worker", visibility};
        return claim_messages(db, filter, {&request, 1}, now).messages.at(0).fence;
    };
    file.sql("BEGIN IMMEDIATE");
    publish("ghost");
    file.sql("DELETE FROM harel_transport_messages");
    publish("g");
    publish("lapses");
    EXPECT_TRUE(has_claimable_group(db, filter, moment));
    claim(moment - 50, 10);
    EXPECT_TRUE(release_message(db, claim(moment), 0, 0));
    EXPECT_TRUE(extend_message(db, claim(moment), moment + 1));
    EXPECT_TRUE(release_message(db, claim(moment + 10), moment + 2, 0));
    EXPECT_TRUE(ack_message(db, claim(moment + 20)));
    static_cast<void>(skein::sqlite::sql::transport::groups::next_lapse(db, {.now = moment}));
    file.sql("ROLLBACK");
}

TEST(TransportPlans, QueriesNeitherScanNorSort)
{
    const skein::support::temporary_directory directory;
    const store_client schema_creator(directory / "test.db");
    // A second connection has none of the statements that check the schema, which scan the catalog.
    const skein::support::plain_connection file(directory / "test.db");
    skein::sqlite::session db{skein::sqlite::connection(file.handle())};
    for (const auto& [name, filter] : filters()) {
        SCOPED_TRACE(name);
        publish_claim_and_finish(db, file, filter);
    }
    const auto plans = skein::support::query_plans(file.handle());
    EXPECT_GE(plans.size(), 12U);
    EXPECT_THAT(skein::support::scans_among(plans), ::testing::IsEmpty());
    EXPECT_THAT(plans, Each(Not(HasSubstr("TEMP B-TREE"))));
}

} // namespace
