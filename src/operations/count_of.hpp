#pragma once

#include <cstddef>
#include <cstdint>

namespace skein::operations {

/// A count of SQLite's as users get it.
[[nodiscard]] inline std::size_t count_of(std::int64_t count) noexcept
{
    return static_cast<std::size_t>(count);
}

} // namespace skein::operations
