// Creating and upgrading the transports of ordered message groups.

#include "extension/functions/functions.hpp"

#include "core/error.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"

#include <algorithm>
#include <vector>

namespace skein::extension {

namespace {

/// The schema of a transport. Refuses a transport that the file does not have, since the prefix may
/// be misspelled. Call it inside the transaction.
store::schema existing_transport(store::file_tables& file, std::string_view prefix)
{
    store::schema transport = store::transport_schema(prefix);
    const std::vector<std::string>& missing = file.plan(transport).missing_tables;
    if (!missing.empty() &&
        std::ranges::count(missing, transport.with_prefix("harel_transport_messages")) != 0) {
        throw core::invalid_argument("prefix: the file has no tables of \"" + std::string(prefix) +
                                     "\"; skein_transport_bootstrap creates them");
    }
    return transport;
}

void bootstrap_transport(function_call& call)
{
    bootstrap_schema(call,
                     store::transport_schema(call.count() > 0 ? call.text(0) : default_prefix));
}

} // namespace

sqlite::session& transport_to_write(host_connection& host, std::string_view prefix)
{
    store::file_tables& file = host.prepared().tables;
    const store::schema transport = existing_transport(file, prefix);
    const store::upgrade_plan& plan = file.plan(transport);
    if (plan.needs_idle_connection()) {
        throw core::invalid_argument("prefix: the tables of this transport need an upgrade; run "
                                     "skein_transport_bootstrap first");
    }
    if (!plan.empty()) {
        file.upgrade(transport, host.read_clock());
    }
    return host.with_limits(file.to_write(transport));
}

std::vector<function> transport_functions()
{
    return {{"skein_transport_bootstrap", {}, {"prefix"}, bootstrap_transport}};
}

} // namespace skein::extension
