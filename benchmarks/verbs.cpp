// The public verbs, with 1 and with 64 callers, on both engines. Each case has a new database.
// Every commit is synced, and the payloads have 300 bytes.

#include "support/own_server.hpp"
#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"
#include "support/verb_list.hpp"

#include <skein/open.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace {

using namespace benchmarks;
using namespace std::chrono_literals;
using std::chrono::steady_clock;

struct tally {
    std::size_t rounds_of_each = 0;
    steady_clock::time_point deadline; ///< no round begins later, except the first
    std::size_t rounds_done = 0;
};

asio::awaitable<void> repeat(verb run, caller* self, tally* count)
{
    for (std::size_t round = 0; round != count->rounds_of_each; ++round) {
        co_await run(self, round);
        ++count->rounds_done;
        if (steady_clock::now() > count->deadline) {
            break;
        }
    }
}

/// Returns the rounds per second of all callers together.
double run_all(std::vector<caller>& callers, verb run, std::size_t rounds,
               steady_clock::duration limit)
{
    asio::io_context io;
    const steady_clock::time_point begin = steady_clock::now();
    tally count{rounds, begin + limit};
    for (caller& one : callers) {
        asio::co_spawn(io, repeat(run, &one, &count), rethrow);
    }
    io.run();
    return static_cast<double>(count.rounds_done) /
           skein::duration(steady_clock::now() - begin).count();
}

double rate_of(const skein::database& db, const timed_verb& timed, int caller_count,
               std::size_t rounds)
{
    static int runs = 0;
    const std::string prefix = "run " + std::to_string(++runs) + ' ';
    std::vector<caller> callers;
    callers.reserve(static_cast<std::size_t>(caller_count));
    for (int number = 0; number != caller_count; ++number) {
        callers.emplace_back(db, prefix, number);
    }
    if (timed.prepare != nullptr) {
        run_all(callers, timed.prepare, rounds, 1h);
    }
    const double rate = run_all(callers, timed.run, rounds, 500ms);
    for (caller& one : callers) {
        if (one.job) {
            skein::sync_wait(one.job->ack());
        }
    }
    return rate;
}

skein::database open_new(const std::string& place, bool is_on_server)
{
    const auto execute = [](const skein::database& db, const char* sql) {
        skein::sync_wait(db.transaction([sql](skein::transaction& tx) { tx.execute(sql); }));
    };
    if (is_on_server) {
        const skein::database earlier = skein::open(place);
        execute(earlier, "DROP SCHEMA public CASCADE");
        execute(earlier, "CREATE SCHEMA public");
    }
    skein::database db = skein::open(place);
    execute(db, "CREATE TABLE orders (number INTEGER)");
    return db;
}

void time_verb(benchmark::State& state, const timed_verb& timed, bool is_on_server)
{
    const auto callers = static_cast<int>(state.range(0));
    static const own_server server(own_server::syncs::on);
    const scratch_file file;
    const skein::database db =
        open_new(is_on_server ? server.connection() : file.path(), is_on_server);
    const std::size_t rounds = callers == 1 ? 600 : 160;
    rate_of(db, timed, callers, 4); // creates the tables, and lets the sessions plan
    for ([[maybe_unused]] auto turn : state) {
        state.counters["items_per_second"] = rate_of(db, timed, callers, rounds);
    }
}

} // namespace

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): Google Benchmark owns the cases
int main(int count, char** arguments)
{
    for (const timed_verb& timed : all_verbs()) {
        for (const bool is_on_server : {false, true}) {
            const std::string name = timed.name + std::string(is_on_server ? "/postgres" : "/file");
            benchmark::RegisterBenchmark(name.c_str(), time_verb, timed, is_on_server)
                ->Arg(1)
                ->Arg(64)
                ->Iterations(1)
                ->Unit(benchmark::kSecond);
        }
    }
    benchmark::Initialize(&count, arguments);
    benchmark::RunSpecifiedBenchmarks();
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)
