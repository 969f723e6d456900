#include "sqlite/store/queue/forecast.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/next_due.hpp"
#include "sqlite/sql/queue/sweep.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/settings.hpp"

#include <algorithm>
#include <limits>

namespace skein::sqlite::store {

namespace sweep_sql = sql::queue::sweep;
namespace next_due_sql = sql::queue::next_due;

namespace {

using optional_time = std::optional<core::exact_time>;

/// How many jobs that cannot run `next_job_claim_at` skips in each index.
constexpr int max_skipped_jobs = 64;

constexpr std::int64_t any_time = std::numeric_limits<std::int64_t>::min();

optional_time earlier(optional_time a, optional_time b)
{
    return a && b ? std::min(*a, *b) : a ? a : b;
}

optional_time not_before(core::exact_time now, optional_time time)
{
    return time ? optional_time(std::max(*time, now)) : std::nullopt;
}

/// The time of the first runnable job of a scan, or of the job at which the scan gives up.
optional_time first_runnable(cursor<next_due_sql::scan_leases_row> scan)
{
    for (int skipped = 0; const auto row = scan.next(); ++skipped) {
        if (skipped == max_skipped_jobs || row->is_runnable) {
            return row->time;
        }
    }
    return std::nullopt;
}

/// When a sweep may next find a dead job. Every lapse counts, even of a job with attempts left, and
/// so does every expiry, even of a leased job: a needless check costs less than telling them apart.
optional_time next_sweep_at(session& db, std::string_view queue, std::int64_t now,
                            bool has_skipped_jobs = false)
{
    if (sweep_sql::has_expired_job(db, {.queue = queue, .now = now})) {
        return now;
    }
    const optional_time lapse = has_skipped_jobs
                                    ? next_due_sql::next_lapse(db, {.queue = queue, .now = now})
                                    : next_due_sql::first_lapse(db, {.queue = queue});
    return earlier(lapse, next_due_sql::first_expiry(db, {.queue = queue, .now = now}));
}

bool has_pending_job(session& db, std::string_view queue, std::int64_t now)
{
    return sweep_sql::has_pending_job(db, {.queue = queue, .now = now, .skips_suspects = false});
}

/// Nothing limits a queue without features.
claim_allowance allowance_of(session& db, std::string_view queue, core::exact_time now)
{
    return sql::queue::held_jobs::has_features(db, {.queue = queue})
               ? find_allowance(db, queue, now)
               : claim_allowance();
}

/// Like `next_job_claim_at`, if no settings applied.
optional_time next_ready_job_at(session& db, std::string_view queue, core::exact_time time)
{
    const std::int64_t now = time.second;
    if (has_pending_job(db, queue, now)) {
        return time;
    }
    optional_time next =
        first_runnable(next_due_sql::scan_scheduled.open(db, {.queue = queue, .now = now}));
    if (next) {
        next = first_exact_due_time(db, queue, next->second);
    } else {
        next = first_runnable(
            next_due_sql::scan_scheduled_after_held.open(db, {.queue = queue, .now = now}));
    }
    if (const optional_time lease_end =
            first_runnable(next_due_sql::scan_leases.open(db, {.queue = queue, .now = now}))) {
        next = earlier(next, core::saturating_add(lease_end->second, 1));
    }
    next = earlier(next, next_due_sql::first_pending(db, {.queue = queue, .now = now}));
    if (next_due_sql::has_held_job(db, {.queue = queue})) {
        next = earlier(next, next_sweep_at(db, queue, now));
    }
    return next;
}

/// The next change of a queue, if the settings allow a claim.
optional_time next_change_while_open(session& db, std::string_view queue, core::exact_time time,
                                     bool has_skipped_jobs)
{
    const std::int64_t now = time.second;
    // This comes first, because the search for a pending job walks past every expired one.
    const optional_time next_sweep = next_sweep_at(db, queue, now, has_skipped_jobs);
    if ((next_sweep && *next_sweep <= time) ||
        (!has_skipped_jobs && has_pending_job(db, queue, now))) {
        return time;
    }
    optional_time next = next_due_sql::first_scheduled(
        db, {.queue = queue, .earliest = has_skipped_jobs ? awaiting_turn + 1 : any_time});
    if (next) {
        next = first_exact_due_time(db, queue, next->second);
    } else {
        next = next_due_sql::first_scheduled_after_held(db, {.queue = queue});
    }
    next = earlier(next, next_due_sql::first_pending(db, {.queue = queue, .now = now}));
    return earlier(next, next_sweep);
}

/// The next change of a queue whose settings allow no claim.
optional_time next_change_while_closed(session& db, std::string_view queue, core::exact_time time)
{
    const std::int64_t now = time.second;
    if (sweep_sql::has_dead_job(db, {.queue = queue, .now = now})) {
        return time;
    }
    return earlier(next_due_sql::next_lapse(db, {.queue = queue, .now = now}),
                   next_due_sql::first_expiry(db, {.queue = queue, .now = now}));
}

} // namespace

bool has_claim_work(session& db, std::string_view queue, core::exact_time now)
{
    const claim_allowance allowance = allowance_of(db, queue, now);
    if (allowance.next_review && *allowance.next_review <= now) {
        return true;
    }
    if (allowance.max_jobs != 0) {
        return sweep_sql::has_work(
            db, {.queue = queue, .now = now.second, .exact_now = now.microseconds()});
    }
    return sweep_sql::has_dead_job(db, {.queue = queue, .now = now.second});
}

optional_time next_job_claim_at(session& db, std::string_view queue, core::exact_time now)
{
    optional_time next = next_ready_job_at(db, queue, now);
    const claim_allowance allowance = allowance_of(db, queue, now);
    if (allowance.next_review && next_due_sql::has_held_job(db, {.queue = queue})) {
        next = earlier(next, allowance.next_review);
    }
    if (allowance.next_permit) {
        next = not_before(*allowance.next_permit, next);
    }
    if (allowance.is_full) {
        const optional_time lapse =
            next_due_sql::next_lapse(db, {.queue = queue, .now = now.second});
        next = lapse ? not_before(*lapse, next) : std::nullopt;
    }
    return not_before(now, next);
}

queue_forecast forecast_queue(session& db, std::string_view queue, core::exact_time now,
                              bool has_skipped_jobs)
{
    const claim_allowance allowance = allowance_of(db, queue, now);
    const optional_time next =
        allowance.max_jobs != 0
            ? next_change_while_open(db, queue, now, has_skipped_jobs)
            : earlier(next_change_while_closed(db, queue, now), allowance.next_permit);
    return {not_before(now, earlier(next, allowance.next_review)), allowance.is_full};
}

std::optional<std::vector<std::string>> find_queues_with_jobs(session& db, std::size_t limit)
{
    std::vector<std::string> names(1); // the empty name, which the search starts after
    while (names.size() <= limit) {
        auto next = next_due_sql::next_queue_with_jobs(db, {.after = names.back()}).value();
        if (!next.name) {
            std::ranges::sort(names); // a UTF-16 file has another order
            return names;
        }
        names.push_back(std::move(*next.name));
    }
    return std::nullopt;
}

} // namespace skein::sqlite::store
