#pragma once

#include <string>
#include <string_view>

namespace skein::core {

/// Replaces the numbers, ids and mail addresses of an error with `#`. It keeps status codes, which
/// it recognizes by the words around them.
[[nodiscard]] std::string error_pattern(std::string_view error);

/// Returns a short name that all errors with the same pattern share.
[[nodiscard]] std::string error_group_of(std::string_view error);

} // namespace skein::core
