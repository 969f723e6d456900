#include "support/asio.hpp"
#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/skein_process.hpp"
#include "support/tables.hpp"
#include "support/temporary_directory.hpp"

#include <skein/schema.hpp>
#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::child;
using support::plain_connection;

constexpr int claimer_kills = 40;

constexpr std::size_t claimer_processes = 4;

constexpr int jobs_to_do = 10'000;

constexpr const char* claimers = "4"; // in each process

/// Workers in processes that are killed while they work.
class QueueUnderKills : public ::testing::Test {
protected:
    QueueUnderKills()
    {
        file_.sql("PRAGMA journal_mode = WAL; BEGIN IMMEDIATE");
        support::create(file_, {schema::tables::main});
        file_.sql("CREATE TABLE account (job INTEGER NOT NULL, attempt INTEGER NOT NULL);"
                  "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
                  std::to_string(jobs_to_do) +
                  ") INSERT INTO _honker_live (queue, payload, max_attempts)"
                  " SELECT 'q', i, 1000000 FROM n; COMMIT");
    }

    [[nodiscard]] child start_worker() const
    {
        return support::start_process("queue.work", path_, {claimers});
    }

    [[nodiscard]] bool is_anything_left() const
    {
        return file_.value("SELECT count(*) FROM _honker_live") != "0";
    }

    support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
    plain_connection file_{path_};
};

TEST_F(QueueUnderKills, EveryJobIsFinishedExactlyOnceAndNoneIsLost)
{
    const int killed = support::kill_at_random(claimer_processes, claimer_kills, 100,
                                               [&] { return start_worker(); });
    while (is_anything_left()) { // the last process may have been killed
        rest_of(*start_worker());
    }
    EXPECT_GT(killed, claimer_kills / 2);
    EXPECT_EQ(file_.value("SELECT count(*) || ' ' || count(DISTINCT job) FROM account"),
              "10000 10000");
    EXPECT_EQ(file_.value("SELECT max(attempt) > 1 FROM account"), "1") << "nobody held a job";
    EXPECT_EQ(file_.value("SELECT count(*) FROM _honker_dead"), "0");
    EXPECT_EQ(file_.value("PRAGMA integrity_check"), "ok");
}

TEST(CheckpointsUnderKills, LetTheNextWorkerGoOnWhereTheLastOneWas)
{
    const support::temporary_directory directory;
    const support::plain_connection file(directory / "test.db");
    file.sql("PRAGMA journal_mode = WAL");
    support::create(file, {schema::tables::main});
    file.sql("INSERT INTO _honker_live (queue, payload) VALUES ('q', '1')");

    int done = 0;
    for (int attempt = 1; attempt <= 2; ++attempt) {
        const support::child worker = support::start_process("queue.count", directory / "test.db");
        const int begin = std::stoi(worker->read_line().value());
        EXPECT_GE(begin, done);
        EXPECT_LE(begin, done + 1) << "at most one was saved and not told";
        for (int iteration = 0; iteration < 20; ++iteration) {
            done = std::stoi(worker->read_line().value());
        }
        for (const std::string& line : last_words_of(*worker)) {
            done = std::stoi(line);
        }
    }
    EXPECT_GE(done, 40);
    EXPECT_EQ(file.value("SELECT attempts FROM _honker_live"), "2");
}

/// Far more than the seconds that it takes: only what never happens takes that long.
constexpr std::chrono::minutes patience{2};

/// A process that works on a thread of its own, beside one that the test can kill.
class KilledInItsLastAttempt : public ::testing::Test {
protected:
    ~KilledInItsLastAttempt() override { context_.stop(); }

    template <class Result>
    std::future<Result> start(asio::awaitable<Result> work)
    {
        return asio::co_spawn(context_, std::move(work), asio::use_future);
    }

    /// Handles a job of the idle worker, which runs until the context stops.
    asio::awaitable<void> tell(job& taken)
    {
        if (!std::exchange(is_told_, true)) {
            next_.set_value(taken.id());
        }
        co_return;
    }

    std::promise<std::int64_t> next_;
    bool is_told_ = false;
    support::temporary_directory directory_;
    asio::io_context context_;
    database db_{directory_ / "test.db", {.durability = durability::off}};
    queue queue_ = db_.queue("q");
    asio::executor_work_guard<asio::io_context::executor_type> working_{context_.get_executor()};
    std::jthread thread_{[this] { context_.run(); }};
};

/// From the kill on, only time acts on the job.
TEST_F(KilledInItsLastAttempt, AJobDiesAndItsScheduleGoesOn)
{
    const scheduler schedules = db_.scheduler();
    start(schedules.add("s", "q", "@every 1s", "null",
                        {.max_attempts = 1, .overlap = overlap_policy::skip}))
        .get();
    start(schedules.run());
    const support::child worker = support::start_process("queue.hang", directory_ / "test.db");
    const std::int64_t lost = std::stoll(worker->read_line().value());

    start(skein::run(queue_, [this](job& taken) { return tell(taken); }));
    std::future<std::optional<job_end>> waiting = start(db_.results().wait_within(patience, lost));
    worker->kill();

    const std::optional<job_end> end = waiting.get();
    ASSERT_TRUE(end && end->died_at);
    EXPECT_EQ(end->last_error, "max attempts exceeded: its worker died, or lost its lease");
    std::future<std::int64_t> next = next_.get_future();
    ASSERT_EQ(next.wait_for(patience), std::future_status::ready);
    EXPECT_GT(next.get(), lost);
}

/// Jobs with keys, and pauses, across several processes.
class KeysAcrossProcesses : public ::testing::Test {
protected:
    [[nodiscard]] child start(const std::string& verb,
                              const std::vector<std::string>& more = {}) const
    {
        return support::start_process(verb, path_, more);
    }

    [[nodiscard]] int number(const std::string& query) const
    {
        return std::stoi(file_.value(query));
    }

    support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
    plain_connection file_{path_};
};

TEST_F(KeysAcrossProcesses, OneOfManyEnqueuesCreatesAUniqueJob)
{
    std::vector<child> all;
    for (int iteration = 0; iteration < 4; ++iteration) {
        all.push_back(start("queue.enqueue_unique", {"8"}));
    }
    support::let_go(all);
    const std::map<std::string, int> said = support::said_by(all);
    const std::string id = file_.value("SELECT id FROM _honker_live");
    EXPECT_EQ(said, (std::map<std::string, int>{{"created " + id, 1}, {"skipped " + id, 31}}));
}

/// The payload is the key. A trigger counts the running jobs of a key whenever one starts.
class LimitsUnderKills : public KeysAcrossProcesses {
protected:
    static constexpr int jobs = 2'000;

    static constexpr int keys = 20;

    static constexpr int kills = 20;

    static constexpr std::size_t processes = 4;

    LimitsUnderKills()
    {
        enqueue_all();
        file_.sql("CREATE TABLE account (job INTEGER NOT NULL, attempt INTEGER NOT NULL);"
                  "CREATE TABLE too_many (key, running);"
                  "CREATE TRIGGER watch AFTER UPDATE OF state ON _honker_live"
                  " WHEN NEW.state = 'processing' BEGIN INSERT INTO too_many"
                  " SELECT payload, count(*) FROM _honker_live WHERE state = 'processing'"
                  " AND queue = 'q' AND payload = NEW.payload GROUP BY payload"
                  " HAVING count(*) > 1 + payload % 3; END");
    }

    [[nodiscard]] child start_worker() const { return start("queue.work", {"4"}); }

    [[nodiscard]] bool is_anything_left() const
    {
        return number("SELECT count(*) FROM _honker_live") != 0;
    }

    void enqueue_all()
    {
        support::manual_database writer(path_);
        std::vector<std::string> texts;
        for (int index = 0; index < keys; ++index) {
            texts.push_back(std::to_string(index));
        }
        std::vector<new_job> requests;
        for (int index = 0; index < jobs; ++index) {
            const std::string& key = texts[static_cast<std::size_t>(index % keys)];
            enqueue_options options{.max_attempts = 1'000'000};
            options.concurrency.key = key;
            options.concurrency.limit = 1 + index % keys % 3;
            requests.emplace_back(key, options);
        }
        static_cast<void>(writer.run(writer.database().queue("q").enqueue_many(requests)));
        file_.sql("UPDATE _honker_live SET run_at = 100 WHERE run_at > 100 AND state = 'pending'");
    }
};

TEST_F(LimitsUnderKills, NoKeyExceedsItsLimitOrGetsStuck)
{
    // The other workers may use up the jobs while a victim starts or waits for the file. More jobs
    // are then added, until enough workers have been killed at work.
    int enqueued = 0;
    for (int killed = 0; killed <= kills / 2 && !HasFailure();) {
        if (enqueued != 0) {
            enqueue_all();
        }
        enqueued += jobs;
        killed += support::kill_at_random(processes, kills, 40, [&] { return start_worker(); });
        for (int iteration = 0; iteration < 3 && is_anything_left();
             ++iteration) { // the last process may have been killed
            rest_of(*start_worker());
        }
        EXPECT_EQ(number("SELECT count(*) FROM account"), enqueued);
        EXPECT_EQ(number("SELECT count(DISTINCT job) FROM account"), enqueued);
    }
    EXPECT_EQ(number("SELECT max(attempt) > 1 FROM account"), 1) << "nobody held a job";
    EXPECT_THAT(file_.sql("SELECT * FROM too_many"), ::testing::IsEmpty());
    EXPECT_EQ(number("SELECT (SELECT count(*) FROM _skein_limited_jobs)"
                     " + (SELECT count(*) FROM _skein_concurrency_keys)"),
              0);
    EXPECT_EQ(file_.value("PRAGMA integrity_check"), "ok");
}

/// A queue so large that pausing and resuming it take many slices.
class PausesUnderKills : public KeysAcrossProcesses {
protected:
    static constexpr int jobs = 20'000;

    PausesUnderKills()
    {
        const std::vector<new_job> requests(jobs, {"1"});
        static_cast<void>(db_.run(queue_.enqueue_many(requests)));
        EXPECT_TRUE(db_.run(queue_.pause()));
        EXPECT_TRUE(db_.run(queue_.resume()));
    }

    [[nodiscard]] int held() const { return number("SELECT count(*) FROM _skein_paused_jobs"); }

    /// Kills it once fewer, or more, than this many jobs are set aside.
    template <class Condition>
    void kill_amidst(const std::string& verb, Condition&& is_under_way) const
    {
        const child process = start(verb);
        while (!is_under_way(held())) {
        }
        process->kill();
    }

    /// Claims and acknowledges every job it gets.
    int work_off()
    {
        int done = 0;
        for (std::vector<job> claimed_jobs = claim(); !claimed_jobs.empty();
             claimed_jobs = claim()) {
            for (const bool is_ours : db_.run(queue_.ack_many(claimed_jobs))) {
                done += is_ours ? 1 : 0;
            }
        }
        return done;
    }

    std::vector<job> claim() { return db_.run(queue_.claim_many_within(0s, 1000)); }

    support::manual_database db_{path_};
    queue queue_ = db_.database().queue("q");
};

TEST_F(PausesUnderKills, APauseThatWasKilledHolds)
{
    kill_amidst("queue.pause", [](int held) { return held > jobs / 4; });
    ASSERT_LT(held(), jobs) << "it was too fast";

    EXPECT_TRUE(db_.run(queue_.is_paused()));
    EXPECT_EQ(work_off(), 0);
    EXPECT_FALSE(db_.run(queue_.pause())); // goes on
    EXPECT_EQ(held(), jobs);

    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_EQ(work_off(), jobs);
    EXPECT_EQ(held(), 0);
}

TEST_F(PausesUnderKills, AResumeThatWasKilledGivesAllJobsBack)
{
    EXPECT_TRUE(db_.run(queue_.pause()));
    kill_amidst("queue.resume", [](int held) { return held < jobs - jobs / 4; });
    ASSERT_GT(held(), 0) << "it was too fast";

    EXPECT_FALSE(db_.run(queue_.is_paused()));
    EXPECT_EQ(work_off(), jobs);
    EXPECT_EQ(held(), 0);
    EXPECT_EQ(file_.value("PRAGMA integrity_check"), "ok");
}

} // namespace
