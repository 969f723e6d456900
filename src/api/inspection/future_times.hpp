#pragma once

#include "backend/driver.hpp"

#include <skein/asio.hpp>
#include <skein/inspection/finding.hpp>
#include <skein/inspection/inventory.hpp>

#include <cstddef>
#include <memory>
#include <vector>

// Finds and repairs the times that a clock which was ahead has left. The inventory must outlive
// each coroutine.

namespace skein::api {

/// Returns a finding for each queue, transport and schedule that has such times.
[[nodiscard]] asio::awaitable<std::vector<finding>>
find_future_times(std::shared_ptr<const backend::driver> driver, const inventory* contents);

/// See `database::repair_future_times`.
[[nodiscard]] asio::awaitable<std::size_t>
repair_future_times(std::shared_ptr<const backend::driver> driver, const inventory* contents);

} // namespace skein::api
