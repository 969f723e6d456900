#include "sqlite/store/workers.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/migrations/workers.hpp"
#include "sqlite/sql/workers.hpp"

namespace skein::sqlite::store {

schema_module worker_tables()
{
    return {.name = "workers", .migrations = sql::migrations::workers::all};
}

worker_reports::worker_reports(sqlite::connection connection, schema_state /*state*/)
    : write_worker_(connection, sql::workers::write_worker),
      remove_worker_(connection, sql::workers::remove_worker),
      add_totals_(connection, sql::workers::add_totals),
      write_error_(connection, sql::workers::write_error),
      prune_workers_(connection, sql::workers::prune_workers),
      prune_totals_(connection, sql::workers::prune_totals),
      prune_errors_(connection, sql::workers::prune_errors)
{
}

void worker_reports::write(const core::worker_report& report, std::int64_t now)
{
    if (report.description) {
        write_worker_.run(report.id, *report.description, now - report.uptime, now);
    } else {
        remove_worker_.run(report.id);
    }
    for (const core::stored_totals& increment : report.increments) {
        add_totals_.run(increment.is_transport ? 1 : 0, increment.name, increment.counters, now);
    }
    for (const core::message_error& error : report.errors) {
        write_error_.run(report.transport, error.seq, error.text,
                         core::saturating_add(now, error.retention));
    }
    prune_workers_.run(now - core::worker_retention);
    prune_totals_.run(now - core::totals_retention);
    prune_errors_.run(now);
}

core::registry_rows read_registry(sqlite::connection connection, std::int64_t now)
{
    core::registry_rows registry{.now = now};
    if (inspect_module(connection, worker_tables()) == schema_state::missing) {
        return registry;
    }
    sqlite::statement list_workers(connection, sql::workers::list_workers);
    for (sqlite::execution row = list_workers.start(); row.step();) {
        using column = sql::workers::list_workers_columns;
        registry.workers.push_back({std::string(row.text(column::description)),
                                    row.integer(column::started_at),
                                    row.integer(column::reported_at)});
    }
    sqlite::statement list_totals(connection, sql::workers::list_totals);
    for (sqlite::execution row = list_totals.start(); row.step();) {
        using column = sql::workers::list_totals_columns;
        registry.totals.push_back({row.integer(column::is_transport) != 0,
                                   std::string(row.text(column::name)),
                                   std::string(row.text(column::counters))});
    }
    return registry;
}

std::optional<std::string> find_message_error(sqlite::connection connection,
                                              std::string_view transport, std::int64_t seq)
{
    if (!schema_objects(connection).include("_skein_message_errors")) {
        return std::nullopt;
    }
    sqlite::statement find(connection, sql::workers::find_error);
    sqlite::execution row = find.start(transport, seq);
    return row.step() ? row.optional_text(0) : std::nullopt;
}

} // namespace skein::sqlite::store
