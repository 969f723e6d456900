#pragma once

#include <cstdlib>
#include <memory>
#include <string>
#include <typeinfo>

#if __has_include(<cxxabi.h>)
#include <cxxabi.h>
#endif

namespace skein::platform {

/// Returns the name of a type as source code spells it, if the compiler's runtime can tell.
[[nodiscard]] inline std::string readable_name_of(const std::type_info& type)
{
#if __has_include(<cxxabi.h>)
    // NOLINTNEXTLINE(*-no-malloc, *-owning-memory)
    const auto release = [](char* text) { std::free(text); };
    const std::unique_ptr<char, decltype(release)> name(
        abi::__cxa_demangle(type.name(), nullptr, nullptr, nullptr), release);
    if (name) {
        return name.get();
    }
#endif
    return type.name();
}

} // namespace skein::platform
