#include "conformance/queue/job_fixtures.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <limits>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::outcome;
using support::manual_database;
using support::operation;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ResultWaiting : public conformance::result_waiting_fixture {};

TEST_F(ResultWaiting, EndsWhenAResultIsSavedEvenWhileTheJobIsLive)
{
    const std::int64_t id = enqueue();
    auto wait = start_wait(id);
    const job held = claim();
    db_.settle();
    EXPECT_EQ(outcome(wait), "waits");
    save(id, R"({"pages":3})");
    EXPECT_EQ(outcome(wait), R"({"pages":3})");
    auto again = start_wait(id);
    EXPECT_EQ(outcome(again), R"({"pages":3})");
}

TEST_F(ResultWaiting, ContinuesWhileTheJobIsLive)
{
    const std::int64_t id = enqueue();
    auto wait = start_wait(id);
    job first = claim();
    EXPECT_EQ(db_.run(first.retry(10s)), retry_outcome::waiting);
    db_.advance(10s);
    job second = claim();
    EXPECT_TRUE(db_.run(second.extend(1h)));
    EXPECT_TRUE(db_.run(second.snooze(5s)));
    db_.advance(1h);
    job third = claim({.visibility = 1s});
    EXPECT_EQ(db_.run(third.release()) ? "released" : "stale", std::string("released"));
    save(id + 1, "1");
    enqueue();
    EXPECT_EQ(outcome(wait), "waits");
}

TEST_F(ResultWaiting, EndsWithoutAResultWhenTheJobIsAcknowledgedWithoutOne)
{
    const std::int64_t id = enqueue();
    job held = claim();
    auto wait = start_wait(id);
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(outcome(wait), "done");
}

TEST_F(ResultWaiting, EndsWhenTheJobIsCancelled)
{
    const auto ids = enqueue_many(2);
    auto of_queue = start_wait(ids[0]);
    auto in_a_transaction = start_wait(ids[1]);
    EXPECT_TRUE(db_.run(queue_.cancel(ids[0])));
    const auto cancel = [&](transaction& tx) { EXPECT_TRUE(queue_.cancel(tx, ids[1])); };
    db_.run(db_.database().transaction(cancel));
    EXPECT_EQ(outcome(of_queue), "cancelled");
    EXPECT_EQ(outcome(in_a_transaction), "cancelled");
}

TEST_F(ResultWaiting, GoesOnWhenACancelIsRolledBack)
{
    const std::int64_t id = enqueue();
    auto wait = start_wait(id);
    const auto cancel = [&](transaction& tx) {
        EXPECT_TRUE(queue_.cancel(tx, id));
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(cancel)), std::runtime_error);
    EXPECT_EQ(outcome(wait), "waits");
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(outcome(wait), "done");
}

/// None of these jobs leaves a row of its own behind.
TEST_F(ResultWaiting, DistinguishesFinishedFromRemovedJobs)
{
    const auto ids = enqueue_many(5);
    EXPECT_TRUE(db_.run(queue_.cancel(ids[1])));
    std::vector<job> held = db_.run(queue_.claim_many(4));
    ASSERT_EQ(held.size(), 4U);
    EXPECT_TRUE(db_.run(held[0].ack()));
    EXPECT_TRUE(db_.run(held[1].fail("no")));
    EXPECT_TRUE(db_.run(held[2].fail("no")));
    EXPECT_TRUE(db_.run(held[3].ack()));
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(ids[2])));
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(db_.run(queue_.dead_letters().purge_many({.all = true})), 1U);
    std::vector<std::string> outcomes;
    for (const std::int64_t id : ids) {
        auto wait = start_wait(id);
        outcomes.push_back(outcome(wait));
    }
    EXPECT_THAT(outcomes, ElementsAre("done", "cancelled", "done", "dead: NULL", "done"));
}

TEST_F(ResultWaiting, ReturnsAResultSavedInTheTransactionOfTheAck)
{
    const std::int64_t id = enqueue();
    job held = claim();
    auto wait = start_wait(id);
    const auto finish = [&](transaction& tx) {
        held.ack(tx);
        results_.save(tx, id, "1");
    };
    db_.run(db_.database().transaction(finish));
    EXPECT_EQ(outcome(wait), "1");
}

TEST_F(ResultWaiting, HearsNothingOfATransactionThatIsRolledBack)
{
    const std::int64_t id = enqueue();
    job held = claim();
    auto wait = start_wait(id);
    const auto undone = [&](transaction& tx) {
        held.ack(tx);
        results_.save(tx, id, "1");
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_EQ(outcome(wait), "waits");
    EXPECT_EQ(state_of(id), "processing");
    save(id, "2");
    EXPECT_EQ(outcome(wait), "2");
}

TEST_F(ResultWaiting, EndsWithADeathByFail)
{
    const std::int64_t id = enqueue();
    job held = claim();
    auto wait = start_wait(id);
    db_.advance(3s);
    EXPECT_TRUE(db_.run(held.fail("no such address")));
    ASSERT_TRUE(wait.is_done());
    const job_end end = wait.result();
    ASSERT_TRUE(end.died_at);
    EXPECT_EQ(end.outcome, job_outcome::dead);
    EXPECT_EQ(end.last_error, "no such address");
    EXPECT_EQ(end.died_at, clock::wall_time(103s));
}

TEST_F(ResultWaiting, EndsWithADeathByTheLastRetry)
{
    const std::int64_t id = enqueue("null", {.max_attempts = 1});
    job held = claim();
    auto wait = start_wait(id);
    EXPECT_EQ(db_.run(held.retry(1s, "too often")), retry_outcome::dead);
    EXPECT_EQ(outcome(wait), "dead: too often");
}

TEST_F(ResultWaiting, EndsWithADeathByAHandlerThatDropsItsLastAttempt)
{
    const std::int64_t id = enqueue("null", {.max_attempts = 1});
    auto wait = start_wait(id);
    {
        const job held = claim();
        EXPECT_EQ(held.payload(), "null");
    }
    db_.settle();
    EXPECT_EQ(outcome(wait), "dead: it was dropped before it was settled");
}

TEST_F(ResultWaiting, EndsWhenTheLastLeaseLapsesWhileAClaimWaits)
{
    const std::int64_t id = enqueue("null", {.max_attempts = 1});
    static_cast<void>(claim({.visibility = 5s}).detach());
    auto wait = start_wait(id);
    const auto worker = db_.launch(queue_.claim());
    enqueue("null", {.due = 10s});
    db_.advance(11s);
    EXPECT_TRUE(worker.is_done());
    EXPECT_EQ(outcome(wait), "dead: max attempts exceeded: its worker died, or lost its lease");
}

TEST_F(ResultWaiting, PrefersAResultToADeath)
{
    const std::int64_t id = enqueue();
    save(id, "1");
    job held = claim();
    EXPECT_TRUE(db_.run(held.fail("afterwards")));
    auto wait = start_wait(id);
    ASSERT_TRUE(wait.is_done());
    const job_end end = wait.result();
    EXPECT_EQ(end.result, "1");
    EXPECT_FALSE(end.died_at);
}

TEST_F(ResultWaiting, IgnoresAnExpiredResult)
{
    const std::int64_t id = enqueue();
    db_.run(results_.save(id, "1", 10s));
    db_.advance(10s);
    auto wait = start_wait(id);
    EXPECT_EQ(outcome(wait), "waits");
    job held = claim();
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_EQ(outcome(wait), "done");
}

TEST_F(ResultWaiting, EndsAtOnceForAnUnknownJob)
{
    for (const std::int64_t id :
         {std::int64_t{12345}, std::int64_t{0}, std::numeric_limits<std::int64_t>::min()}) {
        auto wait = start_wait(id);
        EXPECT_EQ(outcome(wait), "unknown") << id;
    }
}

TEST_F(ResultWaiting, EndsForEverybodyWhoWaitsForTheJob)
{
    const std::int64_t id = enqueue();
    std::vector<operation<job_end>> waits;
    for (int iteration = 0; iteration < 5; ++iteration) {
        waits.push_back(start_wait(id));
    }
    db_.settle();
    save(id, "1");
    for (auto& wait : waits) {
        EXPECT_EQ(outcome(wait), "1");
    }
}

TEST_F(ResultWaiting, FindsAJobThatTheSameBatchEnqueuesIntoANewDatabase)
{
    manual_database empty;
    auto enqueue = empty.start(empty.database().queue("q").enqueue("1"));
    auto wait = empty.start(empty.database().results().wait(1));
    empty.settle();
    EXPECT_EQ(enqueue.result().id, 1);
    EXPECT_EQ(outcome(wait), "waits");
    empty.run(empty.database().results().save(1, "2"));
    EXPECT_EQ(outcome(wait), "2");
}

TEST_F(ResultWaiting, NonPositiveTimeoutReturnsAtOnce)
{
    const std::int64_t live = enqueue();
    save(live + 1, "1");
    for (const duration limit : {duration(0), duration(-1), duration(-std::chrono::years{200}),
                                 duration::min(), duration(-1e300)}) {
        EXPECT_EQ(wait_within(limit, live), "none");
        EXPECT_EQ(wait_within(limit, live + 1), "1");
        EXPECT_EQ(wait_within(limit, live + 2), "unknown");
    }
    EXPECT_EQ(db_.clock().alarms(), 0U);
}

TEST_F(ResultWaiting, DeliversValues)
{
    const nlohmann::json pages = {{"pages", 3}};
    db_.run(results_.save(1, pages));
    EXPECT_EQ(db_.run(results_.wait(1)).value<nlohmann::json>(), pages);
    EXPECT_THROW(static_cast<void>(db_.run(results_.wait(1)).value<int>()), error);
}

TEST_F(ResultWaiting, DeliversNoValueWithoutAResult)
{
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_TRUE(db_.run(held.fail("the disk was full")));
    const auto refusal = [](const job_end& end) {
        try {
            static_cast<void>(end.value<nlohmann::json>());
        } catch (const error& refused) {
            EXPECT_EQ(refused.code(), make_error_code(errc::invalid_payload));
            return std::string(refused.what());
        }
        return std::string();
    };
    EXPECT_THAT(refusal(db_.run(results_.wait(id))), HasSubstr("the disk was full"));
    EXPECT_THAT(refusal(db_.run(results_.wait(id + 1))), HasSubstr("never existed"));
}

TEST_F(ResultWaiting, ReportsHowAJobHasEnded)
{
    const auto outcome_of = [this](std::int64_t id) { return db_.run(results_.wait(id)).outcome; };
    EXPECT_EQ(outcome_of(1), job_outcome::unknown);
    const std::int64_t done = enqueue();
    EXPECT_EQ(serve().size(), 1U);
    const std::int64_t dead = enqueue();
    EXPECT_TRUE(db_.run(claim().fail("why")));
    const std::int64_t cancelled = enqueue();
    EXPECT_TRUE(db_.run(queue_.cancel(cancelled)));
    EXPECT_EQ(outcome_of(done), job_outcome::finished);
    EXPECT_EQ(outcome_of(cancelled), job_outcome::cancelled);
    EXPECT_EQ(db_.run(results_.wait(dead)).last_error, "why");
    EXPECT_EQ(db_.run(queue_.dead_letters().purge_many({.all = true})), 1U);
    const job_end end = db_.run(results_.wait(dead));
    EXPECT_EQ(end.outcome, job_outcome::dead);
    EXPECT_EQ(end.last_error, std::nullopt);
    EXPECT_TRUE(end.died_at);
}

} // namespace
