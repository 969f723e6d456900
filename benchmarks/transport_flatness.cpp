// The time of a claim and its acknowledgement with 1,000,000 messages or groups of one kind in the
// file, against 1,000: one file of each size, measured in turns.
//
// One coroutine with the database on its executor, durability normal. Before each claim, an extra
// message is published, which is not measured, so that the crowd keeps its size even if claims take
// from it. The groups' names are scattered like random ids.
//
// p50_us_1k and p50_us_1M are the medians in microseconds; ratio is the second to the first.
// first_ms_1M is the very first claim and acknowledgement in the large file, in milliseconds.
//
// Ghosts are rows of groups without messages. Each claim removes one slice of them.

#include "support/crowded_file.hpp"
#include "support/few_and_many.hpp"

#include <benchmark/benchmark.h>

#include <string_view>

namespace {

using benchmarks::crowd;
using benchmarks::crowded_file;

// Far in the future, and not all at one moment.
constexpr std::string_view later = "unixepoch() + 1000000.0 + i";
constexpr std::string_view other_keys = "'another' || (i % 1000)";

const crowd messages_in_one_group{
    .group = "'deep'", .own_group = "deep", .role = crowd::place::claimed};
const crowd groups{.role = crowd::place::claimed};
const crowd parked_groups{.locked_by = "'__parked__'", .blocked_until = later};
const crowd groups_in_flight{.locked_by = "'worker#' || i", .blocked_until = later};
const crowd groups_under_the_floor{
    .priority = "i % 2", .own = {.priority = 2}, .claim = {.min_priority = 2}};
const crowd groups_of_other_keys_than_one{.routing_key = other_keys,
                                          .own = {.routing_key = "key0"},
                                          .claim = {.routing = {.keys = {"key0"}}}};
const crowd groups_of_other_keys_than_eight{
    .routing_key = other_keys,
    .own = {.routing_key = "key7"},
    .claim = {
        .routing = {.keys = {"key0", "key1", "key2", "key3", "key4", "key5", "key6", "key7"}}}};
const crowd ghosts_met_once{.state = crowd::messages::lost};

void claim_and_ack(benchmark::State& state, const crowd& population)
{
    benchmarks::compare_sizes<crowded_file>(state, population);
}

BENCHMARK_CAPTURE(claim_and_ack, messages_in_one_group, messages_in_one_group)
    ->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, groups, groups)->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, parked_groups, parked_groups)->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, groups_in_flight, groups_in_flight)->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, groups_under_the_floor, groups_under_the_floor)
    ->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, groups_of_other_keys_than_one, groups_of_other_keys_than_one)
    ->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, groups_of_other_keys_than_eight, groups_of_other_keys_than_eight)
    ->Apply(benchmarks::sized);
BENCHMARK_CAPTURE(claim_and_ack, ghosts_met_once, ghosts_met_once)->Apply(benchmarks::sized);

} // namespace
