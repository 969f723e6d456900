#pragma once

#include <cstddef>

namespace skein::rules {

/// In bytes. A page of a list ends with the entry that makes its payloads this long.
inline constexpr std::size_t longest_page = std::size_t{1} << 20U;

/// Whether a page with these entries must end because of their payloads.
template <class Entries>
[[nodiscard]] bool fills_a_page(const Entries& entries) noexcept
{
    std::size_t bytes = 0;
    for (const auto& entry : entries) {
        bytes += entry.payload.size();
    }
    return bytes >= longest_page;
}

} // namespace skein::rules
