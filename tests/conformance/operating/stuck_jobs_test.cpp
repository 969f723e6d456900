// Each reason of `explain_job` becomes a warning once it has lasted too long, or is intended.

#include "conformance/findings.hpp"
#include "conformance/inspection_fixtures.hpp"
#include "conformance/worker/handler_fixtures.hpp"
#include "conformance/workflow/workflow_fixture.hpp"

#include <gmock/gmock.h>

#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class StuckJob : public conformance::workflow_fixture {
protected:
    void TearDown() override
    {
        gate_.open();
        if (worker_) {
            stop(*worker_);
        }
    }

    /// Lets time pass, and returns "<kind>: <what>" for each warning and error.
    std::string warnings_after(duration time)
    {
        db_.pass(time, worker_ ? duration(30s) : time);
        std::string lines;
        for (const finding& problem : support::findings_of(db_)) {
            if (problem.level != log_level::info && problem.subject != finding_subject::database) {
                lines += to_string(problem.kind) + ": " + problem.what + '\n';
            }
        }
        return lines;
    }

    void start_busy_worker(std::size_t slots = 1)
    {
        worker_.emplace(start([this](job&) { return gate_.pass(); }, {.concurrency = slots}));
    }

    /// Returns the id of the second job.
    std::int64_t enqueue_two(const enqueue_options& options = {})
    {
        enqueue("0", options);
        return enqueue("0", options);
    }

    std::int64_t suspend(const handler_type& handler)
    {
        workflow_ = handler;
        const std::int64_t id = enqueue();
        work();
        return id;
    }

    std::int64_t await_signal(duration limit)
    {
        return suspend([limit](job& held) -> asio::awaitable<void> {
            [[maybe_unused]] const auto amount = co_await held.wait_for<int>("paid", limit);
        });
    }

    /// Job 1 loses its lease, while the only worker is busy with another job.
    void lose_lease()
    {
        enqueue("0", {.max_attempts = 2});
        static_cast<void>(claim({.visibility = 1s}).detach());
        enqueue();
        start_busy_worker();
        db_.advance(2s);
    }

    std::optional<support::operation<void>> worker_;
};

class StuckReason : public StuckJob, public ::testing::WithParamInterface<reason_kind> {
protected:
    struct incident {
        std::int64_t id;
        duration patience;   ///< how long it may last without a warning
        std::string warning; ///< a regular expression; empty if the reason needs none
    };

    /// This has no default case, so a new reason does not compile without a decision.
    std::optional<incident> cause(reason_kind reason)
    {
        switch (reason) {
        case reason_kind::running:
            start_busy_worker();
            return incident{enqueue(), 15min, "long_running"};
        case reason_kind::not_due:
            return incident{enqueue("0", {.due = 1000h}), 999h, ""};
        case reason_kind::given_back:
            enqueue();
            db_.run(claim().snooze(1000h));
            return incident{1, 999h, ""};
        case reason_kind::key_paused:
            start_busy_worker();
            db_.run(queue_.replace_settings("ann", {.concurrency = 0}));
            return incident{enqueue("0", {.concurrency = {.key = "ann"}}), 100min,
                            "limited_backlog.*paused by a limit of 0"};
        case reason_kind::sleeping:
            return incident{suspend([](job& held) { return held.sleep("trial", 1000h); }), 999h,
                            ""};
        case reason_kind::awaits_signal:
            await_signal(1000h);
            return incident{await_signal(forever), 24h, "waiting_jobs.*job 2 .*\"paid\""};
        case reason_kind::awaits_jobs:
            return incident{deadlock(), 24h, "waiting_jobs.*deadlock"};
        case reason_kind::rate_limited:
            worker_.emplace(
                start(throttled(db_.database().rate_limit("api", paced(1, 1h)), conformance::act),
                      {.concurrency = 1}));
            return incident{enqueue_two(), 10min, "limited_backlog.*rate limit \"api\""};
        case reason_kind::paused:
            db_.run(queue_.pause());
            return incident{enqueue("0", {.due = 1h}), 160min, "paused"};
        case reason_kind::key_full:
            start_busy_worker(2);
            return incident{enqueue_two({.concurrency = {.key = "ann"}}), 10min,
                            "limited_backlog.*key \"ann\""};
        case reason_kind::queue_at_limit:
            db_.run(queue_.replace_settings({.concurrency = 1}));
            start_busy_worker(2);
            return incident{enqueue_two(), 10min, "limited_backlog.*limit of 1"};
        case reason_kind::no_worker:
            conformance::let_worker_come_and_go(db_, queue_);
            return incident{enqueue(), 1min, "no_worker"};
        case reason_kind::unknown_kind:
            worker_.emplace(start(handlers(on("email", conformance::act))));
            return incident{enqueue(of_kind("sms", "0")), 0s, "unknown_kind"};
        case reason_kind::out_of_order:
            return incident{rename_passed_sleep(), 0s, "out_of_order.* 1 job, .* job 1\n"};
        case reason_kind::unavailable:
            worker_.emplace(start(handler_type(
                [](job&) -> asio::awaitable<void> { throw unavailable("no uplink"); })));
            return incident{enqueue(), 10min, "backlog.*no uplink"};
        case reason_kind::disk_full:
            break;
        case reason_kind::queued:
            start_busy_worker();
            return incident{enqueue_two(), 10min, "^backlog"};
        case reason_kind::lease_lapsed:
        case reason_kind::crash_suspect:
            lose_lease();
            return incident{1, 10min, "lapsed_leases"};
        case reason_kind::expired:
            conformance::let_worker_come_and_go(db_, queue_);
            return incident{enqueue("0", {.expires_in = 1s}), 1min, "no_worker"};
        case reason_kind::dead:
            enqueue_other();
            fail_other();
            return incident{1, 24h, "dead_letters"};
        case reason_kind::ended:
            db_.run(queue_.cancel(enqueue()));
            return incident{1, 999h, ""};
        case reason_kind::unknown:
            enqueue();
            serve();
            return incident{7, 999h, ""};
        }
        return std::nullopt;
    }

    std::int64_t rename_passed_sleep()
    {
        const std::int64_t id = suspend([](job& held) -> asio::awaitable<void> {
            co_await held.sleep("trial", 0s);
            co_await held.sleep("grace", 1s);
        });
        worker_.emplace(start(handler_type([](job& held) { return held.sleep("test", 0s); })));
        return id;
    }

    std::int64_t deadlock()
    {
        const job_ids first{enqueue()};
        const job_ids second{enqueue_other({.after = first})};
        workflow_ = [second](job& held) -> asio::awaitable<void> {
            [[maybe_unused]] const auto ends = co_await held.wait_all(second);
        };
        work();
        return first.front();
    }
};

TEST_P(StuckReason, BecomesAWarningOrIsIntended)
{
    const reason_kind reason = GetParam();
    const std::optional<incident> stuck = cause(reason);
    ASSERT_TRUE(stuck);
    db_.settle();
    if (stuck->patience > 0s) {
        EXPECT_EQ(warnings_after(stuck->patience - 30s), "");
    }
    const std::string warnings = warnings_after(1min);
    EXPECT_NE(reason_of(stuck->id, reason), "");
    EXPECT_THAT(warnings, ContainsRegex(stuck->warning.empty() ? "^$" : stuck->warning));
}

/// `disk_full` needs a disk of its own, so api/small_disk_test.cpp tests it.
std::vector<reason_kind> reasons_except_disk_full()
{
    std::vector<reason_kind> reasons;
    for (int number = 0; number <= static_cast<int>(reason_kind::unknown); ++number) {
        reasons.push_back(static_cast<reason_kind>(number));
    }
    std::erase(reasons, reason_kind::disk_full);
    return reasons;
}

INSTANTIATE_TEST_SUITE_P(Each, StuckReason, ::testing::ValuesIn(reasons_except_disk_full()),
                         [](const auto& row) { return to_string(row.param); });

TEST_F(StuckJob, IsFoundAmongOtherKeysAndSuspendedJobs)
{
    const job_ids later{enqueue_other({.due = 1000h})};
    for (int count = 0; count != 20; ++count) {
        enqueue("0", {.after = later});
    }
    std::vector<job> running;
    for (const char* const key : {"m", "a", "z"}) {
        db_.advance(1min);
        enqueue_two({.concurrency = {.key = key}});
        running.push_back(claim({.visibility = 1h}));
    }
    EXPECT_EQ(warnings_after(7min), "");
    EXPECT_THAT(warnings_after(10min),
                ContainsRegex("limited_backlog.*19 min behind the concurrency key \"m\""));
}

TEST_F(StuckJob, ExcludesTimedWaitsAndTheirDependents)
{
    const job_ids awaited{await_signal(1000h)};
    enqueue_other({.after = awaited});
    EXPECT_EQ(warnings_after(999h), "");
}

TEST_F(StuckJob, NeedsAWorkerOnceItsSignalHasCome)
{
    conformance::let_worker_come_and_go(db_, queue_);
    await_signal(1000h);
    signal("paid", "1");
    EXPECT_THAT(warnings_after(2min), HasSubstr("no_worker"));
}

TEST_F(StuckJob, NeedsAWorkerOnceItsDependencyHasEnded)
{
    conformance::let_worker_come_and_go(db_, queue_);
    for (const bool has_failed : {false, true}) {
        const job_ids awaited{enqueue_other()};
        enqueue("0", {.after = awaited});
        has_failed ? fail_other() : finish_other();
        EXPECT_THAT(warnings_after(2min), HasSubstr("no_worker"));
        serve();
        EXPECT_EQ(warnings_after(2min), "");
    }
}

class LostJob : public StuckJob {
protected:
    void expect_warning_for_an_hour(const char* kind)
    {
        serve();
        EXPECT_THAT(warnings_after(59min), HasSubstr(kind));
        enqueue();
        serve();
        EXPECT_THAT(warnings_after(2min), Not(HasSubstr(kind)));
    }
};

TEST_F(LostJob, IsAWarningForAnHourAfterTheQueueHasDrained)
{
    db_.run(queue_.replace_settings(
        {.max_jobs = 1, .when_full = overflow_policy::drop_oldest, .max_dead_letters = 1}));
    enqueue_two();
    expect_warning_for_an_hour("dropped_jobs");

    enqueue("0", {.expires_in = 1s});
    db_.advance(1min);
    expect_warning_for_an_hour("expired_jobs");

    enqueue();
    db_.run(claim().fail("replaces the first dead letter"));
    expect_warning_for_an_hour("dropped_jobs");

    db_.run(queue_.replace_settings({.max_jobs = 1, .when_full = overflow_policy::refuse}));
    enqueue();
    db_.run(db_.database().scheduler().add("s", "q", "@every 1m", "0"));
    auto scheduling = db_.launch(db_.database().scheduler().run());
    db_.advance(1min);
    stop(scheduling);
    expect_warning_for_an_hour("dropped_jobs");
}

} // namespace
