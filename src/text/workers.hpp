#pragma once

#include <skein/worker_info.hpp>

#include <string_view>

namespace skein::text {

/// Returns "dead", "busy" or "idle". Its jobs are more recent than the slots that it has reported.
[[nodiscard]] inline std::string_view state_of(const worker_info& worker)
{
    if (!worker.is_alive) {
        return "dead";
    }
    return worker.busy_slots != 0 || !worker.jobs.empty() ? "busy" : "idle";
}

} // namespace skein::text
