// signal: ends the wait of jobs in `job::wait_for`.

#include "command/failure.hpp"
#include "command/subcommands.hpp"

#include <skein/json.hpp>

#include <memory>
#include <optional>
#include <string>

namespace skein::command {

namespace {

struct signal_arguments {
    std::string name;
    std::optional<std::string> value;
    bool is_text = false;
};

asio::awaitable<exit_code> send_signal(session ctx, signal_arguments args)
{
    const skein::database db = ctx.open(intent::add);
    const std::string value = args.value && args.is_text
                                  ? payload_codec<nlohmann::json>::encode(*args.value)
                                  : args.value.value_or("null");
    const bool is_new = co_await db.signal(args.name, value);
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("name", args.name).add("is_new", is_new));
    } else if (!is_new) {
        print_error("nothing has changed: the signal '" + args.name +
                    "' was sent before, and is still kept with its first value");
    }
    co_return is_new ? exit_code::done : exit_code::nothing;
}

} // namespace

void add_signal(const command_group& program)
{
    const auto args = std::make_shared<signal_arguments>();
    CLI::App& command =
        program.add("signal", "Send a signal to the jobs that wait for it", args, send_signal);
    command.group("Jobs");
    command.add_option("SIGNAL", args->name, "The name of the signal, such as approval-17")
        ->required();
    command.add_option("VALUE", args->value, "What the jobs get, as JSON (default: null)");
    command.add_flag("-t,--text", args->is_text,
                     "Accept plain text, and store it as a JSON string");
    command.footer(
        R"text(The signal is kept for 7 days, so it also ends waits that begin later. While it is
kept, another signal of its name changes nothing, and the exit code is 1. With
--json, it prints the members name and is_new.)text");
}

} // namespace skein::command
