// jobs, search and show: commands that read jobs.

#include "command/format/jobs.hpp"
#include "command/format/workflows.hpp"
#include "command/selection.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/progress.hpp"
#include "text/format.hpp"
#include "text/states.hpp"

#include <skein/dead_letters.hpp>

#include <exception>
#include <iostream>
#include <memory>
#include <utility>
#include <vector>

namespace skein::command {

namespace {

struct job_list_arguments {
    std::string queue;
    job_conditions conditions;
    std::optional<std::size_t> limit;
};

asio::awaitable<list_page<job_info>> as_list_page(asio::awaitable<search_page> search)
{
    search_page page = co_await std::move(search);
    co_return static_cast<list_page<job_info>&&>(page);
}

asio::awaitable<list_page<job_info>> read_job_page(const skein::database& db,
                                                   const job_list_arguments& args,
                                                   const list_options& options)
{
    const skein::queue queue = db.queue(args.queue);
    const job_filter filter = args.conditions.filter();
    if (!args.conditions.state || filter.state) {
        return queue.list(filter, options);
    }
    const bool is_dead = args.conditions.state == to_string(job_state::dead);
    if (filter.min_priority || filter.created_before || filter.created_since || filter.due_before ||
        filter.is_retrying || (!is_dead && (filter.unique_key || filter.concurrency_key))) {
        throw failure(exit_code::misuse,
                      "only --kind and --payload-contains apply to jobs that have ended, and the "
                      "keys to dead letters. See also `skein search` and `skein dead ls`");
    }
    if (is_dead) {
        return queue.dead_letters().list({.payload_contains = filter.payload_contains,
                                          .kind = filter.kind,
                                          .unique_key = filter.unique_key,
                                          .concurrency_key = filter.concurrency_key},
                                         options);
    }
    if (!filter.kind && !filter.payload_contains) {
        return queue.list_finished(options);
    }
    job_search conditions{
        .queue = args.queue, .kind = filter.kind, .payload_contains = filter.payload_contains};
    conditions.state = job_state::finished;
    return as_list_page(db.search_jobs(conditions, options));
}

asio::awaitable<exit_code> list_queue_jobs(session ctx, job_list_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const page_reader read = [&](const list_options& options) {
        return read_job_page(db, args, options);
    };
    const exit_code code = co_await print_pages(ctx.out, args.limit, read);
    if (code == exit_code::nothing) {
        co_await warn_if_unknown(db, args.queue);
    }
    co_return code;
}

struct search_arguments {
    std::optional<std::string> text;
    std::optional<std::string> queue;
    std::optional<std::string> state;
    std::optional<std::string> kind;
    std::optional<std::string> key;
    std::optional<std::string> header;
    std::optional<std::string> error;
    std::optional<std::string> payload;
    std::optional<std::string> cursor;
    std::optional<std::size_t> limit;
};

/// The result holds views into `args`.
job_search search_of(const search_arguments& args)
{
    job_search conditions{.text = args.text,
                          .queue = args.queue,
                          .kind = args.kind,
                          .key_contains = args.key,
                          .header_contains = args.header,
                          .error_contains = args.error,
                          .payload_contains = args.payload};
    if (args.state) {
        conditions.state = text::find_state(*args.state)->state;
    }
    return conditions;
}

/// Prints the matching jobs, and on standard error how far the search has come. It does both even
/// if it is interrupted or fails.
asio::awaitable<exit_code> print_search(session ctx, search_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const job_search conditions = search_of(args);
    const std::size_t limit = args.limit.value_or(100);
    std::vector<job_info> rows;
    std::size_t found = 0;
    std::size_t searched = 0;
    std::optional<std::string> next = args.cursor;
    std::exception_ptr thrown;
    std::optional<progress> counter;
    try {
        do {
            const list_options options{.limit = limit - found, .after = next};
            search_page page = co_await db.search_jobs(conditions, options);
            found += page.size();
            searched += page.searched;
            next = page.next;
            print_or_collect(ctx.out, std::move(page), rows);
            constexpr std::size_t long_search = 100'000;
            if (searched >= long_search && !ctx.out.is_json()) {
                (counter ? *counter : counter.emplace("jobs")).reach(searched, 0);
            }
        } while (next && found < limit);
    } catch (...) {
        thrown = std::current_exception();
    }
    counter.reset();
    print_jobs(ctx.out, rows, args.queue ? queue_column::hidden : queue_column::shown);
    const std::string extent = "Searched " + text::counted(searched, "job");
    if (next && next != args.cursor) {
        std::cerr << extent + ". To search older ones, add --cursor " + *next + '\n';
    } else if (!thrown && !ctx.out.is_json()) {
        std::cerr << extent + ". None is left.\n";
    }
    if (thrown) {
        std::rethrow_exception(thrown);
    }
    co_return found == 0 ? exit_code::nothing : exit_code::done;
}

asio::awaitable<exit_code> show_jobs(session ctx, std::vector<std::int64_t> ids)
{
    const skein::database db = co_await ctx.open(intent::read);
    const job_rule any_job;
    const std::vector<job_info> jobs = co_await find_named_jobs(db, ids, any_job);
    for (const job_info& job : jobs) {
        co_await print_job(ctx.out, db, job);
    }
    co_return exit_code::done;
}

void add_queue_jobs(const command_group& program)
{
    const auto args = std::make_shared<job_list_arguments>();
    CLI::App& command = program.add("jobs", "List the jobs of a queue", args, list_queue_jobs);
    command.group("Jobs");
    command.add_option("QUEUE", args->queue, "The queue")->required();
    add_conditions(command, args->conditions, accepted_states::all);
    add_count(command, args->limit);
    command.footer("Without --state, it lists the jobs that have not ended.");
}

void add_search(const command_group& program)
{
    const auto args = std::make_shared<search_arguments>();
    CLI::App& command =
        program.add("search", "Search the jobs of all queues and states", args, print_search);
    command.group("Jobs");
    command.add_option("TEXT", args->text, "Jobs with this id, or with this text anywhere");
    command.add_option("--queue", args->queue, "Jobs of this queue")->type_name("QUEUE");
    add_state(command, args->state, accepted_states::all);
    command.add_option("--kind", args->kind, "Jobs of this kind");
    command.add_option("--payload-contains", args->payload,
                       "Jobs whose payload contains this text");
    command.add_option("--key-contains", args->key, "Jobs with a key that contains this text");
    command.add_option("--header-contains", args->header,
                       "Jobs with this text in a header's NAME=VALUE");
    command.add_option("--error-contains", args->error,
                       "Jobs with an error that contains this text");
    add_count(command, args->limit);
    command.add_option("--cursor", args->cursor, "Continue where an earlier search stopped");
    command.footer("The newest job comes first. Case matters.");
}

} // namespace

void add_job_lists(const command_group& program)
{
    add_queue_jobs(program);
    add_search(program);

    const auto ids = std::make_shared<std::vector<std::int64_t>>();
    CLI::App& command =
        program.add("show", "Print the details of jobs, with their steps", ids, show_jobs);
    command.group("Jobs");
    command.add_option("ID", *ids, "The jobs, in any queues and states")->required();
}

} // namespace skein::command
