#include "queue/dead_letter_fixture.hpp"

#include <chrono>

namespace {

using namespace skein;
using namespace std::chrono_literals;

/// What a redriven job keeps of its dead letter.
class RedrivenJobs : public support::dead_letter_fixture {
protected:
    std::int64_t die_with(const enqueue_options& options)
    {
        const std::int64_t id = enqueue("1", options);
        EXPECT_TRUE(db_.run(claim().fail("no")));
        return id;
    }

    enqueued_job add(const unique_options& unique)
    {
        return db_.run(queue_.enqueue("2", {.unique = unique}));
    }

    std::int64_t redrive(std::int64_t id) { return db_.run(letters_.redrive(id)).value_or(0); }
};

TEST_F(RedrivenJobs, HaveTheirUniqueKeyAgain)
{
    const std::int64_t again = redrive(die_with({.unique = {.key = "k"}}));
    EXPECT_EQ(add({.key = "k"}).id, again);
    job running = claim();
    EXPECT_TRUE(add({.key = "k"}).is_created) << "it was unique while it waited";
    EXPECT_TRUE(db_.run(running.ack()));
}

TEST_F(RedrivenJobs, HaveItInItsScope)
{
    const unique_options unique{.key = "k", .holds_while_running = true};
    const std::int64_t again = redrive(die_with({.unique = unique}));
    job running = claim();
    EXPECT_EQ(add(unique).id, again);
    EXPECT_TRUE(db_.run(running.ack()));
    EXPECT_TRUE(add(unique).is_created);
}

TEST_F(RedrivenJobs, LeaveAKeyToTheJobThatHasIt)
{
    const std::int64_t dead = die_with({.unique = {.key = "k"}});
    const enqueued_job other = add({.key = "k"});
    EXPECT_TRUE(other.is_created);
    EXPECT_NE(redrive(dead), 0);
    EXPECT_EQ(add({.key = "k"}).id, other.id);
    EXPECT_EQ(value("SELECT count(*) FROM _skein_unique_letters"), "0");
}

TEST_F(RedrivenJobs, GoOnWithThePeriodOfTheirKey)
{
    const unique_options unique{.key = "k", .period = 1min};
    const std::int64_t dead = die_with({.unique = unique});
    db_.advance(30s);
    const std::int64_t again = redrive(dead);
    EXPECT_EQ(add(unique).id, again);
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_FALSE(add(unique).is_created);
    db_.advance(31s);
    EXPECT_TRUE(add(unique).is_created);
}

TEST_F(RedrivenJobs, HaveTheirLimitAgain)
{
    const enqueue_options limited{.concurrency_key = "c", .concurrency_limit = 1};
    redrive(die_with(limited));
    enqueue("2", limited);
    const job running = claim();
    EXPECT_FALSE(db_.run(queue_.try_claim()));
}

TEST_F(RedrivenJobs, KnowWhyTheOldOnesFailed)
{
    const std::int64_t id = enqueue("1");
    EXPECT_EQ(db_.run(claim().retry({}, "first")), retry_outcome::waiting);
    EXPECT_TRUE(db_.run(claim().fail("second")));
    const std::int64_t again = redrive(id);
    EXPECT_EQ(db_.run(claim().retry({}, "third")), retry_outcome::waiting);

    const auto errors = db_.run(queue_.find(again))->errors;
    ASSERT_EQ(errors.size(), 3U);
    EXPECT_EQ(errors[0].text + ' ' + errors[1].text + ' ' + errors[2].text, "first second third");
    EXPECT_EQ(errors[1].attempt, 2);
    EXPECT_EQ(errors[2].attempt, 1);
}

TEST_F(RedrivenJobs, KnowItWithoutAnyNotesBefore)
{
    die_with({});
    const auto redriven = db_.run(letters_.redrive_many({.all = true}));
    ASSERT_EQ(redriven.size(), 1U);
    EXPECT_EQ(db_.run(queue_.find(redriven.begin()->second))->errors.at(0).text, "no");
}

TEST_F(RedrivenJobs, GoOnFromTheirCheckpoint)
{
    const std::int64_t id = enqueue("1");
    job failing = claim();
    EXPECT_TRUE(db_.run(failing.save_checkpoint("7")));
    EXPECT_TRUE(db_.run(failing.fail("no")));
    redrive(id);
    EXPECT_EQ(claim().checkpoint(), "7");
}

} // namespace
