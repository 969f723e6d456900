#pragma once

#include "postgres/postgres_fixture.hpp"
#include "support/paths.hpp"

#include <filesystem>
#include <fstream>
#include <string>

namespace skein::support {

/// Replaces a schema with the one that a release has filled; see conformance/upgrade/README.md.
/// `schema` must need no quotes.
inline void restore_release(const std::string& server, const std::string& schema,
                            const std::string& release = "1.0.0-rc.1")
{
    std::ifstream file(std::filesystem::path(paths::stored_databases) / release / "postgres.sql");
    std::string dump;
    std::getline(file, dump, '\0');
    const std::string stored = "skein_stored";
    for (std::size_t at = dump.find(stored); at != std::string::npos;
         at = dump.find(stored, at + 1)) {
        if (dump[at + stored.size()] != '_') { // some functions have names that begin alike
            dump.replace(at, stored.size(), schema);
        }
    }
    plain_server_connection(server).sql("DROP SCHEMA IF EXISTS " + schema + " CASCADE;" + dump);
}

/// Returns a text that changes whenever a table, a column or a function of the schema does. It is
/// empty if the schema has none.
inline std::string catalog_versions(const plain_server_connection& server,
                                    const std::string& schema)
{
    return server.sql("WITH own AS (SELECT '" + schema + R"sql('::regnamespace)
        SELECT string_agg(line, ' ' ORDER BY line) FROM (
            SELECT concat(relname, c.xmin, attname) FROM pg_class c
            JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 WHERE relnamespace = (TABLE own)
            UNION ALL SELECT concat(proname, xmin) FROM pg_proc WHERE pronamespace = (TABLE own)
        ) AS objects (line))sql");
}

} // namespace skein::support
