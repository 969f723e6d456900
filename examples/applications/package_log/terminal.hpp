#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace package_log {

/// Describes standard output.
struct terminal {
    bool is_terminal = false;
    bool has_colours = false; ///< a terminal, and plain text was not requested
    std::size_t columns = 80;

    /// `code`: an ANSI code such as "1" for bold or "42" for a green background.
    [[nodiscard]] std::string paint(std::string_view code, std::string_view text) const;
};

[[nodiscard]] terminal standard_output();

} // namespace package_log
