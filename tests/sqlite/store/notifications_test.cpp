#include "sqlite/sql/notifications.hpp"
#include "sqlite/store/family_file.hpp"
#include "sqlite/store/log.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace skein::sqlite::store;
using namespace skein::store_values;
namespace sql = skein::sqlite::sql;
using skein::sqlite::session;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Notifications : public ::testing::Test {
protected:
    std::int64_t notify(std::string_view channel, std::string_view payload = "1",
                        std::int64_t time = now)
    {
        return tables_.write([&] {
            return append(db_, log_kind::notifications, {.name = channel, .payload = payload},
                          time);
        });
    }

    std::vector<std::int64_t> ids_since(std::string_view channel, std::int64_t id,
                                        std::int64_t limit = all)
    {
        std::vector<std::int64_t> ids;
        for (const auto& received :
             sql::log::read_notifications(db_, {.name = channel, .after = id, .limit = limit})) {
            ids.push_back(received.number);
        }
        return ids;
    }

    std::int64_t newest_removed(std::string_view channel)
    {
        return last_removed(db_, {log_kind::notifications, channel});
    }

    std::int64_t purge(std::int64_t before, std::int64_t max_count)
    {
        return tables_.write([&] {
            return sql::notifications::delete_older(
                db_, {.created_before = before, .now = now, .limit = max_count});
        });
    }

    std::int64_t remove_through(std::int64_t id, std::int64_t max_count)
    {
        return tables_.write([&] {
            return sql::notifications::delete_through(db_, {.id = id, .limit = max_count});
        });
    }

    [[nodiscard]] std::vector<std::string> left() const
    {
        return file().sql("SELECT id FROM _honker_notifications ORDER BY id");
    }

    [[nodiscard]] const skein::support::plain_connection& file() const { return tables_.file(); }

    skein::support::temporary_directory directory_;
    family_file tables_{directory_ / "test.db"};
    session db_{tables_.connection()};
};

TEST_F(Notifications, ReadStartsAfterAnIdAndStopsAtItsLimit)
{
    for (int iteration = 0; iteration < 5; ++iteration) {
        notify("c");
    }
    EXPECT_THAT(ids_since("c", 2), ElementsAre(3, 4, 5));
    EXPECT_THAT(ids_since("c", 2, 2), ElementsAre(3, 4));
    EXPECT_THAT(ids_since("c", 2, 0), IsEmpty());
    EXPECT_THAT(ids_since("c", 5), IsEmpty());
    EXPECT_THAT(ids_since("c", most_positive), IsEmpty());
    EXPECT_THAT(ids_since("c", most_negative, 1), ElementsAre(1));
    EXPECT_THAT(ids_since("none", 0), IsEmpty());
}

TEST_F(Notifications, EndOfChannelCountsRemovedNotifications)
{
    notify("another");
    notify("c");
    EXPECT_EQ(remove_through(2, all), 2);
    EXPECT_EQ(end_of_log(db_, {log_kind::notifications, "c"}), 2);
    EXPECT_EQ(notify("c"), 3);
    EXPECT_EQ(end_of_log(db_, {log_kind::notifications, "c"}), 3);
}

TEST_F(Notifications, RolledBackNotificationLeavesNoTrace)
{
    file().sql("BEGIN");
    append(db_, log_kind::notifications, {.name = "c", .payload = "1"}, now);
    file().sql("ROLLBACK");
    EXPECT_EQ(end_of_log(db_, {log_kind::notifications, "c"}), 0);
    EXPECT_EQ(newest_removed("c"), 0);
    EXPECT_EQ(notify("c"), 1);
}

TEST_F(Notifications, AppendFailsIfATriggerIgnoresTheInsert)
{
    file().sql("CREATE TRIGGER t BEFORE INSERT ON _honker_notifications"
               " BEGIN SELECT RAISE(IGNORE); END");
    EXPECT_THROW(notify("c"), skein::sqlite::api_error);
}

TEST_F(Notifications, AppendReturnsItsOwnIdWhateverTriggersInsert)
{
    file().sql("CREATE TABLE t (id INTEGER PRIMARY KEY); CREATE TRIGGER copy AFTER INSERT ON"
               " _honker_notifications BEGIN INSERT INTO t VALUES (77); END");
    EXPECT_EQ(notify("c"), 1);
}

TEST_F(Notifications, ForeignDeleteIsRecordedAsARemoval)
{
    for (int iteration = 0; iteration < 6; ++iteration) {
        notify("c");
    }
    const skein::support::plain_connection other(directory_ / "test.db");
    other.sql("DELETE FROM _honker_notifications WHERE id = 4");
    EXPECT_EQ(newest_removed("c"), 4);
    other.sql("DELETE FROM _honker_notifications WHERE id = 2");
    EXPECT_EQ(newest_removed("c"), 4);
    other.sql("BEGIN; DELETE FROM _honker_notifications; ROLLBACK");
    EXPECT_EQ(newest_removed("c"), 4);
    other.sql("DELETE FROM _honker_notifications");
    EXPECT_EQ(newest_removed("c"), 6);
}

TEST_F(Notifications, ChangeOfChannelOrIdIsRecordedAsARemoval)
{
    notify("c");
    notify("d");
    file().sql("UPDATE OR REPLACE _honker_notifications SET channel = 'd' WHERE id = 1");
    EXPECT_EQ(newest_removed("c"), 1);
    EXPECT_EQ(newest_removed("d"), 0);
    file().sql("UPDATE OR IGNORE _honker_notifications SET id = 9 WHERE id = 1");
    EXPECT_EQ(newest_removed("d"), 1);
    file().sql("UPDATE _honker_notifications SET payload = '5'");
    EXPECT_EQ(newest_removed("d"), 1);
    EXPECT_THAT(ids_since("d", 0), ElementsAre(2, 9));
}

TEST_F(Notifications, OldNotificationsArePrunedInSlices)
{
    for (int index = 0; index < 6; ++index) {
        notify(index % 2 == 0 ? "c" : "another", "1", now + index);
    }
    EXPECT_EQ(purge(now, all), 0);
    EXPECT_EQ(purge(now + 5, 3), 3);
    EXPECT_THAT(left(), ElementsAre("4", "5", "6"));
    EXPECT_EQ(purge(now + 5, 3), 2);
    EXPECT_EQ(purge(now + 5, 3), 0);
    EXPECT_EQ(purge(most_negative, all), 0);
    EXPECT_EQ(purge(most_positive, 0), 0);
    EXPECT_EQ(purge(most_positive, all), 1);
}

TEST_F(Notifications, PruningByAgeKeepsRowsWhoseTimeIsAString)
{
    file().sql("INSERT INTO _honker_notifications (channel, payload, created_at) VALUES"
               " ('c', '1', 'yesterday'), ('c', x'3132', 2.5), ('c', '1', -9223372036854775808)");
    EXPECT_EQ(
        sql::log::read_notifications(db_, {.name = "c", .after = 1, .limit = all}).front().payload,
        "12");
    EXPECT_EQ(purge(3, all), 2);
    EXPECT_THAT(left(), ElementsAre("1"));
}

TEST_F(Notifications, PruningByCountIgnoresGapsInTheIds)
{
    for (int index = 0; index < 10; ++index) {
        notify(index % 2 == 0 ? "c" : "another");
    }
    file().sql("DELETE FROM _honker_notifications WHERE id IN (2, 3, 8, 9)");
    EXPECT_EQ(sql::notifications::newest_but(db_, {.kept = 6}), std::nullopt);
    EXPECT_EQ(sql::notifications::newest_but(db_, {.kept = most_positive}), std::nullopt);
    EXPECT_EQ(sql::notifications::newest_but(db_, {.kept = 0}), 10);
    EXPECT_EQ(sql::notifications::newest_but(db_, {.kept = 2}), 6);
    EXPECT_EQ(remove_through(6, 3), 3);
    EXPECT_THAT(left(), ElementsAre("6", "7", "10"));
    EXPECT_EQ(remove_through(6, 3), 1);
    EXPECT_THAT(left(), ElementsAre("7", "10"));
    EXPECT_EQ(remove_through(most_negative, all), 0);
    EXPECT_EQ(remove_through(most_positive, all), 2);
}

TEST_F(Notifications, AppendFailsAfterTheLargestId)
{
    file().sql("INSERT INTO _honker_notifications (id, channel, payload)"
               " VALUES (9223372036854775807, 'c', '1')");
    EXPECT_EQ(end_of_log(db_, {log_kind::notifications, "c"}), most_positive);
    EXPECT_THROW(append(db_, log_kind::notifications, {.name = "c", .payload = "1"}, now),
                 skein::sqlite::api_error);
    EXPECT_EQ(remove_through(most_positive, all), 1);
    EXPECT_EQ(newest_removed("c"), most_positive);
}

/// Models the stored notifications with vectors and maps.
struct notification_model {
    struct row {
        std::int64_t id;
        std::string channel;
        std::int64_t created_at;
    };

    std::vector<row> rows;
    std::map<std::string, std::int64_t> removed;
    std::int64_t last_id = 0;

    template <class Condition>
    std::int64_t remove(std::vector<row> order, std::int64_t max_count, Condition&& is_meant)
    {
        std::int64_t count = 0;
        for (const row& stored : order) {
            if (count != max_count && is_meant(stored)) {
                std::erase_if(rows, [&](const row& other) { return other.id == stored.id; });
                removed[stored.channel] = std::max(removed[stored.channel], stored.id);
                ++count;
            }
        }
        return count;
    }

    [[nodiscard]] std::vector<row> by_time() const
    {
        std::vector<row> order = rows;
        std::ranges::sort(
            order, {}, [](const row& stored) { return std::pair(stored.created_at, stored.id); });
        return order;
    }

    [[nodiscard]] std::vector<std::int64_t> since(const std::string& channel, std::int64_t id) const
    {
        std::vector<std::int64_t> ids;
        for (const row& stored : rows) {
            if (stored.channel == channel && stored.id > id) {
                ids.push_back(stored.id);
            }
        }
        return ids;
    }

    [[nodiscard]] std::optional<std::int64_t> newest_but(std::int64_t kept) const
    {
        const auto size = static_cast<std::int64_t>(rows.size());
        return kept < size ? std::optional(rows[static_cast<std::size_t>(size - kept - 1)].id)
                           : std::nullopt;
    }
};

class NotificationModel : public Notifications, public ::testing::WithParamInterface<unsigned> {
protected:
    std::int64_t pick(int count)
    {
        return static_cast<std::int64_t>(chance_() % static_cast<unsigned>(count));
    }

    std::string any_channel() { return "c" + std::to_string(pick(3)); }

    void add()
    {
        const std::string channel = any_channel();
        time_ += pick(4) - 1;
        const std::int64_t id = notify(channel, "1", time_);
        ASSERT_EQ(id, ++model_.last_id);
        model_.rows.push_back({id, channel, time_});
    }

    void remove()
    {
        const std::int64_t max_count = pick(5) - 1;
        if (pick(2) == 0) {
            const std::int64_t before = time_ - pick(20);
            ASSERT_EQ(purge(before, max_count),
                      model_.remove(model_.by_time(), max_count, [&](const auto& stored) {
                          return stored.created_at < before;
                      }));
        } else if (const auto last = model_.newest_but(pick(10)); last && pick(2) == 0) {
            ASSERT_EQ(remove_through(*last, max_count),
                      model_.remove(model_.rows, max_count,
                                    [&](const auto& stored) { return stored.id <= *last; }));
        } else {
            const std::int64_t id = pick(static_cast<int>(model_.last_id) + 1);
            file().sql("DELETE FROM _honker_notifications WHERE id = " + std::to_string(id));
            model_.remove(model_.rows, all, [&](const auto& stored) { return stored.id == id; });
        }
    }

    void compare()
    {
        const std::int64_t position = pick(static_cast<int>(model_.last_id) + 1);
        for (const std::string channel : {"c0", "c1", "c2"}) {
            const auto kept = model_.since(channel, 0);
            ASSERT_EQ(ids_since(channel, position), model_.since(channel, position));
            ASSERT_EQ(end_of_log(db_, {log_kind::notifications, channel}),
                      std::max(kept.empty() ? 0 : kept.back(), model_.removed[channel]));
            ASSERT_EQ(newest_removed(channel), model_.removed[channel]);
        }
        const std::int64_t kept = pick(10);
        ASSERT_EQ(sql::notifications::newest_but(db_, {.kept = kept}), model_.newest_but(kept));
    }

    std::mt19937 chance_{GetParam()};
    notification_model model_;
    std::int64_t time_ = now;
};

TEST_P(NotificationModel, StoreMatchesTheModelBesideForeignDeletes)
{
    for (int step = 0; step < 500; ++step) {
        pick(3) == 0 ? remove() : add();
        compare();
        ASSERT_FALSE(HasFailure()) << "in step " << step;
    }
}

INSTANTIATE_TEST_SUITE_P(FromManySeeds, NotificationModel, ::testing::Range(1U, 5U));

} // namespace
