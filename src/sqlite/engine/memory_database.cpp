#include "platform/paths.hpp"
#include "runtime/errors.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/engine/errors.hpp"

#include <skein/testing/memory_database.hpp>

#include <atomic>
#include <memory>
#include <string>

namespace skein::testing::inline v1_0 {

namespace {

/// Unique in this process.
std::string next_name()
{
    static std::atomic<unsigned> count = 0;
    return "file:/skein-memory-" + std::to_string(++count) + "?vfs=memdb";
}

struct close_connection {
    void operator()(sqlite3* opened) const noexcept { sqlite3_close(opened); }
};

} // namespace

memory_database::memory_database() : path_(next_name())
{
    const std::string name = platform::to_utf8(path_);
    sqlite3* handle = nullptr;
    const int code =
        sqlite3_open_v2(name.c_str(), &handle,
                        SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_URI, nullptr);
    std::unique_ptr<sqlite3, close_connection> opened(handle);
    if (code != SQLITE_OK) {
        throw sqlite::engine::to_error(sqlite::api_error(code, sqlite3_errstr(code)), name);
    }
    kept_ = opened.release();
}

memory_database::~memory_database()
{
    sqlite3_close(kept_);
}

} // namespace skein::testing::inline v1_0
