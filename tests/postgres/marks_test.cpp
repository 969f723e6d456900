#include "postgres/postgres_fixture.hpp"

#include <skein/postgres/outbox.hpp>
#include <skein/testing/manual_clock.hpp>

#include <atomic>
#include <random>
#include <set>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

constexpr int writer_count = 4;
constexpr int transactions = 100; // of each writer
constexpr int together = 10;      // jobs or messages in a transaction

/// Claims start at a mark that moves on: see src/postgres/sql/functions/common/low_watermarks.sql.
/// Here rows appear behind others that were claimed long ago, since they were committed late or
/// given back.
class PostgresMarks : public support::postgres_fixture {
protected:
    /// Calls `write(outbox, number)` in transactions that stay open for a while.
    template <class Write>
    void write_late(Write write) const
    {
        std::vector<std::thread> all;
        for (int writer = 0; writer != writer_count; ++writer) {
            all.emplace_back([this, writer, write] {
                const support::plain_server_connection own(support::postgres_connection());
                const postgres::outbox outbox(own.handle(), {.schema = schema_});
                for (int index = 0; index != transactions; ++index) {
                    own.sql("BEGIN");
                    for (int one = 0; one != together; ++one) {
                        write(outbox, (writer * transactions + index) * together + one);
                    }
                    std::this_thread::sleep_for(std::chrono::milliseconds(index % 10 * writer));
                    own.sql("COMMIT");
                }
            });
        }
        for (std::thread& worker_thread : all) {
            worker_thread.join();
        }
    }

    /// Works until all is done, or nothing has come for long. Gives back each third one once.
    template <class Handle>
    static void work(const Handle& from, std::atomic<int>& done)
    {
        std::set<std::string> seen;
        for (int in_vain = 0; done != writer_count * transactions * together && in_vain != 150;) {
            auto claimed = sync_wait(from.claim_many_within(200ms, 20));
            in_vain = claimed.empty() ? in_vain + 1 : 0;
            for (auto& claimed_job : claimed) {
                const std::string payload(claimed_job.payload());
                if (std::stoi(payload) % 3 == 0 && seen.insert(payload).second) {
                    give_back(claimed_job);
                } else {
                    done += sync_wait(claimed_job.ack()) ? 1 : 0;
                }
            }
        }
    }

    static void give_back(job& unwanted) { EXPECT_TRUE(sync_wait(unwanted.release())); }
    static void give_back(message& unwanted) { EXPECT_TRUE(sync_wait(unwanted.nack())); }

    /// One transaction writes number 0 early, and commits after thousands of others have passed.
    template <class Handle, class Write>
    void expect_the_slowest(const Handle& from, Write write) const
    {
        sync_wait(from.try_claim()); // makes the tables
        const support::plain_server_connection quick(server_);
        const postgres::outbox others(quick.handle(), {.schema = schema_});
        write(others, 1); // makes the mark
        other_.sql("BEGIN");
        write(postgres::outbox(other_.handle(), {.schema = schema_}), 0);
        for (int number = 2; number <= 6'000; ++number) {
            write(others, number);
            if (number % 100 == 0) {
                sync_wait(from.ack_many(sync_wait(from.claim_many(100))));
            }
        }
        other_.sql("COMMIT");
        const auto slowest = sync_wait(from.try_claim());
        ASSERT_TRUE(slowest);
        EXPECT_EQ(slowest->payload(), "0");
    }

    template <class Handle, class Write>
    void expect_all(const Handle& from, Write write) const
    {
        sync_wait(from.try_claim()); // makes the tables
        std::atomic<int> done = 0;
        std::vector<std::thread> workers;
        for (int iteration = 0; iteration != 3; ++iteration) {
            workers.emplace_back([&] { work(from, done); });
        }
        write_late(write);
        for (std::thread& worker : workers) {
            worker.join();
        }
        EXPECT_EQ(done, writer_count * transactions * together);
    }
};

void enqueue_number(const postgres::outbox& to, int number)
{
    to.enqueue("q", std::to_string(number));
}

void publish_number(const postgres::outbox& to, int number)
{
    to.publish("group " + std::to_string(number), std::to_string(number));
}

TEST_F(PostgresMarks, HideNoJob)
{
    expect_all(db_.queue("q"), enqueue_number);
}

TEST_F(PostgresMarks, HideNoMessage)
{
    expect_all(db_.transport(), publish_number);
}

TEST_F(PostgresMarks, HideNoJobOfALongTransaction)
{
    expect_the_slowest(db_.queue("q"), enqueue_number);
}

TEST_F(PostgresMarks, HideNoMessageOfALongTransaction)
{
    expect_the_slowest(db_.transport(), publish_number);
}

/// Its snapshot shows a watermark that still covers the priority.
TEST_F(PostgresMarks, HideNoJobOfATransactionWithAnOldSnapshot)
{
    const queue jobs = db_.queue("q");
    const auto pass_jobs = [&](std::int64_t priority) {
        for (int round = 0; round != 8; ++round) {
            sync_wait(
                jobs.enqueue_many(std::vector<new_job>(50, new_job{"1", {.priority = priority}})));
            sync_wait(jobs.ack_many(sync_wait(jobs.claim_many(50))));
        }
    };
    pass_jobs(1);
    other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
    pass_jobs(9);
    postgres::outbox(other_.handle(), {.schema = schema_}).enqueue("q", "2", {.priority = 5});
    other_.sql("COMMIT");
    EXPECT_TRUE(sync_wait(jobs.try_claim()));
}

TEST_F(PostgresMarks, KeepTheOrderOfRandomPriorities)
{
    const queue jobs = db_.queue("q");
    std::minstd_rand random(7); // NOLINT(cert-msc51-cpp): the same in each run
    std::set<std::pair<std::int64_t, std::int64_t>> expected; // by negated priority and id
    for (int round = 0; round != 300; ++round) {
        const std::uint64_t spread = round % 100 < 50 ? 7 : 100'000;
        std::vector<new_job> added;
        for (std::uint64_t count = random() % 40; count != 0; --count) {
            added.push_back({"1", {.priority = static_cast<std::int64_t>(random() % spread) - 3}});
        }
        const std::vector<enqueued_job> ids = sync_wait(jobs.enqueue_many(added));
        for (std::size_t index = 0; index != ids.size(); ++index) {
            expected.emplace(-*added[index].options().priority, ids[index].id);
        }
        const std::size_t count = 1 + random() % 44;
        std::vector<job> claimed = sync_wait(jobs.claim_many_within(0s, count));
        ASSERT_EQ(claimed.size(), std::min(count, expected.size()));
        auto next = expected.begin();
        for (job& held : claimed) {
            ASSERT_EQ(held.id(), next->second);
            const bool is_given_back = random() % 10 == 0;
            EXPECT_TRUE(sync_wait(is_given_back ? held.release() : held.ack()));
            next = is_given_back ? std::next(next) : expected.erase(next);
        }
    }
}

TEST_F(PostgresMarks, AreRemovedWithTheirQueue)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const queue jobs = db.queue("q");
    sync_wait(jobs.enqueue_many(std::vector<new_job>(200, new_job{"1"})));
    sync_wait(jobs.ack_many(sync_wait(jobs.claim_many(200))));
    const std::string count = "SELECT count(*) FROM \"" + schema_ + "\".skein_watermarks";
    EXPECT_EQ(other_.sql(count), "1");
    time->advance(25h);
    sync_wait(db.maintain_once());
    EXPECT_EQ(other_.sql(count), "0");
}

TEST_F(PostgresMarks, LogTheTransactionThatHoldsThemBackOnceAMinute)
{
    std::atomic<int> lines = 0;
    const std::string process = "server process " + other_.sql("SELECT pg_backend_pid()") + ' ';
    const auto log = [&](log_level, std::string_view text) {
        lines += text.find(process) != std::string_view::npos ? 1 : 0;
    };
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const auto db = open({.log = log, .clock = time});
    const queue jobs = db.queue("q");
    const auto work = [&] {
        for (int round = 0; round != 6; ++round) {
            sync_wait(jobs.enqueue_many(std::vector<new_job>(200, new_job{"1"})));
            sync_wait(jobs.ack_many(sync_wait(jobs.claim_many(200))));
        }
    };
    work();
    other_.sql("BEGIN");
    enqueue_number(postgres::outbox(other_.handle(), {.schema = schema_}), 0);
    support::plain_server_connection(server_).sql("DO $$ BEGIN FOR n IN 1 .. 1000 LOOP PERFORM "
                                                  "pg_current_xact_id(); COMMIT; END LOOP; END $$");
    work();
    EXPECT_EQ(lines, 1);
    time->advance(1min);
    work();
    EXPECT_EQ(lines, 2);
    other_.sql("ROLLBACK");
}

TEST_F(PostgresMarks, HorizonFromAnotherServerHidesNoRequest)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const queue jobs = db.queue("q");
    for (const auto step : {0s, 1s}) { // without a sweep in between, and with one
        const std::int64_t first = sync_wait(jobs.enqueue("1")).id;
        const std::int64_t second = sync_wait(jobs.enqueue("2", {.after = {first}})).id;
        job held = sync_wait(jobs.try_claim()).value();
        other_.sql("UPDATE \"" + schema_ + "\".skein_sweeps SET horizon = 3e9");
        sync_wait(held.ack());
        time->advance(step);
        held = sync_wait(jobs.try_claim()).value();
        EXPECT_EQ(held.id(), second);
        sync_wait(held.ack());
    }
}

TEST_F(PostgresMarks, JobBelowAWrongWatermarkIsClaimableAfterAMinute)
{
    const auto time = std::make_shared<skein::testing::manual_clock>(clock::wall_time(1000s));
    const database db = open({.clock = time});
    const queue jobs = db.queue("q");
    sync_wait(jobs.enqueue("1"));
    sync_wait(sync_wait(jobs.claim()).ack());
    sync_wait(jobs.enqueue("2"));
    other_.sql("INSERT INTO \"" + schema_ +
               "\".skein_watermarks VALUES ('queue q', '{}')"
               " ON CONFLICT (list) DO UPDATE SET ranges = '{}'");
    EXPECT_FALSE(sync_wait(jobs.try_claim()));
    time->advance(60s);
    EXPECT_TRUE(sync_wait(jobs.try_claim()));
}

TEST_F(PostgresMarks, HideNoGroupThatWasParkedWhileTheClockWasBehind)
{
    const clock::wall_time now(5'000'000'000s); // later than the server's own
    const auto time = std::make_shared<skein::testing::manual_clock>(now);
    const database db = open({.clock = time});
    sync_wait(db.transport().publish("g", "1"));
    message held = sync_wait(db.transport().claim());
    other_.sql("SET search_path = \"" + schema_ +
               "\"; DELETE FROM skein_watermarks;"
               "INSERT INTO skein_watermarks VALUES ('transport harel_',"
               " skein_ranges(skein_range(NULL, '{10}'), skein_range('{10,5000000000}', NULL)))");
    time->set_wall(now - 24h);
    EXPECT_TRUE(sync_wait(held.nack(10s)));
    time->set_wall(now);
    EXPECT_TRUE(sync_wait(db.transport().try_claim()));
}

TEST_F(PostgresMarks, HideNoRequestThatIsCommittedAfterLaterSweeps)
{
    // Later than the server's time. The test ends before the next full sweep.
    const auto time =
        std::make_shared<skein::testing::manual_clock>(clock::wall_time{100'000'000min});
    const database timed = open({.clock = time});
    const queue jobs = timed.queue("q");
    const std::int64_t first = sync_wait(timed.queue("other").enqueue("1")).id;
    other_.sql("SET search_path TO \"" + schema_ + "\"; SELECT skein_claim('other', 'w')");
    const std::vector dependencies{first};
    sync_wait(jobs.enqueue("1", {.after = dependencies}));

    for (const std::string& call :
         {"skein_ack(" + std::to_string(first) + ", 'w', 1)",
          std::string("skein_enqueue('q', '1', concurrency_key => 'k')")}) {
        other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT " + call);
        for (int second = 0; second != 3; ++second) {
            time->advance(1s);
            EXPECT_FALSE(sync_wait(jobs.try_claim()));
        }
        other_.sql("COMMIT");
        time->advance(1s);
        EXPECT_TRUE(sync_wait(sync_wait(jobs.try_claim()).value().ack())) << call;
    }
}

TEST_F(PostgresMarks, HideNoLateJobFromTheDropsOfAFullQueue)
{
    const queue jobs = db_.queue("q");
    sync_wait(jobs.try_claim()); // makes the tables
    other_.sql("SET search_path TO \"" + schema_ + R"(";
        SELECT skein_replace_settings('q', '{"max_jobs": 2, "when_full": "drop_oldest"}'))");
    const std::int64_t late = std::stoll(other_.sql("BEGIN; SELECT skein_enqueue('q', '1')"));
    for (int count = 0; count != 5; ++count) {
        sync_wait(jobs.enqueue("1"));
    }
    other_.sql("COMMIT");
    sync_wait(jobs.enqueue("1"));
    EXPECT_FALSE(sync_wait(jobs.find(late)));
    EXPECT_EQ(sync_wait(jobs.counts()).pending, 2U);
}

TEST_F(PostgresMarks, HideNoUsageAfterARestoreFromAServerWithHigherTransactionIds)
{
    const queue jobs = db_.queue("q");
    sync_wait(jobs.try_claim()); // makes the tables
    other_.sql("SET search_path TO \"" + schema_ + R"(";
        SELECT skein_replace_settings('q', '{"max_jobs": 1, "when_full": "refuse"}');
        UPDATE skein_usage SET transaction_id = 3e9, horizon = 3e9)");
    other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT skein_enqueue('q', '1'); COMMIT");
    EXPECT_THROW(sync_wait(jobs.enqueue("2")), error);
}

} // namespace
