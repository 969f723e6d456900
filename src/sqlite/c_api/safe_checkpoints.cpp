#include "sqlite/c_api/safe_checkpoints.hpp"

#include "sqlite/c_api/statement.hpp"
#include "sqlite/c_api/wal_reset_bug.hpp"

#include <bit>
#include <cstdint>

namespace skein::sqlite {

namespace {

/// The hook is never removed, so it owns nothing: its argument is the threshold itself, and the
/// second connection lives for one checkpoint. If that one cannot read, as in an encrypted file or
/// one that is locked exclusively, this is SQLite's own checkpoint.
int checkpoint_inside_read(void* threshold, sqlite3* handle, const char* schema, int pages) noexcept
{
    if (pages < std::bit_cast<std::intptr_t>(threshold)) {
        return SQLITE_OK;
    }
    sqlite3_vfs* files = nullptr;
    sqlite3_file_control(handle, schema, SQLITE_FCNTL_VFS_POINTER, static_cast<void*>(&files));
    sqlite3* reader = nullptr;
    if (sqlite3_open_v2(sqlite3_db_filename(handle, schema), &reader,
                        SQLITE_OPEN_READONLY | SQLITE_OPEN_PRIVATECACHE,
                        files != nullptr ? files->zName : nullptr) == SQLITE_OK) {
        sqlite3_exec(reader, "BEGIN; PRAGMA schema_version", nullptr, nullptr, nullptr);
    }
    sqlite3_wal_checkpoint(handle, schema);
    sqlite3_close(reader);
    return SQLITE_OK;
}

} // namespace

void make_checkpoints_safe(connection target)
{
    if (!has_wal_reset_bug(sqlite3_libversion_number())) {
        return;
    }
    // SQLite reports 0 if the connection has another hook than SQLite's own.
    const auto threshold =
        static_cast<std::intptr_t>(query_integer(target, "PRAGMA wal_autocheckpoint").value_or(0));
    if (threshold > 0) {
        sqlite3_wal_hook(target.handle(), checkpoint_inside_read, std::bit_cast<void*>(threshold));
    }
}

} // namespace skein::sqlite
