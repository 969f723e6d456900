#include "sqlite/store/schema/catalog.hpp"

#include "sqlite/sql/catalog.hpp"
#include "sqlite/sql/upgrade.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>
#include <utility>

namespace skein::sqlite::store {

namespace {

bool has_word(const std::vector<std::string>& words, std::string_view word)
{
    return std::ranges::find(words, word) != words.end();
}

std::string lower_case(std::string_view name)
{
    std::string result(name);
    absl::AsciiStrToLower(&result);
    return result;
}

bool is_word_character(char character)
{
    return absl::ascii_isalnum(static_cast<unsigned char>(character)) || character == '_';
}

/// The part of `text` that follows the first `marker`; empty if there is no marker.
std::string_view after(std::string_view text, std::string_view marker)
{
    const std::size_t position = text.find(marker);
    return position == std::string_view::npos ? "" : text.substr(position + marker.size());
}

/// The words and operators of a definition, in lower case. Leaves out what a tool may add or remove
/// without changing the meaning.
std::vector<std::string> tokens_of(std::string_view sql)
{
    std::vector<std::string> tokens;
    while (!sql.empty()) {
        if (sql.starts_with("--") || sql.starts_with("/*")) {
            sql = after(sql, sql.front() == '-' ? "\n" : "*/");
            continue;
        }
        const auto word_length = static_cast<std::size_t>(
            std::ranges::find_if_not(sql, is_word_character) - sql.begin());
        const std::string_view token = sql.substr(0, std::max<std::size_t>(word_length, 1));
        if (word_length != 0 || token.find_first_of("<>=!+-*/%|") == 0) {
            tokens.push_back(lower_case(token));
        }
        sql.remove_prefix(token.size());
    }
    std::erase(tokens, "asc");
    return tokens;
}

/// SQLite stores a definition without these words.
std::string as_stored(std::string_view statement)
{
    return substitute(statement, " IF NOT EXISTS ", " ");
}

/// Makes `object` a conversion if it copies rows from a table that the script drops.
void recognize_conversion(declaration& object, const std::vector<declaration>& script)
{
    constexpr std::string_view beginning = "INSERT INTO ";
    if (!object.text.starts_with(beginning)) {
        return;
    }
    const auto removal = std::ranges::find_if(script, [&](const declaration& other) {
        return other.text.starts_with("DROP TABLE ") &&
               object.text.find(other.name) != std::string::npos;
    });
    if (removal != script.end()) {
        const std::string_view rest = after(object.text, beginning);
        object.type = declaration::kind::conversion;
        object.name = rest.substr(0, rest.find(' '));
        object.old_table = removal->name;
    }
}

} // namespace

declaration::declaration(std::string statement) : text(std::move(statement))
{
    constexpr std::array<std::pair<std::string_view, kind>, 5> beginnings{
        {{"CREATE TABLE ", kind::table},
         {"CREATE INDEX ", kind::index},
         {"CREATE UNIQUE INDEX ", kind::index},
         {"CREATE TRIGGER ", kind::trigger},
         {"DROP ", kind::removal}}};
    for (const auto& [beginning, its_kind] : beginnings) {
        if (text.starts_with(beginning)) {
            const std::string_view rest = after(text, " EXISTS ");
            type = its_kind;
            name = rest.substr(0, rest.find_first_of(" \n"));
        }
    }
}

std::vector<column_definition> declaration::columns() const
{
    constexpr std::string_view indentation = "\n    ";
    std::vector<column_definition> found;
    for (std::string_view rest = after(text, indentation); !rest.empty();
         rest = after(rest, indentation)) {
        std::string_view line = rest.substr(0, rest.find('\n'));
        line.remove_suffix(line.ends_with(',') ? 1 : 0);
        if (absl::ascii_islower(static_cast<unsigned char>(line.front()))) { // not a constraint
            found.push_back({std::string(line.substr(0, line.find(' '))), std::string(line)});
        }
    }
    return found;
}

std::vector<declaration> declarations_of(const script& source, std::string_view table_prefix)
{
    std::vector<declaration> declarations;
    for (const std::string_view statement : source.statements) {
        declarations.emplace_back(substitute(statement, default_table_prefix, table_prefix));
    }
    for (declaration& object : declarations) {
        recognize_conversion(object, declarations);
    }
    return declarations;
}

catalog::catalog(session& db) : db_(&db)
{
    for (sql::catalog::list_objects_row& object : sql::catalog::list_objects(db)) {
        definitions_.emplace(std::move(object.name), std::move(object.definition));
    }
    if (has("_skein_meta")) {
        for (sql::catalog::list_versions_row& row : sql::catalog::list_versions(db)) {
            versions_.emplace(std::move(row.name), row.version);
        }
    }
}

bool catalog::has(std::string_view name) const
{
    return definitions_.contains(lower_case(name));
}

bool catalog::has_as_declared(const declaration& object) const
{
    const auto stored = definitions_.find(lower_case(object.name));
    if (stored == definitions_.end()) {
        return false;
    }
    const std::string declared = as_stored(object.text);
    return stored->second == declared || tokens_of(stored->second) == tokens_of(declared);
}

std::vector<column_definition> catalog::missing_columns(const declaration& table) const
{
    if (has_as_declared(table)) {
        return {};
    }
    const std::vector<std::string> stored = sql::catalog::list_columns(*db_, {.table = table.name});
    std::vector<column_definition> missing = table.columns();
    std::erase_if(missing,
                  [&](const column_definition& column) { return has_word(stored, column.name); });
    return missing;
}

bool catalog::awaits(const declaration& conversion) const
{
    // The old table alone proves nothing, since the extension may have had to leave it in place.
    return conversion.type == declaration::kind::conversion && has(conversion.old_table) &&
           !has(conversion.name);
}

std::string catalog::advise_on_rc_1() const
{
    if (version_of(file_version().name) != 2 || !has("_skein_queue_settings") ||
        !has_word(sql::catalog::list_columns(*db_, {.table = "_skein_key_settings"}), "permits")) {
        return "";
    }
    sqlite::statement query(db_->connection(), sql::upgrade::advise_on_rc_1);
    sqlite::execution rows = query.start();
    return rows.step() ? std::string(rows.text(0)) : "";
}

bool catalog::has_side_tables_of_rc_1() const
{
    if (has("_skein_jobs") || !has("_skein_uncounted_attempts")) {
        return false;
    }
    sqlite::statement query(db_->connection(), sql::upgrade::has_side_tables_of_rc_1);
    return query.start().step();
}

std::int64_t catalog::version_of(const std::string& name) const
{
    const auto row = versions_.find(name);
    return row == versions_.end() ? 0 : row->second;
}

} // namespace skein::sqlite::store
