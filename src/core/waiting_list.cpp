#include "core/waiting_list.hpp"

#include <algorithm>

namespace skein::core {

/// The list mirrors the limit's token bucket, so it releases a job for each permit.
release_rule release_rule::of_pace(const pace& rate)
{
    const std::int64_t spacing = std::min(rate.interval(), max_length);
    const std::int64_t burst = std::min(rate.burst, max_jobs);
    return {.spacing = spacing, .batch = 1, .slack = std::min((burst - 1) * spacing, max_length)};
}

/// A window with more permits than one release may use is spread over several.
release_rule release_rule::of_windows(std::int64_t permits, std::int64_t seconds)
{
    const std::int64_t window = std::min(seconds, max_length / 1'000'000) * 1'000'000;
    const std::int64_t batch = std::min(permits, max_jobs);
    const std::int64_t spacing = std::max<std::int64_t>(window * batch / permits, 1);
    return {.spacing = spacing, .batch = batch, .slack = spacing / 2};
}

list_release::list_release(const release_rule& rule, std::int64_t release_at,
                           std::int64_t now) noexcept
{
    // The rule was read from the database, where another program can have stored any value.
    const auto spacing = std::clamp<std::int64_t>(rule.spacing, 1, release_rule::max_length);
    const auto batch = std::clamp<std::int64_t>(rule.batch, 1, release_rule::max_jobs);
    const auto slack = std::clamp<std::int64_t>(rule.slack, 0, release_rule::max_length);

    const std::int64_t start = std::clamp(release_at, now - slack, now);
    const std::int64_t steps = 1 + (now - start) / spacing;
    jobs = steps * batch;
    next_at = start + steps * spacing;
}

} // namespace skein::core
