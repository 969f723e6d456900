// The first commits of a process, whose log begins empty, against its later ones.
//
//   first   the rate of one caller's first 1,000 enqueues, against that of 1,000 after 3,000 more

#include "support/scratch_file.hpp"

#include <skein/skein.hpp>

#include <benchmark/benchmark.h>

#include <chrono>
#include <string>

namespace {

asio::awaitable<double> rate_of_enqueues(skein::queue jobs, int count)
{
    const std::string payload = '"' + std::string(298, 'x') + '"';
    const auto begin = std::chrono::steady_clock::now();
    for (int done = 0; done != count; ++done) {
        co_await jobs.enqueue(payload);
    }
    co_return count / skein::duration(std::chrono::steady_clock::now() - begin).count();
}

void first_commits(benchmark::State& state)
{
    for ([[maybe_unused]] auto turn : state) {
        const benchmarks::scratch_file file;
        skein::sync_wait(rate_of_enqueues(skein::database(file.path()).queue("q"), 1));
        const skein::database db(file.path());
        const double first = skein::sync_wait(rate_of_enqueues(db.queue("q"), 1000));
        skein::sync_wait(rate_of_enqueues(db.queue("q"), 3000));
        const double later = skein::sync_wait(rate_of_enqueues(db.queue("q"), 1000));
        state.counters["items_per_second"] = later;
        state.counters["first"] = first / later;
    }
}
BENCHMARK(first_commits)->Iterations(1)->Repetitions(5)->DisplayAggregatesOnly();

} // namespace
