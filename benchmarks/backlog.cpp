// One queue with 100,000 and with 10 million jobs of 100 bytes, on both engines. Every commit is
// synced. It needs 5 GB of disk.
//
//   enqueued         jobs a second while the queue is filled, with 1,000 in each call
//   worked           jobs a second of a `run` with 64 slots, for the first 50,000 jobs
//   p50_ms, p99_ms   a single claim and its ack
//   memory_mb        the peak of this process's resident memory, without that of a server
//   disk_mb          the file, or the table of jobs with its indexes; without write-ahead logs

#include "support/own_server.hpp"
#include "support/quantile.hpp"
#include "support/scratch_file.hpp"
#include "support/side_by_side.hpp"

#include <skein/skein.hpp>

#include <benchmark/benchmark.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <stop_token>
#include <string>
#include <vector>

#include <malloc.h>

namespace {

using benchmarks::seconds_of;

void reset_peak_memory()
{
    malloc_trim(0);
    std::ofstream("/proc/self/clear_refs") << 5;
}

double peak_megabytes()
{
    std::ifstream status("/proc/self/status");
    for (std::string word; status >> word && word != "VmHWM:";) {
    }
    double kibibytes = 0;
    status >> kibibytes;
    return kibibytes * 1024 / 1e6;
}

void fill(const skein::queue& jobs, std::int64_t count)
{
    const std::vector batch(1'000, skein::new_job('"' + std::string(98, 'x') + '"'));
    for (; count > 0; count -= std::ssize(batch)) {
        skein::sync_wait(jobs.enqueue_many(batch));
    }
}

void work_off(const skein::queue& jobs, int count)
{
    std::stop_source stopper;
    const auto handle = [&](skein::job& /*held*/) -> asio::awaitable<void> {
        if (--count == 0) {
            stopper.request_stop();
        }
        co_return;
    };
    skein::sync_wait(skein::run(jobs, handle, {.concurrency = 64}, stopper.get_token()));
}

asio::awaitable<void> claim_and_ack(skein::queue jobs)
{
    skein::job claimed = co_await jobs.claim();
    co_await claimed.ack();
}

void measure(benchmark::State& state, const skein::database& db)
{
    constexpr int worked_jobs = 50'000;
    const skein::queue jobs = db.queue("q");
    skein::sync_wait(jobs.sweep_expired()); // creates the tables
    reset_peak_memory();
    for ([[maybe_unused]] auto turn : state) {
        state.counters["enqueued"] =
            static_cast<double>(state.range(0)) / seconds_of([&] { fill(jobs, state.range(0)); });
        state.counters["worked"] = worked_jobs / seconds_of([&] { work_off(jobs, worked_jobs); });
        std::vector<double> latencies(1'000);
        for (double& latency : latencies) {
            latency = 1000 * seconds_of([&] { skein::sync_wait(claim_and_ack(jobs)); });
        }
        state.counters["p50_ms"] = benchmarks::quantile(latencies, 0.5);
        state.counters["p99_ms"] = benchmarks::quantile(latencies, 0.99);
        state.counters["memory_mb"] = peak_megabytes();
    }
}

void file(benchmark::State& state)
{
    const benchmarks::scratch_file scratch;
    measure(state, skein::open(scratch.path()));
    state.counters["disk_mb"] =
        static_cast<double>(std::filesystem::file_size(scratch.path())) / 1e6;
}

void postgres(benchmark::State& state)
{
    const benchmarks::own_server server(benchmarks::own_server::syncs::on);
    const skein::database db = skein::open(server.connection());
    measure(state, db);
    state.counters["disk_mb"] = skein::sync_wait(db.transaction([](skein::transaction& tx) {
        return tx.execute("SELECT pg_total_relation_size('skein_jobs') / 1e6::float8")
            .one()
            .get<double>(0);
    }));
}

void sizes(benchmark::internal::Benchmark* cases)
{
    cases->Arg(100'000)->Arg(10'000'000)->Iterations(1)->Unit(benchmark::kSecond);
}

BENCHMARK(file)->Apply(sizes);
BENCHMARK(postgres)->Apply(sizes);

} // namespace
