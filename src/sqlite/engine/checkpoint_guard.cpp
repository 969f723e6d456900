#include "sqlite/engine/checkpoint_guard.hpp"

#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/engine/open.hpp"

#include <SQLiteCpp/Database.h>

#include <utility>

namespace skein::sqlite::engine {

class checkpoint_guard::second_connection {
public:
    explicit second_connection(std::unique_ptr<SQLite::Database> database)
        : database_(std::move(database)), connection_(database_->getHandle()),
          rollback_(connection_)
    {
        sqlite3_busy_handler(connection_.handle(), nullptr, nullptr);
    }

    // These return false if another connection holds the lock.
    [[nodiscard]] bool begin_write() { return begin("BEGIN IMMEDIATE"); }
    [[nodiscard]] bool begin_read() { return begin("BEGIN; PRAGMA schema_version"); }

    void end() noexcept { rollback_.run(); }

private:
    bool begin(const char* statements)
    {
        rollback_.prepare();
        try {
            connection_.execute(statements);
            return true;
        } catch (const sqlite::api_error& failure) {
            end();
            if (failure.is_busy()) {
                return false;
            }
            throw;
        } catch (...) {
            end();
            throw;
        }
    }

    std::unique_ptr<SQLite::Database> database_;
    sqlite::connection connection_;
    sqlite::rollback rollback_;
};

checkpoint_guard::checkpoint_guard(sqlite::connection connection,
                                   std::function<std::unique_ptr<SQLite::Database>()> open)
    : connection_(connection), open_(std::move(open))
{
}

checkpoint_guard::~checkpoint_guard() = default;

checkpoint_guard::outcome checkpoint_guard::checkpoint(mode how)
{
    if (is_locked_exclusively(connection_)) {
        return run(how); // no other connection can have the file open
    }
    if (!second_) {
        std::unique_ptr<SQLite::Database> opened = open_();
        if (sqlite::has_moved(connection_)) {
            throw sqlite::api_error(SQLITE_READONLY_DBMOVED, "the file was replaced");
        }
        second_ = std::make_unique<second_connection>(std::move(opened));
    }
    const bool needs_lock = how == mode::only_with_write_lock;
    const bool has_write_lock =
        (needs_lock || how == mode::with_write_lock) && second_->begin_write();
    if (!has_write_lock && (needs_lock || !second_->begin_read())) {
        return {.code = SQLITE_BUSY};
    }
    outcome result = run(how);
    second_->end();
    result.had_write_lock = has_write_lock;
    return result;
}

checkpoint_guard::outcome checkpoint_guard::run(mode how) const noexcept
{
    if (how == mode::truncating) { // it would call a busy handler that a callback has set
        sqlite3_busy_handler(connection_.handle(), nullptr, nullptr);
    }
    outcome result{.had_write_lock = true};
    result.code = sqlite3_wal_checkpoint_v2(connection_.handle(), nullptr,
                                            how == mode::truncating ? SQLITE_CHECKPOINT_TRUNCATE
                                                                    : SQLITE_CHECKPOINT_PASSIVE,
                                            &result.in_log, &result.copied);
    return result;
}

} // namespace skein::sqlite::engine
