#pragma once

#include "text/format.hpp"
#include "text/inventories.hpp"
#include "text/typed_values.hpp"

#include <skein/queue_settings.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::text {

inline constexpr std::array overflow_policies{overflow_policy::wait, overflow_policy::refuse,
                                              overflow_policy::drop_oldest};

/// Returns the name that operators read and type.
[[nodiscard]] inline std::string_view name_of(overflow_policy policy)
{
    constexpr std::array<std::string_view, 3> names{"wait", "refuse", "drop_oldest"};
    return names.at(static_cast<std::size_t>(policy));
}

[[nodiscard]] inline std::optional<overflow_policy> parse_overflow_policy(std::string_view name)
{
    for (const overflow_policy policy : overflow_policies) {
        if (keyword(name) == name_of(policy)) {
            return policy;
        }
    }
    return std::nullopt;
}

[[nodiscard]] inline bool has_capacity(const queue_settings& settings) noexcept
{
    return settings.max_jobs || settings.max_bytes || settings.max_dead_letters;
}

/// Returns how full a queue is by `max_jobs` or `max_bytes`, whichever is nearer: 1 if it is full.
/// Returns nothing for a queue without these limits.
[[nodiscard]] inline std::optional<double> fill_ratio(const inventory& contents,
                                                      const std::string& queue)
{
    const auto settings = find_named(contents.configured_queues, queue).value_or(queue_settings());
    const auto usage = find_named(contents.bounded_queues, queue).value_or(queue_usage());
    if (!settings.max_jobs && !settings.max_bytes) {
        return std::nullopt;
    }
    const auto ratio = [](std::int64_t amount, std::optional<std::int64_t> limit) {
        return limit ? static_cast<double>(amount) / static_cast<double>(*limit) : 0.0;
    };
    return std::max(ratio(usage.jobs, settings.max_jobs), ratio(usage.bytes, settings.max_bytes));
}

/// Returns "75%". A ratio below 1 is never rounded up to "100%".
[[nodiscard]] inline std::string percent(double ratio)
{
    return std::to_string(std::llround(100 * (ratio < 1 ? std::min(ratio, 0.99) : ratio))) + '%';
}

/// Returns "3 jobs", "1,000 bytes", or "3 jobs and 1,000 bytes".
[[nodiscard]] inline std::string load_in_words(std::optional<std::int64_t> jobs,
                                               std::optional<std::int64_t> bytes)
{
    return (jobs ? counted(static_cast<std::uint64_t>(*jobs), "job") : "") +
           (jobs && bytes ? " and " : "") +
           (bytes ? counted(static_cast<std::uint64_t>(*bytes), "byte") : "");
}

/// Returns "3 jobs and 1 dead letter".
[[nodiscard]] inline std::string drops_in_words(const queue_usage& usage)
{
    return counted(static_cast<std::uint64_t>(usage.dropped_jobs), "job") + " and " +
           counted(static_cast<std::uint64_t>(usage.dropped_dead_letters), "dead letter");
}

} // namespace skein::text
