#include "sqlite/store/schema/catalog.hpp"

#include "sqlite/sql/catalog.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>

#include <algorithm>
#include <array>
#include <utility>

namespace skein::sqlite::store {

namespace {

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

std::string name_after(std::string_view statement, std::string_view keywords)
{
    const std::string_view rest = after(statement, keywords);
    return {rest.begin(), std::ranges::find_if_not(rest, is_word_character)};
}

std::vector<declaration> declarations_of(const script& source, std::string_view table_prefix)
{
    std::vector<declaration> declarations;
    for (const std::string_view statement : source.statements) {
        declarations.emplace_back(substitute(statement, default_table_prefix, table_prefix));
    }
    return declarations;
}

catalog::catalog(session& db) : db_(&db)
{
    for (sql::catalog::list_objects_row& object : sql::catalog::list_objects(db)) {
        objects_.emplace(std::move(object.name),
                         entry{std::move(object.table_name), std::move(object.definition)});
    }
    if (has("_skein_meta")) {
        for (sql::catalog::list_versions_row& row : sql::catalog::list_versions(db)) {
            versions_.emplace(std::move(row.name), row.version);
        }
    }
}

bool catalog::has(std::string_view name) const
{
    return objects_.contains(lower_case(name));
}

bool catalog::has_as_declared(const declaration& object) const
{
    const auto stored = objects_.find(lower_case(object.name));
    if (stored == objects_.end()) {
        return false;
    }
    const std::string declared = as_stored(object.text);
    const std::string& definition = stored->second.definition;
    return definition == declared || tokens_of(definition) == tokens_of(declared);
}

std::vector<column_definition> catalog::missing_columns(const declaration& table) const
{
    if (has_as_declared(table)) {
        return {};
    }
    const std::vector<std::string> stored = columns_of(table.name);
    std::vector<column_definition> missing = table.columns();
    std::erase_if(missing, [&](const column_definition& column) {
        return std::ranges::contains(stored, column.name);
    });
    return missing;
}

bool catalog::has_column(const std::string& table, std::string_view column) const
{
    return has(table) && std::ranges::contains(columns_of(table), column);
}

/// For a table that is only expected, the result has the other words of its definition too.
std::vector<std::string> catalog::columns_of(const std::string& table) const
{
    const entry& known = objects_.at(lower_case(table));
    std::vector<std::string> columns = known.is_expected
                                           ? tokens_of(known.definition)
                                           : sql::catalog::list_columns(*db_, {.table = table});
    columns.insert(columns.end(), known.expected_columns.begin(), known.expected_columns.end());
    return columns;
}

void catalog::expect(const std::string& statement)
{
    const declaration object(statement);
    if (statement.starts_with("DROP ")) {
        const std::string name =
            lower_case(object.name.empty() ? name_after(statement, "DROP INDEX ") : object.name);
        std::erase_if(objects_, [&](const auto& known) {
            return known.first == name || known.second.table == name;
        });
    } else if (statement.starts_with("CREATE ")) {
        const bool is_table = object.type == declaration::kind::table;
        const std::string table = is_table ? object.name : name_after(statement, "ON ");
        objects_.try_emplace(lower_case(object.name),
                             entry{lower_case(table), as_stored(statement), true});
    } else if (statement.starts_with("ALTER TABLE ")) {
        objects_.at(lower_case(name_after(statement, "ALTER TABLE ")))
            .expected_columns.push_back(name_after(statement, " ADD COLUMN "));
    } else if (statement.starts_with("INSERT INTO _skein_meta ")) {
        const std::string_view values = after(statement, "VALUES ('");
        std::int64_t version = 0;
        if (absl::SimpleAtoi(name_after(values, "', "), &version)) {
            versions_[std::string(values.substr(0, values.find('\'')))] = version;
        }
    }
}

bool catalog::is_expected(std::string_view name) const
{
    const auto known = objects_.find(lower_case(name));
    return known != objects_.end() && known->second.is_expected;
}

std::int64_t catalog::version_of(const std::string& name) const
{
    const auto row = versions_.find(name);
    return row == versions_.end() ? 0 : row->second;
}

} // namespace skein::sqlite::store
