#include "stream/stream_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>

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
using support::expect_refused;
using support::manual_database;
using support::offsets_of;
using support::plain_connection;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using trading::order;

class StreamPublishing : public support::stream_fixture {
protected:
    std::vector<stream_event> read(std::int64_t offset = 0, std::size_t most = 100)
    {
        return db_.run(stream_.read_since(offset, most));
    }
};

TEST_F(StreamPublishing, ByManyAtOnceGivesEachItsOwnOffset)
{
    publish();
    plain_connection other(db_.path());
    other.sql("CREATE TRIGGER refuse BEFORE INSERT ON _honker_stream WHEN new.payload = '7'"
              " BEGIN SELECT RAISE(ABORT, 'no'); END;"
              "CREATE TRIGGER more AFTER INSERT ON _honker_stream WHEN new.payload = '290'"
              " BEGIN INSERT INTO _honker_stream (topic, payload) VALUES ('more', '0'); END");
    const skein::stream second = db_.database().stream("second");
    std::vector<support::operation<std::int64_t>> started;
    for (int each = 0; each < 300; ++each) {
        const std::string text = std::to_string(each);
        const headers about{{"number", text}};
        started.push_back(db_.start((each % 2 == 0 ? stream_ : second)
                                        .publish(text, {.headers = each == 9 ? &about : nullptr})));
    }
    db_.settle();
    EXPECT_EQ(started[7].error(), errc::storage_failure);
    for (std::size_t each = 0; each < started.size(); ++each) {
        if (each != 7) {
            EXPECT_EQ(other.value("SELECT topic || payload FROM _honker_stream WHERE offset = " +
                                  std::to_string(started[each].result())),
                      (each % 2 == 0 ? "orders" : "second") + std::to_string(each));
        }
    }
    EXPECT_EQ(db_.run(second.read_since(0, 1000)).at(3).headers, (headers{{"number", "9"}}));
}

TEST_F(StreamPublishing, CarriesTypesOfTheUsers)
{
    const order one{7};
    db_.run(stream_.publish(one));
    db_.run(stream_.publish(one, {.key = "key"}));
    db_.run(stream_.publish(order{8})); // not inside a co_await
    const auto publish = [&](transaction& tx) {
        stream_.publish(tx, one);
        stream_.publish(tx, one, {.key = "key"});
    };
    db_.run(db_.database().transaction(publish));
    const std::vector<stream_event> events = read();
    ASSERT_EQ(events.size(), 5U);
    EXPECT_EQ(events[0].value<order>(), one);
    EXPECT_EQ(events[0].payload, R"({"number":7})");
    EXPECT_EQ(events[1].key, "key");
    EXPECT_EQ(events[2].value<order>().number, 8);
    EXPECT_EQ(events[4].key, "key");
    EXPECT_EQ(events[4].value<order>(), one);
}

TEST_F(StreamPublishing, OfManyIsOneCommit)
{
    const std::vector<new_event> events = {
        {"1", {.key = "a"}}, {.payload = "2"}, {"3", {.key = "c"}}};
    publish();
    const support::statement_counter statements(db_.handle());
    EXPECT_THAT(db_.run(stream_.publish_many(events)), ElementsAre(2, 3, 4));
    EXPECT_EQ(statements.count("COMMIT"), 1U);
    EXPECT_EQ(read(1)[2].key, "c");
    EXPECT_EQ(read(1)[1].key, std::nullopt);
    EXPECT_THAT(db_.run(stream_.publish_many({})), IsEmpty());
}

TEST_F(StreamPublishing, IsNotNeededToLook)
{
    EXPECT_THAT(read(), IsEmpty());
    EXPECT_EQ(db_.run(stream_.first_offset()), 0);
    EXPECT_EQ(db_.run(stream_.last_offset()), 0);
    EXPECT_THAT(db_.run(stream_.consumers()), IsEmpty());
    EXPECT_EQ(db_.run(stream_.backlog("c")), stream_backlog());
    EXPECT_THAT(plain_connection(db_.path()).sql("SELECT name FROM sqlite_schema"), IsEmpty());
}

TEST_F(StreamPublishing, InATransactionHappensWithItOrNotAtAll)
{
    publish();
    const std::vector<new_event> events = {{"1", {.key = "a"}}, {"2", {.key = "b"}}};
    const auto publish = [&](transaction& tx) {
        EXPECT_EQ(stream_.publish(tx, "7"), 2);
        EXPECT_EQ(stream_.publish(tx, "8", {.key = "key"}), 3);
        EXPECT_THAT(stream_.publish_many(tx, events), ElementsAre(4, 5));
        return offsets_of(stream_.read_since(tx, 1, 3));
    };
    const auto fail = [&](transaction& tx) {
        publish(tx);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(fail)), std::runtime_error);
    EXPECT_THAT(left(), ElementsAre(1));
    EXPECT_THAT(db_.run(db_.database().transaction(publish)), ElementsAre(2, 3, 4));
    EXPECT_THAT(left(), ElementsAre(1, 2, 3, 4, 5));
}

TEST_F(StreamPublishing, RefusesWhatIsNoJsonAndWritesNothing)
{
    const auto is_refused = [&](std::string_view payload) {
        return code_of([&] { static_cast<void>(stream_.publish(payload, {.key = "key"})); }) ==
               errc::invalid_payload;
    };
    for (const char* text : {"", "hello", "{", R"("\ud800")", "1e999", "[1,]", "\"\xff\""}) {
        EXPECT_TRUE(is_refused(text)) << text;
    }
    const std::vector<new_event> events = {{"1", {.key = "a"}}, {"no", {.key = "b"}}};
    EXPECT_EQ(code_of([&] { static_cast<void>(stream_.publish_many(events)); }),
              errc::invalid_payload);
    const auto publish = [&](transaction& tx) { stream_.publish_many(tx, events); };
    EXPECT_THROW(db_.run(db_.database().transaction(publish)), error);
    EXPECT_THAT(left(), IsEmpty());
}

TEST_F(StreamPublishing, RefusesWhatNoRowHasRoomFor)
{
    const std::string huge(1'000'000'000, '1');
    EXPECT_EQ(code_of([&] { static_cast<void>(stream_.publish(huge)); }), errc::payload_too_large);
    EXPECT_EQ(code_of([&] { static_cast<void>(stream_.publish("1", {.key = huge})); }),
              errc::invalid_argument)
        << "as a key";
}

TEST_F(StreamPublishing, RefusesTransactionsOfAnotherDatabase)
{
    manual_database other;
    consumer mine = consume();
    const auto misuse = [&](transaction& tx) {
        EXPECT_EQ(code_of([&] { stream_.publish(tx, "1"); }), errc::invalid_argument);
        EXPECT_EQ(code_of([&] { static_cast<void>(stream_.read_since(tx, 0)); }),
                  errc::invalid_argument);
        EXPECT_EQ(code_of([&] { mine.save(tx, 1); }), errc::invalid_argument);
        EXPECT_EQ(code_of([&] { mine.save(tx); }), errc::invalid_argument);
    };
    other.run(other.database().transaction(misuse));
    EXPECT_EQ(saved(), 0);
}

TEST_F(StreamPublishing, IsEqualOnOneTopicOfOneDatabase)
{
    manual_database other;
    EXPECT_EQ(stream_, db_.database().stream("orders"));
    EXPECT_NE(stream_, db_.database().stream("payments"));
    EXPECT_NE(stream_, other.database().stream("orders"));
    EXPECT_EQ(stream_.topic(), "orders");
}

TEST_F(StreamPublishing, FailsClearlyWithoutTablesThatAreSomebodyElses)
{
    manual_database theirs(db_.path(), manual_database::leaving_schema());
    const stream owned = theirs.database().stream("orders");
    for (int verb = 0; verb < 4; ++verb) {
        const auto call = [&]() -> void {
            switch (verb) {
            case 0:
                static_cast<void>(theirs.run(owned.publish("1")));
                break;
            case 1:
                static_cast<void>(theirs.run(owned.read_since(0)));
                break;
            case 2:
                static_cast<void>(theirs.run(owned.consumer("c")));
                break;
            default:
                static_cast<void>(theirs.run(owned.prune({.keep = 1})));
            }
        };
        expect_refused(errc::storage_failure, "no such table: _honker_stream", [&] { call(); });
    }
    EXPECT_THAT(plain_connection(db_.path()).sql("SELECT name FROM sqlite_schema"), IsEmpty());
}

TEST_F(StreamPublishing, WorksOnTablesOfTheFormatAlone)
{
    const plain_connection other(db_.path());
    for (const std::string& each : schema::create(schema::tables::streams)) {
        if (each.find("_skein_") == std::string::npos) {
            other.sql(each);
        }
    }
    const auto before = other.sql("SELECT name FROM sqlite_schema");
    manual_database theirs(db_.path(), manual_database::leaving_schema());
    const stream owned = theirs.database().stream("orders");
    EXPECT_EQ(theirs.run(owned.publish("1")), 1);
    EXPECT_EQ(theirs.run(owned.publish("2")), 2);
    consumer who = theirs.run(owned.consumer("c", {.saves_itself = true}));
    EXPECT_EQ(theirs.run(owned.prune({.keep = 1})), 1U);
    EXPECT_EQ(theirs.run(who.next()).offset, 2) << "nobody knows that it has lagged";
    EXPECT_FALSE(theirs.run(who.try_next()));
    EXPECT_EQ(theirs.run(owned.consumers()), (std::map<std::string, std::int64_t>{{"c", 2}}));
    EXPECT_EQ(other.sql("SELECT name FROM sqlite_schema"), before);
    consumer another = consume("another");
    EXPECT_GT(other.sql("SELECT name FROM sqlite_schema").size(), before.size());
    EXPECT_THAT(drain(another), ElementsAre(2));
}

} // namespace
