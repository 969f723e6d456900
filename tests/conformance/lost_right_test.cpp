// A transaction cannot commit once it has found that its job, message or lock is another's.

#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/transaction.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class LostRight : public conformance::queue_fixture {
protected:
    using stale_call = std::function<void(transaction&)>;

    /// Expects that a payment is not committed with `call`, whether or not its error is caught.
    void expect_no_commit(std::string_view said, const stale_call& call)
    {
        const stale_call throwing = [&](transaction& tx) {
            payments_.enqueue(tx, "1");
            call(tx);
            ADD_FAILURE() << "the call has returned";
        };
        const stale_call catching = [&](transaction& tx) {
            payments_.enqueue(tx, "1");
            EXPECT_EQ(support::code_of([&] { call(tx); }), errc::lease_lost);
        };
        for (const stale_call& work : {throwing, catching}) {
            support::expect_refused(errc::lease_lost, said,
                                    [&] { db_.run(db_.database().transaction(work)); });
            EXPECT_EQ(db_.run(payments_.counts()).live(), 0U);
        }
    }

    const queue payments_ = db_.database().queue("payments");
};

TEST_F(LostRight, JobThatWasTakenOver)
{
    enqueue();
    job stale = claim({.visibility = 1s});
    db_.advance(2s);
    job current = claim();
    const std::vector<stale_call> calls{
        [&](transaction& tx) { stale.ack(tx); },
        [&](transaction& tx) { stale.retry(tx); },
        [&](transaction& tx) { stale.fail(tx, "no"); },
        [&](transaction& tx) { stale.extend(tx, 1min); },
        [&](transaction& tx) { stale.release(tx); },
        [&](transaction& tx) { stale.snooze(tx, 1min); },
        [&](transaction& tx) { stale.save_checkpoint(tx, "1"); },
    };
    for (const stale_call& call : calls) {
        expect_no_commit("job 1 of 'q'", call);
    }
    EXPECT_TRUE(db_.run(current.ack()));
}

TEST_F(LostRight, JobThatWasCancelled)
{
    enqueue();
    job held = claim();
    EXPECT_TRUE(db_.run(queue_.cancel(held.id())));
    expect_no_commit("job 1 of 'q'", [&](transaction& tx) { held.ack(tx); });
}

TEST_F(LostRight, JobThatIsAcknowledgedASecondTime)
{
    enqueue();
    job held = claim();
    EXPECT_TRUE(db_.run(held.ack()));
    expect_no_commit("job 1 of 'q'", [&](transaction& tx) { held.ack(tx); });
}

TEST_F(LostRight, MessageThatWasTakenOver)
{
    const transport groups = db_.database().transport();
    db_.run(groups.publish("g", "1"));
    message stale = db_.run(groups.claim({.visibility = 1s}));
    db_.advance(2s);
    message current = db_.run(groups.claim());
    const std::vector<stale_call> calls{
        [&](transaction& tx) { stale.ack(tx); },
        [&](transaction& tx) { stale.nack(tx); },
        [&](transaction& tx) { stale.snooze(tx); },
        [&](transaction& tx) { stale.fail(tx, "no", to_dead_letters{"q"}); },
        [&](transaction& tx) { stale.extend(tx, 1min); },
    };
    for (const stale_call& call : calls) {
        expect_no_commit("message 1", call);
    }
    EXPECT_TRUE(db_.run(current.ack()));
}

TEST_F(LostRight, DoesNotFailAnotherTransactionOfTheSameCommit)
{
    enqueue();
    job held = claim();
    EXPECT_TRUE(db_.run(queue_.cancel(held.id())));
    const stale_call pay = [&](transaction& tx) { payments_.enqueue(tx, "1"); };
    const stale_call settle = [&](transaction& tx) { held.ack(tx); };
    auto before = db_.start(db_.database().transaction(pay));
    const auto stale = db_.start(db_.database().transaction(settle));
    auto after = db_.launch(db_.database().transaction(pay));
    before.result();
    after.result();
    EXPECT_EQ(stale.error(), errc::lease_lost);
    EXPECT_EQ(db_.run(payments_.counts()).live(), 2U);
}

TEST_F(LostRight, OneJobOfABulkAck)
{
    enqueue();
    enqueue();
    std::vector<job> jobs = db_.run(queue_.claim_many(2));
    EXPECT_TRUE(db_.run(queue_.cancel(jobs.at(1).id())));
    expect_no_commit("job 2 of 'q'", [&](transaction& tx) { queue_.ack_many(tx, jobs); });
    EXPECT_TRUE(db_.run(jobs.at(0).ack()));
}

TEST_F(LostRight, OneMessageOfABulkAck)
{
    const transport bus = db_.database().transport();
    db_.run(bus.publish_many({{"a", "1"}, {"b", "2"}}));
    std::vector<message> messages = db_.run(bus.claim_many(2));
    EXPECT_TRUE(db_.run(messages.at(1).nack()));
    expect_no_commit("message", [&](transaction& tx) { bus.ack_many(tx, messages); });
    EXPECT_TRUE(db_.run(messages.at(0).ack()));
}

} // namespace
