#pragma once

#include <format>
#include <string>
#include <string_view>

namespace skein::core {

[[nodiscard]] std::string vformat(std::string_view pattern, std::format_args arguments);

/// `std::format`, compiled once. That function costs each source that calls it seconds and 100 kB.
template <class... Arguments>
[[nodiscard]] std::string format(std::format_string<const Arguments&...> pattern,
                                 const Arguments&... arguments)
{
    return core::vformat(pattern.get(), std::make_format_args(arguments...));
}

} // namespace skein::core
