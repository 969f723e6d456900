#include "conformance/worker/handler_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <SQLiteCpp/Database.h>
#include <sqlite3.h>

#include <stdexcept>
#include <string>
#include <string_view>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::act;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Not;

class WorkerFailure : public on_file::worker_fixture {
protected:
    auto counting()
    {
        return [this](job&) -> asio::awaitable<void> {
            ++calls_;
            co_return;
        };
    }

    void pass(int seconds) { db_.pass(std::chrono::seconds{seconds}, 100ms); }

    /// Limits the file to this many pages.
    void limit_pages(const std::string& pages)
    {
        const auto limit = [&](transaction& tx) {
            return tx.sqlite().execAndGet("PRAGMA max_page_count = " + pages).getInt();
        };
        db_.run(db_.database().transaction(limit));
    }

    int calls_ = 0;
};

TEST_F(WorkerFailure, TwoFailedReportsDoNotMakeTheWorkerLookDead)
{
    auto run = start(counting());
    other_.sql("CREATE TRIGGER refusal BEFORE UPDATE ON _skein_workers"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    db_.pass(89s, 1s);
    other_.sql("DROP TRIGGER refusal");
    db_.pass(2s, 1s);
    EXPECT_TRUE(db_.run(db_.database().workers()).at(0).is_alive);
    stop(run);
}

TEST_F(WorkerFailure, FailedClaimIsLoggedAndRetried)
{
    auto run = start(counting());
    other_.sql("CREATE TRIGGER refusal BEFORE UPDATE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    const std::int64_t id = enqueue();
    ASSERT_EQ(db_.warnings().size(), 1U);
    EXPECT_THAT(db_.warnings().back(), HasSubstr("no jobs are claimed: "));
    EXPECT_THAT(db_.warnings().back(), HasSubstr("not now"));
    EXPECT_EQ(calls_, 0);
    other_.sql("DROP TRIGGER refusal");
    db_.advance(100ms);
    EXPECT_EQ(calls_, 1);
    EXPECT_EQ(state_of(id), "gone");
    stop(run);
}

TEST_F(WorkerFailure, FailedClaimsAreRetriedAfterGrowingPauses)
{
    auto run = start(counting());
    other_.sql("CREATE TRIGGER refusal BEFORE UPDATE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    enqueue();
    pass(600);
    // About 8 warnings until the pauses have reached their maximum, then one every 15 to 30 s.
    EXPECT_GT(db_.warnings().size(), 20U);
    EXPECT_LT(db_.warnings().size(), 60U);
    other_.sql("DROP TRIGGER refusal");
    pass(30);
    EXPECT_EQ(calls_, 1);
    stop(run);
}

TEST_F(WorkerFailure, StopEndsTheBackoffAfterAFailedClaimAtOnce)
{
    auto run = start(counting());
    other_.sql("CREATE TRIGGER refusal BEFORE UPDATE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    enqueue();
    stop(run);
}

TEST_F(WorkerFailure, WorkerWaitsForALockedFile)
{
    auto run = start(counting());
    enqueue();
    EXPECT_EQ(calls_, 1);
    other_.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', '1', 100)");
    other_.sql("BEGIN IMMEDIATE");
    pass(10); // longer than the database waits for a lock
    EXPECT_THAT(db_.warnings().at(0), HasSubstr("no jobs are claimed: "));
    other_.sql("COMMIT");
    pass(1);
    EXPECT_EQ(calls_, 2);
    EXPECT_EQ(left(), "0");
    stop(run);
}

TEST_F(WorkerFailure, AckIsRetriedOnALockedFileAndNothingRunsTwice)
{
    const std::int64_t id = enqueue();
    const auto handler = [this](job&) -> asio::awaitable<void> {
        ++calls_;
        co_await gate_.pass();
    };
    auto run = start(handler, {.visibility = 5min}); // no heartbeat falls due
    other_.sql("BEGIN IMMEDIATE");
    gate_.open();
    pass(20);
    EXPECT_EQ(state_of(id), "processing");
    EXPECT_THAT(db_.warnings(), Each(HasSubstr("of 1 jobs was not recorded: ")));
    other_.sql("COMMIT");
    pass(10);
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(calls_, 1);
    run.cancel();
    db_.settle();
    db_.advance(100ms); // after contention, the last report leaves other writers a gap
    EXPECT_TRUE(run.is_done());
}

TEST_F(WorkerFailure, AckIsRetriedEvenIfTheFileIsLockedForLongerThanTheLease)
{
    const std::int64_t id = enqueue();
    const auto handler = [this](job&) -> asio::awaitable<void> {
        ++calls_;
        co_await gate_.pass();
    };
    auto run = start(handler, {.concurrency = 1, .visibility = 3s});
    other_.sql("BEGIN IMMEDIATE");
    gate_.open();
    pass(20);
    other_.sql("COMMIT");
    pass(30);
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(calls_, 1);
    stop(run);
}

TEST_F(WorkerFailure, FullDiskKeepsTheJobUntilItsResultFits)
{
    const std::int64_t id = enqueue();
    const auto handler = [this](job&) -> asio::awaitable<std::string> {
        ++calls_;
        co_await gate_.pass();
        co_return '"' + std::string(100'000, 'x') + '"';
    };
    auto run = start(handler);
    limit_pages("1"); // as many as there are
    gate_.open();
    pass(8);
    EXPECT_EQ(state_of(id), "processing");
    EXPECT_THAT(db_.warnings(), ::testing::Contains(HasSubstr("full")));
    limit_pages("100000");
    pass(10);
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(calls_, 1);
    EXPECT_EQ(db_.run(db_.database().results().get(id)).value_or("").size(), 100'002U);
    stop(run);
}

TEST_F(WorkerFailure, OneUnwritableOutcomeDoesNotBlockTheOthers)
{
    for (int i = 0; i < 5; ++i) {
        enqueue();
    }
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_live WHEN OLD.id = 3"
               " BEGIN SELECT RAISE(ABORT, 'not this one'); END");
    auto run = start(counting());
    pass(1);
    EXPECT_EQ(left(), "1");
    EXPECT_EQ(state_of(3), "processing");
    other_.sql("DROP TRIGGER refusal");
    pass(60);
    EXPECT_EQ(left(), "0");
    EXPECT_EQ(calls_, 5);
    stop(run);
}

TEST_F(WorkerFailure, UnwrittenOutcomesKeepTheirSlots)
{
    for (int i = 0; i < 10; ++i) {
        enqueue();
    }
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    auto run = start(counting(), {.concurrency = 2, .visibility = 5min});
    pass(60);
    EXPECT_LE(calls_, 4) << "what was claimed with the first try, and no more";
    other_.sql("DROP TRIGGER refusal");
    pass(60);
    EXPECT_EQ(calls_, 10);
    EXPECT_EQ(left(), "0");
    stop(run);
}

TEST_F(WorkerFailure, UnwrittenOutcomeIsAbandonedWhenTheLeaseLapses)
{
    enqueue();
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END;"
               "CREATE TRIGGER no_heartbeat BEFORE UPDATE ON _honker_live WHEN"
               " NEW.attempts = OLD.attempts BEGIN SELECT RAISE(ABORT, 'nor that'); END");
    const auto handler = [this](job&) -> asio::awaitable<void> {
        ++calls_;
        co_return;
    };
    auto run = start(handler, {.concurrency = 1, .visibility = 30s});
    pass(25);
    EXPECT_EQ(calls_, 1);
    other_.sql("DROP TRIGGER refusal");
    pass(60);
    EXPECT_EQ(left(), "0");
    EXPECT_LE(calls_, 2) << "at least once";
    stop(run);
}

TEST_F(WorkerFailure, UnwrittenOutcomeIsRetriedAtTheHardDeadline)
{
    enqueue();
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    auto run = start(counting(), {.visibility = 5min, .soft_deadline = 5s, .hard_deadline = 9s});
    pass(60); // its pauses are long now
    run.cancel();
    pass(8);
    EXPECT_FALSE(run.is_done());
    pass(1);
    ASSERT_TRUE(run.is_done());
    EXPECT_NO_THROW(run.result());
    EXPECT_EQ(count("processing"), "1") << "its work is done: only the lease ends";
    EXPECT_THAT(db_.warnings().back(), HasSubstr("1 of these writes are given up"));
}

TEST_F(WorkerFailure, IsReportedWithoutThePayload)
{
    enqueue(R"("a secret")");
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    const auto handler = [](std::string_view payload) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        throw permanent_failure(std::string(payload));
    };
    auto run = start(handler);
    pass(10);
    EXPECT_FALSE(db_.warnings().empty());
    EXPECT_THAT(db_.warnings(), Each(Not(HasSubstr("secret"))));
    other_.sql("DROP TRIGGER refusal");
}

TEST_F(WorkerFailure, LeaseLapsesIfOnlyTheAckKeepsFailing)
{
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_live WHEN old.attempts = 1"
               " BEGIN SELECT RAISE(ABORT, 'not this one'); END");
    const std::int64_t id = enqueue();
    auto run = start(counting(), {.visibility = 30s});
    pass(70);
    EXPECT_EQ(calls_, 2);
    EXPECT_EQ(state_of(id), "gone");
    stop(run);
}

/// How a job ends, depending on how its handler ends.
class Outcome : public on_file::worker_fixture {
protected:
    /// Runs the handler on one job; the run goes on.
    template <class Handler>
    std::int64_t work(const Handler& handler, const enqueue_options& job_options = {},
                      const worker_options& options = {})
    {
        const std::int64_t id = enqueue("7", job_options);
        run_ = start(handler, options);
        return id;
    }

    std::string column(const std::string& name, std::int64_t id)
    {
        return value("SELECT " + name + " FROM _honker_live WHERE id = " + std::to_string(id));
    }

    std::optional<std::string> result_of(std::int64_t id)
    {
        return db_.run(db_.database().results().get(id));
    }

    std::optional<support::operation<void>> run_;
};

TEST_F(Outcome, IsCommittedTogetherWithTheResult)
{
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    const auto handler = [](job&) -> asio::awaitable<int> { co_return 7; };
    const std::int64_t id = work(handler);
    EXPECT_EQ(state_of(id), "processing");
    EXPECT_EQ(result_of(id), std::nullopt) << "it is not done, so there is no result either";
    db_.advance(1s);
    other_.sql("DROP TRIGGER refusal");
    db_.advance(1s);
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(result_of(id), "7");
}

TEST_F(Outcome, UncountedAttemptsDoNotIncreaseTheBackoff)
{
    const worker_options soon{.backoff = {.initial = 1s, .max = 1h}};
    const std::int64_t id = enqueue("7", {.max_attempts = 20});
    for (int i = 0; i < 12; ++i) {
        job released = claim();
        EXPECT_TRUE(db_.run(released.release()));
        job snoozed = claim();
        EXPECT_TRUE(db_.run(snoozed.snooze(0s)));
        static_cast<void>(claim().detach());
        other_.sql("UPDATE _honker_live SET state = 'pending', worker_id = NULL,"
                   " max_attempts = max_attempts + 1"); // as other programs release it
    }
    int calls = 0;
    const auto handler = [&](job&) -> asio::awaitable<void> {
        co_await asio::this_coro::executor;
        if (++calls <= 40) {
            throw snooze(0s);
        }
        throw std::runtime_error("no");
    };
    run_ = start(handler, soon);
    EXPECT_EQ(calls, 41);
    EXPECT_EQ(column("run_at", id), "101") << "at most 1 s, rounded up";
}

TEST_F(Outcome, IsLeftToAHandlerThatSettlesTheJobItself)
{
    other_.sql("CREATE TABLE account (job)");
    int calls = 0;
    const auto handler = [&](job& held) -> asio::awaitable<void> {
        ++calls;
        const auto both = [&](transaction& tx) {
            held.ack(tx);
            tx.sqlite().exec("INSERT INTO account VALUES (7)");
        };
        co_await db_.database().transaction(both);
    };
    const std::int64_t id = work(handler);
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(calls, 1);
    EXPECT_EQ(value("SELECT count(*) FROM account"), "1");
}

TEST_F(WorkerFailure, JobIsNotFinishedWithoutTheResultThatTheFileRefuses)
{
    const std::int64_t id = enqueue();
    other_.sql("CREATE TRIGGER refusal BEFORE INSERT ON _honker_results"
               " BEGIN SELECT RAISE(ABORT, 'not this one'); END");
    const auto handler = [](job&) -> asio::awaitable<std::string> { co_return "7"; };
    auto run = start(handler, {.visibility = 3s});
    pass(120);
    EXPECT_THAT(state_of(id), ::testing::StartsWith("dead"));
    EXPECT_THAT(db_.warnings(), ::testing::Contains(HasSubstr("not this one")));
    stop(run);
}

class Drain : public on_file::with_queue_tables<conformance::drain_fixture> {};

TEST_F(Drain, ThrowsWhatTheDatabaseFailsWith)
{
    enqueue("0");
    other_.sql("CREATE TRIGGER refusal BEFORE DELETE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    EXPECT_THROW(drain(queue_, act), error);
    other_.sql("DROP TRIGGER refusal; CREATE TRIGGER refusal BEFORE UPDATE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END; UPDATE _skein_meta SET rowid = rowid");
    enqueue("0");
    EXPECT_THROW(drain(queue_, act), error);
}

TEST_F(WorkerFailure, MessageAttemptsAreNotCountedWithoutALimit)
{
    const transport mails = db_.database().transport();
    db_.run(mails.publish("a", "not a number"));
    const auto handler = [](int) -> asio::awaitable<void> { co_return; };
    auto run =
        db_.launch(skein::run(mails, handler, {.failures = {.destination = to_dead_letters{"q"}}}));
    EXPECT_EQ(counts().dead, 1U);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_meta WHERE name LIKE 'message notes%'"), "0");
    stop(run);
}

} // namespace
