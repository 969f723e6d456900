#pragma once

#include <string>

namespace package_log {

/// Processes events until SIGTERM: everything one worker process does.
void run_worker(const std::string& database, const std::string& name);

} // namespace package_log
