// Enqueues that wait for room in a full queue.

#include "conformance/queue/capacity_fixture.hpp"

#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// The queue is full.
class BackPressure : public conformance::capacity_fixture {
protected:
    BackPressure()
    {
        replace_settings({.max_jobs = 2, .max_bytes = 10});
        enqueue("1");
        enqueue("2");
    }

    support::operation<enqueued_job> start_waiting(std::string_view payload)
    {
        auto waiting = db_.launch(queue_.enqueue(payload));
        EXPECT_FALSE(waiting.is_done());
        return waiting;
    }
};

TEST_F(BackPressure, ServesEnqueuesInOrderOfArrival)
{
    auto third = start_waiting("3");
    auto pair = db_.launch(queue_.enqueue_many(std::vector<new_job>(2, new_job("4"))));
    finish_one();
    EXPECT_EQ(info_of(third.result().id).payload, "3");
    finish_one();
    auto last = start_waiting("5"); // it would fit, but the pair came first
    EXPECT_THAT(serve(), ElementsAre("3", "4", "4", "5"));
    EXPECT_EQ(pair.result().size(), 2U);
}

TEST_F(BackPressure, EndsWithEveryChangeThatMakesRoom)
{
    auto after_cancel = start_waiting("3");
    auto after_death = start_waiting("4");
    auto after_raise = start_waiting("5");
    auto after_lift = start_waiting("6");
    db_.run(queue_.cancel(1));
    EXPECT_TRUE(after_cancel.result().is_created());
    job doomed = claim();
    EXPECT_FALSE(after_death.is_done());
    db_.run(doomed.fail("broken"));
    EXPECT_TRUE(after_death.result().is_created());
    replace_settings({.max_jobs = 3});
    EXPECT_TRUE(after_raise.result().is_created());
    EXPECT_FALSE(after_lift.is_done());
    replace_settings({});
    EXPECT_TRUE(after_lift.result().is_created());
}

TEST_F(BackPressure, EndsWhenAnotherProcessMakesRoom)
{
    auto waiting = start_waiting("3");
    support::manual_database other = db_.beside();
    job first = other.run(other.database().queue("q").claim());
    other.run(first.ack());
    db_.await_foreign_commit(waiting);
    EXPECT_TRUE(waiting.result().is_created());
}

TEST_F(BackPressure, NeedsRoomForOnlyOneJobOfAUniqueKey)
{
    const enqueue_options once{.unique = {.key = "u"}};
    auto triplets = db_.launch(queue_.enqueue_many(std::vector<new_job>(3, new_job("3", once))));
    auto duplicate = db_.launch(queue_.enqueue("4", once));
    finish_one();
    EXPECT_TRUE(triplets.result().front().is_created());
    EXPECT_EQ(duplicate.result().outcome, enqueue_outcome::skipped);
}

TEST_F(BackPressure, FollowsANewPolicy)
{
    auto refused = start_waiting("3");
    replace_settings({.max_jobs = 2, .when_full = refuse});
    EXPECT_EQ(refused.error(), errc::queue_full);
    replace_settings({.max_jobs = 2});
    auto admitted = start_waiting("4");
    replace_settings({.max_jobs = 2, .when_full = drop_oldest});
    EXPECT_THAT(serve(), ElementsAre("2", "4"));
}

TEST_F(BackPressure, LetsTheNextEnqueueGoOnAfterACancellation)
{
    finish_one();
    auto large = start_waiting(of_size(10));
    auto small = start_waiting("3");
    large.cancel(asio::cancellation_type::total);
    db_.settle();
    EXPECT_EQ(large.error(), std::error_code(make_error_code(asio::error::operation_aborted)));
    EXPECT_TRUE(small.result().is_created());
    EXPECT_THAT(serve(), ElementsAre("2", "3"));
}

TEST_F(BackPressure, AddsTheJobOnlyIfTheCallSucceedsWheneverItIsCancelled)
{
    for (int steps = 1; steps != 25; ++steps) {
        auto early = db_.start(queue_.enqueue("3"));
        db_.poll(steps);
        early.cancel();
        db_.settle();
        ASSERT_TRUE(early.has_failed()) << steps;

        job first = claim();
        auto late = start_waiting("4");
        auto ack = db_.start(first.ack());
        db_.poll(steps);
        late.cancel();
        db_.settle();
        ASSERT_TRUE(late.is_done()) << steps;
        ASSERT_EQ(usage().jobs, late.has_failed() ? 1 : 2) << steps;
        if (late.has_failed()) {
            enqueue("5");
        }
    }
}

TEST_F(BackPressure, EndsWhenTheDatabaseCloses)
{
    auto first = start_waiting("3");
    auto second = start_waiting("4");
    db_.run(db_.database().close());
    EXPECT_EQ(first.error(), errc::closed);
    EXPECT_EQ(second.error(), errc::closed);
}

TEST_F(BackPressure, RefusesAnOversizedEnqueueEvenBehindWaitingEnqueues)
{
    support::expect_refused(errc::queue_full, "3 jobs and 12 bytes can never fit",
                            [&] { enqueue_many(3); });
    auto waiting = start_waiting("3");
    expect_no_room(of_size(11));
    EXPECT_THAT(serve(), ElementsAre("1", "2", "3"));
}

TEST_F(BackPressure, RefusesAnEnqueueInATransactionUnlessItsAckMakesRoom)
{
    job own = claim();
    bool acknowledges = false;
    const auto follow_up = [&](transaction& tx) {
        if (acknowledges) {
            own.ack(tx);
        }
        queue_.enqueue(tx, "3");
    };
    EXPECT_EQ(db_.launch(db_.database().transaction(follow_up)).error(), errc::queue_full);
    acknowledges = true;
    db_.run(db_.database().transaction(follow_up));
    EXPECT_THAT(serve(), ElementsAre("2", "3"));
}

TEST_F(BackPressure, WarnsWhenTheHolderOfAJobWaitsForItsOwnQueue)
{
    const job own = claim();
    auto waiting = start_waiting("3");
    db_.advance(9s);
    EXPECT_TRUE(db_.warnings().empty());
    db_.advance(1s);
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("this is a deadlock")));
    EXPECT_THAT(diagnose(db_.run(db_.database().inspect())).at(0).advice,
                HasSubstr("own handlers"));
    finish_one();
    EXPECT_TRUE(waiting.result().is_created());
}

} // namespace
