#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/skein_process.hpp"

#include <atomic>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresSharing : public support::postgres_fixture {
protected:
    PostgresSharing() { other_.sql("SET search_path TO " + in_quotes(schema_)); }

    static std::string in_quotes(const std::string& name) { return '"' + name + '"'; }

    const transport orders_ = db_.transport();
};

TEST_F(PostgresSharing, ConcurrentFirstUsesCreateTheTablesOnce)
{
    std::vector<std::thread> beginners;
    std::atomic<int> count = 0;
    for (int iteration = 0; iteration != 16; ++iteration) {
        beginners.emplace_back([&] {
            const database own = open({.postgres = {.connections = 1}});
            sync_wait(own.transport().publish("a", "1"));
            count += sync_wait(own.queue("q").enqueue("1")).id != 0 ? 1 : 0;
        });
    }
    for (std::thread& beginner : beginners) {
        beginner.join();
    }
    EXPECT_EQ(count, 16);
    EXPECT_EQ(sync_wait(orders_.counts()).messages, 16U);
}

/// They need several calls, and the next is sent before the answer to the last is handed out.
TEST_F(PostgresSharing, ServesManyWaitingClaimsInTheOrderOfArrival)
{
    const queue jobs = db_.queue("q");
    asio::io_context io;
    std::vector<support::operation<job>> claims;
    while (claims.size() != 700) {
        claims.emplace_back(io, jobs.claim());
    }
    io.poll();
    std::size_t served = 0;
    for (const std::size_t count : {600U, 100U}) {
        for (const enqueued_job& enqueued :
             sync_wait(jobs.enqueue_many(std::vector<new_job>(count, new_job{"1"})))) {
            support::operation<job>& next = claims[served++];
            while (!next.is_done()) {
                io.run_one();
            }
            EXPECT_EQ(next.result().detach().id(), enqueued.id);
        }
    }
    EXPECT_EQ(sync_wait(jobs.counts()).processing, 700U);
}

TEST_F(PostgresSharing, GivesEachMessageToOneWorkerInOrder)
{
    constexpr int groups = 20;
    constexpr int messages = 20;
    std::vector<new_message> all;
    std::vector<std::string> names;
    for (int index = 0; index != groups; ++index) {
        names.push_back("group " + std::to_string(index));
    }
    for (int index = 0; index != groups * messages; ++index) {
        all.push_back({names[static_cast<std::size_t>(index % groups)], "1"});
    }
    sync_wait(orders_.publish_many(all));
    std::mutex mutex;
    std::map<std::string, std::int64_t, std::less<>> last;
    int done = 0;
    const auto work = [&] {
        const database own = open({.postgres = {.connections = 2}});
        const transport orders = own.transport();
        while (std::optional<message> next = sync_wait(orders.try_claim())) {
            {
                const std::lock_guard lock(mutex);
                std::int64_t& before = last[std::string(next->group())];
                EXPECT_LT(before, next->seq());
                before = next->seq();
                ++done;
            }
            EXPECT_TRUE(sync_wait(next->ack()));
        }
    };
    std::vector<std::thread> workers;
    for (int iteration = 0; iteration != 4; ++iteration) {
        workers.emplace_back(work);
    }
    for (std::thread& worker : workers) {
        worker.join();
    }
    work(); // a worker may have found only locked groups
    EXPECT_EQ(done, groups * messages);
}

/// The first rows of two partitions have the same place.
TEST_F(PostgresSharing, AcknowledgesOneMessageOfATableThatAnotherProgramHasPartitioned)
{
    sync_wait(orders_.repair()); // makes the schema
    other_.sql(
        "CREATE TABLE parted_transport_messages (seq BIGSERIAL PRIMARY KEY,"
        " group_id TEXT NOT NULL, event TEXT NOT NULL) PARTITION BY RANGE (seq);"
        "CREATE TABLE early PARTITION OF parted_transport_messages FOR VALUES FROM (1) TO (2);"
        "CREATE TABLE late PARTITION OF parted_transport_messages DEFAULT");
    const transport parted = db_.transport({.prefix = "parted"});
    sync_wait(parted.publish("a", "1"));
    sync_wait(parted.publish("b", "2"));
    EXPECT_TRUE(sync_wait(sync_wait(parted.claim()).ack()));
    EXPECT_EQ(sync_wait(parted.counts()).messages, 1U);
}

// What programs do that know only the format.
TEST_F(PostgresSharing, WorksBesideProgramsThatKnowOnlyTheFormat)
{
    sync_wait(orders_.publish("a", "1"));
    other_.sql("BEGIN; INSERT INTO harel_transport_messages (group_id, event) VALUES ('b', '2');"
               "INSERT INTO harel_transport_groups (group_id, priority) VALUES ('b', 0)"
               " ON CONFLICT (group_id) DO UPDATE SET priority = harel_transport_groups.priority;"
               "COMMIT");
    const std::string lease =
        "UPDATE harel_transport_groups SET locked_by = 'w:1',"
        " lock_expiry = extract(epoch FROM now()) + 60 WHERE group_id = ("
        " SELECT group_id FROM harel_transport_groups"
        " WHERE (locked_by IS NULL OR lock_expiry < extract(epoch FROM now())) AND priority >= 0"
        " ORDER BY coalesce(lock_expiry, 0), group_id FOR UPDATE SKIP LOCKED LIMIT 1)"
        " RETURNING group_id";
    EXPECT_EQ(other_.sql(lease), "a");
    const message own_message = sync_wait(orders_.claim());
    EXPECT_EQ(own_message.payload(), "2");
    EXPECT_EQ(other_.sql(lease), "") << "both are leased";
    other_.sql("DELETE FROM harel_transport_messages WHERE group_id = 'a';"
               "DELETE FROM harel_transport_groups WHERE group_id = 'a' AND locked_by = 'w:1'");
    EXPECT_EQ(sync_wait(orders_.counts()).messages, 1U);
}

TEST_F(PostgresSharing, LosesNoMessageThatIsPublishedWhileItsGroupDrains)
{
    std::atomic<int> published = 0;
    std::thread publisher([&] {
        for (; published != 300; ++published) {
            sync_wait(orders_.publish("a", "1"));
        }
    });
    const database own = open();
    int done = 0;
    while (done != 300) {
        std::optional<message> next = sync_wait(own.transport().claim_within(20s));
        ASSERT_TRUE(next) << done << " of " << published;
        EXPECT_TRUE(sync_wait(next->ack()));
        ++done;
    }
    publisher.join();
}

TEST_F(PostgresSharing, GivesNoMorePermitsThanThereAreHoweverManyProcessesTry)
{
    for (const char* algorithm : {"windows", "paced"}) {
        std::vector<support::child> all;
        for (int iteration = 0; iteration != 4; ++iteration) {
            all.push_back(support::start_process("postgres.take_permits",
                                                 support::postgres_connection(),
                                                 {schema_, algorithm, "50"}));
        }
        support::let_go(all);
        const std::map<std::string, int> said = support::said_by(all);
        EXPECT_EQ(said.at("taken"), 100) << algorithm;
        EXPECT_EQ(said.at("refused"), 100) << algorithm;
    }
}

} // namespace
