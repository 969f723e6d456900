#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <chrono>
#include <iterator>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using support::expect_refused;

class ManyJobs : public conformance::queue_fixture {};

TEST_F(ManyJobs, AreCancelledWhateverTheirState)
{
    enqueue("1");
    job running = claim();
    enqueue("2", {.due = 5s});
    enqueue("3");
    const skein::queue another = db_.database().queue("another");
    const std::int64_t other_id = db_.run(another.enqueue("1")).id;
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 3U);
    EXPECT_FALSE(db_.run(running.ack()));
    EXPECT_EQ(live_jobs(), 0U);
    EXPECT_EQ(state_of(other_id), "pending");
    EXPECT_EQ(counts().dead, 0U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 0U);
}

TEST_F(ManyJobs, AreCancelledByTheirKey)
{
    const enqueue_options limited{.concurrency = {.key = "customer 7", .limit = 1}};
    for (int iteration = 0; iteration < 5; ++iteration) {
        enqueue("1", limited);
    }
    const std::int64_t other = enqueue("1", {.concurrency = {.key = "customer 8", .limit = 1}});
    const std::int64_t unique = enqueue("1", {.unique = {.key = "customer 7"}});
    static_cast<void>(claim().detach());
    EXPECT_EQ(db_.run(queue_.cancel_many({.concurrency_key = "customer 7"})), 5U);
    EXPECT_EQ(state_of(other), "pending");
    EXPECT_EQ(db_.run(queue_.cancel_many({.unique_key = "customer 8"})), 0U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.unique_key = "customer 7"})), 1U);
    EXPECT_EQ(state_of(unique), "gone");
}

TEST_F(ManyJobs, CancellingThemEndsTheirResultWaits)
{
    const std::int64_t first = enqueue("[\"a\"]");
    const std::int64_t second = enqueue("[\"b\"]");
    auto first_end = db_.start(db_.database().results().wait(first));
    auto second_end = db_.launch(db_.database().results().wait(second));
    EXPECT_EQ(db_.run(queue_.cancel_many({.payload_contains = "\"a\""})), 1U);
    ASSERT_TRUE(first_end.is_done());
    EXPECT_EQ(first_end.result().outcome, job_outcome::cancelled);
    EXPECT_FALSE(second_end.is_done());
}

TEST_F(ManyJobs, AreChangedOnlyIfPendingOrScheduled)
{
    const std::int64_t running = enqueue("1", {.priority = 9});
    job held = claim();
    const std::int64_t later = enqueue("2", {.due = 1h, .priority = 3});
    const std::int64_t ready = enqueue("3", {.priority = 2});
    const std::int64_t low = enqueue("4", {.priority = 1});
    EXPECT_EQ(db_.run(queue_.change_many({.min_priority = 2}, {.priority = 5, .due = 10s})), 2U);
    for (const std::int64_t job_id : {later, ready}) {
        const job_info job = db_.run(queue_.find(job_id)).value();
        EXPECT_EQ(job.priority, 5);
        EXPECT_EQ(job.run_at, at(110));
        EXPECT_EQ(job.state, job_state::scheduled);
    }
    EXPECT_EQ(db_.run(queue_.find(low))->priority, 1);
    EXPECT_EQ(db_.run(queue_.find(running))->priority, 9);
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.payload = "7"})), 3U);
    EXPECT_EQ(db_.run(queue_.find(low))->payload, "7");
}

TEST_F(ManyJobs, MakingThemDueWakesAWaitingClaim)
{
    const std::int64_t later = enqueue("2", {.due = 1h});
    auto waiting = db_.launch(queue_.claim());
    EXPECT_FALSE(waiting.is_done());
    EXPECT_EQ(db_.run(queue_.change_many({.state = live_state::scheduled}, {.due = 0s})), 1U);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().id(), later);
}

TEST_F(ManyJobs, EmptyFilterDoesNotSelectEverything)
{
    enqueue();
    expect_refused("{.all = true}", [&] { return queue_.cancel_many({}); });
    expect_refused("{.all = true}", [&] { return queue_.change_many({}, {.priority = 1}); });
    const job_filter both{.all = true, .min_priority = 0};
    expect_refused("all: ", [&] { return queue_.cancel_many(both); });
    expect_refused("all: ", [&] { return queue_.change_many(both, {.priority = 1}); });
    expect_refused("all: ", [&] { return queue_.list(both); });
    EXPECT_EQ(db_.run(queue_.list({.all = true})).size(), 1U);
    expect_refused("payload_contains",
                   [&] { return queue_.cancel_many({.payload_contains = ""}); });
    expect_refused("changes nothing", [&] { return queue_.change_many({.all = true}, {}); });
    EXPECT_THROW(
        support::throw_if_refused(queue_.change_many({.all = true}, {.payload = "no json"})),
        error);
    EXPECT_EQ(live_jobs(), 1U);
}

TEST_F(ManyJobs, OwnTheStringsOfTheirFilterAndTheirChange)
{
    enqueue("[\"text\"]");
    std::string part = "text";
    std::string payload = "[\"new\"]";
    auto change = queue_.change_many({.payload_contains = part}, {.payload = payload});
    part = "else";
    payload = "[\"old\"]";
    EXPECT_EQ(db_.run(std::move(change)), 1U);
    EXPECT_EQ(info_of(1).payload, "[\"new\"]");
}

TEST_F(ManyJobs, AreCancelledAfterTheHandleOfTheQueueIsGone)
{
    enqueue("1");
    auto cancelling = db_.database().queue("q").cancel_many({.min_priority = 0});
    EXPECT_EQ(db_.run(std::move(cancelling)), 1U);
}

} // namespace
