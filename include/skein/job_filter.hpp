#pragma once

#include <skein/clock.hpp>
#include <skein/job_info.hpp>

#include <cstdint>
#include <optional>
#include <string_view>

namespace skein::inline v0_2 {

/// Selects the live jobs of a queue that meet every given condition.
///
///     co_await queue.cancel_many({.concurrency_key = "customer 7", .created_before = yesterday});
struct job_filter {
    /// Selects all live jobs; refused together with a condition. `cancel_many` and `change_many`
    /// need either this or a condition, so that a forgotten filter does no harm.
    bool all = false;

    /// `pending`, `scheduled` or `processing`. Absent: all three. `queue::list` also takes
    /// `finished`, but without another condition.
    std::optional<job_state> state = {};

    /// The key that a job was enqueued with, see `enqueue_options::unique` and `concurrency_key`.
    std::optional<std::string_view> unique_key = {};
    std::optional<std::string_view> concurrency_key = {};

    /// This priority and higher ones.
    std::optional<std::int64_t> min_priority = {};

    /// Enqueued before this moment.
    std::optional<clock::wall_time> created_before = {};

    /// Due before this moment. A held job counts by when it would be due if nothing held it.
    std::optional<clock::wall_time> due_before = {};

    /// A part of the payload as stored, byte for byte. Not empty.
    std::optional<std::string_view> payload_contains = {};
};

} // namespace skein::inline v0_2
