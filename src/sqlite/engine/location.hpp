#pragma once

#include <skein/inspection/finding.hpp>

#include <string>
#include <vector>

// The places in which SQLite cannot protect a file.

namespace skein::sqlite::engine {

/// Throws `errc::storage_failure` if commits to the file would be lost in ordinary use. The file
/// need not exist yet.
void require_safe_location(const std::string& file);

/// All risks of the file's location, also those that `require_safe_location` accepts.
[[nodiscard]] std::vector<skein::finding> location_warnings(const std::string& file);

} // namespace skein::sqlite::engine
