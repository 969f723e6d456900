#pragma once

#include "ledger.hpp"

#include <optional>

namespace package_log {

/// The state of all packages according to dpkg-query; nothing if there is no dpkg-query.
///
/// Throws if it fails.
[[nodiscard]] std::optional<ledger::package_states> ask_dpkg();

} // namespace package_log
