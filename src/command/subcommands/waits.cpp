// signal and end-wait: end the waits of suspended jobs.

#include "command/failure.hpp"
#include "command/subcommands.hpp"

#include <skein/json.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace skein::command {

namespace {

struct signal_arguments {
    std::string name;
    std::optional<std::string> value;
    bool is_text = false;
    bool replaces = false;
};

asio::awaitable<exit_code> send_signal(session ctx, signal_arguments args)
{
    const skein::database db = ctx.open(intent::add);
    const std::string value = args.value && args.is_text
                                  ? payload_codec<nlohmann::json>::encode(*args.value)
                                  : args.value.value_or("null");
    const bool is_new = co_await db.signal(args.name, value);
    if (!is_new && args.replaces) {
        co_await db.replace_signal(args.name, value);
    }
    const bool is_stored = is_new || args.replaces;
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("name", args.name).add("is_new", is_new));
    } else if (!is_stored) {
        print_error("nothing has changed: the signal '" + args.name +
                    "' was sent before, and is still kept with its earlier value. To correct that "
                    "value, give --replace");
    } else if (!is_new) {
        ctx.out.print("replaced; jobs that have received the earlier value keep it");
    }
    co_return is_stored ? exit_code::done : exit_code::nothing;
}

struct end_wait_arguments {
    std::int64_t id = 0;
};

asio::awaitable<exit_code> end_wait(session ctx, end_wait_arguments args)
{
    const skein::database db = ctx.open(intent::change);
    const bool was_suspended = co_await db.end_wait(args.id);
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("id", args.id).add("was_suspended", was_suspended));
    } else if (!was_suspended) {
        const std::string id = std::to_string(args.id);
        print_error("nothing has changed: job " + id + " is not suspended. See: skein why " + id);
    }
    co_return was_suspended ? exit_code::done : exit_code::nothing;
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
    CLI::Option* const value =
        command.add_option("VALUE", args->value, "What the jobs get, as JSON (default: null)");
    command.add_flag("-t,--text", args->is_text,
                     "Accept plain text, and store it as a JSON string");
    command
        .add_flag("--replace", args->replaces, "Correct the value of a signal that was sent before")
        ->needs(value);
    command.footer(
        R"text(The signal is kept for 400 days, so it also ends waits that begin later. While it
is kept, another signal of its name changes nothing, and the exit code is 1.

After --replace, jobs that have received the earlier value keep it. A job that
could not decode that value gets the new one in its next attempt, or after its
redrive. With --json, it prints the members name and is_new.)text");
}

void add_end_wait(const command_group& program)
{
    const auto args = std::make_shared<end_wait_arguments>();
    CLI::App& command =
        program.add("end-wait", "End the sleep or the wait of a suspended job", args, end_wait);
    command.group("Jobs");
    command.add_option("ID", args->id, "The job, in any queue")->required();
    command.footer(
        R"text(The job continues as if its time were up: a wait for a signal returns no value,
and awaited jobs keep running. If the job is not suspended, the exit code is 1.
With --json, it prints the members id and was_suspended.)text");
}

} // namespace skein::command
