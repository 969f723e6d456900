// Reading, redriving and removing the dead letters of a queue.

#include "sqlite/store/queue/dead_letters.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/job_info.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/transport/events.hpp"
#include "sqlite/store/queue/unique_keys.hpp"
#include "sqlite/store/workflow/dependencies.hpp"

#include <span>
#include <utility>
#include <vector>

namespace skein::sqlite::operations {

namespace {

backend::row_position to_row_position(const store::time_cursor& cursor) noexcept
{
    return {cursor.second, cursor.fraction, cursor.id};
}

store::time_cursor to_time_cursor(const backend::row_position& position) noexcept
{
    return {position.time, position.fraction, position.id};
}

list_page<job_info> make_page(session& db, store::dead_letter_page stored)
{
    list_page<job_info> page;
    for (store::dead_job& job : stored.jobs) {
        page.push_back(make_info(db, std::move(job)));
    }
    if (stored.next) {
        const backend::job_cursor next{.time = stored.next->second,
                                       .id = stored.next->id,
                                       .fraction = stored.next->fraction,
                                       .state = job_state::dead};
        page.next = next.text();
    }
    return page;
}

/// The job that keeps a dead letter from being redriven, if there is one.
std::optional<std::int64_t> find_rival(const file_queue& queue, engine::batch& batch,
                                       std::int64_t id)
{
    return store::find_exclusive_holder(batch.tables(), queue.name(), id,
                                        runtime::to_seconds(batch.now()));
}

/// Returns the id that the letter has had last, or nothing if the queue has no such dead letter.
std::optional<std::int64_t> redrive_in(const file_queue& queue, engine::batch& batch,
                                       std::int64_t id,
                                       std::optional<std::string_view> new_payload = {})
{
    std::shared_ptr<transport_source> transport;
    const auto transport_tables = [&](const std::string& prefix) -> session& {
        transport = batch.engine().registry().share<transport_source>(prefix, prefix);
        return batch.tables(transport->schema);
    };
    const std::optional<store::redriven_letter> redriven =
        store::redrive_letter(batch.tables(), transport_tables, queue.name(), id,
                              runtime::to_seconds(batch.now()), new_payload);
    if (redriven && redriven->message) {
        batch.notify_waiters(*transport);
        emit_published(batch, transport, redriven->message->group_id, redriven->message->headers);
    } else if (redriven) {
        batch.notify_waiters(*queue.source);
        emit_enqueued(batch, *queue.source, redriven->id, backend::job_origin::redrive);
    }
    return redriven ? std::optional(redriven->id) : std::nullopt;
}

/// Returns false if the queue has no such dead letter.
bool remove_in(const file_queue& queue, engine::batch& batch, std::int64_t id)
{
    const bool is_removed = store::remove_dead_job(batch.tables(), queue.name(), id);
    if (is_removed) {
        job_end_source::notify_end(batch, id);
    }
    return is_removed;
}

/// A bulk step that calls `action(queue, batch, id)` for the dead jobs that the filter selects and
/// the limits do not keep, oldest first. It counts the ids that the calls return, and passes them
/// to `end_slice(batch, ids)`.
template <class Action, class End>
backend::bulk_step for_dead_jobs(const std::shared_ptr<const file_queue>& queue,
                                 core::dead_letter_filter filter, core::retention_limits limits,
                                 Action action, End end_slice)
{
    filter.queue = queue->name();
    const auto find_last = [queue, limits](engine::batch& batch) {
        return to_row_position(store::last_dead_job_to_prune(batch.tables(), queue->name(), limits,
                                                             runtime::to_seconds(batch.now())));
    };
    const auto run_slice = [queue, filter = std::move(filter), action,
                            end_slice](engine::batch& batch, const backend::slice_range& range) {
        store::dead_letter_walk walk{filter, to_time_cursor(range.after),
                                     to_time_cursor(range.last)};
        std::vector<std::int64_t> ids;
        const bool has_more = store::advance_dead_job_walk(
            batch.tables(), walk, range.max_rows, [&](std::int64_t id) {
                if (const std::optional<std::int64_t> done = action(*queue, batch, id)) {
                    ids.push_back(*done);
                }
            });
        end_slice(batch, ids);
        return backend::slice_result{ids.size(), has_more, to_row_position(walk.after)};
    };
    return make_bulk_step(find_last, run_slice);
}

} // namespace

runtime::request<std::optional<job_info>> file_queue::find_dead_letter(std::int64_t id) const
{
    const auto read = [queue = self(), id](session& db, std::int64_t /*now*/) {
        std::optional<store::dead_job> job = store::find_dead_job(db, id);
        return job && job->queue == queue->name() ? std::optional(make_info(db, *std::move(job)))
                                                  : std::nullopt;
    };
    return make_read_op(engine(), read);
}

runtime::request<list_page<job_info>>
file_queue::list_dead_letters(core::dead_letter_filter filter,
                              const std::optional<backend::job_cursor>& after,
                              std::int64_t limit) const
{
    filter.queue = name();
    const auto direction =
        filter.newest_first ? store::time_direction::descending : store::time_direction::ascending;
    std::optional<store::time_cursor> cursor;
    if (after) {
        cursor = {after->time, after->fraction, after->id};
    }
    const auto read = [filter = std::move(filter), direction, cursor, limit](session& db,
                                                                             std::int64_t /*now*/) {
        return make_page(db, store::list_dead_jobs(db, filter, direction, cursor, limit));
    };
    return make_scan_op(engine(), read);
}

runtime::request<bool> file_queue::redrive(std::int64_t id,
                                           std::optional<std::string> new_payload) const
{
    return make_write_op(
        [queue = self(), id, payload = std::move(new_payload)](engine::batch& batch) {
            if (const std::optional<std::int64_t> rival = find_rival(*queue, batch, id)) {
                throw backend::key_taken_error(*queue->engine(), id, *rival);
            }
            const std::optional<std::int64_t> redriven = redrive_in(*queue, batch, id, payload);
            if (redriven) {
                store::apply_failed_dependencies(batch.tables(), *redriven);
            }
            return redriven.has_value();
        });
}

backend::bulk_operation file_queue::redrive_many(core::dead_letter_filter filter) const
{
    const auto action = [](const file_queue& owner, engine::batch& batch, std::int64_t id) {
        return find_rival(owner, batch, id) ? std::nullopt : redrive_in(owner, batch, id);
    };
    const auto judge = [](engine::batch& batch, std::span<const std::int64_t> ids) {
        for (const std::int64_t id : ids) {
            store::apply_failed_dependencies(batch.tables(), id);
        }
    };
    return {for_dead_jobs(self(), std::move(filter), {}, action, judge)};
} // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it loses track of std::function

runtime::request<bool> file_queue::remove_dead_letter(std::int64_t id) const
{
    return make_write_op(
        [queue = self(), id](engine::batch& batch) { return remove_in(*queue, batch, id); });
}

backend::bulk_operation file_queue::remove_dead_letters(core::dead_letter_filter filter,
                                                        core::retention_limits limits) const
{
    const auto action = [](const file_queue& owner, engine::batch& batch, std::int64_t id) {
        remove_in(owner, batch, id);
        return std::optional(id);
    };
    return backend::removal_within(limits, [&](core::retention_limits limit) {
        return for_dead_jobs(self(), filter, limit, action, [](engine::batch&, const auto&) {});
    });
} // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it loses track of std::function

} // namespace skein::sqlite::operations
