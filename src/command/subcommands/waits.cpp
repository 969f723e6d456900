// signal and end-wait: end the waits of suspended jobs.

#include "command/failure.hpp"
#include "command/selection.hpp"
#include "command/subcommands.hpp"

#include <skein/json.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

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
    const skein::database db = co_await ctx.open(intent::change);
    const std::string value = args.value && args.is_text
                                  ? payload_codec<nlohmann::json>::encode(*args.value)
                                  : args.value.value_or("null");
    const bool is_new = co_await db.signal(args.name, value);
    if (!is_new && args.replaces) {
        co_await db.replace_signal(args.name, value);
    } else if (!is_new) {
        const std::optional<std::string> earlier_value = co_await db.find_signal(args.name);
        if (earlier_value != value) {
            throw failure(
                exit_code::nothing,
                "nothing has changed: the signal '" + args.name +
                    "' was sent before with another value. To correct that value, give --replace");
        }
    }
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("name", args.name).add("is_new", is_new));
    } else if (!is_new && args.replaces) {
        ctx.out.print("replaced; jobs that have received the earlier value keep it");
    }
    co_return exit_code::done;
}

std::string objection_to_end_wait(const job_info& job)
{
    if (job.wait && job.wait->is_step) {
        return {};
    }
    return (job.wait ? "was enqueued with --after, so only the end of those jobs ends its wait"
                     : "is " + to_string(job.state) + ", not suspended") +
           ". See: skein why " + std::to_string(job.id);
}

struct end_wait_arguments {
    std::int64_t id = 0;
};

asio::awaitable<exit_code> end_wait(session ctx, end_wait_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    const std::vector ids{args.id};
    const job_rule rule{objection_to_end_wait};
    const std::vector<job_info> jobs = co_await find_named_jobs(db, ids, rule);
    const job_action action = [&](const job_info& job) { return db.end_wait(job.id); };
    co_return co_await apply_and_report(ctx.out, jobs, action, "woken");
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
    command
        .add_flag("-t,--text", args->is_text, "Accept plain text, and store it as a JSON string")
        ->needs(value);
    command
        .add_flag("--replace", args->replaces, "Correct the value of a signal that was sent before")
        ->needs(value);
    command.footer(
        R"text(The signal is kept for 400 days, so it also ends waits that begin later. While it
is kept, another signal of its name changes nothing. The exit code is then 1,
unless it has the same value.

After --replace, jobs that have received the earlier value keep it. A job that
could not decode that value gets the new one in its next attempt, or after its
redrive.)text");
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
and awaited jobs keep running. If the job is not suspended, the exit code is 1.)text");
}

} // namespace skein::command
