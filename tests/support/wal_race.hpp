#pragma once

#include "support/plain_connection.hpp"

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <filesystem>
#include <functional>
#include <string_view>
#include <utility>

namespace skein::support {

/// SQLite's "WAL-reset" bug needs a commit at one instant of a checkpoint. This forces it: if the
/// log's header has changed, SQLite calls the file's `xUnfetch` right after it has read it.
class wal_race {
public:
    explicit wal_race(std::filesystem::path path) : path_(std::move(path))
    {
        other_.sql("PRAGMA wal_autocheckpoint = 0; CREATE TABLE orders (id)");
    }

    /// Call it between a commit of `victim` and its checkpoint.
    void prepare(sqlite3* victim)
    {
        sqlite3_file* file = nullptr;
        sqlite3_file_control(victim, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
        methods = *file->pMethods;
        original_unfetch = std::exchange(methods.xUnfetch, &unfetch);
        file->pMethods = &methods;
        other_.sql("INSERT INTO orders VALUES (1); PRAGMA wal_checkpoint");
        other_.sql("BEGIN IMMEDIATE; INSERT INTO orders VALUES (2)");
        at_next_unfetch = [this] { other_.sql("COMMIT"); };
    }

    /// Calls `prepare` after the next statement `COMMIT` of a connection.
    void prepare_after_commit_of(sqlite3* victim)
    {
        const auto on_end = [](unsigned /*event*/, void* self, void* ended, void* /*time*/) {
            auto* const statement = static_cast<sqlite3_stmt*>(ended);
            if (std::string_view(sqlite3_sql(statement)) == "COMMIT") {
                static_cast<wal_race*>(self)->prepare(sqlite3_db_handle(statement));
            }
            return 0;
        };
        sqlite3_trace_v2(victim, SQLITE_TRACE_PROFILE, on_end, this);
    }

    void expect_nothing_lost() const
    {
        ASSERT_FALSE(std::exchange(at_next_unfetch, nullptr)) << "the instant was not reached";
        other_.sql("INSERT INTO orders VALUES (3); PRAGMA wal_checkpoint(TRUNCATE)");
        const plain_connection reader(path_);
        EXPECT_EQ(reader.value("SELECT count(*) FROM orders"), "3");
        EXPECT_EQ(reader.value("PRAGMA integrity_check"), "ok");
    }

private:
    static int unfetch(sqlite3_file* file, sqlite3_int64 offset, void* page)
    {
        if (at_next_unfetch) {
            std::exchange(at_next_unfetch, nullptr)();
        }
        return original_unfetch(file, offset, page);
    }

    static inline sqlite3_io_methods methods;
    static inline int (*original_unfetch)(sqlite3_file*, sqlite3_int64, void*) = nullptr;
    static inline std::function<void()> at_next_unfetch;

    std::filesystem::path path_;
    plain_connection other_{path_};
};

} // namespace skein::support
