#pragma once

#include "runtime/time.hpp"

#include <skein/inspection/finding.hpp>
#include <skein/inspection/inventory.hpp>

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

namespace skein::api {

/// A value this many times its threshold is an error.
inline constexpr double error_factor = 10;

/// How long a dead letter, or a wait that may never end, can stay before it gets a warning.
inline constexpr duration max_unattended_time = std::chrono::hours{24};

/// Returns `log_level::info` for a value within its threshold.
template <class Value>
[[nodiscard]] log_level severity_of(Value value, Value threshold)
{
    if (value / error_factor > threshold) {
        return log_level::error;
    }
    return value > threshold ? log_level::warning : log_level::info;
}

/// Returns zero for an absent time.
[[nodiscard]] inline duration age_in(const inventory& contents,
                                     std::optional<clock::wall_time> time)
{
    return runtime::time_between(time.value_or(contents.at), contents.at);
}

[[nodiscard]] inline bool is_neglected(duration age, const check_options& options)
{
    return age > std::max(max_unattended_time, options.max_job_age);
}

inline constexpr const char* unregistered_advice =
    "start a worker, unless a program claims from it without registering";

/// Whether registered workers serve a queue or a transport, or have done so.
[[nodiscard]] bool has_had_worker(const inventory& contents, finding_subject subject,
                                  const std::string& name);

/// Throws `errc::invalid_argument`.
void require_thresholds(const check_options& options);

/// Adds the findings about the database itself that an inventory reveals on any engine.
void diagnose_storage(const inventory& contents, std::vector<finding>& findings);

/// Adds the findings about jobs that are stuck, dropped or dead.
void diagnose_queues(const inventory& contents, const check_options& options,
                     std::vector<finding>& findings);

/// Adds the findings about jobs and messages whose handlers hang or crash.
void diagnose_handlers(const inventory& contents, const check_options& options,
                       std::vector<finding>& findings);

void sort_worst_first(std::vector<finding>& findings);

} // namespace skein::api
