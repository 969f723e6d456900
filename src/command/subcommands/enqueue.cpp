// enqueue and result: add jobs, and get their outcome.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/payloads.hpp"
#include "command/subcommands.hpp"
#include "text/format.hpp"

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
    options.headers = args.headers.empty() ? nullptr : &args.headers;
    options.after = args.after;
    options.even_if_failed = args.even_if_failed;
    return options;
}

asio::awaitable<std::vector<sent_payload>>
enqueue_batch(skein::queue queue, std::shared_ptr<const enqueue_arguments> args,
              std::vector<std::string> payloads)
{
    std::vector<new_job> jobs;
    for (const std::string& payload : payloads) {
        enqueue_options options = options_of(*args);
        if (args->has_unique_payload) {
            options.unique.key = payload;
        }
        jobs.emplace_back(payload, options);
    }
    const std::vector<enqueued_job> enqueued = co_await queue.enqueue_many(jobs);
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
    const skein::database db = ctx.open(intent::add);
    const auto shared_args = std::make_shared<const enqueue_arguments>(args);
    const payload_sender send = [queue = db.queue(args.queue),
                                 shared_args](const std::vector<std::string>& payloads) {
        return enqueue_batch(queue, shared_args, payloads);
    };
    const exit_code code = co_await send_payloads(ctx, args.payloads, send);
    co_return code;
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
    const skein::database db = command.open(intent::read);
    try {
        std::optional<job_end> end =
            co_await db.results().wait_within(arguments.timeout, arguments.id);
        co_return end;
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
    const skein::database writable = command.open(intent::change);
    std::optional<job_end> end =
        co_await writable.results().wait_within(arguments.timeout, arguments.id);
    co_return end;
}

asio::awaitable<exit_code> print_result(session ctx, result_arguments args)
{
    const std::optional<job_end> end = co_await find_end(ctx, args);
    if (!end) {
        throw failure(exit_code::nothing, "job " + std::to_string(args.id) +
                                              " has not ended. To wait for it: --wait forever");
    }
    print_end(ctx.out, args.id, *end);
    co_return end->outcome == job_outcome::finished ? exit_code::done : exit_code::nothing;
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
    add_time(command, "--at", args->due.moment, "When the job is due");
    add_duration(command, "--expires", args->expires_in,
                 "After this long, an unclaimed job without steps becomes a dead letter");
    command.add_option("--priority", args->priority,
                       "Jobs with a higher priority are claimed first (default: 0)");
    command.add_option("--attempts", args->max_attempts,
                       "How many times the job is tried (default: 10)");
    command.add_option("--unique", args->unique_key,
                       "Add nothing while another job with this key is pending or scheduled");
    command.add_flag("--unique-payload", args->has_unique_payload,
                     "Add nothing while another job with the same payload is pending or scheduled");
    command.add_flag("--while-processing", args->is_unique_while_processing,
                     "Keep the unique key taken while the job is processing");
    add_duration(command, "--unique-for", args->unique_for,
                 "Keep the unique key taken for at least this long");
    command.add_option("--concurrency-key", args->concurrency_key,
                       "Limit how many jobs with this key are processed at once");
    command.add_option("--concurrency-limit", args->limit,
                       "The limit of that concurrency key (default: 1)");
    CLI::Option* const after =
        command
            .add_option("--after", args->after,
                        "Hold the new job until the job with this id has finished; can be repeated")
            ->type_name("ID")
            ->expected(1)
            ->allow_extra_args(false)
            ->take_all();
    command
        .add_flag("--even-if-failed", args->even_if_failed,
                  "With --after: run the new job even if those jobs have failed")
        ->needs(after);
    add_headers(command, args->headers);
    command.footer(
        R"text(Prints the id of each job that is given as an argument. For lines of standard
input it prints nothing, except with --json.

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
}

} // namespace skein::command
