#include "sqlite/sql/notifications.hpp"
#include "sqlite/store/family_file.hpp"
#include "sqlite/store/locks.hpp"
#include "sqlite/store/rate_limits.hpp"
#include "sqlite/store/streams.hpp"
#include "support/common_values.hpp"
#include "support/statement_cost.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
namespace sql = skein::sqlite::sql;
using skein::sqlite::session;
using skein::support::steps_of;
using ::testing::HasSubstr;
using ::testing::Not;

/// Rows that may exist in large numbers, written for `i` in 1…n.
struct crowd {
    std::string_view name;
    std::string_view insert;
    std::string_view values;
};

void insert(const skein::support::plain_connection& file, const crowd& backlog, int count)
{
    file.sql("BEGIN; WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
             std::to_string(count) + ") INSERT INTO " + std::string(backlog.insert) + " SELECT " +
             std::string(backlog.values) + " FROM n; COMMIT");
}

/// Runs every operation of one block beside a crowd, and counts the cost.
class measurement {
public:
    measurement(const crowd& backlog, int count) : tables(directory_ / "test.db")
    {
        insert(tables.file(), backlog, count);
    }

    /// Runs `work` in a write transaction, twice: the second time its statements are already
    /// prepared.
    template <class Work>
    void count(const std::string& name, Work&& work)
    {
        for (const char* const turn : {"first ", "second "}) {
            costs_[turn + name] =
                steps_of(tables.file().handle(), [&] { tables.write([&] { work(); }); });
        }
        plans_ = skein::support::query_plans(tables.file().handle());
    }

    /// Steps of SQLite's virtual machine, by operation.
    [[nodiscard]] const std::map<std::string, long>& costs() const noexcept { return costs_; }

    /// SQLite's query plans.
    [[nodiscard]] const std::vector<std::string>& plans() const noexcept { return plans_; }

private:
    skein::support::temporary_directory directory_;
    std::map<std::string, long> costs_;
    std::vector<std::string> plans_;

public:
    family_file tables;
};

/// Expects that the same work costs the same beside few rows and beside many.
template <class Work>
void expect_flat(const crowd& backlog, Work&& work)
{
    measurement few(backlog, 1'000);
    measurement many(backlog, 100'000);
    work(few);
    work(many);
    for (const auto& [name, steps] : few.costs()) {
        EXPECT_GT(steps, 0) << name;
        EXPECT_LE(many.costs().at(name), steps + steps / 10) << name;
    }
    EXPECT_GE(many.plans().size(), 8U);
    for (const std::string& plan : many.plans()) {
        EXPECT_THAT(plan, Not(HasSubstr("TEMP B-TREE")));
    }
    for (const std::string& scan : skein::support::scans_among(many.plans())) {
        // Such a statement is meant to walk past the rows that it keeps.
        EXPECT_THAT(scan, HasSubstr("DESC LIMIT 1 OFFSET"));
    }
}

std::string crowd_name(const ::testing::TestParamInfo<crowd>& test_info)
{
    return std::string(test_info.param.name);
}

constexpr std::string_view all_notifications =
    "_honker_notifications (channel, payload, created_at)";
constexpr std::string_view removed_entries = "_skein_removed_entries (log, name, last)";

constexpr crowd notification_crowds[] = {
    {"OnThisChannel", all_notifications, "'c', '0', 100000 + i"},
    {"OnAnotherChannel", all_notifications, "'another', '0', 100000 + i"},
    {"OnManyChannels", all_notifications, "'another' || i, '0', 100000 + i"},
    {"OfOneMoment", all_notifications, "'c', '0', 100000"},
    {"Old", all_notifications, "'c', '0', i - 200000"},
    {"Removed", removed_entries, "'notifications', 'another' || i, i"},
};

class NotificationFlatness : public ::testing::TestWithParam<crowd> {};

TEST_P(NotificationFlatness, CostDoesNotGrowWithTheNumberOfRows)
{
    expect_flat(GetParam(), [](measurement& all) {
        session db(all.tables.connection());
        std::int64_t id = 0;
        all.count("notify", [&] {
            id = append(db, log_kind::notifications, {.name = "c", .payload = "1"}, now);
        });
        all.count("newest", [&] { return end_of_log(db, {log_kind::notifications, "c"}); });
        all.count("read_since", [&] {
            return sql::log::read_notifications(db, {.name = "c", .after = id - 5, .limit = 10});
        });
        all.count("read_since all", [&] {
            return sql::log::read_notifications(db, {.name = "c", .after = id - 2, .limit = -1});
        });
        all.count("read_since nothing", [&] {
            return sql::log::read_notifications(db, {.name = "c", .after = id, .limit = -1});
        });
        all.count("newest_removed",
                  [&] { return last_removed(db, {log_kind::notifications, "c"}); });
        all.count("newest_but", [&] { return sql::notifications::newest_but(db, {.kept = 10}); });
        all.count("remove_through",
                  [&] { return sql::notifications::delete_through(db, {.id = id, .limit = 10}); });
        all.count("purge nothing", [&] {
            return sql::notifications::delete_older(
                db, {.created_before = -300'000, .now = now, .limit = 10});
        });
        all.count("purge", [&] {
            return sql::notifications::delete_older(
                db, {.created_before = now + 1, .now = now, .limit = 10});
        });
    });
}

INSTANTIATE_TEST_SUITE_P(Notifications, NotificationFlatness,
                         ::testing::ValuesIn(notification_crowds), crowd_name);

constexpr std::string_view all_events = "_honker_stream (topic, payload, created_at)";
constexpr std::string_view all_consumers = "_honker_stream_consumers (name, topic, offset)";

constexpr crowd stream_crowds[] = {
    {"OnThisTopic", all_events, "'t', '0', 100000 + i"},
    {"OnAnotherTopic", all_events, "'another', '0', 100000 + i"},
    {"OnManyTopics", all_events, "'another' || i, '0', 100000 + i"},
    {"Old", all_events, "'t', '0', i - 200000"},
    {"Removed", removed_entries, "'events', 'another' || i, i"},
    {"ConsumersOfThisTopic", all_consumers, "'c' || i, 't', 1000000 + i"},
    {"ConsumersOfAnotherTopic", all_consumers, "'c' || i, 'another', i"},
    {"TopicsOfThisConsumer", all_consumers, "'c', 'another' || i, i"},
};

class StreamFlatness : public ::testing::TestWithParam<crowd> {};

TEST_P(StreamFlatness, CostDoesNotGrowWithTheNumberOfRows)
{
    expect_flat(GetParam(), [](measurement& all) {
        session db(all.tables.connection());
        std::int64_t offset = 0;
        all.count("publish", [&] {
            offset = append(db, log_kind::events, {.name = "t", .payload = "1", .key = "k"}, now);
        });
        all.count("read_since", [&] {
            return sql::log::read_events(db, {.name = "t", .after = offset - 5, .limit = 10});
        });
        all.count("read_since nothing", [&] {
            return sql::log::read_events(db, {.name = "t", .after = offset, .limit = -1});
        });
        all.count("look_since", [&] {
            return read_page(db, {log_kind::events, "t"}, offset - 5, 10, [](auto&&) {});
        });
        all.count("first_offset",
                  [&] { return sql::streams::first_offset(db, {.topic = "t"}).value_or(0); });
        all.count("last_offset", [&] { return end_of_log(db, {log_kind::events, "t"}); });
        all.count("last_removed", [&] { return last_removed(db, {log_kind::events, "t"}); });
        std::int64_t read = 0;
        all.count("save_offset", [&] {
            return sql::streams::save_offset(
                       db, {.consumer = "c", .topic = "t", .offset = ++read}) == 1;
        });
        all.count("save_offset too late", [&] {
            return sql::streams::save_offset(db, {.consumer = "c", .topic = "t", .offset = 0}) == 1;
        });
        all.count("offset", [&] { return saved_offset(db, "c", "t").value_or(0); });
        all.count("consumers", [&] { return sql::streams::list_consumers(db, {.topic = "none"}); });
        all.count("passed_by_all",
                  [&] { return sql::streams::slowest_offset(db, {.topic = "t"}); });
        all.count("forget_consumer", [&] {
            return sql::streams::delete_consumer(db, {.consumer = "c", .topic = "t"}) == 1;
        });
        all.count("last_but",
                  [&] { return sql::streams::last_but(db, {.topic = "t", .kept = 10}); });
        all.count("trim_older nothing", [&] { return trim_older(db, "t", -300'000, 10, now); });
        all.count("trim_older", [&] { return trim_older(db, "t", now, 10, now); });
        all.count("trim_through", [&] {
            return sql::streams::delete_through(db, {.topic = "t", .offset = offset, .limit = 10});
        });
    });
}

INSTANTIATE_TEST_SUITE_P(Streams, StreamFlatness, ::testing::ValuesIn(stream_crowds), crowd_name);

constexpr std::string_view all_locks = "_honker_locks (name, owner, expires_at)";

constexpr crowd lock_crowds[] = {
    {"Held", all_locks, "'l' || i, 'w', 100000 + i"},
    {"Expired", all_locks, "'l' || i, 'w', 1"},
};

class LockFlatness : public ::testing::TestWithParam<crowd> {};

TEST_P(LockFlatness, CostDoesNotGrowWithTheNumberOfRows)
{
    expect_flat(GetParam(), [](measurement& all) {
        session db(all.tables.connection());
        all.count("acquire", [&] { return acquire_lock(db, {"a", "w", 10}, now).is_held; });
        all.count("acquire in vain", [&] { return acquire_lock(db, {"a", "v", 10}, now).is_held; });
        all.count("renew", [&] { return renew_lock(db, {"a", "w", 10}, now); });
        all.count("find", [&] { return sql::locks::find(db, {.name = "a"}).has_value(); });
        all.count("next_expiry", [&] { return next_lock_expiry(db, "a", now).has_value(); });
        all.count("acquire what has expired",
                  [&] { return acquire_lock(db, {"a", "w", 0}, now + 10).is_held; });
        all.count("release",
                  [&] { return sql::locks::release(db, {.name = "a", .owner = "w"}) == 1; });
    });
}

INSTANTIATE_TEST_SUITE_P(Locks, LockFlatness, ::testing::ValuesIn(lock_crowds), crowd_name);

constexpr std::string_view windows = "_honker_rate_limits (name, window_start, count)";
constexpr std::string_view paces = "_skein_rate_limits (name, arrival)";

constexpr crowd rate_limit_crowds[] = {
    {"WindowsOfThisName", windows, "'r', 100000 + i, 1"},
    {"WindowsOfOtherNames", windows, "'r' || i, 1000, 1"},
    {"OldWindows", windows, "'r' || i, i - 200000, 1"},
    {"PacesInUse", paces, "'r' || i, 100000 + i"},
    {"PacesOutOfUse", paces, "'r' || i, i - 200000"},
};

class RateLimitFlatness : public ::testing::TestWithParam<crowd> {};

TEST_P(RateLimitFlatness, CostDoesNotGrowWithTheNumberOfRows)
{
    expect_flat(GetParam(), [](measurement& all) {
        session db(all.tables.connection());
        const pace rate{.permits = 1, .per = 10, .burst = 2};
        all.count("try_take", [&] { return take_window_permit(db, {"r", 2, 10}, now).is_taken; });
        all.count("try_take in vain",
                  [&] { return take_window_permit(db, {"r", 2, 10}, now).is_taken; });
        all.count("next_free", [&] { return next_window_permit(db, {"r", 2, 10}, now); });
        all.count("sweep nothing", [&] { return prune_windows(db, 300'000, 10, now); });
        all.count("sweep", [&] { return prune_windows(db, -1, 10, now); });
        all.count("paced try_take", [&] { return take_paced_permit(db, "r", rate, now).is_taken; });
        all.count("paced try_take in vain",
                  [&] { return take_paced_permit(db, "r", rate, now).is_taken; });
        all.count("paced look", [&] { return next_paced_permit(db, "r", rate, now).free_at; });
        all.count("paced sweep nothing", [&] {
            return sql::rate_limits::prune_paced(db, {.now = -300'000, .limit = 10});
        });
        all.count("paced sweep",
                  [&] { return sql::rate_limits::prune_paced(db, {.now = now, .limit = 10}); });
    });
}

INSTANTIATE_TEST_SUITE_P(RateLimits, RateLimitFlatness, ::testing::ValuesIn(rate_limit_crowds),
                         crowd_name);

} // namespace
