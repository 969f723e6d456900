#include "sqlite/store/family_file.hpp"
#include "sqlite/store/streams.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace {

using namespace skein::sqlite::store;
using namespace skein::store_values;
namespace sql = skein::sqlite::sql;
using skein::sqlite::session;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Streams : public ::testing::Test {
protected:
    std::int64_t publish(std::string_view topic, std::int64_t time = now)
    {
        return tables_.write([&] {
            return append(db_, log_kind::events,
                          {.name = topic, .payload = "1", .key = std::nullopt}, time);
        });
    }

    void publish_many(std::string_view topic, int count)
    {
        for (int index = 0; index < count; ++index) {
            publish(topic, now + index);
        }
    }

    bool save(std::string_view consumer, std::string_view topic, std::int64_t offset)
    {
        return tables_.write([&] {
            return sql::streams::save_offset(
                       db_, {.consumer = consumer, .topic = topic, .offset = offset}) == 1;
        });
    }

    std::int64_t trim_through(std::string_view topic, std::int64_t offset,
                              std::int64_t max_count = all)
    {
        return tables_.write([&] {
            return sql::streams::delete_through(
                db_, {.topic = topic, .offset = offset, .limit = max_count});
        });
    }

    std::int64_t trim_older(std::string_view topic, std::int64_t before,
                            std::int64_t max_count = all)
    {
        return tables_.write(
            [&] { return skein::sqlite::store::trim_older(db_, topic, before, max_count, now); });
    }

    std::vector<std::int64_t> offsets(std::string_view topic, std::int64_t since = 0,
                                      std::int64_t limit = all)
    {
        std::vector<std::int64_t> numbers;
        for (const auto& event :
             sql::log::read_events(db_, {.name = topic, .after = since, .limit = limit})) {
            numbers.push_back(event.number);
        }
        return numbers;
    }

    std::vector<std::string> consumers(std::string_view topic)
    {
        std::vector<std::string> texts;
        for (const auto& listed : sql::streams::list_consumers(db_, {.topic = topic})) {
            texts.push_back(listed.name + "|" + std::to_string(listed.offset));
        }
        return texts;
    }

    [[nodiscard]] const skein::support::plain_connection& file() const { return tables_.file(); }

    skein::support::temporary_directory directory_;
    family_file tables_{directory_ / "test.db"};
    session db_{tables_.connection()};
};

TEST_F(Streams, ForeignEventsMayHaveAnyOffsetsAndTypes)
{
    file().sql("INSERT INTO _honker_stream (offset, topic, key, payload, created_at) VALUES"
               " (-5, 't', 7, 'no json', 'yesterday'), (0, 't', x'6b', x'3132', 2.5)");
    const auto events =
        sql::log::read_events(db_, {.name = "t", .after = most_negative, .limit = all});
    ASSERT_EQ(events.size(), 2U);
    EXPECT_EQ(events[0].key, "7");
    EXPECT_EQ(events[0].payload, "no json");
    EXPECT_EQ(events[1].key, "k");
    EXPECT_EQ(events[1].payload, "12");
    EXPECT_EQ(sql::streams::first_offset(db_, {.topic = "t"}).value_or(0), -5);
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "t"}), 0);
    EXPECT_EQ(trim_through("t", -1), 1);
    EXPECT_EQ(last_removed(db_, {log_kind::events, "t"}), -5);
    file().sql("UPDATE _honker_stream SET offset = -7 WHERE offset = 0");
    file().sql("INSERT INTO _honker_stream (offset, topic, payload) VALUES (-3, 'u', '1')");
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "t"}), 0);
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "u"}), -3);
}

TEST_F(Streams, AppendFailsIfATriggerIgnoresTheInsert)
{
    file().sql("CREATE TRIGGER t BEFORE INSERT ON _honker_stream BEGIN SELECT RAISE(IGNORE); END");
    EXPECT_THROW(publish("t"), skein::sqlite::api_error);
}

TEST_F(Streams, AppendFailsAfterTheLargestOffset)
{
    file().sql("INSERT INTO _honker_stream (offset, topic, payload)"
               " VALUES (9223372036854775807, 't', '1')");
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "t"}), most_positive);
    EXPECT_THROW(
        append(db_, log_kind::events, {.name = "t", .payload = "1", .key = std::nullopt}, now),
        skein::sqlite::api_error);
}

TEST_F(Streams, ForeignDeleteOrMoveIsRecordedAsARemoval)
{
    publish_many("t", 4);
    const skein::support::plain_connection other(directory_ / "test.db");
    other.sql("DELETE FROM _honker_stream WHERE offset = 2");
    EXPECT_EQ(last_removed(db_, {log_kind::events, "t"}), 2);
    other.sql("UPDATE OR REPLACE _honker_stream SET topic = 'another' WHERE offset = 3");
    EXPECT_EQ(last_removed(db_, {log_kind::events, "t"}), 3);
    other.sql("DELETE FROM _honker_stream");
    EXPECT_EQ(last_removed(db_, {log_kind::events, "t"}), 4);
    EXPECT_EQ(last_removed(db_, {log_kind::events, "another"}), 3);
}

TEST_F(Streams, FirstSavedOffsetMayBeAnyNumber)
{
    EXPECT_TRUE(save("a", "t", 0));
    EXPECT_EQ(saved_offset(db_, "a", "t"), 0) << "which is not the same as none";
    EXPECT_EQ(saved_offset(db_, "a", "another"), std::nullopt);
    EXPECT_FALSE(save("a", "t", -1));
    EXPECT_TRUE(save("b", "t", most_negative));
    EXPECT_EQ(saved_offset(db_, "b", "t").value_or(0), most_negative);
    EXPECT_TRUE(save("b", "t", most_positive));
    EXPECT_FALSE(save("b", "t", most_positive));
    EXPECT_EQ(saved_offset(db_, "b", "t").value_or(0), most_positive);
}

TEST_F(Streams, SlowestConsumerIsListedFirst)
{
    save("a", "t", 9);
    save("c", "t", 2);
    save("b", "t", 2);
    save("d", "another", 1);
    EXPECT_THAT(consumers("t"), ElementsAre("b|2", "c|2", "a|9"));
    EXPECT_THAT(consumers("none"), IsEmpty());
}

TEST_F(Streams, ConsumerIsForgottenOnlyForItsTopic)
{
    save("a", "t", 9);
    save("a", "another", 9);
    EXPECT_TRUE(tables_.write(
        [&] { return sql::streams::delete_consumer(db_, {.consumer = "a", .topic = "t"}) == 1; }));
    EXPECT_FALSE(tables_.write(
        [&] { return sql::streams::delete_consumer(db_, {.consumer = "a", .topic = "t"}) == 1; }));
    EXPECT_THAT(consumers("t"), IsEmpty());
    EXPECT_THAT(consumers("another"), ElementsAre("a|9"));
}

TEST_F(Streams, TrimmingStopsAtTheSlowestConsumerOfTheTopic)
{
    publish_many("t", 6);
    EXPECT_EQ(sql::streams::slowest_offset(db_, {.topic = "t"}), std::nullopt);
    save("a", "t", 4);
    save("b", "t", 3);
    save("c", "another", 1);
    EXPECT_EQ(sql::streams::slowest_offset(db_, {.topic = "t"}), 3);
    EXPECT_EQ(trim_through("t", 3, 2), 2);
    EXPECT_EQ(trim_through("t", 3, 2), 1);
    EXPECT_EQ(trim_through("t", 3, 2), 0);
    EXPECT_THAT(offsets("t"), ElementsAre(4, 5, 6));
}

TEST_F(Streams, TrimmingByCountLeavesOtherTopicsAlone)
{
    for (int iteration = 0; iteration < 5; ++iteration) {
        publish("t");
        publish("another");
    }
    EXPECT_EQ(sql::streams::last_but(db_, {.topic = "t", .kept = 5}), std::nullopt);
    EXPECT_EQ(sql::streams::last_but(db_, {.topic = "t", .kept = most_positive}), std::nullopt);
    EXPECT_EQ(sql::streams::last_but(db_, {.topic = "t", .kept = 0}), 9);
    EXPECT_EQ(sql::streams::last_but(db_, {.topic = "t", .kept = 2}), 5);
    EXPECT_EQ(trim_through("t", 5), 3);
    EXPECT_THAT(offsets("t"), ElementsAre(7, 9));
    EXPECT_THAT(offsets("another"), ElementsAre(2, 4, 6, 8, 10));
    EXPECT_EQ(trim_through("t", most_negative), 0);
}

TEST_F(Streams, OldEventsAreTrimmedInSlices)
{
    publish_many("t", 6);
    publish("another", 1);
    EXPECT_EQ(trim_older("t", now), 0);
    EXPECT_EQ(trim_older("t", now + 5, 3), 3);
    EXPECT_EQ(trim_older("t", now + 5, 3), 2);
    EXPECT_EQ(trim_older("t", now + 5, 3), 0);
    EXPECT_EQ(trim_older("t", most_positive, 0), 0);
    EXPECT_EQ(trim_older("t", most_negative), 0);
    EXPECT_THAT(offsets("t"), ElementsAre(6));
    EXPECT_EQ(trim_older("t", most_positive), 1);
    EXPECT_THAT(offsets("another"), ElementsAre(7));
}

TEST_F(Streams, TrimmingByAgeStopsAtTheFirstYoungEvent)
{
    publish("t", now);
    publish("t", now + 10);
    publish("t", now + 2);
    EXPECT_EQ(trim_older("t", now + 5), 1);
    EXPECT_THAT(offsets("t"), ElementsAre(2, 3));
}

TEST_F(Streams, EventsOfAFileWithOnlySharedTablesAreReadable)
{
    const skein::support::plain_connection shared(directory_ / "shared.db");
    shared.sql(
        "CREATE TABLE _honker_stream (offset INTEGER PRIMARY KEY, topic, key, payload, created_at);"
        "INSERT INTO _honker_stream VALUES (3, 't', 'k', '1', 5)");
    file_tables tables{skein::sqlite::connection(shared.handle())};
    session& db = tables.to_read();
    std::vector<std::int64_t> numbers;
    const auto collect = [&](sql::log::entry_row&& event) { numbers.push_back(event.number); };
    EXPECT_EQ(read_page(db, {log_kind::events, "t"}, 0, all, collect), 0);
    EXPECT_THAT(numbers, ElementsAre(3));
    EXPECT_EQ(end_of_log(db, {log_kind::events, "t"}), 3);
    EXPECT_EQ(saved_offset(db, "a", "t"), std::nullopt);
    EXPECT_THAT(shared.sql("SELECT name FROM sqlite_schema"), ElementsAre("_honker_stream"));
}

TEST_F(Streams, HeadersBelongOnlyToTheirOwnEventInASet)
{
    const std::vector<new_entry> set{{.name = "t", .payload = "1"},
                                     {.name = "t", .payload = "2", .headers = "{}"},
                                     {.name = "t", .payload = "3"}};
    EXPECT_THAT(tables_.write([&] { return append(db_, log_kind::events, set, now); }),
                ElementsAre(1, 2, 3));
    const auto events = sql::log::read_events(db_, {.name = "t", .after = 0, .limit = all});
    ASSERT_EQ(events.size(), 3U);
    EXPECT_EQ(events[0].headers, std::nullopt);
    EXPECT_EQ(events[1].headers, "{}");
    EXPECT_EQ(events[2].headers, std::nullopt);
    EXPECT_EQ(trim_through("t", 2), 2);
    EXPECT_THAT(file().sql("SELECT id FROM _skein_entry_headers"), IsEmpty());
}

} // namespace
