#include "engine/new_file.hpp"

#include <skein/error.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <string>
#include <system_error>

namespace skein::engine {

void require_free_target(std::string_view argument, const std::filesystem::path& target)
{
    std::error_code unknown;
    for (const std::string& name :
         {target.string(), std::filesystem::weakly_canonical(target, unknown).string()}) {
        for (const std::string_view ending : {"-wal", "-shm", "-journal"}) {
            const std::string owner = name.substr(0, name.size() - ending.size());
            if (name.ends_with(ending) && std::filesystem::exists(owner, unknown)) {
                throw error(errc::invalid_argument, std::string(argument) + ": " + name +
                                                        " belongs to the database " + owner +
                                                        "; another name is accepted");
            }
            const std::string log = name + std::string(ending);
            if (ending != "-shm" && std::filesystem::exists(log, unknown)) {
                throw error(errc::storage_failure,
                            target.string() +
                                ": a program uses this database, or was killed in it: " + log +
                                " exists. End that program, and remove both files");
            }
        }
    }
}

void sync_folder_of(const std::filesystem::path& file)
{
    const std::filesystem::path folder = std::filesystem::absolute(file).parent_path();
    if (const int descriptor = ::open(folder.c_str(), O_RDONLY | O_CLOEXEC); descriptor >= 0) {
        ::fsync(descriptor);
        ::close(descriptor);
    }
}

} // namespace skein::engine
