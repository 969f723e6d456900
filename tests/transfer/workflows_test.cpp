#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/temporary_directory.hpp"

#include <skein/death_notice.hpp>
#include <skein/postgres/transfer.hpp>
#include <skein/testing/drain.hpp>
#include <skein/testing/manual_clock.hpp>

#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

enum class direction { to_server, to_file };

/// A test begins a workflow on `source()`, and continues it on the result of `move_everything()`.
class TransferOfWorkflows : public support::postgres_fixture,
                            public ::testing::WithParamInterface<direction> {
protected:
    [[nodiscard]] database source() const { return open_end(GetParam() == direction::to_server); }

    [[nodiscard]] database move_everything() const
    {
        const postgres::transfer all(folder_ / "app.db", support::postgres_connection(),
                                     {.schema = schema_});
        sync_wait(GetParam() == direction::to_server ? all.to_server() : all.to_file());
        return open_end(GetParam() == direction::to_file);
    }

    /// Runs the due jobs of the queue "q".
    template <class Handler>
    static void drain_all(const database& db, const Handler& handler)
    {
        sync_wait(skein::testing::drain(db.queue("q"), handler));
    }

    /// Finishes the due jobs of the queue "q", and returns their ids.
    static std::vector<std::int64_t> finish_due_jobs(const database& db)
    {
        std::vector<std::int64_t> ids;
        drain_all(db, [&](job& due) -> asio::awaitable<void> {
            ids.push_back(due.id());
            co_return;
        });
        return ids;
    }

    const std::shared_ptr<skein::testing::manual_clock> workflow_clock_ =
        std::make_shared<skein::testing::manual_clock>(
            std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()));

private:
    [[nodiscard]] database open_end(bool is_file) const
    {
        return is_file ? database(folder_ / "app.db", {.clock = workflow_clock_})
                       : open({.clock = workflow_clock_});
    }

    const support::temporary_directory folder_;
};

TEST_P(TransferOfWorkflows, CarriesNoticesAndTheirSettingAndCausesNone)
{
    {
        const database db = source();
        const queue own = db.queue("q");
        sync_wait(own.replace_settings({.on_death = "q"}));
        sync_wait(own.enqueue("1"));
        sync_wait(sync_wait(own.claim()).fail("no"));
    }
    const database db = move_everything();
    const queue jobs = db.queue("q");
    EXPECT_EQ(sync_wait(jobs.counts()).live(), 1U);
    sync_wait(sync_wait(jobs.claim()).fail("a notice makes no notice"));
    EXPECT_EQ(sync_wait(jobs.counts()).live(), 0U);
    const std::int64_t id = sync_wait(jobs.enqueue("2")).id;
    sync_wait(sync_wait(jobs.claim()).fail("no"));
    EXPECT_EQ(sync_wait(jobs.try_claim()).value().payload<death_notice>().id, id);
}

INSTANTIATE_TEST_SUITE_P(, TransferOfWorkflows,
                         ::testing::Values(direction::to_server, direction::to_file),
                         [](const auto& test) {
                             return test.param == direction::to_server ? "ToServer" : "ToFile";
                         });

TEST_P(TransferOfWorkflows, KeepsStepsAndLetsASleepGoOn)
{
    const std::string bytes("a\0\xff\\\t\n", 6);
    int runs = 0;
    std::vector<std::string> values;
    const auto handler = [&](job& held) -> asio::awaitable<void> {
        const std::string value = co_await held.step("bytes", [&] {
            ++runs;
            return std::string(bytes);
        });
        co_await held.step("nothing", [&] { ++runs; });
        co_await held.sleep("rest", 24h);
        values.push_back(value);
    };
    sync_wait(source().queue("q").enqueue("1"));
    drain_all(source(), handler);

    const database db = move_everything();
    const workflow_info moved = sync_wait(db.find_workflow(1));
    ASSERT_EQ(moved.steps.size(), 3U);
    EXPECT_EQ(moved.steps[1].value, "");
    EXPECT_TRUE(moved.steps[2].is_awaited);
    EXPECT_EQ(sync_wait(db.queue("q").list({.state = live_state::suspended})).size(), 1U);
    workflow_clock_->advance(23h);
    EXPECT_THAT(finish_due_jobs(db), IsEmpty());
    workflow_clock_->advance(1h);
    drain_all(db, handler);
    EXPECT_THAT(values, ElementsAre(bytes));
    EXPECT_EQ(runs, 2);
    EXPECT_THAT(sync_wait(db.find_workflow(1)).steps, IsEmpty()) << "they end with their job";
}

TEST_P(TransferOfWorkflows, KeepsSignalsAndTheWaitsForThem)
{
    std::vector<std::string> values;
    const auto handler = [&](job& held) -> asio::awaitable<void> {
        const std::string name = "signal " + std::to_string(held.id());
        const std::optional<std::string> value = co_await held.wait_for(name, 48h);
        values.push_back(value.value_or("none"));
    };
    const database before = source();
    sync_wait(before.queue("q").enqueue_many(std::vector<new_job>(3, new_job{"0"})));
    drain_all(before, handler);
    // No claim follows these, and the first one is gone by the time of the move.
    sync_wait(before.signal("signal 1", "1", 1h));
    workflow_clock_->advance(2h);
    sync_wait(before.signal("signal 4", "4", 1h));

    const database db = move_everything();
    EXPECT_FALSE(sync_wait(db.signal("signal 4", "5")));
    sync_wait(db.queue("q").enqueue("0"));
    drain_all(db, handler);
    EXPECT_THAT(values, UnorderedElementsAre("1", "4"));
    values.clear();
    sync_wait(db.signal("signal 2", "2"));
    drain_all(db, handler);
    EXPECT_THAT(values, ElementsAre("2"));
    workflow_clock_->advance(46h);
    drain_all(db, handler);
    EXPECT_THAT(values, ElementsAre("2", "none"));
    EXPECT_TRUE(sync_wait(db.signal("signal 4", "5"))) << "it has kept its expiry";
}

/// Enqueues three children in the queue "children", and stores how they have ended.
auto parent_in(const database& db, std::vector<job_end>& ends)
{
    return [children = db.queue("children"), &ends](job& held) -> asio::awaitable<void> {
        const std::vector<new_job> three(3, new_job{"0"});
        const auto ids = co_await held.enqueue_children("split", children, three);
        ends = co_await held.wait_all(ids);
    };
}

TEST_P(TransferOfWorkflows, LetsAParentWaitForItsLastChild)
{
    std::vector<job_end> ends;
    const database before = source();
    sync_wait(before.queue("q").enqueue("1", {.concurrency = {.key = "tenant"}}));
    drain_all(before, parent_in(before, ends));
    sync_wait(sync_wait(before.queue("children").claim()).ack());
    sync_wait(sync_wait(before.queue("children").claim()).fail("broken"));

    const database db = move_everything();
    EXPECT_EQ(sync_wait(db.find_job(1)).value().wait.value().kind, step_kind::jobs);
    EXPECT_EQ(sync_wait(db.find_workflow(4)).parent, 1);
    EXPECT_EQ(sync_wait(db.inspect()).waits.at(0).awaited_job, 4);
    EXPECT_THAT(finish_due_jobs(db), IsEmpty());
    sync_wait(db.queue("children").cancel(4));
    drain_all(db, parent_in(db, ends));
    ASSERT_EQ(ends.size(), 3U);
    EXPECT_EQ(ends[0].outcome, job_outcome::finished);
    EXPECT_EQ(ends[1].last_error, "broken");
    EXPECT_EQ(ends[2].outcome, job_outcome::cancelled);
    EXPECT_FALSE(sync_wait(db.queue("children").try_claim())) << "no child is enqueued again";
}

TEST_P(TransferOfWorkflows, TellsFinishedJobsFromForgottenOnes)
{
    const database before = source();
    const queue jobs = before.queue("q");
    sync_wait(jobs.enqueue_many(std::vector<new_job>(11'500, new_job{"1"})));
    sync_wait(sync_wait(jobs.claim()).ack());
    sync_wait(jobs.cancel_many({.all = true}));

    const database db = move_everything();
    EXPECT_EQ(sync_wait(db.results().wait(1)).outcome, job_outcome::finished);
    EXPECT_EQ(sync_wait(db.results().wait(63)).outcome, job_outcome::gone);
}

TEST_P(TransferOfWorkflows, WakesAParentWhoseLastChildHasJustEnded)
{
    std::vector<job_end> ends;
    const database before = source();
    sync_wait(before.queue("q").enqueue("1", {.concurrency = {.key = "tenant"}}));
    drain_all(before, parent_in(before, ends));
    sync_wait(before.queue("children").ack_many(sync_wait(before.queue("children").claim_many(3))));

    const database db = move_everything();
    drain_all(db, parent_in(db, ends));
    EXPECT_EQ(ends.size(), 3U);
}

TEST_P(TransferOfWorkflows, KeepsTheDelaysPausesAndKeysOfJobsThatRunAfterOthers)
{
    const database before = source();
    const std::vector<std::int64_t> live{sync_wait(before.queue("first").enqueue("1")).id};
    const std::vector<std::int64_t> done{sync_wait(before.queue("done").enqueue("2")).id};
    const queue jobs = before.queue("q");
    sync_wait(jobs.enqueue("3", {.concurrency = {.key = "tenant"}, .after = live}));
    sync_wait(jobs.enqueue("4", {.due = 2h, .after = live}));
    sync_wait(jobs.enqueue("5", {.concurrency = {.key = "tenant"}, .after = done}));
    sync_wait(jobs.enqueue("6", {.due = 1h, .after = done}));
    sync_wait(sync_wait(before.queue("done").claim()).ack());
    sync_wait(jobs.pause());

    const database db = move_everything();
    EXPECT_THAT(finish_due_jobs(db), IsEmpty());
    sync_wait(db.queue("q").resume());
    EXPECT_THAT(finish_due_jobs(db), ElementsAre(5));
    sync_wait(sync_wait(db.queue("first").claim()).ack());
    EXPECT_THAT(finish_due_jobs(db), ElementsAre(3));
    workflow_clock_->advance(1h);
    EXPECT_THAT(finish_due_jobs(db), ElementsAre(6));
    workflow_clock_->advance(1h);
    EXPECT_THAT(finish_due_jobs(db), ElementsAre(4));
}

TEST_P(TransferOfWorkflows, FailsTheJobsWhoseDependenciesFailBeforeOrAfterTheMove)
{
    const database before = source();
    const queue first = before.queue("first");
    const std::vector<std::int64_t> dead{sync_wait(first.enqueue("1")).id};
    const std::vector<std::int64_t> cancelled{sync_wait(first.enqueue("2")).id};
    const std::vector<std::int64_t> live{sync_wait(first.enqueue("3")).id};
    const queue jobs = before.queue("q");
    sync_wait(jobs.enqueue("4", {.after = dead}));
    sync_wait(jobs.enqueue("5", {.concurrency = {.key = "tenant"}, .after = cancelled}));
    sync_wait(jobs.enqueue("6", {.after = live}));
    sync_wait(jobs.enqueue("7", {.after = dead, .even_if_failed = true}));
    sync_wait(jobs.enqueue("8", {.concurrency = {.key = "tenant"}}));
    sync_wait(sync_wait(first.claim()).fail("broken"));
    // In a file this looks like an ack at first, so job 5 takes the slot of job 8.
    static_cast<void>(sync_wait(first.claim()).detach());
    sync_wait(first.cancel(2));

    const database db = move_everything();
    EXPECT_THAT(finish_due_jobs(db), UnorderedElementsAre(7, 8));
    sync_wait(db.queue("first").cancel(3));
    EXPECT_THAT(finish_due_jobs(db), IsEmpty());
    const auto error_of = [&](std::int64_t id) {
        return sync_wait(db.find_job(id)).value().last_error;
    };
    EXPECT_EQ(error_of(4), "dependency failed: job 1 has died");
    EXPECT_EQ(error_of(5), "dependency failed: job 2 was cancelled");
    EXPECT_EQ(error_of(6), "dependency failed: job 3 was cancelled");
}

TEST_P(TransferOfWorkflows, KeepsTheScopeOfAUniqueKeyThatAnExpiredJobHasLost)
{
    const unique_options unique{.key = "k", .holds_while_running = true};
    const database before = source();
    sync_wait(before.queue("q").enqueue("1", {.expires_in = 1s, .unique = unique}));
    workflow_clock_->advance(2s);
    sync_wait(before.queue("q").enqueue("2", {.unique = unique}));

    const database db = move_everything();
    const queue jobs = db.queue("q");
    EXPECT_THAT(finish_due_jobs(db), ElementsAre(2));
    sync_wait(jobs.sweep_expired());
    ASSERT_TRUE(sync_wait(jobs.dead_letters().redrive(1)));
    const job running = sync_wait(jobs.claim());
    EXPECT_EQ(sync_wait(jobs.enqueue("3", {.unique = unique})).id, 1);
}

TEST_P(TransferOfWorkflows, LetsDeadLettersGoOnWhereTheyFailed)
{
    int runs = 0;
    bool is_broken = true;
    const auto handler = [&](job& held) -> asio::awaitable<void> {
        co_await held.step("once", [&] { ++runs; });
        if (is_broken) {
            throw permanent_failure("broken");
        }
    };
    const database before = source();
    const std::vector<std::int64_t> cause{sync_wait(before.queue("q").enqueue("1")).id};
    sync_wait(before.queue("q").enqueue("2", {.after = cause}));
    drain_all(before, handler);
    ASSERT_EQ(sync_wait(before.queue("q").counts()).dead, 2U);

    const database db = move_everything();
    is_broken = false;
    EXPECT_TRUE(sync_wait(db.queue("q").dead_letters().redrive(1)));
    EXPECT_TRUE(sync_wait(db.queue("q").dead_letters().redrive(2)));
    EXPECT_EQ(sync_wait(db.find_job(2)).value().state, job_state::suspended);
    drain_all(db, handler);
    EXPECT_EQ(runs, 2) << "once for each job";
    EXPECT_FALSE(sync_wait(db.find_job(2)));
}

TEST_P(TransferOfWorkflows, KeepsFailuresResultsLineageAndTheLimitOfAWaitForJobs)
{
    const database before = source();
    const std::vector<new_job> three(3, new_job{"0"});
    const std::vector<std::int64_t> awaited{2, 3};
    int runs = 0;
    const auto go_to_wait = [&](const database& db, job& held) {
        const auto refuse = [&] { throw permanent_failure("run " + std::to_string(++runs)); };
        EXPECT_THROW(sync_wait(held.step("ship", refuse)), step_failure);
        sync_wait(held.enqueue_children("split", db.queue("children"), three));
        return sync_wait(held.wait_all(awaited, 24h));
    };
    sync_wait(before.queue("q").enqueue("1", {.concurrency = {.key = "k"}}));
    job held = sync_wait(before.queue("q").claim());
    EXPECT_THROW(go_to_wait(before, held), suspension);
    sync_wait(held.release());
    sync_wait(before.results().save(2, "7", 1h));
    sync_wait(sync_wait(before.queue("children").claim()).ack());
    sync_wait(before.queue("q").enqueue("5", {.priority = -1, .concurrency = {.key = "k"}}));

    const database db = move_everything();
    EXPECT_EQ(sync_wait(db.find_workflow(1)).steps.at(0).error, "run 1");
    workflow_clock_->advance(2h);
    sync_wait(db.queue("children").cancel(3));
    held = sync_wait(db.queue("q").claim());
    ASSERT_EQ(held.id(), 1);
    EXPECT_EQ(go_to_wait(db, held).at(0).value().result, "7");
    EXPECT_EQ(runs, 1);
    sync_wait(held.ack());
    EXPECT_EQ(sync_wait(db.cancel_with_descendants(1)), 1U);
}

TEST_P(TransferOfWorkflows, ClosesTheSourceAgainstSignals)
{
    const database before = source();
    sync_wait(before.signal("kept"));
    static_cast<void>(move_everything());
    try {
        sync_wait(before.signal("late"));
        ADD_FAILURE() << "the signal would be lost";
    } catch (const error& refusal) {
        EXPECT_THAT(refusal.what(), HasSubstr("was moved to "));
    }
}

} // namespace
