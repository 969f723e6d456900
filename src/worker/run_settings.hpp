#pragma once

#include "api/arguments/batches.hpp"
#include "api/arguments/deadlines.hpp"

#include <skein/clock.hpp>
#include <skein/retry.hpp>
#include <skein/worker_options.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace skein::worker {

/// Whether a run ends without a stop request.
enum class run_mode {
    endless,
    until_empty, ///< ends when no handler runs and nothing is due, or on a database error
};

using arguments::no_limit;

/// The checked form of `worker_options`.
struct run_settings {
    std::size_t concurrency = 1;
    std::size_t prefetch = 0;
    std::string worker;
    std::optional<duration> visibility;
    backoff retry_policy;
    arguments::deadlines deadlines;
    std::int64_t result_ttl = 0; ///< seconds; 0: forever
    bool report_status = false;
    run_mode mode = run_mode::endless;
    /// Whether it is a `testing::drain`, which also fires schedules and keeps all errors.
    bool is_for_tests = false;
    std::optional<arguments::batch_limits> batches = {}; ///< set if the handler takes batches

    /// See `core::prefetch_limits`. A crash must not make suspects of prefetched jobs, which have
    /// not even started.
    [[nodiscard]] std::int64_t spare_attempts() const noexcept { return batches ? 1 : 2; }
};

/// Throws `errc::invalid_argument`.
[[nodiscard]] run_settings checked_settings(const worker_options& options, run_mode mode);
[[nodiscard]] run_settings checked_settings(const message_worker_options& options, run_mode mode);

/// Adds the options of a batch handler. Throws `errc::invalid_argument`.
void add_batches(run_settings& settings, const batch_options& options);

/// Throws `errc::invalid_argument` if leases are shorter than a second.
void require_lease(duration visibility);

/// Clamps a delay that a handler has asked for to between zero and 100 years. NaN becomes zero.
[[nodiscard]] duration capped_delay(duration delay) noexcept;

} // namespace skein::worker
