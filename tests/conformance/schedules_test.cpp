#include "conformance/schedule_suite.hpp"
#include "support/refusal.hpp"

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

template <class Engine>
class Schedules : public conformance::schedule_suite<Engine> {
protected:
    using names = std::vector<std::string>;

    bool update(std::string_view name, const schedule_change& change)
    {
        return this->run(this->scheduler_.update(name, change));
    }

    // The errors of calls that are refused.
    std::string refusal(std::string_view expression, const schedule_options& options = {})
    {
        return support::refusal_of([&] { this->add("s", expression, options); });
    }
    std::string refusal(const schedule_change& change)
    {
        return support::refusal_of([&] { update("s", change); });
    }

    names listed(const schedule_filter& filter)
    {
        return names_of(this->run(this->scheduler_.list(filter)));
    }

    /// All pages of this size.
    names pages(std::size_t size, const schedule_filter& filter = {})
    {
        names all;
        std::optional<std::string> next;
        do {
            const list_page<schedule> page =
                this->run(this->scheduler_.list(filter, {.limit = size, .after = next}));
            EXPECT_LE(page.size(), size);
            std::ranges::copy(names_of(page), std::back_inserter(all));
            next = page.next;
        } while (next);
        return all;
    }

private:
    static names names_of(const std::vector<schedule>& schedules)
    {
        names all;
        for (const schedule& each : schedules) {
            all.push_back(each.name);
        }
        return all;
    }
};

TYPED_TEST_SUITE(Schedules, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(Schedules, AreToldAsTheyWereAdded)
{
    this->run(this->scheduler_.add("s", "mail", "CRON_TZ=Europe/Berlin @daily", R"({"a":1})",
                                   {.priority = -3,
                                    .expires_in = 90s,
                                    .max_attempts = 4,
                                    .ends_at = at(1'000'000),
                                    .runs = 5,
                                    .missed = missed_moments::skip,
                                    .grace = 10s,
                                    .skips_overlap = true}));
    const schedule found = this->find("s");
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
    EXPECT_EQ(found.missed, missed_moments::skip);
    EXPECT_EQ(found.grace, 10s);
    EXPECT_TRUE(found.skips_overlap);
    EXPECT_FALSE(found.last_job_id);
}

TYPED_TEST(Schedules, HaveDefaults)
{
    this->add("s", "@every 30s");
    const schedule found = this->find("s");
    EXPECT_EQ(found.priority, 0);
    EXPECT_EQ(found.expires_in, std::nullopt);
    EXPECT_EQ(found.max_attempts, 3);
    EXPECT_EQ(found.next_at, at(130));
    EXPECT_EQ(found.ends_at, std::nullopt);
    EXPECT_EQ(found.runs_left, std::nullopt);
    EXPECT_EQ(found.missed, missed_moments::all);
    EXPECT_EQ(found.grace, std::nullopt);
    EXPECT_FALSE(found.skips_overlap);
}

TYPED_TEST(Schedules, StayPausedWhenTheyAreAddedAgain)
{
    this->add("s", "0 * * * *");
    EXPECT_TRUE(this->run(this->scheduler_.pause("s")));
    this->add("s", "30 * * * *");
    EXPECT_TRUE(this->find("s").is_paused);
    this->add("s", "CRON_TZ=UTC 30 * * * *");
    EXPECT_TRUE(this->find("s").is_paused);
}

TYPED_TEST(Schedules, TellTheSoonestOfThoseThatAreNotPaused)
{
    EXPECT_FALSE(this->run(this->scheduler_.next_due()));
    this->add("a", "@every 10s");
    this->add("b", "CRON_TZ=UTC 5 * * * *");
    EXPECT_EQ(this->run(this->scheduler_.next_due()), at(110));
    EXPECT_TRUE(this->run(this->scheduler_.pause("a")));
    EXPECT_EQ(this->run(this->scheduler_.next_due()), at(300));
}

TYPED_TEST(Schedules, RefuseAZoneThatTheSystemDoesNotHave)
{
    EXPECT_THAT(this->refusal("CRON_TZ=Middle/Earth 0 3 * * *"), HasSubstr("Middle/Earth"));
    EXPECT_TRUE(this->run(this->scheduler_.list()).empty());
}

TYPED_TEST(Schedules, RefuseWhatHasNoMoment)
{
    EXPECT_THAT(this->refusal("0 0 30 2 *"), HasSubstr("no moment within 100 years"));
    EXPECT_THAT(this->refusal("0 * * * *", {.ends_at = at(200)}),
                HasSubstr("before the schedule ends"));
    EXPECT_TRUE(this->run(this->scheduler_.list()).empty());
}

TYPED_TEST(Schedules, BearTheFarthestTimes)
{
    constexpr auto longest = std::chrono::seconds::max();
    this->add("s", "@daily", {.expires_in = longest, .ends_at = clock::wall_time::max()});
    EXPECT_EQ(this->find("s").expires_in, longest);
    this->add("t", "@daily", {.runs = std::numeric_limits<std::int64_t>::max()});
    EXPECT_EQ(this->find("t").runs_left, std::numeric_limits<std::int64_t>::max());
}

TYPED_TEST(Schedules, KeepTheNextMomentUnlessTheExpressionIsAnother)
{
    this->add("s", "@every 1m");
    this->advance(30s);
    EXPECT_TRUE(
        this->update("s", {.payload = "1", .priority = 5, .expires_in = 9s, .max_attempts = 8}));
    const schedule found = this->find("s");
    EXPECT_EQ(found.payload, "1");
    EXPECT_EQ(found.priority, 5);
    EXPECT_EQ(found.expires_in, 9s);
    EXPECT_EQ(found.max_attempts, 8);
    EXPECT_EQ(found.next_at, at(160));
    EXPECT_TRUE(this->update("s", {.expression = "@every 5s"}));
    EXPECT_EQ(this->find("s").next_at, at(135));
    EXPECT_EQ(this->find("s").payload, "1");
}

TYPED_TEST(Schedules, TellWhenThereIsNothingToChange)
{
    this->add("s", "@every 1m");
    EXPECT_FALSE(this->update("s", {}));
    EXPECT_FALSE(this->update("t", {.payload = "1"}));
}

TYPED_TEST(Schedules, RefuseChangesThatAddingRefuses)
{
    this->add("s", "@every 1m");
    const schedule before = this->find("s");
    EXPECT_THAT(this->refusal({.expression = "60 * * * *"}), HasSubstr("60"));
    EXPECT_THAT(this->refusal({.expression = "0 0 13 * 5"}), HasSubstr("match_both_days"));
    EXPECT_THAT(this->refusal({.expression = "0 0 30 2 *"}), HasSubstr("no moment"));
    EXPECT_THAT(this->refusal({.max_attempts = 0}), HasSubstr("max_attempts"));
    EXPECT_THAT(this->refusal({.ends_at = at(110)}), HasSubstr("before the schedule ends"));
    EXPECT_THAT(this->refusal({.runs = 0}), HasSubstr("runs"));
    EXPECT_THAT(this->refusal({.missed = missed_moments::once, .grace = 1s}), HasSubstr("grace"));
    EXPECT_THAT(this->refusal({.missed = missed_moments::skip, .grace = -1s}), HasSubstr("grace"));
    EXPECT_EQ(this->find("s").expression, before.expression);
    EXPECT_EQ(this->find("s").next_at, before.next_at);
    EXPECT_TRUE(this->update("s", {.expression = "0 0 13 * 5", .match_both_days = true}));
}

TYPED_TEST(Schedules, PauseAndResume)
{
    this->add("shared", "@every 1m");
    this->add("own", "CRON_TZ=UTC * * * * *");
    for (const char* name : {"shared", "own"}) {
        EXPECT_FALSE(this->run(this->scheduler_.resume(name)));
        EXPECT_TRUE(this->run(this->scheduler_.pause(name)));
        EXPECT_FALSE(this->run(this->scheduler_.pause(name)));
        EXPECT_TRUE(this->find(name).is_paused);
        EXPECT_TRUE(this->run(this->scheduler_.resume(name)));
        EXPECT_FALSE(this->find(name).is_paused);
    }
    EXPECT_FALSE(this->run(this->scheduler_.pause("none")));
}

TYPED_TEST(Schedules, GoOnAfterTheirEndWithMoreRuns)
{
    this->add("s", "@every 10s", {.runs = 1});
    const auto running = this->serve();
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_EQ(this->find("s").next_at, std::nullopt);
    EXPECT_EQ(this->find("s").runs_left, 0);
    this->advance(100s);
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_TRUE(this->update("s", {.runs = 2}));
    this->settle();
    EXPECT_EQ(this->find("s").next_at, at(220));
    this->advance(10s);
    this->advance(10s);
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 3U);
}

TYPED_TEST(Schedules, AreListedByAFilter)
{
    this->add("daily mail", "@daily");
    this->add("daily report", "@daily", {.runs = 2});
    this->add("over", "@every 10s", {.runs = 1});
    this->run(this->scheduler_.add("hourly report", "reports", "@hourly", "null"));
    EXPECT_TRUE(this->run(this->scheduler_.pause("daily report")));
    const auto running = this->serve();
    this->advance(10s);

    EXPECT_THAT(this->listed({}),
                ElementsAre("daily mail", "daily report", "hourly report", "over"));
    EXPECT_THAT(this->listed({.queue = "reports"}), ElementsAre("hourly report"));
    EXPECT_THAT(this->listed({.name_contains = "report"}),
                ElementsAre("daily report", "hourly report"));
    EXPECT_THAT(this->listed({.is_paused = true}), ElementsAre("daily report"));
    EXPECT_THAT(this->listed({.is_paused = false}),
                ElementsAre("daily mail", "hourly report", "over"));
    EXPECT_THAT(this->listed({.has_ended = true}), ElementsAre("over"));
    EXPECT_THAT(this->listed({.queue = "q", .name_contains = "daily", .has_ended = false}),
                ElementsAre("daily mail", "daily report"));
    EXPECT_THAT(this->listed({.queue = "report"}), IsEmpty());
    EXPECT_TRUE(this->run(this->scheduler_.list({.has_ended = true})).front().last_job_id);
}

TYPED_TEST(Schedules, AreListedPageByPage)
{
    this->add("", "@hourly");
    this->add("a", "@hourly");
    this->add("b", "@hourly", {.runs = 2});
    this->add("c", "@hourly");
    this->add("d", "@hourly", {.runs = 2});
    for (const std::size_t size : {1U, 2U, 5U, 6U}) {
        EXPECT_THAT(this->pages(size), ElementsAre("", "a", "b", "c", "d")) << size;
        EXPECT_THAT(this->pages(size, {.name_contains = "b"}), ElementsAre("b")) << size;
    }
}

} // namespace
