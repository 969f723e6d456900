#pragma once

#include "command/format/jobs.hpp"
#include "command/session.hpp"

#include <skein/job_filter.hpp>

#include <CLI/App.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// How commands select jobs, check them before anything is written, and ask about them.

namespace skein::command {

/// Conditions on the jobs of a queue.
struct job_conditions {
    std::optional<std::string> state;
    std::optional<std::string> kind;
    std::optional<std::string> payload;
    std::optional<std::string> unique_key;
    std::optional<std::string> concurrency_key;
    std::optional<std::int64_t> min_priority;
    std::optional<clamped_time> created_before;
    std::optional<clamped_time> created_since;
    std::optional<clamped_time> due_before;
    bool is_retrying = false;

    /// Returns the conditions as views, valid as long as this object. The state must be a live one.
    [[nodiscard]] job_filter filter() const;

    friend bool operator==(const job_conditions&, const job_conditions&) = default;
};

enum class accepted_states { live, all };

void add_state(CLI::App& command, std::optional<std::string>& state, accepted_states states);
void add_conditions(CLI::App& command, job_conditions& conditions, accepted_states states);

/// What a command applies to: some ids, or a queue with conditions or `--all`.
struct selection_arguments {
    std::vector<std::int64_t> ids;
    std::optional<std::string> queue;
    bool is_all = false;
    bool is_dry_run = false;
    bool is_confirmed = false;

    /// Throws `failure` unless the jobs are selected in exactly one way.
    void require_one_way(bool has_conditions) const;

    [[nodiscard]] bool needs_preview() const { return is_dry_run || !is_confirmed; }

    /// Returns "3 jobs" or "3 jobs of 'mail'".
    [[nodiscard]] std::string describe(std::size_t count, std::string_view noun) const;
};

/// Lists the live jobs of the selected queue. The result refers to its arguments.
[[nodiscard]] page_reader live_job_reader(const skein::database& db,
                                          const selection_arguments& selection,
                                          const job_conditions& conditions);

/// Whether a worker holds the job.
[[nodiscard]] bool is_running(const job_info& job);

/// Adds the ids, `--queue`, `--all`, `--dry-run` and `--yes`.
void add_selection(CLI::App& command, selection_arguments& selection, const std::string& plural);

/// Adds `--set-payload`, whose value is checked before any question is asked.
void add_new_payload(CLI::App& command, std::optional<std::string>& payload);

/// Opens the database, read-only for a dry run, and warns of a queue that may be mistyped.
[[nodiscard]] asio::awaitable<skein::database> open_for(session ctx, selection_arguments selection);

/// Which jobs a command accepts.
struct job_rule {
    /// Returns why the job is refused, and what to do instead; empty if it is accepted. The words
    /// follow "job 7 ". Without a function, all stored jobs are accepted.
    std::function<std::string(const job_info&)> objection = {};
    /// Decides, by its outcome, whether a job that is no longer stored is skipped without an error.
    bool (*tolerates)(job_outcome) = nullptr;
    /// Other programs may leave a live job and a dead letter with the same id.
    bool prefers_dead_letter = false;
};

struct selected_jobs {
    std::vector<std::int64_t> ids; ///< of all of them, in ascending order
    std::vector<job_info> named;   ///< empty if a queue was given
};

/// Completes the filter of a bulk operation. If the jobs were counted for a question, the answer
/// applies only to those, and not to others that match by now. The result refers to `jobs`.
template <class Filter>
[[nodiscard]] Filter restricted(Filter filter, const selection_arguments& selection,
                                const std::optional<selected_jobs>& jobs)
{
    filter.all = selection.is_all && !jobs;
    if (jobs) {
        filter.ids = jobs->ids;
    }
    return filter;
}

/// Finds jobs by their ids, in the order of those, and each once.
///
/// Throws: `failure`, after a line for each job that is missing or refused.
[[nodiscard]] asio::awaitable<std::vector<job_info>>
find_named_jobs(skein::database db, std::vector<std::int64_t> ids, job_rule rule);

/// Finds the jobs with the given ids, or else those that `read` lists and the rule accepts. A dry
/// run prints them. Throws as `find_named_jobs` does.
///
/// `visit`: if given, is called for each job.
[[nodiscard]] asio::awaitable<selected_jobs>
select_jobs(output out, skein::database db, selection_arguments selection, job_rule rule,
            page_reader read, std::function<void(const job_info&)> visit);

/// Prints "3 jobs would be cancelled", and what else would be lost, on standard error.
[[nodiscard]] exit_code end_dry_run(std::size_t count, std::string_view noun,
                                    std::string_view outcome, const std::string& losses);

/// Asks the question, followed by a sentence on what else would be lost. Throws as `confirm`.
[[nodiscard]] asio::awaitable<void> confirm_losses(const std::string& question,
                                                   const std::string& losses);

/// Returns false if the job does not allow the action.
using job_action = std::function<asio::awaitable<bool>(const job_info&)>;

/// Applies an action to each job, and names those that have changed since they were checked.
///
/// `refusal`: what to say of such a job. The words follow "job 7 ".
/// Returns: to how many jobs it has applied.
[[nodiscard]] asio::awaitable<std::size_t> apply_to_each(std::vector<job_info> jobs,
                                                         job_action action, std::string refusal);

/// Calls `apply_to_each`, and prints "3 cancelled". Returns `exit_code::done` if no job was left
/// out.
[[nodiscard]] asio::awaitable<exit_code> apply_and_report(output out, std::vector<job_info> jobs,
                                                          job_action action,
                                                          std::string_view outcome);

} // namespace skein::command
