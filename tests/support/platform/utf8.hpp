#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace skein::support {

/// A path as SQLite takes it.
[[nodiscard]] inline std::string utf8_of(const std::filesystem::path& path)
{
    const std::u8string text = path.u8string();
    return {text.begin(), text.end()};
}

[[nodiscard]] inline std::filesystem::path path_from_utf8(std::string_view text)
{
    return std::u8string(text.begin(), text.end());
}

} // namespace skein::support
