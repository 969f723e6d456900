#pragma once

#include "postgres/engine/schema_module.hpp"

#include <string>
#include <vector>

// The schema modules of all features.

namespace skein::postgres {

/// Jobs with their keys, dead letters and results.
[[nodiscard]] const shared_module& queue_schema();

[[nodiscard]] const shared_module& lock_schema();
[[nodiscard]] const shared_module& rate_limit_schema();

/// Schedules. It is based on `queue_schema`.
[[nodiscard]] const shared_module& schedule_schema();

/// Streams and channels.
[[nodiscard]] const shared_module& log_schema();

/// `prefix`: checked, in lower case.
[[nodiscard]] shared_module transport_schema(const std::string& prefix);

/// All modules, in an order in which they can be created. `prefixes`: those of the transports.
[[nodiscard]] std::vector<shared_module> schema_modules(const std::vector<std::string>& prefixes);

/// The `module_finder` of the engine.
[[nodiscard]] shared_module find_schema_module(const std::string& name);

} // namespace skein::postgres
