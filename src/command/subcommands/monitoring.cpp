// check, metrics, workers and why: what a monitor and an engineer on call ask.

#include "command/format/jobs.hpp"
#include "command/format/remedies.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/format.hpp"
#include "text/metrics.hpp"
#include "text/workers.hpp"

#include <skein/database.hpp>

#include <algorithm>
#include <array>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::command {

namespace {

struct check_arguments {
    check_options thresholds;
    bool is_repairing = false;
};

void print_finding(const output& out, const finding& problem)
{
    const std::string name(text::name_of(problem.level));
    if (out.is_json()) {
        out.print(json_object()
                      .add("severity", name)
                      .add("what", problem.what)
                      .add("advice", problem.advice)
                      .add("kind", to_string(problem.kind))
                      .add("subject", text::name_of(problem.subject))
                      .add("name", problem.name));
        return;
    }
    constexpr std::array colours{colour::dim, colour::yellow, colour::red};
    const colour tint = colours.at(static_cast<std::size_t>(problem.level));
    const std::string remedy = remedy_for(problem);
    std::string ending = remedy.empty() ? "." : ": " + remedy;
    if (problem.job) {
        ending += " See: skein why " + std::to_string(*problem.job);
    }
    out.print(out.paint(tint, name + ':') + ' ' + without_controls(problem.what) +
              ".\n    To do: " + without_controls(problem.advice + ending));
}

/// Repairs groups that another program has left without their row, what is left of deleted jobs,
/// times in the future, and jobs that have expired or lost their last lease.
asio::awaitable<void> repair_all(session ctx, skein::database db)
{
    const inventory snapshot = co_await db.inspect();
    for (const auto& [prefix, counts] : snapshot.transports) {
        const skein::transport transport = db.transport({.prefix = prefix});
        const std::size_t repaired = co_await transport.repair();
        if (!ctx.out.is_json() && repaired != 0) {
            ctx.out.print("repaired " + std::to_string(repaired) + " groups of the transport '" +
                          prefix + "'");
        }
    }
    const std::size_t references = co_await db.repair_queues();
    if (!ctx.out.is_json() && references != 0) {
        ctx.out.print("repaired " + std::to_string(references) + " references to deleted jobs");
    }
    const std::size_t times = co_await db.repair_future_times();
    if (!ctx.out.is_json() && times != 0) {
        ctx.out.print("moved " + std::to_string(times) +
                      " leases, delays and schedules from the future to now");
    }
    for (const auto& [name, counts] : snapshot.queues) {
        const std::optional<skein::queue> queue = listed_queue(db, name);
        if (!queue) {
            continue;
        }
        const std::size_t swept = co_await queue->sweep_expired();
        if (!ctx.out.is_json() && swept != 0) {
            ctx.out.print("moved " + std::to_string(swept) + " jobs of '" + without_controls(name) +
                          "' to the dead letters; they could never have run again");
        }
    }
}

exit_code code_of(const finding& problem)
{
    if (problem.level == log_level::error) {
        const bool is_unusable =
            problem.subject == finding_subject::database && problem.kind != finding_kind::disk_full;
        return is_unusable ? exit_code::unusable : exit_code::critical;
    }
    return problem.level == log_level::warning ? exit_code::nothing : exit_code::done;
}

asio::awaitable<exit_code> check(session ctx, check_arguments args)
{
    std::vector<finding> findings;
    try {
        if (args.is_repairing) {
            const skein::database writable = co_await ctx.open(intent::change);
            co_await repair_all(ctx, writable);
        }
        // Missing or damaged tables are findings here.
        const skein::database db = ctx.connect(intent::read);
        findings = co_await db.check(args.thresholds);
    } catch (const error&) {
        const exit_code code = report(std::current_exception());
        if (code == exit_code::later) {
            print_error("the check got no answer, so the state of the database is unknown");
        }
        co_return std::min(code, exit_code::unusable); // monitors know no code above 3
    }
    auto worst = exit_code::done;
    for (const finding& problem : findings) {
        print_finding(ctx.out, problem);
        worst = std::max(worst, code_of(problem));
    }
    if (findings.empty() && !ctx.out.is_json()) {
        ctx.out.print("all is well");
    }
    co_return worst;
}

asio::awaitable<exit_code> print_metrics(session ctx, check_options thresholds)
{
    if (ctx.out.is_json()) {
        throw failure(
            exit_code::misuse,
            "--json: metrics have only the text format of Prometheus; see `skein stats --json`");
    }
    const skein::database db = co_await ctx.open(intent::read);
    const std::vector<finding> findings = co_await db.check(thresholds);
    const inventory contents = co_await db.inspect();
    const std::string metrics = text::metrics_writer::format(contents, findings);
    ctx.out.write_stored(metrics);
    co_return exit_code::done;
}

json_object worker_object(const worker_info& worker)
{
    std::vector<std::int64_t> jobs(worker.jobs.size());
    std::ranges::transform(worker.jobs, jobs.begin(), &job_info::id);
    return json_object()
        .add("name", worker.name)
        .add("state", text::state_of(worker))
        .add("host", worker.host)
        .add("pid", worker.pid)
        .add("version", worker.version)
        .add("queues", worker.queues)
        .add("transport", worker.transport)
        .add("slots", worker.slots)
        .add("busy_slots", worker.busy_slots)
        .add("started_at", json_time(worker.started_at))
        .add("last_heartbeat_at", json_time(worker.last_heartbeat))
        .add("finished", worker.finished)
        .add("failed", worker.failed)
        .add("jobs", jobs)
        .add("hung_handlers", worker.hung_handlers)
        .add("outage", worker.outage);
}

std::vector<cell> worker_cells(const worker_info& worker)
{
    std::string sources = worker.transport ? "transport " + *worker.transport : "";
    for (const std::string& queue : worker.queues) {
        sources.append(sources.empty() ? "" : ",").append(queue);
    }
    std::string jobs;
    for (const job_info& job : worker.jobs) {
        jobs.append(jobs.empty() ? "" : " ").append(std::to_string(job.id));
    }
    if (!worker.hung_handlers.empty()) {
        jobs.append(jobs.empty() ? "" : " ")
            .append("(hung: " + text::hung_handlers_of(worker) + ')');
    }
    if (worker.outage) {
        jobs.append(jobs.empty() ? "" : " ").append("(outage: " + *worker.outage + ')');
    }
    const std::string process = worker.host + ':' + std::to_string(worker.pid);
    return {worker.name == process ? process : worker.name + " (" + process + ')',
            {text::state_of(worker), worker.is_alive ? colour::plain : colour::red},
            sources,
            std::to_string(worker.busy_slots) + '/' + std::to_string(worker.slots),
            grouped(static_cast<std::size_t>(worker.finished)),
            grouped(static_cast<std::size_t>(worker.failed)),
            distance(worker.started_at),
            distance(worker.last_heartbeat),
            worker.version,
            jobs};
}

asio::awaitable<exit_code> list_workers(session ctx)
{
    const skein::database db = co_await ctx.open(intent::read);
    const std::vector<worker_info> workers = co_await db.workers();
    if (workers.empty()) {
        throw failure(exit_code::nothing, "no worker is registered");
    }
    table rows({{"WORKER"},
                {"STATE"},
                {"QUEUES"},
                {"SLOTS", true},
                {"FINISHED", true},
                {"FAILED", true},
                {"STARTED"},
                {"HEARTBEAT"},
                {"VERSION"},
                {"JOBS"}});
    for (const worker_info& worker : workers) {
        if (ctx.out.is_json()) {
            ctx.out.print(worker_object(worker));
        } else {
            rows.add(worker_cells(worker));
        }
    }
    if (!rows.empty()) {
        ctx.out.print(rows);
    }
    co_return exit_code::done;
}

struct why_arguments {
    std::int64_t id = 0;
};

void print_reasons(const output& out, std::int64_t id, const job_explanation& explanation,
                   const workflow_info& workflow)
{
    const std::optional<job_info>& job = explanation.job;
    const std::string place = job ? " of '" + without_controls(job->queue) + '\'' : "";
    out.print(out.paint(colour::bold, "job " + std::to_string(id) + place + ':'));
    for (const job_reason& reason : explanation.reasons) {
        out.print("  " + without_controls(reason.what) + '.');
        const std::string remedy = job ? remedy_for(reason, *job, workflow) : "";
        if (!reason.advice.empty()) {
            out.print("    To do: " +
                      without_controls(reason.advice + (remedy.empty() ? "." : ": " + remedy)));
        }
    }
}

json_object explanation_object(std::int64_t id, const job_explanation& explanation)
{
    nlohmann::ordered_json reasons = nlohmann::ordered_json::array();
    for (const job_reason& reason : explanation.reasons) {
        reasons.push_back({{"kind", to_string(reason.kind)},
                           {"what", reason.what},
                           {"advice", reason.advice},
                           {"blocking_jobs", reason.blocking_jobs}});
    }
    json_object object =
        explanation.job ? object_of(*explanation.job) : json_object().add("id", id);
    return object.add("reasons", reasons);
}

asio::awaitable<exit_code> explain(session ctx, why_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const job_explanation explanation = co_await db.explain_job(args.id);
    if (ctx.out.is_json()) {
        ctx.out.print(explanation_object(args.id, explanation));
    } else {
        const workflow_info workflow = co_await db.find_workflow(args.id);
        print_reasons(ctx.out, args.id, explanation, workflow);
    }
    const bool has_existed =
        explanation.job || explanation.reasons.front().kind != reason_kind::unknown;
    co_return has_existed ? exit_code::done : exit_code::nothing;
}

} // namespace

void add_thresholds(CLI::App& command, check_options& thresholds)
{
    add_duration(command, "--max-age", thresholds.max_job_age,
                 "How long a job or message may wait (default: 10min), or a tenth of that if its "
                 "registered workers are gone");
    add_duration(command, "--max-lag", thresholds.max_consumer_lag,
                 "How far a consumer may be behind (default: 10min)");
    add_duration(command, "--max-overdue", thresholds.max_schedule_delay,
                 "How long a schedule may be overdue (default: 1min)");
    command.add_option("--max-dead", thresholds.max_dead_letters,
                       "How many dead letters a queue may have (default: 100)");
}

void add_check(const command_group& program)
{
    const auto args = std::make_shared<check_arguments>();
    CLI::App& command =
        program.add("check", "Look for problems, and say how to fix them", args, check);
    command.group("Database");
    command.add_flag("--repair", args->is_repairing,
                     "First repair groups and queues that lack rows, dead-letter expired jobs, and "
                     "let leases and delays from the future begin now; the clock must be right");
    add_thresholds(command, args->thresholds);
    command.footer(
        R"text(A value above its threshold is a warning, and ten times as much is an error. The
worst finding comes first. The exit code is that of a Nagios plugin: 0 if all is
well, 1 after a warning, 2 after an error, and 3 if the database is damaged or
cannot be read. With --json, each finding has the members severity (note,
warning or error), what, advice, kind, subject and name.)text");
}

void add_metrics(const command_group& program)
{
    const auto thresholds = std::make_shared<check_options>();
    CLI::App& command = program.add("metrics", "Print metrics in the text format of Prometheus",
                                    thresholds, print_metrics);
    command.group("Database");
    add_thresholds(command, *thresholds);
}

void add_workers(const command_group& program)
{
    CLI::App& command =
        program.add("workers", "List the workers of all processes, with their jobs", list_workers);
    command.group("Database");
    command.footer(
        R"text(A worker counts as dead after 90 s without a heartbeat, and is removed after an
hour.)text");
}

void add_why(const command_group& program)
{
    const auto args = std::make_shared<why_arguments>();
    CLI::App& command =
        program.add("why", "Say why a job does not run, and what would change that", args, explain);
    command.group("Jobs");
    command.add_option("ID", args->id, "The job, in any queue")->required();
    command.footer(
        R"text(With --json, it prints the job as `jobs` does, with a list `reasons` whose
entries have the members kind, what, advice and blocking_jobs.)text");
}

} // namespace skein::command
