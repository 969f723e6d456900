#pragma once

#include <skein/log.hpp>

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

} // namespace skein::web
