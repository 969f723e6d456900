#include "sqlite/store/queue/schema.hpp"

#include "sqlite/c_api/statement.hpp"
#include "sqlite/sql/migrations/finished_jobs.hpp"
#include "sqlite/sql/migrations/held_jobs.hpp"
#include "sqlite/sql/migrations/job_notes.hpp"
#include "sqlite/sql/migrations/queue.hpp"
#include "sqlite/sql/migrations/stop_requests.hpp"
#include "sqlite/sql/migrations/unique_jobs.hpp"
#include "sqlite/sql/queue/drop_throughput.hpp"
#include "sqlite/sql/queue/repair_held_jobs.hpp"
#include "sqlite/sql/queue/repair_metadata.hpp"
#include "sqlite/sql/queue/upgrade.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <array>

namespace skein::sqlite::store {

namespace upgrade_sql = sql::queue::upgrade;

namespace {

/// The optional modules that have triggers on the queue's tables. If one of them is only partly
/// installed, its triggers could make every write fail, so it is repaired with the queue.
constexpr std::array modules_with_triggers{unique_job_tables, held_job_tables, stop_request_tables,
                                           job_metadata_tables};

/// `slice` is empty, or a condition on the ids of the jobs that begins with " AND ".
std::vector<std::string> introduce_scheduled_state(std::string_view now, std::string_view slice)
{
    std::vector<std::string> statements;
    for (const std::string_view step :
         {upgrade_sql::renumber_colliding_dead_jobs, upgrade_sql::reserve_dead_ids,
          upgrade_sql::schedule_future_jobs, upgrade_sql::copy_exhausted_to_dead,
          upgrade_sql::delete_exhausted}) {
        statements.push_back(substitute(substitute(step, "<now>", now), "<slice>", slice));
    }
    return statements;
}

/// The statements that convert existing tables, before the current indexes are created.
std::vector<std::string> upgrade_statements(const queue_layout& layout, std::string_view now)
{
    std::vector<std::string> statements;
    if (layout.has_live && !layout.has_claimed_at) {
        statements.emplace_back(upgrade_sql::add_claimed_at);
    }
    if (layout.has_older_indexes) {
        const std::string remaining_jobs =
            layout.last_upgraded == 0 ? "" : " AND id > " + std::to_string(layout.last_upgraded);
        for (std::string& statement : introduce_scheduled_state(now, remaining_jobs)) {
            statements.push_back(std::move(statement));
        }
        statements.emplace_back(upgrade_sql::drop_claim_index);
        statements.emplace_back(upgrade_sql::drop_pending_deadline_index);
    }
    if (layout.has_expiry_to_drop()) {
        statements.emplace_back(upgrade_sql::drop_expiry_index);
    }
    if (layout.counts_throughput) {
        const auto& removal = sql::queue::drop_throughput::statements;
        statements.insert(statements.end(), removal.begin(), removal.end());
    }
    return statements;
}

} // namespace

schema_module queue_module()
{
    return {.name = "queue", .migrations = sql::migrations::queue::all};
}

schema_module unique_job_tables()
{
    return {.name = "unique_jobs", .migrations = sql::migrations::unique_jobs::all};
}

schema_module held_job_tables()
{
    return {.name = "held_jobs",
            .migrations = sql::migrations::held_jobs::all,
            .repair = sql::queue::repair_held_jobs::statements};
}

schema_module stop_request_tables()
{
    return {.name = "stop_requests", .migrations = sql::migrations::stop_requests::all};
}

schema_module job_metadata_tables()
{
    return {.name = "job_notes",
            .migrations = sql::migrations::job_notes::all,
            .repair = sql::queue::repair_metadata::statements};
}

schema_module finished_job_tables()
{
    return {.name = "finished_jobs", .migrations = sql::migrations::finished_jobs::all};
}

queue_layout find_queue(sqlite::connection connection)
{
    recorded_version(connection, queue_module()); // throws if it is too new
    sqlite::statement has_claimed_at(connection, upgrade_sql::has_claimed_at);
    sqlite::statement has_state_in_expiry_index(connection, upgrade_sql::has_state_in_expiry_index);
    schema_objects objects(connection);
    return {.has_live = objects.include("_honker_live"),
            .has_claimed_at = has_claimed_at.start().step(),
            .has_older_indexes = objects.include("_honker_live_claim") ||
                                 objects.include("_honker_live_pending_deadline"),
            .has_state_in_expiry_index = has_state_in_expiry_index.start().step(),
            .has_results = objects.include("_honker_results"),
            .counts_throughput = objects.include("_skein_throughput")};
}

schema_state inspect_queue(sqlite::connection connection)
{
    const queue_layout layout = find_queue(connection);
    const schema_state state = inspect_objects(connection, migration_statements(queue_module()));
    if (!layout.has_live || !layout.has_claimed_at || layout.has_older_indexes ||
        state == schema_state::missing) {
        return schema_state::missing;
    }
    const auto is_damaged = [&](auto module) { return is_partly_installed(connection, module()); };
    const bool is_complete = state == schema_state::complete && layout.has_state_in_expiry_index &&
                             !layout.counts_throughput &&
                             std::ranges::none_of(modules_with_triggers, is_damaged);
    return is_complete ? schema_state::complete : schema_state::plain;
}

bool has_signs_of_older_workers(sqlite::connection connection, std::int64_t now)
{
    const queue_layout layout = find_queue(connection);
    if (!layout.has_live || layout.has_older_indexes) {
        return layout.has_older_indexes;
    }
    sqlite::statement has_early_pending_job(connection, upgrade_sql::has_early_pending_job);
    return has_early_pending_job.start(now).step();
}

std::vector<std::string> completing_queue_statements(const queue_layout& layout,
                                                     std::string_view now)
{
    std::vector<std::string> statements = migration_statements(queue_module());
    // The upgrade needs the tables of the format, which come first, and must precede the indexes.
    const auto first_index = std::ranges::find_if(statements, [](const std::string& statement) {
        return statement.starts_with("CREATE INDEX");
    });
    const std::vector<std::string> upgrade = upgrade_statements(layout, now);
    statements.insert(first_index, upgrade.begin(), upgrade.end());
    return statements;
}

void create_queue(sqlite::connection connection, std::int64_t now, std::int64_t last_upgraded)
{
    if (inspect_queue(connection) == schema_state::complete) {
        return;
    }
    queue_layout layout = find_queue(connection);
    layout.last_upgraded = last_upgraded;
    apply_schema(connection, completing_queue_statements(layout, std::to_string(now)));
    for (const auto make_module : modules_with_triggers) {
        if (const schema_module module = make_module(); is_partly_installed(connection, module)) {
            migrate_module(connection, module);
        }
    }
}

bool has_large_queue(sqlite::connection connection)
{
    return is_large(connection, "_honker_live") || is_large(connection, "_honker_dead") ||
           is_large(connection, "_honker_results");
}

std::optional<std::int64_t> upgrade_queue_slice(sqlite::connection connection,
                                                std::int64_t last_upgraded, std::int64_t now)
{
    const queue_layout layout = find_queue(connection);
    // The older indexes stay until the end, so any process can continue an interrupted upgrade.
    if (layout.has_older_indexes && connection.has_table("_honker_dead")) {
        if (const auto last_id = end_of_slice(connection, "_honker_live", last_upgraded)) {
            const std::string slice = " AND id > " + std::to_string(last_upgraded) +
                                      " AND id <= " + std::to_string(*last_id);
            for (const std::string& statement :
                 introduce_scheduled_state(std::to_string(now), slice)) {
                connection.execute(statement);
            }
            return last_id;
        }
    }
    const bool has_built_index = build_next_index(connection, migration_statements(queue_module()));
    return has_built_index ? std::optional(last_upgraded) : std::nullopt;
}

live_rows::live_rows(const queue_layout& layout, std::int64_t now)
    : legacy_view_(substitute(substitute(upgrade_sql::legacy_view, "<now>", std::to_string(now)),
                              "<claimed_at>", layout.has_claimed_at ? "claimed_at" : "NULL"))
{
}

std::string live_rows::adapt(std::string_view select) const
{
    if (!is_legacy()) {
        return std::string(select);
    }
    std::string query = legacy_view_ + ' ' + std::string(select);
    for (const std::string_view hint :
         {"INDEXED BY _honker_live_ready", "INDEXED BY _honker_live_scheduled",
          "INDEXED BY _honker_live_processing_deadline"}) {
        query = substitute(query, hint, "");
    }
    return query;
}

} // namespace skein::sqlite::store
