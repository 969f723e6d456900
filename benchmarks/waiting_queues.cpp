// What a job from another connection costs a service that waits on many queues of a file.
//
//   job_us   microseconds of the service's thread for each job, beside 40 waiting queues
//   of_40    the same beside 400, against that

#include "support/scratch_file.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>

#include <chrono>
#include <ctime>
#include <string>
#include <thread>

namespace {

constexpr int jobs = 100;

double thread_microseconds()
{
    std::timespec time{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

asio::awaitable<void> serve(skein::queue source, int* done)
{
    for (;; ++*done) {
        skein::job job = co_await source.claim();
        co_await job.ack();
    }
}

double microseconds_per_job(int queues)
{
    using namespace std::chrono_literals;
    const benchmarks::scratch_file file;
    const skein::database producer(file.path());
    skein::sync_wait(producer.queue("0").sweep_expired()); // makes the tables
    asio::io_context io;
    const skein::database service(io.get_executor(), file.path());
    int done = 0;
    for (int number = 0; number != queues; ++number) {
        asio::co_spawn(io, serve(service.queue(std::to_string(number)), &done), asio::detached);
    }
    io.run_for(200ms);
    const std::jthread producing([&] {
        for (int number = 0; number != jobs; ++number) {
            skein::sync_wait(producer.queue(std::to_string(number % queues)).enqueue("1"));
            std::this_thread::sleep_for(20ms);
        }
    });
    const double begin = thread_microseconds();
    while (done != jobs) {
        io.run_one();
    }
    return (thread_microseconds() - begin) / jobs;
}

void waiting_queues(benchmark::State& state)
{
    for ([[maybe_unused]] auto turn : state) {
        const double beside_few = microseconds_per_job(40);
        state.counters["job_us"] = beside_few;
        state.counters["of_40"] = microseconds_per_job(400) / beside_few;
    }
}
BENCHMARK(waiting_queues)->Iterations(1)->Repetitions(3)->DisplayAggregatesOnly();

} // namespace
