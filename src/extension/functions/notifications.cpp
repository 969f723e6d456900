// Sending notifications.

#include "extension/functions/functions.hpp"

#include "core/json.hpp"
#include "extension/host.hpp"
#include "sqlite/store/log.hpp"

namespace skein::extension {

namespace {

/// Works without `honker_bootstrap`, because loading the extension has created the table.
void notify(function_call& call)
{
    const std::string_view channel = call.text(0);
    const std::string_view payload = call.text(1);
    core::require_json(payload);
    host_connection& host = call.host();
    call.result(host.add(payload.size(), [&] {
        store::file_tables& file = host.prepared().tables;
        file.need_new_numbers();
        return store::append_without_cleanup(file.unchecked(), store::log_kind::notifications,
                                             {.name = channel, .payload = payload}, call.now());
    }));
}

} // namespace

std::vector<function> notification_functions()
{
    return {{"notify", {"channel", "payload"}, notify}};
}

} // namespace skein::extension
