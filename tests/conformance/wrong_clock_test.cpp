// A device boots in 1970 and then gets the time, or its clock was a year ahead. Each test runs
// with a process that works through the step, and with one that starts after it.

#include "conformance/findings.hpp"
#include "conformance/queue_fixture.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;

enum class process_kind { runs_on, restarts };

class delay_fixture : public conformance::queue_fixture {
protected:
    database& db() { return db_.database(); }

    void delay_job_and_message(std::chrono::seconds delay)
    {
        enqueue("1", {.due = delay});
        db_.run(db().transport().publish("g", "1"));
        EXPECT_TRUE(db_.run(db_.run(db().transport().claim()).nack(delay)));
    }

    std::ptrdiff_t finish_due_items()
    {
        std::optional<message> due = db_.run(db().transport().try_claim());
        return std::ssize(serve()) + (due && db_.run(due->ack()) ? 1 : 0);
    }

    /// The names of the queues, transports and schedules for which `check` blames the clock.
    std::vector<std::string> subjects_of_wrong_clock()
    {
        std::vector<std::string> names;
        for (const finding& problem : support::findings_of(db_)) {
            if (problem.kind == finding_kind::wrong_clock && !problem.name.empty()) {
                names.push_back(problem.name);
            }
        }
        return names;
    }

    const clock::wall_time true_time_ = at(1'800'000'000);
};

/// A device that has known the time boots in 1970, or at a time that it has saved earlier.
class DailyBoot : public delay_fixture, public ::testing::WithParamInterface<std::int64_t> {
protected:
    DailyBoot() { db_.clock().set_wall(true_time_); }

    void boot()
    {
        db_.clock().set_wall(at(GetParam()));
        db_.reopen();
        queue_ = db().queue("q");
    }
};

class wrong_clock_fixture : public delay_fixture,
                            public ::testing::WithParamInterface<process_kind> {
protected:
    /// Sets the clock to the true time. If the process restarts, it first drops what it waits for.
    template <class... Waits>
    void correct_clock(Waits&... waits)
    {
        if (restarts()) {
            (waits.reset(), ...);
            db_.reopen();
            queue_ = db().queue("q");
        }
        db_.clock().set_wall(true_time_);
    }

    [[nodiscard]] static bool restarts() { return GetParam() == process_kind::restarts; }

    /// Stores one row of each kind that maintenance removes.
    void store_history()
    {
        enqueue();
        EXPECT_TRUE(db_.run(claim().fail("no")));
        const queue keeping = db().queue("kept");
        db_.run(keeping.replace_settings({.keep_finished = 1h}));
        db_.run(keeping.enqueue("1"));
        EXPECT_TRUE(db_.run(db_.run(keeping.claim()).ack()));
        db_.run(db().results().save(++last_result_, "1", 1h));
        db_.run(db().channel("c").notify("1"));
        db_.run(db().stream("t").publish("1"));
    }

    maintenance_report remove_older_than(std::chrono::seconds age)
    {
        return db_.run(db().maintain_once({.dead_letters = {.older_than = age},
                                           .results = {.older_than = age},
                                           .notifications = {.older_than = age},
                                           .events = {.older_than = age}}));
    }

    /// Adds a schedule, lets it fire once, and corrects the clock. Returns how many jobs it
    /// enqueues in the next two and a half intervals.
    std::size_t jobs_scheduled_after_correction()
    {
        db_.run(db().scheduler().add("s", "q", "@every 1m", "null"));
        std::optional running = db_.launch(db().scheduler().run());
        db_.advance(1min);
        EXPECT_EQ(live_jobs(), 1U);
        correct_clock(running);
        if (!running) {
            running.emplace(db_.launch(db().scheduler().run()));
        }
        db_.pass(150s, 10s);
        return live_jobs() - 1;
    }

    std::int64_t last_result_ = 1000;
};

class UnsetClock : public wrong_clock_fixture {};

class ClockAhead : public wrong_clock_fixture {
protected:
    ClockAhead() { db_.clock().set_wall(true_time_ + std::chrono::days{365}); }

    /// Another process, whose clock stands still, so that it renews nothing.
    support::manual_database dead_{
        db_.storage(), support::manual_database::quick(),
        std::make_shared<skein::testing::manual_clock>(true_time_ + std::chrono::days{365})};
};

TEST_P(UnsetClock, LetsNoJobExpire)
{
    enqueue("1", {.expires_in = 1h});
    const enqueue_options options{.expires_in = 1h, .unique = {.key = "k"}};
    const std::int64_t unique = enqueue("2", options);
    const std::int64_t changed = enqueue("3", {.expires_in = 1h, .concurrency = {.key = "c"}});
    const auto stored_expiry = info_of(unique).expires_at;
    correct_clock();
    const std::int64_t mortal = enqueue("4", {.expires_in = 1h});
    db_.advance(2h);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);
    EXPECT_EQ(state_of(mortal), "dead: expired");
    EXPECT_EQ(info_of(unique).expires_at, stored_expiry);
    EXPECT_EQ(enqueue("2", options), unique);
    EXPECT_TRUE(db_.run(queue_.change(changed, {.priority = 1})));
    EXPECT_THAT(serve(), ::testing::ElementsAre("3", "1", "2"));
}

TEST_P(UnsetClock, DoesNotSaveAJobWhoseDependencyFails)
{
    const std::vector first{enqueue()};
    const std::int64_t second = enqueue("2", {.after = first});
    enqueue("3", {.due = true_time_ + 1h, .expires_in = 1h});
    correct_clock();
    EXPECT_TRUE(db_.run(claim().fail("no")));
    EXPECT_TRUE(is_empty());
    EXPECT_THAT(state_of(second), ::testing::StartsWith("dead: dependency failed"));
}

TEST_P(UnsetClock, DebouncedJobDoesNotExpireAfterTheCorrection)
{
    const enqueue_options options{.expires_in = 1h, .unique = {.key = "k", .moves_due_time = true}};
    db_.clock().set_wall(true_time_);
    const std::int64_t id = enqueue("1", options);
    db_.clock().set_wall(at(100));
    db_.run(queue_.enqueue("1", options));
    correct_clock();
    EXPECT_EQ(claim().id(), id);
}

TEST_P(UnsetClock, MakesMaintenanceRemoveNothingByAge)
{
    store_history();
    correct_clock();
    store_history(); // which also removes results and finished jobs whose time is over
    EXPECT_EQ(db_.run(db().stream("t").count_prunable({.older_than = 1h})), 0U);
    EXPECT_EQ(remove_older_than(1h), maintenance_report());
    db_.advance(61min);
    EXPECT_EQ(remove_older_than(std::chrono::years{30}),
              maintenance_report({.results = 1, .finished_jobs = 1}));

    // An event goes together with a later one, since a stream has no gaps.
    EXPECT_EQ(db_.run(db().stream("t").count_prunable({.older_than = 1h})), 2U);
    EXPECT_EQ(remove_older_than(1h),
              maintenance_report({.dead_letters = 1, .notifications = 1, .events = 2}));
    EXPECT_EQ(remove_older_than(1h), maintenance_report());
    EXPECT_TRUE(db_.run(db().results().get(last_result_ - 1)));

    const retention none{.older_than = 1h, .keep = 0};
    EXPECT_EQ(
        db_.run(db().maintain_once({.dead_letters = none, .results = none, .notifications = none})),
        maintenance_report({.dead_letters = 1, .results = 1, .notifications = 1}));
}

TEST_P(UnsetClock, LargeBacklogOfEventsIsPrunedByAgeAfterTheCorrection)
{
    const auto publish_many = [events = db().stream("t")](transaction& tx) {
        for (int count = 0; count < 600; ++count) {
            events.publish(tx, "1");
        }
    };
    db_.run(db().transaction(publish_many));
    correct_clock();
    db_.run(db().stream("t").publish("2"));
    EXPECT_EQ(remove_older_than(1h).events, 0U);
    db_.advance(61min);
    EXPECT_EQ(remove_older_than(1h).events, 601U);
}

TEST_P(UnsetClock, MakesNoScheduleCatchUp)
{
    EXPECT_EQ(jobs_scheduled_after_correction(), 2U);
}

TEST_P(UnsetClock, LosesNoDailyOccurrenceThatTheDeviceHasMissed)
{
    db_.clock().set_wall(true_time_ - 25h);
    db_.run(db().scheduler().add("s", "q", "@every 24h", "null"));
    db_.clock().set_wall(at(100));
    std::optional running = db_.launch(db().scheduler().run());
    correct_clock(running);
    if (!running) {
        running.emplace(db_.launch(db().scheduler().run()));
    }
    db_.pass(1min, 10s);
    EXPECT_EQ(live_jobs(), 1U);
}

TEST_P(UnsetClock, EndsDelaysAndParksWhenItIsSet)
{
    delay_job_and_message(1h);
    correct_clock();
    EXPECT_EQ(finish_due_items(), 2);
}

TEST_P(DailyBoot, NeitherShortensNorRestartsADelay)
{
    delay_job_and_message(60h);
    for (int day = 1; day <= 3; ++day) {
        boot();
        EXPECT_EQ(finish_due_items(), 0);
        db_.clock().set_wall(true_time_ + day * 24h);
        EXPECT_EQ(finish_due_items(), day == 3 ? 2 : 0) << day;
    }
}

TEST_P(DailyBoot, EndsNoDelayWhileTheClockIsBehind)
{
    delay_job_and_message(1h);
    boot();
    db_.advance(2h);
    EXPECT_EQ(finish_due_items(), 0);
    db_.clock().set_wall(true_time_ + 61min);
    EXPECT_EQ(finish_due_items(), 2);
}

TEST_P(DailyBoot, NeitherLosesNorRepeatsOccurrences)
{
    db_.run(db().scheduler().add("s", "q", "@every 1h", "null"));
    boot();
    const auto running = db_.launch(db().scheduler().run());
    db_.clock().set_wall(true_time_ + 150min);
    db_.pass(1min, 10s);
    EXPECT_EQ(live_jobs(), 2U);
}

TEST_P(DailyBoot, KeepsTheOrderOfJobsInAFile)
{
    enqueue("1");
    boot();
    enqueue("2", {.expires_in = 24h});
    enqueue("3", {.unique = {.key = "k"}});
    db_.advance(1min);
    enqueue("4");
    boot();
    enqueue("5");
    if (db().engine() == engine_kind::sqlite) {
        EXPECT_THAT(serve(), ::testing::ElementsAre("1", "2", "3", "4", "5"));
    }
}

TEST_P(DailyBoot, LetsNoRepairMoveWorkTo1970)
{
    delay_job_and_message(1h);
    boot();
    EXPECT_THAT(subjects_of_wrong_clock(), ::testing::UnorderedElementsAre("q", "harel"));
    EXPECT_EQ(db_.run(db().repair_future_times()), GetParam() == 10 ? 0U : 2U);
}

TEST_P(ClockAhead, LeavesWorkThatCheckReportsAndARepairReleases)
{
    enqueue();
    db_.run(db().transport().publish("leased", "1"));
    const job lost_job = dead_.run(dead_.database().queue("q").claim({.visibility = 30s}));
    const message lost_message = dead_.run(dead_.database().transport().claim({.visibility = 30s}));
    delay_job_and_message(1h);
    db_.run(db().scheduler().add("s", "scheduled", "@every 1h", "null"));
    EXPECT_THAT(subjects_of_wrong_clock(), ::testing::IsEmpty());
    correct_clock();
    const std::int64_t dated = enqueue("2", {.due = true_time_ + std::chrono::days{400}});
    db_.advance(2h);
    EXPECT_EQ(finish_due_items(), 0);
    EXPECT_THAT(subjects_of_wrong_clock(), ::testing::UnorderedElementsAre("q", "harel", "s"));

    EXPECT_EQ(db_.run(db().repair_future_times()), 5U);
    EXPECT_THAT(subjects_of_wrong_clock(), ::testing::IsEmpty());
    EXPECT_EQ(db_.run(db().repair_future_times()), 0U);
    EXPECT_EQ(db_.run(db().scheduler().find("s")).value().next_at, db_.now() + 1h);
    EXPECT_EQ(info_of(dated).run_at, true_time_ + std::chrono::days{400});
    db_.advance(29s);
    EXPECT_EQ(finish_due_items(), 0);
    db_.advance(3s);
    EXPECT_EQ(finish_due_items(), 2);
    db_.advance(59min);
    EXPECT_EQ(finish_due_items(), 0);
    db_.advance(1min);
    EXPECT_EQ(finish_due_items(), 2);
}

TEST_P(ClockAhead, DoesNotMakeARepairCutALeaseThatTheRightClockHasGiven)
{
    db_.run(db().transport().publish("g", "1"));
    EXPECT_TRUE(db_.run(db_.run(db().transport().claim()).nack()));
    const clock::wall_time wrong_time = db_.now();
    correct_clock();
    const auto lead = std::chrono::ceil<std::chrono::seconds>(wrong_time - db_.now());
    const message held = db_.run(db().transport().claim({.visibility = lead + 5s}));
    EXPECT_THAT(subjects_of_wrong_clock(), ::testing::IsEmpty());
    EXPECT_EQ(db_.run(db().repair_future_times()), 0U);
}

TEST_P(ClockAhead, LeavesMoreDelaysThanOneSliceRepairs)
{
    db_.run(queue_.enqueue_many(std::vector<new_job>(1200, {"1", {.due = 1min}})));
    correct_clock();
    const auto waiting = db_.launch(queue_.claim());
    EXPECT_EQ(db_.run(db().repair_future_times()), 1200U);
    db_.advance(1min);
    EXPECT_TRUE(waiting.is_done());
}

TEST_P(ClockAhead, LiveHolderKeepsItsLeasesAndLockAfterTheCorrection)
{
    enqueue();
    db_.run(db().transport().publish("g", "1"));
    support::manual_database other = db_.beside();
    job held_job = other.run(other.database().queue("q").claim({.visibility = 30s}));
    message held_message = other.run(other.database().transport().claim({.visibility = 30s}));
    const lock_guard guard = other.run(other.database().lock("l").acquire());
    correct_clock();
    for (int beat = 0; beat < 5; ++beat) {
        EXPECT_TRUE(is_empty());
        EXPECT_FALSE(db_.run(db().transport().try_claim()));
        EXPECT_FALSE(db_.run(db().lock("l").try_acquire()));
        other.advance(10s);
        EXPECT_TRUE(other.run(held_job.extend(30s)));
        EXPECT_TRUE(other.run(held_message.extend(30s)));
        EXPECT_EQ(db_.run(db().repair_future_times()), 0U);
    }
    EXPECT_TRUE(guard.is_held());
}

TEST_P(ClockAhead, UniquePeriodDoesNotSkipNewJobsAfterTheCorrection)
{
    const enqueue_options once_an_hour{.unique = {.key = "k", .period = 1h}};
    const std::int64_t first = enqueue("1", once_an_hour);
    EXPECT_TRUE(db_.run(claim().ack()));
    correct_clock();
    const std::int64_t second = enqueue("2", once_an_hour);
    EXPECT_NE(second, first);
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(enqueue("3", once_an_hour), second);
}

TEST_P(ClockAhead, LeavesNoRowsThatBlockRetentionOrDisplaceFreshOnes)
{
    store_history();
    correct_clock();
    store_history();
    const maintenance_options newest{.dead_letters = {.keep = 1}, .results = {.keep = 1}};
    EXPECT_EQ(db_.run(db().maintain_once(newest)), maintenance_report());
    db_.advance(61min);
    const maintenance_report old{
        .dead_letters = 1, .results = 1, .finished_jobs = 1, .notifications = 1, .events = 2};
    EXPECT_EQ(remove_older_than(1h), old);
}

std::string name_of_process(const ::testing::TestParamInfo<process_kind>& test)
{
    return test.param == process_kind::restarts ? "Restarts" : "RunsOn";
}

INSTANTIATE_TEST_SUITE_P(, DailyBoot, ::testing::Values(10, 1'799'930'000));
INSTANTIATE_TEST_SUITE_P(, UnsetClock,
                         ::testing::Values(process_kind::runs_on, process_kind::restarts),
                         name_of_process);
INSTANTIATE_TEST_SUITE_P(, ClockAhead,
                         ::testing::Values(process_kind::runs_on, process_kind::restarts),
                         name_of_process);

} // namespace
