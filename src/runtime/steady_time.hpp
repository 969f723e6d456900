#pragma once

#include <chrono>

namespace skein::runtime {

/// What `clock::steady_now` returns.
using steady_time = std::chrono::steady_clock::time_point;

} // namespace skein::runtime
