#pragma once

#include <skein/error.hpp>

#include <chrono>
#include <exception>
#include <string>

namespace skein::runtime {

/// Errors for users. Each text begins with the name of the database.
[[nodiscard]] error closed_error(const std::string& database);
[[nodiscard]] error forked_error(const std::string& database);
[[nodiscard]] std::exception_ptr cancelled_failure() noexcept;

/// Runs a step that follows an irreversible effect. An exception would make the caller believe that
/// nothing has happened, so running out of memory terminates the program instead.
template <class Step>
auto or_terminate(Step step) noexcept
{
    return step();
}

/// The text of an exception of any type; never empty.
[[nodiscard]] std::string text_of(const std::exception_ptr& failure);

/// Whether a `catch` clause for `Exception` catches the failure.
template <class Exception>
[[nodiscard]] bool is_caught_as(const std::exception_ptr& failure)
{
    try {
        std::rethrow_exception(failure);
    } catch (const Exception&) {
        return true;
    } catch (...) {
        return false;
    }
}

[[nodiscard]] bool is_busy(const std::exception_ptr& failure);
[[nodiscard]] bool is_queue_full(const std::exception_ptr& failure);
/// Whether a server could not be reached, or its answer was lost.
[[nodiscard]] bool is_outage(const std::exception_ptr& failure);
/// Whether the database is locked or out of reach, which usually passes by itself.
[[nodiscard]] bool is_obstacle(const std::exception_ptr& failure);
/// Whether the disk is full, or has failed to read or write.
[[nodiscard]] bool is_disk_failure(const std::exception_ptr& failure);
/// Whether the same call may succeed later, without a change of the program or its privileges.
/// Waits and decisions outlast such a failure.
[[nodiscard]] bool is_transient(const std::exception_ptr& failure);

/// Whether it is `errc::disk_full`.
[[nodiscard]] bool is_disk_full(const std::exception_ptr& failure);
[[nodiscard]] bool is_damage(const std::exception_ptr& failure);
[[nodiscard]] bool violates_constraint(const std::exception_ptr& failure);

/// Whether a retry is pointless: the operation was cancelled, or the database is closed, was
/// replaced, belongs to the parent process or has the schema of a newer skein.
[[nodiscard]] bool is_final(const std::exception_ptr& failure);

/// Whether the failure is final or the file is corrupt. Work in progress may still finish on a
/// corrupt file, but waiting does not repair it, so long-running loops stop.
[[nodiscard]] bool is_final_or_corrupt(const std::exception_ptr& failure);

/// Formats a duration for a log line or an error: "6.1 s". It keeps three significant digits, or
/// all whole seconds.
[[nodiscard]] std::string seconds_text(std::chrono::duration<double> length);

// These replace control characters with spaces. A log entry must be one line, but names and the
// messages of triggers may contain anything.

[[nodiscard]] std::string one_line_of(const std::exception_ptr& failure);

[[nodiscard]] std::string in_one_line(std::string text);

} // namespace skein::runtime
