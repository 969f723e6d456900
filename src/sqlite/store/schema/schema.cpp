#include "sqlite/store/schema/schema.hpp"

#include "core/message.hpp"
#include "sqlite/sql/tables/capacities.hpp"
#include "sqlite/sql/tables/dependencies.hpp"
#include "sqlite/sql/tables/due_times.hpp"
#include "sqlite/sql/tables/event_headers.hpp"
#include "sqlite/sql/tables/finished_jobs.hpp"
#include "sqlite/sql/tables/held_jobs.hpp"
#include "sqlite/sql/tables/holds.hpp"
#include "sqlite/sql/tables/job_attempts.hpp"
#include "sqlite/sql/tables/job_ends.hpp"
#include "sqlite/sql/tables/job_notes.hpp"
#include "sqlite/sql/tables/jobs.hpp"
#include "sqlite/sql/tables/lock_renewals.hpp"
#include "sqlite/sql/tables/locks.hpp"
#include "sqlite/sql/tables/message_letters.hpp"
#include "sqlite/sql/tables/message_notes.hpp"
#include "sqlite/sql/tables/notification_headers.hpp"
#include "sqlite/sql/tables/notifications.hpp"
#include "sqlite/sql/tables/older_honker.hpp"
#include "sqlite/sql/tables/queue_settings.hpp"
#include "sqlite/sql/tables/rate_limits.hpp"
#include "sqlite/sql/tables/retired.hpp"
#include "sqlite/sql/tables/schedules.hpp"
#include "sqlite/sql/tables/steps.hpp"
#include "sqlite/sql/tables/stop_requests.hpp"
#include "sqlite/sql/tables/streams.hpp"
#include "sqlite/sql/tables/transport.hpp"
#include "sqlite/sql/tables/unique_jobs.hpp"
#include "sqlite/sql/tables/versions.hpp"
#include "sqlite/sql/tables/workers.hpp"

namespace skein::sqlite::store {

namespace table_sql = sql::tables;

const schema& main_schema()
{
    using enum optional_triggers;
    static const schema instance{.record = version_row{"main", 1},
                                 .scripts = {{table_sql::versions::statements},
                                             {table_sql::retired::statements},
                                             {table_sql::jobs::statements},
                                             {table_sql::older_honker::statements},
                                             {table_sql::job_attempts::statements},
                                             {table_sql::job_ends::statements},
                                             {table_sql::finished_jobs::statements},
                                             {table_sql::message_letters::statements},
                                             script_of(unique_jobs),
                                             script_of(holds), // held_jobs reads its table
                                             script_of(held_jobs),
                                             {table_sql::queue_settings::statements},
                                             script_of(stop_requests),
                                             script_of(job_notes),
                                             script_of(due_times),
                                             script_of(steps),
                                             script_of(dependencies),
                                             script_of(capacities),
                                             {table_sql::streams::statements},
                                             script_of(event_headers),
                                             {table_sql::notifications::statements},
                                             script_of(notification_headers),
                                             {table_sql::locks::statements},
                                             {table_sql::lock_renewals::statements},
                                             {table_sql::rate_limits::statements},
                                             {table_sql::schedules::statements},
                                             {table_sql::workers::statements}}};
    return instance;
}

schema transport_schema(std::string_view prefix)
{
    const std::string lower_case_prefix = core::checked_prefix(prefix);
    const std::string table_prefix = std::string(prefix) + '_';
    return {.record = {"transport " + lower_case_prefix, 2},
            .scripts = {{table_sql::versions::statements},
                        {table_sql::transport::statements},
                        script_of(optional_triggers::message_notes, table_prefix),
                        {table_sql::workers::statements}},
            .table_prefix = table_prefix};
}

const schema& worker_schema()
{
    static const schema instance{
        .record = version_row{"workers", 1},
        .scripts = {{table_sql::versions::statements}, {table_sql::workers::statements}}};
    return instance;
}

const schema& notification_schema()
{
    static const schema instance{
        .record = version_row{"notifications", 1},
        .scripts = {{table_sql::versions::statements}, {table_sql::notifications::statements}}};
    return instance;
}

/// The names and versions are those that skein 0.2 and 0.3 record, which may share the file.
script script_of(optional_triggers triggers, std::string_view table_prefix)
{
    switch (triggers) {
    case optional_triggers::unique_jobs:
        return {table_sql::unique_jobs::statements, version_row{"unique_jobs"}};
    case optional_triggers::held_jobs:
        return {table_sql::held_jobs::statements, version_row{"held_jobs", 2}};
    case optional_triggers::holds:
        return {table_sql::holds::statements, version_row{"holds"}};
    case optional_triggers::stop_requests:
        return {table_sql::stop_requests::statements, version_row{"stop_requests"}};
    case optional_triggers::job_notes:
        return {table_sql::job_notes::statements, version_row{"job_notes"}};
    case optional_triggers::due_times:
        return {table_sql::due_times::statements, version_row{"due_times"}};
    case optional_triggers::steps:
        return {table_sql::steps::statements, version_row{"steps"}};
    case optional_triggers::dependencies:
        return {table_sql::dependencies::statements, version_row{"dependencies"}};
    case optional_triggers::capacities:
        return {table_sql::capacities::statements, version_row{"capacities"}};
    case optional_triggers::event_headers:
        return {table_sql::event_headers::statements, version_row{"event_headers"}};
    case optional_triggers::notification_headers:
        return {table_sql::notification_headers::statements, version_row{"notification_headers"}};
    case optional_triggers::message_notes:
        break;
    }
    table_prefix.remove_suffix(1);
    return {table_sql::message_notes::statements,
            version_row{"message notes " + core::checked_prefix(table_prefix)}};
}

} // namespace skein::sqlite::store
