#pragma once

#include "support/paths.hpp"
#include "support/plain_connection.hpp"

#include <filesystem>
#include <fstream>
#include <sstream>

namespace skein::support {

/// Fills an empty file with the stored database of 1.0.0-rc.1, ready for its upgrade.
inline void restore_released_file(const plain_connection& file)
{
    const auto folder = std::filesystem::path(paths::stored_databases) / "1.0.0-rc.1";
    std::ostringstream dump;
    dump << std::ifstream(folder / "sqlite.sql").rdbuf()
         << std::ifstream(folder / "sqlite_preparation.sql").rdbuf();
    file.sql(dump.str());
}

} // namespace skein::support
