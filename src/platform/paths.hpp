// SQLite's file names and all messages are UTF-8. These functions leave the bytes as they are.

#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace skein::platform {

[[nodiscard]] inline std::string to_utf8(const std::filesystem::path& path)
{
    return path.string();
}

[[nodiscard]] inline std::filesystem::path from_utf8(std::string_view name)
{
    return name;
}

} // namespace skein::platform
