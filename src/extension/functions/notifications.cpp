// Sending and pruning notifications.

#include "extension/functions/functions.hpp"

#include "core/json.hpp"
#include "core/saturating.hpp"
#include "extension/host.hpp"

namespace skein::extension {

namespace {

void notify(function_call& call)
{
    const std::string_view channel = call.text(0);
    const std::string_view payload = call.text(1);
    core::require_json(payload);
    host_connection& host = call.host();
    call.result(host.add(payload.size(), [&] {
        return host.prepared().notifications.notify(channel, payload, call.now());
    }));
}

void prune_notifications(function_call& call)
{
    const retention limits = retention_of(call, 0);
    call.result(call.host().atomically(call, [&] {
        store::notifications& notifications = call.host().prepared().notifications;
        std::int64_t count = 0;
        if (limits.older_than) {
            count += notifications.purge(core::saturating_subtract(call.now(), *limits.older_than),
                                         no_limit);
        }
        if (const auto last = limits.keep ? notifications.newest_but(*limits.keep) : std::nullopt) {
            count += notifications.remove_through(*last, no_limit);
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
