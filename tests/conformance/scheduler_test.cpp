#include "conformance/schedule_suite.hpp"
#include "support/outcome_text.hpp"

#include <string_view>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;

template <class Engine>
class Scheduler : public conformance::schedule_suite<Engine> {
protected:
    std::optional<enqueued_job> run_now(std::string_view name = "s")
    {
        return this->run(this->scheduler_.run_now(name));
    }
};

TYPED_TEST_SUITE(Scheduler, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(Scheduler, EnqueuesAtTheMomentAndNotBefore)
{
    this->add("s", "@every 10s");
    const auto running = this->serve();
    this->advance(9'999ms);
    EXPECT_EQ(this->jobs(), 0U);
    this->advance(1ms);
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_EQ(this->find("s").next_at, at(120));
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 2U);
    EXPECT_FALSE(running.is_done());
}

TYPED_TEST(Scheduler, EnqueuesWhatTheScheduleSays)
{
    this->run(this->scheduler_.add("s", "mail", "@every 10s", R"({"a":1})",
                                   {.priority = 7, .expires_in = 60s, .max_attempts = 9}));
    const auto running = this->serve();
    this->advance(10s);
    const list_page<job_info> all = this->run(this->engine().queue("mail").list({}));
    ASSERT_EQ(all.size(), 1U);
    EXPECT_EQ(all.front().payload, R"({"a":1})");
    EXPECT_EQ(all.front().state, job_state::pending);
    EXPECT_EQ(all.front().priority, 7);
    EXPECT_EQ(all.front().run_at, at(110));
    EXPECT_EQ(all.front().max_attempts, 9);
    EXPECT_EQ(all.front().expires_at, at(170));
    EXPECT_EQ(all.front().created_at, at(110));
}

TYPED_TEST(Scheduler, GivesTheJobToWhoeverWaitsForIt)
{
    auto claiming = this->start(this->engine().queue("q").claim());
    this->add("s", "@every 10s");
    const auto running = this->serve();
    EXPECT_FALSE(claiming.is_done());
    this->advance(10s);
    ASSERT_TRUE(claiming.is_done());
    EXPECT_EQ(claiming.result().payload(), "null");
}

TYPED_TEST(Scheduler, HeedsChangesOfItsOwnDatabase)
{
    const auto running = this->serve();
    this->add("s", "@every 1h");
    this->run(this->scheduler_.update("s", {.expression = "@every 10s"}));
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U);
    this->run(this->scheduler_.pause("s"));
    this->advance(30s);
    EXPECT_EQ(this->jobs(), 1U);
    this->run(this->scheduler_.resume("s"));
    this->settle();
    EXPECT_EQ(this->jobs(), 4U); // the moments of the pause
    this->run(this->scheduler_.remove("s"));
    this->advance(1h);
    EXPECT_EQ(this->jobs(), 4U);
}

TYPED_TEST(Scheduler, IsTakenOverWhenOneIsCancelled)
{
    this->add("s", "@every 10s");
    auto first = this->serve();
    const auto second = this->serve();
    first.cancel();
    this->settle();
    EXPECT_NO_THROW(first.result());
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U);
}

TYPED_TEST(Scheduler, LosesNoMomentToACancellation)
{
    this->add("s", "@every 10s");
    auto first = this->serve();
    this->clock_->advance(10s);
    first.cancel(); // just before it ticks
    this->settle();
    EXPECT_TRUE(first.is_done());
    const auto second = this->serve();
    EXPECT_EQ(this->jobs(), 1U);
}

TYPED_TEST(Scheduler, EndsWithTheDatabase)
{
    this->add("s", "@every 10s");
    const auto running = this->serve();
    this->run(this->engine().close());
    this->settle();
    EXPECT_EQ(running.error(), errc::closed);
}

TYPED_TEST(Scheduler, MakesUpForSixtyFourMomentsAndNoMore)
{
    this->add("s", "@every 1s");
    this->advance(24h * 365 * 20);
    const auto running = this->serve();
    EXPECT_EQ(this->jobs(), 64U);
    EXPECT_EQ(this->find("s").next_at, at(100 + 20 * 365 * 86400 + 1));
    this->advance(1s);
    EXPECT_EQ(this->jobs(), 65U);
}

TYPED_TEST(Scheduler, MakesUpForMissedMomentsTogether)
{
    this->add("s", "@every 1s", {.missed = missed_moments::once});
    this->advance(1h);
    const auto running = this->serve();
    EXPECT_EQ(this->jobs(), 1U);
    this->advance(1s);
    EXPECT_EQ(this->jobs(), 2U);
}

TYPED_TEST(Scheduler, LeavesMissedMomentsOut)
{
    this->add("s", "@every 1m", {.missed = missed_moments::skip, .grace = 90s});
    this->advance(1h + 45s); // the last two moments were 45 s and 105 s ago
    const auto running = this->serve();
    EXPECT_EQ(this->jobs(), 1U);
    this->advance(15s);
    EXPECT_EQ(this->jobs(), 2U);
}

TYPED_TEST(Scheduler, LeavesAMomentOutWhileItsLastJobIsThere)
{
    this->add("s", "@every 10s", {.skips_overlap = true});
    const auto running = this->serve();
    this->advance(10s);
    std::optional<job> first = this->run(this->engine().queue("q").try_claim());
    ASSERT_TRUE(first);
    EXPECT_EQ(this->find("s").last_job_id, first->id());
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_TRUE(this->run(first->ack()));
    EXPECT_EQ(this->jobs(), 0U);
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U);
}

TYPED_TEST(Scheduler, EndsASchedule)
{
    this->add("by time", "@every 10s", {.ends_at = at(120)});
    this->add("by number", "@every 10s", {.runs = 3});
    const auto running = this->serve();
    for (int i = 0; i < 10; ++i) {
        this->advance(10s);
    }
    EXPECT_EQ(this->jobs(), 5U);
    EXPECT_EQ(this->find("by time").next_at, std::nullopt);
    EXPECT_EQ(this->find("by number").next_at, std::nullopt);
    EXPECT_EQ(this->find("by number").runs_left, 0);
    EXPECT_FALSE(this->run(this->scheduler_.next_due()));
}

TYPED_TEST(Scheduler, FiresOnceThoughTheClockIsSetBack)
{
    this->add("s", "@every 10s");
    const auto running = this->serve();
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U);
    this->clock_->set_wall(at(50));
    this->advance(60s);
    EXPECT_EQ(this->jobs(), 1U);
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 2U);
}

TYPED_TEST(Scheduler, NoticesThatTheClockIsSetForward)
{
    this->add("s", "CRON_TZ=UTC 0 12 * * *");
    const auto running = this->serve();
    this->clock_->set_wall(at(12 * 3600));
    this->advance(60s); // a clock step triggers no alarm: within a minute, then
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_EQ(this->find("s").next_at, at(36 * 3600));
}

TYPED_TEST(Scheduler, EnqueuesAJobByHandAndLeavesTheMomentsAlone)
{
    this->run(
        this->scheduler_.add("s", "mail", "@every 10s", R"({"a":1})",
                             {.priority = 7, .expires_in = 60s, .max_attempts = 9, .runs = 2}));
    this->advance(3s);
    const auto done = this->run_now();
    ASSERT_TRUE(done);
    EXPECT_TRUE(done->is_created);
    const std::optional<job_info> made = this->run(this->engine().find_job(done->id));
    ASSERT_TRUE(made);
    EXPECT_EQ(made->queue, "mail");
    EXPECT_EQ(made->payload, R"({"a":1})");
    EXPECT_EQ(made->run_at, at(103));
    EXPECT_EQ(made->expires_at, at(163));
    EXPECT_EQ(this->find("s").next_at, at(110));
    EXPECT_EQ(this->find("s").runs_left, 2);
}

TYPED_TEST(Scheduler, EnqueuesNothingByHandWithoutASchedule)
{
    EXPECT_EQ(this->run_now("none"), std::nullopt);
    EXPECT_EQ(this->jobs(), 0U);
}

TYPED_TEST(Scheduler, EnqueuesByHandWhatIsPausedOrOver)
{
    this->add("s", "@every 10s");
    this->run(this->scheduler_.pause("s"));
    EXPECT_TRUE(this->run_now());
    EXPECT_TRUE(this->find("s").is_paused);
    this->add("over", "@every 10s", {.runs = 1});
    const auto running = this->serve();
    this->advance(10s);
    EXPECT_EQ(this->find("over").next_at, std::nullopt);
    EXPECT_TRUE(this->run_now("over"));
    EXPECT_EQ(this->find("over").next_at, std::nullopt);
    EXPECT_EQ(this->find("over").runs_left, 0);
}

TYPED_TEST(Scheduler, GivesAJobMadeByHandToWhoeverWaitsForIt)
{
    this->add("s", "@every 10s");
    auto claiming = this->start(this->engine().queue("q").claim());
    this->settle();
    const auto done = this->run_now();
    EXPECT_EQ(claiming.result().id(), done->id);
}

TYPED_TEST(Scheduler, HeedsByHandThatNothingMayOverlap)
{
    this->add("s", "@every 10s", {.skips_overlap = true});
    const auto first = this->run_now();
    const auto second = this->run_now();
    ASSERT_TRUE(second);
    EXPECT_EQ(support::outcome_text(*second), "skipped");
    EXPECT_EQ(second->id, first->id);
    const auto running = this->serve();
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U) << "the moment is left out, too";
    EXPECT_TRUE(this->run(this->engine().cancel_job(first->id)));
    EXPECT_TRUE(this->run_now()->is_created);
}

/// A program that adds its schedules each time it starts.
template <class Engine>
class AddingAtEachStart : public conformance::schedule_suite<Engine> {
protected:
    /// Starts the program, lets it run for `life`, and ends it.
    void live(duration life, std::string_view expression, const schedule_options& options = {})
    {
        this->add("s", expression, options);
        auto running = this->serve();
        this->advance(life);
        running.cancel();
        this->settle();
    }
};

TYPED_TEST_SUITE(AddingAtEachStart, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(AddingAtEachStart, MissesNoMomentHoweverShortItsLives)
{
    for (int starts = 0; starts < 12; ++starts) {
        this->live(50min, "@every 1h");
    }
    EXPECT_EQ(this->jobs(), 10U);
}

TYPED_TEST(AddingAtEachStart, MakesUpForWhatItMissedWhileItWasDown)
{
    this->live(2h, "0 3 * * *");
    this->advance(2h); // 03:00 passes
    EXPECT_EQ(this->jobs(), 0U);
    this->live(0s, "0 3 * * *");
    EXPECT_EQ(this->jobs(), 1U);
    this->live(0s, "0 3 * * *");
    EXPECT_EQ(this->jobs(), 1U);
}

TYPED_TEST(AddingAtEachStart, DoesNotStartTheCountOfRunsAgain)
{
    for (int starts = 0; starts < 4; ++starts) {
        this->live(1h, "@every 1m", {.runs = 2});
    }
    EXPECT_EQ(this->jobs(), 2U);
    this->live(1h, "@every 1m");
    EXPECT_GT(this->jobs(), 2U); // without a limit it goes on
}

TYPED_TEST(AddingAtEachStart, MayLowerTheNumberOfRuns)
{
    this->live(0s, "@every 1m", {.runs = 10});
    this->live(0s, "@every 1m", {.runs = 3});
    this->live(1h, "@every 1m", {.runs = 10});
    EXPECT_EQ(this->jobs(), 3U);
}

TYPED_TEST(AddingAtEachStart, AcceptsAScheduleThatHasEnded)
{
    this->live(1h, "@every 1m", {.ends_at = at(100 + 120)});
    EXPECT_EQ(this->jobs(), 2U);
    this->live(1h, "@every 1m", {.ends_at = at(100 + 120)});
    EXPECT_EQ(this->jobs(), 2U);
    EXPECT_EQ(this->find("s").next_at, std::nullopt);
    this->live(1min, "@every 1m", {.ends_at = at(100 + 7200 + 60)});
    EXPECT_EQ(this->jobs(), 3U);
}

TYPED_TEST(AddingAtEachStart, KeepsTheNextMomentWhateverElseIsNew)
{
    this->add("s", "0 * * * *");
    this->advance(2h);
    const std::string payload = R"({"new":true})";
    this->run(this->scheduler_.add("s", "other", "0 * * * *", payload,
                                   {.priority = 5,
                                    .expires_in = 60s,
                                    .max_attempts = 7,
                                    .missed = missed_moments::skip,
                                    .grace = 30s,
                                    .skips_overlap = true}));
    const schedule changed = this->find("s");
    EXPECT_EQ(changed.next_at, at(3600));
    EXPECT_EQ(changed.queue, "other");
    EXPECT_EQ(changed.payload, payload);
    EXPECT_EQ(changed.priority, 5);
    EXPECT_EQ(changed.expires_in, 60s);
    EXPECT_EQ(changed.max_attempts, 7);
    EXPECT_EQ(changed.missed, missed_moments::skip);
    EXPECT_EQ(changed.grace, 30s);
    EXPECT_TRUE(changed.skips_overlap);
    this->add("s", "@hourly"); // changes nothing
    EXPECT_EQ(this->find("s").next_at, at(3600));
}

TYPED_TEST(AddingAtEachStart, BeginsAnewWithAnotherExpression)
{
    this->add("s", "@every 1h", {.runs = 1});
    this->advance(100min);
    this->add("s", "@every 2h", {.runs = 1});
    EXPECT_EQ(this->find("s").next_at, at(100 + 6000 + 7200));
    {
        const auto running = this->serve();
        this->advance(2h);
    }
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_EQ(this->find("s").runs_left, 0);
    this->add("s", "CRON_TZ=UTC 0 12 * * *", {.runs = 1});
    EXPECT_EQ(this->find("s").next_at, at(43200));
    EXPECT_EQ(this->find("s").runs_left, 1);
    this->add("s", "CRON_TZ=Europe/Berlin 0 12 * * *", {.runs = 1});
    EXPECT_EQ(this->find("s").next_at, at(43200 - 3600));
}

TYPED_TEST(AddingAtEachStart, LeavesAPausedOneAloneAndItsMomentsMissed)
{
    this->add("s", "@every 1h");
    EXPECT_TRUE(this->run(this->scheduler_.pause("s")));
    this->live(150min, "@every 1h");
    EXPECT_EQ(this->jobs(), 0U);
    EXPECT_TRUE(this->run(this->scheduler_.resume("s")));
    this->live(0s, "@every 1h");
    EXPECT_EQ(this->jobs(), 2U);
}

} // namespace
