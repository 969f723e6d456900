#pragma once

#include <skein/export.hpp>

#include <cstdint>
#include <span>
#include <string_view>

namespace skein::detail {

/// Where a value stands in a JSON document. All elements of an array have the same place, because a
/// set or a map may change their order.
struct SKEIN_EXPORT json_place {
    std::uint64_t hash = 0; ///< of the whole path
    std::string_view name;  ///< of the innermost member

    [[nodiscard]] json_place member(std::string_view key) const noexcept;
    [[nodiscard]] json_place element() const noexcept;
};

struct json_number {
    json_place place;
    long double value = 0; ///< holds every 64-bit integer
    bool is_float = false;
};

/// Whether no cast could change any of these numbers.
[[nodiscard]] SKEIN_EXPORT bool fit_every_type(std::span<const json_number> numbers) noexcept;

/// Throws `errc::invalid_payload` if a number of `sent` is missing in `kept`, which has the result
/// of a cast in its place. Reorders `kept`.
SKEIN_EXPORT void require_no_cast(std::span<const json_number> sent, std::span<json_number> kept);

} // namespace skein::detail
