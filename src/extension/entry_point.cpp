#include "extension/call.hpp"
#include "extension/export.hpp"
#include "extension/functions/functions.hpp"
#include "extension/host.hpp"
#include "extension/interface/interface.hpp"
#include "extension/sqlite_routines.hpp"
#include "extension/table_functions.hpp"
#include "sqlite/store/foreign_connection.hpp"

#include <memory>
#include <string>

namespace skein::extension {

namespace {

/// The oldest SQLite that all statements were tested with.
constexpr int oldest_sqlite = 3040000;

/// Routes all calls to the host program's SQLite, unless that is too old. The version is read
/// through `routines`, because the choice cannot be undone.
void adopt(const sqlite3_api_routines& routines)
{
    if (routines.libversion_number() < oldest_sqlite) {
        throw std::runtime_error(std::string("skein needs SQLite 3.40 or newer, this is ") +
                                 routines.libversion());
    }
    if (!adopt_sqlite(&routines)) {
        throw std::runtime_error(
            "skein is already loaded into another copy of SQLite in this process");
    }
}

void load_into(sqlite3* handle)
{
    const auto host = std::make_shared<host_connection>(handle);
    store::protect_foreign_connection(host->connection());
    create_notification_tables(*host);
    release_at_close(host);
    for (const auto& list_functions :
         {schema_functions, job_functions, result_functions, notification_functions,
          stream_functions, lock_functions, rate_limit_functions, schedule_functions,
          transport_functions}) {
        define(host, list_functions());
    }
    for (const auto& list_functions : {enqueue_interface, lease_interface, limit_interface,
                                       log_interface, message_interface, report_interface}) {
        const interface_functions functions = list_functions();
        define(host, functions.values);
        define(host, functions.tables);
    }
    // Triggers and views must not call these: a hostile file could open any other file, or make
    // its readers wait.
    define(host, watcher_functions(), SQLITE_DIRECTONLY);
}

int load(sqlite3* handle, char** error, const sqlite3_api_routines* routines) noexcept
{
    try {
        adopt(*routines);
        load_into(handle);
        return SQLITE_OK_LOAD_PERMANENTLY;
    } catch (const std::exception& failure) {
        *error = routines->mprintf("%s", failure.what());
        return SQLITE_ERROR;
    }
}

} // namespace

} // namespace skein::extension

/// SQLite looks for this name first, whatever the file is called.
extern "C" SKEIN_EXTENSION_EXPORT int sqlite3_extension_init(sqlite3* handle, char** error,
                                                             const sqlite3_api_routines* routines)
{
    return skein::extension::load(handle, error, routines);
}

// Some programs pass the name of the entry point, which they derive from that of the file.

extern "C" SKEIN_EXTENSION_EXPORT int sqlite3_skein_init(sqlite3* handle, char** error,
                                                         const sqlite3_api_routines* routines)
{
    return skein::extension::load(handle, error, routines);
}

extern "C" SKEIN_EXTENSION_EXPORT int sqlite3_honker_init(sqlite3* handle, char** error,
                                                          const sqlite3_api_routines* routines)
{
    return skein::extension::load(handle, error, routines);
}

extern "C" SKEIN_EXTENSION_EXPORT int sqlite3_honkerext_init(sqlite3* handle, char** error,
                                                             const sqlite3_api_routines* routines)
{
    return skein::extension::load(handle, error, routines);
}
