#include "sqlite/store/workflow/signals.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/workflow/signals.hpp"
#include "sqlite/store/queue/due_times.hpp"

#include <cstdint>
#include <optional>

namespace skein::sqlite::store {

namespace signals_sql = sql::workflow::signals;

signal_outcome send_signal(session& db, const core::new_signal& signal, core::exact_time now)
{
    std::optional<std::int64_t> expires_at;
    if (signal.ttl > 0) {
        expires_at = core::saturating_add(now.second, signal.ttl);
    }
    const std::int64_t time = now.microseconds();
    if (signals_sql::add(db, {.name = signal.name,
                              .value = signal.value,
                              .time = time,
                              .expires_at = expires_at,
                              .now = now.second,
                              .replaces = signal.replaces}) == 0) {
        return {};
    }
    signals_sql::prune(db, {.now = now.second, .limit = 2});

    signal_outcome outcome{.is_stored = true};
    for (const auto& [job_id, attempt] :
         signals_sql::end_waits(db, {.name = signal.name, .value = signal.value, .time = time})) {
        if (signals_sql::is_still_suspended(db, {.job_id = job_id, .attempt = attempt})) {
            reschedule_job(db, job_id, {.run_at = now.second});
            outcome.has_woken_jobs = true;
        }
    }
    return outcome;
}

} // namespace skein::sqlite::store
