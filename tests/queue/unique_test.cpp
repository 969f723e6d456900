#include "queue/queue_fixture.hpp"
#include "support/outcome_text.hpp"
#include "support/refusal.hpp"

#include <chrono>
#include <vector>

namespace {

using namespace skein;
using namespace std::chrono_literals;
using support::expect_refused;

class UniqueJobs : public support::queue_fixture {
protected:
    enqueued_job add(std::string_view payload, const unique_options& unique,
                     std::optional<std::chrono::seconds> delay = {})
    {
        return db_.run(queue_.enqueue(payload, {.delay = delay, .unique = unique}));
    }

    std::string payload_of(std::int64_t id)
    {
        return value("SELECT payload FROM _honker_live WHERE id = " + std::to_string(id));
    }

    std::string jobs() { return value("SELECT count(*) FROM _honker_live"); }
    std::string keys() { return value("SELECT count(*) FROM _skein_unique_jobs"); }
};

TEST_F(UniqueJobs, OneWaitsForEachKey)
{
    const enqueued_job first = add("1", {.key = "user-42"});
    const enqueued_job second = add("2", {.key = "user-42"});
    const enqueued_job other = add("3", {.key = "user-43"});

    EXPECT_TRUE(first.is_created);
    EXPECT_EQ(support::outcome_text(second), "skipped");
    EXPECT_EQ(second.id, first.id);
    EXPECT_TRUE(other.is_created);
    EXPECT_EQ(payload_of(first.id), "1");
    EXPECT_EQ(jobs(), "2");
}

TEST_F(UniqueJobs, KeysAreThoseOfAQueue)
{
    add("1", {.key = "k"});
    skein::queue other = db_.database().queue("other");

    EXPECT_TRUE(db_.run(other.enqueue("2", {.unique = {.key = "k"}})).is_created);
}

TEST_F(UniqueJobs, AnEmptyKeyIsAKeyAndAJobWithoutOneIsNotUnique)
{
    EXPECT_TRUE(add("1", {.key = ""}).is_created);
    EXPECT_FALSE(add("2", {.key = ""}).is_created);
    EXPECT_TRUE(add("3", {}).is_created);
    EXPECT_TRUE(add("4", {}).is_created);
}

TEST_F(UniqueJobs, AClaimFreesTheKeyOfOneThatWaits)
{
    add("1", {.key = "k"});
    const job running = claim();

    EXPECT_TRUE(add("2", {.key = "k"}).is_created);
}

TEST_F(UniqueJobs, OneThatWaitsOrRunsHoldsItsKeyToItsEnd)
{
    const unique_options unique{.key = "k", .holds_while_running = true};
    const enqueued_job first = add("1", unique);
    job running = claim();

    const enqueued_job second = add("2", unique);
    EXPECT_EQ(support::outcome_text(second), "skipped");
    EXPECT_EQ(second.id, first.id);

    EXPECT_TRUE(db_.run(running.ack()));
    EXPECT_TRUE(add("3", unique).is_created);
}

TEST_F(UniqueJobs, EveryKindOfEndFreesTheKey)
{
    const unique_options unique{.key = "k", .holds_while_running = true};
    add("1", unique);
    EXPECT_TRUE(db_.run(claim().fail("no")));
    const enqueued_job cancelled = add("2", unique);
    EXPECT_TRUE(cancelled.is_created);
    EXPECT_TRUE(db_.run(queue_.cancel(cancelled.id)));
    EXPECT_TRUE(db_.run(queue_.enqueue("3", {.expires_in = 1s, .unique = unique})).is_created);
    db_.advance(2s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);
    EXPECT_TRUE(add("4", unique).is_created);
    other_.sql("DELETE FROM _honker_live");
    EXPECT_EQ(keys(), "0");
    EXPECT_TRUE(add("5", unique).is_created);
}

TEST_F(UniqueJobs, AJobThatIsTriedAgainTakesItsKeyBack)
{
    const enqueued_job first = add("1", {.key = "k"});
    EXPECT_EQ(db_.run(claim().retry(10s)), retry_outcome::waiting);

    EXPECT_EQ(add("2", {.key = "k"}).id, first.id);
}

TEST_F(UniqueJobs, AJobThatIsTriedAgainGoesOnWithoutAKeyThatIsTaken)
{
    const enqueued_job first = add("1", {.key = "k"});
    job running = claim();
    const enqueued_job second = add("2", {.key = "k"});
    EXPECT_TRUE(second.is_created);

    EXPECT_EQ(db_.run(running.retry(10s)), retry_outcome::waiting);

    EXPECT_EQ(state_of(first.id), "scheduled");
    EXPECT_EQ(add("3", {.key = "k"}).id, second.id);
}

TEST_F(UniqueJobs, AJobThatIsTriedAgainTakesBackAKeyThatHasBecomeFree)
{
    const enqueued_job first = add("1", {.key = "k"});
    job running = claim();
    EXPECT_TRUE(add("2", {.key = "k"}).is_created);
    EXPECT_TRUE(db_.run(claim().ack()));

    EXPECT_EQ(db_.run(running.retry(10s)), retry_outcome::waiting);

    EXPECT_EQ(add("3", {.key = "k"}).id, first.id);
    EXPECT_EQ(jobs(), "1");
    EXPECT_TRUE(db_.run(queue_.cancel(first.id)));
    EXPECT_TRUE(add("4", {.key = "k"}).is_created);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_earlier_unique_jobs"), "0");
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
    EXPECT_TRUE(add("3", unique).is_created);
}

TEST_F(UniqueJobs, APeriodThatIsOverLeavesTheKeyToTheJobThatWaits)
{
    const enqueued_job first = add("1", {.key = "k", .period = 1s}, 1h);
    db_.advance(10s);

    EXPECT_EQ(add("2", {.key = "k"}).id, first.id);
}

TEST_F(UniqueJobs, KeysWhosePeriodIsOverDoNotPileUp)
{
    for (int i = 0; i < 50; ++i) {
        add("1", {.key = std::to_string(i), .period = 1s});
        EXPECT_TRUE(db_.run(claim().ack()));
        db_.advance(2s);
    }
    EXPECT_LE(std::stoi(keys()), 2);

    // Keys whose jobs still live do not keep others from being removed either.
    for (int i = 0; i < 10; ++i) {
        add("1", {.key = "late " + std::to_string(i), .period = 1s}, 1h);
    }
    other_.sql("DELETE FROM _honker_live");
    db_.advance(2s);
    for (int i = 0; i < 20; ++i) {
        add("1", {.key = "last", .period = 1s});
        EXPECT_TRUE(db_.run(claim().ack()));
        db_.advance(2s);
    }
    EXPECT_LE(std::stoi(keys()), 2);
}

TEST_F(UniqueJobs, OnConflictThePayloadIsReplaced)
{
    const enqueued_job first = add("1", {.key = "k"}, 10s);
    const enqueued_job second = add("2", {.key = "k", .replaces_payload = true}, 20s);

    EXPECT_EQ(support::outcome_text(second), "changed");
    EXPECT_EQ(second.id, first.id);
    EXPECT_EQ(payload_of(first.id), "2");
    EXPECT_EQ(value("SELECT run_at FROM _honker_live"), "110");
}

TEST_F(UniqueJobs, OnConflictTheDueTimeIsMoved)
{
    const enqueued_job first = add("1", {.key = "k"}, 10s);
    db_.advance(5s);
    const unique_options moving{.key = "k", .moves_due_time = true};

    EXPECT_EQ(support::outcome_text(add("2", moving, 10s)), "changed");
    EXPECT_EQ(payload_of(first.id), "1");
    EXPECT_EQ(value("SELECT run_at FROM _honker_live"), "115");

    EXPECT_EQ(support::outcome_text(add("3", moving)), "changed");
    EXPECT_EQ(state_of(first.id), "pending");
}

TEST_F(UniqueJobs, OnConflictBothAreChanged)
{
    add("1", {.key = "k"}, 10s);
    add("2", {.key = "k", .replaces_payload = true, .moves_due_time = true}, 20s);

    EXPECT_EQ(value("SELECT payload || ' ' || run_at FROM _honker_live"), "2 120");
}

TEST_F(UniqueJobs, AJobThatIsChangedExpiresWhenTheNewOneWouldHave)
{
    const auto request = [&](std::optional<std::chrono::seconds> expires_in) {
        const unique_options debounce{.key = "k", .replaces_payload = true, .moves_due_time = true};
        return db_.run(
            queue_.enqueue("1", {.delay = 30s, .expires_in = expires_in, .unique = debounce}));
    };
    const enqueued_job first = request(40s);
    db_.advance(20s);
    EXPECT_EQ(support::outcome_text(request(40s)), "changed");
    EXPECT_EQ(value("SELECT expires_at FROM _honker_live"), "160");
    db_.advance(30s);
    EXPECT_EQ(claim().id(), first.id);

    EXPECT_EQ(support::outcome_text(request({})), "changed");
    EXPECT_EQ(value("SELECT expires_at IS NULL FROM _honker_live"), "1");
}

TEST_F(UniqueJobs, AJobThatRunsIsNeverChanged)
{
    const unique_options unique{
        .key = "k", .holds_while_running = true, .replaces_payload = true, .moves_due_time = true};
    const enqueued_job first = add("1", unique);
    const job running = claim();

    EXPECT_EQ(support::outcome_text(add("2", unique)), "skipped");
    EXPECT_EQ(payload_of(first.id), "1");
}

TEST_F(UniqueJobs, AmongManyEachIsTold)
{
    const std::vector<new_job> wanted{{.payload = "1", .options = {.unique = {.key = "k"}}},
                                      {.payload = "2"},
                                      {.payload = "3", .options = {.unique = {.key = "k"}}}};
    const std::vector<enqueued_job> done = db_.run(queue_.enqueue_many(wanted));

    ASSERT_EQ(done.size(), 3U);
    EXPECT_TRUE(done[0].is_created);
    EXPECT_TRUE(done[1].is_created);
    EXPECT_EQ(support::outcome_text(done[2]), "skipped");
    EXPECT_EQ(done[2].id, done[0].id);
}

TEST_F(UniqueJobs, WhatIsRolledBackTakesNoKey)
{
    const auto enqueue_and_fail = [&](transaction& tx) {
        EXPECT_TRUE(queue_.enqueue(tx, "1", {.unique = {.key = "k"}}).is_created);
        EXPECT_FALSE(queue_.enqueue(tx, "2", {.unique = {.key = "k"}}).is_created);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(enqueue_and_fail)), std::runtime_error);

    EXPECT_TRUE(add("3", {.key = "k"}).is_created);
}

TEST_F(UniqueJobs, APeriodMustBePositive)
{
    expect_refused("period must be at least 1 s, got 0 s",
                   [&] { add("1", {.key = "k", .period = 0s}); });
}

TEST_F(UniqueJobs, NothingIsMadeInTheFileBeforeAKeyIsUsed)
{
    enqueue();
    const std::string count =
        "SELECT count(*) FROM sqlite_schema WHERE name LIKE '_skein_%unique%'";
    EXPECT_EQ(value(count), "0");

    add("1", {.key = "k"});
    EXPECT_NE(value(count), "0");
    EXPECT_EQ(value("SELECT version FROM _skein_meta WHERE name = 'unique_jobs'"), "1");
}

TEST_F(UniqueJobs, AReplacedRowDoesNotHoldItsKeyForEver)
{
    // A REPLACE deletes without firing triggers.
    const enqueued_job first = add("1", {.key = "k"});
    other_.sql("INSERT OR REPLACE INTO _honker_live (id, queue, payload, run_at) VALUES (" +
               std::to_string(first.id) + ", 'elsewhere', '2', 0)");

    EXPECT_TRUE(add("3", {.key = "k"}).is_created);
}

} // namespace
