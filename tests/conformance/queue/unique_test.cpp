#include "conformance/queue_fixture.hpp"
#include "support/outcome_text.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>

#include <chrono>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;

class UniqueJobs : public conformance::queue_fixture {
protected:
    enqueued_job add(std::string_view payload, const unique_options& unique,
                     std::optional<std::chrono::seconds> delay = {})
    {
        return db_.run(queue_.enqueue(payload, {.due = delay, .unique = unique}));
    }
};

TEST_F(UniqueJobs, OnlyOneJobWaitsForEachKey)
{
    const enqueued_job first = add("1", {.key = "user-42"});
    const enqueued_job second = add("2", {.key = "user-42"});
    const enqueued_job other = add("3", {.key = "user-43"});

    EXPECT_TRUE(first.is_created());
    EXPECT_EQ(support::outcome_text(second), "skipped");
    EXPECT_EQ(second.id, first.id);
    EXPECT_TRUE(other.is_created());
    EXPECT_EQ(info_of(first.id).payload, "1");
    EXPECT_EQ(live_jobs(), 2U);
}

TEST_F(UniqueJobs, KeysAreScopedToTheirQueue)
{
    add("1", {.key = "k"});
    skein::queue other = db_.database().queue("other");

    EXPECT_TRUE(db_.run(other.enqueue("2", {.unique = {.key = "k"}})).is_created());
}

TEST_F(UniqueJobs, AnEmptyKeyIsAKeyAndAJobWithoutOneIsNotUnique)
{
    EXPECT_TRUE(add("1", {.key = ""}).is_created());
    EXPECT_FALSE(add("2", {.key = ""}).is_created());
    EXPECT_TRUE(add("3", {.key = std::optional<std::string>()}).is_created());
    EXPECT_TRUE(add("4", {.key = std::optional<std::string>()}).is_created());
}

TEST_F(UniqueJobs, ClaimFreesTheKeyByDefault)
{
    add("1", {.key = "k"});
    const job running = claim();

    EXPECT_TRUE(add("2", {.key = "k"}).is_created());
}

TEST_F(UniqueJobs, HoldsWhileRunningKeepsTheKeyUntilTheAck)
{
    const unique_options unique{.key = "k", .holds_while_running = true};
    const enqueued_job first = add("1", unique);
    job running = claim();

    const enqueued_job second = add("2", unique);
    EXPECT_EQ(support::outcome_text(second), "skipped");
    EXPECT_EQ(second.id, first.id);

    EXPECT_TRUE(db_.run(running.ack()));
    EXPECT_TRUE(add("3", unique).is_created());
}

TEST_F(UniqueJobs, AJobThatIsTriedAgainTakesItsKeyBack)
{
    const enqueued_job first = add("1", {.key = "k"});
    EXPECT_EQ(db_.run(claim().retry(10s)), retry_outcome::waiting);

    EXPECT_EQ(add("2", {.key = "k"}).id, first.id);
}

TEST_F(UniqueJobs, RetriedJobLeavesItsKeyToANewerJobThatHasTakenIt)
{
    const enqueued_job first = add("1", {.key = "k"});
    job running = claim();
    const enqueued_job second = add("2", {.key = "k"});
    EXPECT_TRUE(second.is_created());

    EXPECT_EQ(db_.run(running.retry(10s)), retry_outcome::waiting);

    EXPECT_EQ(state_of(first.id), "scheduled");
    EXPECT_EQ(add("3", {.key = "k"}).id, second.id);
}

TEST_F(UniqueJobs, RetriedJobTakesItsKeyBackAfterANewerJobHasFinished)
{
    const enqueued_job first = add("1", {.key = "k"});
    job running = claim();
    EXPECT_TRUE(add("2", {.key = "k"}).is_created());
    EXPECT_TRUE(db_.run(claim().ack()));

    EXPECT_EQ(db_.run(running.retry(10s)), retry_outcome::waiting);

    EXPECT_EQ(add("3", {.key = "k"}).id, first.id);
}

TEST_F(UniqueJobs, APeriodKeepsTheKeyTakenAfterTheEnd)
{
    const unique_options unique{.key = "k", .period = 60s};
    const enqueued_job first = add("1", unique);
    EXPECT_TRUE(db_.run(claim().ack()));

    db_.advance(59s);
    const enqueued_job second = add("2", unique);
    EXPECT_EQ(support::outcome_text(second), "skipped");
    EXPECT_EQ(second.id, first.id);

    db_.advance(1s);
    EXPECT_TRUE(add("3", unique).is_created());
}

TEST_F(UniqueJobs, WaitingJobKeepsItsKeyAfterThePeriodIsOver)
{
    const enqueued_job first = add("1", {.key = "k", .period = 1s}, 1h);
    db_.advance(10s);

    EXPECT_EQ(add("2", {.key = "k"}).id, first.id);
}

TEST_F(UniqueJobs, OnConflictThePayloadIsReplaced)
{
    const enqueued_job first = add("1", {.key = "k"}, 10s);
    const enqueued_job second = add("2", {.key = "k", .replaces_payload = true}, 20s);

    EXPECT_EQ(support::outcome_text(second), "changed");
    EXPECT_EQ(second.id, first.id);
    EXPECT_EQ(info_of(first.id).payload, "2");
    EXPECT_EQ(info_of(first.id).run_at, support::at(110));
}

TEST_F(UniqueJobs, OnConflictTheDueTimeIsMoved)
{
    const enqueued_job first = add("1", {.key = "k"}, 10s);
    db_.advance(5s);
    const unique_options moving{.key = "k", .moves_due_time = true};

    EXPECT_EQ(support::outcome_text(add("2", moving, 10s)), "changed");
    EXPECT_EQ(info_of(first.id).payload, "1");
    EXPECT_EQ(info_of(first.id).run_at, support::at(115));

    EXPECT_EQ(support::outcome_text(add("3", moving)), "changed");
    EXPECT_EQ(state_of(first.id), "pending");
}

TEST_F(UniqueJobs, OnConflictPayloadAndDueTimeAreBothChanged)
{
    add("1", {.key = "k"}, 10s);
    add("2", {.key = "k", .replaces_payload = true, .moves_due_time = true}, 20s);

    EXPECT_EQ(info_of(1).payload, "2");
    EXPECT_EQ(info_of(1).run_at, support::at(120));
}

TEST_F(UniqueJobs, ChangedJobTakesTheExpiryOfTheLatestEnqueue)
{
    const auto request = [&](std::optional<std::chrono::seconds> expires_in) {
        const unique_options debounce{.key = "k", .replaces_payload = true, .moves_due_time = true};
        return db_.run(
            queue_.enqueue("1", {.due = 30s, .expires_in = expires_in, .unique = debounce}));
    };
    const enqueued_job first = request(40s);
    db_.advance(20s);
    EXPECT_EQ(support::outcome_text(request(40s)), "changed");
    EXPECT_EQ(info_of(first.id).expires_at, support::at(160));
    db_.advance(30s);
    EXPECT_EQ(claim().id(), first.id);

    EXPECT_EQ(support::outcome_text(request({})), "changed");
    EXPECT_EQ(info_of(first.id).expires_at, std::nullopt);
}

TEST_F(UniqueJobs, AJobThatRunsIsNeverChanged)
{
    const unique_options unique{
        .key = "k", .holds_while_running = true, .replaces_payload = true, .moves_due_time = true};
    const enqueued_job first = add("1", unique);
    const job running = claim();

    EXPECT_EQ(support::outcome_text(add("2", unique)), "skipped");
    EXPECT_EQ(info_of(first.id).payload, "1");
}

TEST_F(UniqueJobs, BatchReportsTheOutcomeOfEachJob)
{
    const std::vector<new_job> requests{
        {"1", {.unique = {.key = "k"}}}, {"2"}, {"3", {.unique = {.key = "k"}}}};
    const std::vector<enqueued_job> done = db_.run(queue_.enqueue_many(requests));

    ASSERT_EQ(done.size(), 3U);
    EXPECT_TRUE(done[0].is_created());
    EXPECT_TRUE(done[1].is_created());
    EXPECT_EQ(support::outcome_text(done[2]), "skipped");
    EXPECT_EQ(done[2].id, done[0].id);
}

TEST_F(UniqueJobs, RolledBackEnqueueTakesNoKey)
{
    const auto enqueue_and_fail = [&](transaction& tx) {
        EXPECT_TRUE(queue_.enqueue(tx, "1", {.unique = {.key = "k"}}).is_created());
        EXPECT_FALSE(queue_.enqueue(tx, "2", {.unique = {.key = "k"}}).is_created());
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(enqueue_and_fail)), std::runtime_error);

    EXPECT_TRUE(add("3", {.key = "k"}).is_created());
}

TEST_F(UniqueJobs, APeriodMustBePositive)
{
    expect_refused("period must be at least 1 s, got 0 s",
                   [&] { add("1", {.key = "k", .period = 0s}); });
}

TEST_F(UniqueJobs, AJobThatWaitsAgainHoldsItsKeyAgain)
{
    const enqueued_job first = add("1", {.key = "k"});
    job running = claim();
    const enqueued_job second = add("2", {.key = "k"});
    EXPECT_EQ(db_.run(running.retry(0s)), retry_outcome::waiting);
    EXPECT_EQ(add("3", {.key = "k"}).id, second.id);
    EXPECT_TRUE(db_.run(queue_.cancel(second.id)));
    EXPECT_EQ(add("4", {.key = "k"}).id, first.id);
}

TEST_F(UniqueJobs, ReplacingThePayloadResetsAttemptsProgressAndCheckpoint)
{
    const std::int64_t id = add(R"("old.csv")", {.key = "k"}).id;
    for (int attempt = 1; attempt <= 2; ++attempt) {
        job held = claim();
        held.set_progress(0.9);
        EXPECT_TRUE(db_.run(held.extend(30s)));
        EXPECT_TRUE(db_.run(held.save_checkpoint("9000")));
        db_.run(held.retry(0s, "broken"));
    }
    db_.run(queue_.enqueue(R"("new.csv")",
                           {.max_attempts = 4, .unique = {.key = "k", .replaces_payload = true}}));
    const job_info replaced = info_of(id);
    EXPECT_EQ(replaced.max_attempts - replaced.attempts, 4);
    EXPECT_EQ(replaced.progress, std::nullopt);
    EXPECT_EQ(claim().checkpoint<int>(), std::nullopt);
}

class UniquePeriod : public conformance::queue_fixture {
protected:
    enqueued_job send_event()
    {
        return db_.run(queue_.enqueue("1", {.unique = {.key = "event", .period = 72h}}));
    }
};

TEST_F(UniquePeriod, EndsWithACancel)
{
    EXPECT_TRUE(db_.run(queue_.cancel(send_event().id)));
    const enqueued_job again = send_event();
    EXPECT_TRUE(again.is_created());
    EXPECT_EQ(serve().size(), 1U);
    EXPECT_EQ(send_event().id, again.id) << "the new job has a period of its own";
}

TEST_F(UniquePeriod, OutlastsADeathAndARedriveButNotAPurge)
{
    const std::int64_t id = send_event().id;
    db_.run(claim().fail("no"));
    EXPECT_EQ(send_event().id, id);
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    db_.run(claim().fail("no"));
    EXPECT_EQ(send_event().id, id);
    EXPECT_EQ(db_.run(queue_.dead_letters().purge_many({.all = true})), 1U);
    EXPECT_TRUE(send_event().is_created());
}

TEST_F(UniquePeriod, EndsWithADrop)
{
    db_.run(queue_.replace_settings({.max_jobs = 1, .when_full = overflow_policy::drop_oldest}));
    send_event();
    enqueue();
    EXPECT_TRUE(send_event().is_created());
}

} // namespace
