#pragma once

#include "core/saturating.hpp"

#include <skein/job_state.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace skein::core {

/// A number of jobs, and the bytes of their payloads.
struct job_load {
    std::int64_t jobs = 0;
    std::int64_t bytes = 0;

    [[nodiscard]] job_load operator+(const job_load& other) const noexcept
    {
        return {saturating_add(jobs, other.jobs), saturating_add(bytes, other.bytes)};
    }
};

/// The members of `queue_settings` that bound a queue.
struct capacity {
    std::optional<std::int64_t> max_jobs = {};
    std::optional<std::int64_t> max_bytes = {};
    overflow_policy when_full = overflow_policy::wait;
    std::optional<std::int64_t> max_dead_letters = {};

    [[nodiscard]] bool is_set() const noexcept { return max_jobs || max_bytes || max_dead_letters; }

    [[nodiscard]] bool holds(const job_load& load) const noexcept
    {
        return load.jobs <= max_jobs.value_or(load.jobs) &&
               load.bytes <= max_bytes.value_or(load.bytes);
    }

    friend bool operator==(const capacity&, const capacity&) = default;
};

/// Returns the name that is stored.
[[nodiscard]] constexpr std::string_view text_of(overflow_policy policy)
{
    constexpr std::array<std::string_view, 3> names{"wait", "refuse", "drop_oldest"};
    return names.at(static_cast<std::size_t>(policy));
}

/// Parses a stored name. An unknown name means `refuse`, as it does in the database.
[[nodiscard]] constexpr overflow_policy overflow_policy_of(std::string_view name)
{
    for (const overflow_policy policy : {overflow_policy::wait, overflow_policy::drop_oldest}) {
        if (name == text_of(policy)) {
            return policy;
        }
    }
    return overflow_policy::refuse;
}

/// Converts a stored row of either engine.
template <class Row>
[[nodiscard]] capacity capacity_in(const Row& row)
{
    return {row.max_jobs, row.max_bytes, overflow_policy_of(row.when_full), row.max_dead_letters};
}

} // namespace skein::core
