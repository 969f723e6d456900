#pragma once

#include "core/capacity.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/queue/capacity.hpp"

#include <cstdint>
#include <span>
#include <string_view>

// The capacities of queues, which the triggers of sql/tables/capacities.sql enforce. Changes need a
// write transaction with a savepoint.

namespace skein::sqlite::store {

/// Sets, changes or lifts a capacity, and returns whether it has changed. A new one then needs
/// `count_earlier_jobs`.
bool set_capacity(session& db, std::string_view queue, const core::capacity& limits);

/// Looks among the next `limit` live jobs for those that the queue had before its capacity.
/// Returns whether more follow.
bool count_earlier_jobs(session& db, std::string_view queue, std::int64_t limit);

/// Corrects the outcomes of those jobs that their queue has dropped since they were written. Call
/// it after the last job of a call, since that may push out the earlier ones.
void mark_dropped_jobs(session& db, std::string_view queue, std::span<enqueued_job> jobs);

/// Whether a capacity has refused a job.
[[nodiscard]] bool is_queue_full(const api_error& failure) noexcept;

[[nodiscard]] api_error queue_full_error(std::string_view queue);

/// Runs `work`, and adds the queue's name to a refusal, which a trigger cannot do.
template <class Work>
auto naming_full_queue(std::string_view queue, const Work& work)
{
    try {
        return work();
    } catch (const api_error& failure) {
        if (is_queue_full(failure)) {
            throw queue_full_error(queue);
        }
        throw;
    }
}

/// Runs `work`, which adds or enlarges one job in several statements, and enforces the capacity
/// only afterwards. Otherwise a drop could remove that job, or free a slot of its key, half way
/// through.
template <class Work>
auto deferring_capacity(session& db, std::string_view queue, std::int64_t now, const Work& work)
{
    if (!sql::queue::capacity::can_defer(db, {.queue = queue})) {
        return work();
    }
    sql::queue::capacity::defer(db, {.queue = queue});
    auto result = work();
    naming_full_queue(
        queue, [&] { return sql::queue::capacity::enforce(db, {.queue = queue, .now = now}); });
    return result;
}

} // namespace skein::sqlite::store
