#pragma once

#include "command/failure.hpp"
#include "command/format/json.hpp"
#include "command/terminal/table.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace skein::command {

/// Standard output: for people, or with `--json` one JSON object a line. Cheap to copy. Colours,
/// and tables that fit into the window, are for terminals only.
///
/// A failed write throws a `failure`, which ends the program quietly if the reader has closed the
/// pipe. A stop signal interrupts a blocked write.
class output {
public:
    /// `signals`: a descriptor that is readable while a signal is pending, see
    /// `stop_signals::descriptor`.
    output(bool is_json, int signals);

    /// Return whether `--json` was given, and whether standard output is a terminal.
    [[nodiscard]] bool is_json() const noexcept { return is_json_; }
    [[nodiscard]] bool is_terminal() const noexcept { return is_terminal_; }

    /// Returns the descriptor that is readable while a signal is pending.
    [[nodiscard]] int signals() const noexcept { return signals_; }

    /// Returns the width of the terminal; 0 if the output is not a terminal.
    [[nodiscard]] std::size_t width() const noexcept;

    /// Returns the text in a colour, if colours are enabled.
    [[nodiscard]] std::string paint(colour tint, std::string_view text) const;

    /// Returns the lines of a table, in colour and fitted to the terminal if there is one.
    [[nodiscard]] std::vector<std::string> format(const table& rows) const;

    /// Prints text as it is.
    void write(std::string_view text) const;

    /// Prints text from the database: as it is, except that a terminal gets no control characters.
    void write_stored(std::string_view text) const;

    /// Print a line, an object, or a table with its headings.
    void print(std::string_view line) const;
    void print(const json_object& object) const;
    void print(const table& rows) const;

    /// Prints a count with its label: "3 cancelled", or {"cancelled":3}.
    ///
    /// Returns: `exit_code::nothing` for none.
    [[nodiscard]] exit_code print_count(std::size_t count, std::string_view label) const;

private:
    int signals_;
    bool is_json_;
    bool is_terminal_;
    bool has_colours_;
};

} // namespace skein::command
