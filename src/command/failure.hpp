#pragma once

#include <exception>
#include <stdexcept>
#include <string>
#include <string_view>

namespace skein::command {

/// What the program returns to the shell. `lock run` also returns what its command returned.
enum class exit_code : int {
    done = 0,     ///< it is done, or it was so already
    nothing = 1,  ///< what was named does not exist or does not allow this, or nothing was there;
                  ///< also a warning of `check`
    misuse = 2,   ///< the command line, or a payload, is wrong
    critical = 2, ///< an error of `check`; monitors expect this number
    unusable = 3, ///< the database is missing, damaged, full, from a newer skein, or none
    not_yet = 4,  ///< the job has not ended
    failed = 5,   ///< the job has ended without success
    later = 75,   ///< locked, not reachable, or a full queue: it may succeed later
    broken_pipe = 141 ///< the output's reader has exited: 128 + SIGPIPE
};

/// Ends a command with a line on standard error. The text says what to do next, without a full
/// stop at its end.
class failure : public std::runtime_error {
public:
    failure(exit_code code, const std::string& text) : runtime_error(text), code_(code) {}

    [[nodiscard]] exit_code code() const noexcept { return code_; }

private:
    exit_code code_;
};

/// Prints why a command has failed, in one line, and returns the program's exit code. A reader that
/// has closed the pipe is not an error: nothing is printed.
[[nodiscard]] exit_code report(const std::exception_ptr& thrown);

/// Prints one line on standard error, without control characters.
void print_error(std::string_view text);

} // namespace skein::command
