#include "conformance/findings.hpp"
#include "conformance/worker/handler_fixtures.hpp"
#include "support/refusal.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::support::at;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class WorkerRegistry : public conformance::worker_lease_fixture {
protected:
    std::vector<worker_info> workers() { return db_.run(db_.database().workers()); }
    work_totals totals() { return db_.run(db_.database().inspect()).queue_totals["q"]; }
};

TEST_F(WorkerRegistry, ListsAnIdleWorkerUntilItStops)
{
    EXPECT_THAT(workers(), IsEmpty());
    auto run = start_waiting(0, {.concurrency = 4});
    ASSERT_THAT(workers(), SizeIs(1));
    const worker_info worker = workers().front();
    EXPECT_EQ(worker.name, worker.host + ':' + std::to_string(worker.pid));
    EXPECT_GT(worker.pid, 0);
    EXPECT_EQ(worker.version, SKEIN_VERSION_STRING);
    EXPECT_THAT(worker.queues, ElementsAre("q"));
    EXPECT_EQ(worker.slots, 4U);
    EXPECT_EQ(worker.started_at, at(100));
    EXPECT_TRUE(worker.is_alive);

    const named_lock lock = db_.database().lock("l");
    const auto guard = db_.run(lock.try_acquire());
    EXPECT_TRUE(db_.run(lock.holder())->owner.starts_with(worker.name + '#'));
    stop(run);
    EXPECT_THAT(workers(), IsEmpty());
}

TEST_F(WorkerRegistry, GetsOneWriteAMinuteFromAnIdleWorker)
{
    auto run = start_waiting(0, {});
    for (const int second : {100, 160, 220}) {
        db_.pass(59s, 1s);
        EXPECT_EQ(workers().at(0).last_heartbeat, at(second));
        db_.advance(1s);
    }
    stop(run);
}

TEST_F(WorkerRegistry, StoresAllReportsThatAreDueTogether)
{
    auto first = start_waiting(0, {.worker = "a"});
    auto second = start_waiting(0, {.worker = "b"});
    auto third = start_waiting(0, {.worker = "c"});
    db_.advance(60s);
    ASSERT_THAT(workers(), SizeIs(3));
    for (const worker_info& worker : workers()) {
        EXPECT_EQ(worker.last_heartbeat, at(160)) << worker.name;
    }
    stop(first);
    stop(second);
    stop(third);
}

TEST_F(WorkerRegistry, ShowsTheJobsAndSlotsOfEachWorker)
{
    auto busy = start_waiting(2, {.worker = "a"});
    auto idle = start_waiting(0, {.worker = "b"});
    db_.advance(2s);
    EXPECT_THAT(conformance::ids_of(workers().at(0).jobs), ElementsAre(1, 2));
    EXPECT_EQ(workers().at(0).busy_slots, 2U);
    EXPECT_THAT(workers().at(1).jobs, IsEmpty());
    gate_.open();
    db_.settle();
    db_.advance(2s);
    EXPECT_EQ(workers().at(0).busy_slots, 0U);
    EXPECT_EQ(workers().at(0).finished, 2);
    stop(busy);
    stop(idle);
}

TEST_F(WorkerRegistry, MarksASilentWorkerAsDeadAndThenRemovesIt)
{
    auto run = start_waiting(1, {.visibility = 5min});
    support::manual_database observer = db_.beside(); // only this one runs from now on
    const auto listed = [&] { return observer.run(observer.database().workers()); };
    observer.advance(90s);
    EXPECT_TRUE(listed().at(0).is_alive);
    observer.advance(1s);
    EXPECT_FALSE(listed().at(0).is_alive);
    EXPECT_THAT(listed().at(0).jobs, SizeIs(1));
    EXPECT_THAT(observer.run(observer.database().explain_job(1)).reasons.at(0).what,
                HasSubstr("which last reported 91 s ago"));
    observer.advance(1h);
    EXPECT_THAT(listed(), IsEmpty());
    gate_.open();
    stop(run);
}

/// Handlers that ignore their cancellation, and have outlasted their time limit.
class HungHandler : public WorkerRegistry {
protected:
    support::operation<void> start_hung(std::size_t jobs)
    {
        for (std::size_t count = 0; count != jobs; ++count) {
            enqueue();
        }
        const auto handler = [this](job&) -> asio::awaitable<void> {
            co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
            co_await gate_.pass();
        };
        auto run = start(handler, {.concurrency = jobs, .worker = "w", .time_limit = 1s});
        db_.pass(10s, 1s);
        return run;
    }

    std::vector<finding> findings() { return diagnose(db_.run(db_.database().inspect())); }
};

TEST_F(HungHandler, IsNamedByTheRegistryAndByCheckUntilItEnds)
{
    auto run = start_hung(1);
    EXPECT_THAT(workers().at(0).hung_handlers, ElementsAre("job 1 of 'q'"));
    ASSERT_THAT(findings(), SizeIs(1));
    const finding problem = findings().front();
    EXPECT_EQ(problem.level, log_level::warning);
    EXPECT_EQ(problem.subject, finding_subject::worker);
    EXPECT_EQ(
        problem.what,
        "the worker \"w\" has handlers that keep running after their cancellation: job 1 of 'q'");
    gate_.open();
    db_.settle();
    db_.advance(2s);
    EXPECT_THAT(workers().at(0).hung_handlers, IsEmpty());
    EXPECT_THAT(findings(), IsEmpty());
    stop(run);
}

TEST_F(HungHandler, IsNamedInTheExplanationOfItsJob)
{
    auto run = start_hung(1);
    const job_reason reason = db_.run(db_.database().explain_job(1)).reasons.at(0);
    EXPECT_EQ(reason.kind, reason_kind::running);
    EXPECT_THAT(reason.what, HasSubstr("its handler has not ended after its cancellation"));
    EXPECT_THAT(reason.advice, HasSubstr("restart the worker's process"));
    gate_.open();
    stop(run);
}

TEST_F(HungHandler, AtMostTenAreReportedPerWorker)
{
    auto run = start_hung(12);
    EXPECT_THAT(workers().at(0).hung_handlers, SizeIs(10));
    gate_.open();
    stop(run);
}

TEST_F(WorkerRegistry, KeepsTheTotalsOfWorkersThatHaveStopped)
{
    for (const int round : {1, 2}) {
        for (const char* const way : {"0", "1", "2", "3", "4"}) {
            enqueue(way);
        }
        auto run = start_retrying(conformance::act);
        stop(run);
        EXPECT_EQ(totals().finished, 2 * round) << "one handler has acknowledged its job itself";
        EXPECT_EQ(totals().retried, round);
        EXPECT_EQ(totals().dead, round);
    }
}

TEST_F(WorkerRegistry, MeasuresHowLongJobsWaitAndRun)
{
    enqueue();
    db_.advance(60s);
    auto run = start_waiting(0, {});
    db_.advance(250ms);
    gate_.open();
    stop(run);
    EXPECT_EQ(totals().waiting.sum, 60s);
    EXPECT_THAT(totals().waiting.counts, ElementsAre(0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0));
    EXPECT_EQ(totals().running.sum, 250ms);
    EXPECT_THAT(totals().running.counts, ElementsAre(0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0));
}

TEST_F(WorkerRegistry, CanBeSwitchedOff)
{
    gate_.open();
    auto run = start_waiting(1, {.report_status = false});
    EXPECT_THAT(workers(), IsEmpty());
    stop(run);
    enqueue("0");
    db_.run(skein::testing::drain(queue_, conformance::act));
    EXPECT_EQ(totals().finished, 0);
}

TEST_F(WorkerRegistry, KeepsNamesByteForByte)
{
    const std::string name = std::string("a\0\xff%41\"", 7) + std::string(900, 'x');
    queue_ = db_.database().queue(name);
    auto run = start_waiting(1, {.worker = name});
    EXPECT_EQ(workers().at(0).name, name);
    EXPECT_THAT(workers().at(0).queues, ElementsAre(name));
    EXPECT_THAT(workers().at(0).jobs, SizeIs(1));
    gate_.open();
    stop(run);
    EXPECT_EQ(db_.run(db_.database().inspect()).queue_totals[name].finished, 1);
}

class Thresholds : public conformance::worker_lease_fixture {
protected:
    std::vector<std::string> check(const check_options& options = {})
    {
        std::vector<std::string> lines;
        for (const finding& problem : support::findings_of(db_, options)) {
            if (problem.subject != finding_subject::database) {
                lines.push_back(to_string(problem.level) + ": " + problem.what);
            }
        }
        EXPECT_EQ(diagnose(db_.run(db_.database().inspect()), options).size(), lines.size());
        return lines;
    }
};

TEST_F(Thresholds, DistinguishABacklogFromAQueueWithoutWorkers)
{
    const skein::queue urgent = db_.database().queue("urgent");
    db_.run(urgent.enqueue("1"));
    enqueue();
    const auto handler = [this](job&) { return gate_.pass(); };
    auto run = db_.launch(skein::run(queue_choice{urgent, queue_}, handler, {.concurrency = 1}));
    db_.pass(10min, 1min);
    EXPECT_THAT(check(), IsEmpty());
    db_.advance(1s);
    EXPECT_THAT(check(), ElementsAre("warning: the queue \"q\" has a backlog of 1 job: a job has "
                                     "waited for 10 min (1 worker, 1 of 1 slot in use)"));
    EXPECT_THAT(check({.max_job_age = 1min}), ElementsAre(HasSubstr("error: ")));
    EXPECT_THAT(check({.max_job_age = duration::max()}), IsEmpty());
    gate_.open();
    stop(run);
}

TEST_F(Thresholds, LowerTheSeverityOfABacklogCausedByASetting)
{
    db_.run(queue_.replace_settings({.concurrency = 1}));
    enqueue();
    enqueue();
    const auto handler = [this](job&) { return gate_.pass(); };
    auto run = db_.launch(skein::run(queue_, handler, {.concurrency = 4}));
    db_.pass(10s, 1s);
    EXPECT_THAT(
        check({.max_job_age = 5s}),
        ElementsAre("warning: the queue \"q\" has a backlog of 1 job behind its limit of 1: a "
                    "job has waited for 10 s"));
    db_.run(queue_.replace_settings({.rate = paced(1, 1h)}));
    enqueue();
    db_.pass(11s, 1s);
    EXPECT_THAT(check({.max_job_age = 1s}),
                ElementsAre(HasSubstr("warning: the queue \"q\" has a backlog of 1 job behind its "
                                      "rate of 1/h")));
    gate_.open();
    stop(run);
}

TEST_F(Thresholds, ApplyToSchedulesConsumersAndDeadLetters)
{
    const skein::stream events = db_.database().stream("t");
    db_.run(events.consumer("c"));
    db_.run(events.publish("1"));
    db_.run(db_.database().scheduler().add("s", "q", "@every 1m", "1"));
    enqueue();
    db_.run(claim().fail("no"));
    db_.advance(2min);
    EXPECT_THAT(check(), ElementsAre("info: 1 dead letter in the queue \"q\""));
    db_.advance(18min);
    EXPECT_THAT(check(),
                ElementsAre("error: the schedule \"s\" is overdue by 19 min",
                            "warning: the consumer \"c\" is 20 min behind the stream \"t\"",
                            HasSubstr("info: ")));
    EXPECT_THAT(check({.max_consumer_lag = 1h, .max_schedule_delay = 1h, .max_dead_letters = 0}),
                ElementsAre(HasSubstr("error: 1 dead letter")));
    support::expect_refused("max_consumer_lag", [&] { check({.max_consumer_lag = -1s}); });
}

} // namespace
