#include "sqlite/store/workflow/dependencies.hpp"

#include "sqlite/sql/workflow/dependencies.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/queue/results.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace skein::sqlite::store {

namespace dependencies_sql = sql::workflow::dependencies;

namespace {

using named_outcome = std::pair<job_outcome, std::string_view>;

/// Any other outcome is stored as "gone".
constexpr std::array<named_outcome, 4> outcome_names{{{job_outcome::finished, "finished"},
                                                      {job_outcome::dead, "dead"},
                                                      {job_outcome::cancelled, "cancelled"},
                                                      {job_outcome::dropped, "dropped"}}};

std::optional<std::string_view> stored_outcome(std::optional<job_outcome> outcome)
{
    if (!outcome) {
        return std::nullopt;
    }
    const auto named = std::ranges::find(outcome_names, *outcome, &named_outcome::first);
    return named == outcome_names.end() ? "gone" : named->second;
}

dependency look_at_job(session& db, std::int64_t id)
{
    dependency job{id};
    if (std::optional<stored_job_end> end = find_end_of_row(db, id)) {
        job.outcome = end->outcome;
        if (end->death) {
            job.died_at = end->death->died_at.second;
            job.error = std::move(end->death->last_error);
        }
    }
    return job;
}

} // namespace

std::optional<job_outcome> parse_outcome(const std::optional<std::string>& stored)
{
    if (!stored) {
        return std::nullopt;
    }
    const auto named = std::ranges::find(outcome_names, *stored, &named_outcome::second);
    return named == outcome_names.end() ? job_outcome::gone : named->first;
}

std::vector<dependency> find_dependencies(session& db, std::optional<std::int64_t> job_id,
                                          std::span<const std::int64_t> ids)
{
    std::vector<dependency> jobs;
    jobs.reserve(ids.size());
    for (const std::int64_t id : ids) {
        auto row = job_id ? dependencies_sql::find(db, {.job_id = *job_id, .dependency_id = id})
                          : std::nullopt;
        jobs.push_back(
            row ? dependency{id, parse_outcome(row->outcome), row->died_at, std::move(row->error)}
                : look_at_job(db, id));
    }
    return jobs;
}

std::optional<std::int64_t> first_unknown_id(std::span<const dependency> jobs)
{
    const auto unknown = std::ranges::find_if(
        jobs, [](const dependency& job) { return job.outcome == job_outcome::unknown; });
    return unknown == jobs.end() ? std::nullopt : std::optional(unknown->id);
}

void add_dependencies(session& db, std::int64_t job_id, std::span<const dependency> jobs,
                      dependency_role role)
{
    install_triggers(db, optional_triggers::holds);
    install_triggers(db, optional_triggers::dependencies);
    dependencies_sql::add_side_row(db, {.job_id = job_id});
    for (const dependency& job : jobs) {
        dependencies_sql::add(db, {.job_id = job_id,
                                   .dependency_id = job.id,
                                   .is_child = role.is_child,
                                   .is_after = role.is_after,
                                   .is_required = role.is_required,
                                   .is_awaited = role.is_awaited,
                                   .outcome = stored_outcome(job.outcome),
                                   .died_at = job.died_at,
                                   .error = job.error});
    }
}

bool must_await_dependencies(session& db, std::int64_t job_id)
{
    return (dependencies_sql::has_open(db, {.job_id = job_id}) &&
            !dependencies_sql::last_deadline(db, {.job_id = job_id})) ||
           dependencies_sql::has_failure(db, {.job_id = job_id});
}

void hold_new_job(session& db, std::int64_t job_id, std::int64_t run_at, core::exact_time now)
{
    dependencies_sql::remove_from_pause(db, {.job_id = job_id});
    dependencies_sql::add_hold(
        db, {.job_id = job_id, .began_at = now.microseconds(), .run_at = run_at});
}

void apply_failed_dependencies(session& db, std::int64_t job_id)
{
    dependencies_sql::apply_failures(db, {.job_id = job_id});
}

void hold_claimed_job(session& db, const core::job_fence& fence, std::int64_t began_at,
                      std::int64_t now)
{
    if (!dependencies_sql::has_open(db, {.job_id = fence.id})) {
        release_job(db, fence, now);
        return;
    }
    dependencies_sql::add_hold(db,
                               {.job_id = fence.id, .began_at = began_at, .run_at = std::nullopt});
    put_job_on_hold(db, fence.id);
}

bool has_dependents(session& db, std::int64_t id)
{
    return dependencies_sql::has_dependents(db, {.id = id});
}

} // namespace skein::sqlite::store
