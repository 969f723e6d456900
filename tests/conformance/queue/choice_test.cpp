#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;

class QueueChoice : public conformance::queue_fixture {
protected:
    static void expect_refused(const std::vector<queue>& queues, const char* said)
    {
        support::expect_refused(said, [&] { const queue_choice refused(queues); });
    }

    skein::queue urgent_ = db_.database().queue("urgent", {.visibility = 7s});
    queue_choice choice_{urgent_, queue_};
};

TEST_F(QueueChoice, PrefersTheFirstQueueWhateverThePriorities)
{
    enqueue("1", {.priority = 100});
    db_.run(urgent_.enqueue("2"));
    const job first = db_.run(choice_.claim());
    EXPECT_EQ(first.payload(), "2");
    EXPECT_EQ(first.queue(), "urgent");
    const job second = db_.run(choice_.claim());
    EXPECT_EQ(second.payload(), "1");
    EXPECT_EQ(second.queue(), "q");
    EXPECT_FALSE(db_.run(choice_.try_claim()));
}

TEST_F(QueueChoice, FillsUpFromTheLaterQueues)
{
    enqueue("1");
    enqueue("2");
    db_.run(urgent_.enqueue("3"));
    std::vector<job> claimed = db_.run(choice_.claim_many(2));
    ASSERT_EQ(claimed.size(), 2U);
    EXPECT_EQ(claimed[0].payload(), "3");
    EXPECT_EQ(claimed[1].payload(), "1");
}

TEST_F(QueueChoice, WaitsForAllQueuesAtOnce)
{
    for (const skein::queue& target_queue : {queue_, urgent_}) {
        auto waiting = db_.launch(choice_.claim());
        EXPECT_FALSE(waiting.is_done());
        db_.run(target_queue.enqueue("1"));
        ASSERT_TRUE(waiting.is_done());
        job claimed = waiting.result();
        EXPECT_EQ(claimed.queue(), target_queue.name());
        EXPECT_TRUE(db_.run(claimed.ack()));
    }
}

TEST_F(QueueChoice, LeasesForTheTimeOfTheJobsOwnQueue)
{
    enqueue();
    db_.run(urgent_.enqueue("1"));
    const clock::wall_time now = db_.now();
    const job first = db_.run(choice_.claim());
    const job second = db_.run(choice_.claim());
    EXPECT_EQ(first.leased_until(), now + 7s);
    EXPECT_EQ(second.leased_until(), now + 5min);
}

TEST_F(QueueChoice, WakesWhenAJobOfAnyQueueFallsDue)
{
    auto waiting = db_.start(choice_.claim());
    db_.run(urgent_.enqueue("1", {.due = 1h}));
    enqueue("2", {.due = 10s});
    db_.settle();
    db_.advance(10s);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "2");
}

TEST_F(QueueChoice, WakesWhenALeaseInAnyQueueLapses)
{
    db_.run(urgent_.enqueue("1"));
    const job held = db_.run(urgent_.claim());
    auto waiting = db_.launch(choice_.claim_within(1h));
    db_.advance(8s);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result()->attempt(), 2);
}

TEST_F(QueueChoice, SharesJobsWithAWaitingSingleQueueClaim)
{
    auto choosy = db_.start(urgent_.claim());
    auto open = db_.launch(choice_.claim());
    const std::vector<new_job> jobs{{"1"}, {"2"}};
    db_.run(urgent_.enqueue_many(jobs));
    EXPECT_TRUE(choosy.is_done());
    EXPECT_TRUE(open.is_done());
}

TEST_F(QueueChoice, ReturnsNothingAfterTheTimeout)
{
    auto waiting = db_.start(choice_.claim_within(10s, {.worker = "w"}));
    auto many = db_.launch(choice_.claim_many_within(10s, 2));
    db_.advance(10s);
    EXPECT_FALSE(waiting.result());
    EXPECT_THAT(many.result(), ::testing::IsEmpty());
    EXPECT_FALSE(db_.run(choice_.try_claim({.worker = "w"})));
    EXPECT_THAT(db_.run(choice_.claim_many_within(0s, 2)), ::testing::IsEmpty());
}

TEST_F(QueueChoice, SingleQueueUsesTheVisibilityOfItsHandle)
{
    enqueue("1");
    const queue_choice copied = db_.database().queue("urgent", {.visibility = 7s});
    for (const queue_choice& source_choice : {copied, queue_choice{urgent_}}) {
        db_.run(urgent_.enqueue("2"));
        job held = db_.run(source_choice.claim());
        EXPECT_EQ(held.leased_until(), held.claimed_at() + 7s);
        EXPECT_TRUE(db_.run(held.ack()));
        EXPECT_FALSE(db_.run(source_choice.try_claim()));
    }
}

TEST_F(QueueChoice, IsIndependentOfTheQueueHandle)
{
    const skein::queue other = db_.database().queue("other");
    queue_choice only = other;
    db_.run(other.enqueue("1"));
    db_.run(other.enqueue("2"));
    enqueue("3");
    const job first = db_.run(only.claim());
    EXPECT_EQ(first.payload(), "1");

    only = choice_;
    EXPECT_EQ(db_.run(only.claim()).payload(), "3");
    EXPECT_EQ(db_.run(other.claim()).payload(), "2");
}

TEST_F(QueueChoice, RefusesAnInvalidListOfQueues)
{
    expect_refused({}, "0 given");
    expect_refused({queue_, urgent_, queue_}, "'q' is listed twice");
    expect_refused(std::vector<queue>(101, queue_), "101 given");
}

TEST_F(QueueChoice, RefusesQueuesOfDifferentDatabases)
{
    const database other = db_.storage().open(support::manual_database::quick());
    const std::vector<queue> queues{urgent_, queue_, other.queue("remote")};
    expect_refused(queues, "queues: 'urgent' and 'remote' belong to different database objects");
    expect_refused(queues, "Use one run, or one claim, for each database");
}

TEST_F(QueueChoice, DistinguishesSimilarQueueNames)
{
    const skein::queue odd = db_.database().queue("a/1:b");
    const skein::queue a = db_.database().queue("a");
    const skein::queue b = db_.database().queue("b");
    auto waiting = db_.start(queue_choice{a, b}.claim());
    auto other = db_.launch(queue_choice{odd}.claim());
    db_.run(odd.enqueue("1"));
    EXPECT_FALSE(waiting.is_done());
    EXPECT_EQ(other.result().payload(), "1");
    db_.run(b.enqueue("2"));
    EXPECT_EQ(waiting.result().payload(), "2");
}

} // namespace
