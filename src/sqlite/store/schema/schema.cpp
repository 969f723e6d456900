#include "sqlite/store/schema/schema.hpp"

#include "core/immortal.hpp"
#include "core/message.hpp"
#include "sqlite/sql/tables/capacities.hpp"
#include "sqlite/sql/tables/death_notices.hpp"
#include "sqlite/sql/tables/dependencies.hpp"
#include "sqlite/sql/tables/finished_jobs.hpp"
#include "sqlite/sql/tables/held_jobs.hpp"
#include "sqlite/sql/tables/held_jobs/changes.hpp"
#include "sqlite/sql/tables/held_jobs/ends.hpp"
#include "sqlite/sql/tables/held_jobs/pauses.hpp"
#include "sqlite/sql/tables/held_jobs/repair.hpp"
#include "sqlite/sql/tables/held_jobs/slots.hpp"
#include "sqlite/sql/tables/held_jobs/turns.hpp"
#include "sqlite/sql/tables/holds.hpp"
#include "sqlite/sql/tables/job_ends.hpp"
#include "sqlite/sql/tables/job_keys.hpp"
#include "sqlite/sql/tables/jobs.hpp"
#include "sqlite/sql/tables/lease_graces.hpp"
#include "sqlite/sql/tables/locks.hpp"
#include "sqlite/sql/tables/logs.hpp"
#include "sqlite/sql/tables/message_keys.hpp"
#include "sqlite/sql/tables/message_notes.hpp"
#include "sqlite/sql/tables/notifications.hpp"
#include "sqlite/sql/tables/older_honker.hpp"
#include "sqlite/sql/tables/queues.hpp"
#include "sqlite/sql/tables/rate_limits.hpp"
#include "sqlite/sql/tables/schedules.hpp"
#include "sqlite/sql/tables/side_rows.hpp"
#include "sqlite/sql/tables/steps.hpp"
#include "sqlite/sql/tables/streams.hpp"
#include "sqlite/sql/tables/transport.hpp"
#include "sqlite/sql/tables/versions.hpp"
#include "sqlite/sql/tables/workers.hpp"

#include <algorithm>
#include <array>

namespace skein::sqlite::store {

namespace table_sql = sql::tables;

namespace {

template <std::size_t... sizes>
constexpr auto concatenated(const std::array<std::string_view, sizes>&... files)
{
    std::array<std::string_view, (sizes + ...)> statements{};
    auto end = statements.begin();
    ((end = std::ranges::copy(files, end).out), ...);
    return statements;
}

/// These files are one script, because their triggers work only together.
constexpr auto held_jobs_statements =
    concatenated(table_sql::held_jobs::statements, table_sql::held_jobs::pauses::statements,
                 table_sql::held_jobs::changes::statements, table_sql::held_jobs::slots::statements,
                 table_sql::held_jobs::turns::statements, table_sql::held_jobs::ends::statements,
                 table_sql::held_jobs::repair::statements);

// Several schemas include these scripts, and must agree on their revisions.

/// An older release knows no revision of a new script. This one rises instead, so that its
/// `skein move` does not leave the new tables behind.
script versions_script()
{
    return {.name = "versions", .statements = table_sql::versions::statements, .revision = 1};
}

script workers_script()
{
    return {.name = "workers", .statements = table_sql::workers::statements, .revision = 1};
}

script lease_graces_script()
{
    return {"lease_graces", table_sql::lease_graces::statements};
}

script logs_script()
{
    return {"logs", table_sql::logs::statements};
}

script notifications_script()
{
    return {"notifications", table_sql::notifications::statements};
}

} // namespace

version_row file_version()
{
    return {"notifications", 3};
}

const schema& main_schema()
{
    using enum optional_triggers;
    static const core::immortal instance(
        schema{.record = version_row{"main", 2},
               .scripts = {versions_script(),
                           {"jobs", table_sql::jobs::statements},
                           {"older_honker", table_sql::older_honker::statements},
                           {"job_ends", table_sql::job_ends::statements, {}, 2},
                           {"finished_jobs", table_sql::finished_jobs::statements},
                           {"queues", table_sql::queues::statements, {}, 2},
                           {"job_keys", table_sql::job_keys::statements},
                           script_of(side_rows),
                           script_of(holds),
                           script_of(held_jobs),
                           script_of(steps),
                           script_of(dependencies),
                           script_of(capacities),
                           script_of(death_notices),
                           logs_script(),
                           {"streams", table_sql::streams::statements},

                           notifications_script(),

                           {"locks", table_sql::locks::statements},
                           lease_graces_script(),
                           {"rate_limits", table_sql::rate_limits::statements},
                           {"schedules", table_sql::schedules::statements},
                           workers_script()}});
    return *instance;
}

schema transport_schema(std::string_view prefix)
{
    const std::string lower_case_prefix = core::checked_prefix(prefix);
    const std::string table_prefix = std::string(prefix) + '_';
    return {.record = {"transport " + lower_case_prefix, 3},
            .scripts = {versions_script(),
                        {"harel_transport", table_sql::transport::statements},
                        script_of(optional_triggers::message_notes, table_prefix),
                        {"harel_message_keys", table_sql::message_keys::statements},
                        lease_graces_script(),
                        workers_script()},
            .table_prefix = table_prefix};
}

const schema& worker_schema()
{
    static const core::immortal instance(schema{.record = version_row{"workers", 1},
                                                .scripts = {versions_script(), workers_script()}});
    return *instance;
}

const schema& notification_schema()
{
    static const core::immortal instance(
        schema{.record = file_version(),
               .scripts = {versions_script(), logs_script(), notifications_script()}});
    return *instance;
}

script script_of(optional_triggers triggers, std::string_view table_prefix)
{
    switch (triggers) {
    case optional_triggers::side_rows:
        return {"side_rows", table_sql::side_rows::statements, version_row{"side_rows"}, 2};
    case optional_triggers::held_jobs:
        return {"held_jobs", held_jobs_statements, version_row{"held_jobs", 3}};
    case optional_triggers::holds:
        return {"holds", table_sql::holds::statements, version_row{"holds"}};
    case optional_triggers::steps:
        return {"steps", table_sql::steps::statements, version_row{"steps"}, 1};
    case optional_triggers::dependencies:
        return {"dependencies", table_sql::dependencies::statements, version_row{"dependencies"}};
    case optional_triggers::capacities:
        return {"capacities", table_sql::capacities::statements, version_row{"capacities"}, 1};
    case optional_triggers::death_notices:
        return {"death_notices", table_sql::death_notices::statements,
                version_row{"death_notices"}};
    case optional_triggers::message_notes:
        break;
    }
    table_prefix.remove_suffix(1);
    return {"harel_message_notes", table_sql::message_notes::statements,
            version_row{"message notes " + core::checked_prefix(table_prefix)}};
}

} // namespace skein::sqlite::store
