// Ordered groups, on both engines. Every commit is synced.
//
//   busy_group    one claim loop drains one group of messages of 300 bytes
//     single      messages per second with `claim`
//     batches     the same with `claim_batch(100)`
//     of_single   the ratio of both
//   waiting_keys  a message goes to one of many claim loops, each with a routing key of its own
//     cpu_us      microseconds of this process for each message, beside 10 loops
//     of_10       the same beside 4,000, against that

#include "support/own_server.hpp"
#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"

#include <skein/open.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>

#include <chrono>
#include <cstddef>
#include <ctime>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

/// A new database, on a file or on a server of its own.
struct place {
    explicit place(bool is_server)
    {
        if (is_server) {
            server.emplace(benchmarks::own_server::syncs::on);
        }
    }

    [[nodiscard]] skein::database open() const
    {
        return skein::open(server ? server->connection() : file.path());
    }

    benchmarks::scratch_file file;
    std::optional<benchmarks::own_server> server;
};

asio::awaitable<double> drain_rate(skein::transport groups, std::size_t count, bool in_batches)
{
    co_await groups.publish_many(
        std::vector(count, skein::new_message("busy", std::string(300, 'x'))));
    const steady_clock::time_point begin = steady_clock::now();
    for (std::size_t done = 0; done != count;) {
        if (in_batches) {
            skein::message_batch batch = co_await groups.claim_batch(100);
            done += batch.messages().size();
            co_await batch.ack();
        } else {
            skein::message single = co_await groups.claim();
            ++done;
            co_await single.ack();
        }
    }
    co_return static_cast<double>(count) / skein::duration(steady_clock::now() - begin).count();
}

void busy_group(benchmark::State& state, bool is_server)
{
    for ([[maybe_unused]] auto turn : state) {
        const place where(is_server);
        const skein::database db = where.open();
        const double single = skein::sync_wait(drain_rate(db.transport("one"), 2'000, false));
        const double batches = skein::sync_wait(drain_rate(db.transport("many"), 50'000, true));
        state.counters["single"] = single;
        state.counters["batches"] = batches;
        state.counters["of_single"] = batches / single;
    }
}

asio::awaitable<void> serve(skein::transport groups, std::string key, int* done)
{
    for (;; ++*done) {
        skein::message command = co_await groups.claim({.routing = {.keys = {key}}});
        co_await command.ack();
    }
}

double microseconds_per_message(const place& where, int keys)
{
    constexpr int messages = 200;
    const skein::database db = where.open();
    const skein::transport groups = db.transport();
    int done = 0;
    asio::io_context io;
    for (int key = 0; key != keys; ++key) {
        asio::co_spawn(io, serve(groups, std::to_string(key), &done), benchmarks::rethrow);
    }
    io.run_for(3s);
    const std::clock_t begin = std::clock();
    for (int number = 0; number != messages; ++number) {
        const std::string key = std::to_string(number * 37 % keys);
        skein::sync_wait(groups.publish(key, "1", {.routing_key = key}));
        while (done == number) {
            io.run_one();
        }
    }
    return 1e6 * static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC / messages;
}

void waiting_keys(benchmark::State& state, bool is_server)
{
    for ([[maybe_unused]] auto turn : state) {
        const place where(is_server);
        const double beside_few = microseconds_per_message(where, 10);
        state.counters["cpu_us"] = beside_few;
        state.counters["of_10"] = microseconds_per_message(where, 4'000) / beside_few;
    }
}

BENCHMARK_CAPTURE(busy_group, file, false)->Iterations(1)->Repetitions(3);
BENCHMARK_CAPTURE(busy_group, postgres, true)->Iterations(1)->Repetitions(3);
BENCHMARK_CAPTURE(waiting_keys, file, false)->Iterations(1)->Repetitions(3);
BENCHMARK_CAPTURE(waiting_keys, postgres, true)->Iterations(1)->Repetitions(3);

} // namespace
