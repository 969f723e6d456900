#include "postgres/postgres_fixture.hpp"

#include <skein/testing/manual_clock.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// The rows that remember unique keys and limits. There may be one for each order of a shop.
class PostgresKeys : public support::postgres_fixture {
protected:
    void enqueue(const std::string& key) const
    {
        sync_wait(jobs_.enqueue("1", {.unique = {.key = key}, .concurrency = {.key = key}}));
    }

    [[nodiscard]] std::string count(const std::string& table) const
    {
        return other_.sql("SELECT count(*) FROM \"" + schema_ + "\"." + table);
    }

    const std::shared_ptr<skein::testing::manual_clock> clock_ =
        std::make_shared<skein::testing::manual_clock>();
    const database timed_ = open({.clock = clock_});
    const queue jobs_ = timed_.queue("orders");
};

TEST_F(PostgresKeys, AreRemovedWithTheirLastJob)
{
    for (int index = 0; index != 20; ++index) {
        enqueue("order " + std::to_string(index));
    }
    for (job& claimed_job : sync_wait(jobs_.claim_many_within(0s, 19))) {
        sync_wait(claimed_job.ack());
    }
    EXPECT_EQ(count("skein_job_keys"), "20");

    clock_->advance(2min);
    std::optional<job> last = sync_wait(jobs_.try_claim());
    ASSERT_TRUE(last);
    EXPECT_EQ(count("skein_job_keys"), "1");
    EXPECT_EQ(count("skein_job_limits"), "1");
    sync_wait(last->ack());
}

TEST_F(PostgresKeys, RedrivenDeadLetterCanBeClaimedAfterItsKeyWasIdle)
{
    enqueue("order");
    std::optional<job> claimed = sync_wait(jobs_.try_claim());
    sync_wait(claimed->fail("no wool"));
    clock_->advance(2min);
    EXPECT_FALSE(sync_wait(jobs_.try_claim()));

    sync_wait(jobs_.dead_letters().redrive(claimed->id()));
    EXPECT_TRUE(sync_wait(jobs_.try_claim()));
}

} // namespace
