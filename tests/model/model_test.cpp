// Random runs on an engine, and on the one in memory, which is simple enough to be believed.

#include "model/player.hpp"
#include "model/shrink.hpp"
#include "support/effort.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

namespace {

using namespace skein::model;
using subject_maker = std::unique_ptr<subject> (*)();

constexpr std::size_t steps_of_a_run = 500;

/// Returns the story of the run up to the first answer that differs; nothing if none does.
std::string difference(subject_maker make, const std::vector<step>& steps)
{
    player model(in_memory());
    player engine(make());
    std::string story;
    for (const step each : steps) {
        const std::string expected = model.play(each);
        const std::string found = engine.play(each, model.has_woken());
        story += expected + '\n';
        if (found != expected) {
            return story + "but the engine says\n" + found;
        }
    }
    return {};
}

void compare(subject_maker make, unsigned runs)
{
    for (unsigned seed = 0; seed != runs; ++seed) {
        std::mt19937 random(seed);
        std::vector<step> steps(steps_of_a_run);
        std::ranges::generate(steps, [&] { return static_cast<step>(random()); });
        const auto fails = [&](const auto& some) { return !difference(make, some).empty(); };
        ASSERT_FALSE(fails(steps)) << "run " << seed << ", shortened:\n"
                                   << difference(make, shrunk(steps, fails));
    }
}

TEST(Model, IsFollowedByAFile)
{
    compare(on_a_file, skein::support::effort(10));
}

TEST(Model, IsFollowedByAFileInUtf16)
{
    compare(on_a_file_in_utf16, 2);
}

TEST(Model, IsFollowedByAServer)
{
    compare(on_a_server, skein::support::effort(4));
}

TEST(Model, ShortensARunToTheStepsThatMakeItFail)
{
    std::vector<int> steps(100);
    std::iota(steps.begin(), steps.end(), 0);
    const auto fails = [](const auto& some) {
        return std::ranges::includes(some, std::vector{0, 41, 99});
    };
    EXPECT_THAT(shrunk(steps, fails), ::testing::ElementsAre(0, 41, 99));
}

} // namespace
