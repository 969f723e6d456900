#pragma once

#include "command/failure.hpp"
#include "command/session.hpp"

#include <CLI/CLI.hpp>
#include <asio/awaitable.hpp>

#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace skein::command {

/// A subcommand with its parsed options.
using command_work = std::function<asio::awaitable<exit_code>(session)>;

/// The subcommands of the program, or of a command such as `schedule`. `--help`, the manual page
/// and the shell completions are generated from what is added here.
///
///     void add_pause(const command_group& program)
///     {
///         const auto options = std::make_shared<pause_options>();
///         CLI::App& command = program.add("pause", "Stop claims from a queue", options, pause);
///         command.add_option("QUEUE", options->queue, "The queue")->required();
///     }
class command_group {
public:
    /// `chosen`: receives the subcommand that the command line selects.
    command_group(CLI::App& app, command_work& chosen) : app_(&app), chosen_(&chosen) {}

    /// Returns the command that these belong to.
    [[nodiscard]] const CLI::App& app() const noexcept { return *app_; }

    /// Adds a command.
    ///
    /// `run`: a coroutine that gets a copy of the options once they are parsed.
    template <class Options>
    CLI::App& add(const std::string& name, const std::string& description,
                  std::shared_ptr<Options> options,
                  asio::awaitable<exit_code> (*run)(session, Options)) const
    {
        CLI::App& command = *app_->add_subcommand(name, description);
        command.callback([options, run, chosen = chosen_] {
            *chosen = [options, run](session ctx) { return run(std::move(ctx), *options); };
        });
        return command;
    }

    /// Adds a command without options.
    CLI::App& add(const std::string& name, const std::string& description,
                  asio::awaitable<exit_code> (*run)(session)) const
    {
        CLI::App& command = *app_->add_subcommand(name, description);
        command.callback([run, chosen = chosen_] { *chosen = run; });
        return command;
    }

    /// Adds a command that has commands of its own.
    ///
    /// `heading`: the section of `--help` that lists it.
    [[nodiscard]] command_group group(const std::string& name, const std::string& description,
                                      const std::string& heading) const
    {
        CLI::App& command = *app_->add_subcommand(name, description);
        command.require_subcommand(1);
        command.group(heading);
        return {command, *chosen_};
    }

private:
    CLI::App* app_;
    command_work* chosen_;
};

// Each function adds the subcommands of its name. They are grouped by their file in subcommands/;
// main.cpp calls them in the order of `--help`.

// admin.cpp
void add_init(const command_group& program);
void add_prune(const command_group& program);
void add_backup(const command_group& program);

// monitoring.cpp
void add_check(const command_group& program);
void add_metrics(const command_group& program);
void add_workers(const command_group& program);
void add_why(const command_group& program);
void add_thresholds(CLI::App& command, check_options& thresholds); ///< of `check` and `web`

// inventory.cpp
void add_ls(const command_group& program);
void add_info(const command_group& program);

// enqueue.cpp
void add_enqueue(const command_group& program);
void add_result(const command_group& program);

// jobs.cpp
void add_jobs(const command_group& program);        ///< `cancel`, `change`, `stop`
void add_queue_state(const command_group& program); ///< `pause`, `resume`

// waits.cpp
void add_signal(const command_group& program);
void add_end_wait(const command_group& program);

// work.cpp
void add_work(const command_group& program);
void add_group_work(const command_group& group); ///< called by `add_groups`

// groups.cpp
void add_publish(const command_group& program);
void add_groups(const command_group& program);

// schedules.cpp
void add_schedules(const command_group& program);
void add_cron(const command_group& program);

// help.cpp
void add_completion(const command_group& program);
void add_manual(const command_group& program);

// Each of these has a file of its own.
void add_change(const command_group& program); ///< called by `add_jobs`
void add_claims(const command_group& program); ///< `claim`, `ack` and the others
void add_configure(const command_group& program);
void add_dead(const command_group& program);
void add_group_messages(const command_group& group); ///< `messages`, `purge`
void add_job_lists(const command_group& program);    ///< `jobs`, `search`, `show`
void add_keys(const command_group& program);
void add_lock(const command_group& program);
void add_notifications(const command_group& program); ///< `notify`, `listen`
void add_schema(const command_group& program);
void add_stats(const command_group& program);
void add_streams(const command_group& program);
#ifdef SKEIN_WITH_POSTGRES
void add_move(const command_group& program);
#endif
#ifdef SKEIN_COMMAND_HAS_WEB
void add_web(const command_group& program);
#endif

} // namespace skein::command
