// Operations of different queues and jobs share calls and commits, but neither failures nor delays.

#include "postgres/postgres_fixture.hpp"
#include "support/operation.hpp"
#include "support/recording_observer.hpp"

#include <skein/testing/manual_clock.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace skein;

class PostgresSharedCalls : public support::postgres_fixture {
protected:
    PostgresSharedCalls()
    {
        other_.sql("SET search_path TO \"" + schema_ + '"');
        for (const char* const name : {"a", "b", "c"}) {
            finish(support::operation(io_, hosted_.queue(name).try_claim())); // sweeps the queue
            finish(support::operation(io_, hosted_.queue(name).enqueue("1")));
        }
    }

    template <class Result>
    void finish(const support::operation<Result>& started)
    {
        while (!started.is_done()) {
            io_.restart();
            io_.run_one();
        }
    }

    std::vector<support::operation<job>> claim_from_all()
    {
        std::vector<support::operation<job>> claims;
        for (const char* const name : {"a", "b", "c"}) {
            claims.emplace_back(io_, hosted_.queue(name).claim());
        }
        std::ranges::for_each(claims, [this](const auto& claim) { finish(claim); });
        return claims;
    }

    void before_each_write_in_b(const std::string& statements,
                                const std::string& table = "skein_jobs") const
    {
        other_.sql("CREATE FUNCTION interfere() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN " +
                   statements +
                   "; RETURN NEW; END $$; CREATE TRIGGER interfere BEFORE INSERT OR UPDATE ON " +
                   table + " FOR EACH ROW WHEN (NEW.queue = 'b') EXECUTE FUNCTION interfere()");
    }

    [[nodiscard]] std::string commits_of_claims() const
    {
        return other_.sql("SELECT count(DISTINCT xmin::text) FROM skein_jobs");
    }

    [[nodiscard]] database open_hosted(database_options options)
    {
        support::allow_slow_server(options);
        options.postgres.schema = schema_;
        return postgres::open(io_.get_executor(), server_, options);
    }

    asio::io_context io_;
    const database hosted_ =
        open_hosted({.clock = std::make_shared<skein::testing::manual_clock>()});
};

TEST_F(PostgresSharedCalls, ClaimFromSeveralQueuesInOneCommit)
{
    const auto claims = claim_from_all();
    EXPECT_EQ(commits_of_claims(), "1");
}

TEST_F(PostgresSharedCalls, TakeThePermitsOfSeveralLimitsInOneCommit)
{
    using namespace std::chrono_literals;
    const auto take_from = [&](const rate_limit_options& options, std::vector<std::string> names) {
        std::vector<support::operation<permit_outcome>> takes;
        for (const std::string& name : names) {
            takes.emplace_back(io_, hosted_.rate_limit(name, options).try_take());
        }
        std::string answers;
        for (auto& take : takes) {
            finish(take);
            const permit_outcome outcome = take.result();
            answers += outcome.is_taken ? '+' : outcome.retry_after > 0s ? '-' : '?';
        }
        return answers;
    };
    for (const auto& [options, table] :
         {std::pair(rate_limit_options(paced(1, 1h)), "skein_paced_limits"),
          std::pair(rate_limit_options(fixed_window(1, 1h)), "skein_rate_windows")}) {
        EXPECT_EQ(take_from(options, {"b"}), "+");
        EXPECT_EQ(take_from(options, {"d", "c", "b", "a"}), "++-+");
        EXPECT_EQ(other_.sql(std::string("SELECT count(DISTINCT xmin::text) FROM ") + table), "2");
    }
}

TEST_F(PostgresSharedCalls, TakeSeveralLocksInOneCommit)
{
    support::operation held(io_, hosted_.lock("b").acquire());
    finish(held);
    std::vector<support::operation<std::optional<lock_guard>>> tries;
    for (const char* const name : {"d", "c", "b", "a"}) {
        tries.emplace_back(io_, hosted_.lock(name).try_acquire());
    }
    std::ranges::for_each(tries, [this](const auto& attempt) { finish(attempt); });
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT xmin::text) || ' ' || count(DISTINCT fence)"
                         " FROM skein_locks"),
              "2 4");
    EXPECT_FALSE(tries[2].result());
    EXPECT_TRUE(tries[3].result());
}

TEST_F(PostgresSharedCalls, PublishThroughSeveralHandlesInOneCommit)
{
    finish(support::operation(io_, hosted_.transport().publish("first", "1")));
    std::vector<support::operation<skein::published_message>> calls;
    for (const char* const group : {"a", "b", "c"}) {
        calls.emplace_back(io_, hosted_.transport().publish(group, "1"));
    }
    std::ranges::for_each(calls, [this](const auto& call) { finish(call); });
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT xmin::text) FROM harel_transport_messages"), "2");
}

TEST_F(PostgresSharedCalls, GiveEachFindItsOwnJob)
{
    std::vector<support::operation<std::optional<job_info>>> finds;
    for (const std::int64_t id : {3, 99, 1, 3}) {
        finds.emplace_back(io_, hosted_.find_job(id));
    }
    finds.emplace_back(io_, hosted_.queue("a").find(2));
    finds.emplace_back(io_, hosted_.queue("b").dead_letters().find(2));
    finds.emplace_back(io_, hosted_.queue("b").find(2));
    std::string queues;
    for (auto& find : finds) {
        finish(find);
        const std::optional<job_info> found = find.result();
        queues += found ? found->queue : "-";
    }
    EXPECT_EQ(queues, "c-ac--b");
}

TEST_F(PostgresSharedCalls, TakeThePermitsOfOneLimitThroughManyHandlesInOneCommit)
{
    const rate_limit_options options = fixed_window(4, std::chrono::hours{1});
    finish(support::operation(io_, hosted_.rate_limit("l", options).take()));
    other_.sql("CREATE TABLE writes (number INT); CREATE RULE note AS ON UPDATE"
               " TO skein_rate_windows DO ALSO INSERT INTO writes VALUES (1)");
    std::vector<support::operation<permit_outcome>> takes;
    for (int count = 0; count != 5; ++count) {
        takes.emplace_back(io_, hosted_.rate_limit("l", options).try_take());
    }
    std::string answers;
    for (auto& take : takes) {
        finish(take);
        answers += take.result().is_taken ? '+' : '-';
    }
    EXPECT_EQ(answers, "+++--");
    EXPECT_EQ(other_.sql("SELECT count(*) FROM writes"), "1");
}

TEST_F(PostgresSharedCalls, CancelJobsOfSeveralQueuesInOneCommit)
{
    std::vector<support::operation<bool>> cancels;
    for (const auto& [name, id] :
         {std::pair("c", 3), {"a", 2}, {"a", 99}, {"b", 2}, {"c", 3}, {"a", 1}}) {
        cancels.emplace_back(io_, hosted_.queue(name).cancel(id));
    }
    std::string answers;
    for (auto& cancel : cancels) {
        finish(cancel);
        answers += cancel.result() ? '+' : '-';
    }
    EXPECT_EQ(answers, "+--+-+");
    EXPECT_EQ(
        other_.sql("SELECT count(DISTINCT xmin::text) || ' ' || count(*) FROM skein_job_ends"),
        "1 3");
}

TEST_F(PostgresSharedCalls, CancelTheOtherJobsWhileOneIsLocked)
{
    other_.sql("BEGIN; SELECT FROM skein_jobs WHERE id = 2 FOR UPDATE");
    support::operation first(io_, hosted_.queue("a").cancel(1));
    support::operation locked(io_, hosted_.queue("b").cancel(2));
    support::operation last(io_, hosted_.queue("c").cancel(3));
    finish(first);
    finish(last);
    EXPECT_TRUE(first.result());
    EXPECT_TRUE(last.result());
    EXPECT_FALSE(locked.is_done());
    other_.sql("COMMIT");
    finish(locked);
    EXPECT_TRUE(locked.result());
}

TEST_F(PostgresSharedCalls, SaveResultsInOneCommitAndKeepTheLastOfEachJob)
{
    std::vector<support::operation<void>> saves;
    for (const auto& [id, text] : {std::pair(2, "20"), {1, "10"}, {2, "21"}, {3, "30"}}) {
        saves.emplace_back(io_, hosted_.results().save(id, text));
    }
    std::ranges::for_each(saves, [this](const auto& save) { finish(save); });
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT xmin::text) || ' ' ||"
                         " string_agg(result, ' ' ORDER BY id) FROM skein_job_results"),
              "1 10 21 30");
}

TEST_F(PostgresSharedCalls, SendSignalsInOneCommitAndKeepTheFirstOfEachName)
{
    finish(support::operation(io_, hosted_.signal("b", "0")));
    std::vector<support::operation<bool>> signals;
    for (const auto& [name, value] : {std::pair("c", "1"), {"b", "2"}, {"a", "3"}, {"c", "4"}}) {
        signals.emplace_back(io_, hosted_.signal(name, value));
    }
    std::string answers;
    for (auto& signal : signals) {
        finish(signal);
        answers += signal.result() ? '+' : '-';
    }
    EXPECT_EQ(answers, "+-+-");
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT xmin::text) || ' ' ||"
                         " string_agg(value, ' ' ORDER BY name) FROM skein_signals"),
              "2 3 0 1");
}

TEST_F(PostgresSharedCalls, IncludeAQueueWithAConcurrencyLimit)
{
    sync_wait(db_.queue("b").replace_settings({.concurrency = 5}));
    const auto claims = claim_from_all();
    EXPECT_EQ(commits_of_claims(), "1");
}

TEST_F(PostgresSharedCalls, LeaveOutTheQueuesBehindASlowSweep)
{
    other_.sql("DELETE FROM skein_sweeps WHERE queue <> 'a'");
    before_each_write_in_b("PERFORM pg_sleep(0.06)", "skein_sweeps");
    const auto claims = claim_from_all();
    EXPECT_EQ(commits_of_claims(), "2");
}

TEST_F(PostgresSharedCalls, FailOnlyTheClaimThatTheServerRefuses)
{
    before_each_write_in_b("RAISE 'refused'");
    auto claims = claim_from_all();
    EXPECT_EQ(claims[0].result().attempt(), 1);
    EXPECT_TRUE(claims[1].has_failed());
    EXPECT_EQ(claims[2].result().attempt(), 1);
}

TEST_F(PostgresSharedCalls, ReportEachDeadLetterOnceInAnyOrderOfBusyAndEmptyQueues)
{
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const auto recorder = std::make_shared<support::recording_observer>();
    const database observed = open_hosted({.observer = recorder, .clock = clock});
    std::vector<std::string> names{"x", "y", "z"};
    do {
        for (const std::string& idle : names) {
            const enqueue_options short_lived{.expires_in = std::chrono::seconds{1}};
            finish(support::operation(io_, observed.queue("y").enqueue("1", short_lived)));
            for (const std::string& name : names) {
                if (name != idle) {
                    finish(support::operation(io_, observed.queue(name).enqueue("2")));
                }
            }
            clock->advance(std::chrono::seconds{2});
            std::vector<support::operation<std::optional<job>>> claims;
            for (const std::string& name : names) {
                claims.emplace_back(io_, observed.queue(name).try_claim());
            }
            for (support::operation<std::optional<job>>& claim : claims) {
                finish(claim);
                if (std::optional<job> held = claim.result()) {
                    finish(support::operation(io_, held->ack()));
                }
            }
            const std::vector<std::string> deeds = recorder->take_deeds();
            EXPECT_THAT(deeds, ::testing::Contains(::testing::StartsWith("died y")).Times(1));
            EXPECT_THAT(deeds, ::testing::Contains(::testing::StartsWith("claimed")).Times(2));
        }
    } while (std::ranges::next_permutation(names).found);
}

// A workflow that resumes takes the key slot of a pending job, but must leave a chosen job alone.
TEST_F(PostgresSharedCalls, KeepAChosenJobIfASignalArrivesWhileALaterQueueIsPrepared)
{
    other_.sql(R"sql(
        SELECT skein_enqueue('p', '1', '{"concurrency_key": "k", "priority": 1}');
        SELECT skein_enqueue('p', '2', '{"concurrency_key": "k"}'))sql");
    other_.sql(R"sql(
        SELECT _skein_poll_wait(NULL, id, 'w', 1, 1, 'signal', 'go', 3600000000),
            skein_snooze(id, 'w', 1, '{"delay_s": 3600}'), _skein_suspend(NULL, id, 1, 1)
        FROM skein_claim('p', 'w'))sql");
    other_.sql("DELETE FROM skein_sweeps; DELETE FROM skein_jobs WHERE queue = 'b'");
    before_each_write_in_b("PERFORM skein_signal('go')", "skein_sweeps");

    const queue_choice choice({db_.queue("p"), db_.queue("b")});
    std::vector<job> claimed = sync_wait(choice.claim_many(2));
    ASSERT_EQ(claimed.size(), 1U);
    EXPECT_EQ(claimed.front().payload(), "2");
    sync_wait(claimed.front().ack());
    EXPECT_EQ(sync_wait(choice.try_claim()).value().payload(), "1");
}

TEST_F(PostgresSharedCalls, DoNotKeepAnEnqueueWaitingUntilASlowCallEnds)
{
    const database live =
        open_hosted({}); // only with the system's clock do commands wait for others
    finish(support::operation(io_, live.queue("a").enqueue("1")));
    before_each_write_in_b("WHILE NOT EXISTS (SELECT FROM skein_jobs WHERE queue = 'last') LOOP"
                           " PERFORM pg_sleep(0.01); END LOOP");
    const support::operation first(io_, live.queue("b").enqueue("1"));
    const support::operation second(io_, live.queue("b").enqueue("2"));
    io_.restart();
    io_.poll();
    finish(support::operation(io_, live.queue("last").enqueue("3")));
    finish(first);
    finish(second);
    EXPECT_FALSE(first.has_failed() || second.has_failed());
}

TEST_F(PostgresSharedCalls, KeepClaimsOnTheSessionThatHasPlannedThem)
{
    finish(support::operation(io_, hosted_.queue("b").enqueue("2")));
    other_.sql("CREATE TABLE claimers (process INT)");
    before_each_write_in_b("INSERT INTO claimers SELECT pg_backend_pid() WHERE OLD.attempts = 0");
    const database fresh = open_hosted({.clock = std::make_shared<skein::testing::manual_clock>()});
    const queue jobs = fresh.queue("b");
    support::operation first(io_, jobs.try_claim());
    finish(first);
    job held = first.result().value();

    // These two cannot share a batch, so they open a second connection.
    const support::operation extension(io_, held.extend(std::chrono::minutes{10}));
    finish(support::operation(io_, jobs.find(held.id())));
    finish(extension);
    const support::operation ack(io_, held.ack());
    support::operation second(io_, jobs.try_claim());
    finish(second);
    finish(ack);
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT process) FROM claimers"), "1");
    EXPECT_TRUE(second.result().has_value());
}

class PostgresSharedSteps : public PostgresSharedCalls {
protected:
    PostgresSharedSteps() { hold_all(); }

    void hold_all()
    {
        for (support::operation<job>& claim : claim_from_all()) {
            jobs_.push_back(claim.result());
        }
    }

    /// Starts a step of each job. Its value is the job's id, plus `offset`.
    std::vector<support::operation<std::string>> start_steps(const char* name, int offset = 0)
    {
        std::vector<support::operation<std::string>> steps;
        for (job& held : jobs_) {
            steps.emplace_back(io_, held.step(name, [value = held.id() + offset] {
                return std::to_string(value);
            }));
        }
        return steps;
    }

    /// The values of the steps, and 0 for those that fail.
    std::vector<std::int64_t> run_steps(const char* name, int offset = 0)
    {
        std::vector<std::int64_t> values;
        for (support::operation<std::string>& step : start_steps(name, offset)) {
            finish(step);
            values.push_back(step.has_failed() ? 0 : std::stoll(step.result()));
        }
        return values;
    }

    [[nodiscard]] std::string commits_of_steps() const
    {
        return other_.sql("SELECT count(DISTINCT xmin::text) FROM skein_steps");
    }

    using step_values = std::vector<std::int64_t>;

    std::vector<job> jobs_;
};

TEST_F(PostgresSharedSteps, AreStoredInOneCommitEvenIfOneJobIsLost)
{
    EXPECT_EQ(run_steps("first"), (step_values{1, 2, 3}));
    EXPECT_EQ(commits_of_steps(), "1");
    other_.sql("UPDATE skein_jobs SET attempts = 2 WHERE queue = 'b'");
    EXPECT_EQ(run_steps("second"), (step_values{1, 0, 3}));
    EXPECT_EQ(commits_of_steps(), "2");
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_steps WHERE job_id = 2"), "1");
}

TEST_F(PostgresSharedSteps, AreReplayedToTheirOwnJobs)
{
    run_steps("first");
    for (job& held : std::exchange(jobs_, {})) {
        finish(support::operation(io_, held.release()));
    }
    hold_all();
    other_.sql("UPDATE skein_jobs SET attempts = 9 WHERE queue = 'a';"
               "DELETE FROM skein_steps WHERE job_id = 2");
    EXPECT_EQ(run_steps("first", 10), (step_values{0, 12, 3}));
}

TEST_F(PostgresSharedSteps, FailAloneIfTheServerRefusesOne)
{
    before_each_write_in_b("IF NEW.is_in_workflow THEN RAISE 'refused'; END IF");
    EXPECT_EQ(run_steps("first"), (step_values{1, 0, 3}));
}

TEST_F(PostgresSharedSteps, WaitAloneIfOneJobIsLocked)
{
    other_.sql("BEGIN; SELECT id FROM skein_jobs WHERE queue = 'b' FOR UPDATE");
    auto steps = start_steps("first");
    finish(steps[0]);
    finish(steps[2]);
    EXPECT_FALSE(steps[1].is_done());
    other_.sql("COMMIT");
    finish(steps[1]);
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_steps"), "3");
}

} // namespace
