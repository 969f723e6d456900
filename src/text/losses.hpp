#pragma once

#include "text/format.hpp"

#include <skein/inspection/workflow_info.hpp>

#include <cstddef>
#include <string>
#include <vector>

// What the command and the dashboard say before they cancel jobs or remove dead letters.

namespace skein::text {

/// Returns a sentence such as "This also discards 5 steps."; empty if nothing else is lost.
[[nodiscard]] inline std::string describe_losses(const removal_effects& effects)
{
    std::vector<std::string> losses;
    if (!effects.descendants.empty()) {
        losses.push_back("cancels " + counted(effects.descendants.size(), "descendant"));
    }
    if (effects.steps != 0) {
        losses.push_back("discards " + counted(effects.steps, "step"));
    }
    if (effects.dependents != 0) {
        losses.push_back("keeps " + counted(effects.dependents, "dependent job") +
                         " from ever running");
    }
    if (losses.empty()) {
        return {};
    }
    std::string sentence = "This also " + losses.front();
    for (std::size_t index = 1; index != losses.size(); ++index) {
        sentence.append(index + 1 == losses.size() ? ", and " : ", ").append(losses[index]);
    }
    return sentence + '.';
}

} // namespace skein::text
