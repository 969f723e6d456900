#pragma once

#include <skein/clock.hpp>
#include <skein/export.hpp>

#include <exception>
#include <stdexcept>
#include <string>

namespace skein::inline v0_3 {

// Exceptions with which a handler decides what happens to its job; see `run`.

/// Another attempt cannot succeed: the job becomes a dead letter, with this text. A relay skips
/// the event.
class SKEIN_EXPORT permanent_failure : public std::runtime_error {
public:
    /// Make the exception. Without `throw` it has no effect, so the compiler warns.
    [[nodiscard]] explicit permanent_failure(const std::string& text) : runtime_error(text) {}
    [[nodiscard]] explicit permanent_failure(const char* text) : runtime_error(text) {}
};

/// Postpones the job by `delay`, without counting the attempt.
class SKEIN_EXPORT snooze : public std::exception {
public:
    /// Makes the exception. Without `throw` it has no effect, so the compiler warns.
    ///
    /// `delay`: zero or negative means at once.
    [[nodiscard]] explicit snooze(duration delay) noexcept : delay_(delay) {}

    /// Return the delay, and the text "snooze".
    [[nodiscard]] duration delay() const noexcept { return delay_; }
    [[nodiscard]] const char* what() const noexcept override { return "snooze"; }

private:
    duration delay_;
};

/// Unwinds a handler whose job must wait; see `job::sleep`, `wait_for` and `wait_all`. Only those
/// functions throw it.
///
/// It is not a `std::exception`, so only `catch (...)` sees it by accident. Catching it does not
/// undo the suspension: every further step and wait throws it again, and the job is suspended when
/// the handler ends, whether that returns or throws.
class SKEIN_EXPORT suspension {
public:
    /// Makes the exception. A handler that throws it itself fails its attempt.
    suspension() = default;
};

} // namespace skein::inline v0_3
