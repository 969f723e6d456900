#pragma once

#include "sqlite/c_api/connection.hpp"

#include <skein/error.hpp>

#include <exception>
#include <string>

namespace SQLite {
class Exception; // NOLINT(readability-identifier-naming): SQLiteCpp's name
}

namespace skein::sqlite::engine {

/// Converts an error of SQLite to the public error, with the name of the file.
[[nodiscard]] error to_error(const sqlite::api_error& failure, const std::string& file);
[[nodiscard]] error to_error(const SQLite::Exception& failure, const std::string& file);

/// Converts errors of the store and of SQLite to public errors. Returns other exceptions, such as a
/// callback's own, unchanged, and `std::bad_alloc` if the conversion runs out of memory.
[[nodiscard]] std::exception_ptr translate(const std::exception_ptr& thrown,
                                           const std::string& file) noexcept;

/// The error for all operations of a batch when one of them has ended the transaction. `failure` is
/// that operation's translated exception, or null if it threw none.
[[nodiscard]] error lost_batch_error(const std::exception_ptr& failure,
                                     sqlite::connection connection, const std::string& file);

/// Reports a failed allocation of skein like one of SQLite.
[[nodiscard]] error memory_error(const std::string& file);
[[nodiscard]] error busy_error(const std::string& file);
/// `file` is the one that was lost: the database, its `-wal` or its `-shm`.
[[nodiscard]] error file_replaced_error(const std::string& file);

} // namespace skein::sqlite::engine
