// The shapes of a real service, on both engines. Every commit is synced, and handlers are empty.
//
// many_queues: a backlog is spread over so many queues, each with a `run` of one slot.
//
//   job_us        microseconds to work off one job
//   one_queue_us  the same for one queue with 64 slots, in the same turn
//   against_one   their ratio
//
// steady: 2,000 jobs a second arrive in turn in so many queues, each with a `run` of 64 slots. A
// job's latency counts from when its enqueue was due, so a stall counts for every job that it
// delays. The producer uses the workers' database object, or is another process.
//
// first_jobs: the same for the first 150 jobs of a new worker, which arrive 50 ms apart.
//
//   p50_ms, p99_ms   from the enqueue to the handler
//   tail             p99 against p50

#include "support/child.hpp"
#include "support/own_server.hpp"
#include "support/quantile.hpp"
#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"
#include "support/shared.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>
#include <benchmark/benchmark.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using steady_clock = std::chrono::steady_clock;

enum class engine { file, postgres };
enum class producer { same_object, other_process };

/// A payload of 100 bytes that begins with a time.
std::string payload_for(steady_clock::time_point time)
{
    std::string payload = std::to_string(time.time_since_epoch().count());
    payload.resize(100, ' ');
    return payload;
}

steady_clock::time_point time_in(const skein::job& job)
{
    return steady_clock::time_point(steady_clock::duration(std::stoll(std::string(job.payload()))));
}

/// A new file, or a new schema on the server.
class storage {
public:
    explicit storage(engine kind)
    {
        if (kind == engine::postgres) {
            static const benchmarks::own_server server(benchmarks::own_server::syncs::on);
            static int runs = 0;
            location_ = server.connection();
            options_.postgres.schema = "run" + std::to_string(++runs);
        }
        const skein::database installer = open();
        skein::sync_wait(installer.queue("setup").sweep_expired()); // creates the tables
    }

    [[nodiscard]] skein::database open() const { return skein::open(location_, options_); }

private:
    const benchmarks::scratch_file file_;
    std::string location_ = file_.path();
    skein::database_options options_;
};

/// A database object with a number of queues.
class service {
public:
    service(const storage& tables, std::size_t queue_count) : database_(tables.open())
    {
        for (std::size_t number = 0; number != queue_count; ++number) {
            queues.push_back(database_.queue("queue " + std::to_string(number)));
        }
        skein::sync_wait(queues.front().sweep_expired()); // connects
    }

    /// Runs a worker for each queue, until they have handled `job_count` jobs together.
    void work(std::size_t slots, std::size_t job_count,
              const std::function<void(const skein::job&)>& on_job)
    {
        std::stop_source stopper;
        const auto handle = [&](skein::job& job) -> asio::awaitable<void> {
            on_job(job);
            if (--job_count == 0) {
                stopper.request_stop();
            }
            co_return;
        };
        for (const skein::queue& queue : queues) {
            asio::co_spawn(io,
                           skein::run(queue, handle, {.concurrency = slots}, stopper.get_token()),
                           benchmarks::rethrow);
        }
        io.run();
    }

private:
    const skein::database database_;

public:
    asio::io_context io;
    std::vector<skein::queue> queues;
};

/// Leaves out the first fifth of the jobs, during which the workers start.
double microseconds_per_job(engine kind, std::size_t queue_count, std::size_t slots)
{
    constexpr std::size_t job_count = 20'000;
    constexpr std::size_t warm_up = job_count / 5;
    const storage tables(kind);
    service measured(tables, queue_count);
    const std::vector backlog(job_count / queue_count, skein::new_job(payload_for({})));
    for (const skein::queue& queue : measured.queues) {
        skein::sync_wait(queue.enqueue_many(backlog));
    }
    std::vector<steady_clock::time_point> starts;
    measured.work(slots, job_count, [&](const auto&) { starts.push_back(steady_clock::now()); });
    return 1e6 * skein::duration(starts.back() - starts[warm_up]).count() / (job_count - warm_up);
}

void many_queues(benchmark::State& state, engine kind)
{
    for ([[maybe_unused]] auto turn : state) {
        const double one = microseconds_per_job(kind, 1, 64);
        const double many = microseconds_per_job(kind, static_cast<std::size_t>(state.range(0)), 1);
        state.counters["one_queue_us"] = one;
        state.counters["job_us"] = many;
        state.counters["against_one"] = many / one;
    }
}

asio::awaitable<void> enqueue_one(skein::queue queue, std::string payload)
{
    co_await queue.enqueue(payload);
}

struct traffic {
    std::size_t job_count;
    std::chrono::microseconds interval;
    std::ptrdiff_t warm_up; ///< how many jobs are not measured
};

asio::awaitable<void> enqueue_steadily(std::vector<skein::queue> queues, traffic load)
{
    const auto executor = co_await asio::this_coro::executor;
    asio::steady_timer timer(executor, 200ms); // the workers are waiting by then
    for (std::size_t number = 0; number != load.job_count; ++number) {
        timer.expires_at(timer.expiry() + load.interval);
        co_await timer.async_wait(asio::use_awaitable);
        asio::co_spawn(executor,
                       enqueue_one(queues[number % queues.size()], payload_for(timer.expiry())),
                       benchmarks::rethrow);
    }
}

/// Returns the milliseconds from each enqueue to its handler.
std::vector<double> measure_latencies(engine kind, producer source, std::size_t queue_count,
                                      traffic load)
{
    const storage tables(kind);
    const benchmarks::shared<benchmarks::start_line> line;
    std::optional<benchmarks::child> process;
    if (source == producer::other_process) {
        process.emplace([&] {
            service own(tables, queue_count);
            line->wait_for_start();
            asio::co_spawn(own.io, enqueue_steadily(own.queues, load), benchmarks::rethrow);
            own.io.run();
        });
    }
    service measured(tables, queue_count);
    if (process) {
        line->start(1);
    } else {
        asio::co_spawn(measured.io, enqueue_steadily(measured.queues, load), benchmarks::rethrow);
    }
    std::vector<double> latencies;
    measured.work(64, load.job_count, [&](const skein::job& job) {
        latencies.push_back(1000 * skein::duration(steady_clock::now() - time_in(job)).count());
    });
    return {latencies.begin() + load.warm_up, latencies.end()};
}

void report_latencies(benchmark::State& state, engine kind, producer source, traffic load)
{
    for ([[maybe_unused]] auto turn : state) {
        const std::vector<double> latencies =
            measure_latencies(kind, source, static_cast<std::size_t>(state.range(0)), load);
        state.counters["p50_ms"] = benchmarks::quantile(latencies, 0.5);
        state.counters["p99_ms"] = benchmarks::quantile(latencies, 0.99);
        state.counters["tail"] = state.counters["p99_ms"] / state.counters["p50_ms"];
    }
}

void steady(benchmark::State& state, engine kind, producer source = producer::same_object)
{
    report_latencies(state, kind, source,
                     {.job_count = 12'000, .interval = 500us, .warm_up = 2'000});
}

void first_jobs(benchmark::State& state, engine kind, producer source = producer::same_object)
{
    report_latencies(state, kind, source, {.job_count = 150, .interval = 50ms, .warm_up = 0});
}

void three_times(benchmark::internal::Benchmark* cases)
{
    cases->Iterations(1)->Repetitions(3)->DisplayAggregatesOnly()->Unit(benchmark::kSecond);
}

BENCHMARK_CAPTURE(many_queues, file, engine::file)->Arg(50)->Arg(500)->Apply(three_times);
BENCHMARK_CAPTURE(many_queues, postgres, engine::postgres)->Arg(50)->Arg(500)->Apply(three_times);
BENCHMARK_CAPTURE(steady, file, engine::file)->Arg(1)->Arg(50)->Apply(three_times);
BENCHMARK_CAPTURE(steady, postgres, engine::postgres)->Arg(1)->Arg(50)->Apply(three_times);
BENCHMARK_CAPTURE(steady, file_other_process, engine::file, producer::other_process)
    ->Arg(1)
    ->Apply(three_times);
BENCHMARK_CAPTURE(steady, postgres_other_process, engine::postgres, producer::other_process)
    ->Arg(1)
    ->Apply(three_times);
BENCHMARK_CAPTURE(first_jobs, postgres, engine::postgres)->Arg(1)->Apply(three_times);
BENCHMARK_CAPTURE(first_jobs, postgres_other_process, engine::postgres, producer::other_process)
    ->Arg(1)
    ->Apply(three_times);

} // namespace
