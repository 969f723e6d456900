#include "command/help_formatter.hpp"

namespace skein::command {

namespace {

/// Formats an argument for a usage line. A command of the user comes after "--", so that its
/// options remain its own.
std::string argument_of(const CLI::Option& option)
{
    std::string text = option.get_name(true);
    if (option.get_expected_max() >= CLI::detail::expected_max_vector_size) {
        text += "...";
    }
    if (text == "COMMAND...") {
        text.insert(0, "-- ");
    }
    return option.get_required() ? text : '[' + text + ']';
}

} // namespace

help_formatter::help_formatter()
{
    label("Positionals", "Arguments");
}

std::string help_formatter::make_usage(const CLI::App* app, std::string /*name*/) const
{
    return "Usage: " + usage_of(*app) + '\n';
}

std::string help_formatter::make_option_opts(const CLI::Option* option) const
{
    return option->get_positional() ? std::string() : value_of(*option);
}

std::string help_formatter::make_footer(const CLI::App* app) const
{
    const std::string text = app->get_footer().empty() ? "" : app->get_footer() + '\n';
    return app->get_parent() == nullptr ? text
                                        : text + "Every command takes --db, --schema, --timeout "
                                                 "and --json: see `skein --help`.\n";
}

std::string usage_of(const CLI::App& command)
{
    std::string text = path_of(command) + " [OPTIONS]";
    for (const CLI::Option* const argument :
         command.get_options([](const CLI::Option* option) { return option->get_positional(); })) {
        text += ' ' + argument_of(*argument);
    }
    return command.get_subcommands({}).empty() ? text : text + " COMMAND";
}

std::string path_of(const CLI::App& command)
{
    const CLI::App* const parent = command.get_parent();
    return (parent == nullptr ? "" : path_of(*parent) + ' ') + command.get_name();
}

std::string value_of(const CLI::Option& option)
{
    return option.get_items_expected_max() == 0 ? "" : ' ' + option.get_type_name();
}

} // namespace skein::command
