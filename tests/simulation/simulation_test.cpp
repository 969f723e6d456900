// README.md says what the simulation does, and how to replay a seed.

#include "simulation/simulation.hpp"
#include "simulation/small_disk.hpp"
#include "support/effort.hpp"
#include "support/test_storage.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <set>
#include <string>

namespace {

using namespace skein;

using case_set = std::set<std::string>;

/// The cases that the seeds must reach on every engine; see `world::reach`.
const case_set main_cases{
    "a signal wakes a wait with a limit",
    "a wait reaches its deadline",
    "a wait lasts for a week",
    "a step is tried again",
    "a permanent failure is caught again",
    "the failure of a last attempt is caught again",
    "a step resets the attempts",
    "a workflow resumes under a rate",
    "a workflow outlasts its lifetime",
    "a delay of days outlasts a boot in 1970",
    "jobs resume after an outage",
    "a handler returns at its stop",
    "the work of a loop outlasts its lease",
    "a loop learns of a cancel",
    "a batch of messages fails half way",
    "a loop takes a crash suspect",
};

/// Those for which only a file is fast enough.
const case_set rare_cases{
    "children wake a wait with a limit",
    "a result is read after a week",
    "a step is cancelled",
    "a stop gives a workflow back",
    "a full queue gives a workflow back",
    "a unique job meets a workflow",
    "a throttled workflow resumes",
    "a wait ends before its children",
    "a corrected signal is received",
    "a workflow gets another payload",
    "a workflow starts over",
    "an operator ends a wait",
    "an operator cancels descendants",
    "the features meet in one seed",
    "a holder dies beside a slow card",
    "a payload fills several pages",
    "a handler waits for room",
    "batches resume after an outage",
    "messages resume after an outage",
    "the clock steps twice within a second",
};

const case_set disk_cases{
    "jobs fail on a full disk",
    "a ring turns on a full disk",
    "a full disk drains",
};

const case_set meeting_features{
    "a job is dropped beside a workflow", "a debounce meets a workflow",
    "a workflow resumes under a rate",    "a workflow runs in a batch",
    "a step ends in an outage",           "a wait lasts for a week",
};

/// Returns the history, and removes the cases that the seed has reached.
std::string check_seed(unsigned seed, case_set& missing_cases)
{
    const simulation::report outcome = simulation::simulate(seed);
    if (outcome.failure) {
        ADD_FAILURE() << "SKEIN_SEED=" << seed << ": " << *outcome.failure;
    }
    for (const std::string& name : outcome.reached_cases) {
        missing_cases.erase(name);
    }
    if (std::ranges::includes(outcome.reached_cases, meeting_features)) {
        missing_cases.erase("the features meet in one seed");
    }
    return outcome.history;
}

TEST(Simulation, KeepsEveryInvariant)
{
    const char* const chosen_seed = std::getenv("SKEIN_SEED");
    const auto first = static_cast<unsigned>(chosen_seed != nullptr ? std::stoul(chosen_seed) : 1);
    const bool is_file = support::tested_engine() == engine_kind::sqlite;
    case_set missing_cases = main_cases;
    if (is_file) {
        missing_cases.insert(rare_cases.begin(), rare_cases.end());
    }
    if (is_file && simulation::small_disk::is_supported()) {
        missing_cases.insert(disk_cases.begin(), disk_cases.end());
    }
    if (chosen_seed != nullptr && support::effort(1) == 1) {
        std::cout << check_seed(first, missing_cases);
        for (const std::string& name : missing_cases) {
            std::cout << "not reached: " << name << '\n';
        }
        return;
    }
    const unsigned end = first + support::effort(is_file ? 8 : 3);
    for (unsigned seed = first; seed != end; ++seed) {
        check_seed(seed, missing_cases);
    }
    // Any change of the library shifts the choices of a seed, so further seeds make up for chance.
    for (unsigned seed = end; seed != end + 120 && !missing_cases.empty() && !HasFailure();
         ++seed) {
        // The busy seeds have no messages, so they alternate with others.
        if (simulation::is_busy_with_workflows(seed) ||
            simulation::is_busy_with_workflows(seed + 3)) {
            std::cout << "seed " << seed << " looks for: " << *missing_cases.begin() << '\n';
            check_seed(seed, missing_cases);
        }
    }
    EXPECT_EQ(missing_cases, case_set());
}

TEST(Simulation, ReplaysASeedExactlyOnAFile)
{
#ifndef __GLIBCXX__
    GTEST_SKIP() << "only libstdc++ lets world.cpp choose the ids of workers";
#endif
    if (support::tested_engine() != engine_kind::sqlite) {
        GTEST_SKIP() << "a server answers in real time";
    }
    // Seed 1 has workflows and claim loops, and seed 6 a small disk, a slow card and reboots.
    for (unsigned seed = 1; seed <= 5 * support::effort(2); seed += 5) {
        const simulation::report first = simulation::simulate(seed);
        EXPECT_EQ(first.failure.value_or(""), "") << "SKEIN_SEED=" << seed;
        EXPECT_TRUE(first.history == simulation::simulate(seed).history) << "SKEIN_SEED=" << seed;
    }
}

} // namespace
