#include "store/file_facts.hpp"

#include "rules/error.hpp"
#include "rules/messages.hpp"
#include "sqlite/number_in.hpp"
#include "sqlite/schema_objects.hpp"
#include "sqlite/statement.hpp"
#include "store/stored_time.hpp"
#include "store/transport/transport_schema.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace skein::store {

namespace {

constexpr std::string_view end_of_messages = "_transport_messages";

/// Whether the table belongs to a transport, rather than to somebody who likes such names.
bool is_transport(sqlite::connection connection, std::string_view prefix)
{
    try {
        return find_transport(connection, transport_names(prefix)).has_messages;
    } catch (const rules::invalid_argument&) {
        return false;
    }
}

} // namespace

file_facts read_file_facts(sqlite::connection connection)
{
    file_facts facts;
    facts.page_size = sqlite::number_in(connection, "PRAGMA page_size").value_or(0);
    facts.pages = sqlite::number_in(connection, "PRAGMA page_count").value_or(0);
    facts.free_pages = sqlite::number_in(connection, "PRAGMA freelist_count").value_or(0);
    sqlite::schema_objects present(connection);
    if (present.include("_skein_meta")) {
        sqlite::statement read(connection, "SELECT name, version FROM _skein_meta");
        sqlite::execution found = read.start();
        while (found.step()) {
            facts.additions.emplace(found.text(0), found.integer(1));
        }
    }
    for (const char* table : {"_honker_live", "_honker_stream", "_honker_notifications"}) {
        if (present.include(table)) {
            facts.newest = std::max(
                facts.newest,
                sqlite::number_in(connection, "SELECT " + second_or_never("created_at") + " FROM " +
                                                  table + " ORDER BY rowid DESC LIMIT 1"));
        }
    }
    facts.last_job = last_number(connection, "_honker_live");
    return facts;
}

std::vector<std::string> transport_prefixes(sqlite::connection connection)
{
    std::vector<std::string> prefixes;
    sqlite::statement read(connection, "SELECT lower(name) FROM sqlite_schema WHERE type = 'table'"
                                       " AND lower(name) GLOB '?*_transport_messages'");
    sqlite::execution found = read.start();
    while (found.step()) {
        std::string name(found.text(0));
        name.resize(name.size() - end_of_messages.size());
        prefixes.push_back(std::move(name));
    }
    std::erase_if(prefixes, [&](const auto& each) { return !is_transport(connection, each); });
    return prefixes;
}

std::int64_t last_number(sqlite::connection connection, std::string_view table)
{
    if (!sqlite::schema_objects(connection).include("sqlite_sequence")) {
        return 0;
    }
    sqlite::statement read(connection,
                           "SELECT max(seq) FROM sqlite_sequence WHERE name = ?1 COLLATE NOCASE");
    sqlite::execution found = read.start(table);
    return found.step() ? found.integer(0) : 0;
}

std::vector<std::string> find_damage(sqlite::connection connection)
{
    std::vector<std::string> damage;
    sqlite::statement check(connection, "PRAGMA quick_check");
    sqlite::execution found = check.start();
    while (found.step()) {
        damage.emplace_back(found.text(0));
    }
    if (damage == std::vector<std::string>{"ok"}) {
        damage.clear();
    }
    return damage;
}

} // namespace skein::store
