#pragma once

#include <string_view>

// Why an action has left jobs as they were. Each text follows "a job stays if it".

namespace skein::text {

inline constexpr std::string_view why_not_moved =
    "is processing or has expired, or the new queue is full or has a job with its unique key";

inline constexpr std::string_view why_not_redriven =
    "is no longer dead, or another job holds its unique key while it runs";

} // namespace skein::text
