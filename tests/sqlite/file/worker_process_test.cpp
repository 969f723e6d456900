#include "support/child_process.hpp"
#include "support/plain_connection.hpp"
#include "support/skein_process.hpp"
#include "support/tables.hpp"
#include "support/temporary_directory.hpp"

#include <skein/schema.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace skein;
using support::child;
using support::plain_connection;

constexpr int job_count = 3'000;

constexpr int worker_kills = 16;

constexpr std::size_t worker_processes = 3;

void stop(support::child_process& worker)
{
    worker.request_stop();
    EXPECT_EQ(worker.wait(), 0);
}

/// Starts a worker, whose first argument is its concurrency; returns once it works.
child start_worker(const std::string& verb, const std::filesystem::path& path,
                   const std::vector<std::string>& arguments)
{
    child worker = support::start_process(verb, path, arguments);
    EXPECT_EQ(worker->read_line(), "ready");
    return worker;
}

class WorkerProcesses : public ::testing::Test {
protected:
    WorkerProcesses()
    {
        file_.sql("PRAGMA journal_mode = WAL; BEGIN IMMEDIATE");
        support::create(file_, {schema::tables::main});
        file_.sql("CREATE TABLE runs (job INTEGER NOT NULL, attempt INTEGER NOT NULL);"
                  "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
                  std::to_string(job_count) +
                  ") INSERT INTO _honker_live (queue, payload, max_attempts)"
                  " SELECT 'q', i, 1000000 FROM n; COMMIT");
    }

    [[nodiscard]] child start(int lease_in_seconds = 1) const
    {
        return start_worker("worker.jobs", path_, {"8", std::to_string(lease_in_seconds)});
    }

    [[nodiscard]] int count(const std::string& query) const
    {
        return std::stoi(file_.value("SELECT count(*) FROM " + query));
    }

    /// Waits for this many more runs, or for the end.
    void wait_for_runs(int more) const
    {
        const int target_runs = std::min(count("runs") + more, job_count);
        while (count("runs") < target_runs) {
            std::this_thread::yield();
        }
    }

    void wait_for_the_last_job() const
    {
        while (count("_honker_live") != 0) {
            std::this_thread::yield();
        }
    }

    support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
    plain_connection file_{path_};
};

TEST_F(WorkerProcesses, RunTheJobsOfAKilledWorkerAgainAndLoseNone)
{
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    std::vector<child> workers;
    for (std::size_t iteration = 0; iteration < worker_processes; ++iteration) {
        workers.push_back(start());
    }
    for (int iteration = 0; iteration < worker_kills; ++iteration) {
        child& victim = workers[chance() % worker_processes];
        wait_for_runs(static_cast<int>(1 + chance() % 100));
        victim->kill();
        victim = start();
    }
    wait_for_the_last_job();
    for (const auto& worker : workers) {
        stop(*worker);
    }
    EXPECT_EQ(file_.value("SELECT count(DISTINCT job) FROM runs"), std::to_string(job_count));
    EXPECT_EQ(file_.value("SELECT max(attempt) > 1 FROM runs"), "1") << "nobody held a job";
    EXPECT_EQ(count("_honker_results"), job_count);
    EXPECT_EQ(count("_honker_dead"), 0);
    EXPECT_EQ(file_.value("PRAGMA integrity_check"), "ok");
}

TEST_F(WorkerProcesses, GiveBackEverythingWhenTheyAreStopped)
{
    for (int iteration = 0; iteration < 5; ++iteration) {
        const auto worker = start(3600); // a lease that lapsed would let its job run twice
        wait_for_runs(20);
        stop(*worker);
        EXPECT_EQ(count("_honker_live WHERE state != 'pending'"), 0);
    }
    EXPECT_EQ(file_.value("SELECT count(*) = count(DISTINCT job) FROM runs"), "1");
    EXPECT_EQ(count("runs") + count("_honker_live"), job_count);
}

class MessageWorkerProcesses : public ::testing::Test {
protected:
    static constexpr int groups = 4;

    static constexpr int each_has = 40;

    MessageWorkerProcesses()
    {
        file_.sql("PRAGMA journal_mode = WAL; BEGIN IMMEDIATE");
        support::create(file_, {schema::tables::transport});
        file_.sql("CREATE TABLE handled (place INTEGER PRIMARY KEY, grp TEXT, payload TEXT,"
                  " is_alone INTEGER, done INTEGER DEFAULT 0); COMMIT");
    }

    /// Appends, as another program would.
    void publish(const std::string& group, const std::string& payload) const
    {
        file_.sql("INSERT INTO harel_transport_messages (group_id, event) VALUES ('" + group +
                  "', '" + payload +
                  "'); INSERT OR IGNORE INTO harel_transport_groups (group_id)"
                  " VALUES ('" +
                  group + "')");
    }

    [[nodiscard]] child start() const { return start_worker("worker.messages", path_, {"8"}); }

    void wait_for_the_last_message() const
    {
        while (file_.value("SELECT count(*) FROM harel_transport_messages") != "0") {
            std::this_thread::yield();
        }
    }

    support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
    plain_connection file_{path_};
};

TEST_F(MessageWorkerProcesses, KeepTheOrderOfGroupsWhoseMessagesAreMovedAway)
{
    file_.sql("BEGIN IMMEDIATE");
    for (int number = 0; number < groups * each_has; ++number) {
        publish("g" + std::to_string(number % groups), std::to_string(number));
    }
    file_.sql("COMMIT");
    const auto first = start();
    const auto second = start();
    wait_for_the_last_message();
    stop(*first);
    stop(*second);
    EXPECT_EQ(file_.value("SELECT count(*) || ' ' || min(is_alone) FROM handled"),
              std::to_string(groups * each_has) + " 1");
    EXPECT_EQ(file_.value("SELECT count(*) FROM handled a JOIN handled b ON b.grp = a.grp"
                          " AND b.place > a.place"
                          " WHERE CAST(b.payload AS INTEGER) < CAST(a.payload AS INTEGER)"),
              "0");
    EXPECT_EQ(file_.value("SELECT count(*) FROM _honker_dead WHERE payload % 3 = 0"
                          " AND last_error = 'a multiple of three'"),
              std::to_string((groups * each_has + 2) / 3));
}

TEST_F(MessageWorkerProcesses, AreNotAllKilledByOneMessage)
{
    publish("g", "deadly");
    publish("g", "1");
    for (int attempt = 0; attempt < 2; ++attempt) {
        EXPECT_NE(start()->wait(), 0);
        file_.sql("UPDATE harel_transport_messages SET lock_expiry = 1 WHERE locked_by IS NOT NULL;"
                  "UPDATE handled SET done = 1"); // as when the lease has run out
    }
    const auto last = start();
    wait_for_the_last_message();
    stop(*last);
    EXPECT_EQ(file_.value("SELECT group_concat(payload, ' ') FROM handled"), "deadly deadly 1");
    EXPECT_EQ(file_.value("SELECT payload || ' ' || attempts || ' ' || last_error"
                          " FROM _honker_dead"),
              "\"deadly\" 2 max attempts exceeded: its worker died, or lost its lease");
}

void expect_only_the_crashing_job_to_die(const char* concurrency, const char* prefetch,
                                         int max_attempts)
{
    const support::temporary_directory directory;
    const std::filesystem::path path = directory / "test.db";
    const auto work = [&](int restarts) {
        return support::start_process(
                   "worker.crash", path,
                   {std::to_string(restarts), concurrency, prefetch, std::to_string(max_attempts)})
            ->wait();
    };
    int crashes = 0;
    while (crashes < 10 && work(crashes) < 0) {
        ++crashes;
    }
    EXPECT_EQ(crashes, max_attempts);
    const plain_connection file(path);
    EXPECT_EQ(file.value("SELECT count(*) FROM _honker_live"), "0");
    EXPECT_EQ(file.value("SELECT payload, last_error FROM _honker_dead"),
              "4|max attempts exceeded: its worker died, or lost its lease");
}

TEST(WorkerThatCrashes, LosesOnlyTheJobThatCrashesIt)
{
    expect_only_the_crashing_job_to_die("10", "0", 3);
}

TEST(WorkerThatCrashes, LosesNoOtherJobOfTheBatch)
{
    for (const int max_attempts : {1, 2, 3}) {
        expect_only_the_crashing_job_to_die("1", "batches", max_attempts);
    }
}

TEST(WorkerThatCrashes, LosesNoJobThatItHasPrefetched)
{
    for (const int max_attempts : {1, 2, 3}) {
        expect_only_the_crashing_job_to_die("1", "20", max_attempts);
    }
}

} // namespace
