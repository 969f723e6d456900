#pragma once

#include <sys/types.h>

#include <array>
#include <chrono>
#include <csignal>

namespace skein::command {

// Each command of the user runs below a supervisor: a fork of this program that adopts whatever the
// command starts, and ends only when all of that has ended. So a lock or a job is never given up
// while a process still works for it. If this program dies, even by SIGKILL, the supervisor kills
// them all. If the supervisor dies, too, the kernel still kills the command's process group.
//
//     skein ── supervisor ── command ── its children …

/// How long processes have between SIGTERM and SIGKILL.
inline constexpr std::chrono::seconds time_to_terminate{3};

/// Asks a supervisor to send SIGTERM to its processes, and SIGKILL after `time_to_terminate`.
inline constexpr int terminate_tree = SIGUSR1;
/// Asks a supervisor to kill its processes at once.
inline constexpr int kill_tree = SIGUSR2;

/// What a supervisor writes into its pipe before it ends. If its child cannot execute the command,
/// the child writes one before that. Only the first report is read.
struct supervisor_report {
    int status = 0;      ///< of the command, as `waitpid` gives it
    int start_error = 0; ///< the `errno` if the command could not be started
    /// Whether the command itself still ran when the supervisor was asked to end its processes.
    bool was_interrupted = false;
    /// Whether SIGTERM has reached the supervisor: somebody, such as systemd, has then sent it to
    /// all processes of the service.
    bool saw_sigterm = false;
};

/// What a supervisor needs. It is the fork of a program with threads, and so may not allocate.
struct supervisor_options {
    char* const* arguments = nullptr;
    char* const* environment = nullptr;
    std::array<int, 3> standard{-1, -1, -1}; ///< the command's input, output and errors; -1: ours
    int report = -1;                         ///< the pipe for the `supervisor_report`
    /// Both ends of a pipe without data. The supervisor keeps the second, its parent the first.
    std::array<int, 2> lifeline{-1, -1};
    /// Whether the command gets a process group of its own. Otherwise it stays in ours.
    bool has_own_group = false;
};

/// Starts a supervisor, which starts the command. Returns its process id. Throws
/// `std::system_error`.
[[nodiscard]] ::pid_t start_supervisor(const supervisor_options& options);

} // namespace skein::command
