#pragma once

#include "ledger.hpp"
#include "log_file.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace package_log {

/// How the package states that the workers recorded compare with another source.
struct comparison {
    std::string with;                     ///< what they were compared with
    std::size_t packages = 0;             ///< how many were compared
    std::vector<std::string> differences; ///< one sentence each
    std::string remark;                   ///< why they were not compared with dpkg-query
};

/// Compares with the log itself, read from beginning to end. Always possible; shows whether the
/// queue kept the order.
[[nodiscard]] comparison compare_with_log(const log_file& log,
                                          const ledger::package_states& states);

/// Compares with dpkg's own database, for the packages in the log: a new log begins every month.
[[nodiscard]] comparison compare_with_dpkg(const log_file& log,
                                           const ledger::package_states& states,
                                           const ledger::package_states& installed);

} // namespace package_log
