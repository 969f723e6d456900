#include "conformance/schedule/schedule_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::names_of;
using support::at;
using support::expect_refused;
using support::refusal_of;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Schedules : public conformance::schedule_fixture {
protected:
    bool update(std::string_view name, const schedule_change& change)
    {
        return db_.run(scheduler_.change(name, change));
    }

    // The errors of calls that are refused.
    std::string refusal(std::string_view expression, const schedule_options& options = {})
    {
        return support::refusal_of([&] { add("s", expression, options); });
    }

    std::string refusal(const schedule_change& change)
    {
        return support::refusal_of([&] { update("s", change); });
    }

    std::vector<std::string> listed(const schedule_filter& filter)
    {
        return names_of(db_.run(scheduler_.list(filter)));
    }

    /// All pages of this size.
    std::vector<std::string> pages(std::size_t size, const schedule_filter& filter = {})
    {
        std::vector<std::string> all;
        std::optional<std::string> next;
        do {
            const list_page<schedule> page =
                db_.run(scheduler_.list(filter, {.limit = size, .after = next}));
            EXPECT_LE(page.size(), size);
            std::ranges::copy(names_of(page), std::back_inserter(all));
            next = page.next;
        } while (next);
        return all;
    }

    std::vector<std::string> all_names()
    {
        std::vector<std::string> all;
        for (const schedule& listed : db_.run(scheduler_.list())) {
            all.push_back(listed.name);
        }
        return all;
    }
};

TEST_F(Schedules, AreReportedAsTheyWereAdded)
{
    db_.run(scheduler_.add("s", "mail", "CRON_TZ=Europe/Berlin @daily", R"({"a":1})",
                           {.priority = -3,
                            .expires_in = 90s,
                            .max_attempts = 4,
                            .ends_at = at(1'000'000),
                            .runs = 5,
                            .missed = skip_after{10s},
                            .overlap = overlap_policy::skip}));
    const schedule found = find("s");
    EXPECT_EQ(found.name, "s");
    EXPECT_EQ(found.queue, "mail");
    EXPECT_EQ(found.expression, "CRON_TZ=Europe/Berlin 0 0 * * *");
    EXPECT_EQ(found.payload, R"({"a":1})");
    EXPECT_EQ(found.priority, -3);
    EXPECT_EQ(found.expires_in, 90s);
    EXPECT_EQ(found.max_attempts, 4);
    EXPECT_FALSE(found.is_paused);
    EXPECT_EQ(found.next_at, at(23 * 3600)); // Berlin is an hour ahead
    EXPECT_EQ(found.ends_at, at(1'000'000));
    EXPECT_EQ(found.runs_left, 5);
    EXPECT_EQ(found.missed, missed_occurrences::skip);
    EXPECT_EQ(found.grace, 10s);
    EXPECT_TRUE(found.skips_overlap);
    EXPECT_FALSE(found.last_job_id);
}

TEST_F(Schedules, HaveDefaults)
{
    add("s", "@every 30s");
    const schedule found = find("s");
    EXPECT_EQ(found.priority, 0);
    EXPECT_EQ(found.expires_in, std::nullopt);
    EXPECT_EQ(found.max_attempts, 10);
    EXPECT_EQ(found.next_at, at(130));
    EXPECT_EQ(found.ends_at, std::nullopt);
    EXPECT_EQ(found.runs_left, std::nullopt);
    EXPECT_EQ(found.missed, missed_occurrences::all);
    EXPECT_EQ(found.grace, std::nullopt);
    EXPECT_FALSE(found.skips_overlap);
}

TEST_F(Schedules, StayPausedWhenTheyAreAddedAgain)
{
    add("s", "0 * * * *");
    EXPECT_TRUE(db_.run(scheduler_.pause("s")));
    add("s", "30 * * * *");
    EXPECT_TRUE(find("s").is_paused);
    add("s", "CRON_TZ=UTC 30 * * * *");
    EXPECT_TRUE(find("s").is_paused);
}

TEST_F(Schedules, NextDueIsTheEarliestOccurrenceOfUnpausedSchedules)
{
    EXPECT_FALSE(db_.run(scheduler_.next_due()));
    add("a", "@every 10s");
    add("b", "CRON_TZ=UTC 5 * * * *");
    EXPECT_EQ(db_.run(scheduler_.next_due()), at(110));
    EXPECT_TRUE(db_.run(scheduler_.pause("a")));
    EXPECT_EQ(db_.run(scheduler_.next_due()), at(300));
}

TEST_F(Schedules, RefuseAZoneThatTheSystemDoesNotHave)
{
    EXPECT_THAT(refusal("CRON_TZ=Middle/Earth 0 3 * * *"), HasSubstr("Middle/Earth"));
    EXPECT_TRUE(db_.run(scheduler_.list()).empty());
}

TEST_F(Schedules, ScheduleWithoutAnOccurrenceIsRefused)
{
    EXPECT_THAT(refusal("0 0 30 2 *"), HasSubstr("no occurrence within 100 years"));
    EXPECT_THAT(refusal("0 * * * *", {.ends_at = at(200)}), HasSubstr("before the schedule ends"));
    EXPECT_TRUE(db_.run(scheduler_.list()).empty());
}

TEST_F(Schedules, AcceptExtremeTimes)
{
    constexpr auto longest = std::chrono::seconds::max();
    add("s", "CRON_TZ=UTC @daily", {.expires_in = longest, .ends_at = clock::wall_time::max()});
    EXPECT_EQ(find("s").expires_in, longest);
    add("t", "CRON_TZ=UTC @daily", {.runs = std::numeric_limits<std::int64_t>::max()});
    EXPECT_EQ(find("t").runs_left, std::numeric_limits<std::int64_t>::max());
}

TEST_F(Schedules, KeepTheNextOccurrenceUnlessTheExpressionChanges)
{
    add("s", "@every 1m");
    db_.advance(30s);
    EXPECT_TRUE(update("s", {.payload = "1", .priority = 5, .expires_in = 9s, .max_attempts = 8}));
    const schedule found = find("s");
    EXPECT_EQ(found.payload, "1");
    EXPECT_EQ(found.priority, 5);
    EXPECT_EQ(found.expires_in, 9s);
    EXPECT_EQ(found.max_attempts, 8);
    EXPECT_EQ(found.next_at, at(160));
    EXPECT_TRUE(update("s", {.expression = "@every 5s"}));
    EXPECT_EQ(find("s").next_at, at(135));
    EXPECT_EQ(find("s").payload, "1");
}

TEST_F(Schedules, ReportWhenThereIsNothingToChange)
{
    add("s", "@every 1m");
    EXPECT_FALSE(update("s", {}));
    EXPECT_FALSE(update("t", {.payload = "1"}));
}

TEST_F(Schedules, RefuseChangesThatAddingRefuses)
{
    add("s", "@every 1m");
    const schedule before = find("s");
    EXPECT_THAT(refusal({.expression = "60 * * * *"}), HasSubstr("60"));
    EXPECT_THAT(refusal({.expression = "0 0 13 * 5"}), HasSubstr("match_both_days"));
    EXPECT_THAT(refusal({.expression = "0 0 30 2 *"}), HasSubstr("no occurrence"));
    EXPECT_THAT(refusal({.max_attempts = 0}), HasSubstr("max_attempts"));
    EXPECT_THAT(refusal({.ends_at = at(110)}), HasSubstr("before the schedule ends"));
    EXPECT_THAT(refusal({.runs = 0}), HasSubstr("runs"));
    EXPECT_THAT(refusal({.missed = skip_after{-1s}}), HasSubstr("grace"));
    EXPECT_EQ(find("s").expression, before.expression);
    EXPECT_EQ(find("s").next_at, before.next_at);
    EXPECT_TRUE(update("s", {.expression = match_both_days{"0 0 13 * 5"}}));
}

TEST_F(Schedules, GraceChangesWithThePolicyForMissedOccurrences)
{
    add("s", "CRON_TZ=UTC @daily", {.missed = skip_after{90s}});
    EXPECT_TRUE(update("s", {.priority = 1}));
    EXPECT_EQ(find("s").grace, 90s);
    EXPECT_TRUE(update("s", {.missed = missed_occurrences::skip}));
    EXPECT_EQ(find("s").grace, 60s);
    EXPECT_TRUE(update("s", {.missed = missed_occurrences::once}));
    EXPECT_EQ(find("s").grace, std::nullopt);
    EXPECT_TRUE(update("s", {.missed = skip_after{0s}}));
    EXPECT_EQ(find("s").missed, missed_occurrences::skip);
    EXPECT_EQ(find("s").grace, 0s);
}

TEST_F(Schedules, PauseAndResume)
{
    add("shared", "@every 1m");
    add("own", "CRON_TZ=UTC * * * * *");
    for (const char* name : {"shared", "own"}) {
        EXPECT_FALSE(db_.run(scheduler_.resume(name)));
        EXPECT_TRUE(db_.run(scheduler_.pause(name)));
        EXPECT_FALSE(db_.run(scheduler_.pause(name)));
        EXPECT_TRUE(find(name).is_paused);
        EXPECT_TRUE(db_.run(scheduler_.resume(name)));
        EXPECT_FALSE(find(name).is_paused);
    }
    EXPECT_FALSE(db_.run(scheduler_.pause("none")));
}

TEST_F(Schedules, GoOnAfterTheirEndWithMoreRuns)
{
    add("s", "@every 10s", {.runs = 1});
    const auto running = serve();
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U);
    EXPECT_EQ(find("s").next_at, std::nullopt);
    EXPECT_EQ(find("s").runs_left, 0);
    db_.advance(100s);
    EXPECT_EQ(jobs(), 1U);
    EXPECT_TRUE(update("s", {.runs = 2}));
    db_.settle();
    EXPECT_EQ(find("s").next_at, at(220));
    db_.advance(10s);
    db_.advance(10s);
    db_.advance(10s);
    EXPECT_EQ(jobs(), 3U);
}

TEST_F(Schedules, AreListedByAFilter)
{
    add("daily mail", "CRON_TZ=UTC @daily");
    add("daily report", "CRON_TZ=UTC @daily", {.runs = 2});
    add("over", "@every 10s", {.runs = 1});
    db_.run(scheduler_.add("hourly report", "reports", "@hourly", "null"));
    EXPECT_TRUE(db_.run(scheduler_.pause("daily report")));
    const auto running = serve();
    db_.advance(10s);

    EXPECT_THAT(listed({}), ElementsAre("daily mail", "daily report", "hourly report", "over"));
    EXPECT_THAT(listed({.queue = "reports"}), ElementsAre("hourly report"));
    EXPECT_THAT(listed({.name_contains = "report"}), ElementsAre("daily report", "hourly report"));
    EXPECT_THAT(listed({.is_paused = true}), ElementsAre("daily report"));
    EXPECT_THAT(listed({.is_paused = false}), ElementsAre("daily mail", "hourly report", "over"));
    EXPECT_THAT(listed({.has_ended = true}), ElementsAre("over"));
    EXPECT_THAT(listed({.queue = "q", .name_contains = "daily", .has_ended = false}),
                ElementsAre("daily mail", "daily report"));
    EXPECT_THAT(listed({.queue = "report"}), IsEmpty());
    EXPECT_TRUE(db_.run(scheduler_.list({.has_ended = true})).front().last_job_id);
}

TEST_F(Schedules, AreListedPageByPage)
{
    add("", "@hourly");
    add("a", "@hourly");
    add("b", "@hourly", {.runs = 2});
    add("c", "@hourly");
    add("d", "@hourly", {.runs = 2});
    for (const std::size_t size : {1U, 2U, 5U, 6U}) {
        EXPECT_THAT(pages(size), ElementsAre("", "a", "b", "c", "d")) << size;
        EXPECT_THAT(pages(size, {.name_contains = "b"}), ElementsAre("b")) << size;
    }
}

TEST_F(Schedules, ReplaceOneOfTheSameName)
{
    add("s", "0 * * * *");
    add("s", "CRON_TZ=UTC 30 * * * *");
    EXPECT_EQ(find("s").next_at, at(1800));
    add("s", "45 * * * *");
    EXPECT_EQ(find("s").next_at, at(2700));
    EXPECT_THAT(all_names(), ElementsAre("s"));
}

TEST_F(Schedules, TakeValues)
{
    const nlohmann::json value{{"full", true}};
    db_.run(scheduler_.add("s", "q", "CRON_TZ=UTC @daily", value));
    EXPECT_EQ(find("s").payload, R"({"full":true})");
}

TEST_F(Schedules, TakeAnyNames)
{
    using namespace std::string_view_literals;
    db_.run(scheduler_.add("", "", "CRON_TZ=UTC @daily", "null"));
    db_.run(scheduler_.add("a\0b"sv, "q\0r"sv, "CRON_TZ=UTC @daily", "null"));
    EXPECT_THAT(all_names(), ElementsAre("", "a\0b"sv));
    EXPECT_EQ(find("a\0b"sv).queue, "q\0r"sv);
}

TEST_F(Schedules, ReportWhereAndWhyAnExpressionIsRefused)
{
    EXPECT_THAT(refusal("61 * * * *"), HasSubstr("61"));
    EXPECT_THAT(refusal("* * *"), HasSubstr("requires 5 or 6 cron fields"));
    EXPECT_THAT(refusal("5/15 * * * *"), HasSubstr("5-59/15"));
    EXPECT_THAT(refusal("@every 0s"), HasSubstr("character 8 (\"0s\")"));
    EXPECT_THAT(refusal(""), HasSubstr("5 or 6"));
    EXPECT_TRUE(all_names().empty());
}

TEST_F(Schedules, RefuseAnAmbiguousDayOfMonthAndWeekday)
{
    const std::string text = refusal("0 0 13 * FRI");
    EXPECT_THAT(text, HasSubstr("CRON_TZ=<zone> 0 0 13 * 5"));
    EXPECT_THAT(text, HasSubstr("match_both_days"));

    add("both", "0 0 13 * FRI", {.match_both_days = true});
    EXPECT_EQ(find("both").next_at, at(43 * 86400)); // Friday, the 13th of February 1970
    add("either", "CRON_TZ=UTC 0 0 13 * FRI");
    EXPECT_EQ(find("either").next_at, at(86400)); // a Friday
    EXPECT_THAT(refusal("CRON_TZ=UTC 0 0 13 * FRI", {.match_both_days = true}),
                HasSubstr("match_both_days"));
    add("neither", "0 * * * *", {.match_both_days = true});
    if (support::tested_engine() != engine_kind::postgres) { // a server wants a zone for it
        add("one", "0 0 13 * *", {.match_both_days = true});
    }
}

TEST_F(Schedules, RefuseInvalidOptions)
{
    EXPECT_THAT(refusal("CRON_TZ=UTC @daily", {.max_attempts = 0}), HasSubstr("max_attempts"));
    EXPECT_THAT(refusal("CRON_TZ=UTC @daily", {.runs = 0}), HasSubstr("runs"));
    EXPECT_THAT(refusal("CRON_TZ=UTC @daily", {.missed = skip_after{-1s}}), HasSubstr("grace"));
    EXPECT_THAT(refusal("CRON_TZ=UTC @daily", {.missed = static_cast<missed_occurrences>(7)}),
                HasSubstr("missed"));
    EXPECT_TRUE(all_names().empty());
}

TEST_F(Schedules, RefuseAPayloadThatIsNotJson)
{
    expect_refused(errc::invalid_payload, "",
                   [&] { db_.run(scheduler_.add("s", "q", "CRON_TZ=UTC @daily", "{")); });
    EXPECT_TRUE(all_names().empty());
}

TEST_F(Schedules, AreRemoved)
{
    add("shared", "@every 1m");
    add("own", "CRON_TZ=UTC * * * * *");
    EXPECT_TRUE(db_.run(scheduler_.remove("shared")));
    EXPECT_TRUE(db_.run(scheduler_.remove("own")));
    EXPECT_FALSE(db_.run(scheduler_.remove("own")));
    EXPECT_TRUE(db_.run(scheduler_.list()).empty());
}

class ScheduleList : public conformance::schedule_list_fixture {
protected:
    /// Moves the schedule to the other table.
    void move(std::string_view name)
    {
        const bool is_shared = !find(name).runs_left;
        const std::int64_t runs = is_shared ? 5 : std::numeric_limits<std::int64_t>::max();
        EXPECT_TRUE(db_.run(scheduler_.change(name, {.runs = runs})));
    }
};

TEST_F(ScheduleList, NeitherRepeatsNorSkipsWhileSchedulesComeGoAndMove)
{
    for (const char* character : {"a", "c", "e", "g"}) {
        add(character, "@hourly");
    }
    int page = 0;
    const auto change = [&] {
        if (++page == 1) { // after "a" and "c"
            EXPECT_TRUE(db_.run(scheduler_.remove("c")));
            add("b", "@hourly");
            add("f", "@hourly");
            move("a");
            move("g");
        }
    };
    EXPECT_THAT(pages(2, {}, change), ElementsAre("a", "c", "e", "f", "g"));
    EXPECT_THAT(pages(1, {}, [&] { move("f"); }), ElementsAre("a", "b", "e", "f", "g"));
}

TEST_F(ScheduleList, IsEmptyInANewDatabase)
{
    support::manual_database empty;
    const list_page<schedule> page = empty.run(empty.database().scheduler().list({}));
    EXPECT_THAT(page, IsEmpty());
    EXPECT_FALSE(page.next);
}

TEST_F(ScheduleList, RefusesALimitOfZeroAndAnEmptyPartOfAName)
{
    EXPECT_THAT(refusal_of([&] { return scheduler_.list({}, {.limit = 0}); }),
                HasSubstr("limit: "));
    EXPECT_THAT(refusal_of([&] { return scheduler_.list({.name_contains = ""}); }),
                HasSubstr("name_contains: "));
}

} // namespace
