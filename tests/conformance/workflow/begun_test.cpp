// A job with a stored step has begun: it no longer expires and is not dropped, but has no other
// privilege.

#include "conformance/workflow/workflow_fixture.hpp"

#include <skein/scheduler.hpp>
#include <skein/throttled.hpp>

#include <array>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class BegunJob : public conformance::workflow_fixture {
protected:
    /// Enqueues a job, claims it, and stores a step.
    job begin(const enqueue_options& options = {})
    {
        enqueue("1", options);
        job held = claim();
        db_.run(held.step("charge", [] {}));
        return held;
    }

    std::int64_t put_to_sleep(job held, duration length = 10s)
    {
        const std::int64_t id = held.id();
        EXPECT_THROW(db_.run(held.sleep("nap", length)), suspension);
        held = job();
        db_.settle();
        return id;
    }

    /// Claims what is due, and keeps it claimed.
    job_ids take(std::size_t max_count = 10)
    {
        job_ids ids;
        for (job& held : db_.run(queue_.claim_many_within(0s, max_count))) {
            ids.push_back(held.id());
            taken_.push_back(std::move(held));
        }
        return ids;
    }

    void finish_taken()
    {
        for (job& held : std::exchange(taken_, {})) {
            EXPECT_TRUE(db_.run(held.ack()));
        }
    }

    job_info info_of(std::int64_t id) { return db_.run(queue_.find(id)).value(); }
    bool is_live(std::int64_t id) { return db_.run(queue_.find(id)).has_value(); }

    static inline const concurrency_options tenant{.key = "tenant"};
    std::vector<job> taken_;
};

/// The parameter says why the job is out of its worker's hands.
class InterruptedJob : public BegunJob, public ::testing::WithParamInterface<std::string> {
protected:
    /// Begins a job, which is not due until `resume`.
    std::int64_t interrupt(const enqueue_options& options = {})
    {
        job held = begin(options);
        id_ = held.id();
        if (GetParam() == "sleep") {
            return put_to_sleep(std::move(held));
        }
        if (GetParam() == "signal") {
            EXPECT_THROW(db_.run(held.wait_for("go", forever)), suspension);
        } else if (GetParam() == "jobs") {
            EXPECT_THROW(db_.run(held.wait_all(std::array{enqueue_other()})), suspension);
        } else if (GetParam() == "timed_jobs") {
            EXPECT_THROW(db_.run(held.wait_all(std::array{enqueue_other()}, 1h)), suspension);
        } else if (GetParam() == "retry") {
            db_.run(held.retry(10s));
        } else {
            EXPECT_TRUE(db_.run(held.fail("broken")));
        }
        held = job();
        db_.settle();
        return id_;
    }

    void resume()
    {
        db_.advance(10s);
        if (GetParam() == "signal") {
            EXPECT_TRUE(signal("go"));
        } else if (GetParam().ends_with("jobs")) {
            finish_other();
        } else if (GetParam() == "redrive") {
            EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id_)));
        }
    }

    std::int64_t id_ = 0;
};

TEST_P(InterruptedJob, DoesNotExpireAndResumesInTheOrdinaryOrder)
{
    const std::int64_t id = interrupt({.expires_in = 5s});
    const std::int64_t fresh = enqueue("2", {.due = db_.now() - 1h});
    const std::int64_t urgent = enqueue("3", {.priority = 1});
    resume();
    const std::int64_t later = enqueue();
    EXPECT_THAT(take(), ElementsAre(urgent, fresh, id, later));
}

TEST_P(InterruptedJob, WaitsForOlderJobsOfItsKeyAndTakesItsTurn)
{
    const std::int64_t id = interrupt({.concurrency = tenant});
    const std::int64_t running = enqueue("2", {.concurrency = tenant});
    EXPECT_THAT(take(), ElementsAre(running));
    const std::int64_t older = enqueue("3", {.due = db_.now() - 1h, .concurrency = tenant});
    resume();
    EXPECT_THAT(take(), IsEmpty());
    finish_taken();
    EXPECT_THAT(take(), ElementsAre(older));
    const std::int64_t keyless = enqueue();
    finish_taken();
    EXPECT_THAT(take(), ElementsAre(keyless, id));
}

TEST_P(InterruptedJob, TakesAPermitOfItsQueue)
{
    db_.run(queue_.replace_settings({.rate = paced(1, 1h)}));
    const std::int64_t id = interrupt();
    auto waiting = db_.launch(queue_.claim());
    resume();
    db_.advance(1h - 11s);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(1s);
    ASSERT_TRUE(waiting.is_done());
    taken_.push_back(waiting.result());
    EXPECT_EQ(taken_.back().id(), id);
    enqueue();
    EXPECT_THAT(take(), IsEmpty());
}

TEST_P(InterruptedJob, AbsorbsNoRequestAndIsNotDropped)
{
    db_.run(queue_.replace_settings({.max_jobs = 2, .when_full = overflow_policy::drop_oldest}));
    const unique_options debounce{.key = "row", .replaces_payload = true, .moves_due_time = true};
    const std::int64_t id = interrupt({.unique = debounce});
    const std::int64_t second = enqueue("2", {.unique = debounce});
    EXPECT_NE(second, id);
    EXPECT_EQ(enqueue("3", {.unique = debounce}), second);
    resume();
    enqueue(); // drops the second one, so that the key is free
    const std::int64_t third = enqueue("4", {.unique = debounce});
    EXPECT_EQ(info_of(id).payload, "1");
    EXPECT_THAT(take(), ElementsAre(id, third));
    finish_taken();
    EXPECT_EQ(db_.run(queue_.usage()).jobs, 0);
}

INSTANTIATE_TEST_SUITE_P(By, InterruptedJob,
                         ::testing::Values("sleep", "signal", "jobs", "timed_jobs", "retry",
                                           "redrive"),
                         [](const auto& test_info) { return test_info.param; });

TEST_F(BegunJob, IsNotChangedThroughAKeyThatItStillHolds)
{
    for (unique_options key : {unique_options{.key = "a", .holds_while_running = true},
                               unique_options{.key = "b", .period = 1h}}) {
        key.replaces_payload = true;
        key.moves_due_time = true;
        const std::int64_t id = put_to_sleep(begin({.unique = key}));
        EXPECT_EQ(db_.run(queue_.enqueue("2", {.unique = key})).outcome, enqueue_outcome::skipped);
        EXPECT_EQ(info_of(id).payload, "1");
        EXPECT_THAT(take(), IsEmpty());
    }
}

TEST_F(BegunJob, AbsorbsNoOccurrenceOfASchedule)
{
    const unique_options key{.key = "report"};
    put_to_sleep(begin({.unique = key}));
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("s", "q", "@every 10s", "2", {.overlap = key}));
    EXPECT_EQ(db_.run(schedules.run_now("s")).value().outcome, enqueue_outcome::created);
}

TEST_F(BegunJob, KeepsItsStepsAndItsWaitWithAnotherPayload)
{
    const std::int64_t id = put_to_sleep(begin());
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2"})));
    EXPECT_THAT(steps_of(id), ElementsAre("function charge", "sleep nap"));
    db_.advance(4s);
    put_to_sleep(claim());
    EXPECT_THAT(take(), IsEmpty());
    db_.advance(6s);
    EXPECT_EQ(claim().payload(), "2");
}

TEST_F(BegunJob, IsLikeANewOneAfterStartingOver)
{
    db_.run(queue_.replace_settings(
        {.rate = paced(1, 1h), .max_jobs = 2, .when_full = overflow_policy::drop_oldest}));
    const unique_options key{.key = "row"};
    const std::int64_t id = put_to_sleep(begin({.unique = key}));
    EXPECT_TRUE(db_.run(queue_.cancel(enqueue("2", {.unique = key}))));
    EXPECT_TRUE(db_.run(queue_.change(id, {.starts_over = true})));
    EXPECT_THAT(steps_of(id), IsEmpty());
    EXPECT_THAT(take(), IsEmpty());
    EXPECT_EQ(enqueue("3", {.unique = key}), id);
    enqueue();
    enqueue();
    EXPECT_FALSE(is_live(id));
}

TEST_F(BegunJob, OutranksEveryNewJobUnderACapacityThatComesLater)
{
    const std::int64_t id = put_to_sleep(begin());
    db_.run(queue_.replace_settings({.max_jobs = 1, .when_full = overflow_policy::drop_oldest}));
    EXPECT_TRUE(db_.run(queue_.change(id, {.priority = -1})));
    EXPECT_FALSE(is_live(enqueue("2", {.priority = 9})));
    EXPECT_TRUE(is_live(id));
}

TEST_F(BegunJob, TakesAPermitOfThrottledWhenItResumes)
{
    std::size_t calls = 0;
    const auto wait_and_call = [&calls](job& held) -> asio::awaitable<void> {
        auto wait = held.wait_for("go", forever);
        co_await std::move(wait);
        ++calls;
    };
    const auto handler = throttled(db_.database().rate_limit("api", paced(1, 1s)), wait_and_call);
    db_.run(queue_.enqueue_many(std::vector<std::string>(60, "1")));
    auto worker = db_.launch(skein::run(queue_, handler, {.concurrency = 10}));
    db_.pass(70s, 1s);
    EXPECT_EQ(db_.run(queue_.counts()).suspended, 60U);
    EXPECT_TRUE(signal("go"));
    db_.pass(10s, 1s);
    EXPECT_THAT(calls, ::testing::AllOf(::testing::Gt(0U), ::testing::Le(11U)));
    db_.pass(2min, 1s);
    EXPECT_EQ(calls, 60U);
    worker.cancel();
    db_.settle();
}

TEST_F(BegunJob, ThatPollsStarvesNoNewJob)
{
    for (int count = 0; count != 60; ++count) {
        put_to_sleep(begin(), 1s);
    }
    db_.advance(1s);
    const std::int64_t awaited = enqueue("2");
    for (int round = 0; round != 6; ++round) {
        for (job& held : db_.run(queue_.claim_many(10))) {
            EXPECT_TRUE(db_.run(held.snooze(1s)));
        }
        db_.advance(1s);
    }
    EXPECT_THAT(take(1), ElementsAre(awaited));
}

// There are enough jobs to raise the low watermark of the key on a server.
TEST_F(BegunJob, IsTakenOverAfterALapseThoughItsLifetimeIsOver)
{
    const job_fence lost = begin({.expires_in = 5s, .concurrency = tenant}).detach();
    db_.advance(1h);
    EXPECT_THAT(take(), ElementsAre(lost.id()));
}

TEST_F(BegunJob, ObeysPausesAndTheConcurrencyOfItsQueue)
{
    db_.run(queue_.replace_settings({.concurrency = 1}));
    const std::int64_t first = put_to_sleep(begin());
    const std::int64_t second = put_to_sleep(begin());
    EXPECT_EQ(db_.run(queue_.next_due()), db_.now() + 10s);
    db_.run(queue_.pause());
    db_.advance(10s);
    EXPECT_THAT(take(), IsEmpty());
    db_.run(queue_.resume());
    EXPECT_THAT(take(), ElementsAre(first));
    EXPECT_THAT(take(), IsEmpty());
    finish_taken();
    EXPECT_THAT(take(), ElementsAre(second));
}

} // namespace
