#pragma once

#include <cstdint>

// Writes remove a few old notifications and rate limits, so that those do not pile up without
// maintenance. They stop for good once anything has pruned with a retention of the user's own.

namespace skein::core {

/// For how many seconds notifications are kept by default.
inline constexpr std::int64_t notification_age = std::int64_t{7} * 86400;

/// Each notification with such an id removes up to twice as many old ones.
inline constexpr std::int64_t notifications_per_cleanup = 16;

} // namespace skein::core
