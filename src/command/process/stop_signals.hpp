#pragma once

#include "command/failure.hpp"

#include <asio/awaitable.hpp>

namespace skein::command {

/// Turns SIGINT, SIGTERM and SIGHUP into cancellation, so that they end a command without losing
/// work. They arrive through a signalfd and cancel what the command awaits. Commands such as `work`
/// then shut down gracefully; a second signal cancels again.
///
/// Construct it before any thread starts, because threads inherit the signal mask.
class stop_signals {
public:
    stop_signals();
    ~stop_signals();
    stop_signals(const stop_signals&) = delete;
    stop_signals& operator=(const stop_signals&) = delete;

    /// Returns a descriptor that is readable while a signal is pending.
    [[nodiscard]] int descriptor() const noexcept { return descriptor_; }

    /// Runs a command to its end.
    ///
    /// Returns: what the command returns or, if it failed, what `report` says. If a signal ended
    /// its wait: 128 plus the signal's number.
    [[nodiscard]] exit_code run(asio::awaitable<exit_code> work) const;

private:
    int descriptor_;
};

/// Awaits work that runs until it is stopped, and treats cancellation as its normal end.
[[nodiscard]] asio::awaitable<void> until_stopped(asio::awaitable<void> work);

/// Returns whether a stop signal has arrived, or arrives within a quarter of a second. The wait is
/// needed because a service manager that signals all processes may reach a child first.
[[nodiscard]] asio::awaitable<bool> is_being_stopped();

/// Leaves SIGINT to a child that shares the terminal, as shells do. Ctrl-C signals both processes.
///
/// `descriptor`: that of `stop_signals`.
void leave_interrupts(int descriptor) noexcept;

/// Restores the default handling of signals, in a child between fork and exec.
void restore_signals() noexcept;

} // namespace skein::command
