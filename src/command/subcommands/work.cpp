// work and group work: run a command of the user for each job or message.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/process/child_process.hpp"
#include "command/process/own_process.hpp"
#include "command/process/service_manager.hpp"
#include "command/process/stop_signals.hpp"
#include "command/process/supervisor.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/input.hpp"
#include "text/excerpt.hpp"
#include "text/format.hpp"
#include "text/states.hpp"

#include <skein/json.hpp>
#include <skein/payload.hpp>
#include <skein/testing/drain.hpp>
#include <skein/worker.hpp>

#include <CLI/App.hpp>
#include <asio/awaitable.hpp>
#include <asio/this_coro.hpp>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::command {

/// What a command has printed, as the result of its job: JSON as it is, other text as a string.
struct printed_result {
    std::string text;
};

} // namespace skein::command

template <>
struct skein::payload_codec<skein::command::printed_result> {
    static constexpr payload_format format = payload_format::json;

    static std::string encode(const command::printed_result& printed)
    {
        std::string text(command::without_byte_order_mark(printed.text));
        if (nlohmann::json::accept(text)) {
            return text;
        }
        text.erase(text.find_last_not_of("\r\n") + 1);
        return payload_codec<nlohmann::json>::encode(text);
    }
};

namespace skein::command {

namespace {

/// Repeats the last line of a long error at its beginning. That line usually has the cause, and a
/// job that is retried keeps only the first 1024 bytes.
std::string with_last_line_first(const std::string& errors)
{
    constexpr std::size_t always_kept = 900;
    constexpr std::size_t longest_line = 200;
    if (errors.size() <= always_kept) {
        return errors;
    }
    return text::error_excerpt(errors.substr(errors.rfind('\n') + 1), longest_line) + '\n' + errors;
}

/// How a command of the user runs, once for each job or message.
struct run_arguments {
    std::vector<std::string> command;
    std::string worker;
    std::size_t concurrency = 1;
    std::optional<duration> time_limit;
    std::optional<duration> lease;
    duration grace = std::chrono::seconds{20};
    duration initial_backoff = std::chrono::seconds{5};
    duration later = std::chrono::minutes{1};
    bool until_empty = false;
    bool is_unregistered = false;
};

/// Says what `--until-empty` has not waited for.
asio::awaitable<void> report_leftovers(skein::queue source)
{
    const queue_counts counts = co_await source.counts();
    std::string parts;
    for (const text::counted_state& entry : text::counted_states) {
        if (const std::size_t count = counts.*entry.count; entry.live && count != 0) {
            parts +=
                (parts.empty() ? "" : ", ") + std::to_string(count) + ' ' + to_string(entry.state);
        }
    }
    if (!parts.empty()) {
        const bool is_paused = co_await source.is_paused();
        print_error((is_paused ? "the queue is paused, and has jobs left: "
                               : "nothing is due, but jobs are left: ") +
                    parts);
    }
}

asio::awaitable<void> report_leftovers(transport source)
{
    const transport_counts counts = co_await source.counts();
    if (counts.messages != 0) {
        print_error("nothing is due for this worker, but messages are left: " +
                    std::to_string(counts.waiting) + " waiting, " +
                    std::to_string(counts.in_flight) + " in flight, " +
                    std::to_string(counts.parked) + " parked");
    }
}

/// Works until it is stopped or, with `until_empty`, until nothing is due.
///
/// `from`: a queue or a transport.
/// `handler`: lives in the frame that awaits this, as do the views in `options`.
template <class Source, class Handler, class Options>
// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
asio::awaitable<void> work_with(Source from, const Handler& handler, Options options,
                                bool until_empty)
{
    if (!until_empty) {
        co_await skein::run(from, handler, options);
        co_return;
    }
    if constexpr (std::is_same_v<Source, transport>) {
        auto work = detail::drain_messages(from, detail::make_handler<message>(handler), options,
                                           detail::drain_purpose::work);
        co_await std::move(work);
    } else {
        auto work = detail::drain_jobs(from, detail::make_handler<job>(handler), options,
                                       detail::drain_purpose::work);
        co_await std::move(work);
    }
    const asio::cancellation_state cancellation = co_await asio::this_coro::cancellation_state;
    if (cancellation.cancelled() == asio::cancellation_type::none) {
        co_await report_leftovers(from);
    }
}

constexpr int retry_later = 75; // EX_TEMPFAIL

/// The name with an underscore for each character that is invalid in a variable.
std::string variable_name(std::string name)
{
    std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
    return name;
}

/// Adds the options of `run_arguments`, and the argument COMMAND.
void add_run_options(CLI::App& command, run_arguments& args)
{
    command
        .add_option("COMMAND", args.command,
                    "After --: the command and its arguments. It gets the payload as its input")
        ->required();
    command
        .add_option("-c,--concurrency", args.concurrency,
                    "How many commands run at once (default: 1)")
        ->type_name("COUNT");
    command.add_flag("--until-empty", args.until_empty,
                     "Exit when nothing is due, and say what is left");
    add_duration(command, "--time-limit", args.time_limit,
                 "Stop a command that takes longer than this");
    add_duration(command, "--grace", args.grace,
                 "How long commands may continue after SIGTERM or Ctrl-C (default: 20s)");
    add_duration(command, "--backoff", args.initial_backoff,
                 "The longest delay before the first retry; it doubles after each failure, and has "
                 "jitter (default: 5s)");
    add_duration(command, "--later", args.later, "The delay after exit code 75 (default: 1min)");
    add_duration(command, "--lease", args.lease,
                 "How long until others take over the work if this worker dies (default: 30s, and "
                 "up to 5min for a long-running job)");
    command.add_option("--worker", args.worker, "The name of this worker (default: host:pid)");
    command.add_flag("--no-register", args.is_unregistered,
                     "Do not report to `skein workers` and the metrics");
}

/// Returns the options for `skein::run`. The result holds views into the arguments.
template <class Options>
Options options_of(const run_arguments& args)
{
    // A job is given back only if its handler ends before the hard deadline. So that deadline must
    // leave time to kill a command that ignores SIGTERM, and to write the outcome.
    constexpr std::chrono::seconds kill_margin = time_to_terminate + std::chrono::seconds{2};
    Options options;
    options.concurrency = args.concurrency;
    options.worker = args.worker;
    options.report_status = !args.is_unregistered;
    options.visibility = args.lease;
    options.time_limit = args.time_limit;
    options.backoff.initial = args.initial_backoff;
    options.backoff.max = std::max(options.backoff.max, args.initial_backoff);
    options.soft_deadline = args.grace;
    options.hard_deadline = args.grace + kill_margin;
    return options;
}

/// Returns the variables in which the command finds the headers: SKEIN_HEADER_name.
std::vector<std::string> variables_of(const skein::headers& headers)
{
    std::vector<std::string> variables;
    for (const auto& [name, value] : headers) {
        variables.push_back("SKEIN_HEADER_" + variable_name(name) + '=' + value);
    }
    return variables;
}

/// A key that is absent is empty, so that the command never inherits that of another job.
std::string key_variable(const std::string& name, std::optional<std::string_view> key)
{
    return name + '=' + std::string(key.value_or(""));
}

/// Runs the command once. Any end but success is an exception, as `skein::run` expects.
///
/// `later`: the pause after exit code 75.
/// Returns: what it has printed, if that is kept.
asio::awaitable<std::string> run_command(duration later, child_options options)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    child_process child(executor, options);
    const child_end end = co_await child.run();
    const int code = end.code;
    if (child.has_printed_too_much()) {
        throw permanent_failure("the command has printed more than 100 MB as its result");
    }
    if (end.saw_sigterm || code == 128 + SIGTERM || code == 128 + SIGINT || code == 128 + SIGHUP) {
        if (co_await is_being_stopped()) {
            // The signal was meant for the worker, so the attempt does not count.
            throw snooze(duration::zero());
        }
    }
    if (code == retry_later) {
        throw snooze(later);
    }
    if (code != 0 && has_lost_output_reader()) {
        // Every further command would fail, too. This ends the worker like any other SIGTERM.
        request_own_termination();
        throw snooze(duration::zero());
    }
    if (code != 0) {
        const std::string errors = with_last_line_first(child.last_errors());
        throw std::runtime_error(end.text + (errors.empty() ? "" : ": " + errors));
    }
    co_return options.keeps_output ? child.output() : "";
}

/// The handler that runs a command. A plain handler that returns after its stop counts as
/// interrupted, but a command may have ended in time while what it left behind has not.
template <class Held>
class command_handler : public detail::composed_handler {
public:
    using payload_type = void;

    command_handler(duration later, std::function<child_options(const Held&)> describe)
        : later_(later), describe_(std::move(describe))
    {
    }

    template <class>
    [[nodiscard]] detail::raw_handler<Held> into_raw() const
    {
        return [self = *this](Held& held, detail::payload_part) { return handle(self, &held); };
    }

private:
    static asio::awaitable<detail::handled> handle(command_handler self, const Held* held)
    {
        const child_options child = self.describe_(*held);
        asio::awaitable<std::string> run = run_command(self.later_, child);
        std::string printed = co_await std::move(run);
        detail::handled outcome;
        outcome.how = detail::handled::way::returned;
        if (child.keeps_output) {
            detail::record_result(printed_result{std::move(printed)}, outcome);
        }
        co_return outcome;
    }

    duration later_;
    std::function<child_options(const Held&)> describe_;
};

struct work_arguments {
    std::string queue;
    run_arguments runs;
    bool is_text = false;
    bool keeps_result = false;
};

/// The text of a JSON string; other payloads as they are.
std::string input_of(const work_arguments& args, const skein::job& job)
{
    std::string payload(job.payload());
    if (!args.is_text) {
        return payload;
    }
    const nlohmann::json value = nlohmann::json::parse(payload, nullptr, false);
    return value.is_string() ? value.get<std::string>() : payload;
}

child_options child_for(const work_arguments& args, const skein::job& job)
{
    child_options child;
    child.command = args.runs.command;
    child.input = input_of(args, job);
    child.keeps_output = args.keeps_result;
    child.environment = variables_of(job.headers());
    child.environment.push_back("SKEIN_QUEUE=" + args.queue);
    child.environment.push_back("SKEIN_JOB_ID=" + std::to_string(job.id()));
    child.environment.push_back("SKEIN_ATTEMPT=" + std::to_string(job.attempt()));
    child.environment.push_back("SKEIN_MAX_ATTEMPTS=" + std::to_string(job.max_attempts()));
    child.environment.push_back(key_variable("SKEIN_UNIQUE_KEY", job.unique_key()));
    child.environment.push_back(key_variable("SKEIN_CONCURRENCY_KEY", job.concurrency_key()));
    const auto occurrence = job.occurrence().transform([](auto time) { return text::utc(time); });
    child.environment.push_back(key_variable("SKEIN_OCCURRENCE", occurrence));
    return child;
}

asio::awaitable<exit_code> work(session ctx, work_arguments args)
{
    require_program(args.runs.command.front());
    const service_manager manager;
    const on_outage policy = args.runs.until_empty ? on_outage::fail : manager.start_policy();
    const skein::database db = co_await ctx.open(intent::change, policy);
    const skein::queue queue = db.queue(args.queue);
    co_await warn_if_unknown(db, args.queue);
    const auto options = options_of<worker_options>(args.runs);
    // A worker that is stopped may leave a handler behind, so the handler owns its arguments.
    const command_handler<job> handler(args.runs.later, std::bind_front(child_for, args));
    co_await manager.report_ready(db);
    co_await work_with(queue, handler, options, args.runs.until_empty);
    co_return exit_code::done;
}

struct group_work_arguments {
    std::string transport = "harel";
    run_arguments runs;
    int min_priority = 0;
    std::vector<std::string> routing_keys;
    std::string dead_letters_of;
    std::int64_t max_attempts = queue_options().max_attempts;
};

child_options child_for_message(const run_arguments& args, const message& item)
{
    child_options child;
    child.command = args.command;
    child.input = std::string(item.payload());
    child.environment = variables_of(item.headers());
    child.environment.push_back("SKEIN_GROUP=" + std::string(item.group()));
    child.environment.push_back("SKEIN_MESSAGE=" + std::to_string(item.seq()));
    child.environment.push_back(key_variable("SKEIN_ROUTING_KEY", item.routing_key()));
    return child;
}

/// A worker may start before the first message, so a mistyped prefix gets only a warning.
asio::awaitable<void> warn_if_new_transport(skein::database db, std::string prefix)
{
    try {
        const inventory snapshot = co_await db.inspect();
        if (!snapshot.transports.contains(prefix)) {
            print_error("warning: there is no transport '" + prefix + "' yet");
        }
    } catch (const error&) { // NOLINT(bugprone-empty-catch): the worker reports or outlasts it
    }
}

asio::awaitable<exit_code> work_on_groups(session ctx, group_work_arguments args)
{
    require_program(args.runs.command.front());
    const service_manager manager;
    const on_outage policy = args.runs.until_empty ? on_outage::fail : manager.start_policy();
    const skein::database db = co_await ctx.open(intent::change, policy);
    auto options = options_of<message_worker_options>(args.runs);
    options.min_priority = args.min_priority;
    if (!args.routing_keys.empty()) {
        options.routing.keys = args.routing_keys;
    }
    if (!args.dead_letters_of.empty()) {
        options.failures = {.destination = to_dead_letters{args.dead_letters_of},
                            .max_attempts = args.max_attempts};
    }
    const command_handler<message> handler(args.runs.later,
                                           std::bind_front(child_for_message, args.runs));
    const skein::transport transport = db.transport({.prefix = args.transport});
    co_await warn_if_new_transport(db, args.transport);
    co_await manager.report_ready(db);
    co_await work_with(transport, handler, options, args.runs.until_empty);
    co_return exit_code::done;
}

} // namespace

void add_work(const command_group& program)
{
    const auto args = std::make_shared<work_arguments>();
    CLI::App& command = program.add("work", "Run a command for each job of a queue", args, work);
    command.group("Jobs");
    command.add_option("QUEUE", args->queue, "The queue")->required();
    add_run_options(command, args->runs);
    command.add_flag("-t,--text", args->is_text,
                     "If the payload is a JSON string, pass it as plain text");
    command.add_flag("--result", args->keeps_result,
                     "Keep what the command prints as the job's result");
    command.footer(
        R"(The exit code of the command decides: 0 means done; 75 means try again later, without
counting the attempt; any other is a failure. The job is then tried again until its
attempts are used up, and becomes a dead letter with the end of the error output.

A command that skein interrupts is not done, whatever its exit code. Processes that a
command leaves behind get SIGTERM, and SIGKILL 3 s later, before its job ends.

--until-empty waits for due jobs that a rate or a concurrency limit keeps back. It does
not wait for delays, retries, suspended jobs, a pause, or the jobs of other workers.

The command gets these variables: SKEIN_JOB_ID, SKEIN_ATTEMPT, SKEIN_MAX_ATTEMPTS,
SKEIN_QUEUE, SKEIN_UNIQUE_KEY, SKEIN_CONCURRENCY_KEY, SKEIN_DB, and SKEIN_HEADER_name
for each header. The job of a schedule also has SKEIN_OCCURRENCE, the time that it is
for, as in 2027-01-09T03:00:00Z.)");
}

void add_group_work(const command_group& group)
{
    const auto args = std::make_shared<group_work_arguments>();
    CLI::App& command =
        group.add("work", "Run a command for each message, those of one group in their order", args,
                  work_on_groups);
    add_run_options(command, args->runs);
    command.add_option("--transport", args->transport,
                       "The table prefix of the transport (default: harel)");
    command.add_option("--min-priority", args->min_priority,
                       "Only groups with this priority or a higher one");
    command.add_option("--routing-key", args->routing_keys,
                       "Only groups with this key; can be repeated");
    command.add_option("--dead-queue", args->dead_letters_of,
                       "After its last attempt, turn a message into a dead letter of this queue");
    command
        .add_option("--attempts", args->max_attempts,
                    "With --dead-queue: how many times a message is tried (default: 10)")
        ->type_name("COUNT")
        ->needs("--dead-queue");
    command.footer(
        R"(The exit code of the command decides: 0 means done; 75 means try again later; any other
is a failure. A message that has failed is tried again, and its group waits for it. With
--dead-queue, its group continues after the last attempt.

--until-empty waits for the messages behind one that another worker has. It does not
wait for a group whose first message is parked.

The command gets these variables: SKEIN_GROUP, SKEIN_MESSAGE, which is the number of
the message, SKEIN_ROUTING_KEY, SKEIN_DB, and SKEIN_HEADER_name for each header.)");
}

} // namespace skein::command
