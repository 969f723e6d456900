#pragma once

#include <skein/stream.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace skein::api {

using relay_page = std::shared_ptr<const std::vector<relayed_event>>;

/// The events of one call of a relay's sink.
struct relay_delivery {
    relay_delivery(relay_page source, std::size_t first, std::size_t count)
        : page(std::move(source)), events(std::span(*page).subspan(first, count))
    {
    }

    [[nodiscard]] std::int64_t last_offset() const noexcept { return events.back().event.offset; }

    /// Returns its name in log lines.
    [[nodiscard]] std::string name() const
    {
        const std::string first = std::to_string(events.front().event.offset);
        return events.size() == 1
                   ? "event " + first
                   : "the batch of events " + first + " to " + std::to_string(last_offset());
    }

    relay_page page; ///< owns the events
    std::span<const relayed_event> events;
};

/// Returns how many of the first events fit into `max_bytes`. The first one always does.
[[nodiscard]] inline std::size_t size_of_batch(std::span<const relayed_event> events,
                                               std::int64_t max_bytes) noexcept
{
    std::size_t count = 0;
    for (const relayed_event& next : events) {
        max_bytes -= std::ssize(next.event.payload);
        if (max_bytes < 0 && count != 0) {
            break;
        }
        ++count;
    }
    return count;
}

} // namespace skein::api
