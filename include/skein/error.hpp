#pragma once

#include <skein/export.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>

namespace skein::inline v1_0 {

/// The codes of skein's errors. The values are stable: they are never renumbered.
enum class errc {
    closed = 1,        ///< the database was closed, or its executor is gone; every caller must stop
    invalid_argument,  ///< misuse; the message names the argument and what is accepted
    payload_too_large, ///< larger than the database accepts; nothing was written
    invalid_payload,   ///< a payload that cannot be encoded, or decoded as the requested type
    busy,              ///< another connection held a lock for too long; nothing was done
    disk_full,         ///< the disk is full, or the file has reached a limit on its size
    storage_failure,   ///< refused for another reason, see `error::sqlite_code` and `sqlstate`
    schema_too_new,    ///< a newer skein has made the tables incompatible with this version
    file_replaced,     ///< the file, its `-wal` or `-shm` was replaced or deleted while open; final
    forked,            ///< the database was opened in the process that this one was forked from
    lagged,            ///< entries of a log were removed before they were read, see `lagged`
    lock_lost,         ///< a named lock was lost before the work under it ended
    unavailable,       ///< the server is absent or read-only, or a `ping` is late; nothing was done
    outcome_unknown,   ///< the server was lost, or fell silent, before it confirmed the commit
    lease_lost,        ///< a transaction or a step has lost its job, message, lock or offset
    queue_full,        ///< the capacity of a queue has no room for the jobs; nothing was written
    damaged,           ///< the stored data is corrupt; restore a backup, or set the file aside
    key_taken,         ///< a job that runs alone holds the unique key; nothing was changed
};

/// Returns the category of `errc`, whose name is "skein", and the code as a `std::error_code`.
[[nodiscard]] SKEIN_EXPORT const std::error_category& error_category() noexcept;
[[nodiscard]] SKEIN_EXPORT std::error_code make_error_code(errc code) noexcept;

/// Every failure that skein reports, except cancellation, for which see `is_cancellation`.
///
/// A missing job, a stale claim or an empty queue is not a failure. Functions report those through
/// their return values.
class SKEIN_EXPORT error : public std::system_error {
public:
    /// Makes an error.
    ///
    /// `sqlite_code`: SQLite's extended result code, or 0 if the error is not from SQLite.
    error(errc code, const std::string& message, int sqlite_code = 0);

    /// Makes an error that a PostgreSQL server has reported.
    ///
    /// `sqlstate`: five characters, or none.
    error(errc code, const std::string& message, std::string_view sqlstate);

    /// Returns the message alone, which names the database or the argument concerned. For the
    /// general description of the code, use `code().message()`.
    [[nodiscard]] const char* what() const noexcept override
    {
        return message_ ? message_->c_str() : "";
    }

    /// Returns SQLite's extended result code, such as 517 for SQLITE_BUSY_SNAPSHOT; 0 if the error
    /// is not from SQLite.
    [[nodiscard]] int sqlite_code() const noexcept { return sqlite_code_; }

    /// Returns PostgreSQL's SQLSTATE, such as "23505" for a duplicate key or "28P01" for a wrong
    /// password; valid as long as this object. It is empty unless the server has reported the
    /// error. In particular, it is empty when the server cannot be reached.
    [[nodiscard]] std::string_view sqlstate() const noexcept { return sqlstate_.data(); }

    /// Returns whether retrying later can succeed without intervention. It is true for every
    /// `errc::queue_full`, although jobs that exceed the whole capacity never fit.
    [[nodiscard]] bool is_retryable() const noexcept;

    /// Returns how many jobs, dead letters, events or other items a bulk operation had changed or
    /// removed when it failed. Those changes stay, and the code describes only the slice that has
    /// failed. A pause or a resumption that has taken effect counts as one item. The result is zero
    /// for all other operations.
    [[nodiscard]] std::size_t completed() const noexcept { return completed_; }

    /// Returns a copy whose `completed` is `count`, for work that takes several calls.
    [[nodiscard]] error with_completed(std::size_t count) const noexcept
    {
        error copy = *this;
        copy.completed_ = count;
        return copy;
    }

private:
    std::shared_ptr<const std::string> message_; // shared, so that copies do not throw
    int sqlite_code_;
    std::array<char, 6> sqlstate_{}; // ends with a NUL
    std::size_t completed_ = 0;
};

/// Thrown by readers of a log (`listener`, `consumer`) when entries were removed before they were
/// read. The reader can continue: its next call returns the entries that remain.
class SKEIN_EXPORT lagged : public error {
public:
    /// Makes the error.
    ///
    /// `name`: the name of the channel or topic.
    /// `advice`: ends the message, unless it is empty.
    lagged(const std::string& name, std::int64_t first, std::int64_t last,
           const std::string& advice = {});

    /// Returns the first and last id or offset of the range in which entries may be missing. Some
    /// numbers in that range may belong to other channels or topics. The reader continues with the
    /// entries that remain.
    [[nodiscard]] std::int64_t first() const noexcept { return first_; }
    [[nodiscard]] std::int64_t last() const noexcept { return last_; }

private:
    std::int64_t first_;
    std::int64_t last_;
};

/// Returns whether an exception says that an operation of skein or of Asio was cancelled. That is
/// an `asio_system_error` with the code `asio::error::operation_aborted`, also as the first of the
/// `asio::multiple_exceptions` that `||` and `&&` throw. It works with both Asios, and is false for
/// a null pointer.
[[nodiscard]] SKEIN_EXPORT bool is_cancellation(const std::exception& failure) noexcept;
[[nodiscard]] SKEIN_EXPORT bool is_cancellation(const std::exception_ptr& failure) noexcept;

} // namespace skein::inline v1_0

template <>
struct std::is_error_code_enum<skein::errc> : std::true_type {};
