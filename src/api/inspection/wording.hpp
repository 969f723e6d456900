#pragma once

#include "runtime/errors.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"
#include "text/rates.hpp"
#include "text/workflows.hpp"

#include <skein/clock.hpp>

#include <chrono>
#include <cstdint>
#include <string>

// The phrases that findings and explanations share.

namespace skein::api {

using text::counted;

inline constexpr const char* hung_handler_advice =
    "restart the worker's process if the handler does not end, and make the handler respond to "
    "cancellation";

inline constexpr const char* former_key_rates_advice =
    "pace the jobs of those keys with skein::throttled, and then resume the queue";

[[nodiscard]] inline std::string paused_by_upgrade(const std::string& queue,
                                                   const std::string& rates)
{
    return "an upgrade has paused " + queue +
           ", because keys no longer have stored rates: " + runtime::in_one_line(rates);
}

[[nodiscard]] inline std::string in_quotes(const std::string& name)
{
    return '"' + runtime::in_one_line(name) + '"';
}

[[nodiscard]] inline std::string format_duration(duration length)
{
    const std::int64_t seconds = std::chrono::floor<std::chrono::seconds>(length).count();
    return seconds < 120 ? std::to_string(seconds) + " s" : text::rough_length(length);
}

/// Returns "2 workers, 7 of 8 slots in use".
[[nodiscard]] inline std::string format_capacity(const text::worker_capacity& capacity)
{
    return counted(capacity.workers, "worker") + ", " + text::grouped(capacity.busy_slots) +
           " of " + counted(capacity.slots, "slot") + " in use";
}

} // namespace skein::api
