#include "conformance/schedule/schedule_fixture.hpp"
#include "support/outcome_text.hpp"
#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"

#include <stdexcept>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using support::manual_database;
using ::testing::HasSubstr;

class Scheduler : public conformance::schedule_fixture {
protected:
    std::optional<enqueued_job> run_now(std::string_view name = "s")
    {
        return db_.run(scheduler_.run_now(name));
    }
};

TEST_F(Scheduler, EnqueuesAtTheOccurrenceAndNotBefore)
{
    add("s", "@every 10s");
    const auto running = serve();
    db_.advance(9'999ms);
    EXPECT_EQ(jobs(), 0U);
    db_.advance(1ms);
    EXPECT_EQ(jobs(), 1U);
    EXPECT_EQ(find("s").next_at, at(120));
    db_.advance(10s);
    EXPECT_EQ(jobs(), 2U);
    EXPECT_FALSE(running.is_done());
}

TEST_F(Scheduler, EnqueuesWithTheQueuePayloadAndOptionsOfTheSchedule)
{
    db_.run(scheduler_.add("s", "mail", "@every 10s", R"({"a":1})",
                           {.priority = 7, .expires_in = 60s, .max_attempts = 9}));
    const auto running = serve();
    db_.advance(10s);
    const list_page<job_info> all = db_.run(db_.database().queue("mail").list({}));
    ASSERT_EQ(all.size(), 1U);
    EXPECT_EQ(all.front().payload, R"({"a":1})");
    EXPECT_EQ(all.front().state, job_state::pending);
    EXPECT_EQ(all.front().priority, 7);
    EXPECT_EQ(all.front().run_at, at(110));
    EXPECT_EQ(all.front().max_attempts, 9);
    EXPECT_EQ(all.front().expires_at, at(170));
    EXPECT_EQ(all.front().created_at, at(110));
}

TEST_F(Scheduler, OccurrenceWakesAWaitingClaim)
{
    auto claiming = db_.launch(db_.database().queue("q").claim());
    add("s", "@every 10s");
    const auto running = serve();
    EXPECT_FALSE(claiming.is_done());
    db_.advance(10s);
    ASSERT_TRUE(claiming.is_done());
    EXPECT_EQ(claiming.result().payload(), "null");
}

TEST_F(Scheduler, NoticesChangesOfItsOwnDatabase)
{
    const auto running = serve();
    add("s", "@every 1h");
    db_.run(scheduler_.change("s", {.expression = "@every 10s"}));
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U);
    db_.run(scheduler_.pause("s"));
    db_.advance(30s);
    EXPECT_EQ(jobs(), 1U);
    db_.run(scheduler_.resume("s"));
    db_.settle();
    EXPECT_EQ(jobs(), 2U); // one for the whole pause
    db_.run(scheduler_.remove("s"));
    db_.advance(1h);
    EXPECT_EQ(jobs(), 2U);
}

TEST_F(Scheduler, MakesAtMostOneJobForAPauseAndKeepsItsRhythm)
{
    const clock::wall_time start = db_.now();
    add("interval", "@every 10s");
    add("cron", "*/10 * * * * *");
    add("once", "@every 10s", {.missed = missed_occurrences::once});
    add("ending", "*/10 * * * * *", {.ends_at = start + 35s});
    add("skipping", "@every 10s", {.missed = skip_after{1s}});
    add("not due", "@every 1h");
    const std::vector<std::string> names = conformance::names_of(db_.run(scheduler_.list()));
    for (const std::string& name : names) {
        db_.run(scheduler_.pause(name));
    }
    db_.advance(65s);
    for (const std::string& name : names) {
        EXPECT_TRUE(db_.run(scheduler_.resume(name)));
    }
    const auto running = serve();
    db_.settle();
    EXPECT_EQ(jobs(), 4U);
    for (const char* const name : {"interval", "cron", "once", "skipping"}) {
        EXPECT_EQ(find(name).next_at, start + 70s) << name;
    }
    EXPECT_FALSE(find("ending").next_at);
    EXPECT_EQ(find("not due").next_at, start + 1h);
}

TEST_F(Scheduler, SecondSchedulerTakesOverWhenTheFirstIsCancelled)
{
    add("s", "@every 10s");
    auto first = serve();
    const auto second = serve();
    first.cancel();
    db_.settle();
    EXPECT_NO_THROW(first.result());
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U);
}

TEST_F(Scheduler, LosesNoOccurrenceToACancellation)
{
    add("s", "@every 10s");
    auto first = serve();
    db_.clock().advance(10s);
    first.cancel(); // just before it ticks
    db_.settle();
    EXPECT_TRUE(first.is_done());
    const auto second = serve();
    EXPECT_EQ(jobs(), 1U);
}

TEST_F(Scheduler, EndsWithTheDatabase)
{
    add("s", "@every 10s");
    const auto running = serve();
    db_.run(db_.database().close());
    db_.settle();
    EXPECT_EQ(running.error(), errc::closed);
}

TEST_F(Scheduler, CatchesUpOnSixtyFourOccurrencesAndNoMore)
{
    add("s", "@every 1s");
    db_.advance(24h * 365 * 20);
    const auto running = serve();
    EXPECT_EQ(jobs(), 64U);
    EXPECT_EQ(find("s").next_at, at(100 + 20 * 365 * 86400 + 1));
    db_.advance(1s);
    EXPECT_EQ(jobs(), 65U);
}

TEST_F(Scheduler, CatchesUpOnMissedOccurrencesTogether)
{
    add("s", "@every 1s", {.missed = missed_occurrences::once});
    db_.advance(1h);
    const auto running = serve();
    EXPECT_EQ(jobs(), 1U);
    db_.advance(1s);
    EXPECT_EQ(jobs(), 2U);
}

TEST_F(Scheduler, LeavesMissedOccurrencesOut)
{
    add("s", "@every 1m", {.missed = skip_after{90s}});
    db_.advance(1h + 45s); // the last two moments were 45 s and 105 s ago
    const auto running = serve();
    EXPECT_EQ(jobs(), 1U);
    db_.advance(15s);
    EXPECT_EQ(jobs(), 2U);
}

TEST_F(Scheduler, SkipsAnOccurrenceWhileThePreviousJobIsLive)
{
    add("s", "@every 10s", {.overlap = overlap_policy::skip});
    const auto running = serve();
    db_.advance(10s);
    std::optional<job> first = db_.run(db_.database().queue("q").try_claim());
    ASSERT_TRUE(first);
    EXPECT_EQ(find("s").last_job_id, first->id());
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U);
    EXPECT_TRUE(db_.run(first->ack()));
    EXPECT_EQ(jobs(), 0U);
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U);
}

TEST_F(Scheduler, EndsASchedule)
{
    add("by time", "@every 10s", {.ends_at = at(120)});
    add("by number", "@every 10s", {.runs = 3});
    const auto running = serve();
    for (int i = 0; i < 10; ++i) {
        db_.advance(10s);
    }
    EXPECT_EQ(jobs(), 5U);
    EXPECT_EQ(find("by time").next_at, std::nullopt);
    EXPECT_EQ(find("by number").next_at, std::nullopt);
    EXPECT_EQ(find("by number").runs_left, 0);
    EXPECT_FALSE(db_.run(scheduler_.next_due()));
}

TEST_F(Scheduler, FiresOnceThoughTheClockIsSetBack)
{
    add("s", "@every 10s");
    const auto running = serve();
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U);
    db_.clock().set_wall(at(50));
    db_.advance(60s);
    EXPECT_EQ(jobs(), 1U);
    db_.advance(10s);
    EXPECT_EQ(jobs(), 2U);
}

TEST_F(Scheduler, NoticesThatTheClockIsSetForward)
{
    add("s", "CRON_TZ=UTC 0 12 * * *");
    const auto running = serve();
    db_.clock().set_wall(at(12 * 3600));
    db_.advance(60s); // a clock step triggers no alarm: within a minute, then
    EXPECT_EQ(jobs(), 1U);
    EXPECT_EQ(find("s").next_at, at(36 * 3600));
}

TEST_F(Scheduler, EnqueuesAJobByHandAndLeavesTheOccurrencesAlone)
{
    db_.run(scheduler_.add("s", "mail", "@every 10s", R"({"a":1})",
                           {.priority = 7, .expires_in = 60s, .max_attempts = 9, .runs = 2}));
    db_.advance(3s);
    const auto done = run_now();
    ASSERT_TRUE(done);
    EXPECT_TRUE(done->is_created());
    const std::optional<job_info> scheduled_job = db_.run(db_.database().find_job(done->id));
    ASSERT_TRUE(scheduled_job);
    EXPECT_EQ(scheduled_job->queue, "mail");
    EXPECT_EQ(scheduled_job->payload, R"({"a":1})");
    EXPECT_EQ(scheduled_job->run_at, at(103));
    EXPECT_EQ(scheduled_job->expires_at, at(163));
    EXPECT_EQ(find("s").next_at, at(110));
    EXPECT_EQ(find("s").runs_left, 2);
}

TEST_F(Scheduler, EnqueuesNothingByHandWithoutASchedule)
{
    EXPECT_EQ(run_now("none"), std::nullopt);
    EXPECT_EQ(jobs(), 0U);
}

TEST_F(Scheduler, ManualRunWorksForAPausedOrEndedSchedule)
{
    add("s", "@every 10s");
    db_.run(scheduler_.pause("s"));
    EXPECT_TRUE(run_now());
    EXPECT_TRUE(find("s").is_paused);
    add("over", "@every 10s", {.runs = 1});
    const auto running = serve();
    db_.advance(10s);
    EXPECT_EQ(find("over").next_at, std::nullopt);
    EXPECT_TRUE(run_now("over"));
    EXPECT_EQ(find("over").next_at, std::nullopt);
    EXPECT_EQ(find("over").runs_left, 0);
}

TEST_F(Scheduler, ManualRunWakesAWaitingClaim)
{
    add("s", "@every 10s");
    auto claiming = db_.launch(db_.database().queue("q").claim());
    db_.settle();
    const auto done = run_now();
    EXPECT_EQ(claiming.result().id(), done->id);
}

TEST_F(Scheduler, ManualRunObeysTheOverlapPolicy)
{
    add("s", "@every 10s", {.overlap = overlap_policy::skip});
    const auto first = run_now();
    const auto second = run_now();
    ASSERT_TRUE(second);
    EXPECT_EQ(support::outcome_text(*second), "skipped");
    EXPECT_EQ(second->id, first->id);
    const auto running = serve();
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U) << "the moment is left out, too";
    EXPECT_TRUE(db_.run(db_.database().queue("q").cancel(first->id)));
    EXPECT_TRUE(run_now()->is_created());
}

TEST_F(Scheduler, EnqueuesOneJobPerOccurrenceHoweverManySchedulersRun)
{
    add("shared", "@every 1s");
    add("own", "CRON_TZ=UTC * * * * * *");
    manual_database second = db_.beside();
    std::vector<support::operation<void>> all;
    for (int i = 0; i < 3; ++i) {
        all.push_back(db_.start(scheduler_.run()));
        all.push_back(second.start(second.database().scheduler().run()));
    }
    db_.settle();
    second.settle();
    for (int occurrence = 1; occurrence <= 20; ++occurrence) {
        db_.clock().advance(1s);
        for (int i = 0; i < 5; ++i) { // also the pauses between tries for the write lock
            db_.settle();
            second.advance(1ms);
        }
        ASSERT_EQ(jobs(), 2 * occurrence);
    }
}

TEST_F(Scheduler, GoesOnAfterARestart)
{
    add("s", "@every 10s");
    auto running = serve();
    db_.advance(9'999ms);
    db_.reopen(); // the moment before
    scheduler_ = db_.database().scheduler();
    running = serve();
    EXPECT_EQ(jobs(), 0U);
    db_.advance(1ms);
    EXPECT_EQ(jobs(), 1U);
    db_.reopen(); // the moment itself
    scheduler_ = db_.database().scheduler();
    running = serve();
    EXPECT_EQ(jobs(), 1U);
    db_.advance(9'999ms);
    EXPECT_EQ(jobs(), 1U);
    db_.advance(1ms);
    EXPECT_EQ(jobs(), 2U);
}

TEST_F(Scheduler, FiresOnTimeThoughTimePassesWhileItAsksTheDatabase)
{
    add("s", "@every 1s"); // more often than waiters poll without a reason
    for (int steps = 1; steps <= 16; ++steps) {
        auto running = db_.start(scheduler_.run());
        db_.poll(steps);
        db_.advance(1s);
        ASSERT_EQ(jobs(), steps);
        running.cancel();
        db_.settle();
    }
}

TEST_F(Scheduler, ChangingAScheduleWhileAnotherProcessFiresItLosesNoOccurrence)
{
    add("s", "@every 1s");
    manual_database second = db_.beside();
    const auto running = second.start(second.database().scheduler().run());
    second.settle();
    for (int occurrence = 1; occurrence <= 20; ++occurrence) {
        db_.clock().advance(1s);
        const std::string payload = std::to_string(occurrence);
        auto change = db_.start(scheduler_.change("s", {.payload = payload}));
        for (int i = 0; i < 5; ++i) {
            occurrence % 2 == 0 ? db_.settle() : second.settle();
            second.advance(1ms);
            db_.settle();
        }
        ASSERT_TRUE(change.result());
        ASSERT_EQ(jobs(), occurrence);
    }
}

TEST_F(Scheduler, EnqueuesByHandWithATransactionOrNotAtAll)
{
    add("s", "@every 10s");
    const auto undone = [&](transaction& tx) {
        EXPECT_TRUE(scheduler_.run_now(tx, "s"));
        EXPECT_FALSE(scheduler_.run_now(tx, "none"));
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_EQ(jobs(), 0U);
    EXPECT_FALSE(find("s").last_job_id);
    const auto done = [&](transaction& tx) { return scheduler_.run_now(tx, "s")->id; };
    const std::int64_t id = db_.run(db_.database().transaction(done));
    ASSERT_TRUE(find("s").last_job_id);
    EXPECT_EQ(find("s").last_job_id, id);
    EXPECT_EQ(jobs(), 1U);
}

TEST_F(Scheduler, EnqueuesNothingByHandInTheTransactionOfAnotherDatabase)
{
    support::manual_database another;
    const scheduler other_scheduler = another.database().scheduler();
    support::expect_refused_in(db_, "tx:",
                               {
                                   [&](transaction& tx) { other_scheduler.run_now(tx, "s"); },
                               });
}

TEST_F(Scheduler, ManualRunThatIsCancelledEarlyEnqueuesNothing)
{
    add("s", "@every 10s");
    auto running = db_.start(scheduler_.run_now("s"));
    running.cancel();
    db_.settle();
    EXPECT_TRUE(running.has_failed());
    EXPECT_EQ(jobs(), 0U);
}

} // namespace
