// What a queue would drop under other settings.

#include "conformance/queue/capacity_fixture.hpp"

#include <skein/skein.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class QueueExcess : public conformance::capacity_fixture {
protected:
    queue_excess excess_under(const queue_settings& settings)
    {
        return db_.run(queue_.count_excess(settings));
    }
};

TEST_F(QueueExcess, PredictsHowManyJobsTheNextEnqueueDrops)
{
    const queue_settings one_job{.max_jobs = 1, .when_full = drop_oldest};
    EXPECT_EQ(excess_under(one_job), queue_excess());
    db_.run(db_.database().queue("other").enqueue("1"));
    for (const std::size_t bytes : {10U, 10U, 10U, 40U, 10U}) {
        enqueue(of_size(bytes));
    }
    enqueue(of_size(5), {.due = 1h, .priority = -1});
    const job running = claim();
    job begun = claim();
    db_.run(begun.step("first", [] {}));
    EXPECT_TRUE(db_.run(begun.snooze(1h)));
    const job lapsed = claim({.visibility = 1s});
    db_.advance(5s);

    EXPECT_EQ(excess_under({.max_jobs = 1}).jobs, 0U) << "it drops nothing";
    EXPECT_EQ(excess_under({.max_jobs = 6, .when_full = drop_oldest}).jobs, 0U);
    EXPECT_EQ(excess_under({.max_jobs = 5, .when_full = drop_oldest}).jobs, 1U);
    EXPECT_EQ(excess_under(one_job).jobs, 4U);
    const queue_settings few_bytes{.max_bytes = 60, .when_full = drop_oldest};
    EXPECT_EQ(excess_under(few_bytes).jobs, 3U);
    replace_settings(few_bytes);
    enqueue("1");
    EXPECT_EQ(usage().dropped_jobs, 3);
    EXPECT_EQ(excess_under(few_bytes), queue_excess());
}

TEST_F(QueueExcess, PredictsHowManyExtraDeadLettersAreDropped)
{
    for (int count = 0; count != 5; ++count) {
        make_dead_letter();
    }
    EXPECT_EQ(excess_under({}), queue_excess());
    EXPECT_EQ(excess_under({.max_dead_letters = 9}), queue_excess());
    EXPECT_EQ(excess_under({.max_dead_letters = 2}), queue_excess{.dead_letters = 3});
    replace_settings({.max_dead_letters = 2});
    make_dead_letter();
    EXPECT_EQ(usage().dropped_dead_letters, 3 + 1);
}

} // namespace
