#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"
#include "support/topic_fixture.hpp"

#include <skein/json.hpp>

#include <array>
#include <stdexcept>

namespace trading {

struct order {
    int number = 0;

    friend bool operator==(const order&, const order&) = default;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order, number)

} // namespace trading

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::manual_database;
using support::offsets_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class StreamPublishing : public support::publishing_fixture {};

TEST_F(StreamPublishing, KeepsEventsByteForByteInTheirOrder)
{
    const std::string text = " [1,  2]\n";
    EXPECT_EQ(db_.run(stream_.publish(text, {.key = "customer-3"})), 1);
    db_.advance(5s);
    EXPECT_EQ(db_.run(stream_.publish("2")), 2);
    EXPECT_EQ(db_.run(stream_.publish("3", {.key = ""})), 3);
    EXPECT_EQ(db_.run(stream_.publish("4", {.key = std::nullopt})), 4);
    const std::vector<stream_event> events = read();
    ASSERT_EQ(events.size(), 4U);
    EXPECT_EQ(events[0].offset, 1);
    EXPECT_EQ(events[0].key, "customer-3");
    EXPECT_EQ(events[0].payload, text);
    EXPECT_EQ(events[0].created_at.time_since_epoch(), 100s);
    EXPECT_EQ(events[1].key, std::nullopt);
    EXPECT_EQ(events[1].created_at.time_since_epoch(), 105s);
    EXPECT_EQ(events[2].key, "") << "an empty key is one";
    EXPECT_EQ(events[3].key, std::nullopt);
}

TEST_F(StreamPublishing, TakesKeysOfAnyKindOfText)
{
    const std::string text = "text";
    const std::string_view view = "view";
    const std::optional<std::string> owned = "owned";
    db_.run(stream_.publish("1", {.key = text}));
    db_.run(stream_.publish("1", {.key = std::string(view)}));
    db_.run(stream_.publish("1", {.key = owned}));
    const std::string long_key(1000, 'k');
    db_.run(stream_.publish("1", {.key = long_key}));
    const std::string too_long = long_key + 'k';
    EXPECT_THROW(db_.run(stream_.publish("1", {.key = too_long})), error);
    const std::vector<stream_event> events = read();
    ASSERT_EQ(events.size(), 4U);
    EXPECT_EQ(events[0].key, "text");
    EXPECT_EQ(events[1].key, "view");
    EXPECT_EQ(events[2].key, "owned");
    EXPECT_EQ(events[3].key, long_key);
}

TEST_F(StreamPublishing, GivesTheTopicsOneSequenceOfOffsets)
{
    const stream other = db_.database().stream("payments");
    EXPECT_EQ(publish(), 1);
    EXPECT_EQ(db_.run(other.publish("1")), 2);
    EXPECT_EQ(publish(), 3);
    EXPECT_THAT(left(), ElementsAre(1, 3));
    EXPECT_EQ(db_.run(stream_.first_offset()), 1);
    EXPECT_EQ(db_.run(stream_.last_offset()), 3);
    EXPECT_EQ(db_.run(other.first_offset()), 2);
}

TEST_F(StreamPublishing, ReadStartsAfterAnOffsetAndStopsAtItsLimit)
{
    publish_many(5);
    EXPECT_THAT(offsets_of(read(2)), ElementsAre(3, 4, 5));
    EXPECT_THAT(offsets_of(read(2, 2)), ElementsAre(3, 4));
    EXPECT_THAT(offsets_of(read(-7, 1)), ElementsAre(1));
    EXPECT_THAT(read(5), IsEmpty());
}

TEST_F(StreamPublishing, RefusesToReadZeroOrTooManyEvents)
{
    for (const std::size_t max_count : {std::size_t{0}, std::size_t{1001}}) {
        EXPECT_EQ(code_of([&] { return stream_.read_since(0, max_count); }),
                  errc::invalid_argument);
    }
}

TEST_F(StreamPublishing, EndsWithTheDatabase)
{
    db_.run(db_.database().close());
    auto publishing = db_.launch(stream_.publish("1"));
    EXPECT_EQ(publishing.error(), errc::closed);
}

TEST_F(StreamPublishing, CarriesUserDefinedTypes)
{
    const trading::order one{7};
    db_.run(stream_.publish(one));
    db_.run(stream_.publish(one, {.key = "key"}));
    db_.run(stream_.publish(trading::order{8})); // not inside a co_await
    const auto publish = [&](transaction& tx) {
        stream_.publish(tx, one);
        stream_.publish(tx, one, {.key = "key"});
    };
    db_.run(db_.database().transaction(publish));
    const std::vector<stream_event> events = read();
    ASSERT_EQ(events.size(), 5U);
    EXPECT_EQ(events[0].value<trading::order>(), one);
    EXPECT_EQ(events[0].payload, R"({"number":7})");
    EXPECT_EQ(events[1].key, "key");
    EXPECT_EQ(events[2].value<trading::order>().number, 8);
    EXPECT_EQ(events[4].key, "key");
    EXPECT_EQ(events[4].value<trading::order>(), one);
}

TEST_F(StreamPublishing, CommitsOrRollsBackWithItsTransaction)
{
    publish();
    const std::vector<new_event> events = {{"1", {.key = "a"}}, {"2", {.key = "b"}}};
    support::numbers offsets;
    const auto publish = [&](transaction& tx) {
        offsets = {stream_.publish(tx, "7"), stream_.publish(tx, "8", {.key = "key"})};
        for (const std::int64_t offset : stream_.publish_many(tx, events)) {
            offsets.push_back(offset);
        }
        return offsets_of(stream_.read_since(tx, 1, 3));
    };
    const auto fail = [&](transaction& tx) {
        publish(tx);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(fail)), std::runtime_error);
    EXPECT_THAT(left(), ElementsAre(1));
    const support::numbers read_inside = db_.run(db_.database().transaction(publish));
    const std::int64_t first = offsets.front();
    EXPECT_THAT(offsets, ElementsAre(first, first + 1, first + 2, first + 3));
    EXPECT_THAT(read_inside, ElementsAre(first, first + 1, first + 2));
    EXPECT_THAT(left(), ElementsAre(1, first, first + 1, first + 2, first + 3));
}

TEST_F(StreamPublishing, RefusesInvalidJsonAndWritesNothing)
{
    const auto is_refused = [&](std::string_view payload) {
        return code_of([&] { return stream_.publish(payload, {.key = "key"}); }) ==
               errc::invalid_payload;
    };
    for (const char* text : {"", "hello", "{", R"("\ud800")", "1e999", "[1,]", "\"\xff\""}) {
        EXPECT_TRUE(is_refused(text)) << text;
    }
    const std::vector<new_event> events = {{"1", {.key = "a"}}, {"no", {.key = "b"}}};
    EXPECT_EQ(code_of([&] { return stream_.publish_many(events); }), errc::invalid_payload);
    const auto publish = [&](transaction& tx) { stream_.publish_many(tx, events); };
    EXPECT_THROW(db_.run(db_.database().transaction(publish)), error);
    EXPECT_THAT(left(), IsEmpty());
}

TEST_F(StreamPublishing, RefusesAnOversizedEvent)
{
    const std::string huge(1'000'000'000, '1');
    EXPECT_EQ(code_of([&] { return stream_.publish(huge); }), errc::payload_too_large);
    EXPECT_EQ(code_of([&] { return stream_.publish("1", {.key = huge}); }), errc::invalid_argument)
        << "as a key";
}

TEST_F(StreamPublishing, RefusesTransactionsOfAnotherDatabase)
{
    manual_database other;
    consumer reader = consume();
    support::expect_refused_in(
        other, "tx:",
        {
            [&](transaction& tx) { stream_.publish(tx, "1"); },
            [&](transaction& tx) { static_cast<void>(stream_.read_since(tx, 0)); },
            [&](transaction& tx) { reader.save(tx, 1); },
            [&](transaction& tx) { reader.save(tx); },
        });
    EXPECT_EQ(saved(), 0);
}

TEST_F(StreamPublishing, HandlesOfOneTopicAndDatabaseAreEqual)
{
    manual_database other;
    EXPECT_EQ(stream_, db_.database().stream("orders"));
    EXPECT_NE(stream_, db_.database().stream("payments"));
    EXPECT_NE(stream_, other.database().stream("orders"));
    EXPECT_EQ(stream_.topic(), "orders");
}

class StreamHeaders : public support::topic_fixture {
protected:
    std::vector<stream_event> read() { return db_.run(stream_.read_since(0)); }

    const headers about_{{"traceparent", "00-1"}, {"tenant", "7"}};
    const headers other_{{"tenant", "8"}};
};

TEST_F(StreamHeaders, TravelWithTheEventAndWithNoOther)
{
    publish();
    db_.run(stream_.publish("1", {.headers = about_}));
    db_.run(stream_.publish("2", {.headers = other_, .key = "key"}));
    publish();
    const std::vector<stream_event> events = read();
    ASSERT_EQ(events.size(), 4U);
    EXPECT_THAT(events[0].headers, IsEmpty());
    EXPECT_EQ(events[1].headers, about_);
    EXPECT_EQ(events[2].headers, other_);
    EXPECT_EQ(events[2].key, "key");
    EXPECT_THAT(events[3].headers, IsEmpty());
}

TEST_F(StreamHeaders, ReachConsumersThatWait)
{
    consumer who = consume();
    auto wait = db_.launch(who.next());
    db_.run(stream_.publish("1", {.headers = about_}));
    EXPECT_EQ(wait.result().headers, about_);
}

TEST_F(StreamHeaders, AreStoredPerEventByPublishMany)
{
    const std::array<new_event, 3> events{new_event{"1", {.headers = about_}}, new_event{"2"},
                                          new_event{"3", {.headers = other_}}};
    db_.run(stream_.publish_many(events));
    const std::vector<stream_event> got = read();
    ASSERT_EQ(got.size(), 3U);
    EXPECT_EQ(got[0].headers, about_);
    EXPECT_THAT(got[1].headers, IsEmpty());
    EXPECT_EQ(got[2].headers, other_);
}

TEST_F(StreamHeaders, ReachAnotherDatabaseThatHasSeenTheFileWithoutTheirTable)
{
    manual_database second = db_.beside();
    publish();
    consumer who = second.run(second.database().stream("orders").consumer("c"));
    EXPECT_TRUE(second.run(who.try_next()));
    db_.run(stream_.publish("1", {.headers = about_}));
    const std::optional<stream_event> event = second.run(who.try_next());
    ASSERT_TRUE(event);
    EXPECT_EQ(event->headers, about_);
}

TEST_F(StreamHeaders, ArePartOfATransaction)
{
    const auto undone = [&](transaction& tx) {
        stream_.publish(tx, "1", {.headers = about_});
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    publish();
    EXPECT_THAT(read().at(0).headers, IsEmpty()) << "a file gives the offset again";
    const auto done = [&](transaction& tx) {
        stream_.publish(tx, "2", {.headers = about_, .key = "key"});
        return stream_.read_since(tx, 0).at(1).headers;
    };
    EXPECT_EQ(db_.run(db_.database().transaction(done)), about_);
    EXPECT_EQ(read().at(1).headers, about_);
}

TEST_F(StreamHeaders, InvalidHeadersAreRefused)
{
    const headers nameless{{"", "x"}};
    const headers endless{{"x", std::string(9000, 'x')}};
    const headers bytes{{"x", "\xff"}};
    for (const headers* bad_headers : {&nameless, &endless, &bytes}) {
        EXPECT_EQ(code_of([&] { return stream_.publish("1", {.headers = *bad_headers}); }),
                  errc::invalid_argument);
    }
    const headers none;
    db_.run(stream_.publish("1", {.headers = none}));
    EXPECT_THAT(left(), ElementsAre(1));
}

} // namespace
