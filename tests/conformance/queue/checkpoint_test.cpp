#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>

#include <chrono>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;

class Checkpoints : public conformance::queue_fixture {
protected:
    bool save(job& held, std::string_view state) { return db_.run(held.save_checkpoint(state)); }
};

TEST_F(Checkpoints, AreGivenToTheNextAttemptHoweverThisOneEnds)
{
    enqueue("1", {.max_attempts = 10});
    job first = claim();
    EXPECT_EQ(first.checkpoint(), std::nullopt);
    EXPECT_TRUE(save(first, "1"));
    EXPECT_TRUE(save(first, R"({"page": 2})"));
    EXPECT_EQ(first.checkpoint(), std::nullopt) << "it is for the next one";
    EXPECT_EQ(db_.run(first.retry(0s)), retry_outcome::waiting);

    job second = claim();
    EXPECT_EQ(second.checkpoint(), R"({"page": 2})");
    EXPECT_TRUE(db_.run(second.release()));
    job third = claim();
    EXPECT_EQ(third.checkpoint(), R"({"page": 2})");
    EXPECT_TRUE(save(third, "3"));
    EXPECT_TRUE(db_.run(third.snooze(1s)));
    db_.advance(1s);
    job fourth = claim({.visibility = 1s});
    EXPECT_EQ(fourth.checkpoint(), "3");
    EXPECT_TRUE(save(fourth, "4"));
    static_cast<void>(fourth.detach());
    db_.advance(3s);
    job fifth = claim();
    EXPECT_EQ(fifth.checkpoint<int>(), 4);
    EXPECT_TRUE(db_.run(fifth.ack()));
}

TEST_F(Checkpoints, CanOnlyBeSavedByTheHolderOfTheLease)
{
    enqueue("1");
    job late = claim({.visibility = 1s});
    db_.advance(3s);
    EXPECT_TRUE(save(late, "1")) << "nobody else has claimed it";
    job holder = claim();
    EXPECT_FALSE(save(late, "2"));
    EXPECT_TRUE(save(holder, "3"));
    EXPECT_FALSE(save(late, "4"));
    EXPECT_EQ(db_.run(holder.retry(0s)), retry_outcome::waiting);
    EXPECT_FALSE(save(holder, "5"));
    job next = claim();
    EXPECT_EQ(next.checkpoint(), "3");
    EXPECT_TRUE(db_.run(next.ack()));
    EXPECT_FALSE(save(next, "6"));
}

TEST_F(Checkpoints, AreSavedWithTheTransactionOrNotAtAll)
{
    enqueue("1");
    job held = claim();
    const auto save_and_fail = [&](transaction& tx) {
        held.save_checkpoint(tx, "1");
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(save_and_fail)), std::runtime_error);
    const auto save_inside = [&](transaction& tx) { held.save_checkpoint(tx, 2); };
    db_.run(db_.database().transaction(save_inside));
    EXPECT_EQ(db_.run(held.retry(0s)), retry_outcome::waiting);
    EXPECT_EQ(claim().checkpoint(), "2");
}

TEST_F(Checkpoints, AreRefusedInTheTransactionOfAnotherDatabase)
{
    enqueue("1");
    job held = claim();
    support::manual_database other;
    const auto save_there = [&](transaction& tx) { held.save_checkpoint(tx, "1"); };
    EXPECT_THROW(db_.run(other.database().transaction(save_there)), std::exception);
}

TEST_F(Checkpoints, InvalidJsonIsRefused)
{
    enqueue("1");
    job held = claim();
    expect_refused(errc::invalid_payload, "", [&] { return held.save_checkpoint("{"); });
    EXPECT_TRUE(db_.run(held.ack()));
}

TEST_F(Checkpoints, AreNotSavedIfCancelledBeforeTheirBatch)
{
    enqueue("1");
    job held = claim();
    auto saving = db_.start(held.save_checkpoint("1"));
    saving.cancel();
    db_.settle();
    EXPECT_EQ(saving.error(), support::operation_aborted);
    EXPECT_EQ(db_.run(held.retry(0s)), retry_outcome::waiting);
    EXPECT_EQ(claim().checkpoint(), std::nullopt);
}

/// A worker that only reads the checkpoint has started to work, too.
TEST_F(Checkpoints, ReadingOneMakesTheAttemptCount)
{
    enqueue("1", {.max_attempts = 1});
    {
        const job dropped = claim();
        EXPECT_EQ(dropped.checkpoint(), std::nullopt);
    }
    db_.settle();
    EXPECT_EQ(state_of(1), "dead: it was dropped before it was settled");
}

} // namespace
