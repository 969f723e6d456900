#pragma once

#include "engine/unit.hpp"
#include "runtime/steady_time.hpp"
#include "sqlite/connection.hpp"

#include <deque>
#include <memory>
#include <optional>

namespace skein::engine {

/// Keeps the file free of statistics about our tables; `store/planner_statistics.hpp` says why.
class statistics_guard {
public:
    explicit statistics_guard(sqlite::connection connection) noexcept : connection_(connection) {}

    /// Call it before a batch. At most once a second it looks for statistics. If there are any, it
    /// adds a unit that removes them. Throws `sqlite::error`.
    void check(std::deque<std::shared_ptr<unit>>& queue, runtime::steady_time now);

private:
    sqlite::connection connection_;
    std::optional<runtime::steady_time> checked_at_;
};

} // namespace skein::engine
