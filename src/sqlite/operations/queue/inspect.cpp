// Finding, listing and counting jobs. These operations only read.

#include "backend/job.hpp"
#include "core/page_size.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/job_info.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/queue/forecast.hpp"
#include "sqlite/store/queue/list.hpp"

#include <cstddef>
#include <utility>

namespace skein::sqlite::operations {

namespace {

/// Maps a public state to the state in `_honker_live`. States that a live job cannot have count as
/// pending.
live_state to_stored_state(job_state state) noexcept
{
    switch (state) {
    case job_state::scheduled:
    case job_state::held:
    case job_state::suspended:
        return live_state::scheduled;
    case job_state::processing:
        return live_state::processing;
    default:
        return live_state::pending;
    }
}

/// In a list of one state, that state overrides the cursor's. The exception is a list of pending
/// jobs, which begins with those that are due but still stored as scheduled.
store::job_position to_job_position(const backend::job_cursor& cursor,
                                    const std::optional<live_state>& listed_state)
{
    const bool is_among_due =
        listed_state == live_state::pending && cursor.state == job_state::scheduled;
    return {.state = to_stored_state(
                listed_state && !is_among_due ? core::to_job_state(*listed_state) : cursor.state),
            .priority = cursor.priority,
            .at = {cursor.time, cursor.fraction, cursor.id}};
}

backend::job_cursor to_job_cursor(const store::job_position& position)
{
    return {.priority = position.priority,
            .time = position.at.second,
            .id = position.at.id,
            .fraction = position.at.fraction,
            .state = core::to_job_state(position.state)};
}

/// Reads the listed jobs, and ends the page early if their payloads are large.
list_page<job_info> read_page(session& db, const store::job_positions& positions,
                              core::exact_time now)
{
    list_page<job_info> page;
    std::size_t bytes = 0;
    for (const store::job_position& position : positions.jobs) {
        if (bytes >= core::max_page_bytes) {
            page.next = page.back().cursor;
            return page;
        }
        if (std::optional<store::live_job> job = store::find_live_job(db, position.at.id)) {
            bytes += job->payload.size();
            job_info info = make_info(db, *std::move(job), now);
            info.cursor = to_job_cursor(position).text();
            page.push_back(std::move(info));
        }
    }
    if (positions.next) {
        page.next = to_job_cursor(*positions.next).text();
    }
    return page;
}

queue_counts to_public_counts(const store::stored_counts& stored)
{
    queue_counts counts;
    counts.pending = to_size(stored.pending);
    counts.scheduled = to_size(stored.scheduled);
    counts.held = to_size(stored.held);
    counts.suspended = to_size(stored.suspended);
    counts.processing = to_size(stored.processing);
    counts.lapsed = to_size(stored.lapsed);
    counts.finished = to_size(stored.finished);
    counts.dead = to_size(stored.dead);
    if (stored.oldest_ready) {
        counts.oldest_ready = runtime::from_seconds(*stored.oldest_ready);
    }
    if (stored.next_due) {
        counts.next_due = runtime::from_exact_time(*stored.next_due);
    }
    return counts;
}

} // namespace

runtime::request<std::optional<job_info>> file_queue::find(std::int64_t id) const
{
    const auto read = [queue = self(), id](session& db, core::exact_time now) {
        std::optional<job_info> job = make_info(db, store::find_job(db, id), now);
        return job && job->queue == queue->name() ? std::move(job) : std::nullopt;
    };
    return make_read_op(engine(), read);
}

runtime::request<list_page<job_info>>
file_queue::list(core::job_filter filter, const std::optional<backend::job_cursor>& after,
                 std::int64_t limit) const
{
    const auto start = after ? to_job_position(*after, filter.state) : store::job_position();
    const auto read = [queue = self(), filter = std::move(filter), start,
                       limit](session& db, core::exact_time now) {
        return read_page(db, store::list_jobs(db, queue->name(), filter, start, limit, now), now);
    };
    return make_scan_op(engine(), read);
}

runtime::request<list_page<job_info>>
file_queue::list_finished(const std::optional<backend::job_cursor>& after, std::int64_t limit) const
{
    store::finished_job_position start;
    if (after) {
        start = {after->time, after->id};
    }
    const auto read = [queue = self(), start, limit](session& db, std::int64_t /*now*/) {
        list_page<job_info> page;
        for (store::finished_job& job :
             store::list_finished_jobs(db, queue->name(), start, limit)) {
            page.push_back(make_info(std::move(job)));
        }
        if (std::cmp_equal(page.size(), limit) || core::fills_a_page(page)) {
            page.next = page.back().cursor;
        }
        return page;
    };
    return make_scan_op(engine(), read);
}

runtime::request<queue_counts> file_queue::counts() const
{
    const auto read = [queue = self()](session& db, core::exact_time now) {
        return to_public_counts(store::count_jobs(db, queue->name(), now));
    };
    return make_scan_op(engine(), read);
}

runtime::request<core::job_standing> file_queue::standing(std::int64_t id) const
{
    const auto read = [id](session& db, core::exact_time now) {
        core::job_standing standing = store::find_job_standing(db, id, now.second);
        standing.disk_shortage = store::disk_space(db.connection()).describe_shortage();
        return standing;
    };
    return make_scan_op(engine(), read);
}

runtime::request<bool> file_queue::is_paused() const
{
    const auto read = [queue = self()](session& db, std::int64_t /*now*/) {
        return sql::queue::held_jobs::is_paused(db, {.queue = queue->name()});
    };
    return make_read_op(engine(), read);
}

runtime::request<std::optional<clock::wall_time>> file_queue::next_due() const
{
    const auto read = [queue = self()](session& db, core::exact_time now) {
        const auto next = store::next_job_claim_at(db, queue->name(), now);
        // A due time that has been reached is always reported in whole seconds.
        return next ? std::optional(runtime::from_exact_time(*next > now ? *next : now.second))
                    : std::nullopt;
    };
    return make_read_op(engine(), read);
}

runtime::request<std::optional<job_info>> find_job(engine::file_engine& engine, std::int64_t id)
{
    const auto read = [id](session& db, core::exact_time now) {
        return make_info(db, store::find_job(db, id), now);
    };
    return make_read_op(engine.shared_from_this(), read);
}

runtime::request<std::map<std::string, queue_counts>> count_queues(engine::file_engine& engine)
{
    const auto read = [](session& db, core::exact_time now) { return count_queues(db, now); };
    return make_scan_op(engine.shared_from_this(), read);
}

std::map<std::string, queue_counts> count_queues(session& db, core::exact_time now)
{
    std::map<std::string, queue_counts> counts;
    for (auto name = store::first_queue_name(db); name; name = store::next_queue_name(db, *name)) {
        counts.emplace(*name, to_public_counts(store::count_jobs(db, *name, now)));
    }
    return counts;
}

} // namespace skein::sqlite::operations
