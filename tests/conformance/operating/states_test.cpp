// Every way to find, list or count jobs agrees on their states.

#include "conformance/workflow/workflow_fixture.hpp"

#include <gmock/gmock.h>

#include <map>
#include <tuple>

namespace {

using namespace skein;
using namespace std::chrono_literals;

class JobStates : public conformance::workflow_fixture {
protected:
    /// Gives "q" a job for each way into a live state.
    JobStates()
    {
        workflow_ = [this](job& held) -> asio::awaitable<void> {
            if (held.id() == sleeper_) {
                co_await held.sleep("nap", 1500ms);
            } else if (held.id() == applicant_) {
                const auto answer = co_await held.wait_for<int>("approval", 1h);
                throw std::runtime_error(answer ? "broken" : "late");
            } else {
                const auto ends = co_await held.wait_all(awaited_);
                EXPECT_EQ(ends.size(), 1U);
            }
        };
        EXPECT_EQ(work().suspended, 3U);
        follower_ = add(job_state::suspended, {.after = awaited_});
        add(job_state::processing, {.concurrency = {.key = "k"}});
        running_ = claim();
        add(job_state::held, {.concurrency = {.key = "k"}});
        delayed_ = add(job_state::scheduled, {.due = 1h});
    }

    std::int64_t add(job_state state, const enqueue_options& options = {})
    {
        const std::int64_t id = enqueue("null", options);
        expected_[id] = state;
        return id;
    }

    job_ids expected_in(job_state state) const
    {
        job_ids ids;
        for (const auto& [id, expected] : expected_) {
            if (expected == state) {
                ids.push_back(id);
            }
        }
        return ids;
    }

    job_ids list_one_by_one(std::optional<live_state> state)
    {
        job_ids ids;
        std::optional<std::string> next;
        do {
            const auto page = db_.run(queue_.list({.state = state}, {.limit = 1, .after = next}));
            for (const job_info& listed : page) {
                EXPECT_EQ(listed.state, expected_.at(listed.id)) << listed.id;
                EXPECT_EQ(listed.wait.has_value(), listed.state == job_state::suspended);
                ids.push_back(listed.id);
            }
            next = page.next;
        } while (next);
        return ids;
    }

    void expect_agreement(const char* phase)
    {
        SCOPED_TRACE(phase);
        const queue_counts exact = counts();
        const queue_counts surveyed = db_.run(db_.database().inspect()).queues.at("q");
        for (const auto& [state, filter, count] : {
                 std::tuple(job_state::pending, live_state::pending, &queue_counts::pending),
                 std::tuple(job_state::scheduled, live_state::scheduled, &queue_counts::scheduled),
                 std::tuple(job_state::held, live_state::held, &queue_counts::held),
                 std::tuple(job_state::suspended, live_state::suspended, &queue_counts::suspended),
                 std::tuple(job_state::processing, live_state::processing,
                            &queue_counts::processing),
             }) {
            SCOPED_TRACE(to_string(state));
            const job_ids ids = expected_in(state);
            EXPECT_EQ(exact.*count, ids.size());
            EXPECT_EQ(surveyed.*count, ids.size());
            EXPECT_THAT(list_one_by_one(filter), ::testing::UnorderedElementsAreArray(ids));
            EXPECT_EQ(db_.run(queue_.count({.state = filter})), ids.size());
        }
        for (const auto& [id, state] : expected_) {
            EXPECT_EQ(state_of(id), to_string(state)) << id;
        }
        EXPECT_EQ(list_one_by_one(std::nullopt).size(), exact.live());
    }

    std::map<std::int64_t, job_state> expected_;
    const job_ids awaited_{enqueue_other()};
    const std::int64_t sleeper_ = add(job_state::suspended);
    const std::int64_t applicant_ = add(job_state::suspended);
    const std::int64_t parent_ = add(job_state::suspended);
    std::int64_t follower_ = 0;
    std::int64_t delayed_ = 0;
    job running_;
};

TEST_F(JobStates, AgreeWhileTimePassesInAPause)
{
    const std::int64_t due = add(job_state::pending);
    expect_agreement("at first");
    db_.run(queue_.pause());
    expected_[due] = expected_[delayed_] = job_state::held;
    db_.advance(1499ms);
    expect_agreement("paused");
    db_.advance(1ms);
    EXPECT_EQ(state_of(sleeper_), "held");
    db_.advance(1s);
    expected_[sleeper_] = job_state::held;
    expect_agreement("after the sleep");
    db_.run(queue_.resume());
    expected_[due] = expected_[sleeper_] = job_state::pending;
    expected_[delayed_] = job_state::scheduled;
    expect_agreement("resumed");
}

TEST_F(JobStates, SayWhatASuspendedJobWaitsFor)
{
    EXPECT_EQ(info_of(sleeper_).wait, (job_wait{step_kind::sleep, "nap", db_.now() + 1500ms}));
    EXPECT_EQ(info_of(applicant_).wait, (job_wait{step_kind::signal, "approval", db_.now() + 1h}));
    job_wait for_jobs{.kind = step_kind::jobs, .awaited_job = awaited_[0]};
    EXPECT_EQ(info_of(parent_).wait, for_jobs);
    for_jobs.is_step = false;
    EXPECT_EQ(info_of(follower_).wait, for_jobs);
}

TEST_F(JobStates, FinishedWaitIsNotReportedAsOpen)
{
    signal("approval", "1");
    fail_other();
    for (const std::int64_t id : {applicant_, parent_, follower_}) {
        const job_info info = info_of(id);
        EXPECT_TRUE(info.state == job_state::pending || info.wait.value().is_over) << id;
        expected_[id] = info.state;
    }
    expect_agreement("before the next claim");
}

TEST_F(JobStates, WorkflowThatWaitsForItsRetryIsScheduled)
{
    signal("approval", "1");
    EXPECT_EQ(work().retried, 1U);
    expected_[applicant_] = job_state::scheduled;
    expect_agreement("after the failure");
}

TEST_F(JobStates, BulkOperationTakesOnlyTheJobsOfItsState)
{
    EXPECT_EQ(db_.run(queue_.cancel_many({.state = live_state::scheduled})), 1U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.state = live_state::held})), 1U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.state = live_state::suspended})), 4U);
    EXPECT_EQ(live_jobs(), 1U);
}

TEST_F(JobStates, FirstPageHasTheSuspendedJobsBesideManyDelayedOnes)
{
    const std::vector<new_job> crowd(1200, new_job{"0", {.due = 1s}});
    db_.run(queue_.enqueue_many(crowd));
    EXPECT_EQ(conformance::ids_of(db_.run(queue_.list({.state = live_state::suspended}))),
              expected_in(job_state::suspended));
}

} // namespace
