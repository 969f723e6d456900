#include "postgres/page_counter.hpp"
#include "postgres/postgres_fixture.hpp"

#include <skein/testing/manual_clock.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

constexpr int few = 1'000;
constexpr int many = 20'000;
// Claims begin with newer rows from time to time, not each time.
constexpr int slack = 100;

// A whole minute, so that no test reaches the next one, whose first claim reads the rows before the
// watermarks. It is later than the server's own time, by which no lease may have lapsed.
constexpr clock::wall_time start_time{100'000'000min};

std::string job_claim(const std::string& time)
{
    return "_skein_claim_jobs(" + time + ", '{q}', '{300}', '{1}', '{1}', '{w}')";
}

std::string message_claim(const std::string& time)
{
    return "_skein_harel_claim(0, NULL, false, " + time + ", '{w}', '{300}')";
}

/// The pages that a claim reads. The first one of each second also sweeps its queue.
struct claim_cost {
    int in_same_second;
    int in_next_second;
};

int growth(claim_cost before, claim_cost after)
{
    return std::max(after.in_same_second - before.in_same_second,
                    after.in_next_second - before.in_next_second);
}

/// On a clock of its own, since the time of day would change the counts.
class PostgresFlatness : public support::page_count_fixture {
protected:
    /// Keeps the server from removing rows that are deleted from now on, as a backup does.
    void hold_snapshot() const { other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1"); }

    /// Holds a snapshot and a transaction id, as a migration of the user's tables does.
    void hold_writing_transaction() const
    {
        hold_snapshot();
        other_.sql("CREATE TABLE customers (name TEXT)");
    }

    /// Finishes jobs that stay. Later acks delete their jobs again.
    void pass_and_keep(std::size_t count)
    {
        sync_wait(jobs_.replace_settings({.keep_finished = 1h}));
        pass(jobs_, count);
        sync_wait(jobs_.replace_settings({}));
    }

    void enqueue(std::size_t count, const enqueue_options& options = {}) const
    {
        sync_wait(jobs_.enqueue_many(std::vector<new_job>(count, new_job{"1", options})));
    }

    /// Publishes messages, each in a group of its own.
    void publish(int count, const publish_options& options = {})
    {
        std::vector<std::string> names;
        for (int iteration = 0; iteration != count; ++iteration) {
            names.push_back("group " + std::to_string(++last_group_));
        }
        std::vector<new_message> all;
        for (const std::string& name : names) {
            all.push_back({name, "1", options});
        }
        sync_wait(orders_.publish_many(all));
    }

    /// Claims and acknowledges that many jobs or messages.
    template <class Handle>
    void pass(const Handle& from, std::size_t count) const
    {
        for (std::size_t done = 0; done != count;) {
            clock_->advance(10ms);
            const auto claimed = sync_wait(from.claim_many(100));
            sync_wait(from.ack_many(claimed));
            done += claimed.size();
        }
    }

    /// The clock's time in whole seconds, as an argument in SQL.
    [[nodiscard]] std::string now(std::chrono::seconds offset = 0s) const
    {
        return std::to_string((clock_->wall_now().time_since_epoch() + offset) / 1s);
    }

    template <class Claim>
    [[nodiscard]] claim_cost cost_of(Claim claim) const
    {
        return {pages_.of(claim(now())), pages_.of(claim(now(1s)))};
    }

    /// Lets `many` pass. Returns how many more pages a claim reads than before.
    template <class Handle, class Claim>
    [[nodiscard]] int growth_in_use(const Handle& from, Claim claim) const
    {
        pass(from, few);
        const claim_cost before = cost_of(claim);
        pass(from, many);
        return growth(before, cost_of(claim));
    }

    const std::shared_ptr<skein::testing::manual_clock> clock_ =
        std::make_shared<skein::testing::manual_clock>(start_time);
    const database timed_ = open({.clock = clock_});
    const queue jobs_ = timed_.queue("q");
    const transport orders_ = timed_.transport();
    support::page_counter pages_{server(), schema_};
    int last_group_ = 100'000; ///< so that names, which order the table, sort as turns do
};

TEST_F(PostgresFlatness, CostOfJobsIsConstantBesideALongWriterOfOtherTables)
{
    enqueue(few + many + 100);
    hold_writing_transaction();
    EXPECT_LT(growth_in_use(jobs_, job_claim), slack);
}

/// The clock stands still, so no sweep raises the watermark for them.
TEST_F(PostgresFlatness, CostOfPlainClaimsIsConstantBesideAnOldSnapshot)
{
    enqueue(few + many + 100);
    hold_snapshot();
    const auto cost_after = [&](int count) {
        for (int done = 0; done < count; done += 100) {
            sync_wait(jobs_.ack_many(sync_wait(jobs_.claim_many(100))));
        }
        return pages_.of("_skein_claim_plain_jobs(" + now() + ", 'q', '{w}', '{300}')");
    };
    const int before = cost_after(few);
    EXPECT_LT(cost_after(many) - before, slack);
}

TEST_F(PostgresFlatness, CostOfMessagesIsConstantBesideALongWriterOfOtherTables)
{
    publish(few + many + 100);
    hold_writing_transaction();
    EXPECT_LT(growth_in_use(orders_, message_claim), slack);
}

/// As with times for priorities: each is used once, and they rise or fall.
TEST_F(PostgresFlatness, CostOfJobsIsConstantWithManyPrioritiesBesideAnOldSnapshot)
{
    sync_wait(jobs_.try_claim()); // makes the tables
    hold_snapshot();
    for (const std::int64_t step : {1, -1}) {
        std::int64_t priority = 0;
        const auto pass_priorities = [&](int count) {
            for (int round = 0; round != count / 100; ++round) {
                std::vector<new_job> added;
                while (added.size() != 100) {
                    added.push_back({"1", {.priority = priority += step}});
                }
                sync_wait(jobs_.enqueue_many(added));
                pass(jobs_, added.size());
            }
        };
        pass_priorities(few);
        const claim_cost before = cost_of(job_claim);
        pass_priorities(many);
        EXPECT_LT(growth(before, cost_of(job_claim)), slack) << step;
    }
    EXPECT_LT(std::stoi(other_.sql("COMMIT; SELECT count(*) FROM \"" + schema_ +
                                   "\".skein_watermarks m, unnest(m.ranges)")),
              5);
}

TEST_F(PostgresFlatness, CostOfAHotConcurrencyKeyIsConstantBesideAnOldSnapshot)
{
    const enqueue_options keyed{.concurrency = {.key = "k", .limit = 2}};
    const auto enqueue_one = [&] {
        return "_skein_enqueue_batch(" + now() +
               ", '{q}', '{1}', '{0}', '{}', '{}', '{3}',"
               " '{}', '{}', '{}', '{}', '{}', '{}', '{k}', '{2}')";
    };
    enqueue(100, keyed);
    hold_snapshot();
    pass(jobs_, 50);
    const int pages = pages_.of(enqueue_one());
    for (int iteration = 0; iteration != 1'000; ++iteration) {
        enqueue(1, keyed);
    }
    enqueue(3'000, keyed);
    EXPECT_LT(pages_.of(enqueue_one()), pages + 20) << "with a backlog";
    pass(jobs_, 3'000);
    EXPECT_LT(pages_.of(enqueue_one()), pages + slack) << "after jobs have run";
}

TEST_F(PostgresFlatness, AnEnqueueDoesNotReadTheJobsOfAKeyWithAHighLimit)
{
    const enqueue_options keyed{.concurrency = {.key = "k", .limit = 100'000}};
    const std::string enqueue_one = "_skein_enqueue_batch(" + now() +
                                    ", '{q}', '{1}', '{0}', '{}', '{}', '{3}',"
                                    " '{}', '{}', '{}', '{}', '{}', '{}', '{k}', '{100000}')";
    enqueue(few, keyed);
    const int pages = pages_.of(enqueue_one);
    enqueue(5 * few, keyed);
    other_.sql("VACUUM"); // each of those jobs was held for a moment, and has left an index entry
    EXPECT_LT(pages_.of(enqueue_one), pages + 20);
}

TEST_F(PostgresFlatness, CostOfABulkEnqueueIsLinearInTheJobsOfOneKey)
{
    sync_wait(jobs_.try_claim()); // makes the tables
    const auto pages_for = [&](int count) {
        const auto repeated = [count](const std::string& value) {
            return "array_fill(" + value + ", '{" + std::to_string(count) + "}'), ";
        };
        return pages_.of("_skein_enqueue_batch(" + now() + ", " + repeated("'q'::text") +
                         repeated("'1'::text") + repeated("0::bigint") + "'{}', '{}', " +
                         repeated("3::bigint") + "'{}', '{}', '{}', '{}', '{}', '{}', " +
                         repeated("'k'::text") + repeated("1::bigint") + "'{}')");
    };
    const int pages = pages_for(few);
    EXPECT_LT(pages_for(4 * few), 5 * pages);
}

TEST_F(PostgresFlatness, CostOfJobsIsConstantAfterTransactionIdsHaveWrapped)
{
    enqueue(2 * few + many + 100);
    pass(jobs_, few);
    wrap_transaction_ids();
    const support::plain_server_connection backup(server_);
    backup.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
    pages_ = support::page_counter(server(), schema_); // the restart has ended its session
    EXPECT_LT(growth_in_use(jobs_, job_claim), slack);
}

TEST_F(PostgresFlatness, CostOfAClaimIsLinearInTheEmptyGroupsOfAnOpenPublisher)
{
    const auto pages_with = [&](int count) {
        publish(count);
        other_.sql("BEGIN; SELECT FROM \"" + schema_ + "\".harel_transport_groups FOR KEY SHARE");
        pass(orders_, static_cast<std::size_t>(count));
        const int pages = pages_.of(message_claim(now()));
        other_.sql("ROLLBACK");
        sync_wait(orders_.repair());
        return pages;
    };
    const int pages = pages_with(100);
    EXPECT_LT(pages_with(400), 8 * pages);
}

TEST_F(PostgresFlatness, CostOfJobsIsConstantBesideThoseThatCannotBeClaimed)
{
    const auto add = [&](std::size_t count) {
        enqueue(count, {.due = 1h});
        enqueue(count, {.priority = -1});
        enqueue(count);
        std::vector<job> held = sync_wait(jobs_.claim_many(count));
        for (job& claimed_job : held) {
            static_cast<void>(claimed_job.detach());
        }
    };
    add(few / 10);
    enqueue(10);
    const claim_cost before = cost_of(job_claim);
    for (int iteration = 0; iteration != 50; ++iteration) {
        add(few / 5); // the watermark is a few claims behind, however many jobs those take
    }
    enqueue(10);
    EXPECT_LT(growth(before, cost_of(job_claim)), slack);
}

TEST_F(PostgresFlatness, CostOfJobsIsConstantBesideManyKeysWithHeldAndReleasedJobs)
{
    sync_wait(jobs_.replace_settings(
        {.concurrency = 1'000, .key_concurrency = 1, .rate = paced(1'000'000, 1s, 1'000)}));
    std::int64_t priority = 0;
    const auto add_keys = [&](int count) {
        ++priority; // so that the first jobs of these keys pass
        std::vector<new_job> added;
        for (int index = 0; index != count; ++index) {
            const std::string key = std::to_string(priority) + ' ' + std::to_string(index);
            if (index % 10 == 0) {
                sync_wait(jobs_.replace_settings(key, {.concurrency = 1}));
            }
            added.insert(added.end(), 3,
                         new_job{"1", {.priority = priority, .concurrency = {.key = key}}});
        }
        sync_wait(jobs_.enqueue_many(added));
        pass(jobs_, static_cast<std::size_t>(count));
        clock_->advance(1s); // a claim's whole second must not precede the permits that were taken
    };
    add_keys(few / 10);
    const claim_cost before = cost_of(job_claim);
    add_keys(3 * few);
    EXPECT_LT(growth(before, cost_of(job_claim)), slack);
}

TEST_F(PostgresFlatness, CostOfHeartbeatsIsConstantBesideFinishedJobsThatAreKept)
{
    enqueue(1);
    const job held = sync_wait(jobs_.claim("w"));
    const std::string extend = "_skein_finish(" + now() + ", '{" + std::to_string(held.id()) +
                               "}', '{w}', '{1}', '{extend}', '{60}', '{NULL}', '{NULL}', '{NULL}',"
                               " '{NULL}', '{NULL}', '{NULL}', '{NULL}', '{NULL}', '{NULL}')";
    const int pages = pages_.of(extend);
    enqueue(10 * few);
    pass_and_keep(10 * few);
    EXPECT_LT(pages_.of(extend), pages + slack);
}

TEST_F(PostgresFlatness, CostOfAcksIsConstantBesideFinishedJobsThatThePlannerDoesNotKnow)
{
    enqueue(many + 1);
    other_.sql("ANALYZE");
    const job held = sync_wait(jobs_.claim("w"));
    const std::string ack = "skein_ack(" + std::to_string(held.id()) + ", 'w', 1, result => '1')";
    const int pages = pages_.of(ack);
    pass_and_keep(many);
    EXPECT_LT(pages_.of(ack), pages + slack);
}

TEST_F(PostgresFlatness, CostOfMessagesIsConstantBesideThoseThatCannotBeClaimed)
{
    const auto add = [&](int count) {
        publish(2 * count);
        const auto half = static_cast<std::size_t>(count);
        for (message& parked : sync_wait(orders_.claim_many(half))) {
            sync_wait(parked.nack(1h));
        }
        std::vector<message> held = sync_wait(orders_.claim_many(half));
        for (message& claimed_message : held) {
            static_cast<void>(claimed_message.detach());
        }
    };
    add(few / 10);
    publish(10);
    const claim_cost before = cost_of(message_claim);
    for (int iteration = 0; iteration != 10; ++iteration) {
        add(few);
    }
    publish(10);
    EXPECT_LT(growth(before, cost_of(message_claim)), slack);
}

TEST_F(PostgresFlatness, CostOfEndingAChildDoesNotGrowWithItsSiblings)
{
    // The first `count` children run. Those with the highest ids have ended already.
    const auto cost_among = [&](const std::string& name, std::size_t count) {
        const queue parents = timed_.queue(name);
        const queue children = timed_.queue("children of " + name);
        const std::int64_t parent_id = sync_wait(parents.enqueue("1")).id;
        std::optional<job> parent = sync_wait(parents.claim());
        std::vector<new_job> work(count, new_job{"1"});
        work.insert(work.end(), count, new_job{"1", {.priority = 1}});
        const auto ids = sync_wait(parent->enqueue_children("work", children, work));
        EXPECT_THROW(sync_wait(parent->wait_all(ids)), suspension);
        parent.reset();
        support::wait_until(
            [&] { return sync_wait(parents.find(parent_id)).value().wait.has_value(); });
        pass(children, count);
        const job child = sync_wait(children.claim({.worker = "w"}));
        EXPECT_FALSE(sync_wait(parents.try_claim()));
        other_.sql("VACUUM");
        return pages_.of("skein_ack(" + std::to_string(child.id()) + ", 'w', 1) AS acked," +
                         " _skein_claim_jobs(" + now() + " + acked::int * 0, '{" + name +
                         "}', '{300}', '{1}', '{1}', '{w}')");
    };
    const int among_few = cost_among("few", 100);
    EXPECT_LT(cost_among("many", 3'000), among_few + slack);
}

} // namespace
