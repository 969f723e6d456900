// lock run: runs a command of the user under a named lock.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/process/child_process.hpp"
#include "command/process/own_process.hpp"
#include "command/process/stop_signals.hpp"
#include "command/subcommands.hpp"

#include <asio/this_coro.hpp>

#include <memory>

namespace skein::command {

namespace {

struct lock_arguments {
    std::string name;
    std::vector<std::string> command;
    std::string owner;
    duration timeout = duration::max();
    duration ttl = std::chrono::seconds{30};
};

asio::awaitable<int> run_child(child_options options)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    child_process child(executor, options);
    const child_end end = co_await child.run();
    if (!end.has_started) {
        print_error(end.text);
    }
    co_return end.code;
}

asio::awaitable<exit_code> run_locked(session ctx, lock_arguments args)
{
    require_program(args.command.front());
    const skein::database db = co_await ctx.open(intent::change);
    const named_lock lock = db.lock(args.name, args.ttl, args.owner);
    // Unlike a wait, this fails after --timeout if the database cannot be used.
    std::optional<lock_guard> guard = co_await lock.try_acquire();
    if (!guard && args.timeout > duration::zero()) {
        guard = co_await lock.acquire_within(args.timeout);
    }
    if (!guard) {
        throw failure(exit_code::later, "somebody else holds the lock '" + args.name + "'");
    }
    child_options child;
    child.command = args.command;
    child.environment = {"SKEIN_LOCK_FENCE=" + to_string(guard->fence().value_or(lock_fence()))};
    if (leads_to_terminal(
            standard_input)) { // otherwise Ctrl-C reaches only us, and we end the child
        leave_interrupts(ctx.out.signals());
    }
    const int code = co_await guard->run(run_child(child));
    co_await in_one_attempt(db, guard->release());
    co_return static_cast<exit_code>(code);
}

} // namespace

void add_lock(const command_group& program)
{
    const auto args = std::make_shared<lock_arguments>();
    const command_group lock =
        program.group("lock", "Locks that one process at a time can hold, on any host", "Locks");
    CLI::App& command = lock.add(
        "run", "Run a command while holding a lock, and return its exit code", args, run_locked);
    command.add_option("NAME", args->name, "The lock; it need not exist")->required();
    command.add_option("COMMAND", args->command, "After --: the command and its arguments")
        ->required();
    add_duration(command, "--wait", args->timeout,
                 "How long to wait for the lock before exiting with 75 (default: forever)");
    add_duration(command, "--ttl", args->ttl,
                 "How long others wait if this host dies (default: 30s)");
    command.add_option("--owner", args->owner, "The name of the holder, which `skein ls` shows");
}

} // namespace skein::command
