#include "conformance/queue_suite.hpp"
#include "support/outcome_text.hpp"

#include <skein/json.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

template <class Engine>
class JobKeys : public conformance::queue_suite<Engine> {
protected:
    enqueued_job add(std::string_view payload, const unique_options& unique)
    {
        return this->run(this->queue_.enqueue(payload, {.unique = unique}));
    }

    std::int64_t limited(std::string_view payload, std::int64_t limit, std::int64_t priority = 0)
    {
        return this->enqueue(
            payload,
            {.priority = priority, .concurrency_key = "customer 7", .concurrency_limit = limit});
    }
};

TYPED_TEST_SUITE(JobKeys, conformance::engines, conformance::engine_names);

TYPED_TEST(JobKeys, LetOneJobWait)
{
    const enqueued_job first = this->add("1", {.key = "k"});
    const enqueued_job second = this->add("2", {.key = "k"});
    EXPECT_TRUE(first.is_created);
    EXPECT_EQ(support::outcome_text(second), "skipped");
    EXPECT_EQ(second.id, first.id);
    EXPECT_TRUE(this->add("3", {.key = "other"}).is_created);
    const queue other = this->engine().queue("other");
    EXPECT_TRUE(this->run(other.enqueue("4", {.unique = {.key = "k"}})).is_created);
}

TYPED_TEST(JobKeys, AreFreeWhileTheJobRunsUnlessTheyAreToldOtherwise)
{
    this->add("1", {.key = "k"});
    this->add("2", {.key = "l", .holds_while_running = true});
    std::vector<job> running = this->run(this->queue_.claim_many(2));
    EXPECT_TRUE(this->add("3", {.key = "k"}).is_created);
    EXPECT_FALSE(this->add("4", {.key = "l"}).is_created);
    EXPECT_TRUE(this->run(running[1].ack()));
    EXPECT_TRUE(this->add("5", {.key = "l"}).is_created);
}

TYPED_TEST(JobKeys, AreHeldAgainByAJobThatWaitsAgain)
{
    const enqueued_job first = this->add("1", {.key = "k"});
    job running = this->claim();
    const enqueued_job second = this->add("2", {.key = "k"});
    EXPECT_EQ(this->run(running.retry()), retry_outcome::waiting);
    EXPECT_EQ(this->add("3", {.key = "k"}).id, second.id);
    EXPECT_TRUE(this->run(this->queue_.cancel(second.id)));
    EXPECT_EQ(this->add("4", {.key = "k"}).id, first.id);
}

TYPED_TEST(JobKeys, CanBeTakenForAWhile)
{
    const enqueued_job first = this->add("1", {.key = "k", .period = 10s});
    EXPECT_THAT(this->serve(), ElementsAre("1"));
    this->advance(9s);
    EXPECT_EQ(this->add("2", {.key = "k"}).id, first.id);
    this->advance(1s);
    EXPECT_TRUE(this->add("3", {.key = "k"}).is_created);
}

TYPED_TEST(JobKeys, CanChangeTheJobThatHoldsThem)
{
    const std::int64_t id = this->add("1", {.key = "k"}).id;
    const auto replaced = this->add("2", {.key = "k", .replaces_payload = true});
    EXPECT_EQ(support::outcome_text(replaced), "changed");
    const unique_options moving{.key = "k", .replaces_payload = true, .moves_due_time = true};
    this->run(this->queue_.enqueue("3", {.delay = 5s, .expires_in = 1h, .unique = moving}));
    const job_info info = this->info(id);
    EXPECT_EQ(info.payload, "3");
    EXPECT_EQ(info.run_at, this->now() + 5s);
    EXPECT_EQ(info.expires_at, this->now() + 1h);
}

TYPED_TEST(JobKeys, LimitHowManyRun)
{
    const std::int64_t first = this->limited("1", 1);
    const std::int64_t second = this->limited("2", 1);
    this->enqueue("3");
    job running = this->claim();
    EXPECT_EQ(running.id(), first);
    EXPECT_TRUE(this->info(second).is_held);
    EXPECT_EQ(this->claim().payload(), "3") << "others are not kept waiting";
    this->settle();
    auto waiting = this->start(this->queue_.claim_many(5));
    EXPECT_EQ(waiting.result().size(), 1U);
    this->settle();
    EXPECT_TRUE(this->run(running.ack()));
    EXPECT_FALSE(this->info(second).is_held);
    EXPECT_THAT(this->serve(), ElementsAre("2", "3"));
}

TYPED_TEST(JobKeys, LetTheFirstInTheOrderOfClaimsRun)
{
    this->limited("1", 1);
    this->limited("2", 1, 5);
    EXPECT_EQ(this->run(this->queue_.claim_many_within(0s, 5)).size(), 1U);
    this->settle();
    EXPECT_THAT(this->serve(), ElementsAre("2", "1"));
}

TYPED_TEST(JobKeys, TakeTheLimitThatWasToldLast)
{
    for (const char* payload : {"1", "2", "3"}) {
        this->limited(payload, 1);
    }
    this->limited("4", 3);
    EXPECT_EQ(this->run(this->queue_.claim_many_within(0s, 5)).size(), 3U);
}

TYPED_TEST(JobKeys, KeepThePlaceOfAWorkerThatHasDied)
{
    this->limited("1", 1);
    this->limited("2", 1);
    const job late = this->claim();
    this->advance(6min);
    const std::vector<job> next = this->run(this->queue_.claim_many_within(0s, 5));
    ASSERT_EQ(next.size(), 1U);
    EXPECT_EQ(next[0].payload(), "1");
}

TYPED_TEST(JobKeys, GiveANewPayloadAFreshStart)
{
    const std::int64_t id = this->add(R"("old.csv")", {.key = "k"}).id;
    for (int attempt = 1; attempt <= 2; ++attempt) {
        job held = this->claim();
        held.set_progress(0.9);
        EXPECT_TRUE(this->run(held.extend(30s)));
        EXPECT_TRUE(this->run(held.save_checkpoint("9000")));
        this->run(held.retry(0s, "broken"));
    }
    this->run(this->queue_.enqueue(
        R"("new.csv")", {.max_attempts = 4, .unique = {.key = "k", .replaces_payload = true}}));
    const job_info replaced = this->info(id);
    EXPECT_EQ(replaced.max_attempts - replaced.attempts, 4);
    EXPECT_EQ(replaced.progress, std::nullopt);
    EXPECT_EQ(this->claim().template checkpoint<int>(), std::nullopt);
}

TYPED_TEST(JobKeys, LetAnUrgentJobPassOneWhoseLeaseHasLapsed)
{
    this->limited(R"("lapsed")", 1, 0);
    static_cast<void>(this->claim({.visibility = 10s}).detach());
    this->limited(R"("urgent")", 1, 100);
    this->enqueue(R"("usual")", {.priority = 1});
    this->advance(11s);
    EXPECT_THAT(this->serve(), ElementsAre(R"("urgent")", R"("usual")", R"("lapsed")"));
}

} // namespace
