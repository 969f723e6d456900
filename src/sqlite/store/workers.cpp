#include "sqlite/store/workers.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/workers.hpp"
#include "sqlite/store/history.hpp"

#include <utility>

namespace skein::sqlite::store {

void write_report(session& db, const core::worker_report& report, std::int64_t now)
{
    if (report.description) {
        sql::workers::write_worker(db, {.id = report.id,
                                        .description = *report.description,
                                        .started_at = core::saturating_subtract(now, report.uptime),
                                        .now = now});
    } else {
        sql::workers::remove_worker(db, {.id = report.id});
    }
    for (const core::stored_totals& increment : report.increments) {
        sql::workers::add_totals(db, {.is_transport = increment.is_transport,
                                      .name = increment.name,
                                      .counters = increment.counters,
                                      .now = now});
    }
    record_history(db, report, now);
    sql::workers::prune_workers(
        db, {.before = core::saturating_subtract(now, core::worker_retention), .now = now});
    sql::workers::prune_totals(
        db, {.before = core::saturating_subtract(now, core::totals_retention), .now = now});
    sql::workers::prune_errors(db, {.now = now});
}

core::registry_rows read_registry(session& db, std::int64_t now)
{
    core::registry_rows registry{.now = now};
    for (auto& row : sql::workers::list_workers(db)) {
        registry.workers.push_back({std::move(row.description), row.started_at, row.reported_at});
    }
    for (auto& row : sql::workers::list_totals(db)) {
        registry.totals.push_back({row.is_transport, std::move(row.name), std::move(row.counters)});
    }
    return registry;
}

} // namespace skein::sqlite::store
