#include <skein/schema.hpp>

#include "api/arguments/common.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <exception>

namespace skein::schema::inline v1_0 {

namespace {

namespace store = sqlite::store;

store::schema definition_of(tables what, std::string_view prefix)
{
    switch (what) {
    case tables::main:
        return store::main_schema();
    case tables::transport:
        return arguments::checked([&] { return store::transport_schema(prefix); });
    }
    throw error(errc::invalid_argument, "what: not a value of schema::tables");
}

} // namespace

std::vector<std::string> create(tables what, std::string_view prefix)
{
    return store::plan_upgrade(store::catalog(), definition_of(what, prefix),
                               store::trigger_choice::all)
        .statements;
}

std::vector<std::string> upgrade(sqlite3* connection, tables what, std::string_view prefix)
{
    if (connection == nullptr) {
        throw error(errc::invalid_argument, "connection: null; pass an open connection");
    }
    const store::schema target = definition_of(what, prefix);
    sqlite::session db{sqlite::connection(connection)};
    try {
        const store::catalog file(db);
        if (store::plan_upgrade(file, target).empty()) {
            return {};
        }
        return store::plan_upgrade(file, target, store::trigger_choice::all).statements;
    } catch (...) {
        std::rethrow_exception(sqlite::engine::translate(std::current_exception(),
                                                         sqlite::database_file(db.connection())));
    }
}

} // namespace skein::schema::inline v1_0
