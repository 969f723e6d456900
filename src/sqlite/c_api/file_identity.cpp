#include "sqlite/c_api/file_identity.hpp"

#include <cstring>
#include <new>
#include <utility>

namespace skein::sqlite {

file_identity::file_identity(std::string path)
    : path_(std::move(path)), id_(platform::look_up_file(path_).id)
{
}

bool file_identity::is_replaced() const noexcept
{
    if (!id_) {
        return false;
    }
    const platform::file_lookup current = platform::look_up_file(path_);
    return current.id ? current.id != id_ : current.is_missing;
}

std::string full_name(const std::string& path)
{
    sqlite3_vfs* const vfs = sqlite3_vfs_find(nullptr);
    if (vfs == nullptr) {
        throw std::bad_alloc(); // SQLite had no memory to initialize itself
    }
    std::string name(static_cast<std::size_t>(vfs->mxPathname) + 1, '\0');
    // For a path with links, SQLite returns an extended code of success.
    const int code = vfs->xFullPathname(vfs, path.c_str(), vfs->mxPathname + 1, name.data());
    name.resize((code & 0xff) == SQLITE_OK ? std::strlen(name.c_str()) : 0);
    return name;
}

std::string database_file(connection owner)
{
    const char* const name = sqlite3_db_filename(owner.handle(), "main");
    return name == nullptr ? std::string() : std::string(name);
}

std::string_view vfs_name(connection owner) noexcept
{
    sqlite3_vfs* vfs = nullptr;
    sqlite3_file_control(owner.handle(), "main", SQLITE_FCNTL_VFS_POINTER,
                         static_cast<void*>(&vfs));
    return vfs == nullptr ? "" : vfs->zName;
}

std::string write_ahead_log_file(connection owner)
{
    const std::string database = database_file(owner);
    return database.empty() ? database : database + "-wal";
}

std::vector<file_identity> log_files(connection owner)
{
    const std::string database = database_file(owner);
    std::vector<file_identity> files;
    if (!database.empty()) {
        files.emplace_back(database + "-wal");
        files.emplace_back(database + "-shm");
    }
    return files;
}

log_index find_log_index(connection owner)
{
    log_index index;
    if (!file_identity(write_ahead_log_file(owner)).is_known()) {
        return index;
    }
    sqlite3_file_control(owner.handle(), "main", SQLITE_FCNTL_FILE_POINTER,
                         static_cast<void*>(&index.file));
    const sqlite3_io_methods& methods = *index.file->pMethods;
    if (methods.iVersion >= 2 && methods.xShmMap != nullptr) { // a layer may lack shared memory
        constexpr int first_region_size = 32 * 1024;
        methods.xShmMap(index.file, 0, first_region_size, 0, &index.memory);
    }
    return index;
}

bool has_deleted_index(connection owner)
{
    const log_index index = find_log_index(owner);
    return index.memory != nullptr && platform::is_mapped_file_deleted(index.memory);
}

bool is_unlocked(connection owner) noexcept
{
    const char* const name = sqlite3_db_filename(owner.handle(), "main");
    if (name == nullptr || *name == '\0') {
        return false;
    }
    const char* const vfs = sqlite3_uri_parameter(name, "vfs");
    return sqlite3_uri_boolean(name, "immutable", 0) != 0 ||
           (vfs != nullptr && std::string_view(vfs).ends_with("-none"));
}

bool has_moved(connection owner) noexcept
{
    int moved = 0;
    sqlite3_file_control(owner.handle(), "main", SQLITE_FCNTL_HAS_MOVED, &moved);
    return moved != 0;
}

} // namespace skein::sqlite
