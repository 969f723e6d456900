#pragma once

#include "simulation/script.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <string>

namespace skein::simulation {

/// One run of a plain step's function, one transaction, or the end of a wait.
struct step_effect {
    const scripted_step* step = nullptr;
    std::string input; ///< see `interpreter::state`
    step_answer answer;
    std::size_t claim_index = 0;
    std::size_t call_began_at = 0; ///< a position in the history
    bool is_in_last_attempt = false;
    bool is_cut_off = false;    ///< by the cancellation of its handler
    bool is_superseded = false; ///< it rests on the failure of a child that was then redriven
};

/// A script, and what all calls of its handler have done together.
struct durable_run {
    script steps;
    const item_record* job = nullptr; ///< null until the first call
    std::deque<step_effect> effects = {};
    std::optional<std::string> result = {};
};

/// Runs the script straight through in memory, as far as the durable run has got answers, and
/// compares the effects. Returns the first difference that is not allowed.
[[nodiscard]] std::optional<std::string> compare_with_plain_run(durable_run& durable);

} // namespace skein::simulation
