// A database on a small, real file system. Each test mounts it in a child process. Where that is
// not allowed, `FailedWrite` in sqlite/engine still tests what follows a write that has failed.

#include "support/manual_database.hpp"
#include "support/paths.hpp"
#include "support/platform/process.hpp"
#include "support/refusal.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/SQLiteCpp.h>
#include <gmock/gmock.h>

#include <sched.h>
#include <sqlite3.h>
#include <sys/mount.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::errc;
using skein::support::code_of;
using skein::support::expect_refused;

asio::awaitable<void> finish_at_once(skein::job& /*job*/)
{
    co_return;
}

asio::awaitable<void> fail_at_once(skein::job& /*job*/)
{
    throw std::runtime_error(std::string(1000, 'e'));
    co_return;
}

asio::awaitable<void> store_large_step(skein::job& job)
{
    if (job.payload() == "0") {
        auto step = job.step("scan", [] { return std::string(1'500'000, 'x'); });
        co_await std::move(step);
    }
}

class SmallDisk : public ::testing::Test {
protected:
    /// Runs the test with `db_` open on the small disk.
    void on_small_disk(const std::function<void()>& test)
    {
        constexpr int cannot_mount = 2;
        std::fflush(stdout);
        const int result = skein::support::in_child([&] {
            if (!mount_disk()) {
                return cannot_mount;
            }
            EXPECT_NO_THROW(open(); test());
            std::fflush(stdout);
            return HasFailure() ? 1 : 0;
        });
        if (result == cannot_mount) {
            GTEST_SKIP() << "this system lets no process have mounts of its own";
        }
        EXPECT_EQ(result, 0);
    }

    void open() { db_.emplace(path_, options_); }

    [[nodiscard]] skein::queue jobs() { return db_->database().queue("jobs"); }

    static std::string json_of_size(std::size_t size) { return '"' + std::string(size, 'x') + '"'; }

    /// Calls `add` until it is refused twice in a row: the first refusal may have made room.
    /// Returns how often it has succeeded.
    static std::size_t fill_with(const std::function<void()>& add)
    {
        std::size_t count = 0;
        for (int refusals = 0; refusals < 2;) {
            const std::error_code failure = code_of(add);
            EXPECT_TRUE(!failure || failure == errc::disk_full) << failure.message();
            refusals = failure ? refusals + 1 : 0;
            count += failure ? 0U : 1U;
        }
        return count;
    }

    std::size_t fill_with_jobs(std::size_t size)
    {
        const std::string payload = json_of_size(size);
        return fill_with([&] { db_->run(jobs().enqueue(payload)); });
    }

    /// Like `fill_with_jobs`, in far fewer commits.
    void flood_with_jobs(std::size_t size, const skein::enqueue_options& options)
    {
        const skein::new_job sample(json_of_size(size), options);
        for (std::size_t count = 1'000'000 / size; count != 0; count /= 10) {
            const std::vector<skein::new_job> batch(count, sample);
            fill_with([&] { db_->run(jobs().enqueue_many(batch)); });
        }
    }

    /// The application's own rows may use all the room, including the reserve.
    void fill_with_rows(int size)
    {
        const auto insert = [&](skein::transaction& tx) {
            tx.execute("CREATE TABLE IF NOT EXISTS scans (bytes)");
            tx.execute("INSERT INTO scans VALUES (randomblob($1))", size);
        };
        fill_with([&] { db_->run(db_->database().transaction(insert)); });
    }

    void enlarge_disk() const
    {
        EXPECT_EQ(::mount("tmpfs", folder_.path().c_str(), "tmpfs", MS_REMOUNT, "size=20m"), 0);
    }

    /// Runs a worker for some seconds, and expects that no job is left.
    void expect_worker_finishes_all_jobs()
    {
        auto worker = db_->launch(skein::run(jobs(), finish_at_once, {.concurrency = 16}));
        db_->pass(10s, 1s);
        worker.cancel();
        db_->settle();
        const skein::queue_counts counts = db_->run(jobs().counts());
        EXPECT_EQ(counts.live() + counts.dead, 0U);
    }

    /// Another program takes all that is left, except for `spared` bytes.
    void fill_with_other_file(std::size_t spared = 0) const
    {
        std::ofstream file(folder_ / "other");
        while (std::filesystem::space(path_).available > spared && file << std::string(4096, 'x')
                                                                        << std::flush) {
        }
    }

    const skein::support::temporary_directory folder_;
    const std::filesystem::path path_ = folder_ / "app.db";
    int disk_megabytes_ = 12;
    skein::database_options options_ = skein::support::manual_database::quick();
    std::optional<skein::support::manual_database> db_;

private:
    bool mount_disk() const
    {
        const std::string user = "0 " + std::to_string(::geteuid()) + " 1";
        const std::string group = "0 " + std::to_string(::getegid()) + " 1";
        const std::string size = "size=" + std::to_string(disk_megabytes_) + "m";
        return ::unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0 &&
               std::ofstream("/proc/self/setgroups") << "deny" << std::flush &&
               std::ofstream("/proc/self/uid_map") << user << std::flush &&
               std::ofstream("/proc/self/gid_map") << group << std::flush &&
               ::mount("tmpfs", folder_.path().c_str(), "tmpfs", 0, size.c_str()) == 0;
    }
};

TEST_F(SmallDisk, IsReportedAsFullWithItsLargestQueue)
{
    on_small_disk([this] {
        db_->run(db_->database().queue("small").enqueue("1"));
        fill_with_jobs(50'000);
        const skein::finding worst = db_->run(db_->database().check()).at(0);
        EXPECT_EQ(worst.kind, skein::finding_kind::disk_full);
        EXPECT_THAT(worst.advice, ::testing::HasSubstr("The queue \"jobs\" is the largest"));
        EXPECT_EQ(db_->run(db_->database().explain_job(1)).reasons.at(0).kind,
                  skein::reason_kind::disk_full);
    });
}

TEST_F(SmallDisk, IsNotFilledByTheLogOfAnEmptyQueue)
{
    on_small_disk([&] {
        for (int count = 0; count < 1000; ++count) {
            db_->run(jobs().enqueue("1"));
            EXPECT_TRUE(db_->run(db_->run(jobs().claim()).ack()));
        }
        EXPECT_LT(std::filesystem::file_size(folder_ / "app.db-wal"), 1'000'000U);
    });
}

TEST_F(SmallDisk, CausesNoExtraCheckpointsWhileItHasPlentyOfRoom)
{
    disk_megabytes_ = 100;
    on_small_disk([&] {
        const std::uintmax_t file_size = std::filesystem::file_size(path_);
        for (int count = 0; count < 20; ++count) {
            db_->run(jobs().enqueue(json_of_size(4000)));
        }
        EXPECT_EQ(std::filesystem::file_size(path_), file_size) << "the jobs are still in the log";
    });
}

TEST_F(SmallDisk, LetsANewWorkerFinishABacklogThatHasFilledIt)
{
    on_small_disk([&] {
        const std::size_t backlog = fill_with_jobs(3000);
        EXPECT_GT(backlog * 4096, 9'000'000U) << "most of the disk holds jobs";
        open();
        expect_worker_finishes_all_jobs();
        EXPECT_GT(fill_with_jobs(3000), backlog * 9 / 10) << "the free pages are room";
    });
}

TEST_F(SmallDisk, HasTheSameReserveWithAHugeLogSize)
{
    options_.sqlite.log_size = 60'000'000'000;
    on_small_disk([&] {
        db_->run(jobs().enqueue("1"));
        EXPECT_GT(fill_with_jobs(50'000), 150U);
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, GetsItsRoomBackFromMaintenanceWhenNoByteIsLeft)
{
    on_small_disk([&] {
        const skein::queue backlog = db_->database().queue("backlog");
        for (int count = 0; count < 160; ++count) {
            db_->run(backlog.enqueue(json_of_size(20'000)));
        }
        fill_with_jobs(20'000); // these are at the end of the file, and must move
        db_->run(backlog.cancel_many({.all = true}));
        fill_with_other_file();
        db_->run(db_->database().maintain_once());
        EXPECT_GT(std::filesystem::space(path_).available, 3'000'000U);
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, KeepsTheLogThroughMaintenanceWhileAnotherProgramFillsIt)
{
    on_small_disk([&] {
        fill_with_jobs(20'000);
        fill_with_other_file();
        db_->run(db_->database().maintain_once());
        fill_with_other_file();
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, AcceptsJobsWhileAReaderKeepsTheFileFromShrinking)
{
    on_small_disk([&] {
        // So few free pages that maintenance removes them all, even beside a reader.
        const auto last_id = static_cast<std::int64_t>(fill_with_jobs(20'000));
        for (std::int64_t id = last_id; id > last_id - 80; --id) {
            db_->run(jobs().cancel(id));
        }
        open();
        SQLite::Database reader(path_);
        reader.exec("BEGIN; SELECT count(*) FROM _honker_live");
        EXPECT_GT(db_->run(db_->database().maintain_once()).free_pages, 350U);
        EXPECT_EQ(db_->run(db_->database().inspect()).free_pages, 0U);
        std::ofstream(folder_ / "other") << std::string(200'000, 'x'); // a part of the reserve
        EXPECT_FALSE(code_of([&] { db_->run(jobs().enqueue("1")); }));
    });
}

TEST_F(SmallDisk, RefusesEveryKindOfAdditionWhenItIsNearlyFull)
{
    on_small_disk([&] {
        const skein::database& db = db_->database();
        const std::string payload = json_of_size(100'000);
        db_->run(db.scheduler().add("tick", "jobs", "* * * * *", payload));
        fill_with_jobs(20'000);
        const auto expect_full = [](skein::support::attempted_call add) {
            expect_refused(errc::disk_full, "reserved for finishing jobs", add);
        };
        const auto enqueue = [&](skein::transaction& tx) { jobs().enqueue(tx, payload); };
        expect_full([&] { db_->run(db.transaction(enqueue)); });
        expect_full([&] { db_->run(db.transport().publish("g", payload)); });
        expect_full([&] { db_->run(db.stream("s").publish(payload)); });
        expect_full([&] { db_->run(db.channel("c").notify(payload)); });
        expect_full([&] { db_->run(db.scheduler().run_now("tick")); });
        SQLite::Database own(path_, SQLite::OPEN_READWRITE);
        expect_full([&] { skein::outbox(own).enqueue("jobs", payload); });
        expect_full([&] { skein::outbox(own).publish("g", payload); });
        expect_full([&] { skein::outbox(own).notify("c", payload); });
        expect_full([&] { skein::outbox(own).signal("nobody waits", payload); });
    });
}

TEST_F(SmallDisk, IsNotFilledThroughTheSqlFunctions)
{
    on_small_disk([&] {
        SQLite::Database own(path_, SQLite::OPEN_READWRITE);
        own.loadExtension(skein::support::paths::extension, nullptr);
        own.exec("PRAGMA synchronous = OFF; PRAGMA wal_autocheckpoint = 100");
        own.exec("SELECT honker_bootstrap()");
        const auto with_payload = [](const std::string& call, std::size_t size) {
            return std::string(call).replace(call.find('?'), 1, '\'' + json_of_size(size) + '\'');
        };
        const std::string enqueue = "SELECT honker_enqueue('jobs', ?, NULL, NULL, 0, 3, NULL)";
        while (own.tryExec(with_payload(enqueue, 20'000)) == SQLITE_OK) {
        }
        for (const std::string call :
             {enqueue.c_str(), "SELECT skein_enqueue('jobs', ?, '{}')", "SELECT notify('c', ?)",
              "SELECT honker_stream_publish('s', NULL, ?)",
              "SELECT skein_publish_message('g', ?)"}) {
            EXPECT_EQ(own.tryExec(with_payload(call, 100'000)), SQLITE_ERROR) << call;
            EXPECT_THAT(own.getErrorMsg(), ::testing::HasSubstr("reserved for finishing jobs"));
        }
        db_->advance(std::chrono::system_clock::now() - db_->now() + 1s); // SQL has the real time
        expect_worker_finishes_all_jobs();
        EXPECT_EQ(own.tryExec(with_payload(enqueue, 20'000)), SQLITE_OK);
    });
}

TEST_F(SmallDisk, LetsAnOperatorCancelAndPurgeLargeJobs)
{
    on_small_disk([&] {
        const std::size_t backlog = fill_with_jobs(50'000);
        EXPECT_EQ(db_->run(jobs().cancel_many({.all = true})), backlog);

        const std::size_t dead = fill_with_jobs(50'000);
        while (std::optional<skein::job> next = db_->run(jobs().try_claim())) {
            EXPECT_TRUE(db_->run(next->fail("broken")));
        }
        EXPECT_EQ(db_->run(jobs().dead_letters().purge_many({.all = true})), dead);
        EXPECT_GT(fill_with_jobs(50'000), backlog * 9 / 10);
    });
}

TEST_F(SmallDisk, RefusesAJobThatFitsIntoTheLogButNotAlsoIntoTheFile)
{
    on_small_disk([&] {
        const std::string payload = json_of_size(7'000'000);
        EXPECT_EQ(code_of([&] { db_->run(jobs().enqueue(payload)); }), errc::disk_full);
        EXPECT_GT(fill_with_jobs(50'000), 150U);
    });
}

TEST_F(SmallDisk, ShrinksTheWalAfterAnotherConnectionsRollback)
{
    on_small_disk([&] {
        db_->run(jobs().enqueue("1"));
        SQLite::Database own(path_, SQLite::OPEN_READWRITE);
        const std::string payload = json_of_size(10'000'000);
        EXPECT_EQ(code_of([&] { skein::outbox(own).enqueue("jobs", payload); }), errc::disk_full);
        EXPECT_TRUE(db_->run(db_->run(jobs().claim()).ack()));
        EXPECT_LT(std::filesystem::file_size(folder_ / "app.db-wal"), 1'000'000U);
    });
}

TEST_F(SmallDisk, LetsAWorkerGoOnWhenTheApplicationsRowsHaveFilledIt)
{
    on_small_disk([&] {
        for (int count = 0; count < 200; ++count) {
            db_->run(jobs().enqueue(json_of_size(1000)));
        }
        fill_with_rows(100'000);
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, LetsAWorkerUseTheLogAgainWhenAnotherProgramHasFilledIt)
{
    on_small_disk([&] {
        const std::size_t backlog = fill_with_jobs(3000);
        fill_with_other_file();
        expect_worker_finishes_all_jobs();
        std::filesystem::remove(folder_ / "other");
        EXPECT_GT(fill_with_jobs(3000), backlog * 9 / 10);
    });
}

// Two of these jobs share a page until they are claimed, so retries could double the file.
TEST_F(SmallDisk, LetsAWorkerFinishABacklogThatHasFailedForAWhile)
{
    disk_megabytes_ = 64;
    on_small_disk([&] {
        flood_with_jobs(1995, {.max_attempts = 1000});
        auto worker =
            db_->launch(skein::run(jobs(), fail_at_once, {.concurrency = 16, .backoff = {1s, 1s}}));
        db_->pass(5min, 1s);
        worker.cancel();
        db_->advance(1min);
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, LetsAWorkerFinishLargeJobsThatFallDueTogether)
{
    disk_megabytes_ = 64;
    on_small_disk([&] {
        flood_with_jobs(1'000'000, {.due = 2s});
        EXPECT_GT(db_->run(jobs().counts()).scheduled, 50U);
        db_->advance(3s);
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, ReportsAUsedUpReserveAndLosesNoJob)
{
    on_small_disk([&] {
        const std::size_t backlog = fill_with_jobs(50'000);
        const auto report = [&] { return db_->run(db_->database().check()).at(0).what; };
        EXPECT_THAT(report(), ::testing::Not(::testing::HasSubstr("stall")));
        fill_with_rows(10'000);
        EXPECT_EQ(code_of([&] { db_->run(jobs().try_claim()); }), errc::disk_full);
        EXPECT_THAT(report(), ::testing::HasSubstr("jobs may stall until there is more room"));
        EXPECT_EQ(db_->run(jobs().counts()).pending, backlog);
        enlarge_disk();
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, MakesClaimsSmallerUntilTheyFit)
{
    on_small_disk([&] {
        const skein::transport messages = db_->database().transport();
        const std::string payload = json_of_size(50'000);
        for (int group = 0; group < 80; ++group) {
            db_->run(messages.publish(std::to_string(group), payload));
        }
        fill_with([&] { db_->run(jobs().enqueue(payload, {.due = 2s})); });
        EXPECT_FALSE(db_->run(messages.claim_many_within(0s, 80)).empty());
        open();
        db_->advance(3s);
        EXPECT_FALSE(db_->run(jobs().claim_many_within(0s, 100)).empty());
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, LetsAPipelinePassItsJobsOn)
{
    on_small_disk([&] {
        const skein::queue next_stage = db_->database().queue("next");
        fill_with_jobs(100'000);
        while (std::optional<skein::job> job = db_->run(jobs().try_claim())) {
            db_->run(db_->database().transaction([&](skein::transaction& tx) {
                next_stage.enqueue(tx, json_of_size(101'000));
                job->ack(tx);
            }));
        }
    });
}

TEST_F(SmallDisk, LetsOnlyAFullRingTakeJobsInTheReserve)
{
    disk_megabytes_ = 256;                // the smallest that has the whole reserve of 32 MB
    options_.sqlite.log_size = 1'000'000; // the log's file counts as room
    on_small_disk([&] {
        const skein::queue by_bytes = db_->database().queue("by bytes");
        const auto drop_oldest = skein::overflow_policy::drop_oldest;
        db_->run(jobs().replace_settings({.max_jobs = 100, .when_full = drop_oldest}));
        db_->run(by_bytes.replace_settings({.max_bytes = 100'000, .when_full = drop_oldest}));
        const auto record = [&] {
            for (std::size_t count = 0; count < 300; ++count) {
                db_->run(jobs().enqueue(json_of_size(1000)));
                db_->run(by_bytes.enqueue(json_of_size(count % 10 == 0 ? 5000 : 500)));
            }
        };
        record();
        fill_with_other_file(25'000'000);
        record();
        db_->run(jobs().cancel_many({.all = true}));
        EXPECT_EQ(code_of([&] { db_->run(jobs().enqueue("1")); }), errc::disk_full);
    });
}

TEST_F(SmallDisk, LetsARingGoOnAcrossARestartWhenNoByteIsLeft)
{
    on_small_disk([&] {
        const auto record = [&] {
            db_->run(jobs().replace_settings(
                {.max_jobs = 100, .when_full = skein::overflow_policy::drop_oldest}));
            for (int count = 0; count < 120; ++count) {
                db_->run(jobs().enqueue(json_of_size(1000)));
            }
        };
        record();
        fill_with_other_file();
        record();
        db_.reset();
        fill_with_other_file();
        open();
        record();
        expect_worker_finishes_all_jobs();
    });
}

TEST_F(SmallDisk, LetsPlainJobsMakeRoomForAStepThatDoesNotFit)
{
    on_small_disk([&] {
        db_->run(jobs().enqueue("0", {.max_attempts = 1}));
        fill_with_jobs(50'000);
        auto worker = db_->launch(skein::run(jobs(), store_large_step, {.concurrency = 1}));
        db_->pass(20s, 1s);
        worker.cancel();
        db_->settle();
        const skein::queue_counts counts = db_->run(jobs().counts());
        EXPECT_EQ(counts.live() + counts.dead, 0U);
    });
}

} // namespace
