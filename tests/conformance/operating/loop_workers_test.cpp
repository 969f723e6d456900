// Claim loops in the worker registry, the totals and the history.

#include "conformance/findings.hpp"
#include "conformance/queue_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::support::at;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

class LoopWorker : public conformance::queue_fixture {
protected:
    std::vector<worker_info> workers() { return db_.run(db_.database().workers()); }
    work_totals totals() { return db_.run(db_.database().inspect()).queue_totals["q"]; }

    /// What `check` says of a job that nobody takes.
    std::vector<finding> findings_of_a_backlog()
    {
        db_.run(db_.database().queue("q").enqueue("1"));
        db_.advance(1h);
        return support::findings_of(db_);
    }
};

TEST_F(LoopWorker, RegistersAfterWaitingForTwoSecondsAndLeavesAfterAnIdleMinute)
{
    auto first = db_.launch(queue_.claim("mailer"));
    auto second = db_.launch(db_.database().queue("other").claim());
    db_.advance(1999ms);
    EXPECT_THAT(workers(), IsEmpty());
    db_.advance(1ms);
    ASSERT_THAT(workers(), SizeIs(1));
    const worker_info worker = workers().front();
    EXPECT_EQ(worker.name, "mailer");
    EXPECT_THAT(worker.queues, ElementsAre("other", "q"));
    EXPECT_EQ(worker.slots, 2U);
    EXPECT_EQ(worker.busy_slots, 0U);

    second.cancel();
    db_.pass(130s, 10s);
    EXPECT_THAT(workers().at(0).queues, ElementsAre("q"));
    first.cancel();
    db_.settle();
    db_.pass(59s, 1s);
    EXPECT_THAT(workers(), SizeIs(1));
    db_.advance(1s);
    EXPECT_THAT(workers(), IsEmpty());
}

TEST_F(LoopWorker, ShowsTheJobThatItHoldsUntilTheClose)
{
    enqueue();
    job held = claim();
    db_.advance(2s);
    ASSERT_THAT(workers(), SizeIs(1));
    EXPECT_EQ(workers().front().busy_slots, 1U);
    EXPECT_THAT(workers().front().jobs, SizeIs(1));
    held.ack();
    db_.reopen();
    EXPECT_THAT(workers(), IsEmpty());
    EXPECT_EQ(totals().finished, 1);
    EXPECT_EQ(totals().running.sum, 2s);
    EXPECT_THAT(findings_of_a_backlog(), Contains(Field(&finding::kind, finding_kind::no_worker)));
}

TEST_F(LoopWorker, CountsEachWayToEndAnAttempt)
{
    const auto waiting = db_.launch(db_.database().queue("other").claim());
    for (int count = 0; count != 6; ++count) {
        enqueue("1", {.max_attempts = count == 5 ? 1 : 3});
    }
    db_.run(claim().release());
    db_.run(claim().ack());
    db_.run(queue_.ack_many(db_.run(queue_.claim_many(1))));
    job held = claim();
    db_.run(db_.database().transaction([&](transaction& tx) { held.ack(tx); }));
    EXPECT_FALSE(db_.run(held.ack()));
    db_.run(claim().retry(1h));
    db_.run(claim().fail("broken"));
    EXPECT_EQ(claim().max_attempts(), 1); // dropped
    db_.settle();
    db_.advance(2s);

    const work_totals work = totals();
    EXPECT_EQ(work.finished, 3);
    EXPECT_EQ(work.retried, 1);
    EXPECT_EQ(work.dead, 2);
    EXPECT_EQ(work.unregistered, 0);
    EXPECT_EQ(workers().at(0).failed, 3);
    const work_history history = db_.run(db_.database().history());
    ASSERT_THAT(history.all_queues, SizeIs(1));
    EXPECT_EQ(history.all_queues.begin()->second.work.finished, 3);
}

TEST_F(LoopWorker, IsOneForEachTransportAndReportsTheErrorOfANack)
{
    const transport chat = db_.database().transport({.prefix = "chat"});
    const auto idle = db_.launch(db_.database().transport({.prefix = "mail"}).claim());
    for (const char* const group : {"a", "b", "c"}) {
        db_.run(chat.publish(group, "1"));
    }
    db_.run(db_.run(chat.claim()).ack());
    db_.run(db_.run(chat.claim()).nack(1h, "no answer"));
    db_.run(db_.run(chat.claim()).nack(1h));
    const auto waiting = db_.launch(chat.claim());
    db_.advance(2s);

    EXPECT_THAT(workers(), ::testing::UnorderedElementsAre(Field(&worker_info::transport, "chat"),
                                                           Field(&worker_info::transport, "mail")));
    const work_totals work = db_.run(db_.database().inspect()).transport_totals["chat"];
    EXPECT_EQ(work.finished, 1);
    EXPECT_EQ(work.retried, 1);
    EXPECT_EQ(db_.run(chat.peek("b")).value().last_error, "no answer");
}

TEST_F(LoopWorker, OfAShortProgramAddsItsCountsAtTheCloseAndIsNotExpectedAgain)
{
    enqueue();
    claim().ack();
    db_.reopen();
    EXPECT_THAT(workers(), IsEmpty());
    EXPECT_EQ(totals().finished, 1);
    EXPECT_EQ(totals().unregistered, 1);
    const std::vector<finding> findings = findings_of_a_backlog();
    EXPECT_THAT(findings, Contains(Field(&finding::kind, finding_kind::backlog)));
    EXPECT_THAT(findings, Not(Contains(Field(&finding::kind, finding_kind::no_worker))));
}

TEST_F(LoopWorker, CountsWorkThatIsTooRareToRegister)
{
    for (int count = 1; count != 4; ++count) {
        enqueue();
        db_.run(claim().ack());
        db_.pass(10s, 1s);
        EXPECT_EQ(totals().finished, count);
        EXPECT_THAT(workers(), IsEmpty());
    }
}

TEST_F(LoopWorker, DoesNotRegisterForClaimsThatNeitherWaitNorGetAJob)
{
    const std::size_t alarms = db_.clock().alarms();
    for (int count = 0; count != 30; ++count) {
        EXPECT_TRUE(is_empty());
        db_.advance(100ms);
    }
    EXPECT_THAT(workers(), IsEmpty());
    EXPECT_EQ(db_.clock().alarms(), alarms);
}

TEST_F(LoopWorker, WritesOnceAMinuteWhileItPollsInVain)
{
    const auto poll = [](queue source) -> asio::awaitable<void> {
        while (!co_await source.claim_within(1s)) {
        }
    };
    const auto polling = db_.launch(poll(queue_));
    db_.pass(2s, 1s);
    for (const int second : {102, 162}) {
        db_.pass(59s, 1s);
        EXPECT_EQ(workers().at(0).last_heartbeat, at(second));
        db_.advance(1s);
    }
}

TEST_F(LoopWorker, ReportsNothingIfTheDatabaseIsToldSo)
{
    database_options options = support::manual_database::quick();
    options.report_status = false;
    support::manual_database device = db_.beside(options);
    enqueue();
    job held = device.run(device.database().queue("q").claim());
    device.pass(5s, 1s);
    EXPECT_THAT(workers(), IsEmpty());
    held.ack();
    device.reopen();
    EXPECT_EQ(totals().finished, 0);
}

} // namespace
