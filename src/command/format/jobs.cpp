#include "command/format/jobs.hpp"

#include "command/format/values.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/capacity.hpp"
#include "text/estimates.hpp"
#include "text/excerpt.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"
#include "text/states.hpp"
#include "text/workflows.hpp"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

namespace skein::command {

namespace {

nlohmann::ordered_json errors_of(const job_info& job)
{
    nlohmann::ordered_json errors = nlohmann::ordered_json::array();
    for (const attempt_error& error : job.errors) {
        errors.push_back(
            {{"attempt", error.attempt}, {"failed_at", text::utc(error.at)}, {"text", error.text}});
    }
    return errors;
}

nlohmann::ordered_json holds_of(const job_info& job)
{
    nlohmann::ordered_json holds = nlohmann::ordered_json::array();
    for (const job_hold& hold : job.holds) {
        holds.push_back({{"reason", to_string(hold.reason)}, {"name", hold.name}});
    }
    return holds;
}

json_object wait_object(const job_wait& wait)
{
    json_object object;
    object.add("kind", to_string(wait.kind));
    if (!wait.name.empty()) {
        object.add("name", wait.name);
    }
    return object.add("deadline_at", json_time(wait.deadline))
        .add("awaited_job", wait.awaited_job)
        .add("is_step", wait.is_step)
        .add("is_over", wait.is_over);
}

/// Returns the DETAIL column: the most useful fact about a job in its state.
std::string detail_of(const job_info& job)
{
    constexpr std::size_t widest_error = 60; // `show` has all of it
    if (job.state == job_state::processing) {
        return "by " + job.worker.value_or("?");
    }
    if (job.state == job_state::dead) {
        return distance(job.died_at) + ": " +
               without_controls(
                   text::error_excerpt(job.last_error.value_or("no reason given"), widest_error));
    }
    if (job.wait) {
        job_wait wait = *job.wait;
        wait.name = shortened(without_controls(wait.name), widest_error);
        return text::describe_wait(wait, std::chrono::system_clock::now());
    }
    if (job.state == job_state::held) {
        return shortened(without_controls(text::describe_holds(job)), widest_error);
    }
    if (!job.finished_at && !job.errors.empty()) {
        return distance(job.run_at) + ", after: " +
               without_controls(text::error_excerpt(job.errors.back().text, widest_error));
    }
    return distance(job.finished_at ? *job.finished_at : job.run_at);
}

} // namespace

json_object object_of(const job_info& job)
{
    json_object object;
    object.add("id", job.id)
        .add("queue", job.queue)
        .add("state", to_string(job.state))
        .add("priority", job.priority)
        .add("attempts", job.attempts)
        .add("max_attempts", job.max_attempts)
        .add("lapses", job.lapses)
        .add("created_at", json_time(job.created_at))
        .add("run_at", json_time(job.run_at))
        .add("expires_at", json_time(job.expires_at))
        .add("worker", job.worker)
        .add("claimed_at", json_time(job.claimed_at))
        .add("lease_ends_at", json_time(job.leased_until))
        .add("finished_at", json_time(job.finished_at))
        .add("died_at", json_time(job.died_at))
        .add("last_error", job.last_error);
    if (!job.kind.empty()) {
        object.add("kind", job.kind);
    }
    object.add("unique_key", job.unique_key).add("concurrency_key", job.concurrency_key);
    if (job.origin) {
        object.add("transport", job.origin->transport).add("group", job.origin->group);
    }
    if (!job.holds.empty()) {
        object.add("holds", holds_of(job));
    }
    if (job.wait) {
        object.add_json("wait", wait_object(*job.wait).text());
    }
    if (job.progress) {
        object.add("progress",
                   {{"fraction", job.progress->fraction}, {"text", job.progress->text}});
    }
    if (!job.errors.empty()) {
        object.add("errors", errors_of(job));
    }
    if (!job.headers.empty()) {
        object.add("headers", job.headers);
    }
    object.add_json("payload", job.payload);
    return object;
}

void add_counts(json_object& object, const queue_counts& counts)
{
    for (const text::counted_state& entry : text::counted_states) {
        object.add(to_string(entry.state), counts.*entry.count);
    }
    object.add("estimated", text::estimated_names(counts.estimated));
}

json_object describe_queue(const inventory& snapshot, const std::string& name)
{
    const queue_counts& counts = snapshot.queues.at(name);
    json_object object;
    object.add("kind", "queue")
        .add("name", name)
        .add("is_paused", snapshot.paused_queues.contains(name));
    add_counts(object, counts);
    return object.add("lapsed", counts.lapsed)
        .add("oldest_due_at", json_time(text::oldest_due(snapshot, name)))
        .add("next_due_at", json_time(counts.next_due))
        .add("bytes", text::queue_vitals(snapshot, name).payload_bytes)
        .add("fill_ratio", text::fill_ratio(snapshot, name));
}

void print_jobs(const output& out, const std::vector<job_info>& jobs, queue_column queues)
{
    if (out.is_json()) {
        std::string text;
        for (const job_info& job : jobs) {
            text += object_of(job).text() + '\n';
        }
        out.write_stored(text);
        return;
    }
    constexpr std::size_t widest_name = 30;
    const bool shows_kinds =
        std::ranges::any_of(jobs, [](const job_info& job) { return !job.kind.empty(); });
    std::vector<column> columns{
        {"ID", true}, {"STATE"}, {"ATTEMPTS", true}, {"DETAIL"}, {"PAYLOAD"}};
    if (shows_kinds) {
        columns.insert(columns.begin() + 1, column{"KIND"});
    }
    if (queues == queue_column::shown) {
        columns.insert(columns.begin() + 1, column{"QUEUE"});
    }
    table rows(std::move(columns));
    for (const job_info& job : jobs) {
        const std::string attempts =
            std::to_string(job.attempts) + '/' + std::to_string(job.max_attempts);
        std::vector<cell> cells{job.id, to_string(job.state), attempts, detail_of(job),
                                job.payload};
        if (shows_kinds) {
            cells.emplace(cells.begin() + 1, shortened(without_controls(job.kind), widest_name));
        }
        if (queues == queue_column::shown) {
            cells.emplace(cells.begin() + 1, shortened(without_controls(job.queue), widest_name));
        }
        rows.add(std::move(cells));
    }
    if (!rows.empty()) {
        out.print(rows);
    }
}

void print_or_collect(const output& out, std::vector<job_info>&& page, std::vector<job_info>& rows)
{
    constexpr std::size_t longest_in_table = 4096;
    if (out.is_json()) {
        print_jobs(out, page);
        return;
    }
    for (job_info& job : page) {
        job.payload = text::readable_json(job.payload);
        if (job.payload.size() > longest_in_table) {
            job.payload = shortened(without_controls(job.payload.substr(0, longest_in_table)),
                                    longest_in_table / 4);
            job.payload.shrink_to_fit();
        }
        rows.push_back(std::move(job));
    }
}

asio::awaitable<exit_code> print_pages(output out, std::optional<std::size_t> limit,
                                       page_reader read)
{
    constexpr std::size_t usual = 100;
    constexpr std::size_t jobs_of_a_page = 500;
    const std::size_t max_count = limit.value_or(usual);
    std::vector<job_info> rows;
    std::size_t count = 0;
    std::optional<std::string> next;
    do {
        const list_options options{std::min(max_count - count, jobs_of_a_page), next};
        list_page<job_info> page = co_await read(options);
        count += page.size();
        next = page.next;
        print_or_collect(out, std::move(page), rows);
    } while (next && count < max_count);
    print_jobs(out, rows);
    if (next && !limit) {
        std::cerr << "There may be more. Use -n to raise the limit.\n";
    }
    co_return count == 0 ? exit_code::nothing : exit_code::done;
}

void add_count(CLI::App& command, std::optional<std::size_t>& limit)
{
    command.add_option("-n", limit, "List at most this many (default: 100)")->type_name("COUNT");
}

} // namespace skein::command
