#pragma once

#include <CLI/App.hpp>

#include <string>
#include <vector>

namespace skein::command {

/// Parses a command line more strictly than CLI11 does. The rules apply to every option of every
/// subcommand:
///
/// - An option takes one value each time, and is given once unless it fills a vector. A flag takes
///   no value. No value is empty, and no word is left over.
/// - The argument COMMAND gets the words after "--", and no others.
/// - An integer is decimal, and zero or more. With the type name COUNT or ID, it is at least 1. A
///   priority may be negative.
class command_line {
public:
    /// `program`: has all of its subcommands and options.
    explicit command_line(CLI::App& program);

    /// Parses the words after the program's name. Throws `CLI::ParseError`.
    void parse(const std::vector<std::string>& words);

    /// Returns the subcommand that the words have selected, also after an error.
    [[nodiscard]] const CLI::App& command() const noexcept { return *command_; }

    /// Returns whether the words have this option. Its environment variable does not count.
    [[nodiscard]] bool has_option(const std::string& name) const;

private:
    void add_subcommand(const std::string& name);
    void add_argument(const std::string& word, bool is_after_dashes);

    /// `next`: the next word, if any. Returns whether that word is the option's value.
    bool add_option(const std::string& word, const std::string* next);

    CLI::App* program_;
    const CLI::App* command_;
    std::size_t arguments_ = 0;      ///< how many positional arguments have their value
    std::vector<std::string> words_; ///< for CLI11, with full names and marked values
};

/// Returns the option of this name that a command or one of its parents has; null if there is none.
[[nodiscard]] const CLI::Option* find_option(const CLI::App& command, const std::string& name);

} // namespace skein::command
