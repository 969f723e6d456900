#include "conformance/queue/dead_letter_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/dead_letters.hpp>
#include <skein/results.hpp>

#include <chrono>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class RedrivenJobs : public conformance::redrive_fixture {};

TEST_F(RedrivenJobs, KeepTheirIdAndHaveAllTheirAttempts)
{
    const std::int64_t id = die();
    db_.advance(7s);
    EXPECT_TRUE(db_.run(letters_.redrive(id)));
    EXPECT_THAT(left(), IsEmpty());
    const job_info redriven = db_.run(queue_.find(id)).value();
    EXPECT_EQ(redriven.state, job_state::pending);
    EXPECT_EQ(redriven.payload, "[1]");
    EXPECT_EQ(redriven.priority, 2);
    EXPECT_EQ(redriven.attempts, 0);
    EXPECT_EQ(redriven.max_attempts, 5);
    EXPECT_EQ(redriven.run_at, at(107));
    EXPECT_EQ(redriven.created_at, at(100));
    EXPECT_FALSE(redriven.expires_at);
    EXPECT_FALSE(db_.run(letters_.redrive(id))) << "once";
    EXPECT_EQ(claim().id(), id);
}

TEST_F(RedrivenJobs, HaveOnlyTheAttemptsThatWereAskedFor)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 2});
    for (int round = 0; round != 2; ++round) {
        EXPECT_TRUE(db_.run(claim().snooze(0s)));
        EXPECT_EQ(db_.run(claim().retry(0s, "first")), retry_outcome::waiting);
        EXPECT_EQ(db_.run(claim().retry(0s, "second")), retry_outcome::dead);
        redrive(id);
        EXPECT_EQ(db_.run(queue_.find(id))->max_attempts, 2);
    }
}

TEST_F(RedrivenJobs, ResultWaitReportsTheNewOutcome)
{
    const std::int64_t id = redrive(die());
    auto waiting = db_.start(db_.database().results().wait(id));
    job again = claim();
    EXPECT_FALSE(waiting.is_done());
    EXPECT_TRUE(db_.run(again.ack()));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().outcome, job_outcome::finished);
}

TEST_F(RedrivenJobs, CannotBeFinishedByTheOldWorker)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    job late = claim({.worker = "w", .visibility = 1s});
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    db_.advance(2s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);
    redrive(id);
    job again = claim({.worker = "w"});
    EXPECT_FALSE(db_.run(late.ack()));
    EXPECT_TRUE(db_.run(again.extend(1min)));
    EXPECT_FALSE(again.stop_requested());
}

TEST_F(RedrivenJobs, WakeAClaimThatWaits)
{
    const std::int64_t first = die();
    const std::int64_t second = die();
    auto waiting = db_.start(queue_.claim());
    auto another = db_.launch(queue_choice{db_.database().queue("other"), queue_}.claim());
    EXPECT_FALSE(waiting.is_done());
    redrive(first);
    ASSERT_TRUE(waiting.is_done());
    const job claimed = waiting.result();
    EXPECT_EQ(claimed.id(), first);
    EXPECT_FALSE(another.is_done());
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1U);
    ASSERT_TRUE(another.is_done());
    EXPECT_EQ(another.result().id(), second);
}

TEST_F(RedrivenJobs, AreRedrivenIfAndWhenTheTransactionCommits)
{
    const std::int64_t dead = die();
    auto waiting = db_.start(queue_.claim());
    auto undone = [&](transaction& tx) {
        EXPECT_TRUE(letters_.redrive(tx, dead));
        EXPECT_FALSE(letters_.redrive(tx, dead));
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_THAT(left(), ElementsAre(dead));
    EXPECT_FALSE(waiting.is_done());

    auto done = [&](transaction& tx) { EXPECT_TRUE(letters_.redrive(tx, dead)); };
    db_.run(db_.database().transaction(done));
    EXPECT_EQ(waiting.result().id(), dead);
    EXPECT_THAT(left(), IsEmpty());
}

TEST_F(RedrivenJobs, AreRedrivenManyAtATimeByAgeAndError)
{
    const std::int64_t first = die("timeout");
    const std::int64_t rejected = die("rejected");
    const std::int64_t second = die("timeout");
    db_.advance(5s);
    const std::int64_t last = die("timeout");
    EXPECT_EQ(db_.run(letters_.redrive_many({.died_before = at(105), .last_error = "timeout"})),
              2U);
    EXPECT_EQ(state_of(first) + ' ' + state_of(second), "pending pending");
    EXPECT_THAT(left(), ElementsAre(rejected, last));
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 2U);
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 0U);
}

TEST_F(RedrivenJobs, HaveTheirUniqueKeyAgain)
{
    const std::int64_t again = redrive(die_with({.unique = {.key = "k"}}));
    EXPECT_EQ(add({.key = "k"}).id, again);
    job running = claim();
    EXPECT_TRUE(add({.key = "k"}).is_created()) << "it was unique while it waited";
    EXPECT_TRUE(db_.run(running.ack()));
}

TEST_F(RedrivenJobs, KeepTheScopeOfTheirUniqueKey)
{
    const unique_options unique{.key = "k", .holds_while_running = true};
    const std::int64_t again = redrive(die_with({.unique = unique}));
    job running = claim();
    EXPECT_EQ(add(unique).id, again);
    EXPECT_TRUE(db_.run(running.ack()));
    EXPECT_TRUE(add(unique).is_created());
}

TEST_F(RedrivenJobs, KeepTheOriginalPeriodOfTheirUniqueKey)
{
    const unique_options unique{.key = "k", .period = 1min};
    const std::int64_t dead = die_with({.unique = unique});
    db_.advance(30s);
    const std::int64_t again = redrive(dead);
    EXPECT_EQ(add(unique).id, again);
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_FALSE(add(unique).is_created());
    db_.advance(31s);
    EXPECT_TRUE(add(unique).is_created());
}

TEST_F(RedrivenJobs, KeepTheirConcurrencyLimit)
{
    const enqueue_options limited{.concurrency = {.key = "c", .limit = 1}};
    redrive(die_with(limited));
    enqueue("2", limited);
    const job running = claim();
    EXPECT_FALSE(db_.run(queue_.try_claim()));
}

TEST_F(RedrivenJobs, KeepTheirErrors)
{
    const std::int64_t id = enqueue("1");
    EXPECT_EQ(db_.run(claim().retry(0s, "first")), retry_outcome::waiting);
    EXPECT_TRUE(db_.run(claim().fail("second")));
    const std::int64_t again = redrive(id);
    EXPECT_EQ(db_.run(claim().retry(0s, "third")), retry_outcome::waiting);

    const auto errors = db_.run(queue_.find(again))->errors;
    ASSERT_EQ(errors.size(), 3U);
    EXPECT_EQ(errors[0].text + ' ' + errors[1].text + ' ' + errors[2].text, "first second third");
    EXPECT_EQ(errors[1].attempt, 2);
    EXPECT_EQ(errors[2].attempt, 1);
}

TEST_F(RedrivenJobs, KeepTheirErrorEvenWithoutOtherMetadata)
{
    const std::int64_t id = die_with({});
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1U);
    EXPECT_EQ(db_.run(queue_.find(id))->errors.at(0).text, "no");
}

TEST_F(RedrivenJobs, GoOnFromTheirCheckpoint)
{
    const std::int64_t id = enqueue("1");
    job failing = claim();
    EXPECT_TRUE(db_.run(failing.save_checkpoint("7")));
    EXPECT_TRUE(db_.run(failing.fail("no")));
    redrive(id);
    EXPECT_EQ(claim().checkpoint(), "7");
}

TEST_F(RedrivenJobs, DoNotTakeTheirUniqueKeyBackFromAnotherJob)
{
    const std::int64_t id = die_with({.unique = {.key = "u"}});
    const std::int64_t other = enqueue("2", {.unique = {.key = "u"}});
    EXPECT_TRUE(db_.run(letters_.redrive(id)));
    EXPECT_EQ(db_.run(queue_.enqueue("3", {.unique = {.key = "u"}})).id, other);
}

TEST_F(RedrivenJobs, NeverRunBesideAJobThatHoldsTheirKeyWhileItRuns)
{
    const enqueue_options unique{.unique = {.key = "k", .holds_while_running = true}};
    const std::int64_t id = die_with(unique);
    const std::int64_t plain = die();
    const std::int64_t holder = enqueue("2", unique);
    const auto expect_refusal = [&] {
        const std::string named = "job " + std::to_string(holder) + " holds";
        support::expect_refused(errc::key_taken, named, [&] { db_.run(letters_.redrive(id)); });
        support::expect_refused(errc::key_taken, named,
                                [&] { db_.run(letters_.redrive(id, "3")); });
        const auto redrive_inside = [&](transaction& tx) { return letters_.redrive(tx, id); };
        support::expect_refused(errc::key_taken, named,
                                [&] { db_.run(db_.database().transaction(redrive_inside)); });
    };
    expect_refusal();
    job running = claim();
    expect_refusal();
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1U);
    EXPECT_THAT(left(), ElementsAre(id));
    EXPECT_EQ(state_of(plain), "pending");
    EXPECT_TRUE(db_.run(running.ack()));
    EXPECT_TRUE(db_.run(letters_.redrive(id)));
}

TEST_F(RedrivenJobs, AreFoundBehindAWholeSliceOfDeadLettersThatMustStay)
{
    const enqueue_options unique{.unique = {.key = "k", .holds_while_running = true}};
    for (int letter = 0; letter != 502; ++letter) {
        die_with(unique);
    }
    const std::int64_t last = die();
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 2U) << "the first takes the key";
    EXPECT_EQ(state_of(last), "pending");
}

TEST_F(RedrivenJobs, KeepTheScopeOfAKeyThatAnotherJobHadMeanwhile)
{
    const enqueue_options unique{.unique = {.key = "k", .holds_while_running = true}};
    const std::int64_t id = enqueue("1", unique);
    EXPECT_TRUE(db_.run(claim().fail("why")));
    enqueue("2", unique);
    serve();
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    const job running = claim();
    EXPECT_FALSE(db_.run(queue_.enqueue("3", unique)).is_created());
}

TEST_F(RedrivenJobs, KeepTheScopeOfAKeyThatTheyLostBeforeTheirDeadLetterWasWritten)
{
    for (const bool holds_while_running : {true, false}) {
        const unique_options unique{.key = "k", .holds_while_running = holds_while_running};
        const std::int64_t id = enqueue("1", {.expires_in = 1s, .unique = unique});
        db_.advance(2s);
        EXPECT_TRUE(add({.key = "k", .holds_while_running = !holds_while_running}).is_created());
        EXPECT_THAT(serve(), ::testing::SizeIs(1));
        db_.run(queue_.sweep_expired());
        redrive(id);
        job running = claim();
        EXPECT_EQ(add(unique).is_created(), !holds_while_running);
        EXPECT_TRUE(db_.run(running.ack()));
        serve();
    }
}

TEST_F(RedrivenJobs, TakeANewPayloadAndKeepTheirStepsButNoCheckpoint)
{
    for (const bool has_step : {false, true}) {
        const std::int64_t id = enqueue("1");
        job first = claim();
        if (has_step) {
            db_.run(first.step("charge", [] {}));
        } else {
            EXPECT_TRUE(db_.run(first.save_checkpoint("7")));
        }
        EXPECT_TRUE(db_.run(first.fail("no")));
        EXPECT_TRUE(db_.run(letters_.redrive(id, "2")));
        EXPECT_FALSE(db_.run(letters_.redrive(id, "3")));
        job again = claim();
        EXPECT_EQ(again.payload(), "2");
        EXPECT_FALSE(again.checkpoint());
        EXPECT_EQ(db_.run(db_.database().find_workflow(id)).steps.size(), has_step ? 1U : 0U);
        EXPECT_TRUE(db_.run(again.ack()));
    }
}

TEST_F(RedrivenJobs, StayAsTheyWereIfTheNewPayloadIsRefused)
{
    const std::int64_t id = die();
    db_.run(queue_.replace_settings({.max_bytes = 4}));
    support::expect_refused(errc::invalid_payload, "JSON",
                            [&] { db_.run(letters_.redrive(id, "{")); });
    support::expect_refused(errc::queue_full, "'q'",
                            [&] { db_.run(letters_.redrive(id, "12345")); });
    EXPECT_EQ(db_.run(letters_.find(id)).value().payload, "[1]");
}

} // namespace
