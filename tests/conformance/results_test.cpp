#include "conformance/queue_suite.hpp"

#include <skein/error.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;

template <class Engine>
class Results : public conformance::queue_suite<Engine> {
protected:
    results results_ = this->engine().results();
};

TYPED_TEST_SUITE(Results, conformance::engines, conformance::engine_names);

TYPED_TEST(Results, AreKeptForTheirTime)
{
    EXPECT_EQ(this->run(this->results_.get(7)), std::nullopt);
    this->run(this->results_.save(7, "1", 10s));
    this->run(this->results_.save(8, "2", std::nullopt));
    EXPECT_EQ(this->run(this->results_.get(7)), "1");
    this->advance(10s);
    EXPECT_EQ(this->run(this->results_.get(7)), std::nullopt);
    EXPECT_EQ(this->run(this->results_.get(8)), "2");
    EXPECT_EQ(this->run(this->results_.prune()), 1U);
}

TYPED_TEST(Results, ArePrunedByAgeAndNumber)
{
    for (const std::int64_t id : {1, 2, 3}) {
        this->run(this->results_.save(id, "1"));
        this->advance(5s);
    }
    EXPECT_EQ(this->run(this->results_.prune({.older_than = 10s})), 1U);
    EXPECT_EQ(this->run(this->results_.prune({.keep = 1})), 1U);
    EXPECT_EQ(this->run(this->results_.get(3)), "1");
}

TYPED_TEST(Results, AreWaitedFor)
{
    const std::int64_t id = this->enqueue();
    auto waiting = this->start(this->results_.wait(id));
    auto limited = this->start(this->results_.wait_within(5s, id));
    this->advance(5s);
    EXPECT_EQ(limited.result(), std::nullopt);
    EXPECT_FALSE(waiting.is_done());
    this->run(this->results_.save(id, R"({"pages":3})"));
    const job_end end = waiting.result();
    EXPECT_EQ(end.state, job_state::finished);
    EXPECT_EQ(end.result, R"({"pages":3})");
}

TYPED_TEST(Results, TellHowAJobHasEnded)
{
    const auto outcome_of = [this](std::int64_t id) {
        return this->run(this->results_.wait(id)).state;
    };
    EXPECT_EQ(outcome_of(1), job_state::unknown);
    const std::int64_t done = this->enqueue();
    EXPECT_EQ(this->serve().size(), 1U);
    const std::int64_t dead = this->enqueue();
    EXPECT_TRUE(this->run(this->claim().fail("why")));
    const std::int64_t cancelled = this->enqueue();
    EXPECT_TRUE(this->run(this->queue_.cancel(cancelled)));
    EXPECT_EQ(outcome_of(done), job_state::finished);
    EXPECT_EQ(outcome_of(cancelled), job_state::cancelled);
    EXPECT_EQ(this->run(this->results_.wait(dead)).last_error, "why");
    EXPECT_EQ(this->run(this->queue_.dead_letters().purge_many({.all = true})), 1U);
    const job_end end = this->run(this->results_.wait(dead));
    EXPECT_EQ(end.state, job_state::dead);
    EXPECT_EQ(end.last_error, std::nullopt);
    EXPECT_TRUE(end.died_at);
}

TYPED_TEST(Results, TellThatTimeHasEndedAJobThatNobodyClaims)
{
    const std::int64_t id = this->enqueue("1", {.expires_in = 90s});
    auto waiting = this->start(this->results_.wait(id));
    this->advance(89s);
    EXPECT_FALSE(waiting.is_done());
    this->advance(1s);
    EXPECT_EQ(waiting.result().last_error, "expired");
}

TYPED_TEST(Results, TellTheProgressOfAJob)
{
    const std::int64_t id = this->enqueue();
    job held = this->claim();
    auto waiting = this->start(this->results_.next_progress(id));
    held.set_progress(0.5, "page 7");
    this->settle();
    EXPECT_FALSE(waiting.is_done()) << "it is written by a heartbeat";
    EXPECT_TRUE(this->run(held.extend(1min)));
    const std::optional<job_progress> half = waiting.result();
    EXPECT_EQ(half, job_progress(0.5, "page 7"));
    EXPECT_EQ(this->info(id).progress, half);
    auto next = this->start(this->results_.next_progress(id, half));
    EXPECT_FALSE(next.is_done());
    EXPECT_TRUE(this->run(held.ack()));
    EXPECT_EQ(next.result(), std::nullopt);
}

} // namespace
