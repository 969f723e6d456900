// README.md says what the simulation does, and how to replay a seed.

#include "simulation/simulation.hpp"
#include "support/effort.hpp"
#include "support/test_storage.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <string>

namespace {

using namespace skein;

TEST(Simulation, KeepsEveryInvariant)
{
    const char* const chosen_seed = std::getenv("SKEIN_SEED");
    const auto first = static_cast<unsigned>(chosen_seed != nullptr ? std::stoul(chosen_seed) : 1);
    const unsigned usual_seeds = support::tested_engine() == engine_kind::sqlite ? 12 : 3;
    const bool is_replay = chosen_seed != nullptr && support::effort(1) == 1;
    const unsigned seeds = is_replay ? 1 : support::effort(usual_seeds);
    for (unsigned seed = first; seed != first + seeds; ++seed) {
        const simulation::report outcome = simulation::simulate(seed);
        if (is_replay) {
            std::cout << outcome.history;
        }
        if (outcome.failure) {
            ADD_FAILURE() << "SKEIN_SEED=" << seed << ": " << *outcome.failure;
        }
    }
}

TEST(Simulation, ReplaysASeedExactlyOnAFile)
{
#ifndef __GLIBCXX__
    GTEST_SKIP() << "only libstdc++ lets world.cpp choose the ids of workers";
#endif
    if (support::tested_engine() != engine_kind::sqlite) {
        GTEST_SKIP() << "a server answers in real time";
    }
    for (unsigned seed = 1; seed <= support::effort(2); ++seed) {
        const simulation::report first = simulation::simulate(seed);
        EXPECT_EQ(first.failure.value_or(""), "") << "SKEIN_SEED=" << seed;
        EXPECT_TRUE(first.history == simulation::simulate(seed).history) << "SKEIN_SEED=" << seed;
    }
}

} // namespace
