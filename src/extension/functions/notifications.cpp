// Sending and pruning notifications.

#include "extension/functions/functions.hpp"

#include "core/json.hpp"
#include "core/saturating.hpp"
#include "extension/host.hpp"
#include "sqlite/sql/notifications.hpp"
#include "sqlite/sql/wrong_clock.hpp"
#include "sqlite/store/log.hpp"

namespace skein::extension {

namespace {

namespace notification_sql = sqlite::sql::notifications;

/// Works without `honker_bootstrap`, because loading the extension has created the table.
void notify(function_call& call)
{
    const std::string_view channel = call.text(0);
    const std::string_view payload = call.text(1);
    core::require_json(payload);
    host_connection& host = call.host();
    call.result(host.add(payload.size(), [&] {
        return store::append(host.prepared().tables.unchecked(), store::log_kind::notifications,
                             {.name = channel, .payload = payload}, call.now());
    }));
}

void prune_notifications(function_call& call)
{
    const retention limits = retention_of(call, 0);
    call.result(call.host().atomically(call, [&] {
        // Like `notify`, this needs only the table that loading the extension has created.
        sqlite::session& db = call.host().prepared().tables.unchecked();
        std::int64_t count = 0;
        if (limits.older_than) {
            sqlite::sql::wrong_clock::redate_notifications(db,
                                                           {.now = call.now(), .limit = no_limit});
            const std::int64_t before = core::saturating_subtract(call.now(), *limits.older_than);
            count +=
                notification_sql::delete_older(db, {.created_before = before, .limit = no_limit});
        }
        if (limits.keep) {
            if (const auto last = notification_sql::newest_but(db, {.kept = *limits.keep})) {
                count += notification_sql::delete_through(db, {.id = *last, .limit = no_limit});
            }
        }
        return count;
    }));
}

} // namespace

std::vector<function> notification_functions()
{
    return {{"notify", {"channel", "payload"}, notify},
            {"skein_notification_prune", {"older_than_s", "keep"}, prune_notifications}};
}

} // namespace skein::extension
