#pragma once

#include <skein/inspection/worker_info.hpp>

#include <string>
#include <string_view>

namespace skein::text {

/// Returns "dead", "busy" or "idle". A worker's list of jobs is more recent than its reported
/// slots.
[[nodiscard]] inline std::string_view state_of(const worker_info& worker)
{
    if (!worker.is_alive) {
        return "dead";
    }
    return worker.busy_slots != 0 || !worker.jobs.empty() ? "busy" : "idle";
}

/// Returns "job 3 of 'mail', job 4 of 'mail'".
[[nodiscard]] inline std::string hung_handlers_of(const worker_info& worker)
{
    std::string list;
    for (const std::string& name : worker.hung_handlers) {
        list.append(list.empty() ? "" : ", ").append(name);
    }
    return list;
}

} // namespace skein::text
