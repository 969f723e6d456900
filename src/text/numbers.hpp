#pragma once

#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

namespace skein::text {

/// Returns a number with separators: "12,345".
[[nodiscard]] inline std::string grouped(std::size_t number)
{
    std::string digits = std::to_string(number);
    for (std::size_t end = digits.size(); end > 3; end -= 3) {
        digits.insert(end - 3, 1, ',');
    }
    return digits;
}

/// Reads a whole number. Returns nothing for any other text, and for one that is too large.
template <std::integral Number = std::int64_t>
[[nodiscard]] std::optional<Number> parse_number(std::string_view digits)
{
    Number number = 0;
    const char* const end = digits.data() + digits.size();
    const auto [rest, problem] = std::from_chars(std::to_address(digits.begin()), end, number);
    return problem == std::errc{} && rest == end ? std::optional(number) : std::nullopt;
}

} // namespace skein::text
