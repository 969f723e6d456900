#include "operations/queue/job_events.hpp"

#include "port/events.hpp"
#include "rules/error_text.hpp"
#include "store/queue/job_burial.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

namespace skein::operations {

namespace {

using verb = port::job_ending::verb;

struct noted_job {
    std::int64_t id = 0;
    std::optional<std::string> headers; ///< as stored
};

/// The event for a worker that has lost its lease, unless the caller changes it.
item_event event_of(const engine::batch& batch, const held_job& claim)
{
    item_event event{.what = item_event::lease_lost,
                     .source = claim.queue.name(), // the engine keeps the name
                     .id = claim.fence.id,
                     .attempt = *claim.fence.attempts};
    if (claim.lease->held_since) {
        event.held = batch.owner().steady_now() - *claim.lease->held_since;
    }
    return event;
}

/// Adds the headers that the file has for the jobs.
std::vector<noted_job> with_headers(engine::batch& batch, const queue_source& queue,
                                    std::span<const std::int64_t> ids)
{
    store::job_notes& notes = queue.tables(batch).notes;
    std::vector<noted_job> jobs;
    for (const std::int64_t id : ids) {
        jobs.push_back({id, notes.headers(id)});
    }
    return jobs;
}

} // namespace

void note_enqueued(engine::batch& batch, const queue_source& queue,
                   std::span<const std::int64_t> ids, item_event::kind how)
{
    if (!batch.is_observed()) {
        return;
    }
    batch.note([name = queue.name, how,
                kept = with_headers(batch, queue, ids)](runtime::event_sink& told) {
        for (const noted_job& each : kept) {
            port::tell_enqueued(told, name, each.id, how, each.headers);
        }
    });
}

void note_cancelled(engine::batch& batch, std::string_view queue, std::int64_t id)
{
    if (batch.is_observed()) {
        batch.note([name = std::string(queue), id](runtime::event_sink& told) {
            told.tell([&](observer& who) { who.on_job({item_event::cancelled, name, id}); });
        });
    }
}

void note_lapsed(engine::batch& batch, const queue_source& queue,
                 const std::vector<rules::claimed_job>& claimed)
{
    for (const rules::claimed_job& each : claimed) {
        if (each.had_lapsed && batch.is_observed()) {
            batch.note([name = queue.name, id = each.fence.id,
                        attempt = *each.fence.attempts - 1](runtime::event_sink& told) {
                told.tell(
                    [&](observer& who) { who.on_job(port::lapsed_event(name, id, attempt)); });
            });
        }
    }
}

void note_buried(engine::batch& batch, const queue_source& queue,
                 const std::vector<store::buried_job>& buried)
{
    for (const store::buried_job& job : buried) {
        if (job.error == rules::lapsed_error) {
            batch.after_commit([&database = batch.owner(), name = queue.name, id = job.id] {
                port::log_lapsed_letter(database, name, id);
            });
        }
    }
    if (buried.empty() || !batch.is_observed()) {
        return;
    }
    batch.note([name = queue.name, kept = buried](runtime::event_sink& told) {
        for (const store::buried_job& each : kept) {
            told.tell([&](observer& who) {
                if (each.lapsed_attempt != 0) {
                    who.on_job(port::lapsed_event(name, each.id, each.lapsed_attempt));
                }
                who.on_job(port::buried_event(name, each.id, each.error));
            });
        }
    });
}

void note_ending(engine::batch& batch, const held_job& claim, const port::job_ending& how,
                 retry_outcome outcome)
{
    if (how.what == verb::extend && outcome != retry_outcome::stale) {
        return; // heartbeats are not reported
    }
    batch.note([how, about = event_of(batch, claim), outcome](runtime::event_sink& told) {
        item_event event = about;
        port::describe_end(event, how, outcome);
        told.tell([&](observer& who) { who.on_job(event); });
    });
}

void note_lease_lost(engine::batch& batch, const held_job& claim, std::string_view verb)
{
    if (batch.is_observed()) {
        item_event event = event_of(batch, claim);
        event.verb = verb;
        batch.note([event](runtime::event_sink& told) {
            told.tell([&](observer& who) { who.on_job(event); });
        });
    }
}

} // namespace skein::operations
