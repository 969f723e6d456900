#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace skein::core {

/// The largest payload that the notice of a death repeats.
inline constexpr std::size_t max_notice_payload_bytes = 4096;

/// The JSON of such a notice, whatever bytes the arguments have. Its `payload` is null if that is
/// too large, or is not JSON.
[[nodiscard]] std::string write_death_notice(std::int64_t id, std::string_view queue,
                                             std::string_view error, std::string_view payload);

} // namespace skein::core
