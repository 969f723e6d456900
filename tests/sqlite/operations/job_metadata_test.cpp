#include "conformance/queue/job_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/statement_cost.hpp"
#include "support/statement_counter.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

const headers trace_headers{{"tenant", "7"}, {"traceparent", "00-abc"}};

class JobHeaders : public on_file::dead_letter_fixture {
protected:
    headers found(std::int64_t id)
    {
        const std::optional<job_info> info = db_.run(queue_.find(id));
        return info ? info->headers : headers{{"no", "job"}};
    }

    std::string kept() { return value("SELECT count(*) FROM _skein_job_contents"); }
};

TEST_F(JobHeaders, AreRemovedWithTheirJobWhateverProgramEndsIt)
{
    const auto enqueue_one = [&] { return enqueue("1", {.headers = trace_headers}); };
    enqueue_one();
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(kept(), "0");
    EXPECT_TRUE(db_.run(queue_.cancel(enqueue_one())));
    EXPECT_EQ(kept(), "0");
    enqueue_one();
    EXPECT_TRUE(db_.run(claim().fail("no")));
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 1U);
    EXPECT_EQ(kept(), "0");
    enqueue_one();
    other_.sql("DELETE FROM _honker_live");
    EXPECT_EQ(kept(), "0");
}

TEST_F(JobHeaders, HeadersAndCheckpointsLeaveNoRowBehind)
{
    const std::int64_t id = enqueue("1", {.headers = trace_headers});
    job first = claim();
    EXPECT_TRUE(db_.run(first.save_checkpoint("1")));
    EXPECT_TRUE(db_.run(first.fail("no")));
    EXPECT_TRUE(db_.run(letters_.redrive(id)));
    EXPECT_EQ(kept(), "1");
    job second = claim();
    EXPECT_TRUE(db_.run(second.ack()));
    EXPECT_FALSE(db_.run(second.save_checkpoint("2")));
    EXPECT_EQ(kept(), "0");
}

TEST_F(JobHeaders, StayWhenAnotherProgramMakesTheDeadLetter)
{
    const std::int64_t id = enqueue("1", {.headers = trace_headers});
    other_.sql("BEGIN IMMEDIATE; INSERT INTO _honker_dead (id, queue, payload, last_error)"
               " SELECT id, queue, payload, 'e' FROM _honker_live; DELETE FROM _honker_live;"
               " COMMIT");
    EXPECT_EQ(found(id), trace_headers);
    other_.sql("DELETE FROM _honker_dead");
    EXPECT_EQ(kept(), "0");
}

/// Another program has copied the letter back into the queue, without deleting it.
TEST_F(JobHeaders, FollowADeadLetterThatGetsANewId)
{
    const std::int64_t id = enqueue("1", {.headers = trace_headers});
    EXPECT_TRUE(db_.run(claim().fail("first")));
    other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at) SELECT id, queue, payload,"
               " run_at FROM _honker_dead");
    EXPECT_TRUE(db_.run(claim().fail("second")));

    const std::vector<job_info> letters = db_.run(letters_.list());
    ASSERT_EQ(letters.size(), 2U);
    EXPECT_EQ(letters[0].id, id);
    EXPECT_EQ(letters[0].last_error, "second");
    EXPECT_EQ(letters[0].headers, trace_headers);
    EXPECT_EQ(letters[1].headers, trace_headers);
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 2U);
    EXPECT_EQ(kept(), "0");
}

TEST_F(JobHeaders, AreOmittedIfAnotherProgramHasCorruptedThem)
{
    const std::int64_t id = enqueue("1", {.headers = trace_headers});
    for (const std::string spoiled : {"'{'", "'[1]'", "x'ff'", "7"}) {
        other_.sql("UPDATE _skein_job_contents SET headers = " + spoiled);
        EXPECT_EQ(found(id), headers()) << spoiled;
    }
    other_.sql(R"(UPDATE _skein_job_contents SET headers = '{"a":"b","c":1}')");
    EXPECT_EQ(claim().headers(), (headers{{"a", "b"}}));
}

class AttemptErrors : public on_file::with_queue_tables<conformance::attempt_errors_fixture> {};

TEST_F(AttemptErrors, AreOmittedIfAnotherProgramHasCorruptedThem)
{
    const std::int64_t id = enqueue("1");
    retry("1");
    for (const std::string spoiled : {"'{'", "7", R"('[1, {"attempt": "x"}]')", "x'ff'"}) {
        other_.sql("UPDATE _skein_job_contents SET errors = " + spoiled);
        EXPECT_THAT(errors(id), IsEmpty()) << spoiled;
    }
    other_.sql("UPDATE _skein_job_contents SET errors = '{'");
    retry("2");
    EXPECT_THAT(errors(id), ElementsAre("2 at 101: 2"));
}

class Progress : public on_file::with_queue_tables<conformance::progress_fixture> {};

TEST_F(Progress, IsWrittenByTheNextHeartbeatAlone)
{
    enqueue();
    job held = claim();
    EXPECT_EQ(found(), std::nullopt);
    held.set_progress(0.1, "page 1");
    held.set_progress(0.4, "page 7");
    db_.settle();
    EXPECT_EQ(found(), std::nullopt);
    EXPECT_TRUE(db_.run(held.extend(30s)));
    EXPECT_EQ(found(), job_progress(0.4, "page 7"));

    const support::statement_counter statements(db_.handle());
    EXPECT_TRUE(db_.run(held.extend(30s)));
    EXPECT_EQ(statements.count("progress"), 0U) << "it is written";
    EXPECT_EQ(db_.run(held.retry(0s)), retry_outcome::waiting);
    EXPECT_EQ(found(), job_progress(0.4, "page 7"));
}

TEST_F(Progress, CostsNoQueryWhileNothingHappens)
{
    enqueue();
    enqueue();
    for (job& held : db_.run(queue_.claim_many_within(0s, 2))) {
        static_cast<void>(held.detach()); // otherwise it would be checked and reported
    }
    auto waiting = wait();
    const support::statement_counter statements(db_.handle());
    db_.advance(1min);
    EXPECT_EQ(statements.count("_honker_live"), 0U);
    EXPECT_EQ(statements.count("_skein_"), 0U);
    EXPECT_FALSE(waiting.is_done());
}

TEST_F(Progress, IsSeenWhenAnotherProcessWritesIt)
{
    enqueue();
    job held = claim();
    write(held, 0.1);
    auto waiting = wait(job_progress(0.1));
    auto another = wait(job_progress(0.1));
    other_.sql("UPDATE _skein_jobs SET progress = 0.75, progress_text = 'there'");
    db_.advance(1ms);
    EXPECT_EQ(waiting.result(), job_progress(0.75, "there"));
    EXPECT_EQ(another.result(), job_progress(0.75, "there"));
}

class FinishedJobs : public on_file::with_queue_tables<conformance::finished_jobs_fixture> {};

TEST_F(FinishedJobs, AreReportedAsFinishedByAResultWait)
{
    const std::int64_t id = enqueue();
    auto wait = db_.start(db_.database().results().wait(id));
    job held = claim();
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(wait.result().outcome, job_outcome::finished);
    other_.sql("DELETE FROM _skein_job_ends"); // nothing else is known
    EXPECT_EQ(db_.run(db_.database().results().wait(id)).outcome, job_outcome::finished);
}

TEST_F(FinishedJobs, ExcludeJobsThatAUsersTriggerKeepsLive)
{
    const std::int64_t id = enqueue();
    other_.sql("CREATE TRIGGER no BEFORE DELETE ON _honker_live BEGIN SELECT RAISE(IGNORE); END");
    EXPECT_FALSE(db_.run(claim().ack()));
    EXPECT_EQ(db_.run(queue_.find(id))->state, job_state::processing);
    EXPECT_EQ(count(), 0U);
}

TEST_F(FinishedJobs, CostTheSameHoweverManyThereAre)
{
    const auto steps_of_ack = [&] {
        enqueue();
        job held = claim();
        return support::steps_of(db_.handle(), [&] { EXPECT_TRUE(db_.run(held.ack())); });
    };
    finish();
    finish();
    const long few = steps_of_ack();
    other_.sql("WITH RECURSIVE n (i) AS (SELECT 1000 UNION ALL SELECT i + 1 FROM n LIMIT 5000)"
               " INSERT INTO _skein_finished_jobs (id, queue, payload, priority, run_at, attempts,"
               " max_attempts, created_at, finished_at, kept_until)"
               " SELECT i, 'q', '1', 0, 1, 1, 3, 1, 1, 1000 + i FROM n");
    EXPECT_LE(steps_of_ack(), few + 10);
    db_.advance(10'000s);
    EXPECT_LE(steps_of_ack(), few + 150) << "two of them are removed";
}

TEST_F(FinishedJobs, DoNotWakeWaitersForOtherJobs)
{
    const std::int64_t other = enqueue("1", {.due = 1h});
    auto wait = db_.start(db_.database().results().wait(other));
    finish();
    enqueue();
    job held = claim();
    const support::statement_counter statements(db_.handle());
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(statements.count("FROM _honker_results"), 0U);
    EXPECT_FALSE(wait.is_done());
}

} // namespace
