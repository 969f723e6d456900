#include "conformance/schedule_suite.hpp"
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
template <class Engine>
class ScheduledKeys : public conformance::schedule_suite<Engine> {
protected:
    static constexpr unique_options report{.key = "report", .holds_while_running = true};
};

TYPED_TEST_SUITE(ScheduledKeys, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(ScheduledKeys, LeaveAMomentOutWhileAJobOfTheKeyRuns)
{
    this->add("s", "@every 10s", {.runs = 5, .unique = this->report});
    const auto running = this->serve();
    this->advance(10s);
    std::optional<job> first = this->run(this->queue_.try_claim());
    ASSERT_TRUE(first);
    this->advance(20s);
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_EQ(this->find("s").runs_left, 4) << "what is left out is no run";
    EXPECT_EQ(this->find("s").last_job_id, first->id());
    EXPECT_TRUE(this->run(first->ack()));
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_EQ(this->find("s").runs_left, 3);
}

TYPED_TEST(ScheduledKeys, AreSharedWithJobsThatOthersEnqueue)
{
    this->add("s", "@every 10s", {.unique = this->report});
    const auto running = this->serve();
    const enqueued_job by_hand = this->run(this->queue_.enqueue("null", {.unique = this->report}));
    this->advance(10s);
    EXPECT_EQ(this->jobs(), 1U);
    EXPECT_FALSE(this->find("s").last_job_id) << "it is not the schedule's";
    const auto now = this->run(this->scheduler_.run_now("s"));
    EXPECT_EQ(support::outcome_text(*now), "skipped");
    EXPECT_EQ(now->id, by_hand.id);
}

TYPED_TEST(ScheduledKeys, CanChangeTheJobThatWaits)
{
    this->run(this->queue_.enqueue("1", {.delay = 1h, .unique = this->report}));
    auto claiming = this->start(this->queue_.claim());
    unique_options replace = this->report;
    replace.replaces_payload = true;
    replace.moves_due_time = true;
    this->run(this->scheduler_.add("s", "q", "@every 10s", "2", {.unique = replace}));
    const auto running = this->serve();
    this->advance(10s);
    EXPECT_EQ(claiming.result().payload(), "2") << "who waits for it is woken";
}

TYPED_TEST(ScheduledKeys, LimitHowManyRun)
{
    this->add("a", "@every 10s", {.concurrency_key = "db", .concurrency_limit = 2});
    this->add("b", "@every 10s", {.concurrency_key = "db", .concurrency_limit = 2});
    const auto running = this->serve();
    this->advance(20s);
    EXPECT_EQ(this->jobs(), 4U);
    const std::vector<job> claimed = this->run(this->queue_.claim_many_within(0s, 10));
    EXPECT_EQ(claimed.size(), 2U);
}

TYPED_TEST(ScheduledKeys, AreToldAsTheyWereGiven)
{
    this->add(
        "s", "@every 10s",
        {.unique = {.key = "u", .holds_while_running = true, .period = 90s, .moves_due_time = true},
         .concurrency_key = "c",
         .concurrency_limit = 3});
    const schedule found = this->find("s");
    EXPECT_EQ(found.unique_key, "u");
    EXPECT_TRUE(found.unique_holds_while_running);
    EXPECT_EQ(found.unique_period, 90s);
    EXPECT_FALSE(found.unique_replaces_payload);
    EXPECT_TRUE(found.unique_moves_due_time);
    EXPECT_EQ(found.concurrency_key, "c");
    EXPECT_EQ(found.concurrency_limit, 3);
    this->add("t", "@every 10s");
    EXPECT_FALSE(this->find("t").unique_key || this->find("t").concurrency_key);
}

TYPED_TEST(ScheduledKeys, TellWhatHappensToTheJobThatWaits)
{
    for (const bool replaces : {false, true}) {
        for (const bool moves : {false, true}) {
            this->add(
                "s", "@every 10s",
                {.unique = {.key = "u", .replaces_payload = replaces, .moves_due_time = moves}});
            EXPECT_EQ(this->find("s").unique_replaces_payload, replaces);
            EXPECT_EQ(this->find("s").unique_moves_due_time, moves);
        }
    }
}

TYPED_TEST(ScheduledKeys, StandBesideHeaders)
{
    const headers about{{"tenant", "7"}};
    this->add("s", "@every 10s", {.headers = &about});
    EXPECT_EQ(this->find("s").headers, about);
    const auto running = this->serve();
    this->advance(10s);
    const std::optional<job> claimed = this->run(this->queue_.try_claim());
    ASSERT_TRUE(claimed);
    EXPECT_EQ(claimed->headers(), about);
    const headers none;
    EXPECT_TRUE(this->run(this->scheduler_.update("s", {.headers = &none})));
    EXPECT_TRUE(this->find("s").headers.empty());
}

TYPED_TEST(ScheduledKeys, ChangeAloneAndWithANewAdd)
{
    this->add("s", "@every 10s", {.unique = this->report, .concurrency_key = "c"});
    this->advance(3s);
    EXPECT_TRUE(this->run(this->scheduler_.update("s", {.priority = 1})));
    EXPECT_TRUE(this->find("s").unique_key);
    EXPECT_TRUE(
        this->run(this->scheduler_.update("s", {.unique = unique_options{.key = "other"}})));
    EXPECT_EQ(this->find("s").unique_key, "other");
    EXPECT_EQ(this->find("s").concurrency_key, "c");
    this->add("s", "@every 10s", {.unique = this->report});
    EXPECT_EQ(this->find("s").unique_key, "report");
    EXPECT_FALSE(this->find("s").concurrency_key);
    EXPECT_EQ(this->find("s").next_at, at(110));
}

TYPED_TEST(ScheduledKeys, OfConcurrencyAreReplacedWithTheirLimitOrRemoved)
{
    this->add("s", "@every 10s");
    this->run(this->scheduler_.update("s", {.concurrency_key = "c", .concurrency_limit = 3}));
    EXPECT_EQ(this->find("s").concurrency_key, "c");
    EXPECT_EQ(this->find("s").concurrency_limit, 3);
    this->run(this->scheduler_.update("s", {.concurrency_key = "d"}));
    EXPECT_EQ(this->find("s").concurrency_key, "d");
    EXPECT_EQ(this->find("s").concurrency_limit, 1);
    this->run(this->scheduler_.update("s", {.removes_concurrency_key = true}));
    EXPECT_FALSE(this->find("s").concurrency_key);
}

TYPED_TEST(ScheduledKeys, OfConcurrencyRefuseAChangeThatMeansNothing)
{
    this->add("s", "@every 10s", {.concurrency_key = "c"});
    const auto refusal = [&](const schedule_change& change) {
        return refusal_of([&] { this->run(this->scheduler_.update("s", change)); });
    };
    EXPECT_THAT(refusal({.concurrency_key = "d", .removes_concurrency_key = true}),
                HasSubstr("removes_concurrency_key: given with concurrency_key"));
    EXPECT_THAT(refusal({.concurrency_limit = 2}), HasSubstr("concurrency_limit: given without"));
    EXPECT_EQ(this->find("s").concurrency_key, "c");
    EXPECT_EQ(this->find("s").concurrency_limit, 1);
}

TYPED_TEST(ScheduledKeys, AreNotAcceptedBesideTheShortForm)
{
    EXPECT_THAT(refusal_of([&] {
                    this->add("s", "@every 10s", {.skips_overlap = true, .unique = this->report});
                }),
                HasSubstr("skips_overlap"));
    this->add("s", "@every 10s", {.unique = this->report});
    EXPECT_THAT(
        refusal_of([&] { this->run(this->scheduler_.update("s", {.skips_overlap = true})); }),
        HasSubstr("skips_overlap"));
    EXPECT_FALSE(this->find("s").skips_overlap);
    EXPECT_TRUE(this->run(
        this->scheduler_.update("s", {.skips_overlap = true, .unique = unique_options()})));
}

/// The state of a schedule's last job. In a file, one schedule is in the table that all programs
/// share, the other in ours.
template <class Engine>
class LastJob : public conformance::schedule_suite<Engine> {
protected:
    LastJob()
    {
        this->add("shared", "@every 10s", {.expires_in = 1h});
        this->add("own", "CRON_TZ=UTC */10 * * * * *", {.expires_in = 1h});
    }

    /// The schedule, which has a last job.
    schedule last(std::string_view name)
    {
        schedule found = this->find(name);
        EXPECT_TRUE(found.last_job_id) << name;
        return found;
    }

    /// How the last jobs of both have ended.
    job_state outcome()
    {
        const schedule own = last("own");
        const schedule shared = last("shared");
        EXPECT_TRUE(own.last_job_end && shared.last_job_end);
        EXPECT_FALSE(own.is_last_job_running || shared.is_last_job_running);
        if (!own.last_job_end || !shared.last_job_end) {
            return job_state::unknown;
        }
        EXPECT_EQ(own.last_job_end->state, shared.last_job_end->state);
        return own.last_job_end->state;
    }

    std::vector<job> claim_both()
    {
        std::vector<job> claimed = this->run(this->queue_.claim_many_within(0s, 2));
        EXPECT_EQ(claimed.size(), 2U);
        return claimed;
    }
};

TYPED_TEST_SUITE(LastJob, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(LastJob, IsAbsentBeforeTheFirst)
{
    for (const char* const name : {"own", "shared"}) {
        const schedule found = this->find(name);
        EXPECT_FALSE(found.last_job_id) << name;
        EXPECT_FALSE(found.last_job_at) << name;
        EXPECT_FALSE(found.is_last_job_running) << name;
        EXPECT_FALSE(found.last_job_end) << name;
    }
}

TYPED_TEST(LastJob, WaitsRunsAndIsDone)
{
    const auto running = this->serve();
    this->advance(10s);
    for (const std::string_view name : {"own", "shared"}) {
        EXPECT_EQ(this->last(name).last_job_at, at(110)) << name;
        EXPECT_FALSE(this->last(name).is_last_job_running) << name;
        EXPECT_FALSE(this->last(name).last_job_end) << name;
    }
    EXPECT_NE(this->last("own").last_job_id, this->last("shared").last_job_id);
    std::vector<job> claimed = this->claim_both();
    for (const schedule& each : this->run(this->scheduler_.list())) {
        ASSERT_TRUE(each.last_job_id) << each.name;
        EXPECT_TRUE(each.is_last_job_running) << each.name;
        EXPECT_FALSE(each.last_job_end) << each.name;
    }
    for (job& each : claimed) {
        EXPECT_TRUE(this->run(each.ack()));
    }
    EXPECT_EQ(this->outcome(), job_state::finished);
    EXPECT_EQ(this->last("own").last_job_at, at(110));
    EXPECT_EQ(this->last("shared").last_job_at, at(110));
}

TYPED_TEST(LastJob, IsDeadWithItsError)
{
    const auto running = this->serve();
    this->advance(10s);
    for (job& each : this->claim_both()) {
        EXPECT_TRUE(this->run(each.fail("no paper")));
    }
    EXPECT_EQ(this->outcome(), job_state::dead);
    EXPECT_EQ(this->last("own").last_job_end->last_error, "no paper");
    EXPECT_EQ(this->last("shared").last_job_end->last_error, "no paper");
}

TYPED_TEST(LastJob, IsDeadFromTheSecondInWhichItExpires)
{
    {
        const auto running = this->serve();
        this->advance(10s);
    }
    this->run(this->scheduler_.pause("own"));
    this->run(this->scheduler_.pause("shared"));
    this->advance(1h);
    EXPECT_EQ(this->outcome(), job_state::dead);
    EXPECT_EQ(this->last("own").last_job_end->last_error, "expired");
    EXPECT_EQ(this->last("own").last_job_end->died_at, at(3710));
}

TYPED_TEST(LastJob, OfLaterMomentsReplacesTheEarlierOne)
{
    const auto running = this->serve();
    this->advance(10s);
    const std::optional<std::int64_t> first = this->last("shared").last_job_id;
    this->advance(10s);
    EXPECT_GT(this->last("shared").last_job_id, first);
    EXPECT_EQ(this->last("shared").last_job_at, at(120));
}

} // namespace
