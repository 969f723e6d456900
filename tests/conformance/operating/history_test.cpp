#include "conformance/worker/handler_fixtures.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Key;
using ::testing::SizeIs;

class WorkHistory : public conformance::worker_lease_fixture {
protected:
    WorkHistory() { go_to(0s); }

    void go_to(std::chrono::seconds offset) { db_.clock().set_wall(midnight_ + offset); }

    /// Runs a worker until it has handled these jobs. Those of the kind "bad" fail.
    void work_on(const std::vector<std::string>& kinds, const std::string& queue_name = "q")
    {
        const queue source = db_.database().queue(queue_name);
        for (const std::string& kind : kinds) {
            db_.run(source.enqueue(R"({"kind":")" + kind + R"(","payload":1})"));
        }
        const auto handler = [](job& held) -> asio::awaitable<void> {
            if (held.payload().find("bad") != std::string::npos) {
                throw permanent_failure("no");
            }
            co_return;
        };
        auto run = db_.launch(skein::run(source, handler));
        stop(run);
    }

    work_history history_over(history_span span = history_span::hour)
    {
        const std::vector<std::string> asked{"q", "q"};
        return db_.run(
            db_.database().history({.span = span, .queues = asked, .includes_kinds = true}));
    }

    /// Lists the finished attempts of each interval, as "interval:count".
    std::string finished_over(history_span span)
    {
        const work_history found = history_over(span);
        std::string listed;
        for (const auto& [number, point] : found.queues.at("q").total) {
            listed += (listed.empty() ? "" : " ") + std::to_string(number) + ':' +
                      std::to_string(point.work.finished);
        }
        return listed;
    }

    const clock::wall_time midnight_ = support::at(std::int64_t{21'000} * 86400);
};

TEST_F(WorkHistory, HasNoPointsWhileWorkersAreIdle)
{
    EXPECT_THAT(history_over().queues.at("q").total, IsEmpty());
    auto run = start_waiting(0, {});
    db_.pass(3min, 30s);
    stop(run);
    EXPECT_THAT(history_over().all_queues, IsEmpty());
}

TEST_F(WorkHistory, CountsAttemptsForEachKindEachQueueAndAllQueues)
{
    enqueue("7");
    enqueue(R"({"payload": 1, "kind": "a"})");
    go_to(10s);
    work_on({"a", "bad", R"(\"\u0000%41)"});
    work_on({"a"}, "other");
    const work_history found = history_over();
    EXPECT_EQ(found.begin, midnight_ - 59min);
    EXPECT_EQ(found.all_queues.at(59).work.finished, 5);
    ASSERT_THAT(found.queues, ElementsAre(Key("q")));
    const source_history& own = found.queues.at("q");
    EXPECT_EQ(own.total.at(59).work.finished, 4);
    EXPECT_EQ(own.total.at(59).work.waiting.sum, 20s);
    EXPECT_EQ(own.total.at(59).work.running.counts.front(), 5);
    ASSERT_THAT(own.kinds, ElementsAre(Key(std::string("\"\0%41", 5)), Key("a"), Key("bad")));
    EXPECT_EQ(own.kinds.at("a").at(59).work.finished, 2);
    EXPECT_EQ(own.kinds.at("bad").at(59).work.dead, 1);
}

TEST_F(WorkHistory, CountsMessagesApartFromJobs)
{
    const transport messages = db_.database().transport();
    db_.run(messages.publish("g", "1"));
    const auto handler = [](message&) -> asio::awaitable<void> { co_return; };
    auto run = db_.launch(skein::run(messages, handler));
    stop(run);
    const std::vector<std::string> asked{"harel"};
    const work_history found = db_.run(db_.database().history({.transports = asked}));
    EXPECT_EQ(found.transports.at("harel").total.at(59).work.finished, 1);
    EXPECT_THAT(found.all_queues, IsEmpty());
}

TEST_F(WorkHistory, RollsUpWithoutLosingWorkAndEndsAfterAMonth)
{
    work_on({"a"});
    go_to(1min);
    work_on({"a", "a"});
    EXPECT_EQ(finished_over(history_span::hour), "58:1 59:2");
    go_to(2h);
    work_on({"a"});
    EXPECT_EQ(finished_over(history_span::day), "87:3 95:1");
    go_to(29 * 24h);
    work_on({"a"});
    EXPECT_EQ(finished_over(history_span::month), "3:4 119:1");

    go_to(2h); // a look from the past shows which rows are still stored
    EXPECT_EQ(finished_over(history_span::day), "");
    EXPECT_EQ(finished_over(history_span::month), "119:4");
    go_to(31 * 24h);
    work_on({"a"}, "other");
    go_to(2h);
    EXPECT_EQ(finished_over(history_span::month), "");
}

TEST_F(WorkHistory, KeepsFiftyKindsInAnIntervalAndCountsAllInTheTotal)
{
    const auto work_on_thirty = [&](const std::string& stem) {
        std::vector<std::string> kinds;
        for (int number = 0; number != 30; ++number) {
            kinds.push_back(stem + std::to_string(number));
        }
        work_on(kinds);
    };
    work_on({std::string(101, 'x')});
    EXPECT_THAT(history_over().queues.at("q").kinds, IsEmpty());
    work_on_thirty("a");
    work_on_thirty("b");
    EXPECT_THAT(history_over().queues.at("q").kinds, SizeIs(50));
    go_to(1min);
    work_on_thirty("c");
    go_to(2h);
    work_on({"a"}, "other");
    EXPECT_THAT(history_over(history_span::day).queues.at("q").kinds, SizeIs(50));
    EXPECT_EQ(finished_over(history_span::day), "87:91");
}

TEST_F(WorkHistory, CountsTheBacklogBehindABusyHandlerAndKeepsItsPeak)
{
    auto run = start_waiting(3, {.concurrency = 1});
    db_.advance(2s);
    EXPECT_EQ(history_over().queues.at("q").total.at(59).backlog, 2U);
    enqueue("1", {.due = 5s});
    enqueue("1", {.due = 24h});
    db_.pass(60s, 5s);
    EXPECT_EQ(history_over().queues.at("q").total.at(59).backlog, 3U);
    gate_.open();
    db_.settle();
    stop(run);
    go_to(2h);
    work_on({"a"});
    EXPECT_EQ(history_over(history_span::day).all_queues.at(87).backlog, 3U);
    EXPECT_FALSE(history_over(history_span::day).all_queues.at(87).is_backlog_capped);
}

TEST_F(WorkHistory, SaysWhenItHasStoppedCountingABacklog)
{
    const std::vector<new_job> backlog(10'005, new_job("1"));
    db_.run(queue_.enqueue_many(backlog));
    auto run = start_waiting(0, {.concurrency = 1});
    db_.advance(2s);
    const history_point point = history_over().all_queues.at(59);
    EXPECT_EQ(point.backlog, 10'000U);
    EXPECT_TRUE(point.is_backlog_capped);
    run.cancel();
    db_.settle();
    gate_.open();
    db_.settle();
}

TEST_F(WorkHistory, SurvivesAClockThatIsUnsetOrHoursBehind)
{
    work_on({"a"});
    db_.clock().set_wall(support::at(100));
    work_on({"a"}, "unset");
    go_to(-5h);
    work_on({"a"}, "behind");
    go_to(0s);
    EXPECT_EQ(finished_over(history_span::hour), "59:1");
    EXPECT_THAT(history_over(history_span::month).all_queues, ElementsAre(Key(118U), Key(119U)));
}

TEST_F(WorkHistory, DropsTheRowsOfAClockThatWasFarAhead)
{
    go_to(400 * 24h);
    work_on({"a"});
    EXPECT_EQ(finished_over(history_span::hour), "59:1");
    go_to(0s);
    work_on({"a"}, "other");
    go_to(400 * 24h);
    EXPECT_EQ(finished_over(history_span::month), "");
}

} // namespace
