// Creating and upgrading the tables.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/sql/extension/host.hpp"
#include "sqlite/store/queue/schema.hpp"
#include "sqlite/store/rate_limits.hpp"

#include <array>

namespace skein::extension {

namespace {

using store::schema_state;

constexpr std::array modules{store::notification_tables, store::stream_tables, store::lock_tables,
                             store::rate_limit_tables};

bool is_complete(sqlite::connection connection)
{
    for (const auto module : modules) {
        if (store::inspect_module(connection, module()) != schema_state::complete) {
            return false;
        }
    }
    return store::inspect_queue(connection) == store::schema_state::complete &&
           store::inspect_schedules(connection) == schema_state::complete;
}

void create_all(sqlite::connection connection, std::int64_t now)
{
    store::create_queue(connection, now);
    store::create_schedules(connection);
    for (const auto module : modules) {
        store::migrate_module(connection, module());
    }
}

/// Takes the write lock before it checks for tables, so that only one of several programs creates
/// them. Inside the caller's transaction, the caller decides when the lock is taken.
///
/// An active read statement lets a lack of memory be rolled back, see `run_beside_reader`. It is
/// left out for the upgrade of an older file, because SQLite drops no index while one is active.
template <class Work>
void write_schema(const host_connection& host, Work work)
{
    const sqlite::connection connection = host.connection();
    sqlite::atomic_write transaction(connection, "skein_tables");
    sqlite::statement begin_read(connection, std::string(sqlite::sql::extension::host::begin_read));
    transaction.run([&] {
        if (store::find_queue(connection).has_objects_to_drop()) {
            work();
        } else {
            sqlite::execution reader = begin_read.start();
            reader.step();
            work();
            transaction.prepare_end();
        }
        return true;
    });
}

void bootstrap(function_call& call)
{
    host_connection& host = call.host();
    if (!is_complete(host.connection())) {
        // Inside a write statement, the commit would fail as if the file were locked.
        host.require_separate_select(call);
        write_schema(host, [&] {
            // `take_write_lock` writes to these.
            store::migrate_module(host.connection(), store::notification_tables());
            host.take_write_lock();
            create_all(host.connection(), call.now());
        });
    }
    call.result(true);
}

} // namespace

void create_notification_tables(host_connection& host)
{
    const sqlite::connection connection = host.connection();
    const bool exists =
        store::inspect_module(connection, store::notification_tables()) != schema_state::missing;
    if (exists || sqlite3_db_readonly(connection.handle(), "main") == 1) {
        return;
    }
    write_schema(host, [&] { store::migrate_module(connection, store::notification_tables()); });
}

std::vector<function> schema_functions()
{
    return {{"honker_bootstrap", {}, bootstrap}};
}

} // namespace skein::extension
