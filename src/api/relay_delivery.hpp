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

} // namespace skein::api
