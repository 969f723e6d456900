// What a worker learns about its leases while handlers run, and how it keeps them when clocks jump.

#include "conformance/queue_fixture.hpp"
#include "support/gate.hpp"

#include <skein/observer.hpp>
#include <skein/worker.hpp>

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <stdexcept>
#include <stop_token>
#include <string>

namespace {

using namespace skein;
using namespace std::chrono_literals;

/// Its workers have the default lease. Handlers wait until they are cancelled.
class Heartbeat : public conformance::queue_fixture {
protected:
    ~Heartbeat() override
    {
        gate_.open();
        stopper_.request_stop();
        db_.settle();
    }

    template <class Item = job, class Source>
    void
    start_worker(const Source& source,
                 const std::conditional_t<std::same_as<Item, job>, worker_options,
                                          message_worker_options>& options = {.concurrency = 2})
    {
        const auto handler = [this](Item& item) -> asio::awaitable<void> {
            ++started_;
            if constexpr (std::same_as<Item, job>) {
                running_ = &item;
            }
            co_await gate_.pass();
        };
        static_cast<void>(db_.launch(run(source, handler, options, stopper_.get_token())));
    }

    /// As after a suspend: the steady clock has stood still.
    void jump() { db_.clock().set_wall(db_.now() + 1h); }

    support::gate gate_{db_.context()};
    std::stop_source stopper_;
    int started_ = 0;
    job* running_ = nullptr; ///< the last one
};

TEST_F(Heartbeat, CancelsTheHandlerOfACancelledJobWithinASecond)
{
    const std::int64_t id = enqueue();
    start_worker(queue_);
    auto other = db_.beside();
    ASSERT_TRUE(other.run(other.database().queue("q").cancel(id)));
    ASSERT_EQ(gate_.waiting(), 1);
    db_.advance(1s);
    EXPECT_EQ(gate_.waiting(), 0);
}

TEST_F(Heartbeat, CancelsTheHandlerOfAJobThatIsAskedToStopWithinASecond)
{
    const std::int64_t id = enqueue();
    enqueue();
    start_worker(queue_);
    db_.pass(5s, 1s);
    auto other = db_.beside();
    ASSERT_TRUE(other.run(other.database().queue("q").request_stop(id)));
    db_.advance(1s);
    EXPECT_EQ(gate_.waiting(), 1) << "the other job goes on";
}

TEST_F(Heartbeat, WritesProgressWithinASecond)
{
    const std::int64_t id = enqueue();
    start_worker(queue_);
    for (const double fraction : {0.25, 0.5}) {
        running_->set_progress(fraction, "step");
        db_.advance(1s);
        EXPECT_EQ(info_of(id).progress, job_progress(fraction, "step"));
    }
}

TEST_F(Heartbeat, ExtendsNothingBeforeAThirdOfTheLeaseIsOver)
{
    const std::int64_t id = enqueue();
    start_worker(queue_, {.visibility = 30s});
    db_.pass(9s, 1s);
    EXPECT_EQ(info_of(id).leased_until, support::at(130));
    db_.advance(1s);
    EXPECT_EQ(info_of(id).leased_until, support::at(140));
}

TEST_F(Heartbeat, KeepsTheLastProgressOfAnAttemptThatFails)
{
    const std::int64_t id = enqueue("null", {.max_attempts = 2});
    const auto fail = [](job& claimed) -> asio::awaitable<void> {
        claimed.set_progress(0.25 * static_cast<double>(claimed.attempt()), "so far");
        throw std::runtime_error("broken");
        co_return;
    };
    static_cast<void>(db_.launch(run(queue_, fail, {.backoff = {1h, 1h}}, stopper_.get_token())));
    EXPECT_EQ(info_of(id).progress, job_progress(0.25, "so far"));
    db_.advance(2h);
    EXPECT_EQ(state_of(id), "dead: broken");
    EXPECT_EQ(info_of(id).progress, job_progress(0.5, "so far"));
}

TEST_F(Heartbeat, WritesProgressWithACheckpointAndWithASnooze)
{
    const std::int64_t id = enqueue();
    job claimed = claim();
    claimed.set_progress(0.25, "saved");
    db_.run(claimed.save_checkpoint("1"));
    EXPECT_EQ(info_of(id).progress, job_progress(0.25, "saved"));
    claimed.set_progress(0.5, "snoozed");
    db_.run(claimed.snooze(1h));
    EXPECT_EQ(info_of(id).progress, job_progress(0.5, "snoozed"));
}

TEST_F(Heartbeat, WritesNoProgressOfAnAttemptThatHasLostItsJob)
{
    const std::int64_t id = enqueue();
    job late = claim({.visibility = 1s});
    db_.advance(5s);
    const job successor = claim();
    late.set_progress(0.5, "stale");
    EXPECT_EQ(db_.run(late.retry(0s)), retry_outcome::stale);
    EXPECT_EQ(info_of(id).progress, std::nullopt);
}

TEST_F(Heartbeat, KeepsAWorkerFromClaimingItsOwnJobAfterAJumpOfTheClock)
{
    const std::int64_t id = enqueue();
    start_worker(queue_, {.concurrency = 3});
    jump();
    enqueue(); // wakes the waiting claim
    EXPECT_EQ(started_, 2);
    db_.pass(5s, 1s);
    EXPECT_EQ(gate_.waiting(), 2);
    EXPECT_EQ(info_of(id).attempts, 1);
}

// No handler begins on such a lease. The worker gives the job back, which is no failed attempt.
TEST_F(Heartbeat, ExtendsALeaseThatIsOverBeforeTheWorkerGetsIt)
{
    struct jump_at_claim final : observer {
        void on_job(const job_event& event) override
        {
            if (std::holds_alternative<job_event::claimed>(event.what) && ++claims == 1) {
                time->set_wall(time->wall_now() + 1h);
            }
            lapses += std::holds_alternative<job_event::lease_lapsed>(event.what) ? 1 : 0;
        }
        int claims = 0;
        int lapses = 0;
        support::manual_database::shared_clock time;
    };
    const auto jumper = std::make_shared<jump_at_claim>();
    jumper->time = db_.clock_to_share();
    database_options options = support::manual_database::quick();
    options.observer = jumper;
    auto other = db_.beside(options);
    enqueue();
    support::gate gate(other.context());
    const auto wait = [&gate](job&) -> asio::awaitable<void> { co_await gate.pass(); };
    auto worker = other.launch(run(other.database().queue("q"), wait, {.concurrency = 2}));
    EXPECT_EQ(gate.waiting(), 1);
    EXPECT_EQ(jumper->lapses, 0);
    gate.open();
    worker.cancel();
    other.settle();
}

TEST_F(Heartbeat, BlocksOtherClaimsOfTheSameDatabaseObjectAfterAClockJump)
{
    enqueue();
    start_worker(queue_, {.concurrency = 1});
    jump();
    EXPECT_TRUE(is_empty());
}

TEST_F(Heartbeat, KeepsAJobInItsLastAttemptAliveAfterAJump)
{
    const std::int64_t id = enqueue("null", {.max_attempts = 1});
    start_worker(queue_, {.concurrency = 1});
    jump();
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 0U);
    jump();
    EXPECT_FALSE(db_.launch(db_.database().results().wait(id)).is_done());
    EXPECT_EQ(state_of(id), "processing");
}

TEST_F(Heartbeat, KeepsAWorkerFromClaimingItsOwnMessageAfterAJump)
{
    const transport orders = db_.database().transport();
    db_.run(orders.publish("g", "1"));
    start_worker<message>(orders);
    jump();
    EXPECT_FALSE(db_.run(orders.try_claim()));
    db_.pass(5s, 1s);
    EXPECT_EQ(started_, 1);
    EXPECT_EQ(gate_.waiting(), 1);
}

TEST_F(Heartbeat, KeepsAHandlerThroughTwoJumpsBetweenItsUsualExtensions)
{
    enqueue();
    start_worker(queue_, {.concurrency = 1, .visibility = 30s});
    for (int round = 0; round != 2; ++round) {
        jump();
        db_.pass(2s, 100ms);
        EXPECT_EQ(gate_.waiting(), 1);
    }
}

TEST_F(Heartbeat, KeepsAJobThatWasClaimedWhileTheClockWasSetBack)
{
    enqueue();
    start_worker(queue_, {.concurrency = 3, .visibility = 30s});
    db_.clock().set_wall(db_.now() - 90s);
    const std::int64_t id = enqueue();
    db_.pass(2s, 1s);
    db_.clock().set_wall(db_.now() + 90s);
    enqueue(); // wakes the waiting claim
    db_.pass(2s, 1s);
    EXPECT_EQ(started_, 3);
    EXPECT_EQ(gate_.waiting(), 3);
    EXPECT_EQ(info_of(id).attempts, 1);
}

TEST_F(Heartbeat, ExtendsWithinASecondOfAJump)
{
    const std::int64_t id = enqueue();
    start_worker(queue_, {.concurrency = 1, .visibility = 30s});
    jump();
    db_.advance(1s);
    auto other = db_.beside();
    EXPECT_EQ(other.run(other.database().find_job(id))->leased_until, db_.now() + 30s);
}

TEST_F(Heartbeat, ExtendsWithinASecondOfAJumpThatUndoesAStepBack)
{
    jump();
    enqueue();
    start_worker(queue_, {.concurrency = 2, .visibility = 30s});
    db_.clock().set_wall(db_.now() - 1h);
    const std::int64_t id = enqueue();
    ASSERT_EQ(gate_.waiting(), 2);
    jump();
    db_.advance(1s);
    auto other = db_.beside();
    EXPECT_EQ(other.run(other.database().find_job(id))->leased_until, db_.now() + 30s);
}

TEST_F(Heartbeat, KeepsItsJobsFromAnIdleProcessWhileTheClockStepsToAndFro)
{
    db_.clock().set_wall(support::at(1'800'000'000));
    auto idle = db_.beside();
    enqueue();
    start_worker(queue_, {.concurrency = 3, .visibility = 3s});
    db_.clock().set_wall(db_.now() - std::chrono::days{365});
    enqueue("null", {.max_attempts = 1});
    db_.clock().set_wall(db_.now() + 20s);
    enqueue();
    db_.clock().set_wall(db_.now() - 20s);
    db_.clock().set_wall(db_.now() + std::chrono::days{8});

    EXPECT_FALSE(idle.run(idle.database().queue("q").try_claim()));
    db_.pass(5s, 1s);
    EXPECT_EQ(started_, 3);
    EXPECT_EQ(gate_.waiting(), 3);
}

TEST_F(Heartbeat, CancelsTheHandlerIfAProcessThatStartedAfterAJumpTakesTheJob)
{
    enqueue();
    start_worker(queue_, {.concurrency = 1});
    jump();
    auto other = db_.beside();
    const std::optional<job> taken = other.run(other.database().queue("q").try_claim());
    ASSERT_TRUE(taken);
    db_.advance(1s);
    EXPECT_EQ(gate_.waiting(), 0);
}

TEST_F(Heartbeat, SetsNoAlarmOnceTheWorkerHoldsNothing)
{
    start_worker(queue_);
    const std::size_t when_idle = db_.clock().alarms();
    enqueue();
    EXPECT_EQ(db_.clock().alarms(), when_idle + 2);
    gate_.open();
    db_.settle();
    db_.advance(1s);
    EXPECT_EQ(db_.clock().alarms(), when_idle);
}

/// A rule of the user refuses the extension of one job's lease.
class RefusedHeartbeat : public Heartbeat {
protected:
    void refuse(std::int64_t id)
    {
        const std::string condition = "OLD.id = " + std::to_string(id);
        execute("CREATE TRIGGER refuse BEFORE UPDATE ON _honker_live WHEN " + condition +
                    " BEGIN SELECT RAISE(ABORT, 'not this one'); END",
                "ALTER TABLE skein_heartbeats ADD CONSTRAINT refuse CHECK (id <> " +
                    std::to_string(id) + ") NOT VALID");
    }

    void accept_all()
    {
        execute("DROP TRIGGER refuse", "ALTER TABLE skein_heartbeats DROP CONSTRAINT refuse");
    }

private:
    void execute(const std::string& for_sqlite, const std::string& for_postgres)
    {
        const auto work = [&](transaction& tx) {
            if (db_.database().engine() == engine_kind::postgres) {
                tx.execute(for_postgres);
            } else {
                tx.sqlite().exec(for_sqlite);
            }
        };
        db_.run(db_.database().transaction(work));
    }
};

TEST_F(RefusedHeartbeat, IsLoggedOnceAndTriedAgainAfterASecond)
{
    const std::int64_t refused = enqueue();
    const std::int64_t accepted = enqueue();
    start_worker(queue_, {.concurrency = 2, .visibility = 30s});
    refuse(refused);
    db_.pass(10s, 1s);
    EXPECT_EQ(info_of(refused).leased_until, support::at(130));
    EXPECT_EQ(info_of(accepted).leased_until, support::at(140));
    db_.pass(3s, 1s);
    EXPECT_THAT(db_.warnings(), ::testing::ElementsAre(::testing::HasSubstr(
                                    "the leases of a worker were not extended")));
    accept_all();
    db_.advance(1s);
    EXPECT_EQ(info_of(refused).leased_until, support::at(144));
    EXPECT_EQ(gate_.waiting(), 2);
}

} // namespace
