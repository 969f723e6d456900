#include "support/running_queue.hpp"

#include <sqlite3.h>

#include <filesystem>

namespace {

using namespace std::chrono_literals;
using skein::support::statement_counter;

class Idle : public skein::support::running_queue {
protected:
    void tick(int times)
    {
        for (int iteration = 0; iteration < times; ++iteration) {
            db_.advance(1ms);
        }
    }
};

/// The file system's data about the database files. The files are not opened: closing one would
/// release this process's locks on it.
struct footprint {
    explicit footprint(const std::filesystem::path& path)
    {
        for (const char* suffix : {"", "-wal", "-journal"}) {
            const std::filesystem::path file = path.string() + suffix;
            if (std::filesystem::exists(file)) {
                sizes.push_back(std::filesystem::file_size(file));
                times.push_back(std::filesystem::last_write_time(file));
            }
        }
    }
    bool operator==(const footprint&) const = default;

    std::vector<std::uintmax_t> sizes;
    std::vector<std::filesystem::file_time_type> times;
};

TEST_F(Idle, DatabaseWithWaitersWritesNothing)
{
    publish("leased");
    const auto held = db_.run(queue_.claim());
    std::vector<skein::support::operation<skein::message>> waiting;
    for (int iteration = 0; iteration < 10; ++iteration) {
        waiting.push_back(start_claim());
    }
    waiting.push_back(start_claim({.min_priority = 3}));
    db_.settle();
    const footprint before(db_.path());
    statement_counter statements(handle_);
    tick(1000);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(footprint(db_.path()), before);
    EXPECT_EQ(statements.count("BEGIN"), 0u);
}

TEST_F(Idle, DatabaseChecksLessOftenUntilSomebodyCommits)
{
    const auto waiting = start_claim();
    db_.settle();
    const auto checks_in = [&](int ticks) {
        const statement_counter statements(handle_);
        tick(ticks);
        return statements.count("data_version");
    };
    EXPECT_EQ(checks_in(1000), 1000u);
    EXPECT_EQ(checks_in(100), 25u);

    other_.sql("INSERT INTO t VALUES (NULL)");
    tick(4);
    EXPECT_EQ(checks_in(100), 100u);

    tick(1000);
    const auto write = [](skein::transaction& tx) { tx.sqlite().exec("DELETE FROM t"); };
    db_.run(db_.database().transaction(write));
    EXPECT_EQ(checks_in(100), 100u) << "its own commit counts, too";
}

TEST_F(Idle, DatabaseWithWaitersTakesNoWriteLock)
{
    sqlite3_busy_timeout(other_.handle(), 0);
    auto waiting = start_claim();
    db_.settle();
    for (int iteration = 0; iteration < 100; ++iteration) {
        EXPECT_NO_THROW(other_.sql("BEGIN IMMEDIATE"));
        tick(1);
        EXPECT_NO_THROW(other_.sql("COMMIT"));
        tick(1);
    }
    statement_counter statements(handle_);
    other_.sql("INSERT INTO t VALUES (1)"); // a reason to check
    tick(10);
    EXPECT_GT(statements.count("SELECT"), 0u);
    EXPECT_EQ(statements.count("BEGIN"), 0u);
    EXPECT_FALSE(waiting.is_done());
}

class IdleWithoutReports : public skein::support::running_queue {
protected:
    IdleWithoutReports() : running_queue({.report_status = false}) {}
};

TEST_F(IdleWithoutReports, DatabaseSetsNoAlarm)
{
    EXPECT_EQ(db_.clock().alarms(), 0u);
    publish("m");
    auto message = db_.run(queue_.claim({.visibility = 30s})); // otherwise it would be renewed
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(db_.clock().alarms(), 0u);
    auto waiting = start_claim({.visibility = 30s});
    db_.settle();
    EXPECT_GT(db_.clock().alarms(), 0u);
    EXPECT_TRUE(db_.run(message.nack()));
    EXPECT_TRUE(waiting.is_done());
    EXPECT_EQ(db_.clock().alarms(), 0u);
}

TEST_F(Idle, DatabaseSetsNoAlarmOnceTheLastWaiterIsCancelled)
{
    auto first = start_claim();
    auto second = db_.start(queue_.claim_within(10s));
    db_.settle();
    first.cancel();
    db_.settle();
    EXPECT_GT(db_.clock().alarms(), 0u);
    second.cancel();
    db_.settle();
    db_.advance(2s); // when the claims would have registered
    EXPECT_EQ(db_.clock().alarms(), 0u);
}

TEST_F(Idle, DatabaseSetsNoAlarmAfterAWaitForTheLock)
{
    other_.sql("BEGIN IMMEDIATE");
    const auto publish = start_publish("m");
    db_.settle();
    EXPECT_EQ(db_.clock().alarms(), 1u);
    other_.sql("COMMIT");
    tick(5);
    EXPECT_TRUE(publish.is_done());
    EXPECT_EQ(db_.clock().alarms(), 0u);
}

TEST_F(Idle, DatabaseLetsItsContextRunOutOfWork)
{
    asio::io_context context;
    const skein::database database(context.get_executor(), db_.path());
    context.run(); // returns although the database is open
    context.restart();
    const skein::transport queue = database.transport();
    const skein::support::operation<skein::published_message> publish(context,
                                                                      queue.publish("g", "m"));
    context.run();
    EXPECT_TRUE(publish.is_done());
    context.restart();
    skein::support::operation<skein::message> claim(context, queue.claim());
    skein::support::operation<skein::message> waiting(context, queue.claim());
    context.poll();
    waiting.cancel();
    context.run();
    EXPECT_TRUE(claim.is_done());
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(Idle, DatabaseDoesNotLetItsContextRunOutOfWorkWhileSomebodyWaits)
{
    asio::io_context context;
    const skein::database database(context.get_executor(), db_.path());
    skein::support::operation<std::optional<skein::message>> claim(
        context, database.transport().claim_within(5ms));
    context.run();
    EXPECT_TRUE(claim.is_done());
}

} // namespace
