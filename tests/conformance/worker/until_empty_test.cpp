// The drain behind `skein work --until-empty`.

#include "conformance/worker/worker_fixture.hpp"

#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class UntilEmpty : public conformance::worker_fixture {
protected:
    auto start_work()
    {
        const auto handler = [](job&) -> asio::awaitable<void> { co_return; };
        return db_.launch(skein::detail::drain_jobs(queue_,
                                                    skein::detail::make_handler<job>(handler), {},
                                                    skein::detail::drain_purpose::work));
    }

    void add_two_jobs()
    {
        enqueue("1", {.concurrency = {.key = "k"}});
        enqueue("2", {.concurrency = {.key = "k"}});
    }

    template <class Work>
    void expect_end(Work& work, std::size_t finished)
    {
        db_.settle();
        ASSERT_TRUE(work.is_done());
        EXPECT_EQ(work.result().finished, finished);
    }
};

TEST_F(UntilEmpty, WaitsForThePermitsOfTheQueue)
{
    db_.run(queue_.replace_settings({.rate = paced(1, 10s)}));
    add_two_jobs();
    auto work = start_work();
    db_.advance(5s);
    EXPECT_FALSE(work.is_done());
    db_.advance(5s);
    expect_end(work, 2);
}

TEST_F(UntilEmpty, WaitsForThePermitOfAJobWhoseLeaseHasLapsed)
{
    db_.run(queue_.replace_settings({.rate = paced(1, 10s)}));
    enqueue();
    static_cast<void>(claim({.visibility = 1s}).detach());
    db_.advance(5s);
    auto work = start_work();
    db_.settle();
    EXPECT_FALSE(work.is_done());
    db_.advance(5s);
    expect_end(work, 1);
}

TEST_F(UntilEmpty, WaitsForAnotherWorkerOnlyWhileJobsAreBehindIt)
{
    add_two_jobs();
    job other = claim();
    auto work = start_work();
    EXPECT_TRUE(db_.run(other.ack()));
    expect_end(work, 1);

    db_.run(queue_.replace_settings({.concurrency = 1}));
    enqueue();
    other = claim();
    const std::int64_t behind = enqueue();
    auto next = start_work();
    EXPECT_FALSE(next.is_done());
    EXPECT_TRUE(db_.run(queue_.cancel(behind)));
    db_.advance(1s);
    expect_end(next, 0);
}

TEST_F(UntilEmpty, LeavesJobsThatAreScheduledSuspendedOrPaused)
{
    const std::vector<std::int64_t> delayed{enqueue("1", {.due = 1h, .concurrency = {.key = "k"}})};
    enqueue("2", {.due = 1h, .concurrency = {.key = "k"}});
    enqueue("3", {.after = delayed});
    auto work = start_work();
    expect_end(work, 0);

    enqueue();
    db_.run(queue_.pause());
    auto paused = start_work();
    expect_end(paused, 0);
}

TEST_F(UntilEmpty, WaitsForTheMessagesBehindOneOfAnotherWorker)
{
    const transport groups = db_.database().transport();
    for (const char* group : {"parked", "parked", "busy", "busy"}) {
        db_.run(groups.publish(group, "1"));
    }
    EXPECT_TRUE(db_.run(db_.run(groups.claim()).snooze(1h)));
    message other = db_.run(groups.claim());
    const auto handler = [](message&) -> asio::awaitable<void> { co_return; };
    auto work = db_.launch(
        skein::detail::drain_messages(groups, skein::detail::make_handler<message>(handler), {},
                                      skein::detail::drain_purpose::work));
    EXPECT_TRUE(db_.run(other.ack()));
    expect_end(work, 1);
}

} // namespace
