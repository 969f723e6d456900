#pragma once

#include <algorithm>
#include <cstdlib>

namespace skein::support {

/// How often a test repeats something random: `usual` times, multiplied by SKEIN_EFFORT if the
/// environment has it.
[[nodiscard]] inline unsigned effort(unsigned usual)
{
    const char* const factor = std::getenv("SKEIN_EFFORT");
    return usual * static_cast<unsigned>(factor == nullptr ? 1 : std::max(1, std::atoi(factor)));
}

} // namespace skein::support
