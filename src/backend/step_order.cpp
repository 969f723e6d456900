#include "backend/step_order.hpp"

#include <algorithm>

namespace skein::backend {

void step_order::add_stored(const core::step_key& step, bool has_ended)
{
    is_enforced_ = is_enforced_ && step.follows.has_value();
    if (!is_enforced_) {
        unpassed_.clear();
        return;
    }
    add_new(step);
    while (!unpassed_.empty() && unpassed_.back().number > *step.follows) {
        unpassed_.pop_back();
    }
    if (has_ended) {
        unpassed_.push_back(step);
    }
}

void step_order::add_new(const core::step_key& step)
{
    if (step.follows) {
        chain_.erase(std::ranges::upper_bound(chain_, *step.follows), chain_.end());
        chain_.push_back(step.number);
    }
}

bool step_order::is_in_chain(std::int64_t number) const noexcept
{
    return std::ranges::binary_search(chain_, number);
}

const core::step_key* step_order::find_bypassed(std::optional<std::int64_t> number) const noexcept
{
    if (unpassed_.empty()) {
        return nullptr;
    }
    const bool is_allowed =
        number && (*number <= unpassed_.front().number || !is_in_chain(*number));
    return is_allowed ? nullptr : &unpassed_.front();
}

void step_order::note_passed(std::int64_t number) noexcept
{
    if (!unpassed_.empty() && unpassed_.front().number == number) {
        unpassed_.pop_front();
    }
}

} // namespace skein::backend
