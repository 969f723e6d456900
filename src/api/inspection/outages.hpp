#pragma once

#include "api/inspection/wording.hpp"

#include <skein/inspection/finding.hpp>
#include <skein/inspection/worker_info.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace skein::api {

inline constexpr const char* outage_advice =
    "make that destination available; the worker then resumes by itself within 30 s";

[[nodiscard]] inline bool serves(const worker_info& worker, finding_subject subject,
                                 const std::string& name)
{
    return subject == finding_subject::transport ? worker.transport == name
                                                 : std::ranges::count(worker.queues, name) != 0;
}

/// Describes a live worker of a queue or a transport whose handler has thrown `unavailable`.
/// Returns nothing if there is none.
[[nodiscard]] inline std::optional<std::string> find_outage(const std::vector<worker_info>& workers,
                                                            finding_subject subject,
                                                            const std::string& name)
{
    for (const worker_info& worker : workers) {
        if (serves(worker, subject, name) && worker.is_alive && worker.outage) {
            return "the worker " + in_quotes(worker.name) +
                   " pauses, because its destination is unavailable: " + in_quotes(*worker.outage);
        }
    }
    return std::nullopt;
}

} // namespace skein::api
