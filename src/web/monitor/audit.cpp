#include "web/monitor/audit.hpp"

#include "text/format.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <iostream>

namespace skein::web {

namespace {

/// Quotes a value, so that no name can forge a field or a line.
std::string audit_value(std::string_view value)
{
    return nlohmann::json(value).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
}

} // namespace

void audit_entry::write(const log_function& log, std::size_t count, std::string_view status) const
{
    std::string line = "user=" + audit_value(user) + " from=" + audit_value(sender) +
                       " action=" + audit_value(action) + " target=" + audit_value(target) +
                       " count=" + std::to_string(count);
    if (!status.empty()) {
        line += " status=" + audit_value(status);
    }
    if (log) {
        log(log_level::info, line);
    } else {
        std::cerr << "time=" + text::utc(std::chrono::system_clock::now()) + ' ' + line + '\n';
    }
}

} // namespace skein::web
