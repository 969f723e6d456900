#pragma once

#include <cstdint>
#include <optional>

namespace skein::platform {

/// Reads the variable TZ again.
void reload_local_zone() noexcept;

/// The seconds east of UTC of the process's time zone, at a time in epoch seconds. Empty if the
/// system cannot represent that time, as after 2038 with a `time_t` of 32 bits.
[[nodiscard]] std::optional<std::int64_t> local_offset_at(std::int64_t timestamp) noexcept;

} // namespace skein::platform
