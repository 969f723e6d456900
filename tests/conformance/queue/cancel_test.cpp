#include "conformance/queue/job_fixtures.hpp"
#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <iterator>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;

class QueueCancel : public conformance::cancel_fixture {};

TEST_F(QueueCancel, RemovesAWaitingJob)
{
    const std::int64_t ready = enqueue();
    const std::int64_t later = enqueue("null", {.due = 5s});
    EXPECT_TRUE(cancel(ready));
    EXPECT_TRUE(cancel(later));
    EXPECT_EQ(state_of(ready), "gone");
    EXPECT_EQ(state_of(later), "gone");
    db_.advance(10s);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_FALSE(cancel(ready));
}

TEST_F(QueueCancel, RemovesARunningJobAndMakesItsClaimStale)
{
    job running = claim_new();
    EXPECT_TRUE(cancel(running.id()));
    EXPECT_EQ(state_of(running.id()), "gone");
    EXPECT_FALSE(db_.run(running.extend(1h)));
    EXPECT_FALSE(db_.run(running.ack()));
    job another = claim_new();
    EXPECT_TRUE(cancel(another.id()));
    EXPECT_EQ(db_.run(another.retry(1s, "e")), retry_outcome::stale);
    job third = claim_new();
    EXPECT_TRUE(cancel(third.id()));
    EXPECT_FALSE(db_.run(third.fail("e")));
    EXPECT_EQ(state_of(third.id()), "gone") << "no dead letter";
}

TEST_F(QueueCancel, LeavesNothingToGiveBackWhenTheWorkerDropsTheJob)
{
    std::int64_t id = 0;
    {
        const job running = claim_new();
        id = running.id();
        EXPECT_TRUE(cancel(id));
    }
    db_.settle();
    EXPECT_EQ(state_of(id), "gone");
}

TEST_F(QueueCancel, RemovesAJobWhoseLeaseHasLapsed)
{
    const job running = claim_new();
    db_.advance(1h);
    EXPECT_TRUE(cancel(running.id()));
}

TEST_F(QueueCancel, HappensIfAndWhenTheTransactionCommits)
{
    const std::int64_t first = enqueue();
    const std::int64_t second = enqueue();
    auto undone = [&](transaction& tx) {
        EXPECT_TRUE(queue_.cancel(tx, first));
        EXPECT_TRUE(queue_.cancel(tx, second));
        EXPECT_FALSE(queue_.cancel(tx, first));
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_EQ(state_of(first), "pending");
    EXPECT_EQ(state_of(second), "pending");

    auto done = [&](transaction& tx) {
        EXPECT_TRUE(queue_.cancel(tx, first));
        EXPECT_TRUE(queue_.cancel(tx, second));
        EXPECT_FALSE(another_.cancel(tx, second));
    };
    db_.run(db_.database().transaction(done));
    EXPECT_EQ(state_of(first), "gone");
    EXPECT_EQ(state_of(second), "gone");
}

TEST_F(QueueCancel, RefusesATransactionOfAnotherDatabase)
{
    const std::int64_t id = enqueue();
    support::manual_database foreign;
    support::expect_refused_in(
        foreign, "tx:",
        {
            [&](transaction& tx) { static_cast<void>(queue_.cancel(tx, id)); },
            [&](transaction& tx) { static_cast<void>(queue_.dead_letters().redrive(tx, id)); },
        });
    EXPECT_EQ(state_of(id), "pending");
}

TEST_F(QueueCancel, CanBeCancelledItself)
{
    const std::int64_t id = enqueue();
    auto started = db_.start(queue_.cancel(id));
    started.cancel();
    db_.settle();
    EXPECT_EQ(started.error(), support::operation_aborted);
    EXPECT_EQ(state_of(id), "pending");
    db_.run(db_.database().close());
    auto late = db_.launch(queue_.cancel(id));
    EXPECT_EQ(late.error(), errc::closed);
}

TEST_F(QueueCancel, CancelsAJobWhateverItsState)
{
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_FALSE(db_.run(db_.database().queue("other").cancel(id)));
    EXPECT_TRUE(db_.run(queue_.cancel(id)));
    EXPECT_FALSE(db_.run(queue_.cancel(id)));
    EXPECT_FALSE(db_.run(held.ack()));
}

TEST_F(QueueCancel, WakesWhoeverWaitsForTheKeySlotOfACancelledJob)
{
    const std::int64_t first = enqueue("1", {.concurrency = {.key = "k"}});
    const std::int64_t second = enqueue("2", {.concurrency = {.key = "k"}});
    const job held = claim();
    auto claiming = db_.launch(queue_.claim());
    EXPECT_FALSE(claiming.is_done());
    EXPECT_TRUE(db_.run(queue_.cancel(first)));
    db_.settle();
    ASSERT_TRUE(claiming.is_done());
    EXPECT_EQ(claiming.result().id(), second);
}

} // namespace
