#pragma once

#include "text/states.hpp"
#include "web/pages/page.hpp"

#include <skein/dead_letters.hpp>
#include <skein/job_filter.hpp>

#include <span>
#include <string_view>

namespace skein::web {

/// A button that acts on jobs.
struct job_command {
    std::string_view name;
    std::string_view text;       ///< of its button
    std::string_view phrase;     ///< of its question, with % for the jobs
    std::string_view done;       ///< "3 cancelled"
    std::string_view states;     ///< where it applies; a leading space adds "All live"
    bool is_destructive = false; ///< it is then red, and always asks

    /// `state`: the name of a state, or empty for the list of all live jobs.
    [[nodiscard]] bool applies_to(std::string_view state) const;

    /// Says what has become of the jobs that it has not changed: "had changed meanwhile".
    [[nodiscard]] std::string describe_rest() const;

    /// Says what it does with the values of a form: "Set the priority of 3 jobs to 5".
    [[nodiscard]] std::string describe(const std::string& jobs, const form& fields) const;
};

/// Returns the state that the field `state` names; null if that field is missing or empty.
///
/// Throws: `errc::invalid_argument` for an unknown name.
[[nodiscard]] const text::counted_state* requested_state(const form& query);

/// Returns the commands for jobs in a state; an empty one stands for all live jobs.
[[nodiscard]] std::vector<job_command> commands_for(std::string_view state);

/// Finds a command by name; null if there is none.
[[nodiscard]] const job_command* find_command(std::string_view name);

/// Returns what a command does, with the values that the form gives.
[[nodiscard]] job_action action_of(const job_command& command, const skein::queue& queue,
                                   const form& fields);

/// Returns what a command does with all jobs that a queue's page asks for. It is empty if the
/// library has no bulk operation for that command.
[[nodiscard]] bulk_action bulk_action_of(const job_command& command, const context_ptr& ctx,
                                         counted_ids among);

/// Finds out what a command would destroy besides these jobs. `ids` must outlive the operation.
[[nodiscard]] asio::awaitable<removal_effects>
effects_of(const job_command* command, skein::database db, std::span<const std::int64_t> ids);

/// Returns a warning if the form moves jobs out of a paused key, into a queue where they will run.
/// Otherwise it is empty. `ids` must outlive the operation.
[[nodiscard]] asio::awaitable<markup> lifted_pause_warning(context_ptr ctx, skein::queue source,
                                                           std::span<const std::int64_t> ids);

/// Names a job in a form. Its id is not enough, because a restored database may issue that again.
[[nodiscard]] std::string identity_of(const job_info& job);

/// Returns the id in the result of `identity_of`, or in a plain number. Throws
/// `errc::invalid_argument` for other texts.
[[nodiscard]] std::int64_t id_in(std::string_view identity);

/// Throws `outdated_form` if a form names another job of the same id.
void require_same_job(std::string_view identity, const job_info& job);

[[nodiscard]] bool has_lapsed(const job_info& job);
[[nodiscard]] markup state_badge(const job_info& job);

/// Says what a suspended job waits for, or what holds a held one. It is empty in other states.
[[nodiscard]] markup obstacle_line(const job_info& job);

/// Returns the beginning and the end of the latest error of a job, for a list. It may be empty.
[[nodiscard]] markup error_line(const job_info& job);

/// Lists the jobs that a queue's page asks for: by state and filters.
///
/// `order`: for dead letters.
[[nodiscard]] asio::awaitable<list_page<job_info>> find_jobs(context_ptr ctx, list_options options,
                                                             dead_letter_order order,
                                                             counted_ids among = nullptr);

/// Returns the ids of all jobs that a queue's page asks for.
[[nodiscard]] asio::awaitable<std::vector<std::int64_t>> find_job_ids(context_ptr ctx);

/// Throws `errc::invalid_argument` for a condition that the page would ignore, which would select
/// more jobs than the viewer expects.
void require_known_conditions(const page_context& ctx);

/// Lists the conditions that are set, for the confirmation of "all that match".
[[nodiscard]] asio::awaitable<markup> list_conditions(context_ptr ctx);

/// Returns the query for a queue's tab. It keeps the filters of this page that apply to that state.
[[nodiscard]] form filter_for_state(const page_context& ctx, std::string_view state);

/// Returns the form with the filters of a queue's page.
[[nodiscard]] markup filter_form(const page_context& ctx);

} // namespace skein::web
