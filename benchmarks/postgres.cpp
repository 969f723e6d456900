// PostgreSQL: enqueue, publish, and claim + ack of jobs and messages, by 1 and 512 coroutines at
// once, beside a plain libpq loop with as many rows in each statement: `sets` on skein's tables,
// `bare` on tables with nothing but what the loop needs. `sqlite` is skein on a file.
//
// several_processes: so many processes enqueue, claim and acknowledge jobs of one queue, each with
// 64 coroutines. of_one is the rate against that of one process.
//
// crowded_queue: the time of an enqueue, and of a claim with its acknowledgement, in a queue of
// 1,000,000 ready jobs and in one of 1,000, measured in turns: medians in microseconds, and ratios.
//
// SKEIN_SERVER may have the connection string of a server. Otherwise the benchmark starts one of
// its own, which does not wait for the disk.

#include "support/child.hpp"
#include "support/few_and_many.hpp"
#include "support/operations.hpp"
#include "support/own_server.hpp"
#include "support/raw_server.hpp"
#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"
#include "support/shared.hpp"
#include "support/side_by_side.hpp"

#include <skein/postgres/open.hpp>
#include <skein/postgres/schema_text.hpp>
#include <skein/sync_wait.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <unistd.h>

namespace {

using namespace benchmarks;

const std::string payload(100, '7');

const std::string& server()
{
    static const std::string connection = [] {
        if (const char* const configured = std::getenv("SKEIN_SERVER")) {
            return std::string(configured);
        }
        static const own_server own;
        return own.connection();
    }();
    return connection;
}

/// A single caller needs many rounds, or the first call of each connection, which makes its plans,
/// would count for more than all others.
constexpr std::size_t rounds_for(std::size_t callers)
{
    return callers == 1 ? 64 : 8;
}

/// The same work by skein and by a loop.
struct task {
    operations::operation library = nullptr;
    void (raw_server::*plain)(std::size_t) = nullptr;

    void run_on(raw_server& loop, std::size_t count) const
    {
        for (std::size_t round = 0; plain != nullptr && round != rounds_for(count); ++round) {
            (loop.*plain)(count);
        }
    }
};

void beside_loops(benchmark::State& state, task measured, task supply)
{
    const auto count = static_cast<std::size_t>(state.range(0));
    const std::size_t rounds = rounds_for(count);
    raw_server(server(), "skein_benchmark").create("");
    raw_server sets(server(), "skein_benchmark_sets");
    sets.create(skein::postgres::schema_text());
    raw_server bare(server(), "skein_benchmark_bare");
    bare.create(raw_server::bare_tables);
    asio::io_context io;
    const skein::database database =
        skein::postgres::open(server(), {.postgres = {.schema = "skein_benchmark"}});
    const scratch_file file;
    const skein::database local(file.path(), {.durability = skein::durability::normal});
    const operations::handles on_server(database);
    const operations::handles on_file(local);
    const auto before = [&] {
        run_all(io, on_server, supply.library, count, rounds);
        run_all(io, on_file, supply.library, count, rounds);
        supply.run_on(sets, count);
        supply.run_on(bare, count);
    };
    compare(state, rounds * count, before,
            [&] { run_all(io, on_server, measured.library, count, rounds); },
            {{"sets", [&] { measured.run_on(sets, count); }},
             {"bare", [&] { measured.run_on(bare, count); }},
             {"sqlite", [&] { run_all(io, on_file, measured.library, count, rounds); }}});
}

asio::awaitable<void> enqueue(skein::queue queue)
{
    const skein::enqueued_job job = co_await queue.enqueue(payload);
    benchmark::DoNotOptimize(job.id);
}

asio::awaitable<void> claim_and_ack(skein::queue from)
{
    auto claimed = co_await from.claim();
    benchmark::DoNotOptimize(claimed.payload().data());
    const bool is_ours = co_await claimed.ack();
    benchmark::DoNotOptimize(is_ours);
}

constexpr int jobs_of_all = 16'000;
constexpr int coroutines_of_each = 64;

asio::awaitable<void> enqueue_claim_and_ack(skein::queue queue, int jobs)
{
    for (int i = 0; i != jobs; ++i) {
        co_await enqueue(queue);
        co_await claim_and_ack(queue);
    }
}

void work_with_others(const std::string& name, int processes, start_line& line)
{
    asio::io_context io;
    const skein::database database =
        skein::postgres::open(server(), {.postgres = {.schema = "skein_benchmark"}});
    const skein::queue queue = database.queue(name);
    skein::sync_wait(queue.sweep_expired()); // now it is connected
    line.wait_for_start();
    for (int i = 0; i != coroutines_of_each; ++i) {
        const int jobs = jobs_of_all / coroutines_of_each / processes;
        asio::co_spawn(io, enqueue_claim_and_ack(queue, jobs), rethrow);
    }
    io.run();
}

void several_processes(benchmark::State& state)
{
    static double rate_of_one = 0;
    const auto processes = static_cast<int>(state.range(0));
    const std::string name = "shared by " + std::to_string(processes);
    server(); // started before the children
    double seconds = 0;
    for (auto _ : state) {
        const shared<start_line> line;
        std::vector<std::unique_ptr<child>> all;
        for (int i = 0; i != processes; ++i) {
            all.push_back(
                std::make_unique<child>([&] { work_with_others(name, processes, *line); }));
        }
        line->start(processes);
        const auto start = std::chrono::steady_clock::now();
        std::ranges::for_each(all, [](const auto& child) { child->wait(); });
        const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - start;
        state.SetIterationTime(taken.count());
        seconds += taken.count();
    }
    const double rate = static_cast<double>(state.iterations()) * jobs_of_all / seconds;
    rate_of_one = processes == 1 ? rate : rate_of_one;
    state.counters["jobs_per_second"] = rate;
    state.counters["of_one"] = rate / rate_of_one;
}

/// A schema of its own, with so many ready jobs. One more is enqueued and claimed at a time.
class crowd {
public:
    explicit crowd(int jobs) : schema_("skein_benchmark_" + std::to_string(jobs))
    {
        drop();
        const std::vector<skein::new_job> batch(1'000, {payload});
        for (int left = jobs; left > 0; left -= 1'000) {
            skein::sync_wait(queue_.enqueue_many(batch));
        }
    }
    crowd(const crowd&) = delete;
    crowd& operator=(const crowd&) = delete;
    ~crowd() { drop(); }

    /// Runs both once. Notes their times in microseconds.
    void measure()
    {
        enqueues.push_back(time_of([this] { return enqueue(queue_); }));
        claims.push_back(time_of([this] { return claim_and_ack(queue_); }));
    }

    std::vector<double> enqueues;
    std::vector<double> claims;

private:
    void drop() const
    {
        const auto work = [this](skein::transaction& tx) {
            tx.execute("DROP SCHEMA IF EXISTS " + schema_ + " CASCADE");
        };
        skein::sync_wait(skein::postgres::open(server()).transaction(work));
    }

    template <class Coroutine>
    double time_of(Coroutine coroutine)
    {
        const auto start = std::chrono::steady_clock::now();
        asio::co_spawn(io_, coroutine(), rethrow);
        io_.restart();
        io_.run();
        const std::chrono::duration<double, std::micro> taken =
            std::chrono::steady_clock::now() - start;
        return taken.count();
    }

    const std::string schema_;
    asio::io_context io_;
    const skein::database database_ =
        skein::postgres::open(server(), {.postgres = {.schema = schema_}});
    const skein::queue queue_ = database_.queue("q");
};

void crowded_queue(benchmark::State& state)
{
    crowd small(few);
    crowd large(many);
    for (auto _ : state) {
        small.measure();
        large.measure();
        state.SetIterationTime((large.enqueues.back() + large.claims.back()) / 1e6);
    }
    const auto compare_medians = [&](const std::string& label, const std::vector<double>& with_few,
                                     const std::vector<double>& with_many) {
        state.counters[label + "_us_1k"] = quantile(with_few, 0.5);
        state.counters[label + "_us_1M"] = quantile(with_many, 0.5);
        state.counters[label + "_ratio"] = quantile(with_many, 0.5) / quantile(with_few, 0.5);
    };
    compare_medians("enqueue", small.enqueues, large.enqueues);
    compare_medians("claim", small.claims, large.claims);
}

void sizes(benchmark::internal::Benchmark* benchmark)
{
    benchmark->Arg(1)->Arg(512)->Apply(five_times);
}

constexpr task enqueuing{operations::enqueue, &raw_server::enqueue};
constexpr task publishing{operations::publish, &raw_server::publish};
constexpr task doing_jobs{operations::do_job, &raw_server::claim_and_ack_jobs};
constexpr task doing_messages{operations::do_message, &raw_server::claim_and_ack_messages};

BENCHMARK_CAPTURE(beside_loops, enqueue, enqueuing, task{})->Apply(sizes);
BENCHMARK_CAPTURE(beside_loops, job, doing_jobs, enqueuing)->Apply(sizes);
BENCHMARK_CAPTURE(beside_loops, publish, publishing, task{})->Apply(sizes);
BENCHMARK_CAPTURE(beside_loops, message, doing_messages, publishing)->Apply(sizes);
BENCHMARK(several_processes)
    ->Arg(1)
    ->Arg(2)
    ->Arg(4)
    ->Arg(8)
    ->Iterations(1)
    ->UseManualTime()
    ->Unit(benchmark::kMillisecond);
BENCHMARK(crowded_queue)->Apply(sized);

} // namespace
