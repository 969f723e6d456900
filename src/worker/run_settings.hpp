#pragma once

#include <skein/backoff.hpp>
#include <skein/clock.hpp>
#include <skein/worker_options.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace skein::worker {

/// When a run ends by itself.
enum class run_mode {
    endless,
    until_empty, ///< at the first claim that finds nothing, or if the database fails
};

inline constexpr std::chrono::nanoseconds no_limit = std::chrono::nanoseconds::max();

/// The options of a run, checked and owned. Times longer than anything runs are `no_limit`.
struct run_settings {
    std::size_t concurrency = 1;
    std::string worker;
    std::optional<duration> visibility;
    backoff pauses;
    std::chrono::nanoseconds time_limit = no_limit;
    std::chrono::nanoseconds soft_deadline = no_limit;
    std::chrono::nanoseconds hard_deadline = no_limit;
    std::int64_t result_ttl = 0; ///< seconds; 0: forever
    run_mode mode = run_mode::endless;
};

/// Throws `errc::invalid_argument`.
[[nodiscard]] run_settings checked_settings(const worker_options& options, run_mode mode);

/// Throws `errc::invalid_argument` if any option for messages is set: a queue has none.
void require_no_messages(const worker_options& options);

/// Throws `errc::invalid_argument` if leases are shorter than a second.
void require_lease(duration visibility);

/// A delay as a queue takes it: in whole seconds, rounded up, and cut at 100 years.
[[nodiscard]] std::chrono::seconds whole_seconds(duration delay) noexcept;

} // namespace skein::worker
