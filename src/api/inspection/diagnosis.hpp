#pragma once

#include <skein/inspection/finding.hpp>
#include <skein/inspection/inventory.hpp>

#include <vector>

namespace skein::api {

/// Throws `errc::invalid_argument`.
void require_thresholds(const check_options& options);

/// Adds the findings about the database itself that an inventory reveals on any engine.
void diagnose_storage(const inventory& contents, std::vector<finding>& findings);

/// Adds the findings about jobs and messages whose handlers hang or crash.
void diagnose_handlers(const inventory& contents, const check_options& options,
                       std::vector<finding>& findings);

void sort_worst_first(std::vector<finding>& findings);

} // namespace skein::api
