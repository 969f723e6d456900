// Plain claims skip the chores of their queue, and share a commit with the acks before them.

#include "postgres/postgres_fixture.hpp"
#include "support/manual_database.hpp"
#include "support/operation.hpp"

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresPlainClaims : public support::postgres_fixture {
protected:
    /// Leaves the engine with one plain job in `held_`, after which plain claims can follow.
    PostgresPlainClaims()
    {
        other_.sql("SET search_path TO \"" + schema_ + '"');
        await(jobs_.enqueue_many(std::vector<new_job>(200, new_job{"1"})));
        other_.sql(R"sql(
            CREATE TABLE writes (id BIGINT, action TEXT, transaction XID8, query TEXT);
            CREATE FUNCTION note() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO writes VALUES (OLD.id, TG_OP, pg_current_xact_id(), current_query());
                RETURN NULL;
            END $$;
            CREATE TRIGGER note AFTER UPDATE OR DELETE ON skein_jobs
            FOR EACH ROW EXECUTE FUNCTION note())sql");
        wait_for_listener();
        await(await(jobs_.claim()).ack());
        held_ = hosted_.run(jobs_.claim());
    }

    template <class Result>
    void finish(const support::operation<Result>& started)
    {
        while (!started.is_done()) {
            io_.restart();
            io_.run_one();
        }
    }

    template <class Result>
    Result await(asio::awaitable<Result> work)
    {
        support::operation started(io_, std::move(work));
        finish(started);
        return started.result();
    }

    /// A listener that starts wakes all queues. With a clock that stands still, only a listener
    /// that has started can end this wait.
    void wait_for_listener()
    {
        support::operation waiting(io_, hosted_.database().queue("other").claim());
        static_cast<void>(await(hosted_.database().queue("other").try_claim()));
        other_.sql("SELECT skein_enqueue('other', '1')");
        finish(waiting);
        await(waiting.result().ack());
    }

    [[nodiscard]] bool was_claim_plain(const job& claimed) const
    {
        return other_.sql("SELECT query ~ 'plain' FROM writes WHERE action = 'UPDATE' AND id = " +
                          std::to_string(claimed.id())) == "t";
    }

    asio::awaitable<job> ack_then_claim()
    {
        ack_.emplace(io_, held_.ack());
        job next = co_await jobs_.claim();
        co_return next;
    }

    /// Submits the ack of `held_` and a claim in one handler, so that the engine finds both.
    support::operation<job> start_ack_and_claim()
    {
        ack_.reset();
        support::operation claim(io_, ack_then_claim());
        while (!ack_) {
            io_.restart();
            io_.run_one();
        }
        return claim;
    }

    /// Acknowledges `held_` and claims the next job at once. Returns the commits that this takes.
    int ack_and_claim()
    {
        other_.sql("DELETE FROM writes");
        support::operation claim = start_ack_and_claim();
        finish(*ack_);
        finish(claim);
        EXPECT_TRUE(ack_->result());
        held_ = claim.result();
        return std::stoi(other_.sql("SELECT count(DISTINCT transaction) FROM writes"));
    }

    /// Like `ack_and_claim`, for a claim that may go on waiting.
    std::string count_leases_after_shared_commit()
    {
        const support::operation claim = start_ack_and_claim();
        finish(*ack_);
        return other_.sql("SELECT count(*) FROM skein_jobs WHERE queue = 'q' AND attempts > 0");
    }

    void refuse(const std::string& action, const std::string& timing = "") const
    {
        other_.sql("CREATE FUNCTION refuse() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN"
                   " RAISE 'refused'; END $$; CREATE CONSTRAINT TRIGGER refuse AFTER " +
                   action + " ON skein_jobs " + timing + " FOR EACH ROW EXECUTE FUNCTION refuse()");
    }

    void expect_that_only_the_claim_fails()
    {
        const support::operation claim = start_ack_and_claim();
        finish(*ack_);
        finish(claim);
        EXPECT_TRUE(ack_->result());
        EXPECT_TRUE(claim.has_failed());
        EXPECT_EQ(await(jobs_.counts()).processing, 0U);
    }

    support::manual_database hosted_{support::postgres_storage_in(schema_)};
    asio::io_context& io_ = hosted_.context();
    const queue jobs_ = hosted_.database().queue("q");
    job held_;
    std::optional<support::operation<bool>> ack_;
};

TEST_F(PostgresPlainClaims, ShareACommitWithTheAckBeforeThem)
{
    EXPECT_EQ(ack_and_claim(), 1);
    EXPECT_TRUE(was_claim_plain(held_));
}

asio::awaitable<void> claim_without_awaiting_acks(transport messages, int count)
{
    for (; count != 0; --count) {
        message held = co_await messages.claim();
        asio::awaitable<bool> ack = held.ack();
        if (count == 1) {
            co_await std::move(ack);
        }
    }
}

TEST_F(PostgresPlainClaims, OfMessagesShareACommitWithTheAckBeforeThem)
{
    const transport messages = hosted_.database().transport();
    for (int count = 0; count != 10; ++count) {
        await(messages.publish("g", "1"));
    }
    other_.sql(R"sql(
        CREATE FUNCTION note_commit() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO writes (transaction) VALUES (pg_current_xact_id());
            RETURN NULL;
        END $$;
        CREATE TRIGGER note AFTER UPDATE OR DELETE ON harel_transport_groups
        FOR EACH ROW EXECUTE FUNCTION note_commit();
        DELETE FROM writes)sql");
    await(claim_without_awaiting_acks(messages, 10));
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT transaction) FROM writes"), "11");
    EXPECT_EQ(other_.sql("SELECT count(*) FROM harel_transport_messages"), "0");
}

TEST_F(PostgresPlainClaims, GiveAWorkerWithOneSlotOneCommitForEachJob)
{
    await(held_.ack());
    other_.sql("DELETE FROM writes");
    std::stop_source stopper;
    int left = 100;
    const auto handle = [&](job& /*held*/) -> asio::awaitable<void> {
        if (--left == 0) {
            stopper.request_stop();
        }
        co_return;
    };
    // On a thread of its own, the engine could send an ack before the worker has asked for a job.
    sync_wait(
        run(open({.clock = hosted_.clock_to_share()}).queue("q"), handle, {}, stopper.get_token()));
    EXPECT_LE(std::stoi(other_.sql("SELECT count(DISTINCT transaction) FROM writes")), 110);
}

TEST_F(PostgresPlainClaims, GiveWayToAFullClaimAfterAWakeUpAndInEachSecond)
{
    await(jobs_.enqueue("1"));
    EXPECT_EQ(ack_and_claim(), 2);
    EXPECT_EQ(ack_and_claim(), 1);
    hosted_.clock().advance(1s);
    EXPECT_EQ(ack_and_claim(), 2);
    EXPECT_FALSE(was_claim_plain(held_));
}

TEST_F(PostgresPlainClaims, GiveWayToAFullClaimAfterAWakeUpByAnotherProgram)
{
    other_.sql("SELECT skein_enqueue('q', '1')");
    while (ack_and_claim() == 1) {
        other_.sql("SELECT pg_sleep(0.01)");
    }
    EXPECT_FALSE(was_claim_plain(held_));
}

TEST_F(PostgresPlainClaims, LeaveAJobWithAKeyToAFullClaimAndPauseForASecond)
{
    other_.sql(R"sql(SET skein.wakes = off;
        SELECT skein_enqueue('q', '2', '{"concurrency_key": "k", "priority": 1}'))sql");
    ack_and_claim();
    EXPECT_EQ(held_.payload(), "2");
    EXPECT_FALSE(was_claim_plain(held_));
    for (int round = 0; round != 3; ++round) {
        ack_and_claim();
        EXPECT_FALSE(was_claim_plain(held_)) << "more such jobs may follow";
    }
    hosted_.clock().advance(1s);
    for (int round = 0; round != 3; ++round) {
        ack_and_claim();
    }
    EXPECT_TRUE(was_claim_plain(held_));
}

TEST_F(PostgresPlainClaims, ObeyAPauseThatNobodyHasAnnounced)
{
    other_.sql("INSERT INTO skein_paused_queues VALUES ('q')");
    EXPECT_EQ(count_leases_after_shared_commit(), "0");
}

TEST_F(PostgresPlainClaims, ObeyALimitThatNobodyHasAnnounced)
{
    const job second = await(jobs_.claim());
    other_.sql("INSERT INTO skein_queue_settings (queue, concurrency) VALUES ('q', 1)");
    EXPECT_EQ(count_leases_after_shared_commit(), "1");
}

TEST_F(PostgresPlainClaims, AreNotUsedInAQueueWithSettings)
{
    for (const queue_settings& settings :
         {queue_settings{.keep_finished = 1h}, queue_settings{.max_jobs = 1000}}) {
        await(jobs_.replace_settings(settings));
        ack_and_claim();
        EXPECT_EQ(ack_and_claim(), 2);
    }
}

TEST_F(PostgresPlainClaims, DoNotUndoTheAckIfTheyFail)
{
    refuse("UPDATE");
    expect_that_only_the_claim_fails();
}

TEST_F(PostgresPlainClaims, DoNotUndoTheAckIfTheyMakeTheCommitFail)
{
    refuse("UPDATE", "INITIALLY DEFERRED");
    expect_that_only_the_claim_fails();
}

TEST_F(PostgresPlainClaims, SucceedIfTheAckFails)
{
    refuse("DELETE");
    support::operation claim = start_ack_and_claim();
    finish(*ack_);
    finish(claim);
    EXPECT_TRUE(ack_->has_failed());
    EXPECT_EQ(claim.result().attempt(), 1);
}

TEST_F(PostgresPlainClaims, LoseNeitherTheAckNorAJobWithTheirConnection)
{
    other_.sql(R"sql(
        CREATE SEQUENCE calls;
        CREATE FUNCTION hang_up() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN
            PERFORM pg_terminate_backend(pg_backend_pid()) WHERE nextval('calls') = 1;
            RETURN NULL;
        END $$;
        CREATE TRIGGER hang_up AFTER UPDATE ON skein_jobs
        FOR EACH ROW EXECUTE FUNCTION hang_up())sql");
    const std::int64_t acked_id = held_.id();
    support::operation claim = start_ack_and_claim();
    finish(claim);
    const job next = claim.result();
    EXPECT_EQ(next.id(), acked_id + 1);
    EXPECT_EQ(next.attempt(), 1);
    support::wait_until([&] {
        hosted_.clock().advance(10ms); // ends the pause before the ack is tried again
        io_.restart();
        io_.poll();
        return ack_->is_done();
    });
    EXPECT_TRUE(ack_->result());
    EXPECT_FALSE(await(jobs_.find(acked_id)));
}

TEST_F(PostgresPlainClaims, DoNotWaitForATransactionThatBlocksTheAck)
{
    other_.sql("BEGIN; SELECT FROM skein_jobs WHERE worker IS NOT NULL FOR UPDATE");
    support::operation claim = start_ack_and_claim();
    finish(claim);
    const job next = claim.result();
    EXPECT_EQ(next.attempt(), 1);
    EXPECT_FALSE(ack_->is_done());
    other_.sql("COMMIT");
    finish(*ack_);
    EXPECT_TRUE(ack_->result());
}

} // namespace
