#include "sqlite/store/transport/listed_rows.hpp"
#include "support/plain_connection.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace {

using namespace skein::sqlite;

/// Each group has one locked message, whose number is the group's rowid.
class ListedRows : public ::testing::Test {
protected:
    ListedRows()
    {
        file_.sql(
            "CREATE TABLE harel_transport_groups (group_id TEXT, priority INT, routing_key TEXT);"
            "CREATE TABLE harel_transport_messages (seq INTEGER PRIMARY KEY, group_id TEXT,"
            " event TEXT, locked_by TEXT, lock_expiry REAL, published_at REAL);"
            "CREATE TABLE _skein_harel_message_notes (seq INTEGER PRIMARY KEY, headers, attempts);"
            "INSERT INTO harel_transport_groups (rowid, group_id)"
            " VALUES (1, 'a'), (2, 'b'), (3, 'c'), (5, 'e'),"
            " (9223372036854775807, 'last'), (-9223372036854775808, 'first');"
            "INSERT INTO harel_transport_messages"
            " SELECT rowid, group_id, '', 'worker', 0, 0 FROM harel_transport_groups");
    }

    /// The name and the rowid of each group that is found.
    std::string groups(const std::vector<std::int64_t>& rowids)
    {
        std::string all;
        for (auto rows = store::read_heads(db_, rowids, 1); const auto row = rows.next();) {
            all += row->group_id + std::to_string(row->group_rowid) + ' ';
        }
        return all;
    }

    /// The position and the group of each message that is found.
    std::string messages(const std::vector<std::int64_t>& seqs)
    {
        std::string all;
        for (auto rows = store::read_locked_messages(db_, seqs); const auto row = rows.next();) {
            all += std::to_string(row->position) + row->group_id + ' ';
        }
        return all;
    }

    skein::support::plain_connection file_{":memory:"};
    session db_{connection(file_.handle())};
};

TEST_F(ListedRows, ReadsGroupsInTheGivenOrder)
{
    EXPECT_EQ(groups({}), "");
    EXPECT_EQ(groups({2}), "b2 ");
    EXPECT_EQ(groups({2, 3}), "b2 c3 ");
    EXPECT_EQ(groups({3, 2, 1}), "c3 b2 a1 ");
    EXPECT_EQ(groups({1, 3}), "a1 c3 ");
    EXPECT_EQ(groups({2, 2}), "b2 b2 ");
}

TEST_F(ListedRows, ReadsMessagesInTheGivenOrder)
{
    EXPECT_EQ(messages({}), "");
    EXPECT_EQ(messages({2}), "0b ");
    EXPECT_EQ(messages({2, 3}), "0b 1c ");
    EXPECT_EQ(messages({3, 2, 1}), "0c 1b 2a ");
    EXPECT_EQ(messages({1, 3}), "0a 1c ");
    EXPECT_EQ(messages({2, 2}), "0b 1b ");
}

TEST_F(ListedRows, KeepsTheOrderWhereStatisticsSuggestAnIndex)
{
    file_.sql(
        "CREATE INDEX groups_by_name ON harel_transport_groups (group_id DESC);"
        "CREATE INDEX messages_by_name ON harel_transport_messages (group_id DESC, locked_by);"
        "ANALYZE; UPDATE sqlite_stat1 SET stat = '1 1 1'; ANALYZE sqlite_schema");
    EXPECT_EQ(groups({1, 2, 3}), "a1 b2 c3 ");
    EXPECT_EQ(messages({1, 2, 3}), "0a 1b 2c ");
}

TEST_F(ListedRows, KeepsThePlacesOfMissingRows)
{
    EXPECT_EQ(messages({3, 4, 5}), "0c 2e ");
    EXPECT_EQ(messages({5, 4, 3}), "0e 2c ");
}

TEST_F(ListedRows, LargestAndSmallestIdsAreNotMistakenForARange)
{
    using limits = std::numeric_limits<std::int64_t>;
    EXPECT_EQ(groups({limits::max(), limits::min()}),
              "last9223372036854775807 first-9223372036854775808 ");
    EXPECT_EQ(messages({limits::max(), limits::min()}), "0last 1first ");
}

} // namespace
