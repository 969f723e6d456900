// service_client <full|normal> <worker> <file or server> <at once> <enqueues> <backlog>: skein's
// part of `compare`. Prints the jobs enqueued per second, and those processed per second.
//
// The worker is "loop" or "awaiting-loop" for claim loops, or the prefetch of `skein::run`.

#include "../support/rethrow.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <cstddef>
#include <iostream>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace {

const std::string payload = R"({"text":")" + std::string(239, 'x') + "\"}";

asio::awaitable<void> enqueue(skein::queue jobs, std::size_t count)
{
    for (; count != 0; --count) {
        co_await jobs.enqueue(payload);
    }
}

asio::awaitable<void> claim_loop(skein::queue jobs, std::size_t count, bool awaits_each_ack)
{
    for (; count != 0; --count) {
        skein::job job = co_await jobs.claim();
        asio::awaitable<bool> ack = job.ack();
        if (awaits_each_ack || count == 1) {
            co_await std::move(ack);
        }
    }
}

double rate_since(std::chrono::steady_clock::time_point start, std::size_t count)
{
    return static_cast<double>(count) /
           skein::duration(std::chrono::steady_clock::now() - start).count();
}

double rate_of_loops(const skein::queue& jobs, std::size_t at_once, std::size_t backlog,
                     bool awaits_each_ack)
{
    asio::io_context io;
    for (std::size_t loop = 0; loop != at_once; ++loop) {
        asio::co_spawn(io, claim_loop(jobs, backlog / at_once, awaits_each_ack),
                       benchmarks::rethrow);
    }
    const auto start = std::chrono::steady_clock::now();
    io.run();
    return rate_since(start, backlog);
}

double rate_of_run(const skein::queue& jobs, std::size_t at_once, std::size_t backlog,
                   std::size_t prefetch)
{
    auto start = std::chrono::steady_clock::now();
    std::stop_source stopper;
    std::size_t left = backlog;
    const auto handle = [&](skein::job& /*held*/) -> asio::awaitable<void> {
        if (left == backlog) { // as for the peers, the start of the worker is left out
            start = std::chrono::steady_clock::now();
        }
        if (--left == 0) {
            stopper.request_stop();
        }
        co_return;
    };
    const skein::worker_options options{.concurrency = at_once, .prefetch = prefetch};
    skein::sync_wait(skein::run(jobs, handle, options, stopper.get_token()));
    return rate_since(start, backlog);
}

} // namespace

int main(int count, char** argv)
{
    const std::vector<std::string> arguments(argv, argv + count);
    const std::size_t at_once = std::stoul(arguments.at(4));
    const std::size_t enqueues = std::stoul(arguments.at(5));
    const std::size_t backlog = std::stoul(arguments.at(6));
    const auto level =
        arguments.at(1) == "full" ? skein::durability::full : skein::durability::normal;
    const skein::database db = skein::open(arguments.at(3), {.durability = level});
    const skein::queue jobs = db.queue("q");
    skein::sync_wait(jobs.sweep_expired()); // makes the tables

    asio::io_context io;
    for (std::size_t caller = 0; caller != at_once; ++caller) {
        asio::co_spawn(io, enqueue(jobs, enqueues / at_once), benchmarks::rethrow);
    }
    const auto start = std::chrono::steady_clock::now();
    io.run();
    std::cout << rate_since(start, enqueues) << ' ';
    const std::vector<skein::new_job> batch(128, skein::new_job(payload));
    for (std::size_t added = enqueues; added < backlog; added += batch.size()) {
        skein::sync_wait(jobs.enqueue_many(batch));
    }

    const std::string& worker = arguments.at(2);
    const double rate = worker.ends_with("loop")
                            ? rate_of_loops(jobs, at_once, backlog, worker == "awaiting-loop")
                            : rate_of_run(jobs, at_once, backlog, std::stoul(worker));
    std::cout << rate << '\n';
}
