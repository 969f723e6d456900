#include "conformance/queue_suite.hpp"

#include <skein/error.hpp>

#include <asio/error.hpp>

#include <array>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

template <class Engine>
class JobClaim : public conformance::queue_suite<Engine> {
protected:
    support::operation<job> start_claim() { return this->start(this->queue_.claim()); }
};

TYPED_TEST_SUITE(JobClaim, conformance::engines, conformance::engine_names);

TYPED_TEST(JobClaim, TellsWhatTheJobIs)
{
    const headers about{{"tenant", "7"}};
    const std::int64_t id = this->enqueue(R"({"to":"ann"})", {.headers = &about});
    const job claimed = this->claim({.worker = "w1", .visibility = 1500ms});
    EXPECT_EQ(claimed.id(), id);
    EXPECT_EQ(claimed.queue(), "q");
    EXPECT_EQ(claimed.payload(), R"({"to":"ann"})");
    EXPECT_EQ(claimed.headers(), about);
    EXPECT_EQ(claimed.attempt(), 1);
    EXPECT_EQ(claimed.max_attempts(), 3);
    EXPECT_EQ(claimed.claimed_at(), this->now());
    EXPECT_EQ(claimed.leased_until(), this->now() + 2s) << "whole seconds";
    EXPECT_EQ(this->info(id).worker, "w1");
    EXPECT_THROW(static_cast<void>(this->queue_.enqueue("{")), error);
}

TYPED_TEST(JobClaim, TakesTheHighestPriorityThenWhoWasDueFirstThenWhoCameFirst)
{
    this->enqueue("1", {.priority = -1});
    this->enqueue("2");
    this->enqueue("3", {.run_at = clock::wall_time(90s)});
    this->enqueue("4", {.priority = 1});
    this->enqueue("5", {.priority = 1});
    EXPECT_THAT(this->serve(), ElementsAre("4", "5", "3", "2", "1"));
}

TYPED_TEST(JobClaim, WaitsUntilAJobIsDue)
{
    const std::int64_t id = this->enqueue("1", {.delay = 90s});
    EXPECT_EQ(this->state_of(id), job_state::scheduled);
    EXPECT_EQ(this->run(this->queue_.next_due()), this->now() + 90s);
    auto waiting = this->start_claim();
    this->advance(89s);
    EXPECT_FALSE(waiting.is_done());
    this->advance(1s);
    EXPECT_EQ(waiting.result().id(), id);
}

TYPED_TEST(JobClaim, IsServedInTurnsWhereOthersWantTheSameInAnotherWay)
{
    const queue other = this->engine().queue("other");
    const queue_choice choice{this->queue_, other};
    const queue_choice reverse{other, this->queue_};
    const auto work = [](const auto& from, int& done) -> asio::awaitable<void> {
        while (true) {
            job next = co_await from.claim();
            const bool is_ours = co_await next.ack();
            done += is_ours ? 1 : 0;
        }
    };
    std::array<int, 3> done{};
    const auto first = this->start(work(choice, done[0]));
    const auto second = this->start(work(this->queue_, done[1]));
    const auto third = this->start(work(reverse, done[2]));
    for (int each = 0; each < 9; ++each) {
        this->enqueue();
        this->settle();
    }
    EXPECT_THAT(done, ElementsAre(3, 3, 3));
    this->drop_engine();
}

TYPED_TEST(JobClaim, IsServedInTheOrderOfArrival)
{
    auto first = this->start_claim();
    auto second = this->start_claim();
    this->enqueue("1");
    EXPECT_TRUE(first.is_done());
    EXPECT_FALSE(second.is_done());
    this->enqueue("2");
    EXPECT_EQ(second.result().payload(), "2");
}

TYPED_TEST(JobClaim, HasItsOwnWorkerAndLeaseBesideOthers)
{
    const queue other = this->engine().queue("other", {.visibility = 20s});
    const queue_choice both{this->queue_, other};
    const std::vector<std::vector<claim_options>> cases{
        {{.worker = "a"}, {.worker = "b"}, {.worker = "c"}},
        {{.worker = "a", .visibility = 7s}, {.worker = "a"}, {.worker = "a"}},
        {{.worker = "a"}, {.worker = "a"}, {.worker = "a", .visibility = 7s}},
        {{.worker = "a"}, {.worker = "a"}, {.worker = "a"}},
    };
    for (const std::vector<claim_options>& wishes : cases) {
        this->enqueue();
        this->run(other.enqueue("1"));
        this->run(other.enqueue("2"));
        std::vector<support::operation<job>> claims;
        for (const claim_options& each : wishes) {
            claims.emplace_back(this->context_, both.claim(each));
        }
        this->settle();
        for (std::size_t each = 0; each != wishes.size(); ++each) {
            job claimed = claims[each].result();
            const duration length = wishes[each].visibility.value_or(each == 0 ? 300s : 20s);
            const job_info stored =
                this->run((each == 0 ? this->queue_ : other).find(claimed.id())).value();
            EXPECT_EQ(stored.worker, wishes[each].worker);
            EXPECT_EQ(stored.leased_until, claimed.leased_until());
            EXPECT_EQ(claimed.leased_until() - this->now(), length);
            EXPECT_TRUE(this->run(claimed.ack()));
        }
    }
}

TYPED_TEST(JobClaim, EndsAtItsLimitOrItsCancellation)
{
    auto limited = this->start(this->queue_.claim_within(2s));
    auto unwanted = this->start_claim();
    unwanted.cancel();
    this->advance(2s);
    EXPECT_EQ(limited.result(), std::nullopt);
    EXPECT_EQ(unwanted.error(), asio::error::operation_aborted);
    this->enqueue();
    EXPECT_FALSE(this->is_empty());
}

TYPED_TEST(JobClaim, TakesSeveral)
{
    for (const char* payload : {"1", "2", "3"}) {
        this->enqueue(payload);
    }
    const std::vector<job> two = this->run(this->queue_.claim_many(2));
    ASSERT_EQ(two.size(), 2U);
    EXPECT_EQ(two[1].payload(), "2");
    EXPECT_THAT(this->run(this->queue_.ack_many(two)), ElementsAre(true, true));
    EXPECT_EQ(this->run(this->queue_.claim_many(5)).size(), 1U);
}

TYPED_TEST(JobClaim, TakesFromSeveralQueuesByPreference)
{
    const queue other = this->engine().queue("other");
    const queue_choice both{this->queue_, other};
    this->run(other.enqueue("1", {.priority = 9}));
    this->enqueue("2");
    EXPECT_EQ(this->run(both.claim()).payload(), "2");
    const std::vector<job> all = this->run(both.claim_many(5));
    ASSERT_EQ(all.size(), 2U);
    EXPECT_EQ(all[1].queue(), "other");
    auto waiting = this->start(both.claim());
    this->run(other.enqueue("3"));
    EXPECT_EQ(waiting.result().payload(), "3");
    EXPECT_THROW((queue_choice{other, other}), error);
}

TYPED_TEST(JobClaim, TakesAJobAgainWhenItsLeaseHasLapsed)
{
    const std::int64_t id = this->enqueue();
    job late = this->claim({.visibility = 10s});
    auto waiting = this->start_claim();
    this->advance(10s);
    EXPECT_FALSE(waiting.is_done()) << "it holds in its last second";
    this->advance(1s);
    job next = waiting.result();
    EXPECT_EQ(next.id(), id);
    EXPECT_EQ(next.attempt(), 2);
    EXPECT_FALSE(this->run(late.ack()));
    EXPECT_EQ(this->run(late.retry()), retry_outcome::stale);
    EXPECT_TRUE(this->run(next.ack()));
}

TYPED_TEST(JobClaim, MakesADeadLetterOfWhatHasExpired)
{
    const std::int64_t id = this->enqueue("1", {.expires_in = 5s});
    const std::int64_t dead = this->enqueue("2", {.expires_in = 0s});
    EXPECT_EQ(this->claim().id(), id);
    EXPECT_EQ(this->info(dead).last_error, "expired");
    this->advance(5s);
    EXPECT_TRUE(this->is_empty());
    EXPECT_EQ(this->info(id).last_error, "expired");
    EXPECT_EQ(this->info(id).died_at, this->now());
}

TYPED_TEST(JobClaim, MakesADeadLetterOfWhatHasLapsedInItsLastAttempt)
{
    const std::int64_t id = this->enqueue("1", {.max_attempts = 1});
    const job late = this->claim();
    this->advance(6min);
    EXPECT_TRUE(this->is_empty());
    EXPECT_EQ(this->info(id).last_error,
              "max attempts exceeded: its worker died, or lost its lease");
}

TYPED_TEST(JobClaim, EndsWhenTheEngineIsClosed)
{
    auto waiting = this->start_claim();
    this->run(this->engine().close());
    EXPECT_EQ(waiting.error(), errc::closed);
    EXPECT_EQ(this->start(this->queue_.enqueue("1")).error(), errc::closed);
}

} // namespace
