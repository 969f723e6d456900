#include "sqlite/store/queue/results.hpp"

#include "core/error.hpp"
#include "core/page_size.hpp"
#include "core/saturating.hpp"
#include "core/workflow.hpp"
#include "sqlite/sql/workflow/dependencies.hpp"
#include "sqlite/store/workflow/dependencies.hpp"

#include <cstddef>
#include <utility>

namespace skein::sqlite::store {

namespace results_sql = sql::queue::results;

namespace {

void append_page(std::vector<finished_job>& jobs, cursor<results_sql::finished_job_row> rows)
{
    for (std::size_t bytes = 0; bytes < core::max_page_bytes;) {
        auto row = rows.next();
        if (!row) {
            return;
        }
        bytes += jobs.emplace_back(*std::move(row)).payload.size();
    }
}

/// What `_skein_job_ends` says about a job that has neither a row nor a dead letter. `nullopt`
/// if that table does not reach back to the job.
std::optional<stored_job_end> find_recorded_end(session& db, std::int64_t id)
{
    const auto [outcome, died_at] =
        results_sql::find_removed(db, {.id = id}).value_or(results_sql::find_removed_row());
    if (outcome == "not removed") {
        return stored_job_end{.outcome = job_outcome::finished};
    }
    if (outcome == "cancelled") {
        return stored_job_end{.outcome = job_outcome::cancelled};
    }
    if (outcome == "dropped") {
        return stored_job_end{.outcome = job_outcome::dropped};
    }
    if (outcome == "dead") {
        dead_job death{};
        death.id = id;
        death.died_at.second = died_at.value_or(0);
        return stored_job_end{.outcome = job_outcome::dead, .death = std::move(death)};
    }
    return std::nullopt;
}

/// Finds the outcome of a job that once existed, but now has neither a row nor a dead letter.
stored_job_end find_end_of_removed(session& db, std::int64_t id)
{
    if (std::optional<stored_job_end> end = find_recorded_end(db, id)) {
        return *std::move(end);
    }
    const bool has_copy = results_sql::find_finished(db, {.id = id}).has_value();
    return {.outcome = has_copy ? job_outcome::finished : job_outcome::gone};
}

} // namespace

void save_job_result(session& db, std::int64_t job_id, std::string_view value, std::int64_t ttl,
                     std::int64_t now)
{
    std::optional<std::int64_t> expires_at;
    if (ttl > 0) {
        expires_at = core::saturating_add(now, ttl);
    }
    results_sql::save_result(db,
                             {.id = job_id, .value = value, .now = now, .expires_at = expires_at});
}

void save_job_result_and_prune(session& db, std::int64_t job_id, std::string_view value,
                               std::int64_t ttl, std::int64_t now)
{
    save_job_result(db, job_id, value, ttl, now);
    results_sql::prune_expired_results(db, {.now = now, .limit = 2});
}

std::optional<std::string> find_job_result(session& db, std::int64_t job_id, std::int64_t now)
{
    auto row = results_sql::find_result(db, {.id = job_id, .now = now});
    if (!row || !row->value) {
        return std::nullopt;
    }
    if (row->type != "text") {
        throw sqlite::api_error(SQLITE_MISMATCH, "Invalid column type " + row->type +
                                                     " of value in _honker_results");
    }
    return std::move(row->value);
}

std::int64_t prune_old_job_results(session& db, std::int64_t age, std::int64_t limit,
                                   std::int64_t now)
{
    return results_sql::prune_results_before(
        db, {.saved_before = core::saturating_subtract(now, age), .now = now, .limit = limit});
}

std::vector<finished_job> list_finished_jobs(session& db, std::string_view queue,
                                             const finished_job_position& after, std::int64_t limit)
{
    std::vector<finished_job> jobs;
    append_page(
        jobs, results_sql::list_finished_at.open(
                  db, {.queue = queue, .time = after.finished_at, .id = after.id, .limit = limit}));
    const std::int64_t remaining = limit - static_cast<std::int64_t>(jobs.size());
    if (remaining > 0 && !core::fills_a_page(jobs)) {
        append_page(jobs, results_sql::list_finished_after.open(
                              db, {.queue = queue, .time = after.finished_at, .limit = remaining}));
    }
    return jobs;
}

// Other processes may commit between any two of these reads, so their order matters.
std::optional<stored_job_end> find_job_end(session& db, std::int64_t id, std::int64_t now)
{
    // Read this first, or a job that is enqueued between the two reads would seem to have ended.
    const bool was_enqueued = results_sql::was_enqueued(db, {.id = id});
    for (bool has_letter = true; has_letter;) { // again if the letter is redriven meanwhile
        const auto place = results_sql::find_place(db, {.id = id}).value();
        // The commit that ended the job may also have saved its result.
        if (std::optional<std::string> result = find_job_result(db, id, now)) {
            return stored_job_end{.outcome = job_outcome::finished, .result = std::move(result)};
        }
        if (place.is_live) {
            return std::nullopt;
        }
        has_letter = place.is_dead;
        if (auto death = has_letter ? find_dead_job(db, id) : std::nullopt) {
            return stored_job_end{.outcome = job_outcome::dead, .death = std::move(death)};
        }
    }
    return was_enqueued ? find_end_of_removed(db, id) : stored_job_end();
}

std::optional<stored_job_end> find_end_of_row(session& db, std::int64_t id)
{
    if (results_sql::find_place(db, {.id = id}).value().is_live) {
        return std::nullopt;
    }
    if (std::optional<dead_job> death = find_dead_job(db, id)) {
        return stored_job_end{.outcome = job_outcome::dead, .death = std::move(death)};
    }
    if (!results_sql::was_enqueued(db, {.id = id})) {
        return stored_job_end();
    }
    stored_job_end end = find_end_of_removed(db, id);
    if (end.outcome == job_outcome::gone && results_sql::has_result(db, {.id = id})) {
        end.outcome = job_outcome::finished;
    }
    return end;
}

stored_job_end predict_dead_letter(session& db, std::int64_t id, bool is_exhausted,
                                   std::int64_t now)
{
    stored_job_end end;
    end.outcome = job_outcome::dead;
    dead_job& dead = end.death.emplace();
    dead.id = id;
    dead.last_error = is_exhausted ? core::lapsed_error : core::expired_error;
    if (const auto failed = sql::workflow::dependencies::find_failure(db, {.job_id = id})) {
        dead.last_error = core::dependency_error(
            failed->dependency_id, parse_outcome(failed->outcome).value_or(job_outcome::gone));
    }
    dead.died_at.second =
        sql::queue::results::find_time_of_death(db, {.id = id, .now = now}).value_or(now);
    return end;
}

} // namespace skein::sqlite::store
