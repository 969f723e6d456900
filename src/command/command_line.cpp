#include "command/command_line.hpp"

#include "command/format/values.hpp"
#include "command/help_formatter.hpp"
#include "command/terminal/input.hpp"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <limits>
#include <optional>

namespace skein::command {

namespace {

/// Precedes every value, so that CLI11 takes none for an option, a subcommand or a list: "[1,2]".
constexpr char value_mark = '\x01';

bool looks_like_option(const std::string& word)
{
    return word.size() > 1 && word[0] == '-' &&
           std::isdigit(static_cast<unsigned char>(word[1])) == 0;
}

bool is_repeatable(const CLI::Option& option)
{
    return option.get_expected_max() > 1;
}

/// Whether the argument takes the words of another command line.
bool is_passed_on(const CLI::Option& option)
{
    return option.get_name() == "COMMAND";
}

std::vector<const CLI::Option*> arguments_of(const CLI::App& command)
{
    return command.get_options([](const CLI::Option* option) { return option->get_positional(); });
}

/// Whether its arguments are like those of `work QUEUE -- COMMAND`.
bool has_name_and_command(const CLI::App& command)
{
    const std::vector<const CLI::Option*> arguments = arguments_of(command);
    return arguments.size() == 2 && is_passed_on(*arguments.back());
}

/// Returns nothing for a type that is not an integer.
std::optional<std::int64_t> minimum_of(const std::string& type)
{
    if (type == "PRIORITY") {
        return std::numeric_limits<std::int64_t>::min();
    }
    if (type == "COUNT" || type == "ID") {
        return 1;
    }
    return type == "NUMBER" ? std::optional<std::int64_t>(0) : std::nullopt;
}

std::string type_of(const CLI::Option& option)
{
    const std::string name = option.get_type_name();
    return name.substr(0, name.find(':')); // the rest describes its validators
}

void make_strict(CLI::Option& option)
{
    const std::string name = option.get_name();
    if (type_of(option) == "INT" || type_of(option) == "UINT") {
        option.type_name(name == "ID" ? "ID" : name.ends_with("priority") ? "PRIORITY" : "NUMBER");
    }
    if (option.nonpositional()) {
        option.allow_extra_args(false);
    }
    option.transform([minimum = minimum_of(type_of(option)),
                      may_be_empty = is_passed_on(option)](const std::string& marked) {
        // A value may come from a file, as in "$(cat payload.json)".
        const std::string value(without_byte_order_mark(
            std::string_view(marked).substr(marked.starts_with(value_mark))));
        if (value.empty() && !may_be_empty) {
            throw CLI::ValidationError("the value must not be empty");
        }
        return minimum ? std::to_string(parse_integer(value, *minimum)) : value;
    });
}

void make_strict(CLI::App& command)
{
    for (CLI::Option* const option : command.get_options()) {
        if (option->get_items_expected_max() != 0) {
            make_strict(*option);
        }
    }
    for (CLI::App* const subcommand : command.get_subcommands({})) {
        make_strict(*subcommand);
    }
}

} // namespace

const CLI::Option* find_option(const CLI::App& command, const std::string& name)
{
    const CLI::Option* const option = command.get_option_no_throw(name);
    const CLI::App* const parent = command.get_parent();
    return option != nullptr || parent == nullptr ? option : find_option(*parent, name);
}

command_line::command_line(CLI::App& program) : program_(&program), command_(&program)
{
    make_strict(program);
}

void command_line::parse(const std::vector<std::string>& words)
{
    bool is_after_dashes = false;
    for (std::size_t i = 0; i < words.size(); ++i) {
        if (!is_after_dashes && words[i] == "--") {
            is_after_dashes = true;
        } else if (!is_after_dashes && looks_like_option(words[i])) {
            const std::string* const next = i + 1 < words.size() ? &words[i + 1] : nullptr;
            i += add_option(words[i], next) ? 1U : 0U;
        } else if (!command_->get_subcommands({}).empty()) {
            add_subcommand(words[i]);
        } else if (arguments_ == 0 && looks_like_option(words[i]) &&
                   has_name_and_command(*command_)) {
            is_after_dashes = false; // `work -- -x -- true` needs them twice
            add_argument(words[i], is_after_dashes);
        } else {
            add_argument(words[i], is_after_dashes);
        }
    }
    if (!command_->get_subcommands({}).empty() && !has_option("--help") &&
        !has_option("--version")) {
        throw CLI::ValidationError("which command?");
    }
    std::vector<std::string> reversed(words_.rbegin(), words_.rend()); // as CLI11 expects them
    program_->parse(reversed);
}

bool command_line::has_option(const std::string& name) const
{
    return std::ranges::contains(words_, name);
}

void command_line::add_subcommand(const std::string& name)
{
    const std::vector<const CLI::App*> matches = command_->get_subcommands(
        [&](const CLI::App* subcommand) { return subcommand->get_name() == name; });
    if (matches.empty()) {
        throw CLI::ValidationError("there is no command '" + name + "'");
    }
    command_ = matches.front();
    words_.push_back(name);
}

void command_line::add_argument(const std::string& word, bool is_after_dashes)
{
    const std::vector<const CLI::Option*> arguments = arguments_of(*command_);
    if (arguments_ == arguments.size() ||
        (is_passed_on(*arguments[arguments_]) && !is_after_dashes)) {
        throw CLI::ValidationError("'" + word + "' is left over; expected " + usage_of(*command_));
    }
    const CLI::Option& argument = *arguments[arguments_];
    if (is_after_dashes && is_passed_on(*arguments.back()) && !is_passed_on(argument)) {
        throw CLI::ValidationError(argument.get_name() + " is required before --");
    }
    arguments_ += is_repeatable(argument) ? 0U : 1U;
    words_.push_back(value_mark + word);
}

bool command_line::add_option(const std::string& word, const std::string* next)
{
    const bool is_long = word.starts_with("--");
    const std::string name = word.substr(0, is_long ? word.find('=') : 2);
    const bool has_value = name != word;
    const CLI::Option* const option = find_option(*command_, name);
    if (option == nullptr) {
        throw CLI::ValidationError("there is no option " + name);
    }
    if (!is_repeatable(*option) && has_option(option->get_name())) {
        throw CLI::ValidationError(name, "it can be given only once");
    }
    words_.push_back(option->get_name());
    if (option->get_items_expected_max() == 0) {
        if (has_value) {
            throw CLI::ValidationError(name, "it takes no value");
        }
        return false;
    }
    if (has_value) {
        words_.push_back(value_mark + word.substr(name.size() + (is_long ? 1 : 0)));
        return false;
    }
    if (next == nullptr || looks_like_option(*next)) {
        throw CLI::ValidationError(name, "the value is missing; expected " + name +
                                             (is_long ? '=' : ' ') + type_of(*option));
    }
    words_.push_back(value_mark + *next);
    return true;
}

} // namespace skein::command
