#include "command/selection.hpp"

#include "command/format/values.hpp"
#include "text/partial_work.hpp"
#include "text/states.hpp"

#include <skein/dead_letters.hpp>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <set>
#include <utility>

namespace skein::command {

namespace {

std::string objection_to(const job_info& job, const job_rule& rule)
{
    const std::string words = rule.objection ? rule.objection(job) : "";
    return words.empty() ? words : "job " + std::to_string(job.id) + ' ' + words;
}

asio::awaitable<std::string> objection_to_missing(skein::database db, std::int64_t id,
                                                  job_rule rule)
{
    const job_explanation explanation = co_await db.explain_job(id);
    const job_reason& reason = explanation.reasons.front();
    if (rule.tolerates != nullptr && reason.kind == reason_kind::ended) {
        const std::optional<job_end> end = co_await db.results().wait_within(duration::zero(), id);
        if (end && rule.tolerates(end->outcome)) {
            co_return std::string();
        }
    }
    co_return "no job " + std::to_string(id) + " is stored: " + reason.what;
}

/// Passes on the accepted jobs of each page, and says how many others there were.
asio::awaitable<void> read_accepted_jobs(page_reader read, job_rule rule,
                                         std::function<void(std::vector<job_info>)> take)
{
    list_options options{.limit = 20'000}; // a server sorts the queue for each page
    std::optional<std::string> next;
    std::size_t refused_count = 0;
    std::string first_objection;
    do {
        options.after = next;
        list_page<job_info> page = co_await read(options);
        next = page.next;
        std::vector<job_info> jobs;
        for (job_info& job : page) {
            const std::string objection = objection_to(job, rule);
            if (objection.empty()) {
                jobs.push_back(std::move(job));
            } else if (++refused_count == 1) {
                first_objection = objection;
            }
        }
        take(std::move(jobs));
    } while (next);
    if (refused_count != 0) {
        print_error("skipping " + counted(refused_count, "job") +
                    (refused_count == 1 ? ": " : ". For example, ") + first_objection);
    }
}

} // namespace

job_filter job_conditions::filter() const
{
    return {.state = state ? text::find_state(*state)->live : std::nullopt,
            .unique_key = unique_key,
            .concurrency_key = concurrency_key,
            .min_priority = min_priority,
            .created_before = created_before,
            .created_since = created_since,
            .due_before = due_before,
            .payload_contains = payload,
            .kind = kind,
            .is_retrying = is_retrying};
}

page_reader live_job_reader(const skein::database& db, const selection_arguments& selection,
                            const job_conditions& conditions)
{
    return [&](const list_options& options) {
        return db.queue(selection.queue.value()).list(conditions.filter(), options);
    };
}

// Not all programs record when they claim a job, so the end of the lease counts too.
bool is_running(const job_info& job)
{
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    return job.state == job_state::processing && (job.claimed_at || job.leased_until >= now);
}

void add_state(CLI::App& command, std::optional<std::string>& state, accepted_states states)
{
    std::vector<std::string> names;
    for (const text::counted_state& entry : text::counted_states) {
        if (entry.live || states == accepted_states::all) {
            names.push_back(to_string(entry.state));
        }
    }
    command.add_option("--state", state, "Jobs in this state")->transform(one_of(names));
}

void add_conditions(CLI::App& command, job_conditions& conditions, accepted_states states)
{
    add_state(command, conditions.state, states);
    command.add_flag("--retrying", conditions.is_retrying, "Jobs with an attempt that has failed");
    command.add_option("--kind", conditions.kind, "Jobs of this kind");
    command.add_option("--payload-contains", conditions.payload,
                       "Jobs whose payload contains this text");
    command.add_option("--unique-key", conditions.unique_key, "Jobs with this unique key");
    command.add_option("--concurrency-key", conditions.concurrency_key,
                       "Jobs with this concurrency key");
    command.add_option("--min-priority", conditions.min_priority,
                       "Jobs with this priority or a higher one");
    add_time(command, "--created-before", conditions.created_before, "Jobs added before this time");
    add_time(command, "--created-since", conditions.created_since,
             "Jobs added at this time or later");
    add_time(command, "--due-before", conditions.due_before, "Jobs due before this time");
}

void selection_arguments::require_one_way(bool has_conditions) const
{
    if (int{!ids.empty()} + int{has_conditions} + int{is_all} != 1 ||
        ids.empty() != queue.has_value()) {
        throw failure(
            exit_code::misuse,
            "which jobs? Give only their ids, or --queue with either conditions or --all");
    }
}

std::string selection_arguments::describe(std::size_t count, std::string_view noun) const
{
    return counted(count, noun) + (queue ? " of '" + *queue + '\'' : "");
}

void add_selection(CLI::App& command, selection_arguments& selection, const std::string& plural)
{
    command.add_option("ID", selection.ids, "The " + plural + ", in any queues");
    command
        .add_option("--queue", selection.queue, "Instead of ids: a queue, with conditions or --all")
        ->type_name("QUEUE");
    command.add_flag("--all", selection.is_all, "All " + plural + " of the queue");
    command.add_flag("--dry-run", selection.is_dry_run, "Only list and count the matches");
    command.add_flag("--yes", selection.is_confirmed, "Do not ask for confirmation");
}

void add_new_payload(CLI::App& command, std::optional<std::string>& payload)
{
    command.add_option("--set-payload", payload, "The new payload, as JSON; stored steps are kept")
        ->check([](const std::string& json) -> std::string {
            return nlohmann::json::accept(json) ? "" : R"(expected JSON, such as '"any text"')";
        });
}

asio::awaitable<skein::database> open_for(session ctx, selection_arguments selection)
{
    const intent access = selection.is_dry_run ? intent::read : intent::change;
    skein::database db = co_await ctx.open(access);
    if (selection.queue) {
        co_await warn_if_unknown(db, *selection.queue);
    }
    co_return db;
}

asio::awaitable<std::vector<job_info>> find_named_jobs(skein::database db,
                                                       std::vector<std::int64_t> ids, job_rule rule)
{
    std::vector<job_info> jobs;
    std::vector<std::string> objections;
    std::set<std::int64_t> distinct_ids;
    for (const std::int64_t id : ids) {
        if (!distinct_ids.insert(id).second) {
            continue;
        }
        std::optional<job_info> job = co_await db.find_job(id);
        if (job && job->state != job_state::dead && rule.prefers_dead_letter) {
            const std::optional<job_info> letter =
                co_await db.queue(job->queue).dead_letters().find(id);
            job = letter.value_or(*job);
        }
        std::string objection;
        if (job) {
            objection = objection_to(*job, rule);
            jobs.push_back(std::move(*job));
        } else {
            objection = co_await objection_to_missing(db, id, rule);
        }
        if (!objection.empty()) {
            objections.push_back(objection);
        }
    }
    if (objections.empty()) {
        co_return jobs;
    }
    if (distinct_ids.size() == 1) {
        throw failure(exit_code::nothing, objections.front());
    }
    std::ranges::for_each(objections, print_error);
    throw failure(exit_code::nothing,
                  "nothing was done with any of the " + counted(distinct_ids.size(), "job"));
}

asio::awaitable<selected_jobs> select_jobs(output out, skein::database db,
                                           selection_arguments selection, job_rule rule,
                                           page_reader read,
                                           std::function<void(const job_info&)> visit)
{
    selected_jobs jobs;
    std::vector<job_info> rows;
    const std::function take = [&](std::vector<job_info> page) {
        for (const job_info& job : page) {
            jobs.ids.push_back(job.id);
            if (visit) {
                visit(job);
            }
        }
        if (selection.is_dry_run) {
            print_or_collect(out, std::move(page), rows);
        }
    };
    if (selection.queue) {
        co_await read_accepted_jobs(read, rule, take);
    } else {
        jobs.named = co_await find_named_jobs(db, selection.ids, rule);
        take(jobs.named);
    }
    print_jobs(out, rows, selection.queue ? queue_column::hidden : queue_column::shown);
    // A job that changes its state meanwhile may be listed twice.
    std::ranges::sort(jobs.ids);
    jobs.ids.erase(std::ranges::unique(jobs.ids).begin(), jobs.ids.end());
    co_return jobs;
}

exit_code end_dry_run(std::size_t count, std::string_view noun, std::string_view outcome,
                      const std::string& losses)
{
    std::cerr << counted(count, noun) << " would be " << outcome << (losses.empty() ? "" : ". ")
              << losses << '\n';
    return count == 0 && losses.empty() ? exit_code::nothing : exit_code::done;
}

asio::awaitable<void> confirm_losses(const std::string& question, const std::string& losses)
{
    return confirm(losses.empty() ? question : question + ' ' + losses + " Continue?");
}

asio::awaitable<std::size_t> apply_to_each(std::vector<job_info> jobs, job_action action,
                                           std::string refusal)
{
    std::size_t count = 0;
    for (const job_info& job : jobs) {
        const bool has_applied = co_await text::after_items(count, action(job));
        count += has_applied ? 1 : 0;
        if (!has_applied) {
            print_error("job " + std::to_string(job.id) + ' ' + refusal + ". See: skein why " +
                        std::to_string(job.id));
        }
    }
    co_return count;
}

asio::awaitable<exit_code> apply_and_report(output out, std::vector<job_info> jobs,
                                            job_action action, std::string_view outcome)
{
    const std::string refusal = "no longer allows this";
    const std::size_t count = co_await apply_to_each(jobs, action, refusal);
    static_cast<void>(out.print_count(count, outcome));
    co_return count == jobs.size() ? exit_code::done : exit_code::nothing;
}

} // namespace skein::command
