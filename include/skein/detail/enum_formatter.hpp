#pragma once

#include <concepts>
#include <format>
#include <string>
#include <string_view>
#include <type_traits>

namespace skein::inline v1_0 {

/// Not for users: lookup by argument finds this declaration only for skein's own enums.
void declared_by_skein(auto value);

} // namespace skein::inline v1_0

namespace skein::detail {

void declared_by_skein() = delete; // hides the other one from ordinary lookup

template <class Enum>
concept named_enum = std::is_enum_v<Enum> && requires(Enum value) {
    declared_by_skein(value);
    { to_string(value) } -> std::same_as<std::string>;
};

} // namespace skein::detail

/// Formats each of skein's enums as its `to_string` does, with the options of a string. Everything
/// here depends on a template parameter, so a program that does not format instantiates nothing.
template <skein::detail::named_enum Enum, std::same_as<char> Char>
// NOLINTNEXTLINE(bugprone-std-namespace-modification): the standard asks for this specialization
struct std::formatter<Enum, Char> : std::formatter<std::basic_string_view<Char>, Char> {
    template <class Context>
    auto format(Enum value, Context& context) const
    {
        return std::formatter<std::basic_string_view<Char>, Char>::format(to_string(value),
                                                                          context);
    }
};
