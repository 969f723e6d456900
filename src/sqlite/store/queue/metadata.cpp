#include "sqlite/store/queue/metadata.hpp"

#include "core/error.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <span>
#include <string>
#include <utility>

namespace skein::sqlite::store {

namespace metadata_sql = sql::queue::metadata;

namespace {

std::string with_error(session& db, const std::optional<std::string>& errors, std::int64_t attempt,
                       std::string_view text, std::int64_t time)
{
    return metadata_sql::append_error(
               db, {.errors = errors,
                    .attempt = attempt,
                    .time = time,
                    .text = core::storable_error_text(text, core::max_attempt_error_bytes),
                    .max_errors = static_cast<std::int64_t>(core::max_attempt_errors)})
        .value();
}

void set_errors(session& db, std::int64_t id, std::string_view errors)
{
    install_triggers(db, optional_triggers::side_rows);
    metadata_sql::set_errors(db, {.id = id, .errors = errors});
}

} // namespace

stored_metadata find_job_metadata(session& db, std::int64_t id)
{
    return metadata_sql::find(db, {.id = id}).value();
}

stored_metadata find_dead_job_metadata(session& db,
                                       const sql::queue::dead_letters::dead_job_row& job)
{
    stored_metadata metadata = find_job_metadata(db, job.id);
    const std::int64_t attempt =
        find_attempt_history(db, job.id, job.attempts).attempts_of(job.attempts);
    if (attempt > 0 && job.last_error && *job.last_error != core::expired_error) {
        metadata.errors =
            with_error(db, metadata.errors, attempt, *job.last_error, job.died_at.second);
    }
    return metadata;
}

core::claim_metadata find_claim_metadata(session& db, std::int64_t id)
{
    auto rows = metadata_sql::select_for_claim(db, {.ids = std::span(&id, 1)});
    if (rows.empty()) {
        return {};
    }
    return {.headers = std::move(rows.front().headers),
            .checkpoint = std::move(rows.front().checkpoint),
            .unique_key = std::move(rows.front().unique_key),
            .concurrency_key = std::move(rows.front().concurrency_key)};
}

void set_job_headers(session& db, std::int64_t id, std::optional<std::string_view> headers)
{
    if (!headers) {
        metadata_sql::clear_headers(db, {.id = id});
        return;
    }
    install_triggers(db, optional_triggers::side_rows);
    metadata_sql::set_headers(db, {.id = id, .headers = headers});
}

void add_job_error(session& db, std::int64_t id, std::string_view text, std::int64_t now)
{
    if (text.empty() || !db.limits.keeps_details) {
        return;
    }
    if (const auto job = metadata_sql::find_errors(db, {.id = id})) {
        const std::int64_t attempt =
            find_attempt_history(db, id, job->claims - 1).attempts_of(job->claims);
        set_errors(db, id, with_error(db, job->errors, attempt, text, now));
    }
}

void set_job_progress(session& db, std::int64_t id, double fraction, std::string_view text)
{
    if (!db.limits.keeps_details) {
        return;
    }
    install_triggers(db, optional_triggers::side_rows);
    metadata_sql::set_progress(db, {.id = id, .fraction = fraction, .text = text});
}

void clear_job_progress(session& db, std::int64_t id)
{
    metadata_sql::clear_progress(db, {.id = id});
    metadata_sql::clear_checkpoint(db, {.id = id});
}

void restore_job_metadata(session& db, const sql::queue::dead_letters::dead_job_row& dead)
{
    metadata_sql::clear_progress(db, {.id = dead.id});
    if (!db.limits.keeps_details) {
        return;
    }
    if (const std::optional<std::string> errors = find_dead_job_metadata(db, dead).errors) {
        set_errors(db, dead.id, *errors);
    }
}

} // namespace skein::sqlite::store
