#pragma once

#include <CLI/CLI.hpp>

#include <string>

namespace skein::command {

/// Prints `--help`.
class help_formatter : public CLI::Formatter {
public:
    help_formatter();

    [[nodiscard]] std::string make_usage(const CLI::App* app, std::string name) const override;
    [[nodiscard]] std::string make_option_opts(const CLI::Option* option) const override;
    [[nodiscard]] std::string make_footer(const CLI::App* app) const override;
};

/// Returns "skein work [OPTIONS] QUEUE -- COMMAND...".
[[nodiscard]] std::string usage_of(const CLI::App& command);

/// Returns the command's full name: "skein dead ls".
[[nodiscard]] std::string path_of(const CLI::App& command);

/// Returns what an option takes, after a space: " DURATION"; nothing for a flag.
[[nodiscard]] std::string value_of(const CLI::Option& option);

} // namespace skein::command
