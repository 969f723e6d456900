// A job with a stored step has begun: what decides whether work may start no longer applies to it.

#include "conformance/workflow/workflow_fixture.hpp"

#include <skein/scheduler.hpp>

#include <array>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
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

    static constexpr concurrency_options tenant{.key = "tenant"};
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

    /// The rate must allow one job an hour.
    void expect_resume_without_permit()
    {
        const std::int64_t id = interrupt({.concurrency = {.key = "tenant", .limit = 2}});
        const std::int64_t urgent =
            enqueue("2", {.priority = 5, .concurrency = {.key = "tenant", .limit = 2}});
        auto waiting = db_.launch(queue_.claim());
        EXPECT_FALSE(waiting.is_done());
        resume();
        db_.settle();
        ASSERT_TRUE(waiting.is_done());
        taken_.push_back(waiting.result());
        EXPECT_EQ(taken_.back().id(), id);
        finish_taken();
        EXPECT_THAT(take(), IsEmpty());
        db_.advance(1h - 10s);
        EXPECT_THAT(take(), ElementsAre(urgent));
    }

    std::int64_t id_ = 0;
};

TEST_P(InterruptedJob, DoesNotExpireAndGoesFirstInItsPriority)
{
    const std::int64_t id = interrupt({.expires_in = 5s});
    const std::int64_t fresh = enqueue("2", {.due = db_.now() - 1h});
    const std::int64_t urgent = enqueue("3", {.priority = 1});
    resume();
    EXPECT_THAT(take(), ElementsAre(urgent, id, fresh));
}

TEST_P(InterruptedJob, GetsTheNextSlotOfItsKeyAndTakesItsTurn)
{
    const std::int64_t id = interrupt({.concurrency = tenant});
    const std::int64_t running = enqueue("2", {.concurrency = tenant});
    EXPECT_THAT(take(), ElementsAre(running));
    enqueue("3", {.due = db_.now() - 1h, .concurrency = tenant});
    resume();
    EXPECT_THAT(take(), IsEmpty());
    const std::int64_t keyless = enqueue();
    finish_taken();
    EXPECT_THAT(take(), ElementsAre(keyless, id));
}

TEST_P(InterruptedJob, NeedsNoPermitOfItsQueue)
{
    db_.run(queue_.replace_settings({.rate = paced(1, 1h)}));
    expect_resume_without_permit();
}

TEST_P(InterruptedJob, NeedsNoPermitOfItsKey)
{
    db_.run(queue_.replace_settings("tenant", {.concurrency = 1, .rate = paced(1, 1h)}));
    expect_resume_without_permit();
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

TEST_F(BegunJob, KeepsItsStepsItsCheckpointAndItsWaitWithAnotherPayload)
{
    job held = begin();
    EXPECT_TRUE(db_.run(held.save_checkpoint("7")));
    const std::int64_t id = put_to_sleep(std::move(held));
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2"})));
    EXPECT_THAT(steps_of(id), ElementsAre("function charge", "sleep nap"));
    db_.advance(4s);
    put_to_sleep(claim());
    EXPECT_THAT(take(), IsEmpty());
    db_.advance(6s);
    held = claim();
    EXPECT_EQ(held.payload(), "2");
    EXPECT_EQ(held.checkpoint(), "7");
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

TEST_F(BegunJob, SharesAClaimWithTheJobsThatHavePermits)
{
    const std::int64_t first = put_to_sleep(begin({.priority = 2}));
    const std::int64_t last = put_to_sleep(begin());
    db_.run(queue_.replace_settings({.rate = paced(1, 1h)}));
    const std::int64_t fresh = enqueue("2", {.priority = 1});
    enqueue("3", {.priority = 1});
    db_.advance(10s);
    EXPECT_THAT(take(), ElementsAre(first, fresh, last));
}

TEST_F(BegunJob, TakesTurnsWithOtherKeysWithOrWithoutPermits)
{
    job_ids big;
    while (big.size() != 4) {
        big.push_back(put_to_sleep(begin({.concurrency = tenant})));
    }
    const std::int64_t small_begun = put_to_sleep(begin({.concurrency = {.key = "small"}}));
    const std::int64_t small_fresh = enqueue("2", {.concurrency = {.key = "other"}});
    enqueue("3", {.concurrency = {.key = "other"}});
    db_.run(queue_.replace_settings({.rate = paced(1, 1h)}));
    db_.advance(10s);
    for (const std::int64_t id : {big[0], small_begun, small_fresh, big[1], big[2], big[3]}) {
        EXPECT_THAT(take(1), ElementsAre(id));
        finish_taken();
    }
    EXPECT_THAT(take(), IsEmpty());
}

// There are enough jobs to raise the low watermark of the key on a server.
TEST_F(BegunJob, LeavesItsKeyToAnOlderNewJobAfterManyHaveResumed)
{
    job_ids ids;
    while (ids.size() != 80) {
        ids.push_back(put_to_sleep(begin({.concurrency = tenant})));
    }
    ids.push_back(enqueue("2", {.concurrency = tenant}));
    db_.advance(10s);
    for (const std::int64_t id : ids) {
        ASSERT_THAT(take(), ElementsAre(id));
        finish_taken();
    }
}

TEST_F(BegunJob, IsTakenOverWithoutAPermitAfterALapse)
{
    db_.run(queue_.replace_settings({.rate = paced(1, 24h)}));
    db_.run(queue_.replace_settings("tenant", {.rate = paced(1, 24h)}));
    const job lost = begin({.expires_in = 5s, .concurrency = tenant});
    enqueue("2", {.due = db_.now() - 1h, .concurrency = tenant});
    db_.advance(1h);
    EXPECT_THAT(take(), ElementsAre(lost.id()));
}

TEST_F(BegunJob, ObeysPausesAndTheConcurrencyOfItsQueue)
{
    db_.run(queue_.replace_settings({.concurrency = 1, .rate = paced(1, 1h, 2)}));
    const std::int64_t first = put_to_sleep(begin());
    const std::int64_t second = put_to_sleep(begin());
    enqueue();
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

TEST_F(BegunJob, IsExplainedInTheOrderOfClaims)
{
    const std::int64_t first = put_to_sleep(begin());
    const std::int64_t second = put_to_sleep(begin());
    const std::int64_t fresh = enqueue();
    db_.advance(10s);
    const auto ahead_of = [&](std::int64_t id) { return reason_of(id, reason_kind::queued); };
    EXPECT_THAT(ahead_of(second), HasSubstr("1 job is ahead"));
    EXPECT_THAT(ahead_of(fresh), HasSubstr("2 jobs are ahead"));
    EXPECT_THAT(take(1), ElementsAre(first));
    EXPECT_THAT(ahead_of(fresh), HasSubstr("1 job is ahead"));
}

} // namespace
