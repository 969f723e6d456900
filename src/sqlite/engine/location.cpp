#include "sqlite/engine/location.hpp"

#include "platform/files.hpp"
#include "platform/paths.hpp"

#include <skein/error.hpp>

#include <filesystem>
#include <system_error>
#include <utility>

namespace skein::sqlite::engine {

namespace {

struct location_risk {
    std::string problem;
    std::string advice;
    bool is_refused = false;
};

std::vector<location_risk> risks_of(const std::string& file)
{
    std::vector<location_risk> risks;
    const std::filesystem::path path = platform::from_utf8(file);
    if (const auto network =
            platform::network_file_system_of(platform::to_utf8(path.parent_path()))) {
        risks.push_back({"the file is on a network file system (" + network->name +
                             "), where SQLite's locks and its write-ahead log cannot be relied on: "
                             "commits may be lost and the file corrupted",
                         "keep it on a disk of this machine", !network->is_folder_of_host});
    }
    if (platform::is_mounted_alone(file)) {
        risks.push_back({"the file is mounted without its folder, so its -wal and its journal are "
                         "stored outside the mount: commits are lost if those files are, and "
                         "programs that open the original path corrupt the file",
                         "mount the folder that contains it instead", true});
    }
    std::error_code ignored;
    const auto names = std::filesystem::hard_link_count(path, ignored);
    if (!ignored && names > 1) {
        risks.push_back({"the file has " + std::to_string(names) +
                             " names (hard links): a program that opens it by another name uses "
                             "another write-ahead log, which corrupts the file",
                         "use symbolic links instead"});
    }
    return risks;
}

} // namespace

void require_safe_location(const std::string& file)
{
    for (const location_risk& risk : risks_of(file)) {
        if (risk.is_refused) {
            throw error(errc::storage_failure,
                        file + ": " + risk.problem + "; " + risk.advice +
                            ". To take that risk, set sqlite_options::allow_unsafe_location, or "
                            "give the command --allow-unsafe-location");
        }
    }
}

std::vector<skein::finding> location_warnings(const std::string& file)
{
    std::vector<skein::finding> warnings;
    for (location_risk& risk : risks_of(file)) {
        warnings.push_back({finding_kind::unsafe_location, log_level::warning,
                            std::move(risk.problem), std::move(risk.advice)});
    }
    return warnings;
}

} // namespace skein::sqlite::engine
