#include "sqlite/store/transport/unprefixed.hpp"

#include "core/error.hpp"
#include "sqlite/sql/transport/unprefixed.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <optional>
#include <string>

namespace skein::sqlite::store {

namespace {

namespace unprefixed_sql = sql::transport::unprefixed;

/// Drops the transport's own tables, if it has any, and keeps their numbers from being reused.
void drop_empty_transport(session& db)
{
    const std::string messages = db.adapted("harel_transport_messages");
    if (unprefixed_sql::column_names(db, {.table = messages})) {
        if (unprefixed_sql::any_message(db)) {
            throw core::invalid_argument(
                "prefix: " + messages +
                " already holds messages; choose a prefix whose tables are empty or do not exist");
        }
        unprefixed_sql::start_unprefixed_sequence(db);
        unprefixed_sql::advance_unprefixed_sequence(db);
    }
    db.connection().execute(db.adapted(unprefixed_sql::drop_messages));
    db.connection().execute(db.adapted(unprefixed_sql::drop_groups));
}

} // namespace

bool adopt_unprefixed(sqlite::connection connection, const schema& transport, std::int64_t now)
{
    session db(connection, filling_in(std::string(default_table_prefix), transport.table_prefix));
    // The columns distinguish the format's tables from an application's own of the same names.
    const std::optional<std::string> messages =
        unprefixed_sql::column_names(db, {.table = "messages"});
    const std::optional<std::string> groups = unprefixed_sql::column_names(db, {.table = "groups"});
    if (messages != "seq,group_id,event,locked_by,lock_expiry" ||
        (groups && *groups != "group_id,last_claimed_at,priority")) {
        return false;
    }
    drop_empty_transport(db);
    connection.execute(db.adapted(unprefixed_sql::drop_unprefixed_message_index));
    connection.execute(db.adapted(unprefixed_sql::rename_unprefixed_messages));
    if (groups) {
        connection.execute(db.adapted(unprefixed_sql::drop_unprefixed_group_index));
        connection.execute(db.adapted(unprefixed_sql::rename_unprefixed_groups));
    }
    run_upgrade(connection, plan_upgrade(catalog(db), transport), now);
    return true;
}

} // namespace skein::sqlite::store
