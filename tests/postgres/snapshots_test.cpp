// A handler's transaction with a snapshot of its own, beside the heartbeats of its lease.

#include "postgres/postgres_fixture.hpp"

#include <skein/testing/manual_clock.hpp>

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresSnapshot : public support::postgres_fixture {
protected:
    /// Calls `heartbeat` three times after a transaction has taken its snapshot with `first`, and
    /// then lets the transaction end with `last`. They span more than a lease.
    void span_heartbeats(const std::function<void(transaction&)>& first,
                         const std::function<void()>& heartbeat,
                         const std::function<void(transaction&)>& last) const
    {
        const auto work = [&](transaction& tx) {
            tx.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
            first(tx);
            for (int count = 0; count != 3; ++count) {
                time_->advance(40s);
                std::async(std::launch::async, heartbeat).get();
            }
            last(tx);
        };
        sync_wait(timed_.transaction(work));
    }

    static void read(transaction& tx) { tx.execute("SELECT 1"); }

    /// Heartbeats go through a second handle, as if from another process.
    std::function<void()> heartbeat_of(job& held) const
    {
        return [this, fence = held.fence()] {
            job same = sync_wait(jobs_.attach(fence)).value();
            same.set_progress(0.5, "half");
            EXPECT_TRUE(sync_wait(same.extend(60s)));
            static_cast<void>(same.detach());
            EXPECT_FALSE(sync_wait(jobs_.try_claim()));
        };
    }

    [[nodiscard]] job claim() const
    {
        sync_wait(jobs_.enqueue("1"));
        return sync_wait(jobs_.claim("w"));
    }

    const std::shared_ptr<skein::testing::manual_clock> time_ =
        std::make_shared<skein::testing::manual_clock>();
    const database timed_ = open({.clock = time_});
    const queue jobs_ = timed_.queue("q", {.visibility = 60s});
};

TEST_F(PostgresSnapshot, CanEndAJobAfterItsHeartbeats)
{
    const std::vector<std::function<void(job&, transaction&)>> endings{
        [](job& held, transaction& tx) { held.ack(tx); },
        [](job& held, transaction& tx) { held.fail(tx, "no"); },
        [](job& held, transaction& tx) { held.snooze(tx, 24h); },
        [](job& held, transaction& tx) {
            held.save_checkpoint(tx, "1");
            held.ack(tx);
        },
    };
    for (const auto& end : endings) {
        job held = claim();
        span_heartbeats(read, heartbeat_of(held), [&](transaction& tx) { end(held, tx); });
        EXPECT_EQ(sync_wait(jobs_.counts()).processing, 0U);
    }
}

TEST_F(PostgresSnapshot, CanExtendALeaseAfterItsHeartbeats)
{
    job held = claim();
    span_heartbeats(read, heartbeat_of(held), [&](transaction& tx) { held.extend(tx, 1h); });
    time_->advance(1h);
    EXPECT_FALSE(sync_wait(jobs_.try_claim()));
    time_->advance(1s);
    EXPECT_TRUE(sync_wait(jobs_.try_claim()));
}

TEST_F(PostgresSnapshot, CannotEndAJobThatAnotherWorkerHasTaken)
{
    job held = claim();
    std::optional<job> taken;
    const auto take = [&] {
        if (!taken) {
            taken = sync_wait(jobs_.try_claim());
        }
    };
    EXPECT_THROW(span_heartbeats(read, take, [&](transaction& tx) { held.ack(tx); }), error);
    EXPECT_TRUE(sync_wait(taken.value().ack()));
}

TEST_F(PostgresSnapshot, CannotTakeAJobWhoseHeartbeatsItMisses)
{
    job held = claim();
    sync_wait(jobs_.enqueue(
        "2", {.max_attempts = 1, .unique = {.key = "k", .holds_while_running = true}}));
    job last_attempt = sync_wait(jobs_.claim("w"));
    const auto heartbeats = [&] {
        EXPECT_TRUE(sync_wait(held.extend(60s)));
        EXPECT_TRUE(sync_wait(last_attempt.extend(60s)));
    };
    span_heartbeats(read, heartbeats, [&](transaction& tx) {
        EXPECT_FALSE(jobs_.change(tx, held.id(), {.priority = 1}));
        EXPECT_FALSE(jobs_.enqueue(tx, "3", {.unique = {.key = "k"}}).is_created());
    });
    EXPECT_TRUE(sync_wait(held.ack()));
    EXPECT_TRUE(sync_wait(last_attempt.ack()));
}

/// Other programs read the lease of a message from its group's row, so heartbeats must write that.
TEST_F(PostgresSnapshot, CanEndAMessageThatItHasExtendedFirst)
{
    const transport messages = timed_.transport({.visibility = 60s});
    sync_wait(messages.publish("g", "1"));
    const message_fence fence = sync_wait(messages.claim()).detach();
    message held = sync_wait(messages.attach(fence)).value();
    const auto heartbeat = [&] {
        message same = sync_wait(messages.attach(fence)).value();
        EXPECT_TRUE(sync_wait(same.extend(60s)));
        static_cast<void>(same.detach());
    };
    span_heartbeats([&](transaction& tx) { held.extend(tx, 60s); }, heartbeat,
                    [&](transaction& tx) {
                        messages.publish(tx, "g", "2");
                        held.ack(tx);
                    });
    EXPECT_EQ(sync_wait(messages.try_claim()).value().payload(), "2");
}

TEST_F(PostgresSnapshot, CanPublishToItsOwnGroupAfterHeartbeats)
{
    const transport messages = timed_.transport({.visibility = 60s});
    sync_wait(messages.publish("g", "1"));
    message held = sync_wait(messages.claim());
    span_heartbeats(
        read, [&] { EXPECT_TRUE(sync_wait(held.extend(60s))); },
        [&](transaction& tx) { messages.publish(tx, "g", "2"); });
    EXPECT_EQ(sync_wait(messages.counts()).messages, 2U);
}

TEST_F(PostgresSnapshot, CanPublishToAGroupThatHasDrainedSince)
{
    const transport messages = timed_.transport();
    sync_wait(messages.publish("g", "1"));
    const auto drain = [&] {
        std::optional<message> next = sync_wait(messages.try_claim());
        EXPECT_TRUE(!next || sync_wait(next->ack()));
    };
    span_heartbeats(read, drain, [&](transaction& tx) {
        messages.publish(tx, "g", "2");
        messages.publish(tx, "g", "3");
    });
    EXPECT_EQ(sync_wait(messages.counts()).messages, 2U);
    EXPECT_EQ(sync_wait(messages.try_claim()).value().payload(), "2");
}

using PostgresHeartbeat = PostgresSnapshot;

TEST_F(PostgresHeartbeat, HeartbeatInATransactionKeepsItsJobFromAChangeThatWaitsForIt)
{
    job held = claim();
    std::future<bool> is_changed;
    const auto extend_slowly = [&](transaction& tx) {
        held.extend(tx, 1h);
        time_->advance(2min);
        is_changed = std::async(std::launch::async, [&] {
            return sync_wait(jobs_.change(held.id(), {.priority = 1}));
        });
        const std::string waiting =
            "SELECT count(*) FROM pg_stat_activity"
            " WHERE query LIKE '%_skein_change%' AND wait_event_type = 'Lock'";
        while (other_.sql(waiting) == "0" &&
               is_changed.wait_for(1ms) != std::future_status::ready) {
        }
    };
    sync_wait(timed_.transaction(extend_slowly));
    EXPECT_FALSE(is_changed.get());
    EXPECT_TRUE(sync_wait(held.ack()));
}

TEST_F(PostgresHeartbeat, RowsOfEndedJobsAreRemovedInSlices)
{
    sync_wait(claim().ack());
    const std::string heartbeats = '"' + schema_ + "\".skein_heartbeats";
    other_.sql("INSERT INTO " + heartbeats +
               " SELECT n, 1, 'q', 50 FROM generate_series(100, 2099) n");
    time_->advance(1min);
    EXPECT_TRUE(sync_wait(claim().ack()));
    EXPECT_EQ(other_.sql("SELECT count(*) FROM " + heartbeats), "1500");
    EXPECT_TRUE(sync_wait(claim().ack()));
    EXPECT_EQ(other_.sql("SELECT count(*) FROM " + heartbeats), "1000");
}

TEST_F(PostgresHeartbeat, ExtendsTheLeaseAndKeepsProgressForTheNextClaim)
{
    job held = claim();
    job done = claim();
    time_->advance(40s);
    held.set_progress(0.5, "half");
    EXPECT_TRUE(sync_wait(held.extend(60s)));
    EXPECT_TRUE(sync_wait(done.extend(60s)));
    EXPECT_TRUE(sync_wait(done.ack()));
    const auto progress = [&] { return sync_wait(jobs_.find(held.id())).value().progress; };
    time_->advance(60s);
    EXPECT_EQ(sync_wait(jobs_.counts()).lapsed, 0U);
    EXPECT_EQ(progress().value().text, "half");
    EXPECT_FALSE(sync_wait(jobs_.try_claim()));

    time_->advance(1s);
    EXPECT_TRUE(sync_wait(jobs_.try_claim()));
    EXPECT_EQ(progress().value().text, "half");
    EXPECT_EQ(other_.sql("SELECT count(*) FROM \"" + schema_ + "\".skein_heartbeats"), "0");
}

} // namespace
