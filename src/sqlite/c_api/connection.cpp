#include "sqlite/c_api/connection.hpp"

namespace skein::sqlite {

void connection::execute(std::string_view sql) const
{
    if (sqlite3_exec(handle_, std::string(sql).c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) {
        throw last_error();
    }
}

void connection::reset_statements() const noexcept
{
    for (sqlite3_stmt* prepared = sqlite3_next_stmt(handle_, nullptr); prepared != nullptr;
         prepared = sqlite3_next_stmt(handle_, prepared)) {
        if (sqlite3_stmt_busy(prepared) != 0) {
            sqlite3_reset(prepared);
        }
    }
}

bool connection::has_violated_foreign_keys() const noexcept
{
    int current = 0;
    int highest = 0;
    sqlite3_db_status(handle_, SQLITE_DBSTATUS_DEFERRED_FKS, &current, &highest, 0);
    return current != 0;
}

void connection::skip_checkpoint_on_close() const noexcept
{
    sqlite3_db_config(handle_, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
}

std::size_t connection::length_limit() const noexcept
{
    return static_cast<std::size_t>(sqlite3_limit(handle_, SQLITE_LIMIT_LENGTH, -1));
}

api_error connection::last_error() const
{
    return {sqlite3_extended_errcode(handle_), sqlite3_errmsg(handle_)};
}

} // namespace skein::sqlite
