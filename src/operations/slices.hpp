#pragma once

#include "engine/batch.hpp"
#include "runtime/engine.hpp"

#include <asio/awaitable.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace skein::operations {

// The most that one transaction removes: the write lock is held meanwhile.
inline constexpr std::int64_t most_in_slice = 500;

/// Removes at most `most` rows of a table and returns how many. Each slice calls a copy of its own,
/// several times. A slice may run again after a rollback.
using removal = std::function<std::int64_t(engine::batch&, std::int64_t most)>;

/// Removes the rows numbered up to the result of `find_last`, if it has one. Only the first slice
/// calls `find_last`, since that walks past all rows that stay.
[[nodiscard]] removal removal_up_to(
    std::function<std::optional<std::int64_t>(engine::batch&)> find_last,
    std::function<std::int64_t(engine::batch&, std::int64_t last, std::int64_t most)> remove);

/// Runs one removal after another, each in slices with a batch of their own, until a slice is not
/// full. Returns how many rows were removed.
[[nodiscard]] asio::awaitable<std::size_t> remove_in_slices(std::shared_ptr<runtime::engine> engine,
                                                            std::vector<removal> removals);

} // namespace skein::operations
