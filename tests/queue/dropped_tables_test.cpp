#include "queue/queue_fixture.hpp"

#include <chrono>

namespace {

using namespace skein;
using namespace std::chrono_literals;

/// Another program has dropped some of the tables that keep the limits of keys, and the program
/// starts again.
class DroppedTables : public support::queue_fixture {
protected:
    void drop(const std::string& what)
    {
        other_.sql("DROP " + what);
        db_.reopen();
        queue_ = db_.database().queue("q");
    }

    const enqueue_options limited_{.concurrency_key = "k", .concurrency_limit = 1};
};

TEST_F(DroppedTables, AreMadeAgainBeforeADeadLetterIsRedriven)
{
    const std::int64_t id = enqueue("1", limited_);
    EXPECT_TRUE(db_.run(claim().fail("no")));
    drop("TABLE _skein_limited_letters");
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_TRUE(db_.run(claim().ack()));
}

TEST_F(DroppedTables, DoNotKeepAJobFromBeingBuried)
{
    const std::int64_t id =
        enqueue("1", {.max_attempts = 1, .concurrency_key = limited_.concurrency_key});
    static_cast<void>(claim({.visibility = 1s}).detach());
    drop("TABLE _skein_limited_letters");
    db_.advance(3s);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(state_of(id), "dead: max attempts exceeded: its worker died, or lost its lease");
}

TEST_F(DroppedTables, HoldNoJobForEver)
{
    enqueue("1", limited_);
    enqueue("2", limited_); // blocked by the first
    drop("TABLE _skein_limited_jobs");
    const job first = claim();
    const job second = claim();
    EXPECT_EQ(first.payload(), "1");
    EXPECT_EQ(second.payload(), "2");
}

TEST_F(DroppedTables, GiveBackThePlacesOfJobsThatEndedMeanwhile)
{
    enqueue("1", limited_);
    enqueue("2", limited_);
    other_.sql("DROP TRIGGER _skein_forget_job");
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_FALSE(db_.run(queue_.try_claim())) << "nobody has noticed";
    drop("TRIGGER _skein_block_job");
    EXPECT_EQ(claim().payload(), "2");
}

} // namespace
