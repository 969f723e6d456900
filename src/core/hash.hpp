#pragma once

#include <cstdint>
#include <string_view>

namespace skein::core {

/// The FNV-1a hash. Unlike `std::hash`, it is the same in every program, so it can be stored.
[[nodiscard]] constexpr std::uint64_t stable_hash(std::string_view text) noexcept
{
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char byte : text) {
        hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
    }
    return hash;
}

} // namespace skein::core
