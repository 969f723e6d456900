#include "sqlite/store/family_file.hpp"
#include "sqlite/store/streams.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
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
            [&] { return skein::sqlite::store::trim_older(db_, topic, before, max_count); });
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

TEST_F(Streams, AreReadByteForByteInTheirOrder)
{
    tables_.write([&] {
        append(db_, log_kind::events, {.name = "t", .payload = " [1,  2]\n", .key = "k"}, 5);
        append(db_, log_kind::events, {.name = "another", .payload = "2", .key = ""}, 6);
        append(db_, log_kind::events, {.name = "t", .payload = "3", .key = std::nullopt}, 4);
        append(db_, log_kind::events, {.name = "t", .payload = "4", .key = ""}, 7);
    });
    const auto events = sql::log::read_events(db_, {.name = "t", .after = 0, .limit = all});
    ASSERT_EQ(events.size(), 3U);
    EXPECT_EQ(events[0].number, 1);
    EXPECT_EQ(events[0].key, "k");
    EXPECT_EQ(events[0].payload, " [1,  2]\n");
    EXPECT_EQ(events[0].created_at, 5);
    EXPECT_EQ(events[1].number, 3);
    EXPECT_EQ(events[1].key, std::nullopt);
    EXPECT_EQ(events[2].key, "");
}

TEST_F(Streams, AreReadBehindAnOffsetUpToALimit)
{
    publish_many("t", 5);
    EXPECT_THAT(offsets("t", 2), ElementsAre(3, 4, 5));
    EXPECT_THAT(offsets("t", 2, 2), ElementsAre(3, 4));
    EXPECT_THAT(offsets("t", 0, 0), IsEmpty());
    EXPECT_THAT(offsets("t", 0, most_negative), ElementsAre(1, 2, 3, 4, 5));
    EXPECT_THAT(offsets("t", most_negative, most_positive), ElementsAre(1, 2, 3, 4, 5));
    EXPECT_THAT(offsets("t", most_positive), IsEmpty());
    EXPECT_THAT(offsets("none"), IsEmpty());
}

TEST_F(Streams, OfAnotherProgramAreReadWhateverItHasStored)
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

TEST_F(Streams, AreRefusedWhereATriggerIgnoresTheEvent)
{
    file().sql("CREATE TRIGGER t BEFORE INSERT ON _honker_stream BEGIN SELECT RAISE(IGNORE); END");
    EXPECT_THROW(publish("t"), skein::sqlite::api_error);
}

TEST_F(Streams, EndWithTheOffsets)
{
    file().sql("INSERT INTO _honker_stream (offset, topic, payload)"
               " VALUES (9223372036854775807, 't', '1')");
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "t"}), most_positive);
    EXPECT_THROW(
        append(db_, log_kind::events, {.name = "t", .payload = "1", .key = std::nullopt}, now),
        skein::sqlite::api_error);
}

TEST_F(Streams, KnowTheFirstAndTheLastOffsetOfATopic)
{
    EXPECT_EQ(sql::streams::first_offset(db_, {.topic = "t"}).value_or(0), 0);
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "t"}), 0);
    publish("another");
    publish("t");
    publish("t");
    publish("another");
    EXPECT_EQ(sql::streams::first_offset(db_, {.topic = "t"}).value_or(0), 2);
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "t"}), 3);
}

TEST_F(Streams, KeepTheMeaningOfOffsetsWhenAllEventsAreGone)
{
    publish_many("t", 3);
    EXPECT_EQ(trim_through("t", most_positive), 3);
    EXPECT_EQ(sql::streams::first_offset(db_, {.topic = "t"}).value_or(0), 0);
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "t"}), 3);
    EXPECT_EQ(last_removed(db_, {log_kind::events, "t"}), 3);
    EXPECT_EQ(publish("t"), 4);
    EXPECT_EQ(end_of_log(db_, {log_kind::events, "t"}), 4);
    EXPECT_EQ(last_removed(db_, {log_kind::events, "t"}), 3);
    EXPECT_EQ(last_removed(db_, {log_kind::events, "another"}), 0);
}

TEST_F(Streams, KnowWhatIsGoneWhoeverHasRemovedIt)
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

TEST_F(Streams, KnowHowFarConsumersHaveCome)
{
    EXPECT_EQ(saved_offset(db_, "a", "t"), std::nullopt);
    EXPECT_EQ(saved_offset(db_, "a", "t").value_or(0), 0);
    EXPECT_TRUE(save("a", "t", 5));
    EXPECT_FALSE(save("a", "t", 5));
    EXPECT_FALSE(save("a", "t", 4));
    EXPECT_EQ(saved_offset(db_, "a", "t").value_or(0), 5);
    EXPECT_TRUE(save("a", "t", 6));
    EXPECT_EQ(saved_offset(db_, "a", "t").value_or(0), 6);
    EXPECT_EQ(saved_offset(db_, "a", "another").value_or(0), 0);
    EXPECT_EQ(saved_offset(db_, "b", "t").value_or(0), 0);
}

TEST_F(Streams, TakeAnyFirstOffsetOfAConsumer)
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

TEST_F(Streams, ListTheSlowestConsumerFirst)
{
    save("a", "t", 9);
    save("c", "t", 2);
    save("b", "t", 2);
    save("d", "another", 1);
    EXPECT_THAT(consumers("t"), ElementsAre("b|2", "c|2", "a|9"));
    EXPECT_THAT(consumers("none"), IsEmpty());
}

TEST_F(Streams, ForgetConsumers)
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

TEST_F(Streams, AreTrimmedUpToTheSlowestConsumer)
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

TEST_F(Streams, AreTrimmedToANumberOfEventsWhateverTheGaps)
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

TEST_F(Streams, AreTrimmedByAgeInSlices)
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

TEST_F(Streams, AreTrimmedByAgeOnlyUpToTheFirstThatStays)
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
    EXPECT_THAT(file().sql("SELECT id FROM _skein_event_headers"), IsEmpty());
}

/// The same with only vectors and maps.
struct stream_model {
    struct event {
        std::int64_t offset;
        std::int64_t created_at;
    };

    std::map<std::string, std::vector<event>> topics;
    std::map<std::string, std::int64_t> removed;
    std::map<std::string, std::map<std::string, std::int64_t>> positions; ///< by topic
    std::int64_t last = 0;

    template <class Condition>
    std::int64_t trim(const std::string& topic, std::int64_t max_count, Condition&& is_meant)
    {
        std::vector<event>& events = topics[topic];
        std::int64_t count = 0;
        while (!events.empty() && count != max_count && is_meant(events.front())) {
            removed[topic] = std::max(removed[topic], events.front().offset);
            events.erase(events.begin());
            ++count;
        }
        return count;
    }

    bool save(const std::string& consumer, const std::string& topic, std::int64_t offset)
    {
        const auto [position, is_new] = positions[topic].try_emplace(consumer, offset);
        const bool is_noted = is_new || offset > position->second;
        position->second = std::max(position->second, offset);
        return is_noted;
    }

    [[nodiscard]] std::optional<std::int64_t> passed_by_all(const std::string& topic)
    {
        std::optional<std::int64_t> lowest;
        for (const auto& [name, offset] : positions[topic]) {
            lowest = std::min(lowest.value_or(offset), offset);
        }
        return lowest;
    }
};

class StreamModel : public Streams, public ::testing::WithParamInterface<unsigned> {
protected:
    std::int64_t pick(std::int64_t count) { return static_cast<std::int64_t>(chance_()) % count; }

    std::string any(const std::string& kind) { return kind + std::to_string(pick(3)); }

    void step()
    {
        const std::string topic = any("t");
        switch (pick(8)) {
        case 0:
            trim(topic);
            break;
        case 1: {
            const std::string consumer = any("c");
            const std::int64_t offset = pick(model_.last + 2) - 1;
            ASSERT_EQ(save(consumer, topic, offset), model_.save(consumer, topic, offset));
            break;
        }
        case 2: {
            const std::string consumer = any("c");
            ASSERT_EQ(tables_.write([&] {
                return sql::streams::delete_consumer(db_, {.consumer = consumer, .topic = topic}) ==
                       1;
            }),
                      model_.positions[topic].erase(consumer) == 1);
            break;
        }
        default:
            time_ += pick(4) - 1;
            ASSERT_EQ(publish(topic, time_), ++model_.last);
            model_.topics[topic].push_back({model_.last, time_});
        }
    }

    void trim(const std::string& topic)
    {
        const std::int64_t max_count = pick(8) - 1;
        std::optional<std::int64_t> end = sql::streams::slowest_offset(db_, {.topic = topic});
        if (pick(3) == 0) {
            const std::int64_t before = time_ - pick(20);
            ASSERT_EQ(trim_older(topic, before, max_count),
                      model_.trim(topic, max_count,
                                  [&](const auto& stored) { return stored.created_at < before; }));
            return;
        }
        if (pick(2) == 0) {
            end = sql::streams::last_but(db_, {.topic = topic, .kept = pick(10)});
        }
        if (end) {
            ASSERT_EQ(trim_through(topic, *end, max_count),
                      model_.trim(topic, max_count,
                                  [&](const auto& stored) { return stored.offset <= *end; }));
        }
    }

    void compare(const std::string& topic)
    {
        const auto& events = model_.topics[topic];
        std::vector<std::int64_t> expected;
        for (const auto& event : events) {
            expected.push_back(event.offset);
        }
        ASSERT_EQ(offsets(topic), expected);
        const std::int64_t removed = model_.removed[topic];
        ASSERT_EQ(last_removed(db_, {log_kind::events, topic}), removed);
        ASSERT_EQ(sql::streams::first_offset(db_, {.topic = topic}).value_or(0),
                  expected.empty() ? 0 : expected.front());
        ASSERT_EQ(end_of_log(db_, {log_kind::events, topic}),
                  expected.empty() ? removed : expected.back());
        ASSERT_EQ(sql::streams::slowest_offset(db_, {.topic = topic}), model_.passed_by_all(topic));
        ASSERT_EQ(consumers(topic).size(), model_.positions[topic].size());
        for (const auto& [name, offset] : model_.positions[topic]) {
            ASSERT_EQ(saved_offset(db_, name, topic).value_or(0), offset);
        }
        const auto kept = static_cast<std::size_t>(pick(10));
        ASSERT_EQ(
            sql::streams::last_but(db_, {.topic = topic, .kept = static_cast<std::int64_t>(kept)}),
            kept < expected.size() ? std::optional(expected[expected.size() - 1 - kept])
                                   : std::nullopt);
    }

    std::mt19937 chance_{GetParam()};
    stream_model model_;
    std::int64_t time_ = now;
};

TEST_P(StreamModel, AndStoreDoTheSame)
{
    for (int turn = 0; turn < 500; ++turn) {
        step();
        for (const std::string topic : {"t0", "t1", "t2"}) {
            compare(topic);
        }
        ASSERT_FALSE(HasFailure()) << "in step " << turn;
    }
}

INSTANTIATE_TEST_SUITE_P(FromManySeeds, StreamModel, ::testing::Range(1U, 5U));

} // namespace
