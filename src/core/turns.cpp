#include "core/turns.hpp"

#include "core/hash.hpp"

#include <algorithm>

namespace skein::core {

turn_rule::turn_rule(std::int64_t spacing, std::int64_t tolerance, std::int64_t window) noexcept
    : spacing_(std::min(spacing, max_time)), tolerance_(std::min(tolerance, max_time)),
      window_(window)
{
}

turn_rule turn_rule::of_pace(const pace& rate)
{
    const permit_spacing spacing(rate);
    return {spacing.interval, spacing.tolerance, 1};
}

turn_rule turn_rule::of_windows(std::int64_t permits, std::int64_t per)
{
    constexpr std::int64_t second = 1'000'000;
    const std::int64_t window = std::min(per, max_time / second) * second;
    return {permit_spacing({.permits = permits, .per = window}).interval, 0, window};
}

std::int64_t turn_rule::longest_gap() const noexcept
{
    return std::max(spacing_, window_);
}

std::int64_t turn_rule::turn_of(std::int64_t slot) const noexcept
{
    return first_slot(slot) - tolerance_;
}

std::int64_t turn_rule::first_slot(std::int64_t now) const noexcept
{
    return now / window_ * window_;
}

std::int64_t turn_rule::first_slot_after(std::int64_t now, std::int64_t wait) const noexcept
{
    // `wait` was measured a little after `now`, so their sum may fall short of the next window.
    return std::max(first_slot(now + wait), first_slot(now) + window_) + tolerance_;
}

std::int64_t turn_rule::last_slot_until(std::int64_t time) const noexcept
{
    return first_slot(time) + window_ - 1 + tolerance_;
}

std::string ticket_label(std::string_view source, std::int64_t id)
{
    return "4/" + std::to_string(stable_hash(source)) + '/' +
           std::to_string(static_cast<std::uint64_t>(id));
}

} // namespace skein::core
