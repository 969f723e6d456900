#include "sqlite/c_api/query.hpp"

#include "sqlite/sql/locks.hpp"
#include "support/plain_connection.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>
#include <vector>

namespace {

namespace core = skein::core;
namespace sqlite = skein::sqlite;
using id_list = std::vector<std::int64_t>;

template <class Parameters>
concept accepts_declared_order = requires { Parameters{.name = "a", .owner = "b"}; };
template <class Parameters>
concept accepts_swapped_order = requires { Parameters{.owner = "b", .name = "a"}; };
template <class Parameters>
concept accepts_no_names = requires { Parameters{"a", "b"}; };

static_assert(accepts_declared_order<sqlite::sql::locks::release_parameters>);
static_assert(!accepts_no_names<sqlite::sql::locks::release_parameters>);
#ifndef __clang__ // which accepts another order, with a warning that this project makes an error
static_assert(!accepts_swapped_order<sqlite::sql::locks::release_parameters>);
#endif

/// What the build would generate for "(value: text, ids: int[])".
struct value_and_ids {
    std::string_view value;
    sqlite::array_of<std::int64_t> ids;

    [[nodiscard]] std::array<sqlite::parameter, 2> values() const
    {
        return {sqlite::encode(value), sqlite::encode(ids)};
    }
};

constexpr sqlite::query<value_and_ids, core::many<std::int64_t>> select_ids{
    {"select", "SELECT id FROM t WHERE v = ?1 AND id IN ?2"}};
constexpr sqlite::query<value_and_ids, core::changes> update_ids{
    {"update", "UPDATE t SET v = ?1 WHERE id IN ?2"}};

class QueryWithIds : public ::testing::Test {
protected:
    QueryWithIds()
    {
        file_.sql("CREATE TABLE t (id INTEGER PRIMARY KEY, v);"
                  "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 500)"
                  " INSERT INTO t SELECT i, 'old' FROM n");
    }

    skein::support::plain_connection file_{":memory:"};
    sqlite::session db_{sqlite::connection(file_.handle())};
};

TEST_F(QueryWithIds, FindsExactlyTheListedRowsWhateverTheirGaps)
{
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    for (int iteration = 0; iteration < 500; ++iteration) {
        const int density = std::uniform_int_distribution<int>(0, 100)(chance);
        id_list requested;
        for (std::int64_t id = 1; id <= 500; ++id) {
            if (std::uniform_int_distribution<int>(1, 100)(chance) <= density) {
                requested.push_back(id);
            }
        }
        EXPECT_EQ(select_ids(db_, {.value = "old", .ids = requested}), requested);
    }
}

TEST_F(QueryWithIds, ChangesAndCountsOnlyTheListedRows)
{
    id_list requested{-3, 1, 2, 3, 4, 5, 6, 7, 8, 9, 11, 13, 600};
    for (std::int64_t id = 20; id < 200; id += 3) {
        requested.push_back(id);
    }
    std::ranges::sort(requested);
    EXPECT_EQ(update_ids(db_, {.value = "new", .ids = requested}), 11 + 60);
    EXPECT_EQ(file_.value("SELECT count(*) FROM t WHERE v = 'new'"), "71");
    EXPECT_EQ(file_.value("SELECT group_concat(id) FROM t WHERE v = 'new' AND id < 20"),
              "1,2,3,4,5,6,7,8,9,11,13");
}

TEST(QueryCursor, KeepsAStringArgumentThatItsCallerHasOverwritten)
{
    const skein::support::plain_connection file(":memory:");
    sqlite::session db{sqlite::connection(file.handle())};
    static constexpr sqlite::query<sqlite::sql::locks::find_parameters, core::many<std::string>>
        echo{{"echo", "SELECT ?1"}};
    std::string name = "first";

    sqlite::cursor<std::string> rows = echo.open(db, {.name = name});
    name = "other";

    EXPECT_EQ(rows.next(), "first");
    EXPECT_EQ(rows.next(), std::nullopt);
}

} // namespace
