// enqueue and result: add jobs, and get their outcome.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/payloads.hpp"
#include "command/subcommands.hpp"
#include "text/format.hpp"

#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/co_spawn.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace skein::command {

namespace {

struct enqueue_arguments {
    std::string queue;
    payload_options payloads;
    due_arguments due;
    std::optional<duration> expires_in;
    std::int64_t priority = 0;
    std::optional<std::int64_t> max_attempts;
    std::optional<std::string> unique_key;
    bool has_unique_payload = false;
    std::optional<duration> unique_for;
    bool is_unique_while_processing = false;
    std::optional<std::string> concurrency_key;
    std::int64_t limit = 1;
    skein::headers headers;
    std::vector<std::int64_t> after;
    bool even_if_failed = false;
};

/// The result holds views into `args`.
enqueue_options options_of(const enqueue_arguments& args)
{
    enqueue_options options;
    options.due = args.due.time();
    options.expires_in = args.expires_in;
    options.priority = args.priority;
    options.max_attempts = args.max_attempts;
    options.unique.key = args.unique_key;
    options.unique.period = args.unique_for;
    options.unique.holds_while_running = args.is_unique_while_processing;
    options.concurrency.key = args.concurrency_key;
    options.concurrency.limit = args.limit;
    options.headers = args.headers;
    options.after = args.after;
    options.even_if_failed = args.even_if_failed;
    return options;
}

/// Waits for room for at most `limit`. Then it cancels the wait, and tries once more in a
/// transaction, which fails instead of waiting. An enqueue that has begun ignores the cancellation.
asio::awaitable<std::vector<enqueued_job>>
enqueue_within(duration limit, skein::database db, skein::queue queue, std::vector<new_job> jobs)
{
    // The margin lets a locked or unreachable database report its own timeout first.
    constexpr std::chrono::milliseconds margin{250};
    const duration wait = std::min<duration>(limit, std::chrono::years{100});
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const asio::cancellation_state caller = co_await asio::this_coro::cancellation_state;
    const auto stop = std::make_shared<asio::cancellation_signal>();
    const auto cancel = [weak = std::weak_ptr(stop)](auto /*cause*/) {
        if (const auto signal = weak.lock()) {
            signal->emit(asio::cancellation_type::terminal);
        }
    };
    asio::steady_timer timer(executor,
                             std::chrono::duration_cast<std::chrono::milliseconds>(wait) + margin);
    timer.async_wait(cancel);
    caller.slot().assign(cancel);
    std::vector<enqueued_job> enqueued;
    try {
        auto attempt =
            asio::co_spawn(executor, queue.enqueue_many(jobs),
                           asio::bind_cancellation_slot(stop->slot(), asio::use_awaitable));
        co_return co_await std::move(attempt);
    } catch (const std::system_error& end) {
        if (end.code() != asio::error::operation_aborted) {
            throw;
        }
    }
    const auto last_try = [&](transaction& tx) { enqueued = queue.enqueue_many(tx, jobs); };
    co_await db.transaction(last_try);
    co_return enqueued;
}

asio::awaitable<std::vector<sent_payload>>
enqueue_batch(skein::database db, std::shared_ptr<const enqueue_arguments> args,
              std::vector<std::string> payloads, duration timeout)
{
    std::vector<new_job> jobs;
    for (const std::string& payload : payloads) {
        enqueue_options options = options_of(*args);
        if (args->has_unique_payload) {
            options.unique.key = payload;
        }
        jobs.emplace_back(payload, options);
    }
    // If several lines do not fit at once, the caller sends them one by one, and each may wait.
    const bool is_divisible = args->payloads.values.empty() && jobs.size() > 1;
    auto attempt = enqueue_within(is_divisible ? duration::zero() : timeout, db,
                                  db.queue(args->queue), std::move(jobs));
    const std::vector<enqueued_job> enqueued = co_await std::move(attempt);
    std::vector<sent_payload> sent;
    for (const enqueued_job& job : enqueued) {
        json_object object;
        object.add("id", job.id).add("outcome", to_string(job.outcome));
        sent.push_back({std::to_string(job.id), std::move(object)});
    }
    co_return sent;
}

asio::awaitable<exit_code> enqueue(session ctx, enqueue_arguments args)
{
    if ((args.unique_for || args.is_unique_while_processing) && !args.unique_key &&
        !args.has_unique_payload) {
        throw failure(exit_code::misuse, "--unique-for and --while-processing require --unique-key "
                                         "or --unique-payload");
    }
    const auto shared_args = std::make_shared<const enqueue_arguments>(args);
    const payload_sender send =
        [shared_args, timeout = ctx.timeout()](const skein::database& db,
                                               const std::vector<std::string>& payloads) {
            return enqueue_batch(db, shared_args, payloads, timeout);
        };
    co_return co_await send_payloads(ctx, args.payloads, send);
}

struct result_arguments {
    std::int64_t id = 0;
    duration timeout{0};
};

void print_end(const output& out, std::int64_t id, const job_end& end)
{
    const std::string outcome(text::name_of(end.outcome));
    if (out.is_json()) {
        json_object object;
        object.add("id", id).add("outcome", outcome);
        if (end.died_at) {
            object.add("error", end.last_error);
        }
        if (end.result) {
            object.add_json("result", *end.result);
        }
        out.print(object);
    } else if (end.result) {
        out.write_stored(end.value<std::string>() + '\n');
    } else if (end.outcome != job_outcome::finished) {
        const std::string reason = end.died_at ? ": " + end.last_error.value_or("") : "";
        print_error("job " + std::to_string(id) + " is " + outcome + reason);
    }
}

/// Waits for the end of a job, read-only if possible. A job that has expired or has lost its last
/// lease must first become a dead letter, so the database is then reopened for writing.
asio::awaitable<std::optional<job_end>> find_end(session command, result_arguments arguments)
{
    const skein::database db = co_await command.open(intent::read);
    try {
        co_return co_await db.results().wait_within(arguments.timeout, arguments.id);
    } catch (const error& rejection) {
        if (rejection.code() != errc::storage_failure) {
            throw;
        }
    }
    const std::optional<job_info> job = co_await db.find_job(arguments.id);
    if (!job) {
        job_end none;
        none.outcome = job_outcome::unknown;
        co_return none;
    }
    const skein::database writable = co_await command.open(intent::change);
    co_return co_await writable.results().wait_within(arguments.timeout, arguments.id);
}

asio::awaitable<exit_code> print_result(session ctx, result_arguments args)
{
    const std::optional<job_end> end = co_await find_end(ctx, args);
    if (!end) {
        throw failure(exit_code::not_yet, "job " + std::to_string(args.id) +
                                              " has not ended. To wait for it: --wait forever");
    }
    print_end(ctx.out, args.id, *end);
    if (end->outcome == job_outcome::unknown || end->outcome == job_outcome::gone) {
        co_return exit_code::nothing;
    }
    co_return end->outcome == job_outcome::finished ? exit_code::done : exit_code::failed;
}

} // namespace

void add_enqueue(const command_group& program)
{
    const auto args = std::make_shared<enqueue_arguments>();
    CLI::App& command = program.add("enqueue", "Add jobs to a queue", args, enqueue);
    command.group("Jobs");
    command.add_option("QUEUE", args->queue, "The queue; it need not exist")->required();
    add_payloads(command, args->payloads);
    add_duration(command, "--delay", args->due.delay, "How long until the job is due");
    add_time(command, "--at", args->due.moment, "When the job is due").excludes("--delay");
    add_duration(command, "--expires", args->expires_in,
                 "After this long, an unclaimed job without steps becomes a dead letter");
    command.add_option("--priority", args->priority,
                       "Jobs with a higher priority are claimed first (default: 0)");
    command
        .add_option("--attempts", args->max_attempts,
                    "How many times the job is tried (default: 10)")
        ->type_name("COUNT");
    command.add_option("--unique-key", args->unique_key,
                       "Add nothing while another job with this key waits to run");
    command
        .add_flag("--unique-payload", args->has_unique_payload,
                  "Add nothing while another job with the same payload waits to run")
        ->excludes("--unique-key");
    command.add_flag("--while-processing", args->is_unique_while_processing,
                     "Keep the unique key taken while the job is processing");
    add_duration(command, "--unique-for", args->unique_for,
                 "Keep the unique key taken for at least this long");
    command.add_option("--concurrency-key", args->concurrency_key,
                       "Limit how many jobs with this key are processed at once");
    command
        .add_option("--concurrency-limit", args->limit,
                    "The limit of that concurrency key (default: 1)")
        ->type_name("COUNT")
        ->needs("--concurrency-key");
    CLI::Option* const after =
        command
            .add_option("--after", args->after,
                        "Suspend the new job until this job has finished; can be repeated")
            ->type_name("ID");
    command
        .add_flag("--even-if-failed", args->even_if_failed,
                  "With --after: run the new job even if those jobs have failed")
        ->needs(after);
    add_headers(command, args->headers);
    command.footer(
        R"text(Prints the id of each job that is given as an argument. For lines of standard
input it prints nothing, except with --json.

If the queue is full and makes producers wait, the command waits for --timeout,
and then exits with 75. Give `--timeout forever` to let the workers pace a pipe.

If a job of --after dies, expires or is cancelled, the new job becomes a dead
letter, unless --even-if-failed is given.)text");
}

void add_result(const command_group& program)
{
    const auto args = std::make_shared<result_arguments>();
    CLI::App& command = program.add(
        "result", "Print the stored result of a job; see `work --result`", args, print_result);
    command.group("Jobs");
    command.add_option("ID", args->id, "The job")->required();
    add_duration(command, "--wait", args->timeout,
                 "How long to wait for the job to end, or 'forever' (default: not at all)");
    command.footer(
        R"text(The exit code is 0 if the job has finished, 4 if it has not ended, 5 if it is dead
or was cancelled or dropped, and 1 if the job or its outcome is unknown.)text");
}

} // namespace skein::command
