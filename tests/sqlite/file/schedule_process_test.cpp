#include "support/asio.hpp"
#include "support/child_process.hpp"
#include "support/operation.hpp"
#include "support/other_process.hpp"
#include "support/plain_connection.hpp"
#include "support/run_coroutine.hpp"
#include "support/skein_process.hpp"
#include "support/tables.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <set>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::child;
using support::plain_connection;
using support::run_coroutine;

constexpr std::size_t scheduler_processes = 4;

constexpr int schedule_count = 5;

constexpr int moments = 60;

constexpr int first_second = 1'000'000'000;

/// Schedulers in several processes, whose wall clocks are put forward together.
class SchedulersUnderKills : public ::testing::Test {
protected:
    SchedulersUnderKills()
    {
        file_.sql("PRAGMA journal_mode = WAL");
        support::create(file_, {schema::tables::main});
        for (int index = 0; index < schedule_count; ++index) {
            add("_honker_scheduler_tasks", "name, queue, cron_expr, payload, next_fire_at",
                "'shared " + std::to_string(index) + "', 'shared " + std::to_string(index) +
                    "', '@every1s', 'null', " + std::to_string(first_second + 1));
            add("_skein_schedules",
                "name, queue, cron_expr, payload, priority, next_fire_at, enabled, max_attempts,"
                " missed, grace_s, overlap",
                "'own " + std::to_string(index) + "', 'own " + std::to_string(index) +
                    "', 'CRON_TZ=UTC * * * * * *', 'null', 0, " + std::to_string(first_second + 1) +
                    ", 1, 3, 'all', 60, 'allow'");
        }
        for (auto& worker_process : all_) {
            worker_process = start(first_second);
        }
    }

    void add(const std::string& table, const std::string& columns, const std::string& values) const
    {
        file_.sql("INSERT INTO " + table + " (" + columns + ") VALUES (" + values + ")");
    }

    [[nodiscard]] child start(int second) const
    {
        return support::start_process("schedule.serve", path_, {std::to_string(second)});
    }

    /// The numbers of the jobs that the schedules have enqueued, each once.
    [[nodiscard]] std::string jobs_of_each() const
    {
        return file_.value("SELECT group_concat(DISTINCT jobs) FROM"
                           " (SELECT count(*) AS jobs FROM _honker_live GROUP BY queue)");
    }

    support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
    plain_connection file_{path_};
    std::array<child, scheduler_processes> all_;
};

TEST_F(SchedulersUnderKills, GiveEachOccurrenceItsJobExactlyOnce)
{
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    int second = first_second;
    for (int occurrence = 1; occurrence <= moments; ++occurrence) {
        second += 1;
        for (const auto& worker_process : all_) {
            worker_process->write_line(std::to_string(second));
        }
        // Kills one just before all of them tick, or after another has.
        const std::size_t victim = chance() % scheduler_processes;
        const bool is_late = chance() % 2 == 0;
        if (is_late) {
            EXPECT_EQ(all_[(victim + 1) % scheduler_processes]->read_line(), "served");
        }
        all_[victim]->kill();
        for (std::size_t index = 0; index < scheduler_processes; ++index) {
            if (index != victim && !(is_late && index == (victim + 1) % scheduler_processes)) {
                ASSERT_EQ(all_[index]->read_line(), "served");
            }
        }
        ASSERT_EQ(jobs_of_each(), std::to_string(occurrence));
        all_[victim] = start(second);
    }
    EXPECT_EQ(file_.value("SELECT count(*) FROM _honker_live"),
              std::to_string(2 * schedule_count * moments));
    EXPECT_EQ(file_.value("PRAGMA integrity_check"), "ok");
}

TEST_F(SchedulersUnderKills, ManuallyEnqueuedJobsExistOnceTheirIdsAreReturned)
{
    std::set<std::string> told;
    std::mt19937 chance(2); // NOLINT(cert-msc51-cpp): the same in each run
    for (int kill = 0; kill < 10; ++kill) {
        support::child_process& victim = *all_.front();
        for (int index = 0; index < 50; ++index) {
            victim.write_line(index % 2 == 0 ? "run own 1" : "run shared 1");
        }
        const std::size_t count = chance() % 40;
        for (std::size_t iteration = 0; iteration < count; ++iteration) {
            told.insert(victim.read_line().value());
        }
        for (const std::string& line : last_words_of(victim)) {
            told.insert(line);
        }
        all_.front() = start(first_second);
    }
    for (const std::string& line : told) {
        ASSERT_EQ(file_.value("SELECT count(*) FROM _honker_live WHERE id = " + line), "1");
    }
    const int jobs = std::stoi(file_.value("SELECT count(*) FROM _honker_live"));
    EXPECT_LE(jobs, static_cast<int>(told.size()) + 10) << "one for each kill, at most";
    EXPECT_EQ(file_.value("SELECT count(*) FROM _skein_schedules JOIN _skein_scheduled_jobs AS last"
                          " USING (name) WHERE name = 'own 1' AND _skein_schedules.last_job ="
                          " last.last_job AND last.last_job = (SELECT max(id) FROM _honker_live"
                          " WHERE queue = 'own 1')"),
              "1")
        << "the job and the note of it are one commit";
    EXPECT_EQ(file_.value("SELECT min(next_fire_at) = max(next_fire_at) FROM _skein_schedules"),
              "1");
}

/// A program that knows only the format, and ticks as its functions do.
TEST(SchedulerBesideAnotherProgram, ServesForeignSchedulesAndRepeatsNoOccurrence)
{
    const support::temporary_directory directory;
    const std::filesystem::path path = directory / "test.db";
    asio::io_context context;
    std::optional<database> db(std::in_place, path,
                               database_options{.durability = durability::off});
    run_coroutine(context, db->queue("q").enqueue("null"));
    run_coroutine(context, db->scheduler().add("s", "q", "0 0 1 1 *", "null"));
    db.reset(); // no descriptor of the file is open at the fork
    support::other_process other(path);

    // What it has ticked is not ticked again.
    other.sql("BEGIN IMMEDIATE");
    other.sql("UPDATE _honker_scheduler_tasks SET next_fire_at = unixepoch() + 3600");
    other.sql("INSERT INTO _honker_live (queue, payload) VALUES ('q', '1')");
    other.sql("COMMIT");
    db.emplace(path);
    support::operation<void> running(context, db->scheduler().run());
    EXPECT_GT(run_coroutine(context, db->scheduler().next_due()),
              std::chrono::system_clock::now() + 30min);
    EXPECT_EQ(other.sql("SELECT count(*) FROM _honker_live").front(), "2");

    // Schedules that it registers are served here.
    other.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
              " VALUES ('t', 'theirs', '@every1h', 'null', unixepoch() - 1)");
    const job claimed_job = run_coroutine(context, db->queue("theirs").claim());
    EXPECT_EQ(claimed_job.payload(), "null");
}

} // namespace
