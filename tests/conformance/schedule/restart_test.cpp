#include "conformance/schedule/schedule_fixture.hpp"

#include <gmock/gmock.h>

#include <string>
#include <string_view>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;

/// A program that adds its schedules each time it starts.
class AddingAtEachStart : public conformance::schedule_fixture {
protected:
    /// Starts the program, lets it run for `life`, and ends it.
    void live(duration life, std::string_view expression, const schedule_options& options = {})
    {
        add("s", expression, options);
        auto running = serve();
        db_.advance(life);
        running.cancel();
        db_.settle();
    }
};

TEST_F(AddingAtEachStart, MissesNoOccurrenceHoweverOftenTheProgramRestarts)
{
    for (int starts = 0; starts < 12; ++starts) {
        live(50min, "@every 1h");
    }
    EXPECT_EQ(jobs(), 10U);
}

TEST_F(AddingAtEachStart, CatchesUpOnceOnAnOccurrenceMissedDuringDowntime)
{
    live(2h, "CRON_TZ=UTC 0 3 * * *");
    db_.advance(2h); // 03:00 passes
    EXPECT_EQ(jobs(), 0U);
    live(0s, "CRON_TZ=UTC 0 3 * * *");
    EXPECT_EQ(jobs(), 1U);
    live(0s, "CRON_TZ=UTC 0 3 * * *");
    EXPECT_EQ(jobs(), 1U);
}

TEST_F(AddingAtEachStart, DoesNotStartTheCountOfRunsAgain)
{
    for (int starts = 0; starts < 4; ++starts) {
        live(1h, "@every 1m", {.runs = 2});
    }
    EXPECT_EQ(jobs(), 2U);
    live(1h, "@every 1m");
    EXPECT_GT(jobs(), 2U); // without a limit it goes on
}

TEST_F(AddingAtEachStart, RefusesAStepThatIsLongerThanItsField)
{
    for (const char* const expression :
         {"*/90 * * * *", "CRON_TZ=UTC 0 1,2-23/36 * * *", "*/61 * * * * *"}) {
        EXPECT_THAT([&] { add("s", expression); },
                    ::testing::ThrowsMessage<error>(::testing::HasSubstr("@every")));
    }
    live(2h, "*/60 * * * *");
    EXPECT_EQ(jobs(), 2U);
}

TEST_F(AddingAtEachStart, AcceptsSuchAStepIfItIsAlreadyStored)
{
    add("s", "*/60 * * * *");
    const std::string update = db_.storage().is_on_server()
                                   ? "UPDATE skein_schedules SET expression = $1"
                                   : "UPDATE _honker_scheduler_tasks SET cron_expr = $1";
    const auto store = [&](transaction& tx) { tx.execute(update, "*/90 * * * *"); };
    db_.run(db_.database().transaction(store));
    live(2h, "*/90 * * * *");
    EXPECT_EQ(jobs(), 2U);
    EXPECT_THROW(add("another", "*/90 * * * *"), error);
}

TEST_F(AddingAtEachStart, MayLowerTheNumberOfRuns)
{
    live(0s, "@every 1m", {.runs = 10});
    live(0s, "@every 1m", {.runs = 3});
    live(1h, "@every 1m", {.runs = 10});
    EXPECT_EQ(jobs(), 3U);
}

TEST_F(AddingAtEachStart, AcceptsAScheduleThatHasEnded)
{
    live(1h, "@every 1m", {.ends_at = at(100 + 120)});
    EXPECT_EQ(jobs(), 2U);
    live(1h, "@every 1m", {.ends_at = at(100 + 120)});
    EXPECT_EQ(jobs(), 2U);
    EXPECT_EQ(find("s").next_at, std::nullopt);
    live(1min, "@every 1m", {.ends_at = at(100 + 7200 + 60)});
    EXPECT_EQ(jobs(), 3U);
}

TEST_F(AddingAtEachStart, KeepsTheNextOccurrenceIfTheExpressionIsUnchanged)
{
    add("s", "0 * * * *");
    db_.advance(2h);
    const std::string payload = R"({"new":true})";
    db_.run(scheduler_.add("s", "other", "0 * * * *", payload,
                           {.priority = 5,
                            .expires_in = 60s,
                            .max_attempts = 7,
                            .missed = skip_after{30s},
                            .overlap = overlap_policy::skip}));
    const schedule changed = find("s");
    EXPECT_EQ(changed.next_at, at(3600));
    EXPECT_EQ(changed.queue, "other");
    EXPECT_EQ(changed.payload, payload);
    EXPECT_EQ(changed.priority, 5);
    EXPECT_EQ(changed.expires_in, 60s);
    EXPECT_EQ(changed.max_attempts, 7);
    EXPECT_EQ(changed.missed, missed_occurrences::skip);
    EXPECT_EQ(changed.grace, 30s);
    EXPECT_TRUE(changed.skips_overlap);
    add("s", "@hourly"); // changes nothing
    EXPECT_EQ(find("s").next_at, at(3600));
}

TEST_F(AddingAtEachStart, ChangedExpressionResetsTheNextOccurrenceAndTheRunCount)
{
    add("s", "@every 1h", {.runs = 1});
    db_.advance(100min);
    add("s", "@every 2h", {.runs = 1});
    EXPECT_EQ(find("s").next_at, at(100 + 6000 + 7200));
    {
        const auto running = serve();
        db_.advance(2h);
    }
    EXPECT_EQ(jobs(), 1U);
    EXPECT_EQ(find("s").runs_left, 0);
    add("s", "CRON_TZ=UTC 0 12 * * *", {.runs = 1});
    EXPECT_EQ(find("s").next_at, at(43200));
    EXPECT_EQ(find("s").runs_left, 1);
    add("s", "CRON_TZ=Europe/Berlin 0 12 * * *", {.runs = 1});
    EXPECT_EQ(find("s").next_at, at(43200 - 3600));
}

TEST_F(AddingAtEachStart, KeepsASchedulePausedAndMakesOneJobAtTheResume)
{
    add("s", "@every 1h");
    EXPECT_TRUE(db_.run(scheduler_.pause("s")));
    live(150min, "@every 1h");
    EXPECT_EQ(jobs(), 0U);
    EXPECT_TRUE(db_.run(scheduler_.resume("s")));
    live(0s, "@every 1h");
    EXPECT_EQ(jobs(), 1U);
}

} // namespace
