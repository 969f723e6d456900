#pragma once

#include <skein/worker_options.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace skein::arguments {

/// The checked form of `batch_options`.
struct batch_limits {
    std::size_t max_size = 1;
    std::chrono::nanoseconds max_wait{0};
    std::int64_t max_bytes = 1;
};

/// Throws `errc::invalid_argument`, naming the option.
[[nodiscard]] batch_limits checked_batch_limits(const batch_options& options);

} // namespace skein::arguments
