#pragma once

#include "command/exit_code.hpp"

#include <exception>
#include <stdexcept>
#include <string>
#include <string_view>

namespace skein::command {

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
