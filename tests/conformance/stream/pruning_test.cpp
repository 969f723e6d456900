#include "support/refusal.hpp"
#include "support/topic_fixture.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class StreamPruning : public support::topic_fixture {};

TEST_F(StreamPruning, CountLimitKeepsTheNewestEvents)
{
    publish_many(5);
    db_.run(db_.database().stream("payments").publish("1"));
    EXPECT_EQ(prune({.keep = 5}), 0U);
    EXPECT_EQ(prune({.keep = 2}), 3U);
    EXPECT_THAT(left(), ElementsAre(4, 5));
    EXPECT_EQ(prune({.keep = 0}), 2U);
    EXPECT_THAT(left(), IsEmpty());
    EXPECT_EQ(db_.run(stream_.last_offset()), 5) << "offsets keep their meaning";
    EXPECT_EQ(db_.run(db_.database().stream("payments").first_offset()), 6);
    EXPECT_EQ(publish(), 7) << "no offset is given again";
}

TEST_F(StreamPruning, StopsAtItsCap)
{
    publish_many(610);
    EXPECT_EQ(prune({.keep = 1, .at_most = 0}), 0U);
    EXPECT_EQ(db_.run(stream_.count_prunable({.keep = 1, .at_most = 605})), 605U);
    EXPECT_EQ(prune({.keep = 1, .at_most = 605}), 605U);
    EXPECT_EQ(prune({.keep = 3, .at_most = 605}), 2U) << "the cap is no condition";
    EXPECT_EQ(db_.run(db_.database().maintain_once({.events = {.keep = 0, .at_most = 1}})).events,
              1U);
    EXPECT_THAT(left(), ElementsAre(609, 610));
}

TEST_F(StreamPruning, AgeLimitKeepsRecentEvents)
{
    publish();
    db_.advance(10s);
    publish();
    db_.advance(10s);
    EXPECT_EQ(prune({.older_than = 20s}), 0U);
    EXPECT_EQ(prune({.older_than = 19s}), 1U);
    EXPECT_THAT(left(), ElementsAre(2));
    EXPECT_EQ(prune({.older_than = 0s}), 1U);
}

TEST_F(StreamPruning, PassedByAllStopsAtTheSlowestConsumer)
{
    publish_many(6);
    EXPECT_EQ(prune({.passed_by_all = true}), 0U) << "one may still come";
    consumer fast = consume("fast");
    consumer slow = consume("slow");
    db_.run(fast.next_many(5));
    db_.run(fast.save());
    EXPECT_EQ(prune({.passed_by_all = true}), 0U) << "the other has not even begun";
    db_.run(slow.next_many(2));
    db_.run(slow.save());
    EXPECT_EQ(prune({.passed_by_all = true}), 2U);
    EXPECT_THAT(left(), ElementsAre(3, 4, 5, 6));
    EXPECT_THAT(drain(fast), ElementsAre(6));
    EXPECT_THAT(drain(slow), ElementsAre(3, 4, 5, 6));
    consumer again = consume("slow");
    EXPECT_THAT(drain(again), ElementsAre(3, 4, 5, 6)) << "nobody has missed anything";
}

TEST_F(StreamPruning, PassedByAllIgnoresForgottenConsumers)
{
    publish_many(6);
    consumer fast = consume("fast");
    consume("slow");
    db_.run(fast.save(5));
    db_.run(stream_.forget_consumer("slow"));
    EXPECT_EQ(prune({.passed_by_all = true}), 5U);
    db_.run(stream_.forget_consumer("fast"));
    EXPECT_EQ(prune({.passed_by_all = true}), 0U);
    EXPECT_THAT(left(), ElementsAre(6));
}

TEST_F(StreamPruning, EachCriterionAppliesIndependently)
{
    publish_many(6);
    consumer who = consume();
    db_.run(who.save(2));
    EXPECT_EQ(prune({.older_than = 10s, .keep = 5, .passed_by_all = true}), 2U);
    EXPECT_THAT(left(), ElementsAre(3, 4, 5, 6));
    EXPECT_EQ(prune({.keep = 1, .passed_by_all = true}), 3U);
    db_.advance(1min);
    EXPECT_EQ(prune({.older_than = 10s, .keep = 100}), 1U);
}

TEST_F(StreamPruning, RemovesMoreThanASlice)
{
    publish_many(1300);
    EXPECT_EQ(prune({.keep = 100}), 1200U);
    EXPECT_EQ(db_.run(stream_.first_offset()), 1201);
    db_.advance(1min);
    publish();
    EXPECT_EQ(prune({.older_than = 30s}), 100U);
    EXPECT_THAT(left(), ElementsAre(1301));
}

TEST_F(StreamPruning, RequiresACriterion)
{
    publish();
    EXPECT_EQ(code_of([&] { return stream_.prune({}); }), errc::invalid_argument);
    EXPECT_EQ(code_of([&] { return stream_.prune({.passed_by_all = false}); }),
              errc::invalid_argument);
    EXPECT_EQ(code_of([&] { return stream_.prune({.older_than = -1s}); }), errc::invalid_argument);
    EXPECT_THAT(left(), ElementsAre(1));
}

TEST_F(StreamPruning, DoesNotWakeAConsumerThatHasReadThePrunedEvents)
{
    publish_many(5);
    consumer who = consume();
    drain(who);
    auto wait = db_.launch(who.next());
    EXPECT_EQ(prune({.keep = 0}), 5U);
    EXPECT_FALSE(wait.is_done());
    publish();
    EXPECT_EQ(wait.result().offset, 6);
}

} // namespace
