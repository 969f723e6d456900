#pragma once

#include <skein/clock.hpp>
#include <skein/export.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

namespace skein::inline v1_0 {

/// The pauses between attempts: exponential backoff with jitter. Each pause is a random time
/// between half of an upper bound and that bound, which doubles with each failure. The jitter keeps
/// jobs that failed together from being retried together.
///
/// For example, with `{.initial = 200ms}`, the first retry comes after 100 to 200 ms, the second
/// after 200 to 400 ms, and so on. For pauses without jitter, set `job_kind::backoff` to a
/// function.
struct backoff {
    /// The upper bound of the pause after the first failure; zero or more. Zero switches all pauses
    /// off.
    duration initial = std::chrono::seconds{5};

    /// The value at which the upper bound stops doubling; not less than `initial`.
    duration max = std::chrono::hours{1};

    /// Returns the pause after `failures` failures.
    ///
    /// `random`: the jitter, from 0 for half of the upper bound to 1 for all of it. That bound
    /// never shrinks as `failures` grows.
    [[nodiscard]] SKEIN_EXPORT duration delay(std::int64_t failures, double random) const noexcept;
};

// Exceptions with which a handler decides what happens to its job; see `run`.

/// A handler throws this if another attempt cannot succeed. The job becomes a dead letter, with the
/// exception's message as its error. If the function of a step throws it, that step has failed for
/// good. If the sink of a relay throws it, the relay skips the event.
class SKEIN_EXPORT permanent_failure : public std::runtime_error {
public:
    /// Makes the exception. Without `throw` it has no effect, so the compiler warns.
    [[nodiscard]] explicit permanent_failure(const std::string& text) : runtime_error(text) {}
    [[nodiscard]] explicit permanent_failure(const char* text) : runtime_error(text) {}
};

/// Thrown by `job::step` if the step has failed for good: its function has thrown
/// `permanent_failure`, or has failed in the job's last attempt. Catch it to compensate. If it
/// escapes from the handler, the job becomes a dead letter.
///
/// `what` returns a text such as "the step 'ship' has failed: HTTP 503".
/// Stability: provisional.
class SKEIN_EXPORT step_failure : public permanent_failure {
public:
    /// Makes the exception. Without `throw` it has no effect, so the compiler warns.
    [[nodiscard]] step_failure(const std::string& step, const std::string& message)
        : permanent_failure("the step '" + step + "' has failed: " + message),
          parts_(std::make_shared<std::pair<std::string, std::string>>(step, message))
    {
    }

    /// Returns the name of the step.
    [[nodiscard]] const std::string& step() const noexcept { return parts_->first; }
    /// Returns the first 1024 bytes of the message that the step's function has thrown, made valid
    /// UTF-8.
    [[nodiscard]] const std::string& message() const noexcept { return parts_->second; }

private:
    /// Shared, so that copying the exception cannot throw.
    std::shared_ptr<const std::pair<std::string, std::string>> parts_;
};

/// A handler throws this to postpone its job by `delay`, without counting the attempt.
class SKEIN_EXPORT snooze : public std::exception {
public:
    /// Makes the exception. Without `throw` it has no effect, so the compiler warns.
    ///
    /// `delay`: zero or negative means at once.
    [[nodiscard]] explicit snooze(duration delay) noexcept : delay_(delay) {}

    /// Returns the delay, and the text "snooze".
    [[nodiscard]] duration delay() const noexcept { return delay_; }
    [[nodiscard]] const char* what() const noexcept override { return "snooze"; }

private:
    duration delay_;
};

/// A handler of `run` throws this if the destination of all its work is offline, such as a broker
/// or an uplink. Its job, message or batch goes back to its place in the queue, and loses no
/// attempt. The worker then acts as a circuit breaker: it pauses, and probes with one job or
/// message at a time until a call succeeds. The pauses double from 100 ms to 30 s.
///
/// It pauses the whole `run`, so do not throw it for a problem that concerns only some jobs, such
/// as one customer's server. For those, throw `snooze` or any other exception.
///
/// The log and `database::explain_job` show the exception's message. skein itself never throws this
/// type: a database server that cannot be reached is an `error`. See examples/reference/run.md.
class SKEIN_EXPORT unavailable : public std::runtime_error {
public:
    /// Makes the exception. Without `throw` it has no effect, so the compiler warns.
    [[nodiscard]] explicit unavailable(const std::string& text) : runtime_error(text) {}
    [[nodiscard]] explicit unavailable(const char* text) : runtime_error(text) {}
};

/// Unwinds a handler whose job goes on in a later call: because it must wait (see `job::sleep`,
/// `wait_for` and `wait_all`), because a step has failed and will be tried again, or because a step
/// gives the job back, for example in a graceful shutdown.
///
/// It is not a `std::exception`, so only `catch (...)` sees it by accident. Catching it changes
/// nothing: every further step and wait throws it again, and the job has the same outcome whether
/// the handler returns or throws. A worker cancels a handler that keeps running for about a second
/// after its suspension.
/// Stability: provisional.
class SKEIN_EXPORT suspension {
public:
    /// Makes the exception. A handler that throws it itself fails its attempt.
    suspension() = default;
};

} // namespace skein::inline v1_0
