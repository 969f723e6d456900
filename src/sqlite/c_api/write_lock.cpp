#include "sqlite/c_api/write_lock.hpp"

#include "sqlite/c_api/file_identity.hpp"

namespace skein::sqlite {

std::optional<std::uint32_t> find_open_write(connection reader)
{
    // See "WAL-mode File Format" in SQLite's manual.
    constexpr int write_lock = 0;
    constexpr int commit_counter = 2; // the third word of the index
    const auto [file, index] = find_log_index(reader);
    if (index == nullptr) {
        return std::nullopt;
    }
    const int code =
        file->pMethods->xShmLock(file, write_lock, 1, SQLITE_SHM_LOCK | SQLITE_SHM_SHARED);
    if (code == SQLITE_OK) {
        file->pMethods->xShmLock(file, write_lock, 1, SQLITE_SHM_UNLOCK | SQLITE_SHM_SHARED);
    }
    if (code != SQLITE_BUSY) {
        return std::nullopt;
    }
    return static_cast<const volatile std::uint32_t*>(index)[commit_counter];
}

} // namespace skein::sqlite
