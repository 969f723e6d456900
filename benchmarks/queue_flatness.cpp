// The time of a claim and its acknowledgement with 1,000,000 jobs of one kind in the queue, against
// 1,000: one file of each size, measured in turns.
//
// One coroutine with the database on its executor, durability normal. Before each claim, an extra
// job is enqueued, which is not measured.
//
// p50_us_1k and p50_us_1M are the medians in microseconds; ratio is the second to the first.
// first_ms_1M is the very first claim and acknowledgement in the large file, in milliseconds, which
// is not in the medians. While there are jobs that have expired, or have lapsed in their last
// attempt, each claim turns one slice of them into dead letters.

#include "support/crowded_queue.hpp"
#include "support/few_and_many.hpp"

#include <benchmark/benchmark.h>

namespace {

using benchmarks::crowded_queue;
using benchmarks::job_crowd;

// Far in the future, and not all in one second.
constexpr std::string_view later = "unixepoch() + 1000000 + i";
// Within the last days, because a time from before 2026 expires no job.
constexpr std::string_view earlier = "unixepoch() - i";

constexpr job_crowd ready{.is_claimed = true};
constexpr job_crowd ready_elsewhere{.queue = "'another'"};
constexpr job_crowd delayed{.state = "'scheduled'", .run_at = later};
constexpr job_crowd in_flight{.state = "'processing'", .claim_expires_at = later, .attempts = "1"};
// A claim pays for each distinct second in which these have expired: here, those of one lease.
constexpr job_crowd in_flight_and_expired{.state = "'processing'",
                                          .claim_expires_at = later,
                                          .attempts = "1",
                                          .expires_at = "unixepoch() - 1 - i % 300"};
constexpr job_crowd in_the_last_attempt{
    .state = "'processing'", .claim_expires_at = later, .attempts = "3"};
constexpr job_crowd expired{.expires_at = earlier};
constexpr job_crowd expired_while_delayed{
    .state = "'scheduled'", .run_at = later, .expires_at = earlier};
constexpr job_crowd exhausted{
    .state = "'processing'", .claim_expires_at = earlier, .attempts = "3"};

void claim_and_ack(benchmark::State& state, const job_crowd& population)
{
    benchmarks::compare_sizes<crowded_queue>(state, population);
}

BENCHMARK_CAPTURE(claim_and_ack, ready, ready)->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, ready_elsewhere, ready_elsewhere)->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, delayed, delayed)->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, in_flight, in_flight)->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, in_flight_and_expired, in_flight_and_expired)
    ->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, in_the_last_attempt, in_the_last_attempt)
    ->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, expired, expired)->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, expired_while_delayed, expired_while_delayed)
    ->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, exhausted, exhausted)->Apply(benchmarks::sized);

} // namespace
