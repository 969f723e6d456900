// Jobs move to another queue; see `job_change::queue`.

#include "conformance/queue/tenant_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/testing/drain.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class Moving : public conformance::tenant_fixture {
protected:
    bool move(std::int64_t id) { return db_.run(queue_.change(id, {.queue = "slow"})); }

    std::size_t move_all() { return db_.run(queue_.change_many({.all = true}, {.queue = "slow"})); }

    /// Claims all available jobs of the new queue, keeps them, and returns their names.
    std::string take_moved()
    {
        std::swap(queue_, slow_);
        const std::string names = take();
        std::swap(queue_, slow_);
        return names;
    }

    skein::queue slow_ = db_.database().queue("slow");
};

TEST_F(Moving, AJobKeepsAllThatIsStoredWithIt)
{
    const headers trace{{"trace", "7"}};
    const std::int64_t id = enqueue("1", {.priority = 4,
                                          .expires_in = 1h,
                                          .unique = {.key = "u"},
                                          .concurrency = {.key = "c"},
                                          .headers = trace});
    job first = claim();
    db_.run(first.save_checkpoint("5"));
    db_.run(first.retry(1500ms, "busy"));
    const job_info before = info_of(id);

    EXPECT_TRUE(move(id));
    const job_info after = info_of(id);
    EXPECT_EQ(after.queue, "slow");
    EXPECT_EQ(after.run_at, before.run_at);
    EXPECT_EQ(after.created_at, before.created_at);
    EXPECT_EQ(after.expires_at, before.expires_at);
    EXPECT_EQ(after.priority, 4);
    EXPECT_EQ(after.errors.size(), 1U);
    EXPECT_EQ(live_jobs(), 0U);

    auto waiting = db_.launch(slow_.claim());
    db_.advance(1499ms);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(1ms);
    ASSERT_TRUE(waiting.is_done());
    const job second = waiting.result();
    EXPECT_EQ(second.id(), id);
    EXPECT_EQ(second.attempt(), 2);
    EXPECT_EQ(second.headers(), trace);
    EXPECT_EQ(second.checkpoint(), "5");
    EXPECT_EQ(second.unique_key(), "u");
    EXPECT_EQ(second.concurrency_key(), "c");
}

TEST_F(Moving, OldJobsWakeAWorkerThatHasServedNewerOnes)
{
    add_plain(1, {.priority = -3});
    add_plain(1, {.due = 5s});
    db_.advance(1h);
    db_.run(slow_.enqueue_many(std::vector<new_job>(900, {"0"})));
    while (!db_.run(slow_.ack_many(db_.run(slow_.claim_many_within(0s, 50)))).empty()) {
    }
    auto waiting = db_.launch(slow_.claim_many(2));
    EXPECT_EQ(move_all(), 2U);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().size(), 2U);
}

TEST_F(Moving, AJobThatIsProcessingStaysUntilItsLeaseHasLapsed)
{
    add_plain(2);
    EXPECT_EQ(take(1), "p1");
    EXPECT_EQ(move_all(), 1U);
    EXPECT_EQ(info_of(ids_["p1"]).queue, "q");
    db_.advance(1min);
    EXPECT_EQ(move_all(), 1U);
    EXPECT_FALSE(db_.run(taken_.at("p1").ack()));
    EXPECT_EQ(info_of(ids_["p1"]).lapses, 1);
    EXPECT_EQ(take_moved(), "p1 p2");
}

TEST_F(Moving, ObeysOnlyThePauseOfTheNewQueue)
{
    add_plain(2);
    add("a", 2);
    db_.run(queue_.pause());
    EXPECT_TRUE(move(ids_["p1"]));
    EXPECT_EQ(take_moved(), "p1");
    db_.run(slow_.pause());
    EXPECT_EQ(move_all(), 3U);
    db_.run(queue_.resume());
    EXPECT_EQ(take_moved(), "");
    db_.run(slow_.resume());
    EXPECT_EQ(take_moved(), "p2 a1");
}

TEST_F(Moving, PassesItsSlotOnAndObeysTheLimitsOfTheNewQueue)
{
    add("a", 3);
    add("b", 3, 2);
    add("c", 1);
    db_.run(queue_.replace_settings("b", {.concurrency = 0}));
    db_.run(slow_.replace_settings("c", {.concurrency = 0}));
    EXPECT_TRUE(move(ids_["a1"]));
    EXPECT_EQ(take(), "c1 a2");
    db_.run(taken_.at("c1").release());
    EXPECT_EQ(move_all(), 5U);
    EXPECT_EQ(take_moved(), "a1 b1 b2");
    finish("a1");
    EXPECT_EQ(take_moved(), "a3");
    EXPECT_THAT(db_.run(queue_.key_counts()), ElementsAre(key_count{"a", 1, 1}));
}

TEST_F(Moving, DropsNothingToMakeRoom)
{
    db_.run(queue_.replace_settings({.max_jobs = 5}));
    db_.run(slow_.replace_settings(
        {.max_jobs = 3, .max_bytes = 8, .when_full = overflow_policy::drop_oldest}));
    db_.run(slow_.enqueue("0"));
    for (const char* const payload : {"123456789", "1", "2", "3", "4"}) {
        enqueue(payload);
    }
    auto producer = db_.launch(queue_.enqueue("5"));
    EXPECT_FALSE(db_.run(queue_.change(3, {.payload = "123456789", .queue = "slow"})));
    EXPECT_EQ(move_all(), 2U);
    EXPECT_TRUE(producer.is_done());
    EXPECT_EQ(db_.run(slow_.usage()), (queue_usage{.jobs = 3, .bytes = 3}));
    EXPECT_EQ(db_.run(queue_.usage()), (queue_usage{.jobs = 4, .bytes = 12}));
    EXPECT_THAT(serve(), ElementsAre("123456789", "3", "4", "5"));
}

TEST_F(Moving, AUniqueKeyMovesWithItsJobUnlessItIsTaken)
{
    const std::int64_t free = enqueue("1", {.unique = {.key = "a", .period = 1h}});
    const std::int64_t taken = enqueue("2", {.unique = {.key = "b"}});
    db_.run(slow_.enqueue("3", {.due = 1h, .unique = {.key = "b"}}));
    EXPECT_FALSE(db_.run(queue_.change(taken, {.priority = 9, .queue = "slow"})));
    EXPECT_EQ(info_of(taken).priority, 0);
    EXPECT_EQ(move_all(), 1U);

    EXPECT_NE(enqueue("4", {.unique = {.key = "a"}}), free);
    EXPECT_EQ(enqueue("5", {.unique = {.key = "b"}}), taken);
    db_.run(db_.run(slow_.claim()).ack());
    EXPECT_EQ(db_.run(slow_.enqueue("6", {.unique = {.key = "a"}})).id, free); // in its period
}

TEST_F(Moving, AUniqueKeyKeepsItsScopeAlthoughANewerJobHadTakenIt)
{
    const unique_options unique{.key = "a", .holds_while_running = true};
    const std::int64_t id = enqueue("1", {.expires_in = 10s, .unique = unique});
    db_.advance(20s);
    EXPECT_NE(enqueue("2", {.unique = unique}), id);
    db_.clock().set_wall(db_.now() - 20s); // the first job has not expired after all
    EXPECT_TRUE(db_.run(queue_.change(id, {.queue = "slow"})));
    const job running = db_.run(slow_.claim());
    EXPECT_EQ(db_.run(slow_.enqueue("3", {.unique = unique})).id, id);
}

TEST_F(Moving, OtherChangesApplyWithTheMove)
{
    const std::int64_t id = enqueue("1", {.concurrency = {.key = "a"}});
    EXPECT_TRUE(
        db_.run(queue_.change(id, {.payload = "2", .priority = 3, .due = 9s, .queue = "slow"})));
    const job_info moved = info_of(id);
    EXPECT_EQ(moved.queue + ' ' + moved.payload + ' ' + state_of(id), "slow 2 scheduled");
    EXPECT_FALSE(db_.run(slow_.change(id, {.starts_over_from = "missing", .queue = "q"})));
    EXPECT_EQ(info_of(id).queue, "slow");
    EXPECT_TRUE(db_.run(slow_.change(id, {.queue = "slow"})));
    support::expect_refused("queue",
                            [&] { db_.run(slow_.change_many({.all = true}, {.queue = "slow"})); });
}

TEST_F(Moving, CommitsOrRollsBackWithATransaction)
{
    std::int64_t id = 0;
    db_.run(db_.database().transaction([&](transaction& tx) {
        id = queue_.enqueue(tx, R"("a1")", {.concurrency = {.key = "a"}}).id;
        EXPECT_TRUE(queue_.change(tx, id, {.queue = "slow"}));
    }));
    const auto in_vain = [&](transaction& tx) {
        EXPECT_TRUE(slow_.change(tx, id, {.queue = "q"}));
        throw std::runtime_error("second thoughts");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(in_vain)), std::runtime_error);
    EXPECT_EQ(take_moved(), "a1");
}

TEST_F(Moving, DependentsGoOnWaitingInEitherQueue)
{
    add_plain(1);
    const std::vector cause{ids_["p1"]};
    add("a", 2, 2, {.after = cause});
    auto end = db_.launch(db_.database().results().wait(ids_["p1"]));
    EXPECT_TRUE(move(ids_["p1"]));
    EXPECT_TRUE(move(ids_["a1"]));
    EXPECT_EQ(take(), "");
    EXPECT_EQ(take_moved(), "p1");
    EXPECT_FALSE(end.is_done());
    finish("p1");
    db_.settle();
    EXPECT_TRUE(end.is_done());
    EXPECT_EQ(take_moved(), "a1");
    EXPECT_EQ(take(), "a2");
}

TEST_F(Moving, ASuspendedJobKeepsItsStepsAndItsWait)
{
    int runs = 0;
    const auto workflow = [&](job& held) -> asio::awaitable<void> {
        co_await held.step("count", [&](transaction&) { ++runs; });
        co_await held.wait_for("go", forever);
    };
    const std::int64_t id = enqueue();
    db_.run(skein::testing::drain(queue_, workflow));
    EXPECT_FALSE(db_.run(queue_.change(id, {.due = 0s, .queue = "slow"})));
    EXPECT_TRUE(move(id));
    EXPECT_EQ(db_.run(slow_.counts()).suspended, 1U);
    EXPECT_THAT(conformance::ids_of(db_.run(slow_.list({.state = live_state::suspended}))),
                ElementsAre(id));
    db_.run(db_.database().signal("go", "1"));
    db_.run(skein::testing::drain(slow_, workflow));
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(runs, 1);
}

TEST_F(Moving, AThrottledJobLeavesItsWaitingList)
{
    add_plain(3);
    const auto handler = throttled(db_.database().rate_limit("api", paced(1, 1h)),
                                   [](job&) -> asio::awaitable<void> { co_return; });
    db_.run(skein::testing::drain(queue_, handler));
    ASSERT_EQ(counts().held, 2U);
    EXPECT_EQ(move_all(), 2U);
    EXPECT_EQ(take_moved(), "p2 p3");
}

TEST_F(Moving, WorksInSlicesPastJobsThatStay)
{
    add("a", 1200);
    db_.run(slow_.replace_settings({.max_jobs = 1100}));
    std::vector<std::size_t> progress;
    const auto note = [&](std::size_t count) { progress.push_back(count); };
    EXPECT_EQ(db_.run(queue_.change_many({.concurrency_key = "a"}, {.queue = "slow"}, note)),
              1100U);
    EXPECT_THAT(progress, ElementsAre(500, 1000, 1100));
    EXPECT_EQ(take(), "a1101");
    EXPECT_EQ(take_moved(), "a1");
}

} // namespace
