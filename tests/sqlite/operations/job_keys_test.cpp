#include "sqlite/operations/fixtures.hpp"
#include "support/statement_counter.hpp"

#include <chrono>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class UniqueJobs : public on_file::queue_fixture {
protected:
    enqueued_job add(std::string_view payload, const unique_options& unique,
                     std::optional<std::chrono::seconds> delay = {})
    {
        return db_.run(queue_.enqueue(payload, {.due = delay, .unique = unique}));
    }

    std::string jobs() { return value("SELECT count(*) FROM _honker_live"); }

    std::string keys() { return value("SELECT count(*) FROM _skein_job_keys"); }
};

TEST_F(UniqueJobs, EveryKindOfEndFreesTheKey)
{
    const unique_options unique{.key = "k", .holds_while_running = true};
    add("1", unique);
    EXPECT_TRUE(db_.run(claim().fail("no")));
    const enqueued_job cancelled = add("2", unique);
    EXPECT_TRUE(cancelled.is_created());
    EXPECT_TRUE(db_.run(queue_.cancel(cancelled.id)));
    EXPECT_TRUE(db_.run(queue_.enqueue("3", {.expires_in = 1s, .unique = unique})).is_created());
    db_.advance(2s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);
    EXPECT_TRUE(add("4", unique).is_created());
    other_.sql("DELETE FROM _honker_live");
    EXPECT_EQ(keys(), "0");
    EXPECT_TRUE(add("5", unique).is_created());
}

TEST_F(UniqueJobs, AJobThatIsTriedAgainTakesBackAKeyThatHasBecomeFree)
{
    const enqueued_job first = add("1", {.key = "k"});
    job running = claim();
    EXPECT_TRUE(add("2", {.key = "k"}).is_created());
    EXPECT_TRUE(db_.run(claim().ack()));

    EXPECT_EQ(db_.run(running.retry(10s)), retry_outcome::waiting);

    EXPECT_EQ(add("3", {.key = "k"}).id, first.id);
    EXPECT_EQ(jobs(), "1");
    EXPECT_TRUE(db_.run(queue_.cancel(first.id)));
    EXPECT_TRUE(add("4", {.key = "k"}).is_created());
    EXPECT_EQ(value("SELECT count(*) FROM _skein_jobs"), "0");
}

TEST_F(UniqueJobs, KeysWhosePeriodIsOverDoNotPileUp)
{
    for (int i = 0; i < 50; ++i) {
        const std::string key = std::to_string(i);
        add("1", {.key = key, .period = 1s});
        EXPECT_TRUE(db_.run(claim().ack()));
        db_.advance(2s);
    }
    EXPECT_LE(std::stoi(keys()), 2);

    // Keys whose jobs still live do not keep others from being removed either.
    for (int i = 0; i < 10; ++i) {
        const std::string key = "late " + std::to_string(i);
        add("1", {.key = key, .period = 1s}, 1h);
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

TEST_F(UniqueJobs, TriggersAreInstalledWhenTheFirstKeyIsUsed)
{
    enqueue();
    const std::string count =
        "SELECT count(*) FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = '_honker_live'";
    EXPECT_EQ(value(count), "0");

    add("1", {.key = "k"});
    EXPECT_NE(value(count), "0");
    EXPECT_EQ(value("SELECT version FROM _skein_meta WHERE name = 'side_rows'"), "1");
}

TEST_F(UniqueJobs, AReplacedRowDoesNotHoldItsKeyForever)
{
    // A REPLACE deletes without firing triggers.
    const enqueued_job first = add("1", {.key = "k"});
    other_.sql("INSERT OR REPLACE INTO _honker_live (id, queue, payload, run_at) VALUES (" +
               std::to_string(first.id) + ", 'elsewhere', '2', 0)");

    EXPECT_TRUE(add("3", {.key = "k"}).is_created());
}

class Concurrency : public on_file::queue_fixture {
protected:
    std::int64_t add(std::string_view payload, std::string_view key, std::int64_t limit,
                     enqueue_options options = {})
    {
        options.concurrency.key = std::string(key);
        options.concurrency.limit = limit;
        return enqueue(payload, options);
    }
};

TEST_F(Concurrency, AJobThatIsHeldCanBeCancelledAndExpires)
{
    add("1", "k", 1);
    const std::int64_t cancelled = add("2", "k", 1);
    const std::int64_t expired = add("3", "k", 1, {.expires_in = 10s});
    add("4", "k", 1);
    const job running = claim();

    EXPECT_TRUE(db_.run(queue_.cancel(cancelled)));
    db_.advance(10s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);

    EXPECT_EQ(state_of(expired), "dead: expired");
    EXPECT_EQ(value("SELECT run_at FROM _honker_dead"), "100");
    EXPECT_EQ(value("SELECT count(*) FROM _skein_limited_jobs"), "2");
}

TEST_F(Concurrency, AckOfTheLastJobOfAKeyLeavesNoRows)
{
    add("1", "k", 1);
    EXPECT_TRUE(db_.run(claim().ack()));

    EXPECT_EQ(value("SELECT count(*) FROM _skein_limited_jobs"), "0");
    EXPECT_EQ(value("SELECT count(*) FROM _skein_concurrency_keys"), "0");
}

TEST_F(Concurrency, AProgramThatKnowsTheSharedTablesKeepsToTheLimit)
{
    add("1", "k", 1);
    add("2", "k", 1);
    const std::string claim = "UPDATE _honker_live SET state = 'processing', worker_id = 'w',"
                              " claim_expires_at = 1000, attempts = attempts + 1 WHERE id IN"
                              " (SELECT id FROM _honker_live WHERE queue = 'q' AND state ="
                              " 'pending' ORDER BY priority DESC, run_at, id LIMIT 9)";
    const std::string running = "SELECT group_concat(payload) FROM _honker_live WHERE state ="
                                " 'processing'";
    other_.sql(claim);
    EXPECT_EQ(value(running), "1");
    other_.sql(claim);
    EXPECT_EQ(value(running), "1");
    other_.sql("DELETE FROM _honker_live WHERE payload = '1'");
    other_.sql(claim);
    EXPECT_EQ(value(running), "2");
}

TEST_F(Concurrency, RedrivenJobKeepsItsLimit)
{
    add("1", "k", 1);
    add("2", "k", 1);
    const std::int64_t dead = claim().id();
    EXPECT_TRUE(db_.run(queue_.cancel(dead)));
    job second = claim();
    const std::int64_t letter = second.id();
    EXPECT_TRUE(db_.run(second.fail("no")));
    EXPECT_EQ(value("SELECT count(*) FROM _skein_concurrency_keys"), "0");

    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(letter)));
    add("3", "k", 1);
    job third = claim();
    EXPECT_EQ(third.payload(), "2");
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_TRUE(db_.run(third.ack()));
    EXPECT_EQ(value("SELECT count(*) FROM _skein_jobs"), "0");
}

/// Another program has dropped some of the tables that keep the limits of keys, and the program
/// starts again.
class DroppedTables : public on_file::queue_fixture {
protected:
    void drop(const std::string& object_name)
    {
        other_.sql("DROP " + object_name);
        db_.reopen();
        queue_ = db_.database().queue("q");
    }

    const enqueue_options limited_{.concurrency = {.key = "k", .limit = 1}};
};

TEST_F(DroppedTables, AreMadeAgainBeforeADeadLetterIsRedriven)
{
    const std::int64_t id = enqueue("1", limited_);
    EXPECT_TRUE(db_.run(claim().fail("no")));
    drop("TABLE _skein_jobs");
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_TRUE(db_.run(claim().ack()));
}

TEST_F(DroppedTables, DoNotKeepAJobFromBeingDeadLettered)
{
    const std::int64_t id =
        enqueue("1", {.max_attempts = 1, .concurrency = {.key = limited_.concurrency.key}});
    static_cast<void>(claim({.visibility = 1s}).detach());
    drop("TABLE _skein_jobs");
    db_.advance(3s);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(state_of(id), "dead: max attempts exceeded: its worker died, or lost its lease");
}

TEST_F(DroppedTables, HoldNoJobForever)
{
    enqueue("1", limited_);
    enqueue("2", limited_); // blocked by the first
    drop("TABLE _skein_limited_jobs");
    const job first = claim();
    const job second = claim();
    EXPECT_EQ(first.payload(), "1");
    EXPECT_EQ(second.payload(), "2");
}

TEST_F(DroppedTables, GiveBackTheKeySlotsOfJobsThatEndedMeanwhile)
{
    enqueue("1", limited_);
    enqueue("2", limited_);
    static_cast<void>(claim().detach());
    other_.sql("DROP TRIGGER _skein_forget_job; DELETE FROM _honker_live WHERE id = 1");
    drop("TRIGGER _skein_block_job");
    EXPECT_EQ(claim().payload(), "2");
}

/// A file without any keys, pauses, requests to stop, or notes.
class UnusedFeatures : public on_file::queue_fixture {
protected:
    void work()
    {
        enqueue("1");
        enqueue("2", {.due = 10s, .expires_in = 1h});
        job running = claim({.visibility = 30s});
        EXPECT_TRUE(db_.run(running.extend(60s)));
        EXPECT_EQ(db_.run(running.retry(0s)), retry_outcome::waiting);
        EXPECT_TRUE(db_.run(claim().ack()));
        auto waiting = db_.start(queue_.claim());
        db_.advance(10s);
        EXPECT_TRUE(db_.run(waiting.result().fail("no")));
        EXPECT_TRUE(db_.run(queue_.cancel(enqueue("3"))));
        EXPECT_TRUE(db_.run(queue_.change(enqueue("4"), {.priority = 1})));
        static_cast<void>(db_.run(queue_.find(4)));
        static_cast<void>(db_.run(queue_.counts()));
        static_cast<void>(db_.run(queue_.list({.state = live_state::pending})));
        EXPECT_EQ(db_.run(queue_.sweep_expired()), 0U);
        other_.sql("DELETE FROM _honker_live");
    }
};

TEST_F(UnusedFeatures, InstallNoTrigger)
{
    work();
    EXPECT_EQ(value("SELECT group_concat(name) FROM sqlite_schema WHERE type = 'trigger'"
                    " AND tbl_name = '_honker_live'"),
              "_skein_count_uncounted_claim,_skein_end_job")
        << "a delay installs those of side rows";
}

TEST_F(UnusedFeatures, HeartbeatQueriesOnlyStopRequestsAndGrace)
{
    enqueue("1");
    job running = claim({.visibility = 30s});
    EXPECT_TRUE(db_.run(running.extend(60s)));
    const support::statement_counter statements(db_.handle());
    EXPECT_TRUE(db_.run(running.extend(60s)));
    EXPECT_EQ(statements.count("sqlite_schema"), 0U);
    EXPECT_EQ(statements.count("stopping_attempt"), 1U);
    EXPECT_EQ(statements.count("_skein_"), 2U);
    EXPECT_EQ(statements.count("_skein_lease_graces"), 1U);
}

class RedrivenJobs : public on_file::with_queue_tables<conformance::redrive_fixture> {};

TEST_F(RedrivenJobs, DoNotTakeAUniqueKeyFromItsCurrentHolder)
{
    const std::int64_t dead = die_with({.unique = {.key = "k"}});
    const enqueued_job other = add({.key = "k"});
    EXPECT_TRUE(other.is_created());
    redrive(dead);
    EXPECT_EQ(add({.key = "k"}).id, other.id);
    EXPECT_TRUE(db_.run(queue_.cancel(other.id)));
    EXPECT_TRUE(add({.key = "k"}).is_created()) << "the redriven job has lost the key for good";
}

} // namespace
