#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"
#include "support/topic_fixture.hpp"

#include <chrono>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;

using support::offsets_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class StreamFilter : public support::topic_fixture {
protected:
    std::int64_t publish_about(const std::optional<std::string>& key)
    {
        return db_.run(stream_.publish("null", {.key = key}));
    }

    list_page<stream_event, std::int64_t> read(const event_filter& filter, std::int64_t offset = 0,
                                               std::size_t max_count = 100)
    {
        return db_.run(stream_.read_since(offset, max_count, filter));
    }

    support::numbers pages(const event_filter& filter, std::size_t max_count)
    {
        support::numbers all;
        std::optional<std::int64_t> next = 0;
        while (next) {
            const list_page<stream_event, std::int64_t> page = read(filter, *next, max_count);
            EXPECT_LE(page.size(), max_count);
            for (const std::int64_t event_offset : offsets_of(page)) {
                all.push_back(event_offset);
            }
            next = page.next;
        }
        return all;
    }
};

TEST_F(StreamFilter, SelectsTheEventsOfAKey)
{
    const headers about{{"tenant", "7"}};
    const std::int64_t first = db_.run(stream_.publish("[1]", {.headers = about, .key = "ann"}));
    publish_about("bob");
    publish_about(std::nullopt);
    const std::int64_t empty = publish_about("");
    db_.run(db_.database().stream("another").publish("null", {.key = "ann"}));
    const std::int64_t last = publish_about("ann");

    const list_page<stream_event, std::int64_t> found = read({.key = "ann"});
    EXPECT_THAT(offsets_of(found), ElementsAre(first, last));
    EXPECT_FALSE(found.next);
    EXPECT_EQ(found.front().payload, "[1]");
    EXPECT_EQ(found.front().key, "ann");
    EXPECT_EQ(found.front().headers, about);
    EXPECT_THAT(offsets_of(read({.key = "ann"}, first)), ElementsAre(last));
    EXPECT_THAT(offsets_of(read({.key = ""})), ElementsAre(empty));
    EXPECT_THAT(read({.key = "an"}), IsEmpty());
    EXPECT_EQ(read({}).size(), 5U);
}

TEST_F(StreamFilter, SelectsByAge)
{
    publish_about("ann");
    db_.advance(10s);
    const std::int64_t bob = publish_about("bob");
    const std::int64_t ann = publish_about("ann");
    const clock::wall_time now = db_.now();
    EXPECT_THAT(offsets_of(read({.created_since = now})), ElementsAre(bob, ann));
    EXPECT_THAT(offsets_of(read({.key = "ann", .created_since = now})), ElementsAre(ann));
    EXPECT_THAT(read({.created_since = now + 1ms}), IsEmpty());
}

TEST_F(StreamFilter, ReadsPageByPage)
{
    support::numbers all;
    for (int iteration = 0; iteration < 5; ++iteration) {
        all.push_back(publish_about("ann"));
        publish_about("bob");
    }
    for (const std::size_t max_count : {1U, 2U, 5U, 6U}) {
        EXPECT_EQ(pages({.key = "ann"}, max_count), all) << max_count;
    }
}

TEST_F(StreamFilter, EmptyFilterEndsPagesLikeOneThatSelectsAll)
{
    support::numbers all;
    for (int iteration = 0; iteration < 5; ++iteration) {
        all.push_back(publish_about("ann"));
    }
    for (const std::size_t max_count : {1U, 2U, 5U, 6U}) {
        EXPECT_EQ(pages({}, max_count), all) << max_count;
        EXPECT_EQ(read({}, 0, max_count).next, read({.key = "ann"}, 0, max_count).next)
            << max_count;
    }
    EXPECT_EQ(read({}, 0, 2).next, all[1]);
    EXPECT_FALSE(read({}, 0, 6).next);
    EXPECT_FALSE(read({}, all.back()).next);
}

TEST_F(StreamFilter, PageEndsAfterAThousandFilteredOutEventsAndTheNextContinues)
{
    publish_many(2500);
    const std::int64_t rare = publish_about("rare");
    const list_page<stream_event, std::int64_t> first = read({.key = "rare"});
    EXPECT_THAT(first, IsEmpty());
    EXPECT_EQ(first.next, 1000);
    EXPECT_THAT(pages({.key = "rare"}, 100), ElementsAre(rare));
}

TEST_F(StreamFilter, EndsAPageOfLargeEventsEarly)
{
    for (int i = 0; i < 3; ++i) {
        publish('"' + std::string(600'000, 'x') + '"');
    }
    const event_filter any{.created_since = clock::wall_time()};
    for (const auto& page :
         {db_.run(stream_.read_since(0, 100)), db_.run(stream_.read_since(0, 100, any))}) {
        EXPECT_EQ(page.size(), 2U);
        EXPECT_EQ(page.next, 2);
    }
}

TEST_F(StreamFilter, SeesEventsOfItsOwnTransaction)
{
    const std::int64_t before = publish_about("ann");
    std::int64_t own = 0;
    const auto look = [&](transaction& tx) {
        own = stream_.publish(tx, "null", {.key = "ann"});
        return offsets_of(stream_.read_since(tx, 0, 100, {.key = "ann"}));
    };
    const support::numbers found = db_.run(db_.database().transaction(look));
    EXPECT_THAT(found, ElementsAre(before, own));
}

TEST_F(StreamFilter, SelectsNothingInANewDatabase)
{
    EXPECT_THAT(read({.key = "ann"}), IsEmpty());
    const auto look = [&](transaction& tx) {
        return stream_.read_since(tx, 0, 100, {.key = "ann"});
    };
    EXPECT_THAT(db_.run(db_.database().transaction(look)), IsEmpty());
}

TEST_F(StreamFilter, RefusesAnInvalidCountAndATransactionOfAnotherDatabase)
{
    for (const std::size_t max_count : {0U, 1001U}) {
        EXPECT_EQ(code_of([&] { return stream_.read_since(0, max_count, {.key = "ann"}); }),
                  errc::invalid_argument);
    }
    support::manual_database other;
    support::expect_refused_in(other, "tx:",
                               {
                                   [&](transaction& tx) {
                                       static_cast<void>(
                                           stream_.read_since(tx, 0, 100, {.key = "ann"}));
                                   },
                               });
}

} // namespace
