#include "sqlite/store/queue/attempts.hpp"

#include "sqlite/sql/queue/attempts.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <algorithm>

namespace skein::sqlite::store {

core::attempt_history find_attempt_history(session& db, std::int64_t id, std::int64_t claims)
{
    if (claims <= 0) {
        return {};
    }
    const auto stored = sql::queue::attempts::find_history(db, {.id = id})
                            .value_or(sql::queue::attempts::find_history_row());
    // Another program may have requeued the job, and counted its claims from 0 again.
    return {.uncounted = std::clamp<std::int64_t>(stored.uncounted, 0, claims),
            .lapses = stored.lapses};
}

void count_job_lapse(session& db, std::int64_t id)
{
    install_triggers(db, optional_triggers::side_rows);
    sql::queue::attempts::count_lapse(db, {.id = id});
}

void count_job_lapses(session& db, std::span<const std::int64_t> ids)
{
    for (const std::int64_t id : ids) {
        count_job_lapse(db, id);
    }
}

} // namespace skein::sqlite::store
