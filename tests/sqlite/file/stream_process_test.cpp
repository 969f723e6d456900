#include "support/event_lines.hpp"
#include "support/other_process.hpp"
#include "support/skein_process.hpp"
#include "support/statement_counter.hpp"
#include "support/topic_fixture.hpp"

#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::child;

using support::offsets_of;
using support::other_process;
using ::testing::ElementsAre;

class StreamAcrossProcesses : public support::topic_fixture {
protected:
    /// The offsets that a worker handles until it is killed: after this many, or after the last
    /// one.
    [[nodiscard]] support::numbers offsets_until_killed(std::size_t max_count,
                                                        std::int64_t end) const
    {
        const child worker = support::start_process("stream.work", db_.path());
        support::numbers all;
        while (all.size() < max_count && (all.empty() || all.back() != end)) {
            all.push_back(std::stoll(worker->read_line().value()));
        }
        for (const std::string& line : last_words_of(*worker)) {
            all.push_back(std::stoll(line));
        }
        return all;
    }
};

TEST_F(StreamAcrossProcesses, OffsetsFollowTheCommitsSoThatAReaderMissesNone)
{
    publish();
    db_.run(stream_.prune({.keep = 0}));
    constexpr int count = 1500;
    const std::string many = std::to_string(count);
    std::vector<child> all;
    all.push_back(
        support::start_process("stream.consume", db_.path(), {std::to_string(2 * count)}));
    all.push_back(support::start_process("stream.publish", db_.path(), {many, "one"}));
    all.push_back(support::start_process("stream.publish", db_.path(), {many, "two"}));
    support::let_go(all);
    EXPECT_EQ(support::events_in_order(*all.front()),
              (std::map<std::string, int>{{"one", count}, {"two", count}}));
    support::said_by(all);
}

TEST_F(StreamAcrossProcesses, EventsOfPlainSqlReachAConsumer)
{
    consumer who = consume();
    auto wait = db_.launch(who.next_many(10));
    other_process other(db_.path());
    other.sql("BEGIN IMMEDIATE; INSERT INTO _honker_stream (topic, key, payload, created_at)"
              " VALUES ('orders', 'k', '{\"a\": 1}', unixepoch()), ('payments', NULL, '2', 7),"
              " ('orders', NULL, '3', 77); COMMIT");
    db_.advance(1ms);
    ASSERT_TRUE(wait.is_done());
    const std::vector<stream_event> events = wait.result();
    ASSERT_THAT(offsets_of(events), ElementsAre(1, 3));
    EXPECT_EQ(events[0].key, "k");
    EXPECT_EQ(events[0].payload, "{\"a\": 1}");
    EXPECT_EQ(events[1].key, std::nullopt);
    EXPECT_EQ(events[1].created_at.time_since_epoch(), 77s);
}

TEST_F(StreamAcrossProcesses, EventsAndOffsetsReachPlainSql)
{
    db_.run(stream_.publish(R"({"a": 1})", {.key = "k"}));
    publish("2");
    db_.run(consume().save(1));
    other_process other(db_.path());
    EXPECT_THAT(other.sql("SELECT offset, topic, key, payload, created_at FROM _honker_stream"
                          " WHERE topic = 'orders' AND offset > 0 ORDER BY offset"),
                ElementsAre("1|orders|k|{\"a\": 1}|100", "2|orders|NULL|2|100"));
    EXPECT_THAT(other.sql("SELECT * FROM _honker_stream_consumers"), ElementsAre("c|orders|1"));
}

TEST_F(StreamAcrossProcesses, AnOffsetThatPlainSqlHasSavedIsResumed)
{
    publish_many(3);
    other_process other(db_.path());
    other.sql("INSERT INTO _honker_stream_consumers (name, topic, offset)"
              " VALUES ('c', 'orders', 2)");
    consumer who = consume();
    EXPECT_THAT(drain(who), ElementsAre(3));
    EXPECT_TRUE(db_.run(who.save()));
    EXPECT_THAT(other.sql("SELECT offset FROM _honker_stream_consumers"), ElementsAre("3"));
}

TEST_F(StreamAcrossProcesses, ConsumerReportsEventsThatPlainSqlHasRemoved)
{
    publish_many(3);
    consumer who = consume();
    other_process other(db_.path());
    other.sql("DELETE FROM _honker_stream WHERE offset <= 2");
    EXPECT_THROW(db_.run(who.next()), lagged);
    EXPECT_THAT(drain(who), ElementsAre(3));
}

TEST_F(StreamAcrossProcesses, AConsumerStillGetsWhatIsRemovedWhileItReads)
{
    publish_many(3);
    consumer who = consume();
    other_process other(db_.path());
    bool is_removed = false;
    support::statement_counter statements(db_.handle());
    statements.when_finished("_skein_removed_entries", [&] {
        if (!std::exchange(is_removed, true)) {
            other.sql("DELETE FROM _honker_stream WHERE offset <= 2");
        }
    });
    EXPECT_THAT(offsets_of(db_.run(who.next_many(10))), ElementsAre(1, 2, 3));
    EXPECT_TRUE(is_removed);
}

TEST_F(StreamAcrossProcesses, NothingIsLostByKillsWithAutomaticSaving)
{
    constexpr int count = 3000;
    publish_many(count);
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    std::int64_t last = 0;
    int repeated = 0;
    int kills = 0;
    // Where a process cannot run ahead of its reader, it needs longer to save a page.
    for (std::size_t fruitless = 0; last < count; ++kills) {
        const support::numbers handled =
            offsets_until_killed(1 + chance() % 50 + 50 * fruitless, count);
        ASSERT_FALSE(handled.empty());
        const std::int64_t first = handled.front();
        ASSERT_LE(first, last + 1) << "lost";
        ASSERT_GT(first, last - 100) << "more was repeated than one page";
        fruitless = handled.back() <= last ? fruitless + 1 : 0;
        for (std::size_t index = 1; index < handled.size(); ++index) {
            ASSERT_EQ(handled[index], handled[index - 1] + 1);
        }
        repeated += first <= last ? 1 : 0;
        last = std::max(last, handled.back());
    }
    EXPECT_EQ(last, count);
    EXPECT_GT(kills, 10);
    EXPECT_GT(repeated, 0) << "nobody died between handing out and saving";
}

} // namespace
