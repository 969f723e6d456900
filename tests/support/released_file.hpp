#pragma once

#include "support/paths.hpp"
#include "support/plain_connection.hpp"

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>

namespace skein::support {

/// Fills an empty file with the stored database of a release; see conformance/upgrade/README.md.
inline void restore_released_file(const plain_connection& file,
                                  std::string_view release = "1.0.0-rc.1")
{
    const auto folder = std::filesystem::path(paths::stored_databases) / release;
    std::ostringstream dump;
    dump << std::ifstream(folder / "sqlite.sql").rdbuf();
    file.sql(dump.str());
}

/// Oldest first.
inline constexpr std::array stored_releases{"0.1.0",      "0.2.0",      "0.3.0",      "0.4.0",
                                            "1.0.0-rc.1", "1.0.0-rc.2", "1.0.0-rc.3", "1.0.0-rc.4"};

} // namespace skein::support
