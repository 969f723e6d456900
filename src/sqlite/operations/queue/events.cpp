#include "sqlite/operations/queue/events.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/death_notices.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/metadata.hpp"

#include "core/error.hpp"
#include "sqlite/sql/event_log.hpp"
#include "sqlite/sql/queue/capacity.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace skein::sqlite::operations {

namespace {

void record_enqueued(engine::batch& batch, backend::reported_job job, backend::job_origin origin,
                     std::optional<std::string> headers)
{
    batch.record_event(
        [job = std::move(job), origin, headers = std::move(headers)](runtime::event_sink& sink) {
            backend::emit_enqueued(sink, job, origin, headers);
        });
}

} // namespace

void emit_enqueued(engine::batch& batch, const queue_source& queue, std::int64_t id,
                   const backend::job_request& request)
{
    if (batch.is_observed()) {
        record_enqueued(batch, {queue.name, id, request.job.payload}, backend::job_origin::program,
                        request.headers);
    }
}

void emit_enqueued(engine::batch& batch, const queue_source& queue, std::int64_t id,
                   backend::job_origin origin)
{
    if (!batch.is_observed()) {
        return;
    }
    session& db = batch.tables();
    const std::optional<store::live_job> job = store::find_live_job(db, id);
    record_enqueued(batch, {queue.name, id, job ? job->payload : std::string_view()}, origin,
                    store::find_job_metadata(db, id).headers);
}

std::optional<backend::reported_job> find_reported_job(engine::batch& batch, std::int64_t id)
{
    const auto job = batch.is_observed() ? store::find_live_job(batch.tables(), id) : std::nullopt;
    return job ? std::optional(backend::reported_job(job->queue, id, job->payload)) : std::nullopt;
}

void emit_cancelled(engine::batch& batch, const std::optional<backend::reported_job>& job)
{
    if (job) {
        batch.record_event(
            [job = *job](runtime::event_sink& sink) { backend::emit_cancelled(sink, job); });
    }
}

bool announce_drops(engine::batch& batch, const std::string& queue)
{
    if (sql::queue::capacity::take_unreported_drops(batch.tables(), {.queue = queue}) == 0) {
        return false;
    }
    batch.notify_all_waiters(); // jobs of any queue may depend on the dropped ones
    batch.after_commit([&database = batch.engine(),
                        text = "the queue '" + queue + "' is full, and has dropped jobs"] {
        database.warn_occasionally(text);
    });
    return true;
}

drop_watch::drop_watch(engine::batch& batch)
    : batch_(batch),
      is_needed_(batch.is_observed() && sql::event_log::has_capacities(batch.tables()))
{
    if (!is_needed_) {
        return;
    }
    if (!sql::event_log::has_drop_trigger(batch.tables())) { // a rollback may have removed it
        batch.connection().execute(sql::event_log::create_drop_trigger);
    }
    sql::event_log::watch_drops(batch.tables(), {.is_on = true});
}

void drop_watch::report() const
{
    if (!is_needed_) {
        return;
    }
    session& db = batch_.tables();
    for (const auto& row : sql::event_log::list_drops(db)) {
        batch_.record_event([job = backend::reported_job(row.queue, row.id, row.payload)](
                                runtime::event_sink& sink) { backend::emit_dropped(sink, job); });
    }
    sql::event_log::forget_drops(db);
    sql::event_log::watch_drops(db, {.is_on = false});
}

void emit_lapsed(engine::batch& batch, const queue_source& queue,
                 const std::vector<core::claimed_job>& jobs)
{
    for (const core::claimed_job& job : jobs) {
        if (job.had_lapsed && batch.is_observed()) {
            batch.record_event([job = backend::reported_job(queue.name, job.fence.id, job.payload),
                                attempt = job.attempt() - 1](runtime::event_sink& sink) {
                backend::emit_lapsed(sink, job, attempt);
            });
        }
    }
}

void announce_notices(engine::batch& batch, std::string_view queue)
{
    if (const auto target = store::find_notice_queue(batch.tables(), queue)) {
        batch.notify_waiters(*queue_source_of(batch.engine(), *target));
    }
}

void emit_swept(engine::batch& batch, const queue_source& queue,
                const std::vector<store::swept_job>& jobs)
{
    if (std::ranges::any_of(jobs, &store::swept_job::has_dependents)) {
        batch.notify_all_waiters();
    } else if (!jobs.empty()) {
        announce_notices(batch, queue.name);
    }
    for (const store::swept_job& job : jobs) {
        if (job.error == core::lapsed_error) {
            batch.after_commit([&database = batch.owner(), name = queue.name, id = job.id] {
                backend::log_lapsed_dead_letter(database, name, id);
            });
        }
        if (batch.is_observed()) {
            const std::optional<store::dead_job> letter =
                store::find_dead_job(batch.tables(), job.id);
            const std::string_view payload = letter ? letter->payload : std::string_view();
            // If a dependency has failed, a trigger has replaced the error.
            std::string error = letter ? letter->last_error.value_or("") : std::string(job.error);
            batch.record_event([dead = backend::reported_job(queue.name, job.id, payload),
                                error = std::move(error), job](runtime::event_sink& sink) {
                backend::emit_swept(sink, dead, error, job.lapsed_attempt);
            });
        }
    }
}

void emit_outcome(engine::batch& batch, const backend::job_lease& lease,
                  const backend::job_action& action, retry_outcome outcome)
{
    if (action.what == backend::job_action::kind::extend && outcome != retry_outcome::stale) {
        return; // heartbeats are not reported
    }
    batch.record_event(
        [claim = backend::reported_claim(lease), action, outcome](runtime::event_sink& sink) {
            backend::emit_outcome(sink, claim, action, outcome);
        });
}

void emit_lease_lost(engine::batch& batch, const backend::job_lease& lease, std::string_view verb)
{
    if (batch.is_observed()) {
        batch.record_event(
            [claim = backend::reported_claim(lease), verb](runtime::event_sink& sink) {
                backend::emit_lease_lost(sink, claim, verb);
            });
    }
}

} // namespace skein::sqlite::operations
