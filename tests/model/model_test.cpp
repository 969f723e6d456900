// Random runs on an engine, and on the one in memory, which is simple enough to be believed.

#include "model/player.hpp"
#include "model/shrink.hpp"
#include "support/effort.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <exception>
#include <numeric>

namespace {

using namespace skein::model;
using namespace std::chrono_literals;
using skein::engine_kind;
using skein::support::effort;

constexpr std::size_t steps_of_a_run = 500;

/// An engine to compare with the model.
struct trial {
    std::unique_ptr<subject> (*make)();
    engine_kind engine = engine_kind::sqlite;
    /// What the runs use, in turn.
    std::vector<features> rotation{features::jobs, features::messages, features::jobs,
                                   features::both};
};

/// Returns the story of the run up to the first answer that differs; nothing if none does.
std::string difference(const trial& tried, features used, const std::vector<step>& steps,
                       std::chrono::milliseconds patience)
{
    player model(in_memory(), used, tried.engine);
    player engine(tried.make(), used, tried.engine, patience);
    std::string story;
    try {
        for (const step next : steps) {
            const std::string expected = model.play(next);
            story += expected + '\n';
            const std::string found = engine.play(next, expected);
            if (found != expected) {
                return story + "but the engine says\n" + found;
            }
        }
    } catch (const std::exception& failure) {
        return story + "but a call throws: " + failure.what();
    }
    return {};
}

void compare(const trial& tried, unsigned first_seed, unsigned runs)
{
    for (unsigned seed = first_seed; seed != first_seed + runs; ++seed) {
        const features used = tried.rotation[seed % tried.rotation.size()];
        std::mt19937 random(seed);
        std::vector<step> steps(steps_of_a_run);
        std::ranges::generate(steps, [&] { return static_cast<step>(random()); });
        // Only a run that fails waits so long.
        const std::string story = difference(tried, used, steps, 30s);
        if (story.empty()) {
            continue;
        }
        // Shortening takes hundreds of runs, which on a server is minutes.
        ADD_FAILURE() << "run " << seed << " ends with:\n"
                      << story.substr(story.size() - std::min<std::size_t>(story.size(), 8000));
        const auto retell = [&](const auto& subset) {
            return difference(tried, used, subset, 100ms);
        };
        const auto fails = [&](const auto& subset) { return !retell(subset).empty(); };
        FAIL() << "shortened:\n" << retell(shrunk(steps, fails));
    }
}

TEST(Model, IsFollowedByAFile)
{
    compare({on_a_file}, 0, 4);
}

TEST(Model, IsFollowedByAFileInManyRuns)
{
    compare({on_a_file}, 100, effort(40));
}

TEST(Model, IsFollowedByAFileInUtf16)
{
    compare({.make = on_a_file_in_utf16, .rotation = {features::both}}, 10, effort(1));
}

TEST(Model, IsFollowedByATransportThatAnotherProgramCreated)
{
    compare({.make = on_the_shared_format, .rotation = {features::messages}}, 20, effort(2));
}

#ifdef SKEIN_TESTS_HAVE_POSTGRES
TEST(Model, IsFollowedByAServer)
{
    compare({on_a_server, engine_kind::postgres}, 0, effort(4));
}
#endif

TEST(Model, ShortensARunToTheStepsThatMakeItFail)
{
    std::vector<int> steps(100);
    std::iota(steps.begin(), steps.end(), 0);
    const auto fails = [](const auto& subset) {
        return std::ranges::includes(subset, std::vector{0, 41, 99});
    };
    EXPECT_THAT(shrunk(steps, fails), ::testing::ElementsAre(0, 41, 99));
}

} // namespace
