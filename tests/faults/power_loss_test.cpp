#include "faults/job_ledger.hpp"
#include "support/asio.hpp"
#include "support/forgetful_disk.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace {

using skein::faults::job_ledger;
using skein::support::forgetful_disk;
using skein::support::plain_connection;

constexpr int cuts = 25;

/// What was known of the jobs right before and after the power failed.
struct power_cut {
    std::filesystem::path folder;
    job_ledger::steps before;
    job_ledger::steps after;
};

class PowerLoss : public ::testing::Test {
protected:
    /// Cuts the power again and again while `work` goes on, several times at once.
    template <class Work>
    std::vector<power_cut> cut_during(skein::durability durability, int workers, Work work)
    {
        std::vector<power_cut> all;
        forgetful_disk disk;
        const skein::database db(directory_ / "test.db", {.durability = durability});
        asio::io_context context;
        std::atomic<bool> is_over = false;
        for (int iteration = 0; iteration < workers; ++iteration) {
            asio::co_spawn(context, work(db, jobs_, is_over), asio::detached);
        }
        std::thread thread([&] { context.run(); });
        for (int index = 0; index < cuts; ++index) {
            const std::size_t enough = jobs_.now().size() + 5;
            while (jobs_.now().size() < enough) {
                std::this_thread::yield();
            }
            power_cut& cut = all.emplace_back();
            cut.folder = directory_ / ("cut " + std::to_string(index));
            cut.before = jobs_.now();
            disk.lose_power(cut.folder, static_cast<unsigned>(index));
            cut.after = jobs_.now();
        }
        is_over = true;
        thread.join();
        return all;
    }

    /// The jobs in the file of a cut, which must be sound.
    static std::set<std::size_t> jobs_left(const power_cut& cut)
    {
        const plain_connection file(cut.folder / "test.db");
        EXPECT_EQ(file.value("PRAGMA integrity_check"), "ok");
        std::set<std::size_t> jobs;
        if (file.value("SELECT count(*) FROM sqlite_schema WHERE name = '_honker_live'") == "1") {
            for (const std::string& stored_payload : file.sql("SELECT payload FROM _honker_live")) {
                jobs.insert(std::stoul(stored_payload));
            }
        }
        return jobs;
    }

    /// Whether skein goes on with the file of a cut.
    static void expect_usable(const power_cut& cut)
    {
        const skein::database db(cut.folder / "test.db");
        const skein::queue queue = db.queue("q");
        skein::sync_wait(queue.enqueue("\"new\"", {.priority = 1}));
        EXPECT_EQ(skein::sync_wait(queue.claim()).payload(), "\"new\"");
    }

    skein::support::temporary_directory directory_;
    job_ledger jobs_;
};

asio::awaitable<void> enqueue_next(skein::queue queue, job_ledger& jobs)
{
    const std::size_t job = jobs.next();
    const std::string payload = std::to_string(job);
    jobs.note(job, job_ledger::step::enqueuing);
    co_await queue.enqueue(payload);
    jobs.note(job, job_ledger::step::enqueued);
}

asio::awaitable<void> finish_one(skein::queue queue, job_ledger& jobs)
{
    skein::job held = co_await queue.claim();
    const std::size_t job = std::stoul(std::string(held.payload()));
    jobs.note(job, job_ledger::step::acknowledging);
    const bool is_ours = co_await held.ack();
    EXPECT_TRUE(is_ours);
    jobs.note(job, job_ledger::step::acknowledged);
}

asio::awaitable<void> enqueue_and_finish(skein::database db, job_ledger& jobs,
                                         std::atomic<bool>& is_over)
{
    const skein::queue queue = db.queue("q");
    while (!is_over) {
        co_await enqueue_next(queue, jobs);
        co_await enqueue_next(queue, jobs);
        co_await finish_one(queue, jobs);
    }
}

TEST_F(PowerLoss, LosesNothingThatWasAcknowledged)
{
    for (const power_cut& cut : cut_during(skein::durability::full, 8, &enqueue_and_finish)) {
        SCOPED_TRACE(cut.folder.filename().string());
        skein::faults::expect_kept(jobs_left(cut), cut.before, cut.after);
        expect_usable(cut);
    }
}

/// The jobs that are there after the first commits of a single worker, for each number of them.
std::set<std::set<std::size_t>> histories(std::size_t jobs)
{
    std::set<std::size_t> present;
    std::set<std::set<std::size_t>> all{present};
    std::size_t oldest = 0;
    for (std::size_t job = 0; job < jobs; ++job) {
        present.insert(job);
        all.insert(present);
        if (job % 2 == 1) {
            present.erase(oldest++);
            all.insert(present);
        }
    }
    return all;
}

TEST_F(PowerLoss, LosesOnlyTheLastCommitsWhereTheyAreNotSynced)
{
    for (const power_cut& cut : cut_during(skein::durability::normal, 1, &enqueue_and_finish)) {
        SCOPED_TRACE(cut.folder.filename().string());
        EXPECT_THAT(histories(cut.after.size()), ::testing::Contains(jobs_left(cut)));
        expect_usable(cut);
    }
}

/// Each round has a commit of each feature, and its job is the last one.
asio::awaitable<void> use_everything(skein::database db, job_ledger& jobs,
                                     std::atomic<bool>& is_over)
{
    const skein::stream events = db.stream("s");
    skein::consumer reader = co_await events.consumer("c");
    for (std::int64_t round = 1; !is_over; ++round) {
        const std::string number = std::to_string(round);
        co_await db.transport().publish(number, "1");
        const std::int64_t offset = co_await events.publish("1");
        co_await reader.save(offset);
        co_await db.channel("c").notify("1");
        co_await db.scheduler().add(number, "other", "@daily", "1");
        co_await db.results().save(1, number);
        co_await enqueue_next(db.queue("q"), jobs);
    }
}

/// How many rounds of `use_everything` each of its commits has survived, in their order.
std::vector<std::int64_t> rounds_left(const power_cut& cut)
{
    const skein::database db(cut.folder / "test.db");
    skein::inventory all = skein::sync_wait(db.inspect());
    const skein::transport_counts messages = all.transports["harel"];
    EXPECT_EQ(messages.orphans + messages.ghosts, 0U);
    const std::map<std::string, std::int64_t> readers =
        skein::sync_wait(db.stream("s").consumers());
    return {static_cast<std::int64_t>(messages.messages),
            all.streams["s"].last_offset,
            readers.empty() ? 0 : readers.begin()->second,
            static_cast<std::int64_t>(all.channels["c"]),
            static_cast<std::int64_t>(all.active_schedules),
            std::stoll(skein::sync_wait(db.results().get(1)).value_or("0")),
            static_cast<std::int64_t>(all.queues["q"].pending)};
}

void expect_no_gap(const std::vector<std::int64_t>& rounds)
{
    EXPECT_TRUE(std::ranges::is_sorted(rounds, std::greater{}) &&
                rounds.front() <= rounds.back() + 1)
        << ::testing::PrintToString(rounds);
}

TEST_F(PowerLoss, LosesNothingOfAnyFeature)
{
    for (const power_cut& cut : cut_during(skein::durability::full, 1, &use_everything)) {
        SCOPED_TRACE(cut.folder.filename().string());
        skein::faults::expect_kept(jobs_left(cut), cut.before, cut.after);
        expect_no_gap(rounds_left(cut));
    }
}

TEST_F(PowerLoss, WithoutSyncLosesOnlyTheLatestCommits)
{
    for (const power_cut& cut : cut_during(skein::durability::normal, 1, &use_everything)) {
        SCOPED_TRACE(cut.folder.filename().string());
        EXPECT_LE(jobs_left(cut).size(), cut.after.size());
        expect_no_gap(rounds_left(cut));
    }
}

} // namespace
