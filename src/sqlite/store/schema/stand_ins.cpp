#include "sqlite/store/schema/stand_ins.hpp"

#include "sqlite/sql/upgrade.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

namespace skein::sqlite::store {

namespace {

std::string default_of(const column_definition& column)
{
    constexpr std::string_view keyword = " DEFAULT ";
    const std::size_t position = column.text.find(keyword);
    return position == std::string::npos ? "NULL" : column.text.substr(position + keyword.size());
}

std::string stand_in_for_table(const catalog& file, const schema& target, const declaration& table)
{
    if (table.name == target.with_prefix("harel_transport_groups") &&
        file.has(target.with_prefix("harel_transport_messages"))) {
        return target.with_prefix(sql::upgrade::groups_of_messages);
    }
    std::string select = "SELECT NULL AS rowid";
    for (const column_definition& column : table.columns()) {
        select += ", NULL AS " + column.name;
    }
    return select + " WHERE 0";
}

std::string stand_in_for_column(const catalog& file, const schema& target,
                                const column_definition& column)
{
    if (column.name == "blocked_until" &&
        file.has(target.with_prefix("harel_transport_messages"))) {
        return '(' + target.with_prefix(sql::upgrade::expiry_of_head) + ')';
    }
    return default_of(column);
}

/// `nullopt` if the table has all its columns.
std::optional<std::string> with_missing_columns(const catalog& file, const schema& target,
                                                const declaration& table)
{
    const std::vector<column_definition> missing = file.missing_columns(table);
    if (missing.empty()) {
        return std::nullopt;
    }
    std::string select =
        table.text.ends_with("WITHOUT ROWID") ? "SELECT *" : "SELECT rowid AS rowid, *";
    for (const column_definition& column : missing) {
        select += ", " + stand_in_for_column(file, target, column) + " AS " + column.name;
    }
    return select + " FROM main." + table.name;
}

/// Adds to the WITH clause of a query, which may have none yet.
std::string with_table(const std::string& query, const std::string& definition)
{
    for (const std::string_view keywords : {"WITH RECURSIVE", "WITH"}) {
        if (query.starts_with(keywords)) {
            return std::string(keywords) + ' ' + definition + ',' + query.substr(keywords.size());
        }
    }
    return "WITH " + definition + ' ' + query;
}

} // namespace

stand_ins::stand_ins(const catalog& file, const schema& target)
{
    // SQLite creates this table together with the first table that has AUTOINCREMENT.
    if (!file.has("sqlite_sequence")) {
        tables_.push_back({"sqlite_sequence", std::string(sql::upgrade::no_sequences)});
    }
    const auto is_on_stand_in = [this](const declaration& index) {
        return std::ranges::any_of(tables_, [&](const table& stand_in) {
            return index.text.contains("ON " + stand_in.name + ' ');
        });
    };
    std::vector<declaration> declarations;
    for (const script& source : target.scripts) {
        std::ranges::move(declarations_of(source, target.table_prefix),
                          std::back_inserter(declarations));
    }
    for (const declaration& object : declarations) {
        if (object.type == declaration::kind::table && !file.has(object.name)) {
            tables_.push_back({object.name, stand_in_for_table(file, target, object)});
        } else if (object.type == declaration::kind::table) {
            if (std::optional<std::string> select = with_missing_columns(file, target, object)) {
                tables_.push_back({object.name, *std::move(select)});
            }
        } else if (object.type == declaration::kind::index &&
                   (!file.has_as_declared(object) || is_on_stand_in(object))) {
            unusable_indexes_.push_back(object.name);
        }
    }
}

std::string stand_ins::operator()(std::string query) const
{
    if (!query.starts_with("SELECT") && !query.starts_with("WITH")) {
        return query;
    }
    query += ' '; // so that every name is followed by something
    for (const std::string& index : unusable_indexes_) {
        const std::string clause = "INDEXED BY " + index;
        for (const std::string end : {" ", "\n", ")"}) {
            const std::string delimited_clause = clause + end;
            query = substitute(query, delimited_clause, end);
        }
    }
    for (const table& stand_in : tables_) {
        if (query.contains(stand_in.name)) {
            query =
                with_table(query, stand_in.name + " AS NOT MATERIALIZED (" + stand_in.select + ')');
        }
    }
    return query;
}

} // namespace skein::sqlite::store
