// The bytes that skein writes to a file and its log, for a job of 100 bytes and for an idle day.
// Checkpoints are included. The durability is full, and the clock is advanced by hand.
//
// bytes is what SQLite passes to the system. block_bytes is what Linux counts for the disk, which
// gets whole blocks at each sync; it depends on the file system.

#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"

#include <skein/skein.hpp>
#include <skein/testing/manual_clock.hpp>

#include <SQLiteCpp/Database.h>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;

constexpr std::size_t job_count = 2'000;

constexpr std::array file_settings{
    "", "PRAGMA page_size = 1024",
    "PRAGMA auto_vacuum = NONE; VACUUM"}; // shows what the pointer maps cost

double io_counter(const std::string& label)
{
    std::ifstream counters("/proc/self/io");
    std::string name;
    for (double value = 0; counters >> name >> value;) {
        if (name == label) {
            return value;
        }
    }
    throw std::runtime_error("/proc/self/io has no line " + label);
}

/// Enqueues a backlog and works it off, with `together` jobs in each commit.
asio::awaitable<void> pass_jobs(skein::database db, std::size_t backlog, std::size_t together)
{
    const skein::queue jobs = db.queue("q");
    const std::string payload = '"' + std::string(98, 'x') + '"';
    const auto enqueue = [&](skein::transaction& tx) {
        for (std::size_t count = 0; count < together; ++count) {
            jobs.enqueue(tx, payload);
        }
    };
    for (std::size_t count = 0; count < backlog; count += together) {
        co_await db.transaction(enqueue);
    }
    for (std::size_t count = 0; count < backlog; count += together) {
        std::vector<skein::job> claimed = co_await jobs.claim_many(together);
        const auto ack = [&](skein::transaction& tx) {
            for (skein::job& done : claimed) {
                done.ack(tx);
            }
        };
        co_await db.transaction(ack);
    }
}

asio::awaitable<void> ignore_job(skein::job& /*job*/)
{
    co_return;
}

/// A new file with its tables, and with the setting that the benchmark's argument selects.
class metered_file {
public:
    explicit metered_file(benchmark::State& state)
        : state_(state), setting_(file_settings.at(static_cast<std::size_t>(state.range(0)))),
          database_(io_.get_executor(), file_.path(), options())
    {
        start(pass_jobs(database_, 1, 1));
        bytes_before_ = io_counter("wchar:");
        block_bytes_before_ = io_counter("write_bytes:");
    }

    [[nodiscard]] const skein::database& database() const { return database_; }

    /// Runs the work until it ends or waits.
    void start(asio::awaitable<void> work)
    {
        asio::co_spawn(io_, std::move(work), benchmarks::rethrow);
        advance(0s);
    }

    void advance(std::chrono::seconds step)
    {
        clock_->advance(step);
        io_.restart();
        io_.poll();
    }

    void report(double units)
    {
        state_.SetLabel(setting_);
        state_.counters["bytes"] = (io_counter("wchar:") - bytes_before_) / units;
        state_.counters["block_bytes"] = (io_counter("write_bytes:") - block_bytes_before_) / units;
    }

private:
    [[nodiscard]] skein::database_options options() const
    {
        const auto apply = [this](SQLite::Database& opened, skein::connection_role role) {
            if (role == skein::connection_role::main) {
                opened.exec(setting_);
            }
        };
        return {.clock = clock_, .sqlite = {.on_open = apply}};
    }

    benchmark::State& state_;
    const char* setting_;
    const benchmarks::scratch_file file_;
    asio::io_context io_;
    std::shared_ptr<skein::testing::manual_clock> clock_ =
        std::make_shared<skein::testing::manual_clock>();
    skein::database database_;
    double bytes_before_ = 0;
    double block_bytes_before_ = 0;
};

void one_job(benchmark::State& state, std::size_t backlog, std::size_t together)
{
    metered_file file(state);
    for (auto _ : state) {
        for (std::size_t count = 0; count < job_count; count += backlog) {
            file.start(pass_jobs(file.database(), backlog, together));
        }
    }
    file.report(job_count);
}

asio::awaitable<void> enqueue_jobs(skein::queue jobs, std::string payload, std::size_t count)
{
    for (; count != 0; --count) {
        co_await jobs.enqueue(payload);
    }
}

asio::awaitable<void> work_jobs(skein::queue jobs, std::size_t count)
{
    for (; count != 0; --count) {
        skein::job claimed = co_await jobs.claim();
        co_await claimed.ack();
    }
}

/// The bytes for each byte of a payload of 100 kB: to enqueue a backlog, and to work it off.
void large_job(benchmark::State& state)
{
    const std::string payload = '"' + std::string(99'998, 'x') + '"';
    const auto total_size = static_cast<double>(job_count * payload.size());
    metered_file file(state);
    const auto measure = [&](asio::awaitable<void> work) {
        const double before = io_counter("wchar:");
        file.start(std::move(work));
        return (io_counter("wchar:") - before) / total_size;
    };
    for (auto _ : state) {
        const skein::queue jobs = file.database().queue("q");
        state.counters["enqueue"] = measure(enqueue_jobs(jobs, payload, job_count));
        state.counters["work"] = measure(work_jobs(jobs, job_count));
    }
    file.report(total_size);
}

asio::awaitable<void> run_worker(const skein::database& db)
{
    return skein::run(db.queue("q"), ignore_job);
}

asio::awaitable<void> run_maintenance(const skein::database& db)
{
    return db.maintain();
}

void idle_day(benchmark::State& state, asio::awaitable<void> (*task)(const skein::database&))
{
    metered_file file(state);
    file.start(task(file.database()));
    for (auto _ : state) {
        for (auto passed = 0s; passed < 24h; passed += 5s) {
            file.advance(5s);
        }
    }
    file.report(1);
}

void with_each_setting(benchmark::internal::Benchmark* cases)
{
    cases->DenseRange(0, file_settings.size() - 1)->Iterations(1)->Unit(benchmark::kSecond);
}

BENCHMARK_CAPTURE(one_job, alone, 1, 1)->Apply(with_each_setting);
BENCHMARK_CAPTURE(one_job, in_backlog, job_count, 1)->Apply(with_each_setting);
BENCHMARK_CAPTURE(one_job, in_backlog_by_100, job_count, 100)->Apply(with_each_setting);
BENCHMARK(large_job)->Apply(with_each_setting);
BENCHMARK_CAPTURE(idle_day, worker, run_worker)->Apply(with_each_setting);
BENCHMARK_CAPTURE(idle_day, maintenance, run_maintenance)->Apply(with_each_setting);

} // namespace
