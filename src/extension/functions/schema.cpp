// Creating and upgrading the tables.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "sqlite/c_api/safe_checkpoints.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/sql/catalog.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <algorithm>

namespace skein::extension {

namespace {

/// Takes the write lock before it compares the file with the schema, so that only one of several
/// programs does the work. Inside the caller's transaction, the caller decides when the lock is
/// taken. `read_clock` returns epoch seconds.
///
/// An active read statement lets a lack of memory be rolled back, see `run_beside_reader`. It is
/// left out for the upgrade of an older file, because SQLite drops no index while one is active.
template <class ReadClock>
void upgrade_tables(sqlite::connection connection, const store::schema& target,
                    ReadClock read_clock)
{
    store::file_tables file(connection);
    sqlite::atomic_write transaction(connection, "skein_tables");
    sqlite::statement begin_read(connection, sqlite::sql::catalog::begin_read);
    transaction.run([&] {
        if (file.plan(target).needs_idle_connection()) {
            file.upgrade(target, read_clock());
        } else {
            sqlite::execution reader = begin_read.start();
            reader.step();
            file.upgrade(target, read_clock());
            transaction.prepare_end();
        }
        return true;
    });
}

void bootstrap(function_call& call)
{
    bootstrap_schema(call, store::main_schema());
}

} // namespace

void bootstrap_schema(function_call& call, const store::schema& target)
{
    host_connection& host = call.host();
    // The program may have set its own threshold since it loaded the extension.
    sqlite::make_checkpoints_safe(host.connection());
    // The kept statements may remember a schema that was current before a table was dropped.
    if (!store::file_tables(host.connection()).is_current(target)) {
        // Inside a write statement, the commit would fail as if the file were locked.
        host.require_separate_select(call);
        upgrade_tables(host.connection(), target, [&] { return call.now(); });
    }
    call.result(true);
}

void create_notification_tables(host_connection& host)
{
    const sqlite::connection connection = host.connection();
    store::file_tables file(connection);
    const std::vector<std::string>& missing =
        file.plan(store::notification_schema()).missing_tables;
    if (std::ranges::count(missing, "_honker_notifications") != 0 &&
        sqlite3_db_readonly(connection.handle(), "main") != 1) {
        upgrade_tables(connection, store::notification_schema(), [&] { return host.read_clock(); });
    }
}

std::vector<function> schema_functions()
{
    return {{"honker_bootstrap", {}, bootstrap}};
}

} // namespace skein::extension
