#include "support/temporary_directory.hpp"

#include <random>
#include <string>
#include <system_error>

namespace skein::support {

temporary_directory::temporary_directory()
{
    // SQLite reports paths without links, and the temporary directory may be behind one.
    const auto parent = std::filesystem::canonical(std::filesystem::temp_directory_path());
    // One draw, however many names are taken: the simulation replaces the device with a sequence,
    // and a seed must replay beside other runs.
    std::random_device entropy;
    auto number = entropy();
    do {
        path_ = parent / ("skein_test_" + std::to_string(number++));
    } while (!std::filesystem::create_directory(path_));
    std::filesystem::permissions(path_, std::filesystem::perms::owner_all);
}

temporary_directory::~temporary_directory()
{
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
}

} // namespace skein::support
