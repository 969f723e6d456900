#pragma once

#include "core/capacity.hpp"

#include <skein/queue_settings.hpp>

namespace skein::backend {

/// The capacity of a queue, and its usage. Both are empty for a queue without a capacity.
struct capacity_status {
    core::capacity limits = {};
    queue_usage usage = {};

    friend bool operator==(const capacity_status&, const capacity_status&) = default;
};

/// Converts a stored row of either engine.
template <class Row>
[[nodiscard]] capacity_status capacity_status_in(const Row& row)
{
    return {core::capacity_in(row),
            {row.jobs, row.bytes, row.dropped_jobs, row.dropped_dead_letters}};
}

[[nodiscard]] inline core::capacity capacity_of(const queue_settings& settings) noexcept
{
    return {settings.max_jobs, settings.max_bytes, settings.when_full, settings.max_dead_letters};
}

inline void set_capacity(queue_settings& settings, const core::capacity& limits) noexcept
{
    settings.max_jobs = limits.max_jobs;
    settings.max_bytes = limits.max_bytes;
    settings.when_full = limits.when_full;
    settings.max_dead_letters = limits.max_dead_letters;
}

} // namespace skein::backend
