// completion and man: both are generated from the definitions of the commands.

#include "command/command_line.hpp"
#include "command/failure.hpp"
#include "command/help_formatter.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/plain_text.hpp"

#include <skein/version.hpp>

#include <algorithm>
#include <cctype>
#include <exception>
#include <memory>
#include <utility>
#include <vector>

namespace skein::command {

namespace {

// The scripts call `skein complete`, so they need no list of commands.
constexpr std::string_view bash = R"sh(_skein() {
    local word
    COMPREPLY=()
    while IFS=$'\t' read -r word _; do
        COMPREPLY+=("$(printf %q "$word")")
    done < <(skein complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _skein skein
)sh";
// In zsh, a colon ends the word to insert; the rest describes it.
constexpr std::string_view zsh = R"sh(#compdef skein
_skein() {
    local line word
    local -a found
    for line in ${(f)"$(skein complete -- "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)"}; do
        word=${line%%$'\t'*}
        found+=("${word//:/\\:}${${line#$word}/$'\t'/:}")
    done
    if (( $#found )); then _describe skein found; else _files; fi
}
if [ "$funcstack[1]" = _skein ]; then _skein "$@"; else compdef _skein skein; fi
)sh";
constexpr std::string_view fish = R"sh(function __skein_complete
    set -l begun (string unescape -- (commandline -ct); or echo)
    set -l found (skein complete -- (commandline -opc)[2..] $begun 2>/dev/null)
    if set -q found[1]
        printf '%s\n' $found
    else
        __fish_complete_path (commandline -ct)
    end
end
complete -c skein -f -a '(__skein_complete)'
)sh";

struct script_arguments {
    std::string shell;
};

struct completion_arguments {
    const CLI::App* program = nullptr;
    std::vector<std::string> words;
};

asio::awaitable<exit_code> print_script(session ctx, script_arguments args)
{
    ctx.out.write(args.shell == "bash" ? bash : args.shell == "zsh" ? zsh : fish);
    co_return exit_code::done;
}

bool takes_value(const CLI::App* command, const std::string& word)
{
    const CLI::Option* const option = find_option(*command, word);
    return option != nullptr && option->get_items_expected_max() != 0;
}

/// Returns the command that the words before the last one select; null at an option's value, and
/// after "--".
const CLI::App* command_at(const CLI::App* command, const std::vector<std::string>& words)
{
    for (std::size_t i = 0; i + 1 < words.size(); ++i) {
        const bool ends_options = words[i] == "--";
        i += !ends_options && takes_value(command, words[i]) ? 1U : 0U;
        if (ends_options || i + 1 >= words.size()) {
            return nullptr;
        }
        const std::vector<const CLI::App*> named = command->get_subcommands(
            [&](const CLI::App* part) { return part->get_name() == words[i]; });
        command = named.empty() ? command : named.front();
    }
    return command;
}

/// Returns the names in the database that fit an argument such as QUEUE.
asio::awaitable<std::vector<std::string>> known_names(session ctx, std::string argument)
{
    std::vector<std::string> names;
    try {
        const skein::database db = ctx.connect(intent::read);
        const inventory snapshot = co_await db.inspect();
        const auto add = [&](const auto& entries) {
            for (const auto& [name, entry] : entries) {
                names.push_back(name);
            }
        };
        if (argument == "QUEUE") {
            add(snapshot.queues);
        } else if (argument == "TOPIC") {
            add(snapshot.streams);
        } else if (argument == "CHANNEL") {
            add(snapshot.channels);
        }
    } catch (const std::exception&) {
        names.clear(); // without a database, only the commands are known
    }
    co_return names;
}

/// Returns the name of the argument at the cursor, if it is the first one or follows `--queue`.
std::string next_argument(const CLI::App& command, const std::vector<std::string>& words)
{
    if (words.size() > 1 && words[words.size() - 2] == "--queue") {
        return "QUEUE";
    }
    const std::vector<const CLI::Option*> arguments =
        command.get_options([](const CLI::Option* option) { return option->get_positional(); });
    const bool is_next = words.size() > 1 && words[words.size() - 2] == command.get_name();
    return is_next && !arguments.empty() ? arguments.front()->get_name(true) : std::string();
}

asio::awaitable<exit_code> complete(session ctx, completion_arguments args)
{
    const std::string begun = args.words.empty() ? "" : args.words.back();
    const CLI::App* const command = command_at(args.program, args.words);
    const auto offer = [&](const std::string& word, const std::string& description) {
        // Skip stored names with control characters, because the shell prints them.
        if (word.starts_with(begun) && without_controls(word) == word) {
            ctx.out.print(description.empty() ? word : word + '\t' + description);
        }
    };
    if (command == nullptr) {
        co_return exit_code::nothing;
    }
    for (const CLI::App* const part : command->get_subcommands({})) {
        if (!part->get_group().empty()) {
            offer(part->get_name(), part->get_description());
        }
    }
    const std::string argument = next_argument(*command, args.words);
    if (!argument.empty() && !begun.starts_with('-')) {
        const std::vector<std::string> names = co_await known_names(ctx, argument);
        for (const std::string& name : names) {
            offer(name, "");
        }
    }
    for (const CLI::App* app = command; begun.starts_with('-') && app != nullptr;
         app = app->get_parent()) {
        for (const CLI::Option* const option : app->get_options()) {
            if (option->get_group().empty() || (option == app->get_help_ptr() && app != command)) {
                continue;
            }
            for (const std::string& name : option->get_lnames()) {
                offer("--" + name, option->get_description());
            }
        }
    }
    co_return exit_code::done;
}

/// Escapes text for troff.
std::string troff(std::string_view text)
{
    std::string result;
    for (const char c : text) {
        if (c == '\\') {
            result += "\\e";
        } else if (c == '-' || c == '\'' || c == '`') {
            result += c == '-' ? "\\-" : c == '\'' ? "\\(aq" : "\\(ga";
        } else if (c == '\n') {
            result += "\n.br\n";
        } else {
            result += c;
        }
    }
    return result;
}

std::string options_of(const CLI::App& command)
{
    std::string text;
    for (const CLI::Option* const option : command.get_options()) {
        if (option != command.get_help_ptr() && !option->get_group().empty()) {
            const bool is_argument = option->get_positional();
            text += ".TP\n.B " + troff(option->get_name(is_argument, !is_argument)) +
                    (is_argument ? "" : troff(value_of(*option))) + '\n' +
                    troff(option->get_description()) + '\n';
        }
    }
    return text;
}

std::string section_of(const CLI::App& command)
{
    std::string text;
    const auto parts = command.get_subcommands({});
    if (parts.empty()) {
        text += ".SS " + troff(usage_of(command)) + '\n' + troff(command.get_description()) +
                ".\n" + options_of(command);
        if (!command.get_footer().empty()) {
            text += ".PP\n.nf\n" + troff(command.get_footer()) + "\n.fi\n";
        }
    }
    for (const CLI::App* const part : parts) {
        text += section_of(*part);
    }
    return text;
}

std::string manual_of(const CLI::App& program)
{
    std::string text = ".TH SKEIN 1 \"\" \"skein " SKEIN_VERSION_STRING "\"\n.SH NAME\nskein \\- " +
                       troff(program.get_description()) + "\n.SH SYNOPSIS\n.B " +
                       troff(usage_of(program)) + "\n.SH OPTIONS\n" + options_of(program);
    std::string heading;
    for (const CLI::App* const command : program.get_subcommands({})) {
        if (command->get_group() != heading && !command->get_group().empty()) {
            heading = command->get_group();
            std::string capitals = heading;
            std::ranges::transform(capitals, capitals.begin(), [](unsigned char c) {
                return static_cast<char>(std::toupper(c));
            });
            text += ".SH " + capitals + '\n';
        }
        if (!command->get_group().empty()) {
            text += section_of(*command);
        }
    }
    return text + ".SH NOTES\n.nf\n" + troff(program.get_footer()) + "\n.fi\n";
}

struct manual_arguments {
    const CLI::App* program = nullptr;
};

asio::awaitable<exit_code> print_manual(session ctx, manual_arguments args)
{
    ctx.out.write(manual_of(*args.program));
    co_return exit_code::done;
}

} // namespace

void add_completion(const command_group& program)
{
    const auto script = std::make_shared<script_arguments>();
    CLI::App& printing = program.add(
        "completion", "Print a script that completes commands in a shell", script, print_script);
    printing.group("Help");
    printing.add_option("SHELL", script->shell, "bash, zsh or fish")
        ->required()
        ->check(CLI::IsMember({"bash", "zsh", "fish"}));
    printing.footer(
        R"text(To switch it on, add a line to the file that your shell reads at its start:

  bash  source <(skein completion bash)    in ~/.bashrc
  zsh   source <(skein completion zsh)     in ~/.zshrc, after `compinit`
  fish  skein completion fish | source     in ~/.config/fish/config.fish)text");

    const auto args = std::make_shared<completion_arguments>();
    args->program = &program.app();
    CLI::App& completing =
        program.add("complete", "Print how a command line can go on", args, complete);
    completing.group(""); // hidden: only those scripts call it
    completing.add_option("COMMAND", args->words, "After --: the words after skein");
}

void add_manual(const command_group& program)
{
    const auto args = std::make_shared<manual_arguments>();
    args->program = &program.app();
    program.add("man", "Print the manual page: skein man | man -l -", args, print_manual)
        .group("Help");
}

} // namespace skein::command
