#include "conformance/workflow/workflow_fixture.hpp"
#include "support/refusal.hpp"

#include <cmath>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Steps : public conformance::workflow_fixture {
protected:
    /// A step whose value is the number of functions that have run so far.
    int count_in(job& held, std::string_view name)
    {
        return db_.run(held.step(name, [this] { return ++runs_; }));
    }

    job retry_and_claim(job held)
    {
        EXPECT_EQ(db_.run(held.retry(0s)), retry_outcome::waiting);
        return claim();
    }

    int runs_ = 0;
};

TEST_F(Steps, RunOnceAndReturnTheirValuesInLaterAttempts)
{
    const std::string bytes("no JSON\0\xff", 9);
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        co_await held.step("nothing", [&] { ++runs_; });
        const std::string text = co_await held.step("text", [&] {
            ++runs_;
            return std::string(bytes);
        });
        const auto ids = co_await held.step("coroutine", [&]() -> asio::awaitable<job_ids> {
            ++runs_;
            const enqueued_job other = co_await others_.enqueue("1");
            co_return job_ids(2, other.id);
        });
        EXPECT_EQ(text, bytes);
        EXPECT_THAT(ids, ElementsAre(held.id() + 1, held.id() + 1));
        if (held.attempt() < 3) {
            throw std::runtime_error("again");
        }
    };
    const std::int64_t id = enqueue();
    EXPECT_EQ(work().retried, 1U);
    EXPECT_THAT(steps_of(id),
                ElementsAre("function nothing", "function text", "function coroutine"));
    EXPECT_EQ(work_after(1s).retried, 1U);
    EXPECT_EQ(work_after(1s), one_finished);
    EXPECT_EQ(runs_, 3);
    EXPECT_THAT(steps_of(id), IsEmpty());
}

TEST_F(Steps, AreNotStoredIfTheirFailureEndsTheAttempt)
{
    enqueue();
    job held = claim();
    const auto fail = []() -> int { throw std::runtime_error("declined"); };
    EXPECT_THROW(db_.run(held.step("charge", fail)), suspension);
    EXPECT_THAT(steps_of(held.id()), IsEmpty());
    held = retry_and_claim(std::move(held));
    EXPECT_EQ(count_in(held, "charge"), 1);
}

TEST_F(Steps, TwoHandlesOfOneClaimDoNotOverwriteEachOthersSteps)
{
    enqueue();
    job held = claim();
    EXPECT_EQ(count_in(held, "first"), 1);
    job second_handle = db_.run(queue_.attach(held.fence())).value();
    EXPECT_EQ(count_in(second_handle, "first"), 1);
    EXPECT_EQ(count_in(second_handle, "theirs"), 2);
    expect_refused(errc::lease_lost, "'ours'", [&] { return count_in(held, "ours"); });
    EXPECT_EQ(workflow_of(held.id()).steps.at(1).value, "2");
}

TEST_F(Steps, RepeatedNameInALoopIsNumbered)
{
    enqueue();
    job held = claim();
    EXPECT_EQ(count_in(held, "page"), 1);
    EXPECT_EQ(count_in(held, "page"), 2);
    held = retry_and_claim(std::move(held));
    for (int page = 1; page <= 3; ++page) {
        EXPECT_EQ(count_in(held, "page"), page);
    }
    EXPECT_EQ(runs_, 3);
}

TEST_F(Steps, ChangedTypeFailsWithTheStepsNameAndDoesNotRerunIt)
{
    enqueue();
    job held = claim();
    count_in(held, "charge");
    held = retry_and_claim(std::move(held));
    expect_refused(errc::invalid_payload, "the value of the step 'charge' cannot be decoded", [&] {
        return db_.run(held.step("charge", [this] { return job_ids(1, ++runs_); }));
    });
    EXPECT_EQ(runs_, 1);
}

TEST_F(Steps, StepWithoutAValueMayReturnAStringInANewVersion)
{
    enqueue();
    job held = claim();
    db_.run(held.step("charge", [] {}));
    held = retry_and_claim(std::move(held));
    EXPECT_EQ(db_.run(held.step("charge", [] { return std::string("declined"); })), "");
}

TEST_F(Steps, TransactionalStepCommitsWithItsWritesOrNotAtAll)
{
    enqueue();
    job held = claim();
    const auto book = [&](transaction& tx) { return others_.enqueue(tx, "1").id; };
    const auto book_and_fail = [&](transaction& tx) {
        book(tx);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(held.step("book", book_and_fail)), suspension);
    EXPECT_EQ(db_.run(others_.counts()).pending, 0U);
    held = retry_and_claim(std::move(held));
    const std::int64_t booked = db_.run(held.step("book", book));
    held = retry_and_claim(std::move(held));
    EXPECT_EQ(db_.run(held.step("book", book)), booked);
    EXPECT_EQ(db_.run(others_.counts()).pending, 1U);
}

TEST_F(Steps, StaleHolderStoresNothing)
{
    enqueue();
    job late = claim({.visibility = 1s});
    db_.advance(3s);
    EXPECT_EQ(count_in(late, "first"), 1) << "nobody else has claimed it";
    std::vector<job> twins; // an error ends the claim of its handle, so each call needs its own
    for (int count = 0; count != 3; ++count) {
        twins.push_back(db_.run(queue_.attach(late.fence())).value());
        EXPECT_EQ(count_in(twins.back(), "first"), 1);
    }
    job holder = claim();
    const auto book = [&](transaction& tx) { others_.enqueue(tx, "1"); };
    const job_ids other{enqueue_other({.due = 1h})};
    expect_refused(errc::lease_lost, "'second'", [&] { return count_in(late, "second"); });
    expect_refused(errc::lease_lost, "'book'", [&] { db_.run(twins[0].step("book", book)); });
    expect_refused(errc::lease_lost, "'nap'", [&] { db_.run(twins[1].sleep("nap", 1s)); });
    expect_refused(errc::lease_lost, "no longer holds the job",
                   [&] { db_.run(twins[2].wait_all(other)); });
    EXPECT_EQ(db_.run(others_.counts()).pending, 0U);
    EXPECT_THAT(steps_of(holder.id()), ElementsAre("function first"));
    EXPECT_EQ(count_in(holder, "first"), 1);
    EXPECT_EQ(count_in(holder, "second"), 3);
}

TEST_F(Steps, DoNotRunAgainIfTheJobIsCancelledBeforeItsHandlerReadsThem)
{
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_EQ(count_in(held, "charge"), 1);
    held = retry_and_claim(std::move(held));
    EXPECT_TRUE(db_.run(queue_.cancel(id)));
    expect_refused(errc::lease_lost, "no longer holds the job",
                   [&] { return count_in(held, "charge"); });
    EXPECT_EQ(runs_, 1);
}

TEST_F(Steps, DoNotRunAgainForAStaleHolderAfterTheJobHasFinished)
{
    enqueue();
    job first = claim();
    EXPECT_EQ(count_in(first, "charge"), 1);
    EXPECT_EQ(db_.run(first.retry(0s)), retry_outcome::waiting);
    job stale = claim({.visibility = 1s});
    db_.advance(3s);
    job late = claim({.visibility = 1s});
    db_.advance(3s);
    EXPECT_EQ(count_in(late, "charge"), 1) << "nobody else has claimed it";
    EXPECT_TRUE(db_.run(late.ack()));
    expect_refused(errc::lease_lost, "no longer holds the job",
                   [&] { return count_in(stale, "charge"); });
    EXPECT_EQ(runs_, 1);
}

TEST_F(Steps, AreKeptUntilTheDeadLetterIsRemoved)
{
    const std::int64_t id = enqueue();
    job held = claim();
    count_in(held, "charge");
    EXPECT_TRUE(db_.run(held.fail("no stock")));
    EXPECT_THAT(steps_of(id), ElementsAre("function charge"));
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    held = claim();
    EXPECT_EQ(count_in(held, "charge"), 1);
    EXPECT_TRUE(db_.run(held.fail("no stock")));
    EXPECT_EQ(db_.run(queue_.dead_letters().purge_many({.all = true})), 1U);
    EXPECT_THAT(steps_of(id), IsEmpty());
}

TEST_F(Steps, AreRemovedWithACancelledJobAndWithOneThatIsKeptAsFinished)
{
    const std::int64_t cancelled = enqueue();
    job held = claim();
    count_in(held, "charge");
    EXPECT_TRUE(db_.run(queue_.cancel(cancelled)));
    EXPECT_THAT(steps_of(cancelled), IsEmpty());

    db_.run(queue_.replace_settings({.keep_finished = 1h}));
    const std::int64_t kept = enqueue();
    held = claim();
    count_in(held, "charge");
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(state_of(kept), "finished");
    EXPECT_THAT(steps_of(kept), IsEmpty());
}

TEST_F(Steps, AreRemovedByAJobChangeOnlyIfItStartsOver)
{
    const std::int64_t id = enqueue("1");
    job held = claim();
    count_in(held, "charge");
    EXPECT_TRUE(db_.run(held.release()));
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2", .priority = 3})));
    EXPECT_THAT(steps_of(id), ElementsAre("function charge"));
    EXPECT_TRUE(db_.run(queue_.change(id, {.starts_over = true})));
    EXPECT_THAT(steps_of(id), IsEmpty());
}

TEST_F(Steps, ShowWhenTheyBeganAndEnded)
{
    enqueue();
    job held = claim();
    const clock::wall_time start = db_.now();
    db_.run(held.step("slow", [&] {
        db_.clock().advance(250ms);
        return 7;
    }));
    const step_info step = workflow_of(held.id()).steps.at(0);
    EXPECT_EQ(step.began_at, start);
    EXPECT_EQ(step.ended_at, start + 250ms);
    EXPECT_EQ(step.value, "7");
}

TEST_F(Steps, AreFoundAgainWhenAMiddlewareRepeatsTheHandler)
{
    enqueue();
    const auto twice = [&](job& held, const auto& next) -> asio::awaitable<void> {
        co_await held.step("charge", [&] { return ++runs_; });
        co_await next();
        co_await next();
    };
    const handler_type charge = [&](job& held) -> asio::awaitable<void> {
        const int charged = co_await held.step("charge", [&] { return ++runs_; });
        EXPECT_EQ(charged, 2);
    };
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, around(twice, charge))), one_finished);
    EXPECT_EQ(runs_, 2);
}

TEST_F(Steps, DoNotKeepAValueThatComesFromACancellation)
{
    enqueue();
    job held = claim();
    const auto stubborn = [&]() -> asio::awaitable<int> {
        try {
            co_await gate_.pass();
        } catch (const asio_system_error&) {
            co_return ++runs_;
        }
        co_return 0;
    };
    auto step = db_.launch(held.step("charge", stubborn));
    step.cancel();
    db_.settle();
    EXPECT_THROW(step.result(), asio_system_error);
    held = retry_and_claim(std::move(held));
    EXPECT_EQ(count_in(held, "charge"), 2);
}

TEST_F(Steps, NestedStepMakesADeadLetterThatSaysWhy)
{
    workflow_ = [&](job& held) {
        return held.step("outer", [&] { return held.step("inner", [&] { ++runs_; }); });
    };
    const std::int64_t id = enqueue();
    EXPECT_EQ(work().dead, 1U);
    EXPECT_THAT(state_of(id), HasSubstr("awaits 'inner' while 'outer' has not ended"));
    EXPECT_EQ(runs_, 0);
}

TEST_F(Steps, StepConcurrentWithAWaitKeepsItsValueThoughTheJobDies)
{
    const std::int64_t id = enqueue();
    job held = claim();
    auto charge = db_.launch(held.step("charge", [&] { return gate_.pass(); }));
    EXPECT_THROW(db_.run(held.sleep("limit", 1h)), permanent_failure);
    gate_.open();
    db_.settle();
    charge.result();
    held = job();
    db_.settle();
    EXPECT_THAT(state_of(id), HasSubstr("dead: the handler awaits 'limit' while 'charge'"));
    EXPECT_THAT(steps_of(id), ElementsAre("function charge"));
}

TEST_F(Steps, ValueThatCannotBeEncodedMakesADeadLetterThatNamesItsStep)
{
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        co_await held.step("charge", [&] { return ++runs_ * std::nan(""); });
    };
    const std::int64_t id = enqueue();
    EXPECT_EQ(work().dead, 1U);
    EXPECT_THAT(state_of(id), HasSubstr("'charge' has run, but its value cannot be stored"));
}

TEST_F(Steps, AndACheckpointAreRefusedTogetherInTheFirstCall)
{
    workflow_ = [&](job& held) -> asio::awaitable<void> {
        const auto save = [&](transaction& tx) { held.save_checkpoint(tx, "1"); };
        if (held.payload() == R"("read")") {
            EXPECT_FALSE(held.checkpoint());
        } else if (held.payload() == R"("save")") {
            co_await held.save_checkpoint("1");
        } else if (held.payload() == R"("save in a step")") {
            co_await held.step("page", save);
        } else {
            co_await held.step("log in", [] {});
            try {
                co_await held.save_checkpoint("1");
            } catch (...) { // NOLINT(bugprone-empty-catch): even this must not get around the rule
            }
        }
        co_await held.step("send", [&] { ++runs_; });
    };
    for (const char* mix : {R"("read")", R"("save")", R"("save in a step")", R"("save later")"}) {
        SCOPED_TRACE(mix);
        const std::int64_t id = enqueue(mix);
        EXPECT_EQ(work().dead, 1U);
        EXPECT_THAT(state_of(id), HasSubstr("a job has steps or a checkpoint, not both"));
    }
    EXPECT_EQ(runs_, 0);
}

TEST_F(Steps, AreRefusedForAJobWithAnEarlierCheckpointUntilItStartsOver)
{
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_TRUE(db_.run(held.save_checkpoint("1")));
    held = retry_and_claim(std::move(held));
    EXPECT_THROW(db_.run(held.sleep("nap", 1s)), permanent_failure);
    held = job();
    db_.settle();
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_TRUE(db_.run(queue_.change(id, {.starts_over = true})));
    held = claim();
    EXPECT_EQ(count_in(held, "send"), 1);
}

TEST_F(Steps, NeedANameOfAcceptedLength)
{
    enqueue();
    job held = claim();
    const std::string too_long(1001, 'x');
    expect_refused("name: empty", [&] { return held.step("", [] {}); });
    expect_refused("name: ", [&] { return held.sleep(too_long, 1s); });
    expect_refused("signal: empty", [&] { return held.wait_for("", 1s); });
    EXPECT_EQ(count_in(held, std::string(1000, 'x')), 1);
}

} // namespace
