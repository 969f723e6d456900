#include "web/monitor/audit.hpp"

#include "text/format.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <iostream>

namespace skein::web {

namespace {

/// Quotes a value, so that no name can forge a field or a line. A long value loses its middle, so
/// that it cannot push later fields beyond the length at which a log cuts its lines.
std::string audit_value(std::string_view value, std::size_t max_bytes = 400)
{
    std::string kept(value);
    for (std::size_t half = value.size() / 4;; half /= 2) {
        std::string quoted =
            nlohmann::json(kept).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
        if (quoted.size() <= max_bytes) {
            return quoted;
        }
        kept.assign(value.substr(0, half)).append("...").append(value.substr(value.size() - half));
    }
}

} // namespace

void audit_entry::write(const log_function& log, std::size_t count, std::string_view status) const
{
    std::string line = "user=" + audit_value(user) + " from=" + audit_value(sender) +
                       " action=" + audit_value(action) + " target=" + audit_value(target, 2400) +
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

void wrong_token_log::add(const log_function& log, std::string sender)
{
    const auto now = std::chrono::steady_clock::now();
    if (now >= counted_until_) {
        counted_until_ = now + std::chrono::minutes{1};
        count_ = 0;
        next_logged_ = 1;
    }
    if (++count_ == next_logged_) {
        next_logged_ *= 10;
        const audit_entry entry{"anonymous", std::move(sender), "sign_in", "dashboard"};
        entry.write(log, count_, "wrong token");
    }
}

} // namespace skein::web
