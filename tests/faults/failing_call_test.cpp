#include "faults/job_ledger.hpp"
#include "support/effort.hpp"
#include "support/failing_disk.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <filesystem>
#include <optional>
#include <set>
#include <string>

namespace {

using skein::faults::job_ledger;
using skein::support::disk_call;
using skein::support::failing_disk;

struct failing_call {
    const char* name;
    disk_call what;
    int code;
    int count; ///< how many fail in a row
};

const failing_call calls[] = {
    {"Open", disk_call::open, SQLITE_CANTOPEN, 1},
    {"ManyOpens", disk_call::open, SQLITE_CANTOPEN, 20},
    {"Look", disk_call::look, SQLITE_IOERR_ACCESS, 1},
    {"Remove", disk_call::remove, SQLITE_IOERR_DELETE, 1},
    {"Read", disk_call::read, SQLITE_IOERR_READ, 1},
    {"ManyReads", disk_call::read, SQLITE_IOERR_READ, 20},
    {"Write", disk_call::write, SQLITE_IOERR_WRITE, 1},
    {"ManyWrites", disk_call::write, SQLITE_FULL, 20},
    {"Truncate", disk_call::truncate, SQLITE_IOERR_TRUNCATE, 1},
    {"Sync", disk_call::sync, SQLITE_IOERR_FSYNC, 1},
    {"ManySyncs", disk_call::sync, SQLITE_IOERR_FSYNC, 20},
    {"Measure", disk_call::measure, SQLITE_IOERR_FSTAT, 1},
    {"Lock", disk_call::lock, SQLITE_IOERR_LOCK, 1},
    {"ManyLocks", disk_call::lock, SQLITE_IOERR_LOCK, 20},
    {"Map", disk_call::map, SQLITE_IOERR_SHMMAP, 1},
    {"Share", disk_call::share, SQLITE_IOERR_SHMLOCK, 1},
};

class FailingCall : public ::testing::TestWithParam<failing_call> {
protected:
    /// Runs `work`, which may fail. Returns whether it did not.
    template <class Work>
    static bool succeeds(Work work)
    {
        try {
            work();
            return true;
        } catch (const skein::error& refusal) {
            EXPECT_NE(refusal.code(), skein::errc::invalid_argument) << refusal.what();
            return false;
        }
    }

    void enqueue(const skein::queue& queue)
    {
        const std::size_t job = jobs_->next();
        jobs_->note(job, job_ledger::step::enqueuing);
        if (succeeds([&] { skein::sync_wait(queue.enqueue(std::to_string(job))); })) {
            jobs_->note(job, job_ledger::step::enqueued);
        }
    }

    void finish_one(const skein::queue& queue)
    {
        std::optional<skein::job> held;
        succeeds([&] { held = skein::sync_wait(queue.try_claim()); });
        if (!held) {
            return;
        }
        const std::size_t job = std::stoul(std::string(held->payload()));
        jobs_->note(job, job_ledger::step::acknowledging);
        bool is_ours = false;
        if (succeeds([&] { is_ours = skein::sync_wait(held->ack()); }) && is_ours) {
            jobs_->note(job, job_ledger::step::acknowledged);
        }
    }

    /// A short life of a program.
    void run_program(const std::filesystem::path& path)
    {
        succeeds([&] {
            const bool syncs = GetParam().what == disk_call::sync;
            const skein::database db(
                path, {.durability = syncs ? skein::durability::full : skein::durability::normal});
            const skein::queue queue = db.queue("q");
            const skein::transport orders = db.transport();
            for (int iteration = 0; iteration < 3; ++iteration) {
                enqueue(queue);
                succeeds([&] { skein::sync_wait(orders.publish("g", "1")); });
            }
            finish_one(queue);
            succeeds([&] {
                if (auto held = skein::sync_wait(orders.try_claim())) {
                    static_cast<void>(skein::sync_wait(held->ack()));
                }
            });
            succeeds([&] { skein::sync_wait(db.stream("s").publish("1")); });
            succeeds([&] { skein::sync_wait(db.close()); });
        });
    }

    /// What is left must be sound, complete and usable.
    void expect_sound(const std::filesystem::path& path)
    {
        const skein::database db(path);
        const skein::queue queue = db.queue("q");
        const skein::support::plain_connection file(path);
        EXPECT_EQ(file.value("PRAGMA integrity_check"), "ok");
        std::set<std::size_t> left;
        for (const skein::job_info& info : skein::sync_wait(queue.list())) {
            left.insert(std::stoul(info.payload));
        }
        skein::faults::expect_kept(left, jobs_->now(), jobs_->now());
        skein::sync_wait(queue.enqueue("100", {.priority = 1}));
        EXPECT_TRUE(skein::sync_wait(skein::sync_wait(queue.claim()).ack()));
    }

    skein::support::temporary_directory directory_;
    std::optional<job_ledger> jobs_;
};

INSTANTIATE_TEST_SUITE_P(, FailingCall, ::testing::ValuesIn(calls),
                         [](const auto& test_info) { return std::string(test_info.param.name); });

TEST_P(FailingCall, NoFailedDiskCallLosesAcknowledgedWork)
{
    const failing_call& fault = GetParam();
    failing_disk disk;
    int refused_before = -1;
    // All of the first calls, and ever fewer of the later ones; with enough effort, all.
    const auto patience = static_cast<int>(skein::support::effort(5));
    for (int which = 1; disk.refusals() != refused_before; which += 1 + which / patience) {
        SCOPED_TRACE("call " + std::to_string(which));
        refused_before = disk.refusals();
        const std::filesystem::path path = directory_ / (std::to_string(which) + ".db");
        jobs_.emplace();
        disk.refuse(fault.what, which, fault.count, fault.code);
        run_program(path);
        disk.recover();
        expect_sound(path);
        std::filesystem::remove(path);
        if (HasFailure()) {
            return;
        }
    }
    EXPECT_GT(disk.refusals(), 0) << "nothing was tried";
}

} // namespace
