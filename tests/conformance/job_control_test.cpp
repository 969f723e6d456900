#include "conformance/queue_suite.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <algorithm>
#include <iterator>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::ids_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

template <class Engine>
class JobControl : public conformance::queue_suite<Engine> {
protected:
    std::vector<std::int64_t> select(const job_filter& filter)
    {
        return ids_of(this->run(this->queue_.list(filter)));
    }
};

TYPED_TEST_SUITE(JobControl, conformance::engines, conformance::engine_names);

TYPED_TEST(JobControl, CancelsAJobWhateverItsState)
{
    const std::int64_t id = this->enqueue();
    job held = this->claim();
    EXPECT_FALSE(this->run(this->engine().queue("other").cancel(id)));
    EXPECT_TRUE(this->run(this->queue_.cancel(id)));
    EXPECT_FALSE(this->run(this->queue_.cancel(id)));
    EXPECT_FALSE(this->run(held.ack()));
}

TYPED_TEST(JobControl, CancelsThoseThatAFilterSelects)
{
    this->enqueue("1", {.priority = 1});
    this->enqueue("2");
    EXPECT_EQ(this->run(this->queue_.cancel_many({.min_priority = 1})), 1U);
    EXPECT_THROW(static_cast<void>(this->queue_.cancel_many({})), error);
    EXPECT_EQ(this->run(this->queue_.cancel_many({.all = true})), 1U);
    EXPECT_TRUE(this->is_empty());
}

TYPED_TEST(JobControl, OutlivesTheHandleThatHasBegunIt)
{
    this->enqueue("1");
    auto cancelling = this->engine().queue("q").cancel_many({.min_priority = 0});
    EXPECT_EQ(this->run(std::move(cancelling)), 1U);
}

TYPED_TEST(JobControl, ChangesAJobThatWaits)
{
    const std::int64_t id = this->enqueue("1");
    EXPECT_TRUE(this->run(this->queue_.change(id, {.payload = "2", .priority = 7, .delay = 5s})));
    const job_info info = this->info(id);
    EXPECT_EQ(info.payload, "2");
    EXPECT_EQ(info.priority, 7);
    EXPECT_EQ(info.state, job_state::scheduled);
    this->advance(5s);
    job held = this->claim();
    EXPECT_FALSE(this->run(this->queue_.change(id, {.priority = 8})));
    this->advance(6min);
    EXPECT_TRUE(this->run(this->queue_.change(id, {.priority = 8})));
    EXPECT_FALSE(this->run(held.ack())) << "it was taken from its late worker";
    EXPECT_EQ(this->run(this->queue_.change_many({.all = true}, {.priority = 9})), 1U);
}

TYPED_TEST(JobControl, AsksAWorkerToStop)
{
    const std::int64_t id = this->enqueue();
    EXPECT_FALSE(this->run(this->queue_.request_stop(id)));
    job held = this->claim();
    EXPECT_TRUE(this->run(this->queue_.request_stop(id)));
    EXPECT_FALSE(held.stop_requested());
    EXPECT_TRUE(this->run(held.extend(1min)));
    EXPECT_TRUE(held.stop_requested());
    EXPECT_EQ(this->run(held.retry()), retry_outcome::waiting);
    job next = this->claim();
    EXPECT_TRUE(this->run(next.extend(1min)));
    EXPECT_FALSE(next.stop_requested()) << "it was for that claim alone";
}

TYPED_TEST(JobControl, PausesAQueue)
{
    const std::int64_t due = this->enqueue("1");
    const std::int64_t later = this->enqueue("2", {.delay = 5s});
    EXPECT_TRUE(this->run(this->queue_.pause()));
    EXPECT_FALSE(this->run(this->queue_.pause()));
    EXPECT_TRUE(this->run(this->queue_.is_paused()));
    const std::int64_t added = this->enqueue("3");
    EXPECT_EQ(this->run(this->queue_.counts()).held, 3U);
    EXPECT_TRUE(this->info(due).is_held);
    EXPECT_EQ(this->info(later).run_at, this->now() + 5s);
    auto waiting = this->start(this->queue_.claim());
    this->advance(10s);
    EXPECT_FALSE(waiting.is_done());
    EXPECT_TRUE(this->run(this->queue_.resume()));
    EXPECT_FALSE(this->run(this->queue_.resume()));
    EXPECT_EQ(waiting.result().id(), due);
    EXPECT_FALSE(this->info(added).is_held);
}

TYPED_TEST(JobControl, LetsWorkersFinishInAPausedQueue)
{
    this->enqueue("1");
    this->enqueue("2");
    job one = this->claim();
    const job late = this->claim({.visibility = 1s});
    EXPECT_TRUE(this->run(this->queue_.pause()));
    EXPECT_TRUE(this->run(one.ack()));
    this->advance(5s);
    EXPECT_TRUE(this->is_empty()) << "a lapsed lease is not taken either";
    EXPECT_TRUE(this->run(this->queue_.resume()));
    EXPECT_THAT(this->serve(), ElementsAre("2"));
}

TYPED_TEST(JobControl, ListsJobsInTheirOrder)
{
    const std::int64_t held = this->enqueue("1");
    const job claimed = this->claim();
    const std::int64_t low = this->enqueue("2");
    const std::int64_t high = this->enqueue("3", {.priority = 1});
    const std::int64_t later = this->enqueue("4", {.delay = 9s});
    const std::int64_t sooner = this->enqueue("5", {.delay = 5s});
    std::vector<std::int64_t> all;
    std::optional<std::string> next;
    do {
        const list_page<job_info> page =
            this->run(this->queue_.list({}, {.limit = 2, .after = next}));
        for (const std::int64_t id : ids_of(page)) {
            all.push_back(id);
        }
        next = page.next;
    } while (next);
    EXPECT_THAT(all, ElementsAre(sooner, later, high, low, held));
    EXPECT_THAT(ids_of(this->run(this->queue_.list({.state = job_state::pending}))),
                ElementsAre(high, low));
}

TYPED_TEST(JobControl, ListsJobsThatMeetConditions)
{
    const std::int64_t first =
        this->enqueue(R"("ann")", {.unique = {.key = "u"}, .concurrency_key = "c"});
    this->advance(5s);
    const std::int64_t second = this->enqueue(R"("bob")", {.delay = 5s, .priority = 1});
    EXPECT_THAT(this->select({.unique_key = "u"}), ElementsAre(first));
    EXPECT_THAT(this->select({.concurrency_key = "c"}), ElementsAre(first));
    EXPECT_THAT(this->select({.min_priority = 1}), ElementsAre(second));
    EXPECT_THAT(this->select({.created_before = this->now()}), ElementsAre(first));
    EXPECT_THAT(this->select({.due_before = this->now() + 5s}), ElementsAre(first));
    EXPECT_THAT(this->select({.payload_contains = "bo"}), ElementsAre(second));
    EXPECT_THAT(this->select({.min_priority = 1, .payload_contains = "ann"}), IsEmpty());
}

TYPED_TEST(JobControl, CountsWhatThereIs)
{
    this->enqueue();
    const job claimed = this->claim({.visibility = 1s});
    this->enqueue();
    this->enqueue("1", {.delay = 9s});
    this->advance(3s);
    const queue_counts counts = this->run(this->queue_.counts());
    EXPECT_EQ(counts.pending, 1U);
    EXPECT_EQ(counts.scheduled, 1U);
    EXPECT_EQ(counts.processing, 1U);
    EXPECT_EQ(counts.lapsed, 1U);
    EXPECT_EQ(counts.oldest_ready, this->now() - 3s);
    EXPECT_EQ(counts.next_due, this->now() + 6s);
}

TYPED_TEST(JobControl, TellsWhenAClaimWillFindSomething)
{
    EXPECT_EQ(this->run(this->queue_.next_due()), std::nullopt);
    this->enqueue("1", {.delay = 9s});
    EXPECT_EQ(this->run(this->queue_.next_due()), this->now() + 9s);
    this->enqueue("2");
    EXPECT_EQ(this->run(this->queue_.next_due()), this->now());
    const job held = this->claim({.visibility = 5s});
    EXPECT_EQ(this->run(this->queue_.next_due()), this->now() + 6s);
}

TYPED_TEST(JobControl, SweepsWhatNobodyClaims)
{
    this->enqueue("1", {.expires_in = 1s});
    this->enqueue("2", {.max_attempts = 1});
    this->enqueue("3");
    const std::vector<job> late = this->run(this->queue_.claim_many(2, {.visibility = 2s}));
    this->advance(2s);
    EXPECT_EQ(this->run(this->queue_.sweep_expired()), 0U) << "workers still hold them";
    this->advance(1s);
    EXPECT_EQ(this->run(this->queue_.sweep_expired()), 2U);
    EXPECT_THAT(this->serve(), ElementsAre("3"));
}

TYPED_TEST(JobControl, WakesWhoeverWaitsForAChangedJob)
{
    const std::int64_t id = this->enqueue("1", {.delay = 1h});
    auto claiming = this->start(this->queue_.claim());
    EXPECT_FALSE(claiming.is_done());
    EXPECT_TRUE(this->run(this->queue_.change(id, {.delay = 0s})));
    this->settle();
    ASSERT_TRUE(claiming.is_done());
    EXPECT_EQ(claiming.result().id(), id);
}

TYPED_TEST(JobControl, WakesWhoeverWaitsForThePlaceOfACancelledJob)
{
    const std::int64_t first = this->enqueue("1", {.concurrency_key = "k"});
    const std::int64_t second = this->enqueue("2", {.concurrency_key = "k"});
    const job held = this->claim();
    auto claiming = this->start(this->queue_.claim());
    EXPECT_FALSE(claiming.is_done());
    EXPECT_TRUE(this->run(this->queue_.cancel(first)));
    this->settle();
    ASSERT_TRUE(claiming.is_done());
    EXPECT_EQ(claiming.result().id(), second);
}

TYPED_TEST(JobControl, DropsTheCheckpointAndTheFailuresOfAPayloadThatIsChanged)
{
    const std::int64_t id = this->enqueue(R"("old.csv")");
    job held = this->claim();
    EXPECT_TRUE(this->run(held.save_checkpoint("9000")));
    this->run(held.retry(0s, "broken"));

    EXPECT_TRUE(this->run(this->queue_.change(id, {.payload = R"("old.csv")", .priority = 1})));
    held = this->claim();
    EXPECT_EQ(held.checkpoint<int>(), 9000) << "the payload is the same";
    this->run(held.retry(0s, "broken"));

    EXPECT_TRUE(this->run(this->queue_.change(id, {.payload = R"("new.csv")"})));
    EXPECT_EQ(this->info(id).max_attempts - this->info(id).attempts, 3);
    EXPECT_EQ(this->claim().template checkpoint<int>(), std::nullopt);
}

TYPED_TEST(JobControl, EndsNoDelayEarly)
{
    this->advance(700ms);
    const std::int64_t retried = this->enqueue();
    this->run(this->claim().retry(1s));
    const std::int64_t snoozed = this->enqueue();
    this->run(this->claim().snooze(1s));
    const std::int64_t changed = this->enqueue();
    this->run(this->queue_.change(changed, {.delay = 1s}));
    const std::int64_t delayed = this->enqueue("1", {.delay = 1s});
    const std::int64_t short_lived = this->enqueue("1", {.delay = 1h, .expires_in = 1s});
    const clock::wall_time next_but_one(102s);
    for (const std::int64_t id : {retried, snoozed, changed, delayed}) {
        EXPECT_EQ(this->info(id).run_at, next_but_one) << id;
    }
    EXPECT_EQ(this->info(short_lived).expires_at, next_but_one);
    this->advance(999ms);
    EXPECT_TRUE(this->is_empty());
    this->advance(301ms);
    EXPECT_EQ(this->serve().size(), 4U);
}

TYPED_TEST(JobControl, PutsOffNothingWithoutADelayAndNoMoreThanItMust)
{
    this->advance(700ms);
    const std::int64_t id = this->enqueue("1", {.delay = 200ms});
    EXPECT_EQ(this->info(id).run_at, clock::wall_time(101s));
    this->enqueue("2", {.delay = 0s});
    this->run(this->claim().retry(0s));
    EXPECT_EQ(this->serve().size(), 1U);
}

TYPED_TEST(JobControl, ShowsAJobThatIsDueAsPendingWithoutAnyClaim)
{
    const std::int64_t due = this->enqueue("1", {.delay = 1s});
    const std::int64_t later = this->enqueue("2", {.delay = 1h});
    const std::int64_t waiting = this->enqueue("3");
    this->advance(2s);
    const queue_counts counts = this->run(this->queue_.counts());
    EXPECT_EQ(counts.pending, 2U);
    EXPECT_EQ(counts.scheduled, 1U);
    EXPECT_EQ(counts.next_due, clock::wall_time(100s + 1h));
    EXPECT_EQ(this->state_of(due), job_state::pending);
    const auto ids = [this](job_state state) {
        std::vector<std::int64_t> all;
        std::optional<std::string> next;
        do {
            const auto page = this->run(this->queue_.list({.state = state}, {1, next}));
            std::ranges::copy(conformance::ids_of(page), std::back_inserter(all));
            next = page.next;
        } while (next);
        return all;
    };
    EXPECT_THAT(ids(job_state::pending), ::testing::UnorderedElementsAre(due, waiting));
    EXPECT_THAT(ids(job_state::scheduled), ::testing::ElementsAre(later));
    EXPECT_EQ(this->run(this->queue_.cancel_many({.state = job_state::scheduled})), 1U);
    EXPECT_EQ(this->serve().size(), 2U);
}

TYPED_TEST(JobControl, EndsAPageOfLargeJobsEarly)
{
    const std::string large = '"' + std::string(600'000, 'x') + '"';
    for (int i = 0; i < 3; ++i) {
        this->enqueue(large);
    }
    const list_page<job_info> first = this->run(this->queue_.list());
    EXPECT_EQ(first.size(), 2U);
    ASSERT_TRUE(first.next);
    EXPECT_EQ(this->run(this->queue_.list({}, {.after = first.next})).size(), 1U);

    for (job& held : this->run(this->queue_.claim_many(3))) {
        this->run(held.fail("no"));
    }
    const dead_letters letters = this->queue_.dead_letters();
    const list_page<job_info> dead = this->run(letters.list());
    EXPECT_EQ(dead.size(), 2U);
    ASSERT_TRUE(dead.next);
    EXPECT_EQ(this->run(letters.list({}, {.after = dead.next})).size(), 1U);
}

template <class Engine>
class JobsOfAnyQueue : public conformance::queue_suite<Engine> {};

TYPED_TEST_SUITE(JobsOfAnyQueue, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(JobsOfAnyQueue, AreFoundCountedAndCancelled)
{
    EXPECT_THAT(this->run(this->engine().queues()), IsEmpty());
    const std::int64_t id = this->enqueue("1");
    this->run(this->engine().queue("other").enqueue("2", {.delay = 5s}));
    EXPECT_EQ(this->run(this->engine().find_job(id))->queue, "q");
    const std::map<std::string, queue_counts> all = this->run(this->engine().queues());
    ASSERT_EQ(all.size(), 2U);
    EXPECT_EQ(all.at("q").pending, 1U);
    EXPECT_EQ(all.at("other").scheduled, 1U);
    EXPECT_TRUE(this->run(this->engine().cancel_job(id)));
    EXPECT_FALSE(this->run(this->engine().cancel_job(id)));
    EXPECT_FALSE(this->run(this->engine().find_job(id)));
}

} // namespace
