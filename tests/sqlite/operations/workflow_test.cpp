// Steps, waits and dependencies in a file: beside programs that know only the shared tables,
// through an outbox, and what they cost.

#include "conformance/workflow/workflow_fixture.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/older_queue_program.hpp"
#include "support/refusal.hpp"
#include "support/statement_cost.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"

#include <skein/outbox.hpp>

#include <string>
#include <tuple>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

asio::awaitable<void> await_ends(job& held, std::vector<std::int64_t> ids,
                                 std::vector<job_end>* ends)
{
    *ends = co_await held.wait_all(ids);
}

asio::awaitable<void> await_go(job& held)
{
    [[maybe_unused]] const auto value = co_await held.wait_for("go", forever);
}

class WorkflowInFile : public on_file::with_queue_tables<conformance::workflow_fixture> {
protected:
    /// Enqueues a job that waits for these ones and sets `ends_`, and runs it until it is
    /// suspended.
    std::int64_t suspend_for(const job_ids& ids)
    {
        workflow_ = [this, ids](job& held) { return await_ends(held, ids, &ends_); };
        const std::int64_t id = enqueue();
        EXPECT_EQ(work(), one_suspended);
        return id;
    }

    std::int64_t suspend_for_signal()
    {
        workflow_ = await_go;
        const std::int64_t id = enqueue();
        EXPECT_EQ(work(), one_suspended);
        return id;
    }

    std::int64_t enqueue_after(std::int64_t id, enqueue_options options = {})
    {
        const job_ids ids{id};
        options.after = ids;
        return enqueue("1", options);
    }

    static std::string death_by(std::int64_t cause, const std::string& end = "has died")
    {
        return "dead: dependency failed: job " + std::to_string(cause) + ' ' + end;
    }

    std::string stored_rows()
    {
        return value("SELECT (SELECT count(*) FROM _skein_steps) + (SELECT count(*) FROM"
                     " _skein_dependencies) + (SELECT count(*) FROM _skein_jobs)");
    }

    std::vector<job_end> ends_;
};

/// Another program ends jobs with plain SQL. The parameters are its setting of recursive_triggers,
/// and whether it deletes a job before it writes the dead letter.
class ForeignEnds : public WorkflowInFile,
                    public ::testing::WithParamInterface<std::tuple<bool, bool>> {
protected:
    ForeignEnds()
    {
        other_.sql("PRAGMA recursive_triggers = " + std::to_string(int{std::get<0>(GetParam())}));
    }

    static bool deletes_first() { return std::get<1>(GetParam()); }
    static std::string row(std::int64_t id) { return " WHERE id = " + std::to_string(id); }

    void take(std::int64_t id)
    {
        other_.sql("UPDATE _honker_live SET state = 'processing', worker_id = 'w', attempts ="
                   " attempts + 1, claim_expires_at = 1e10" +
                   row(id));
    }

    void remove(std::int64_t id) { other_.sql("DELETE FROM _honker_live" + row(id)); }

    void bury(const std::string& where, const std::string& error)
    {
        const std::string copy = "INSERT INTO _honker_dead (id, queue, payload, run_at, last_error,"
                                 " died_at, max_attempts) SELECT id, queue, payload, run_at, '" +
                                 error + "', 77, 3 FROM dying;";
        const std::string erase = "DELETE FROM _honker_live" + where + ';';
        other_.sql("BEGIN IMMEDIATE; CREATE TEMP TABLE dying AS SELECT * FROM _honker_live" +
                   where + ';' + (deletes_first() ? erase + copy : copy + erase) +
                   "DROP TABLE dying; COMMIT");
    }

    /// Leaves the dead letter, as some programs do.
    void requeue(std::int64_t id)
    {
        other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at)"
                   " SELECT id, queue, payload, 0 FROM _honker_dead" +
                   row(id));
    }

    std::vector<std::string> claimable()
    {
        return other_.sql("SELECT id FROM _honker_live WHERE queue = 'q' AND state = 'pending'"
                          " AND (expires_at IS NULL OR expires_at > 100)");
    }

    const std::int64_t first_ = enqueue_other();
};

INSTANTIATE_TEST_SUITE_P(, ForeignEnds, ::testing::Combine(::testing::Bool(), ::testing::Bool()));

TEST_P(ForeignEnds, AnAckReleasesADependentJobWithinItsKeyAndItsDelay)
{
    const enqueue_options keyed{.concurrency = {.key = "k"}};
    const std::int64_t next = enqueue_after(first_, keyed);
    const std::int64_t blocked = enqueue_after(first_, keyed);
    const std::int64_t delayed = enqueue_after(first_, {.due = 1h});
    take(first_);
    EXPECT_THAT(claimable(), IsEmpty());
    remove(first_);
    EXPECT_THAT(claimable(), ElementsAre(std::to_string(next)));
    EXPECT_THAT(info_of(blocked).holds, ElementsAre(job_hold{hold_reason::concurrency_key, "k"}));
    EXPECT_EQ(serve().size(), 2U);
    EXPECT_EQ(state_of(delayed), "scheduled");
    db_.advance(1h);
    EXPECT_EQ(serve().size(), 1U);
    EXPECT_EQ(stored_rows(), "0");
}

TEST_P(ForeignEnds, AFailureOrACancellationFailsADependentJob)
{
    const std::int64_t cancelled = enqueue_other();
    const std::int64_t unclaimed = enqueue_other();
    const job_ids ids{enqueue_after(first_), enqueue_after(cancelled), enqueue_after(unclaimed)};
    take(first_);
    bury(row(first_), "broken");
    remove(cancelled);
    bury(row(unclaimed), "expired");
    EXPECT_THAT(claimable(), IsEmpty());
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(state_of(ids[0]), death_by(first_));
    EXPECT_EQ(state_of(ids[1]), death_by(cancelled, "was cancelled"));
    EXPECT_EQ(state_of(ids[2]), death_by(unclaimed));
}

TEST_P(ForeignEnds, SweepsFailAChainOfDependentJobsAndLoseNone)
{
    const std::int64_t second = enqueue_after(first_);
    const std::int64_t third = enqueue_after(second);
    remove(first_);
    bury(" WHERE expires_at <= 100", "expired");
    EXPECT_EQ(state_of(third), "scheduled");
    bury(" WHERE expires_at <= 100", "expired");
    EXPECT_EQ(state_of(third), deletes_first() ? "dead: expired" : death_by(second));
}

TEST_P(ForeignEnds, AWaitLearnsHowEachJobHasEnded)
{
    const job_ids ids{first_, enqueue_other(), enqueue_other(), enqueue_other()};
    suspend_for(ids);
    take(ids[3]);
    bury(row(ids[3]), "at first");
    requeue(ids[3]);
    take(ids[0]);
    remove(ids[0]);
    take(ids[1]);
    bury(row(ids[1]), "broken");
    remove(ids[2]);
    EXPECT_EQ(work(), nothing);
    take(ids[3]);
    remove(ids[3]);
    EXPECT_EQ(work(), one_finished);

    ASSERT_EQ(ends_.size(), 4U);
    EXPECT_EQ(ends_[0].outcome, job_outcome::finished);
    EXPECT_EQ(ends_[1].outcome, job_outcome::dead);
    EXPECT_EQ(ends_[1].last_error, "broken");
    EXPECT_EQ(ends_[1].died_at, clock::wall_time(77s));
    EXPECT_EQ(ends_[2].outcome, job_outcome::cancelled);
    EXPECT_EQ(ends_[3].outcome, job_outcome::finished);
    EXPECT_EQ(stored_rows(), "0");
}

TEST_F(WorkflowInFile, CancellingAClaimedJobIsNotTakenForAnAck)
{
    const std::int64_t first = enqueue_other();
    const std::int64_t id = enqueue_after(first);
    const job running = claim_other();
    EXPECT_TRUE(db_.run(others_.cancel(first)));
    // The expiry keeps other programs from claiming the job before skein has buried it.
    EXPECT_EQ(value("SELECT expires_at FROM _honker_live WHERE id = " + std::to_string(id)), "0");
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(state_of(id), death_by(first, "was cancelled"));
}

TEST_F(WorkflowInFile, AJobWhoseEndIsForgottenCountsAsFailed)
{
    const std::int64_t first = enqueue_other();
    finish_other();
    other_.sql("UPDATE _skein_job_ends SET id = 1000");
    const std::int64_t id = enqueue_after(first);
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(state_of(id), death_by(first, "has ended, and the database no longer knows how"));
}

TEST_F(WorkflowInFile, StepsAndDependenciesFollowADeadLetterThatGetsANewId)
{
    const std::int64_t id = suspend_for({enqueue_other()});
    finish_other();
    EXPECT_TRUE(db_.run(claim().fail("first")));
    other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at)"
               " SELECT id, queue, payload, run_at FROM _honker_dead");
    EXPECT_TRUE(db_.run(claim().fail("second")));
    for (const std::int64_t letter : {id, id + 1}) {
        EXPECT_EQ(workflow_of(letter).steps.size(), 1U);
        EXPECT_EQ(workflow_of(letter).dependency_count, 1U);
    }
    other_.sql("DELETE FROM _honker_dead");
    EXPECT_EQ(stored_rows(), "0");
}

TEST_F(WorkflowInFile, AnUpgradeRecordsTheEndsThatAMissingTriggerHasMissed)
{
    const std::int64_t id = enqueue_after(enqueue_other());
    other_.sql("DROP TRIGGER _skein_record_end; DELETE FROM _honker_live WHERE queue = 'others'");
    auto later = db_.beside();
    EXPECT_EQ(later.run(later.database().queue("q").try_claim()).value().id(), id);
}

TEST_F(WorkflowInFile, AnOutboxSendsSignalsAndAddsDependentJobsWithItsTransaction)
{
    const job_ids sleeper{suspend_for_signal()};
    outbox box(other_.handle(), {.clock = db_.clock_to_share()});
    const auto write = [&](const std::string& end) {
        other_.sql("BEGIN IMMEDIATE");
        EXPECT_TRUE(box.signal("go", "7"));
        EXPECT_FALSE(box.signal("go", "8"));
        box.enqueue("others", "1", {.after = sleeper});
        const job_ids unknown{1000};
        support::expect_refused("never been a job 1000",
                                [&] { box.enqueue("others", "2", {.after = unknown}); });
        other_.sql(end);
    };
    write("ROLLBACK");
    EXPECT_EQ(work(), nothing);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "1");

    write("COMMIT");
    EXPECT_EQ(workflow_of(sleeper[0]).steps.at(0).value, "7");
    EXPECT_FALSE(db_.run(others_.try_claim()));
    EXPECT_EQ(work(), one_finished);
    finish_other();
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

TEST_F(WorkflowInFile, TriggersAreInstalledAtFirstUse)
{
    const auto has_trigger = [&](const std::string& name) {
        return !other_.sql("SELECT 1 FROM sqlite_schema WHERE name = '" + name + "'").empty();
    };
    EXPECT_TRUE(signal("unheard"));
    const std::int64_t first = enqueue_other();
    EXPECT_FALSE(has_trigger("_skein_end_job"));
    EXPECT_FALSE(has_trigger("_skein_follow_begun_job"));
    suspend_for_signal();
    EXPECT_TRUE(has_trigger("_skein_follow_begun_job"));
    EXPECT_FALSE(has_trigger("_skein_record_end"));
    enqueue_after(first);
    EXPECT_TRUE(has_trigger("_skein_record_end"));
    EXPECT_FALSE(has_trigger("_skein_pause_job"));
    EXPECT_TRUE(db_.run(db_.database().queue("unrelated").pause()));
    EXPECT_THAT(other_.sql("SELECT hold_reason FROM _skein_jobs WHERE is_on_hold"),
                ::testing::ElementsAre("jobs"))
        << "installing the triggers of pauses releases no job that waits";
}

TEST_F(WorkflowInFile, WaitingJobsCauseNoStatement)
{
    suspend_for_signal();
    enqueue_after(suspend_for({enqueue_other()}));
    support::manual_database quiet = db_.beside({.report_status = false});
    auto waiting = quiet.launch(quiet.database().queue("q").claim());
    quiet.pass(2s, 100ms);
    const support::statement_counter counter(quiet.handle());
    quiet.pass(1min, 1s);
    EXPECT_EQ(counter.count("_honker_") + counter.count("_skein_"), 0U);
    EXPECT_FALSE(waiting.is_done());
}

TEST_F(WorkflowInFile, TheEndOfAChildCostsTheSameHoweverManyThereAre)
{
    sqlite3* const handle = db_.handle();
    const auto cost_with = [&](std::size_t count) {
        job_ids ids;
        const std::vector<new_job> children(count, new_job("1"));
        for (const enqueued_job& added : db_.run(others_.enqueue_many(children))) {
            ids.push_back(added.id);
        }
        suspend_for(ids);
        other_.sql("DELETE FROM _honker_live WHERE queue = 'others' AND id < " +
                   std::to_string(ids[count / 2]));
        job claimed = claim_other();
        const long steps = support::steps_of(handle, [&] { EXPECT_TRUE(db_.run(claimed.ack())); });
        other_.sql("DELETE FROM _honker_live WHERE queue = 'others'");
        EXPECT_EQ(work(), one_finished);
        return steps;
    };
    cost_with(10); // prepares the statements
    const long among_few = cost_with(10);
    EXPECT_EQ(cost_with(2000), among_few);
}

TEST_F(WorkflowInFile, ADropCostsTheSameHoweverManyJobsHaveBegun)
{
    sqlite3* const handle = db_.handle();
    std::int64_t begun_jobs = 0;
    const auto cost_with = [&](std::int64_t count) {
        db_.run(queue_.replace_settings(
            {.max_jobs = count, .when_full = overflow_policy::drop_oldest}));
        for (; begun_jobs < count; ++begun_jobs) {
            suspend_for_signal();
        }
        return support::steps_of(handle, [&] { enqueue(); });
    };
    cost_with(1); // prepares the statements
    const long among_few = cost_with(3);
    EXPECT_LE(cost_with(40), among_few + among_few / 10);
}

TEST_F(WorkflowInFile, KeepsAResultThatAnotherProgramSavesAfterTheAckAndPrunes)
{
    const std::int64_t id = enqueue_other();
    suspend_for({id});
    finish_other();
    other_.sql("INSERT INTO _honker_results (job_id, value) VALUES (" + std::to_string(id) +
               ", '1'); UPDATE _honker_results SET value = '2'; DELETE FROM _honker_results");
    EXPECT_EQ(work(), one_finished);
    EXPECT_EQ(ends_.at(0).result, "2");
}

TEST(WorkflowInFileOfHonker, IsReadWithoutAnUpgradeAndCanAwaitTheStoredJobs)
{
    const support::temporary_directory directory;
    const std::filesystem::path path = directory / "older.db";
    const support::plain_connection file(path);
    sqlite::store::create_queue_format(file, sqlite::store::queue_format::newest);
    file.sql("INSERT INTO _honker_live (id, queue, payload, state, claim_expires_at) "
             "VALUES (7, 'q', '1', 'processing', 1000)");
    const std::vector<std::int64_t> stored{7};

    support::manual_database db(path);
    EXPECT_THAT(db.run(db.database().find_workflow(stored[0])).steps, IsEmpty());
    EXPECT_THAT(db.run(db.database().inspect()).waits, IsEmpty());
    EXPECT_THAT(file.sql("SELECT 1 FROM sqlite_schema WHERE name = '_skein_steps'"), IsEmpty());

    const queue later = db.database().queue("later");
    db.run(later.enqueue("1", {.after = stored}));
    EXPECT_FALSE(db.run(later.try_claim()));
    file.sql("DELETE FROM _honker_live WHERE id = " + std::to_string(stored[0]));
    EXPECT_TRUE(db.run(later.try_claim()));
}

} // namespace
