#include "sqlite/engine/errors.hpp"

#include "core/error.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <SQLiteCpp/Exception.h>

#include <algorithm>

namespace skein::sqlite::engine {

error to_error(const sqlite::api_error& failure, const std::string& file)
{
    if (store::is_queue_full(failure)) {
        return {errc::queue_full, file + ": " + failure.what()};
    }
    errc code = errc::storage_failure;
    if (failure.primary_code() == SQLITE_FULL || failure.extended_code() == SQLITE_IOERR_SHMSIZE) {
        code = errc::disk_full;
    } else if (failure.primary_code() == SQLITE_CORRUPT ||
               failure.primary_code() == SQLITE_NOTADB) {
        code = errc::damaged;
    } else if (failure.primary_code() == SQLITE_TOOBIG) {
        code = errc::payload_too_large;
    } else if (failure.extended_code() == SQLITE_READONLY_DBMOVED) {
        code = errc::file_replaced;
    }
    return {code,
            file + ": " + failure.what() + " (SQLite " + std::to_string(failure.extended_code()) +
                ")",
            failure.extended_code()};
}

error to_error(const SQLite::Exception& failure, const std::string& file)
{
    // A code that SQLiteCpp does not know is -1.
    const int code =
        std::max({failure.getExtendedErrorCode(), failure.getErrorCode(), SQLITE_ERROR});
    return to_error(sqlite::api_error(code, failure.what()), file);
}

std::exception_ptr translate(const std::exception_ptr& thrown, const std::string& file) noexcept
{
    try {
        try {
            std::rethrow_exception(thrown);
        } catch (const sqlite::api_error& failure) {
            throw to_error(failure, file);
        } catch (const core::invalid_argument& misuse) {
            throw error(errc::invalid_argument, misuse.what());
        } catch (const core::invalid_payload& invalid) {
            throw error(errc::invalid_payload, invalid.what());
        } catch (const store::schema_too_new& too_new) {
            throw error(errc::schema_too_new, file + ": " + too_new.what());
        } catch (const store::outdated_schema& outdated) {
            throw error(errc::storage_failure, file + ": " + outdated.what());
        }
    } catch (...) {
        return std::current_exception();
    }
}

error lost_batch_error(const std::exception_ptr& failure, sqlite::connection connection,
                       const std::string& file)
{
    if (!failure) {
        return {errc::storage_failure, file + ": SQLite ended the transaction inside a callback"};
    }
    const char* const explanation =
        "another operation of the same group commit ended the transaction";
    try {
        std::rethrow_exception(failure);
    } catch (const error& reason) {
        return reason;
    } catch (const std::exception& reason) {
        const int code = sqlite3_extended_errcode(connection.handle());
        return to_error(sqlite::api_error(code, std::string(explanation) + ": " + reason.what()),
                        file);
    } catch (...) {
        return {errc::storage_failure, file + ": " + explanation};
    }
}

error memory_error(const std::string& file)
{
    return to_error(sqlite::api_error(SQLITE_NOMEM, "out of memory"), file);
}

error busy_error(const std::string& file)
{
    // SQLite does not say who holds a lock, and it may be this very process.
    return {errc::busy,
            file + ": another connection held the lock longer than busy_timeout. If you awaited "
                   "this call inside a transaction on your own connection, write through "
                   "skein::outbox(connection) instead",
            SQLITE_BUSY};
}

error file_replaced_error(const std::string& file)
{
    return {errc::file_replaced, file + ": replaced or deleted while it was open"};
}

} // namespace skein::sqlite::engine
