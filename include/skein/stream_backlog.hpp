#pragma once

#include <chrono>
#include <cstddef>

namespace skein::inline v0_3 {

/// How far a consumer or a relay is behind its topic, by its saved offset.
struct stream_backlog {
    /// The number of events after that offset. Counting stops at 100,000, to limit the cost of a
    /// long backlog.
    std::size_t events = 0;

    /// How long ago the first of them was published, in whole seconds; zero when there is none.
    std::chrono::seconds age{0};

    friend bool operator==(const stream_backlog&, const stream_backlog&) = default;
};

} // namespace skein::inline v0_3
