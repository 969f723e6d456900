#include "conformance/log_suites.hpp"
#include "support/refusal.hpp"

#include <array>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::numbers;
using support::offsets_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

template <class Engine>
class StreamPublishing : public conformance::stream_suite<Engine> {
protected:
    std::vector<stream_event> read(std::int64_t offset = 0, std::size_t most = 100)
    {
        return this->run(this->stream_.read_since(offset, most));
    }
};

TYPED_TEST_SUITE(StreamPublishing, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(StreamPublishing, KeepsEventsByteForByteInTheirOrder)
{
    const std::string text = " [1,  2]\n";
    EXPECT_EQ(this->run(this->stream_.publish(text, {.key = "customer-3"})), 1);
    this->advance(5s);
    EXPECT_EQ(this->run(this->stream_.publish("2")), 2);
    EXPECT_EQ(this->run(this->stream_.publish("3", {.key = ""})), 3);
    EXPECT_EQ(this->run(this->stream_.publish("4", {.key = std::nullopt})), 4);
    const std::vector<stream_event> events = this->read();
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

TYPED_TEST(StreamPublishing, TakesKeysOfAnyKindOfText)
{
    const std::string text = "text";
    const std::optional<std::string_view> view = "view";
    const std::optional<std::string> owned = "owned";
    this->run(this->stream_.publish("1", {.key = text}));
    this->run(this->stream_.publish("1", {.key = view}));
    this->run(this->stream_.publish("1", {.key = owned}));
    this->run(this->stream_.publish("1", {.key = std::string(70'000, 'k')}));
    const std::vector<stream_event> events = this->read();
    ASSERT_EQ(events.size(), 4U);
    EXPECT_EQ(events[0].key, "text");
    EXPECT_EQ(events[1].key, "view");
    EXPECT_EQ(events[2].key, "owned");
    EXPECT_EQ(events[3].key, std::string(70'000, 'k'));
}

TYPED_TEST(StreamPublishing, IsAloneInTakingAKey)
{
    const channel news = this->engine().channel("news");
    support::expect_refused("key: ", [&] { return news.notify("1", {.key = "k"}); });
    support::expect_refused("key: ", [&] { return news.notify("1", {.key = ""}); });
}

TYPED_TEST(StreamPublishing, GivesTheTopicsOneSequenceOfOffsets)
{
    const stream other = this->engine().stream("payments");
    EXPECT_EQ(this->publish(), 1);
    EXPECT_EQ(this->run(other.publish("1")), 2);
    EXPECT_EQ(this->publish(), 3);
    EXPECT_THAT(this->left(), ElementsAre(1, 3));
    EXPECT_EQ(this->run(this->stream_.first_offset()), 1);
    EXPECT_EQ(this->run(this->stream_.last_offset()), 3);
    EXPECT_EQ(this->run(other.first_offset()), 2);
}

TYPED_TEST(StreamPublishing, IsReadBehindAnOffsetUpToANumber)
{
    this->publish_many(5);
    EXPECT_THAT(offsets_of(this->read(2)), ElementsAre(3, 4, 5));
    EXPECT_THAT(offsets_of(this->read(2, 2)), ElementsAre(3, 4));
    EXPECT_THAT(offsets_of(this->read(-7, 1)), ElementsAre(1));
    EXPECT_THAT(this->read(5), IsEmpty());
}

TYPED_TEST(StreamPublishing, RefusesToReadNoneOrTooMany)
{
    for (const std::size_t most : {std::size_t{0}, std::size_t{1001}}) {
        EXPECT_EQ(code_of([&] { static_cast<void>(this->stream_.read_since(0, most)); }),
                  errc::invalid_argument);
    }
}

TYPED_TEST(StreamPublishing, EndsWithTheDatabase)
{
    this->run(this->engine().close());
    auto publishing = this->start(this->stream_.publish("1"));
    EXPECT_EQ(publishing.error(), errc::closed);
}

template <class Engine>
class StreamFilter : public conformance::stream_suite<Engine> {
protected:
    std::int64_t publish_about(std::optional<std::string_view> key)
    {
        return this->run(this->stream_.publish("null", {.key = key}));
    }

    list_page<stream_event, std::int64_t> read(const event_filter& filter, std::int64_t offset = 0,
                                               std::size_t most = 100)
    {
        return this->run(this->stream_.read_since(offset, most, filter));
    }

    numbers pages(const event_filter& filter, std::size_t most)
    {
        numbers all;
        std::optional<std::int64_t> next = 0;
        while (next) {
            const list_page<stream_event, std::int64_t> page = read(filter, *next, most);
            EXPECT_LE(page.size(), most);
            for (const std::int64_t each : offsets_of(page)) {
                all.push_back(each);
            }
            next = page.next;
        }
        return all;
    }
};

TYPED_TEST_SUITE(StreamFilter, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(StreamFilter, SelectsTheEventsOfAKey)
{
    const headers about{{"tenant", "7"}};
    const std::int64_t first =
        this->run(this->stream_.publish("[1]", {.headers = &about, .key = "ann"}));
    this->publish_about("bob");
    this->publish_about(std::nullopt);
    const std::int64_t empty = this->publish_about("");
    this->run(this->engine().stream("another").publish("null", {.key = "ann"}));
    const std::int64_t last = this->publish_about("ann");

    const list_page<stream_event, std::int64_t> found = this->read({.key = "ann"});
    EXPECT_THAT(offsets_of(found), ElementsAre(first, last));
    EXPECT_FALSE(found.next);
    EXPECT_EQ(found.front().payload, "[1]");
    EXPECT_EQ(found.front().key, "ann");
    EXPECT_EQ(found.front().headers, about);
    EXPECT_THAT(offsets_of(this->read({.key = "ann"}, first)), ElementsAre(last));
    EXPECT_THAT(offsets_of(this->read({.key = ""})), ElementsAre(empty));
    EXPECT_THAT(this->read({.key = "an"}), IsEmpty());
    EXPECT_EQ(this->read({}).size(), 5U);
}

TYPED_TEST(StreamFilter, SelectsByAge)
{
    this->publish_about("ann");
    this->advance(10s);
    const std::int64_t bob = this->publish_about("bob");
    const std::int64_t ann = this->publish_about("ann");
    const clock::wall_time now = this->now();
    EXPECT_THAT(offsets_of(this->read({.created_since = now})), ElementsAre(bob, ann));
    EXPECT_THAT(offsets_of(this->read({.key = "ann", .created_since = now})), ElementsAre(ann));
    EXPECT_THAT(this->read({.created_since = now + 1ms}), IsEmpty());
}

TYPED_TEST(StreamFilter, ReadsPageByPage)
{
    numbers all;
    for (int each = 0; each < 5; ++each) {
        all.push_back(this->publish_about("ann"));
        this->publish_about("bob");
    }
    for (const std::size_t most : {1U, 2U, 5U, 6U}) {
        EXPECT_EQ(this->pages({.key = "ann"}, most), all) << most;
    }
}

TYPED_TEST(StreamFilter, ThatIsEmptyEndsPagesLikeOneThatSelectsAll)
{
    numbers all;
    for (int each = 0; each < 5; ++each) {
        all.push_back(this->publish_about("ann"));
    }
    for (const std::size_t most : {1U, 2U, 5U, 6U}) {
        EXPECT_EQ(this->pages({}, most), all) << most;
        EXPECT_EQ(this->read({}, 0, most).next, this->read({.key = "ann"}, 0, most).next) << most;
    }
    EXPECT_EQ(this->read({}, 0, 2).next, all[1]);
    EXPECT_FALSE(this->read({}, 0, 6).next);
    EXPECT_FALSE(this->read({}, all.back()).next);
}

TYPED_TEST(StreamFilter, EndsAPageThatLeavesOutManyAndGoesOnBehindThem)
{
    this->publish_many(2500);
    const std::int64_t rare = this->publish_about("rare");
    const list_page<stream_event, std::int64_t> first = this->read({.key = "rare"});
    EXPECT_THAT(first, IsEmpty());
    EXPECT_EQ(first.next, 1000);
    EXPECT_THAT(this->pages({.key = "rare"}, 100), ElementsAre(rare));
}

TYPED_TEST(StreamFilter, EndsAPageOfLargeEventsEarly)
{
    for (int i = 0; i < 3; ++i) {
        this->publish('"' + std::string(600'000, 'x') + '"');
    }
    const event_filter any{.created_since = clock::wall_time()};
    for (const auto& page : {this->run(this->stream_.read_since(0, 100)),
                             this->run(this->stream_.read_since(0, 100, any))}) {
        EXPECT_EQ(page.size(), 2U);
        EXPECT_EQ(page.next, 2);
    }
}

template <class Engine>
class StreamHeaders : public conformance::stream_suite<Engine> {
protected:
    std::vector<stream_event> read() { return this->run(this->stream_.read_since(0)); }

    const headers about_{{"traceparent", "00-1"}, {"tenant", "7"}};
    const headers other_{{"tenant", "8"}};
};

TYPED_TEST_SUITE(StreamHeaders, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(StreamHeaders, TravelWithTheEventAndWithNoOther)
{
    this->publish();
    this->run(this->stream_.publish("1", {.headers = &this->about_}));
    this->run(this->stream_.publish("2", {.headers = &this->other_, .key = "key"}));
    this->publish();
    const std::vector<stream_event> events = this->read();
    ASSERT_EQ(events.size(), 4U);
    EXPECT_THAT(events[0].headers, IsEmpty());
    EXPECT_EQ(events[1].headers, this->about_);
    EXPECT_EQ(events[2].headers, this->other_);
    EXPECT_EQ(events[2].key, "key");
    EXPECT_THAT(events[3].headers, IsEmpty());
}

TYPED_TEST(StreamHeaders, ReachConsumersThatWait)
{
    consumer who = this->consume();
    auto wait = this->start(who.next());
    this->run(this->stream_.publish("1", {.headers = &this->about_}));
    EXPECT_EQ(wait.result().headers, this->about_);
}

TYPED_TEST(StreamHeaders, AreGivenToEachOfMany)
{
    const std::array<new_event, 3> events{new_event{"1", {.headers = &this->about_}},
                                          new_event{.payload = "2"},
                                          new_event{"3", {.headers = &this->other_}}};
    this->run(this->stream_.publish_many(events));
    const std::vector<stream_event> got = this->read();
    ASSERT_EQ(got.size(), 3U);
    EXPECT_EQ(got[0].headers, this->about_);
    EXPECT_THAT(got[1].headers, IsEmpty());
    EXPECT_EQ(got[2].headers, this->other_);
}

template <class Engine>
class StreamPruning : public conformance::stream_suite<Engine> {};

TYPED_TEST_SUITE(StreamPruning, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(StreamPruning, ByNumberLeavesTheLastOnes)
{
    this->publish_many(5);
    this->run(this->engine().stream("payments").publish("1"));
    EXPECT_EQ(this->prune({.keep = 5}), 0U);
    EXPECT_EQ(this->prune({.keep = 2}), 3U);
    EXPECT_THAT(this->left(), ElementsAre(4, 5));
    EXPECT_EQ(this->prune({.keep = 0}), 2U);
    EXPECT_THAT(this->left(), IsEmpty());
    EXPECT_EQ(this->run(this->stream_.last_offset()), 5) << "offsets keep their meaning";
    EXPECT_EQ(this->run(this->engine().stream("payments").first_offset()), 6);
    EXPECT_EQ(this->publish(), 7) << "no offset is given again";
}

TYPED_TEST(StreamPruning, ByAgeLeavesTheYoungOnes)
{
    this->publish();
    this->advance(10s);
    this->publish();
    this->advance(10s);
    EXPECT_EQ(this->prune({.older_than = 20s}), 0U);
    EXPECT_EQ(this->prune({.older_than = 19s}), 1U);
    EXPECT_THAT(this->left(), ElementsAre(2));
    EXPECT_EQ(this->prune({.older_than = 0s}), 1U);
}

TYPED_TEST(StreamPruning, OfWhatAllHavePassedWaitsForTheSlowest)
{
    this->publish_many(6);
    EXPECT_EQ(this->prune({.passed_by_all = true}), 0U) << "one may still come";
    consumer fast = this->consume("fast");
    consumer slow = this->consume("slow");
    this->run(fast.next_many(5));
    this->run(fast.save());
    EXPECT_EQ(this->prune({.passed_by_all = true}), 0U) << "the other has not even begun";
    this->run(slow.next_many(2));
    this->run(slow.save());
    EXPECT_EQ(this->prune({.passed_by_all = true}), 2U);
    EXPECT_THAT(this->left(), ElementsAre(3, 4, 5, 6));
    EXPECT_THAT(this->drain(fast), ElementsAre(6));
    EXPECT_THAT(this->drain(slow), ElementsAre(3, 4, 5, 6));
    consumer again = this->consume("slow");
    EXPECT_THAT(this->drain(again), ElementsAre(3, 4, 5, 6)) << "nobody has missed anything";
}

TYPED_TEST(StreamPruning, OfWhatAllHavePassedDoesNotWaitForTheForgotten)
{
    this->publish_many(6);
    consumer fast = this->consume("fast");
    this->consume("slow");
    this->run(fast.save(5));
    this->run(this->stream_.forget_consumer("slow"));
    EXPECT_EQ(this->prune({.passed_by_all = true}), 5U);
    this->run(this->stream_.forget_consumer("fast"));
    EXPECT_EQ(this->prune({.passed_by_all = true}), 0U);
    EXPECT_THAT(this->left(), ElementsAre(6));
}

TYPED_TEST(StreamPruning, ByEachCriterionIsByItself)
{
    this->publish_many(6);
    consumer who = this->consume();
    this->run(who.save(2));
    EXPECT_EQ(this->prune({.older_than = 10s, .keep = 5, .passed_by_all = true}), 2U);
    EXPECT_THAT(this->left(), ElementsAre(3, 4, 5, 6));
    EXPECT_EQ(this->prune({.keep = 1, .passed_by_all = true}), 3U);
    this->advance(1min);
    EXPECT_EQ(this->prune({.older_than = 10s, .keep = 100}), 1U);
}

TYPED_TEST(StreamPruning, RemovesMoreThanASlice)
{
    this->publish_many(1300);
    EXPECT_EQ(this->prune({.keep = 100}), 1200U);
    EXPECT_EQ(this->run(this->stream_.first_offset()), 1201);
    this->advance(1min);
    this->publish();
    EXPECT_EQ(this->prune({.older_than = 30s}), 100U);
    EXPECT_THAT(this->left(), ElementsAre(1301));
}

TYPED_TEST(StreamPruning, IsAloneInTakingWhatAllHavePassed)
{
    using support::expect_refused;
    const retention passed{.keep = 1, .passed_by_all = true};
    const auto& db = this->engine();
    expect_refused("passed_by_all: ", [&] { return db.queue("q").dead_letters().prune(passed); });
    expect_refused("passed_by_all: ", [&] { return db.results().prune(passed); });
    expect_refused("passed_by_all: ", [&] { return db.prune_notifications(passed); });
    expect_refused("dead_letters.passed_by_all: ",
                   [&] { return db.maintain_once({.dead_letters = passed}); });
    expect_refused("results.passed_by_all: ",
                   [&] { return db.maintain_once({.results = passed}); });
    expect_refused("notifications.passed_by_all: ",
                   [&] { return db.maintain({.notifications = passed}); });
}

TYPED_TEST(StreamPruning, WantsACriterion)
{
    this->publish();
    EXPECT_EQ(code_of([&] { static_cast<void>(this->stream_.prune({})); }), errc::invalid_argument);
    EXPECT_EQ(code_of([&] { static_cast<void>(this->stream_.prune({.passed_by_all = false})); }),
              errc::invalid_argument);
    EXPECT_EQ(code_of([&] { static_cast<void>(this->stream_.prune({.older_than = -1s})); }),
              errc::invalid_argument);
    EXPECT_THAT(this->left(), ElementsAre(1));
}

TYPED_TEST(StreamPruning, WakesNobodyWhoHasReadIt)
{
    this->publish_many(5);
    consumer who = this->consume();
    this->drain(who);
    auto wait = this->start(who.next());
    EXPECT_EQ(this->prune({.keep = 0}), 5U);
    EXPECT_FALSE(wait.is_done());
    this->publish();
    EXPECT_EQ(wait.result().offset, 6);
}

} // namespace
