#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// The header in which the job of a schedule has its occurrence, as in "2027-01-09T03:00:00Z".
// `_skein_with_occurrence` writes it on a server. Times are epoch seconds.

namespace skein::core {

inline constexpr std::string_view occurrence_header = "skein-occurrence";

/// Adds it to stored headers, which are a JSON object.
[[nodiscard]] std::string with_occurrence(const std::optional<std::string>& headers,
                                          std::int64_t occurrence);

/// Reads the header's value; nothing if that is no time.
[[nodiscard]] std::optional<std::int64_t> read_occurrence(const std::string& value);

} // namespace skein::core
