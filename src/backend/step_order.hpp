#pragma once

#include "core/workflow.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

namespace skein::backend {

/// The order in which a handler must pass the stored steps of its job.
///
/// Each step is stored with the number of the one that it follows, which makes a chain. A step that
/// a later one has gone around is not in the chain, and may be passed anywhere or never. That is a
/// wait which had not ended, or a step of a middleware between two calls of its handler.
///
/// A step without that number is from a program that allowed any order, and so is its whole job.
class step_order {
public:
    /// Adds the stored steps, by rising number.
    void add_stored(const core::step_key& step, bool has_ended);
    /// Adds a step that the handler is about to run, whose `follows` is set if the job has an
    /// order.
    void add_new(const core::step_key& step);

    [[nodiscard]] bool is_enforced() const noexcept { return is_enforced_; }
    [[nodiscard]] bool is_in_chain(std::int64_t number) const noexcept;

    /// Returns the step that the handler should have reached instead of the stored step with this
    /// number, or of a new one. Returns null if the handler keeps the order.
    [[nodiscard]] const core::step_key*
    find_bypassed(std::optional<std::int64_t> number) const noexcept;

    void note_passed(std::int64_t number) noexcept;

private:
    bool is_enforced_ = true;
    std::vector<std::int64_t> chain_; ///< rising
    /// The steps of the chain that have ended, and that this claim has not passed. A handler that
    /// is called again replays the others as it likes, since no deploy has changed it meanwhile.
    std::deque<core::step_key> unpassed_;
};

} // namespace skein::backend
