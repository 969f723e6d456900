#include "sqlite/store/store_client.hpp"
#include "sqlite/store/transport/inspect.hpp"
#include "support/older_program.hpp"
#include "support/statement_cost.hpp"
#include "support/temporary_directory.hpp"
#include "support/test_name.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace {

using namespace skein::sqlite::store;
using skein::support::plain_connection;
using skein::support::steps_of;

class TransportInspectionOf : public ::testing::TestWithParam<format_version> {
protected:
    skein::support::temporary_directory directory_;
    plain_connection file_{directory_ / "test.db"};
    const schema schema_ = transport_schema("harel");
    file_tables tables_{skein::sqlite::connection(file_.handle())};

    skein::sqlite::session& db() { return tables_.to_read(schema_); }
};

TEST_P(TransportInspectionOf, OlderSchemaReportsItsContents)
{
    create_format(file_, GetParam());
    file_.sql("INSERT INTO harel_transport_messages (group_id, event, locked_by, lock_expiry)"
              " VALUES ('a', 'a1', 'w', 110), ('b', 'b1', '__parked__', 120),"
              " ('c', 'c1', NULL, NULL), ('a', 'a2', NULL, NULL), ('d', 'd1', 'w', 90)");
    const bool has_groups = GetParam() != format_version::messages_only;
    if (has_groups) {
        file_.sql("INSERT INTO harel_transport_groups (group_id, priority) VALUES ('a', 2), ('b',"
                  " 0), ('c', 0), ('d', 0)");
    }
    const message_counts counts = count_transport(db(), 100);
    EXPECT_EQ(counts.messages, 5);
    EXPECT_EQ(counts.groups, 4);
    EXPECT_EQ(counts.in_flight, 1);
    EXPECT_EQ(counts.parked, 1);
    EXPECT_EQ(counts.orphans, 0);
    EXPECT_EQ(counts.ghosts, 0);
    EXPECT_EQ(counts.oldest_waiting_seq, 3);

    const std::vector<group_row> groups = list_groups(db(), {}, 100, {}, 100).groups;
    ASSERT_EQ(groups.size(), 4U);
    EXPECT_EQ(groups[0].messages, 2);
    EXPECT_EQ(groups[0].priority, has_groups ? 2 : 0);
    EXPECT_EQ(groups[0].routing_key, std::nullopt);
    EXPECT_EQ(groups[0].until, 110);
    EXPECT_EQ(groups[1].state, "parked");
    EXPECT_EQ(groups[3].state, "free");
}

TEST_P(TransportInspectionOf, AnOlderShapeIsStillRightAfterItsUpgrade)
{
    create_format(file_, GetParam());
    file_.sql("INSERT INTO harel_transport_messages (group_id, event) VALUES ('g', 'm')");
    EXPECT_EQ(count_transport(db(), 100).messages, 1);
    EXPECT_EQ(list_groups(db(), {}, 100, {}, 100).groups.size(),
              GetParam() == format_version::messages_only ? 1U : 0U);
    tables_.upgrade(schema_, 100);
    EXPECT_EQ(count_transport(db(), 100).messages, 1);
    EXPECT_EQ(list_groups(db(), {}, 100, {}, 100).groups.size(), 1U);
}

INSTANTIATE_TEST_SUITE_P(EveryShape, TransportInspectionOf,
                         ::testing::Values(format_version::messages_only,
                                           format_version::no_indexes, format_version::no_keys,
                                           format_version::keys),
                         skein::support::named({"messages_only", "no_indexes", "no_keys", "keys"}));

class TransportInspectionCost : public ::testing::Test {
protected:
    void fill(int groups, int messages_in_each)
    {
        client_.file().sql(
            "DELETE FROM harel_transport_messages; DELETE FROM harel_transport_groups;"
            "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
            std::to_string(groups * messages_in_each) +
            ") INSERT INTO harel_transport_messages (group_id, event)"
            " SELECT printf('%08d', i / " +
            std::to_string(messages_in_each) +
            "), 'm' FROM n;"
            "INSERT INTO harel_transport_groups (group_id)"
            " SELECT DISTINCT group_id FROM harel_transport_messages");
        static_cast<void>(client_.db()); // its first use looks for a restore
    }

    long steps_of_page()
    {
        return steps_of(client_.file().handle(),
                        [&] { return list_groups(client_.db(), {}, 10, "00000020", 100); });
    }

    long steps_of_counts()
    {
        return steps_of(client_.file().handle(),
                        [&] { return count_transport(client_.db(), 100); });
    }

    skein::support::temporary_directory directory_;
    store_client client_{directory_ / "test.db"};
};

TEST_F(TransportInspectionCost, PageCostDependsOnlyOnItsGroups)
{
    fill(100, 5);
    const long few = steps_of_page();
    fill(2000, 5);
    const long many = steps_of_page();
    EXPECT_GT(few, 0);
    EXPECT_EQ(few, many);
}

TEST_F(TransportInspectionCost, CostOfCountsGrowsWithTheGroupsAndNotWithTheirMessages)
{
    fill(50, 5);
    const long shallow = steps_of_counts();
    fill(50, 500);
    const long deep = steps_of_counts();
    EXPECT_GT(shallow, 0);
    EXPECT_EQ(shallow, deep);
}

} // namespace
