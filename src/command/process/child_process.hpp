#pragma once

#include "command/process/descriptors.hpp"

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>

#include <sys/types.h>

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::command {

/// How a command of the user runs.
struct child_options {
    std::vector<std::string> command;     ///< the program, found as the shell does, and arguments
    std::vector<std::string> environment; ///< "NAME=value", besides our own

    /// Its standard input. Absent: it shares ours and, if that is a terminal, our process group, so
    /// that it can read there. Otherwise it has a group of its own, which Ctrl-C does not reach.
    std::optional<std::string> input;

    bool keeps_output = false; ///< keeps its standard output, see `child_process::output`
};

/// Throws `failure` if there is no such program, so that a worker fails at its start instead of
/// failing every job.
void require_program(const std::string& name);

/// How a command has ended.
struct child_end {
    /// As in a shell: the exit code; 128 plus the number of a signal; 126 or 127 if it could not be
    /// started.
    int code = 0;
    std::string text; ///< `code` in words: "exit code 3", "killed by SIGSEGV"
    bool has_started = true;
    bool saw_sigterm = false; ///< see `supervisor_report`
};

/// A command of the user, with all processes that it starts. They end with this program, even if
/// that is killed; see supervisor.hpp.
class child_process {
public:
    child_process(const asio::any_io_executor& executor, const child_options& options);
    /// Kills the processes that still run, and waits for them.
    ~child_process();
    child_process(const child_process&) = delete;
    child_process& operator=(const child_process&) = delete;

    /// Waits until the command has ended. Processes that it leaves behind are then ended as by a
    /// cancellation. Its standard error appears on ours as it comes.
    ///
    /// Cancellation: sends SIGTERM to all processes, and SIGKILL after 3 s. Once they have ended,
    /// it throws `operation_aborted`, whatever the exit code: many programs exit with 0 on SIGTERM.
    /// If the command itself had ended before, it returns as usual.
    [[nodiscard]] asio::awaitable<child_end> run();

    /// Returns what it has written to its standard output.
    [[nodiscard]] const std::string& output() const noexcept { return output_text_; }

    /// Whether that is more than `max_text_size`, and incomplete.
    [[nodiscard]] bool has_printed_too_much() const noexcept;

    /// Returns the last few kB that it has written to standard error.
    [[nodiscard]] std::string last_errors() const;

private:
    [[nodiscard]] asio::awaitable<void> wait();
    [[nodiscard]] bool has_ended();
    [[nodiscard]] std::string_view read_some(file_descriptor& pipe, std::span<char> buffer);
    void stop_reading(file_descriptor& pipe) noexcept;
    void relay_errors();
    void collect_output();

    const std::string program_;
    readable_descriptors events_;
    file_descriptor output_;
    file_descriptor errors_;
    file_descriptor report_;   ///< readable once all processes have ended
    file_descriptor lifeline_; ///< see `supervisor_options`
    ::pid_t supervisor_ = 0;
    bool was_interrupted_ = false;
    std::optional<child_end> end_;
    std::string output_text_;
    std::string error_text_; ///< the tail of its standard error
};

} // namespace skein::command
