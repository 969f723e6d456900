#pragma once

#include <skein/log.hpp>

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace skein::web {

/// Who changes what; see `dashboard_options::audit_log`.
struct audit_entry {
    std::string user;
    std::string sender;
    std::string action;
    std::string target;

    /// Writes one line. `status` is for an action that runs in the background, or has failed.
    void write(const log_function& log, std::size_t count, std::string_view status = {}) const;
};

/// Logs the 1st, 10th, 100th and so on of the wrong tokens within a minute. A line for each would
/// let anybody flood the log.
class wrong_token_log {
public:
    void add(const log_function& log, std::string sender);

private:
    std::chrono::steady_clock::time_point counted_until_;
    std::size_t count_ = 0;
    std::size_t next_logged_ = 1;
};

} // namespace skein::web
