#include "sqlite/store/location.hpp"

#include "platform/files.hpp"
#include "platform/paths.hpp"

#include <absl/strings/numbers.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>

namespace skein::sqlite::store {

namespace {

std::vector<location_risk> risks_of_mounts(const std::string& file)
{
    std::vector<location_risk> risks;
    const std::filesystem::path folder = platform::from_utf8(file).parent_path();
    if (const auto network = platform::network_file_system_of(platform::to_utf8(folder))) {
        const std::string kind = network->may_serve_one_host ? "virtual" : "network";
        risks.push_back(
            {.problem = "the file is on a " + kind + " file system (" + network->name +
                        "), where SQLite's locks and its write-ahead log cannot be relied on: "
                        "commits may be lost and the file corrupted",
             .advice = "keep it on a disk of this machine",
             .is_refused = !network->may_serve_one_host});
    }
    if (platform::is_mounted_alone(file)) {
        risks.push_back(
            {.problem = "the file is mounted without its folder, so its -wal and its journal are "
                        "stored outside the mount: commits are lost if those files are, and "
                        "programs that open the original path corrupt the file",
             .advice = "mount the folder that contains it instead",
             .is_refused = true});
    }
    return risks;
}

bool is_risk_accepted()
{
    // NOLINTNEXTLINE(concurrency-mt-unsafe): skein's library never changes the environment
    const char* const value = std::getenv("SKEIN_ALLOW_UNSAFE_LOCATION");
    bool is_accepted = false;
    return value != nullptr && absl::SimpleAtob(value, &is_accepted) && is_accepted;
}

} // namespace

std::vector<location_risk> location_risks(const std::string& file)
{
    std::vector<location_risk> risks = risks_of_mounts(file);
    std::error_code ignored;
    const auto names = std::filesystem::hard_link_count(platform::from_utf8(file), ignored);
    if (!ignored && names > 1) {
        risks.push_back(
            {.problem = "the file has " + std::to_string(names) +
                        " names (hard links): a program that opens it by another name uses "
                        "another write-ahead log, which corrupts the file",
             .advice = "use symbolic links instead"});
    }
    return risks;
}

std::string refusal_of_location(const std::string& file)
{
    for (const location_risk& risk : risks_of_mounts(file)) {
        if (risk.is_refused && !is_risk_accepted()) {
            return risk.problem + "; " + risk.advice +
                   ". To take that risk, set SKEIN_ALLOW_UNSAFE_LOCATION=1 in the environment";
        }
    }
    return {};
}

} // namespace skein::sqlite::store
