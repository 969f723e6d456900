#include <skein/schema.hpp>

#include "api/arguments/common.hpp"
#include "sqlite/store/locks.hpp"
#include "sqlite/store/notifications.hpp"
#include "sqlite/store/queue/schema.hpp"
#include "sqlite/store/rate_limits.hpp"
#include "sqlite/store/schedule/schema.hpp"
#include "sqlite/store/streams.hpp"
#include "sqlite/store/transport/schema.hpp"
#include "sqlite/store/workers.hpp"

namespace skein::schema {

namespace {

namespace store = sqlite::store;

store::transport_names names_of(std::string_view prefix)
{
    return arguments::checked([&] { return store::transport_names(prefix); });
}

std::vector<std::string> upgrade_transport(std::string_view prefix,
                                           const store::transport_layout& layout)
{
    return store::completing_statements(names_of(prefix), layout);
}

/// For tables without a prefix, which are renamed first.
std::vector<std::string> adopt_transport(std::string_view prefix,
                                         const store::transport_layout& layout)
{
    std::vector<std::string> statements =
        store::renaming_statements(names_of(prefix), layout.has_groups);
    for (std::string& statement : upgrade_transport(prefix, layout)) {
        statements.push_back(std::move(statement));
    }
    return statements;
}

/// The schema's owner runs the statements later, so SQLite reads the clock then.
std::vector<std::string> complete_queue(const store::queue_layout& layout)
{
    return store::completing_queue_statements(layout, "unixepoch()");
}

} // namespace

std::vector<std::string> create(tables what, std::string_view prefix)
{
    switch (what) {
    case tables::transport:
        return upgrade_transport(prefix, {});
    case tables::message_notes:
        return store::migration_statements(store::message_metadata_tables(names_of(prefix)));
    case tables::queue:
        return complete_queue({});
    case tables::unique_jobs:
        return store::migration_statements(store::unique_job_tables());
    case tables::held_jobs:
        return store::migration_statements(store::held_job_tables());
    case tables::stop_requests:
        return store::migration_statements(store::stop_request_tables());
    case tables::finished_jobs:
        return store::migration_statements(store::finished_job_tables());
    case tables::job_notes:
        return store::migration_statements(store::job_metadata_tables());
    case tables::notifications:
        return store::migration_statements(store::notification_tables());
    case tables::notification_headers:
        return store::migration_statements(store::notification_header_tables());
    case tables::streams:
        return store::migration_statements(store::stream_tables());
    case tables::event_headers:
        return store::migration_statements(store::event_header_tables());
    case tables::locks:
        return store::migration_statements(store::lock_tables());
    case tables::rate_limits:
        return store::migration_statements(store::rate_limit_tables());
    case tables::schedules:
        return store::completing_schedule_statements({});
    case tables::scheduled_jobs:
        return store::migration_statements(store::scheduled_job_tables());
    case tables::workers:
        return store::migration_statements(store::worker_tables());
    }
    throw error(errc::invalid_argument, "what: not a value of schema::tables");
}

std::vector<std::string> upgrade(older_tables from, std::string_view prefix)
{
    switch (from) {
    case older_tables::transport_unprefixed_messages:
        return adopt_transport(prefix, {.has_messages = true});
    case older_tables::transport_unprefixed:
        return adopt_transport(prefix, {.has_messages = true, .has_groups = true});
    case older_tables::transport_messages_only:
        return upgrade_transport(prefix, {.has_messages = true});
    case older_tables::transport_without_routing_keys:
        return upgrade_transport(prefix, {.has_messages = true, .has_groups = true});
    case older_tables::transport_without_additions:
        return upgrade_transport(
            prefix, {.has_messages = true, .has_groups = true, .has_routing_keys = true});
    case older_tables::transport_of_skein_0_1:
        return store::migration_statements(store::transport_module(names_of(prefix)), 1);
    case older_tables::queue_without_claimed_at:
        return complete_queue({.has_live = true, .has_older_indexes = true, .has_results = true});
    case older_tables::queue_without_scheduled_state:
        return complete_queue({.has_live = true,
                               .has_claimed_at = true,
                               .has_older_indexes = true,
                               .has_results = true});
    case older_tables::queue_without_additions:
        return complete_queue({.has_live = true, .has_claimed_at = true, .has_results = true});
    case older_tables::schedules_without_enabled:
        return store::completing_schedule_statements({.has_table = true});
    case older_tables::schedules_without_max_attempts:
        return store::completing_schedule_statements({.has_table = true, .has_enabled = true});
    case older_tables::schedules_without_additions:
        return store::completing_schedule_statements(
            {.has_table = true, .has_enabled = true, .has_max_attempts = true});
    }
    throw error(errc::invalid_argument, "from: not a value of schema::older_tables");
}

} // namespace skein::schema
