#pragma once

#include <skein/error.hpp>

#include <libpq-fe.h>

#include <chrono>
#include <exception>
#include <stdexcept>
#include <string>
#include <string_view>

// The exceptions of a connection, and their translation to the errors that callers get.

namespace skein::postgres {

/// An error that the server has reported.
class server_error : public std::runtime_error {
public:
    explicit server_error(const PGresult* refused);

    /// The SQLSTATE, such as "42P01" for a missing table.
    [[nodiscard]] const std::string& state() const noexcept { return state_; }

private:
    std::string state_;
};

/// The connection was lost, or there is none. The text never contains the password.
class connection_error : public std::runtime_error {
public:
    /// `state`: the SQLSTATE with which the server has ended the session, if it is known.
    explicit connection_error(const PGconn* lost, std::string_view state = {});
    using std::runtime_error::runtime_error;

    /// The SQLSTATE with which the server has refused or ended the session; otherwise empty.
    [[nodiscard]] const std::string& state() const noexcept { return state_; }

private:
    std::string state_;
};

/// skein has closed the connection, because the server has sent nothing for this long.
class silent_server : public connection_error {
public:
    explicit silent_server(std::chrono::nanoseconds limit)
        : connection_error(
              "the server has been silent for " +
              std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(limit).count()) +
              " ms")
    {
    }
};

/// The server has committed, but its wait for a synchronous standby was cancelled, for example by
/// `pg_cancel_backend`. It then reports success with a warning. A failover may lose the commit.
class unconfirmed_commit : public std::runtime_error {
public:
    unconfirmed_commit()
        : std::runtime_error("the server has committed, but did not wait for its synchronous "
                             "standby, which may not have the commit")
    {
    }
};

/// Whether the server has refused a call. An error without a SQLSTATE is libpq's own, such as a
/// lack of memory. The server may have committed then, so it counts as a lost connection.
[[nodiscard]] bool is_refusal(const PGconn* connection, const PGresult* failed) noexcept;

/// The SQLSTATE of a result; empty if it has none.
[[nodiscard]] std::string_view state_of(const PGresult* failed) noexcept;

/// Whether `failure`, which must not be null, is an `Exception`.
template <class Exception>
[[nodiscard]] bool holds(const std::exception_ptr& failure) noexcept
{
    try {
        std::rethrow_exception(failure);
    } catch (const Exception&) {
        return true;
    } catch (...) {
        return false;
    }
}

/// Whether `failure` is a `server_error` with this SQLSTATE.
[[nodiscard]] bool has_state(const std::exception_ptr& failure, std::string_view state) noexcept;

/// Whether another attempt may succeed at once: after a deadlock or a serialization failure.
[[nodiscard]] inline bool is_conflict(const std::exception_ptr& failure) noexcept
{
    return has_state(failure, "40P01") || has_state(failure, "40001");
}

/// Whether a call has given up waiting for a lock.
[[nodiscard]] inline bool is_lock_timeout(const std::exception_ptr& failure) noexcept
{
    return has_state(failure, "55P03");
}

/// Whether a table or a function does not exist.
[[nodiscard]] inline bool is_missing_object(const std::exception_ptr& failure) noexcept
{
    return has_state(failure, "42P01") || has_state(failure, "42883");
}

inline constexpr std::string_view read_only_state = "25006";

/// Whether a server has refused to write, as a standby does.
[[nodiscard]] inline bool is_read_only_refusal(const std::exception_ptr& failure) noexcept
{
    return has_state(failure, read_only_state);
}

/// Whether a server that runs has refused a connection, for example because it has too many.
[[nodiscard]] bool is_refused_connection(const std::exception_ptr& failure) noexcept;

/// Whether a connection was refused because the server or the role has too many.
[[nodiscard]] bool is_connection_limit(const std::exception_ptr& failure) noexcept;

/// Whether connecting or upgrading may succeed after a pause.
[[nodiscard]] bool is_transient(const std::exception_ptr& failure) noexcept;

/// Throws `errc::storage_failure` unless the database can store every text.
void require_unicode(const PGconn* connection);

// These create a new exception with each call, because every caller throws it on its own thread.

/// A `connection_error` for a connection that skein has closed for lack of memory.
[[nodiscard]] std::exception_ptr abandoned_connection_failure();

/// `errc::closed`. `database`: its name.
[[nodiscard]] std::exception_ptr closed_failure(const std::string& database);

/// Translates an exception that was thrown when a call may already have been committed.
/// `std::bad_alloc` promises that nothing was done, so it becomes `errc::outcome_unknown`.
[[nodiscard]] std::exception_ptr after_commit_failure(const std::exception_ptr& failure,
                                                      const std::string& database);

/// Translates the exceptions above to `skein::error`; others stay as they are.
///
/// `database`: its name. `was_sent`: whether the server may have received the operation, so that
/// a lost connection leaves its outcome unknown.
[[nodiscard]] std::exception_ptr to_public_error(const std::exception_ptr& failure,
                                                 const std::string& database, bool was_sent);

} // namespace skein::postgres
