#include "sqlite/store/queue/capacity.hpp"

#include "core/format.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/store/schema/upgrade.hpp"
#include "sqlite/store/slices.hpp"

#include <optional>
#include <string>

namespace skein::sqlite::store {

namespace capacity_sql = sql::queue::capacity;

namespace {

constexpr std::string_view queue_full_prefix = "queue full: ";

} // namespace

bool set_capacity(session& db, std::string_view queue, const core::capacity& limits)
{
    const auto stored = capacity_sql::find(db, {.queue = queue});
    if (limits == (stored ? core::capacity_in(*stored) : core::capacity())) {
        return false;
    }
    if (!limits.is_set()) {
        capacity_sql::forget_jobs(db, {.queue = queue});
        capacity_sql::remove(db, {.queue = queue});
        sql::queue::settings::remove_if_plain(db, {.queue = queue});
        return true;
    }
    if (!stored) {
        install_triggers(db, optional_triggers::capacities);
        capacity_sql::add(db, {.queue = queue});
    }
    capacity_sql::set_limits(db, {.queue = queue,
                                  .max_jobs = limits.max_jobs,
                                  .max_bytes = limits.max_bytes,
                                  .when_full = core::text_of(limits.when_full),
                                  .max_dead_letters = limits.max_dead_letters});
    return true;
}

bool count_earlier_jobs(session& db, std::string_view queue, std::int64_t limit)
{
    const auto stored = capacity_sql::find(db, {.queue = queue});
    if (!stored || !stored->counted_through) {
        return false;
    }
    std::optional<std::int64_t> last = stored->counted_through;
    run_slice(db, limit, [&](std::int64_t step_size) {
        const std::int64_t after = *last;
        last = capacity_sql::find_nth_job(db, {.after = after, .offset = step_size - 1});
        capacity_sql::count_jobs(db, {.queue = queue, .after = after, .last = last});
        return last ? step_size : 0;
    });
    capacity_sql::set_counted_through(db, {.queue = queue, .id = last});
    return last.has_value();
}

void mark_dropped_jobs(session& db, std::string_view queue, std::span<enqueued_job> jobs)
{
    const auto stored = capacity_sql::find(db, {.queue = queue});
    if (!stored || stored->dropped_jobs == 0) {
        return;
    }
    for (enqueued_job& job : jobs) {
        if (job.outcome != enqueue_outcome::skipped &&
            capacity_sql::is_dropped(db, {.id = job.id})) {
            job.outcome = enqueue_outcome::dropped;
        }
    }
}

bool is_queue_full(const api_error& failure) noexcept
{
    return failure.extended_code() == SQLITE_CONSTRAINT_TRIGGER &&
           std::string_view(failure.what()).starts_with(queue_full_prefix);
}

api_error queue_full_error(std::string_view queue)
{
    return {SQLITE_CONSTRAINT_TRIGGER,
            core::format("{}the capacity of the queue '{}' has no room for the job",
                         queue_full_prefix, queue)};
}

} // namespace skein::sqlite::store
