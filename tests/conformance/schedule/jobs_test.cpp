#include "conformance/schedule/schedule_fixture.hpp"
#include "support/outcome_text.hpp"
#include "support/refusal.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using support::refusal_of;
using ::testing::HasSubstr;

/// Keys and headers that a schedule gives to its jobs.
class ScheduledKeys : public conformance::schedule_fixture {
protected:
    static inline const unique_options report{.key = "report", .holds_while_running = true};
};

TEST_F(ScheduledKeys, LeaveAnOccurrenceOutWhileAJobOfTheKeyRuns)
{
    add("s", "@every 10s", {.runs = 5, .overlap = report});
    const auto running = serve();
    db_.advance(10s);
    std::optional<job> first = db_.run(queue_.try_claim());
    ASSERT_TRUE(first);
    db_.advance(20s);
    EXPECT_EQ(jobs(), 1U);
    EXPECT_EQ(find("s").runs_left, 4) << "what is left out is no run";
    EXPECT_EQ(find("s").last_job_id, first->id());
    EXPECT_TRUE(db_.run(first->ack()));
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U);
    EXPECT_EQ(find("s").runs_left, 3);
}

TEST_F(ScheduledKeys, AreSharedWithJobsThatOthersEnqueue)
{
    add("s", "@every 10s", {.overlap = report});
    const auto running = serve();
    const enqueued_job by_hand = db_.run(queue_.enqueue("null", {.unique = report}));
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1U);
    EXPECT_FALSE(find("s").last_job_id) << "it is not the schedule's";
    const auto now = db_.run(scheduler_.run_now("s"));
    EXPECT_EQ(support::outcome_text(*now), "skipped");
    EXPECT_EQ(now->id, by_hand.id);
}

TEST_F(ScheduledKeys, CanChangeTheJobThatWaits)
{
    db_.run(queue_.enqueue("1", {.due = 1h, .unique = report}));
    auto claiming = db_.launch(queue_.claim());
    unique_options replace = report;
    replace.replaces_payload = true;
    replace.moves_due_time = true;
    db_.run(scheduler_.add("s", "q", "@every 10s", "2", {.overlap = replace}));
    const auto running = serve();
    db_.advance(10s);
    EXPECT_EQ(claiming.result().payload(), "2") << "who waits for it is woken";
}

TEST_F(ScheduledKeys, LimitHowManyRun)
{
    add("a", "@every 10s", {.concurrency = {.key = "db", .limit = 2}});
    add("b", "@every 10s", {.concurrency = {.key = "db", .limit = 2}});
    const auto running = serve();
    db_.advance(20s);
    EXPECT_EQ(jobs(), 4U);
    const std::vector<job> claimed = db_.run(queue_.claim_many_within(0s, 10));
    EXPECT_EQ(claimed.size(), 2U);
}

TEST_F(ScheduledKeys, AreReportedAsTheyWereGiven)
{
    add("s", "@every 10s",
        {.overlap =
             unique_options{
                 .key = "u", .holds_while_running = true, .period = 90s, .moves_due_time = true},
         .concurrency = {.key = "c", .limit = 3}});
    const schedule found = find("s");
    EXPECT_EQ(found.unique_key, "u");
    EXPECT_TRUE(found.unique_holds_while_running);
    EXPECT_EQ(found.unique_period, 90s);
    EXPECT_FALSE(found.unique_replaces_payload);
    EXPECT_TRUE(found.unique_moves_due_time);
    EXPECT_EQ(found.concurrency_key, "c");
    EXPECT_EQ(found.concurrency_limit, 3);
    add("t", "@every 10s");
    EXPECT_FALSE(find("t").unique_key || find("t").concurrency_key);
}

TEST_F(ScheduledKeys, ReportTheirConflictOptions)
{
    for (const bool replaces : {false, true}) {
        for (const bool moves : {false, true}) {
            add("s", "@every 10s",
                {.overlap = unique_options{
                     .key = "u", .replaces_payload = replaces, .moves_due_time = moves}});
            EXPECT_EQ(find("s").unique_replaces_payload, replaces);
            EXPECT_EQ(find("s").unique_moves_due_time, moves);
        }
    }
}

TEST_F(ScheduledKeys, CanBeCombinedWithHeaders)
{
    const headers about{{"tenant", "7"}};
    add("s", "@every 10s", {.headers = about});
    EXPECT_EQ(find("s").headers, about);
    const auto running = serve();
    db_.advance(10s);
    const std::optional<job> claimed = db_.run(queue_.try_claim());
    ASSERT_TRUE(claimed);
    EXPECT_EQ(claimed->headers(),
              (headers{{"skein-occurrence", "1970-01-01T00:01:50Z"}, {"tenant", "7"}}));
    const headers none;
    EXPECT_TRUE(db_.run(scheduler_.change("s", {.headers = none})));
    EXPECT_TRUE(find("s").headers.empty());
}

TEST_F(ScheduledKeys, AreChangedByAnUpdateOrByAddingAgain)
{
    add("s", "@every 10s", {.overlap = report, .concurrency = {.key = "c"}});
    db_.advance(3s);
    EXPECT_TRUE(db_.run(scheduler_.change("s", {.priority = 1})));
    EXPECT_TRUE(find("s").unique_key);
    EXPECT_TRUE(db_.run(scheduler_.change("s", {.overlap = unique_options{.key = "other"}})));
    EXPECT_EQ(find("s").unique_key, "other");
    EXPECT_EQ(find("s").concurrency_key, "c");
    add("s", "@every 10s", {.overlap = report});
    EXPECT_EQ(find("s").unique_key, "report");
    EXPECT_FALSE(find("s").concurrency_key);
    EXPECT_EQ(find("s").next_at, at(110));
}

TEST_F(ScheduledKeys, ConcurrencyKeyIsReplacedWithItsLimitOrRemoved)
{
    add("s", "@every 10s");
    db_.run(scheduler_.change("s", {.concurrency = concurrency_options{.key = "c", .limit = 3}}));
    EXPECT_EQ(find("s").concurrency_key, "c");
    EXPECT_EQ(find("s").concurrency_limit, 3);
    db_.run(scheduler_.change("s", {.concurrency = concurrency_options{.key = "d"}}));
    EXPECT_EQ(find("s").concurrency_key, "d");
    EXPECT_EQ(find("s").concurrency_limit, 1);
    db_.run(scheduler_.change("s", {.concurrency = no_concurrency_key}));
    EXPECT_FALSE(find("s").concurrency_key);
}

TEST_F(ScheduledKeys, UniqueKeyAndOverlapPolicyReplaceEachOther)
{
    add("s", "@every 10s", {.overlap = report});
    EXPECT_TRUE(db_.run(scheduler_.change("s", {.overlap = overlap_policy::skip})));
    EXPECT_TRUE(find("s").skips_overlap);
    EXPECT_FALSE(find("s").unique_key);
    EXPECT_TRUE(db_.run(scheduler_.change("s", {.overlap = report})));
    EXPECT_FALSE(find("s").skips_overlap);
    EXPECT_EQ(find("s").unique_key, "report");
    EXPECT_TRUE(db_.run(scheduler_.change("s", {.overlap = overlap_policy::allow})));
    EXPECT_FALSE(find("s").skips_overlap);
    EXPECT_FALSE(find("s").unique_key);
}

TEST_F(ScheduledKeys, InvalidKeysAreRefused)
{
    EXPECT_THAT(refusal_of([&] {
                    add("s", "@every 10s", {.overlap = unique_options{.key = "u", .period = 0s}});
                }),
                HasSubstr("period"));
    EXPECT_THAT(
        refusal_of([&] { add("s", "@every 10s", {.concurrency = {.key = "c", .limit = 0}}); }),
        HasSubstr("limit"));
    EXPECT_FALSE(db_.run(scheduler_.find("s")));
}

TEST_F(ScheduledKeys, AreRolledBackWithTheirTransaction)
{
    const auto undone = [&](transaction& tx) {
        scheduler_.add(tx, "s", "q", "@every 10s", "null", {.overlap = report});
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    add("s", "@every 10s", {.overlap = report});
    EXPECT_TRUE(db_.run(scheduler_.run_now("s"))->is_created());
}

class LastJob : public conformance::last_job_fixture {
protected:
    /// How the last jobs of both have ended.
    job_outcome outcome()
    {
        const schedule own = last("own");
        const schedule shared = last("shared");
        EXPECT_TRUE(own.last_job_end && shared.last_job_end);
        EXPECT_FALSE(own.is_last_job_running || shared.is_last_job_running);
        if (!own.last_job_end || !shared.last_job_end) {
            return job_outcome::unknown;
        }
        EXPECT_EQ(own.last_job_end->outcome, shared.last_job_end->outcome);
        return own.last_job_end->outcome;
    }

    std::vector<job> claim_both()
    {
        std::vector<job> claimed = db_.run(queue_.claim_many_within(0s, 2));
        EXPECT_EQ(claimed.size(), 2U);
        return claimed;
    }
};

TEST_F(LastJob, IsAbsentBeforeTheFirstOccurrence)
{
    for (const char* const name : {"own", "shared"}) {
        const schedule found = find(name);
        EXPECT_FALSE(found.last_job_id) << name;
        EXPECT_FALSE(found.last_job_at) << name;
        EXPECT_FALSE(found.is_last_job_running) << name;
        EXPECT_FALSE(found.last_job_end) << name;
    }
}

TEST_F(LastJob, IsReportedAsWaitingThenRunningThenFinished)
{
    const auto running = serve();
    db_.advance(10s);
    for (const std::string_view name : {"own", "shared"}) {
        EXPECT_EQ(last(name).last_job_at, at(110)) << name;
        EXPECT_FALSE(last(name).is_last_job_running) << name;
        EXPECT_FALSE(last(name).last_job_end) << name;
    }
    EXPECT_NE(last("own").last_job_id, last("shared").last_job_id);
    std::vector<job> claimed = claim_both();
    for (const schedule& listed : db_.run(scheduler_.list())) {
        ASSERT_TRUE(listed.last_job_id) << listed.name;
        EXPECT_TRUE(listed.is_last_job_running) << listed.name;
        EXPECT_FALSE(listed.last_job_end) << listed.name;
    }
    for (job& claimed_job : claimed) {
        EXPECT_TRUE(db_.run(claimed_job.ack()));
    }
    EXPECT_EQ(outcome(), job_outcome::finished);
    EXPECT_EQ(last("own").last_job_at, at(110));
    EXPECT_EQ(last("shared").last_job_at, at(110));
}

TEST_F(LastJob, IsDeadWithItsError)
{
    const auto running = serve();
    db_.advance(10s);
    for (job& claimed_job : claim_both()) {
        EXPECT_TRUE(db_.run(claimed_job.fail("no paper")));
    }
    EXPECT_EQ(outcome(), job_outcome::dead);
    EXPECT_EQ(last("own").last_job_end->last_error, "no paper");
    EXPECT_EQ(last("shared").last_job_end->last_error, "no paper");
}

TEST_F(LastJob, IsDeadFromTheSecondInWhichItExpires)
{
    {
        const auto running = serve();
        db_.advance(10s);
    }
    db_.run(scheduler_.pause("own"));
    db_.run(scheduler_.pause("shared"));
    db_.advance(1h);
    EXPECT_EQ(outcome(), job_outcome::dead);
    EXPECT_EQ(last("own").last_job_end->last_error, "expired");
    EXPECT_EQ(last("own").last_job_end->died_at, at(3710));
}

TEST_F(LastJob, IsReplacedAtEachOccurrence)
{
    const auto running = serve();
    db_.advance(10s);
    const std::optional<std::int64_t> first = last("shared").last_job_id;
    db_.advance(10s);
    EXPECT_GT(last("shared").last_job_id, first);
    EXPECT_EQ(last("shared").last_job_at, at(120));
}

class Occurrence : public conformance::schedule_fixture {
protected:
    job claim() { return db_.run(queue_.try_claim()).value(); }
};

TEST_F(Occurrence, TellsTheJobsOfMissedNightsApart)
{
    add("report", "CRON_TZ=UTC 0 3 * * *", {.headers = {{"team", "sales"}}});
    const clock::wall_time first = find("report").next_at.value();
    db_.advance(72h);
    const auto serving = serve();
    for (const auto night : {0h, 24h, 48h}) {
        job next = claim();
        EXPECT_EQ(next.occurrence(), first + night);
        EXPECT_THAT(next.headers().at("skein-occurrence"), ::testing::EndsWith("T03:00:00Z"));
        EXPECT_EQ(next.headers().at("team"), "sales");
        db_.run(next.ack());
    }
    EXPECT_EQ(find("report").headers, (headers{{"team", "sales"}}));
}

TEST_F(Occurrence, OutlastsARetryAndARedrive)
{
    add("report", "@every 1000h");
    const auto now = std::chrono::floor<std::chrono::seconds>(db_.now());
    const std::int64_t id = db_.run(scheduler_.run_now("report")).value().id;
    db_.run(claim().retry(1h));
    db_.advance(2h);
    db_.run(claim().fail("no"));
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    const job redriven = claim();
    EXPECT_EQ(redriven.occurrence(), now);
    db_.run(queue_.enqueue("1"));
    EXPECT_EQ(claim().occurrence(), std::nullopt);
}

} // namespace
